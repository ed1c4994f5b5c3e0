#include "tools/base/words.h"

#include <cstdio>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"

namespace cachalot::tools {

void Say(absl::string_view what, absl::Time time) {
  const std::string line =
      absl::StrCat(absl::FormatTime("%H:%M:%E3S", time, absl::LocalTimeZone()),
                   "  ", what, "\n");
  // One call: stdio keeps each whole.
  std::fputs(line.c_str(), stdout);
  std::fflush(stdout);
}

std::string Words(absl::Duration duration) {
  const absl::Duration length = absl::AbsDuration(duration);
  absl::Duration unit = absl::Seconds(1);
  if (length < absl::Seconds(10)) unit = absl::Milliseconds(100);
  if (length < absl::Seconds(1)) unit = absl::Milliseconds(1);
  const std::string words = absl::FormatDuration(absl::Trunc(duration, unit));
  return words == "0" ? "0s" : words;
}

std::string TimesLeftInWords(const LockInfo& lock) {
  // A portable lock depends on no session.
  if (lock.session_remaining == lock.lease_remaining) {
    return absl::StrCat(
        "its lease has ", Words(lock.lease_remaining), " left",
        lock.revoke_reason.empty() ? ", unless it is renewed" : "");
  }
  return absl::StrCat(
      "its lease has ", Words(lock.lease_remaining),
      " left, its agent's session ", Words(lock.session_remaining),
      lock.revoke_reason.empty() ? ", unless they are renewed" : "");
}

std::string ClientInWords(absl::string_view client, absl::Duration age) {
  return client.empty() ? ""
                        : absl::StrCat(Escape(client), " for ", Words(age));
}

}  // namespace cachalot::tools
