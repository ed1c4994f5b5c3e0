#include "io/local/expiring_clients.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/os/escape.h"

namespace cachalot {

void ExpiringClients::Note(const std::string& name, absl::Time end,
                           absl::Time now) {
  if (by_name_.size() < kClientsMax || by_name_.contains(name)) {
    by_name_[name] = {.end = end, .seen_at = now};
  }
}

std::string ExpiringClients::Describe(absl::Time now) {
  constexpr size_t kNamedMax = 5;
  std::erase_if(by_name_, [now](const auto& each) {
    return now - each.second.seen_at > kAbsenceMax;
  });
  if (by_name_.empty()) return "";
  std::vector<std::pair<absl::Time, std::string>> first;
  first.reserve(by_name_.size());
  for (const auto& [name, client] : by_name_) {
    first.emplace_back(client.end, name);
  }
  std::ranges::sort(first);
  first.resize(std::min(first.size(), kNamedMax));
  const size_t more = by_name_.size() - first.size();
  const auto append = [](std::string* text, const auto& each) {
    absl::StrAppend(text, Escape(each.second), " at ",
                    absl::FormatTime(each.first, absl::UTCTimeZone()));
  };
  return absl::StrCat("the certificates of these clients expire: ",
                      absl::StrJoin(first, ", ", append),
                      more == 0 ? "" : absl::StrCat(" and ", more, " more"),
                      "; renew them, and reconnect the clients");
}

}  // namespace cachalot
