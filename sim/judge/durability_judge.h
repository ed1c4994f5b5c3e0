#ifndef SIM_JUDGE_DURABILITY_JUDGE_H_
#define SIM_JUDGE_DURABILITY_JUDGE_H_

#include <deque>
#include <string>

#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/wire/message.h"

namespace cachalot::sim {

struct JudgedStep;

// Judges that one process acknowledges a vote, an entry or a snapshot only
// after it has saved it.
class DurabilityJudge {
 public:
  DurabilityJudge() = default;
  // `is_saved`: the process has found the id `node` on its disk.
  DurabilityJudge(NodeId node, bool is_saved)
      : saves_as_(node), is_saved_as_(is_saved) {}

  void NoteOrder(const SaveState& order) { unsaved_.push_back(order); }
  void NoteSaved(const JudgedStep& step, SaveId save);
  // The process sends this frame.
  void NoteBytes(const JudgedStep& step, const std::string& bytes);

 private:
  void NotePromise(const JudgedStep& step, const Envelope& envelope,
                   const VoteReply& reply);
  void NotePromise(const JudgedStep& step, NodeId from,
                   const AppendReply& reply);
  void NotePromise(const JudgedStep& step, NodeId from,
                   const SnapshotReply& reply);
  void CheckName(const JudgedStep& step, NodeId from);

  NodeId saves_as_;           // the id of the saves that are done so far
  bool is_saved_as_ = false;  // that id is on the disk
  std::deque<SaveState> unsaved_;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_DURABILITY_JUDGE_H_
