#ifndef ENGINE_LIFECYCLE_LOSS_RECOVERY_H_
#define ENGINE_LIFECYCLE_LOSS_RECOVERY_H_

#include <cstdint>
#include <optional>

#include "engine/birth/survivors.h"
#include "engine/core/node_core.h"
#include "engine/core/quorum_monitor.h"
#include "engine/lifecycle/bootstrap.h"
#include "engine/lifecycle/metadata.h"

namespace cachalot {

// Whether a node can give up a cluster because an administrator says that it is
// lost.
enum class Recovery : uint8_t {
  kPossible,
  kHasLeader,    // nothing is lost
  kMayElect,     // a majority may answer yet; soon it is known
  kNothingLost,  // it has been in no cluster
  kFounding,     // the founders, this node among them, are founding another
  kLeaving,
};

// Decides when a member gives up a cluster whose quorum will not return: by
// proof, by order, or because most founders agree (engine/birth/README.md, B8,
// B13 and B14).
class LossRecovery {
 public:
  enum class Loss : uint8_t {
    kNotKnown,
    kHopeless,  // the voters that this node knows elect no leader any more
    kEnded,     // another process knows that the cluster is over or lost
  };

  explicit LossRecovery(const NodeCore& core);

  // What RecoveryOrdered would do.
  Recovery FindRecovery(const NodeCore& core, const Metadata& metadata,
                        const QuorumMonitor& monitor,
                        const Bootstrap& bootstrap) const;
  // The next processes of voters that have ended may be members again: then
  // nobody looks for this cluster, and it has no leader. So a member that has
  // lost its majority asks the others whether they have voted before. When it
  // does, it returns its own answer, which counts too.
  std::optional<PushPull> AskForFormerVotes(NodeCore& core,
                                            const Metadata& metadata,
                                            const QuorumMonitor& monitor);
  // The answer to that question, if this member has anything to report.
  static std::optional<PushPull> AnswerMember(const NodeCore& core,
                                              const Metadata& metadata,
                                              const QuorumMonitor& monitor,
                                              const PushPull& question);
  // A process that was in this cluster tells of its former votes.
  Loss WeighVotes(const NodeCore& core, const Metadata& metadata,
                  const QuorumMonitor& monitor, Bootstrap& bootstrap,
                  NodeId from, const PushPull& list);
  // Another process has told this one that it has no leader.
  void HearSurvivor(const NodeCore& core, NodeId from, const PushPull& list);
  // Most founders may replace a cluster that has lost its majority (B14). True
  // if this node must start over.
  bool RecoverWithoutOrder(NodeCore& core, Metadata& metadata,
                           const QuorumMonitor& monitor, Bootstrap& bootstrap);
  SlowInstant NextDeadline() const { return survivors_.NextDeadline(); }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // Decides nothing unless people allow founders to replace a lost cluster.
  Survivors survivors_;
  // As a member that has lost its majority: when others are next asked whether
  // they have voted before, and who was asked last.
  SlowInstant next_votes_asked_;
  NodeId votes_asked_of_;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_LOSS_RECOVERY_H_
