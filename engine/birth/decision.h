#ifndef ENGINE_BIRTH_DECISION_H_
#define ENGINE_BIRTH_DECISION_H_

#include <cstdint>

namespace cachalot {

// All that decides what a member with a data directory does when its cluster
// has no leader. No time is among the inputs. README.md in this folder shows
// Decide() as a table, under "Durable clusters".
struct Situation {
  enum class Directory : uint8_t {
    kBlank,     // it names no cluster
    kMetadata,  // it names a cluster, but has no log that may still vote
    kLog,
  };
  // What the peers report. Of several claims, the last of this list counts.
  enum class Claim : uint8_t {
    kNone,
    // A peer is in a cluster without a leader, or remembers one.
    kEarlierCluster,
    // The founders have different values to restore.
    kDifferentSources,
    // Another cluster than that of the log has a leader.
    kOtherLeader,
  };
  // Given to this member, or reported by a peer that it binds too.
  enum class Order : uint8_t {
    kNone,
    kInit,
    kLeave,  // the last member has left the cluster
    // The founders are to replace the cluster: a restore, `force_bootstrap`, or
    // the standing order OnMajorityLoss::kRecover.
    kReplace,
    // This member is to replace the cluster alone.
    kRecover,
    // The log may be given up for another cluster: `dissolve`, or the standing
    // order OnSplit::kMerge. A cluster with nothing to lose needs no order.
    kDissolve,
  };

  Directory directory = Directory::kBlank;
  Claim claim = Claim::kNone;
  Order order = Order::kNone;
  bool awaits_init = false;  // NodeOptions::await_init
};

enum class Decision : uint8_t {
  kJoin,       // the cluster that has a leader
  kBootstrap,  // with the other founders, if this member is one
  kBootstrapAlone,
  kGiveUpLog,  // the values are kept, and the member decides again
  kAwaitInit,
  kAwaitRecovery,  // or the return of the quorum
  kAwaitSource,
  kAwaitDissolution,  // or the return of the quorum
};

Decision Decide(const Situation& situation);

}  // namespace cachalot

#endif  // ENGINE_BIRTH_DECISION_H_
