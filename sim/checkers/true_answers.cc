#include "sim/checkers/true_answers.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"

namespace cachalot::sim {

namespace {

// Longer than a simulated connection stalls.
constexpr absl::Duration kWriteWatchTime = absl::Seconds(12);

}  // namespace

std::string TrueAnswers::NoteWrite(ClusterId cluster, const std::string& key,
                                   FencingToken token, bool is_ordered,
                                   RealInstant now) {
  const uint64_t number = writes_.size() + 1;
  std::string value = absl::StrCat("write ", number);
  writes_[value] = {number, cluster, key, token, is_ordered};
  watched_[{cluster, key}] = now + kWriteWatchTime;
  return value;
}

Complaint TrueAnswers::NoteWriteAnswer(const std::string& value,
                                       Outcome outcome) {
  Write& write = writes_.at(value);
  if (outcome == Outcome::kOk) {
    uint64_t& latest = latest_[{write.token, write.key}];
    latest = std::max(latest, write.number);
    return std::nullopt;
  }
  write.is_refused = outcome != Outcome::kUnknown;
  if (!write.is_refused || !write.was_seen) return std::nullopt;
  return Say(value, " of ", write.key, " has taken effect, but is answered \"",
             outcome, "\"");
}

Complaint TrueAnswers::NoteEffect(const std::string& value, Write& write) {
  write.was_seen = true;
  if (write.is_refused) {
    return Say(value, " of ", write.key, " was refused, but has taken effect");
  }
  uint64_t& latest = latest_[{write.token, write.key}];
  if (write.is_ordered && write.number < latest) {
    return Say(value, " of ", write.key, " has replaced write ", latest);
  }
  latest = std::max(latest, write.number);
  return std::nullopt;
}

Complaint TrueAnswers::CheckValues(ClusterId cluster, const LockTable& table,
                                   RealInstant now) {
  std::erase_if(watched_, [now](const auto& key) { return key.second < now; });
  for (const auto& [name, until] : watched_) {
    if (name.first != cluster) continue;
    const Answer lock = table.Get({.key = name.second}, table.time());
    if (lock.values.empty()) continue;
    const auto write = writes_.find(lock.values.front());
    // A successor may have it from a backup.
    if (write == writes_.end() || write->second.cluster != cluster) continue;
    Complaint complaint = NoteEffect(write->first, write->second);
    if (complaint.has_value()) return complaint;
  }
  return std::nullopt;
}

void TrueAnswers::NoteUnwanted(uint64_t application, std::string owner,
                               std::string why) {
  unwanted_[std::move(owner)] = {application, std::move(why)};
}

void TrueAnswers::Forget(uint64_t application) {
  std::erase_if(unwanted_, [application](const auto& unwanted) {
    return unwanted.second.first == application;
  });
}

Complaint TrueAnswers::CheckReleased(ClusterId cluster, const LockTable& table,
                                     bool with_late_copies) const {
  bool more = false;
  for (const LockInfo& lock : table.List({}, table.time(), &more)) {
    const auto unwanted = unwanted_.find(lock.owner);
    if (unwanted == unwanted_.end()) continue;
    const auto undone = undone_.find(lock.owner);
    const bool is_late =
        undone != undone_.end() &&
        (cluster != undone->second.first || lock.token > undone->second.second);
    if (is_late && !with_late_copies) continue;
    return Say(lock.key, " (token ", lock.token, ") is held for ", lock.owner,
               ", which ", unwanted->second.second);
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
