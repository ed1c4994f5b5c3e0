#include "sim/checkers/lock_stories.h"

#include "absl/strings/match.h"

namespace cachalot::sim {

using Kind = LockEvent::Kind;

Complaint LockStories::ObserveEntry(LogIndex index,
                                    const std::vector<LockEvent>& events) {
  EventPlace place = {index};
  for (const LockEvent& event : events) {
    events_.emplace_hint(events_.end(), place, event);
    stories_[event.key].push_back(place);
    ++place.count;
    if (event.kind == Kind::kValueSet) written_.insert(event.key);
    if (event.kind == Kind::kReleased && lost_.contains(event.token)) {
      return Say("the holder of ", event.key, " (token ", event.token,
                 ") lost it, and entry ", index, " takes that for a release");
    }
  }
  return std::nullopt;
}

Complaint LockStories::CheckGrant(const std::vector<KeyDemand>& keys,
                                  const Answer& answer) const {
  for (size_t i = 0; i < keys.size(); ++i) {
    Complaint complaint =
        CheckValue(keys[i].key, answer.token,
                   i < answer.values.size() ? answer.values[i] : "");
    if (complaint.has_value()) return complaint;
  }
  return std::nullopt;
}

// Backwards, to the last write before the grant.
Complaint LockStories::CheckValue(const std::string& key, FencingToken token,
                                  const std::string& value) const {
  const std::vector<EventPlace>& story = StoryOf(key);
  bool is_granted = false;
  bool has_had_it = false;
  auto place = story.rbegin();
  for (; place != story.rend(); ++place) {
    const LockEvent& event = events_.at(*place);
    is_granted |= event.kind == Kind::kGranted && event.token == token;
    if (is_granted && value.empty() && !written_.contains(key)) {
      return std::nullopt;
    }
    if (event.kind != Kind::kValueSet) continue;
    has_had_it |= event.text == value;
    if (is_granted) break;
  }
  if (!is_granted) return Say("the grant ", token, " is without ", key);
  if (has_had_it || (place == story.rend() && value.empty())) {
    return std::nullopt;
  }
  return Say(key, " was granted (token ", token, ") with the value \"", value,
             "\", which it has not had since");
}

Complaint LockStories::CheckWatch(const WatchRequest& watch, LogIndex asked,
                                  const LockEvents& told) const {
  if (told.missed) return std::nullopt;
  if (told.next.cluster != watch.from.cluster ||
      told.next.place < watch.from.place) {
    return Say("the cursor of a watch of ", watch.key, " jumped");
  }
  size_t count = 0;
  for (auto it = events_.lower_bound(watch.from.place); it != events_.end();
       ++it) {
    const auto& [place, event] = *it;
    if (place >= told.next.place && (count > 0 || place.index > asked)) break;
    if (watch.is_prefix ? !absl::StartsWith(event.key, watch.key)
                        : event.key != watch.key) {
      continue;
    }
    if (IsAnchor(event.key) && !absl::StartsWith(watch.key, kAnchorPrefix))
      continue;
    LockEvent next =
        count < told.events.size() ? told.events[count] : LockEvent();
    next.age = event.age;
    if (next != event || place >= told.next.place) {
      return Say("a watch of ", watch.key, " was not told in its turn that ",
                 event.key, " was ", LockEventName(event.kind), " by entry ",
                 place.index);
    }
    ++count;
  }
  if (count == told.events.size()) return std::nullopt;
  return Say("a watch of ", watch.key, " was told more than has happened");
}

Complaint LockStories::CheckGet(const std::string& key, LogIndex asked,
                                const Answer& answer) const {
  std::set<FencingToken> holders;
  std::string value;
  for (const EventPlace& place : StoryOf(key)) {
    if (place >= answer.news.next.place) {
      if (place.index > asked) break;
      return Say(key, " was read after entry ", asked, ", without what entry ",
                 place.index, " did");
    }
    const LockEvent& event = events_.at(place);
    if (event.kind == Kind::kGranted) holders.insert(event.token);
    if (event.EndsGrant()) holders.erase(event.token);
    if (event.kind == Kind::kValueSet) value = event.text;
  }
  std::set<FencingToken> shown;
  for (const LockInfo& lock : answer.locks) shown.insert(lock.token);
  shown.erase(FencingToken());
  if (shown == holders &&
      value == (answer.values.empty() ? "" : answer.values.front())) {
    return std::nullopt;
  }
  return Say(key, " is not shown as it was at the cursor, before entry ",
             answer.news.next.place.index);
}

const std::vector<EventPlace>& LockStories::StoryOf(
    const std::string& key) const {
  static const auto* const none = new std::vector<EventPlace>();
  const auto found = stories_.find(key);
  return found == stories_.end() ? *none : found->second;
}

}  // namespace cachalot::sim
