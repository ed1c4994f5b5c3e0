#ifndef IO_RECORD_REPLAY_H_
#define IO_RECORD_REPLAY_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/agent/custodian.h"
#include "engine/node/node.h"
#include "engine/record/steps.h"
#include "engine/storage/bytes.h"
#include "engine/types/observer.h"
#include "io/record/segment.h"

namespace cachalot {

// Feeds what a StepRecorder has kept to a node, step by step:
//
//   while (replay->Read()) replay->Step();
//
// A record is trusted as a core file is: damage is found, but a forged one may
// crash the process that replays it. For one thread.
class Replay {
 public:
  // Begins at the last checkpoint before `from`, or at the first one.
  // `observer` is not owned and may be null.
  // Errors: NotFound (no record), and those of DiskError().
  static absl::StatusOr<std::unique_ptr<Replay>> Open(
      const std::string& directory, absl::Time from, Observer* observer);
  // When the last step was taken. Errors: as above.
  static absl::StatusOr<absl::Time> FindEnd(const std::string& directory);

  // Reads the next step; false at the end. What cannot be read is skipped, up
  // to the next checkpoint, and added to skipped().
  bool Read();
  const StepRecord& next() const { return next_; }
  // Whether next() is the first of a process, or the first after a gap.
  bool begins_anew() const { return fresh_.has_value(); }
  // By the wall clock of the machine that recorded, near next().
  absl::Time TimeOf(FastInstant instant) const;
  absl::Time time() const { return TimeOf(next_.now.fast); }

  // Takes that step. If it ended in a failed CHECK, it does so again;
  // such a step may be left out. A step of the Custodian sets agent_actions().
  // Errors: Aborted (the node does not do what was recorded).
  absl::StatusOr<Actions> Step();
  // After the last step; null before the first.
  const Node* node() const { return node_.has_value() ? &*node_ : nullptr; }
  // Null if the record has none.
  const Custodian* custodian() const {
    return custodian_.has_value() ? &*custodian_ : nullptr;
  }
  // Of the last step of the Custodian.
  const AgentActions& agent_actions() const { return agent_actions_; }
  // The node that takes next().
  const Node& next_node() const { return begins_anew() ? *fresh_ : *node_; }
  const std::vector<std::string>& skipped() const { return skipped_; }

 private:
  Replay() = default;

  // False at the end of the segment.
  absl::StatusOr<bool> ReadInSegment();
  absl::Status LoadCheckpoint(const BlockHead& of_steps);

  std::string directory_;
  Observer* observer_ = nullptr;
  std::deque<uint64_t> segments_;  // the first one is being read
  std::optional<BlockReader> file_;
  std::string block_;
  ByteReader rest_{""};  // of block_
  BlockHead head_;       // its `first_step` moves on with each that is read
  StepRecord next_;
  std::optional<Node> node_;
  std::optional<Node> fresh_;  // replaces node_ in the next step
  std::optional<Custodian> custodian_;
  std::optional<Custodian> fresh_custodian_;
  AgentActions agent_actions_;
  std::vector<std::string> skipped_;
};

}  // namespace cachalot

#endif  // IO_RECORD_REPLAY_H_
