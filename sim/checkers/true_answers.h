#ifndef SIM_CHECKERS_TRUE_ANSWERS_H_
#define SIM_CHECKERS_TRUE_ANSWERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "engine/locks/lock_table.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "sim/checkers/complaint.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// Compares what applications were answered with the lock table (rule 2 of
// tests/conformance/contract.md). A refused write never takes effect, no write
// overtakes a later one, and no lock stays behind that its application does not
// want.
class TrueAnswers {
 public:
  // Returns the value to write. `is_ordered`: the agent has promised an order.
  std::string NoteWrite(ClusterId cluster, const std::string& key,
                        FencingToken token, bool is_ordered, RealInstant now);
  Complaint NoteWriteAnswer(const std::string& value, Outcome outcome);
  // To be called when the table has changed.
  Complaint CheckValues(ClusterId cluster, const LockTable& table,
                        RealInstant now);

  // `owner` names one acquire, which was refused or whose lock was released.
  void NoteUnwanted(uint64_t application, std::string owner, std::string why);
  // A release or cancellation was sent that covers its grants up to `token`.
  // Only a late copy of the acquire can have a higher one, or a grant in
  // another cluster, whose tokens are unrelated.
  void NoteUndoing(const std::string& owner, ClusterId cluster,
                   FencingToken token) {
    undone_[owner] = {cluster, token};
  }
  // Its holder has followed its agent into another cluster (rule 3.4 of the
  // contract), where its release has no effect. The lease ends the grant.
  void NoteOutOfReach(const std::string& owner) { unwanted_.erase(owner); }
  // It is dead, and cleans nothing up.
  void Forget(uint64_t application);
  // This must hold soon after the world was healed; `with_late_copies`, after a
  // first lease.
  Complaint CheckReleased(ClusterId cluster, const LockTable& table,
                          bool with_late_copies) const;

 private:
  struct Write {
    uint64_t number = 0;
    ClusterId cluster;
    std::string key;
    FencingToken token;
    bool is_ordered = false;
    bool is_refused = false;
    bool was_seen = false;
  };

  Complaint NoteEffect(const std::string& value, Write& write);

  std::map<std::string, Write> writes_;  // by value
  // The last write that has taken effect.
  std::map<std::pair<FencingToken, std::string>, uint64_t> latest_;
  // Until when each key that was written is watched.
  std::map<std::pair<ClusterId, std::string>, RealInstant> watched_;
  std::map<std::string, std::pair<uint64_t, std::string>> unwanted_;
  std::map<std::string, std::pair<ClusterId, FencingToken>> undone_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_TRUE_ANSWERS_H_
