#include "engine/consensus/log.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "engine/base/check.h"

namespace cachalot {

Log::Log() { configurations_.emplace_back(); }

Term Log::last_term() const {
  return entries_.empty() ? base_term_ : entries_.back().term;
}

ClusterTime Log::last_time() const {
  return entries_.empty() ? base_time_ : entries_.back().time;
}

const Entry* Log::Find(LogIndex index) const {
  if (index <= base_index_ || index > last_index()) return nullptr;
  return &entries_[Offset(index)];
}

Term Log::TermAt(LogIndex index) const {
  if (index == base_index_) return base_term_;
  const Entry* entry = Find(index);
  CHECK(entry != nullptr) << index << " is not kept";
  return entry->term;
}

ClusterTime Log::TimeAt(LogIndex index) const {
  if (index == base_index_) return base_time_;
  const Entry* entry = Find(index);
  CHECK(entry != nullptr) << index << " is not kept";
  return entry->time;
}

bool Log::Matches(LogIndex index, Term term) const {
  return index >= base_index_ && index <= last_index() && TermAt(index) == term;
}

LogIndex Log::LastNotAbove(LogIndex index, Term term) const {
  LogIndex i = std::min(index, last_index());
  while (i > base_index_ && TermAt(i) > term) i = i.Previous();
  return i;
}

bool Log::HasMoreThanOpenings() const {
  if (base_index_ > LogIndex()) return true;
  const auto same_term = [](const Entry& a, const Entry& b) {
    return a.term == b.term;
  };
  // The first leader's term has two: the founders' configuration comes first.
  const auto from = entries_.begin() + (entries_.empty() ? 0 : 1);
  return std::adjacent_find(from, entries_.end(), same_term) != entries_.end();
}

Log::Configurations::const_iterator Log::ConfigurationAfter(
    LogIndex index) const {
  return std::partition_point(
      configurations_.begin(), configurations_.end(),
      [index](const auto& at) { return at.first <= index; });
}

const Configuration& Log::ConfigurationAt(LogIndex index) const {
  auto after = ConfigurationAfter(index);
  CHECK(after != configurations_.begin()) << index << " is below the base";
  return std::prev(after)->second;
}

bool Log::VotesSince(LogIndex index, NodeId id) const {
  const auto after = ConfigurationAfter(index);
  CHECK(after != configurations_.begin()) << index << " is below the base";
  return std::any_of(std::prev(after), configurations_.end(),
                     [id](const auto& at) { return at.second.Contains(id); });
}

void Log::Append(Entry entry, const Configuration* configuration) {
  CHECK(entry.term >= last_term());
  CHECK(entry.time >= last_time());
  const bool is_configuration = entry.kind == EntryKind::kConfiguration;
  CHECK(is_configuration == (configuration != nullptr));
  // Two for each that comes: so all are gone before as many are dropped again.
  FreeDropped(2);
  bytes_ += entry.payload.size();
  entries_.push_back(std::move(entry));
  if (configuration != nullptr)
    configurations_.emplace_back(last_index(), *configuration);
}

void Log::Truncate(LogIndex from) {
  CHECK(from > base_index_);
  while (last_index() >= from) {
    bytes_ -= entries_.back().payload.size();
    entries_.pop_back();
  }
  configurations_.erase(ConfigurationAfter(from.Previous()),
                        configurations_.end());
}

void Log::Compact(LogIndex index) {
  CHECK(index >= base_index_);
  CHECK(index <= last_index());
  if (index == base_index_) return;
  base_term_ = TermAt(index);
  base_time_ = TimeAt(index);
  Configuration in_force = ConfigurationAt(index);
  const auto kept =
      entries_.begin() + static_cast<ptrdiff_t>(Offset(index) + 1);
  for (auto entry = entries_.begin(); entry != kept; ++entry) {
    bytes_ -= entry->payload.size();
  }
  std::vector<Entry> rest(std::make_move_iterator(kept),
                          std::make_move_iterator(entries_.end()));
  entries_.erase(kept, entries_.end());
  DropEntries();
  entries_ = std::move(rest);
  base_index_ = index;
  configurations_.erase(configurations_.begin(), ConfigurationAfter(index));
  configurations_.emplace(configurations_.begin(), index, std::move(in_force));
}

void Log::Reset(const Snapshot& snapshot) {
  base_index_ = snapshot.index;
  base_term_ = snapshot.term;
  base_time_ = snapshot.time;
  DropEntries();
  bytes_ = 0;
  configurations_.clear();
  configurations_.emplace_back(snapshot.index, snapshot.configuration);
}

void Log::DropEntries() {
  if (dropped_.empty()) {
    dropped_ = std::move(entries_);
  } else {
    std::move(entries_.begin(), entries_.end(), std::back_inserter(dropped_));
  }
  entries_.clear();
}

void Log::FreeDropped(size_t count) {
  if (dropped_.empty()) return;
  dropped_.resize(dropped_.size() - std::min(dropped_.size(), count));
  if (dropped_.empty()) dropped_.shrink_to_fit();
}

}  // namespace cachalot
