#include "io/service/end_log.h"

#include <limits.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "io/os/escape.h"

namespace cachalot {

// A pipe that is writable has room for PIPE_BUF bytes. One without a reader
// reports POLLERR too, and a write to it would raise SIGPIPE.
void PrintWithoutWaiting(absl::string_view message) {
  pollfd error = {.fd = STDERR_FILENO, .events = POLLOUT};
  if (poll(&error, 1, 0) != 1 || error.revents != POLLOUT) return;
  std::array<char, PIPE_BUF> line;
  const int size = absl::SNPrintF(line.data(), line.size(), "cachalot: %s\n",
                                  message.substr(0, line.size() - 12));
  [[maybe_unused]] const ssize_t written =
      write(STDERR_FILENO, line.data(), static_cast<size_t>(size));
}

void LogOrPrint(Logger* log, LogEvent event, LogText text) {
  if (log == nullptr) return PrintWithoutWaiting(text.message);
  log->Write(event, std::move(text));
}

LogText WithKeys(absl::string_view before, std::vector<std::string> keys) {
  constexpr size_t kNamedMax = 20;
  const size_t count = keys.size();
  std::ranges::sort(keys);
  keys.resize(std::min(count, kNamedMax));
  std::string list = absl::StrJoin(keys, ", ");
  if (count > kNamedMax)
    absl::StrAppend(&list, " and ", count - kNamedMax, " more");
  return {absl::StrCat(before, Escape(list)), {{"keys", list}}};
}

}  // namespace cachalot
