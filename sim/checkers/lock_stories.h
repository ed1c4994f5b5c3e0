#ifndef SIM_CHECKERS_LOCK_STORIES_H_
#define SIM_CHECKERS_LOCK_STORIES_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/lock_event.h"
#include "engine/types/request.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// Everything that has happened to the locks of one cluster, as LockModel tells
// it, and what callers may be told because of that.
class LockStories {
 public:
  // A grant whose holder was told that it is lost does not end as released:
  // its delay would not begin.
  Complaint ObserveEntry(LogIndex index, const std::vector<LockEvent>& events);
  void ObserveLoss(FencingToken token) { lost_.insert(token); }

  // A grant is of all its keys, and comes with values that these have had since
  // it was made: none is lost or stale.
  Complaint CheckGrant(const std::vector<KeyDemand>& keys,
                       const Answer& answer) const;
  // A watch is told all events between its two cursors, in order, and no other;
  // and not nothing, if there was one when it asked, after the entry `asked`.
  Complaint CheckWatch(const WatchRequest& watch, LogIndex asked,
                       const LockEvents& told) const;
  // A lock is shown as it was at the cursor of the answer, and that is not
  // before the question: so a watch from there misses nothing.
  Complaint CheckGet(const std::string& key, LogIndex asked,
                     const Answer& answer) const;

 private:
  Complaint CheckValue(const std::string& key, FencingToken token,
                       const std::string& value) const;
  // The events of one lock.
  const std::vector<EventPlace>& StoryOf(const std::string& key) const;

  std::map<EventPlace, LockEvent> events_;
  std::map<std::string, std::vector<EventPlace>> stories_;
  std::set<std::string> written_;  // the keys that have had a value
  std::set<FencingToken> lost_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_LOCK_STORIES_H_
