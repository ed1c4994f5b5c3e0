#ifndef ENGINE_LIFECYCLE_BOOTSTRAP_H_
#define ENGINE_LIFECYCLE_BOOTSTRAP_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/birth/birth.h"
#include "engine/birth/loss_proof.h"
#include "engine/core/admission.h"
#include "engine/core/node_core.h"
#include "engine/core/quorum_monitor.h"
#include "engine/lifecycle/mandate.h"
#include "engine/lifecycle/metadata.h"
#include "engine/types/origin.h"
#include "engine/wire/outbox.h"

namespace cachalot {

// How a node comes to have a cluster: it founds one, or joins one. Two clusters
// never have the same id. Nodes that remember nothing cannot exclude that two
// clusters exist for a while; their tokens differ then, and rise when one is
// given up. The rules are in engine/birth/README.md.
class Bootstrap {
 public:
  explicit Bootstrap(SlowInstant now) : next_founder_ask_(now) {}

  // A founder that may have forgotten a cluster listens for it first. So does
  // one that founds alone: with nobody else to agree, it may have been told
  // wrong. A blank data directory may be a missing volume.
  absl::Duration ListeningTime(const NodeCore& core,
                               const Metadata& metadata) const;
  // REQUIRES: no cluster.
  void BeginToSeek(NodeCore& core, const Metadata& metadata,
                   absl::Duration listening);
  // The node has taken another id. `other`: the cluster that it is to join, if
  // that is known.
  void SeekAgain(NodeCore& core, Metadata& metadata, ClusterId other);
  // For a node that restarts from its disk. The founding of its cluster may
  // have failed, so it waits for a sign of it as one that joins does. Until it
  // had time to hear a leader it takes it that there is one.
  void ComeBackToCluster(NodeCore& core, const Metadata& metadata,
                         QuorumMonitor& monitor);
  // The node leaves, so it founds nothing.
  void Stop();

  // A node without a cluster has answered to our id. False if the list does not
  // describe its sender.
  bool MeetFounder(NodeCore& core, Metadata& metadata, const Envelope& envelope,
                   const PushPull& list);
  // The sender, which has no cluster, looks for one in which this node was
  // before. While it looks for that one, no founder can do without it.
  void AnswerSeeker(NodeCore& core, const Metadata& metadata,
                    const Envelope& envelope, const PushPull& list,
                    const Origin& origin);
  // An administrator has told that node to found a cluster. If this one would
  // also found one alone, it waits for it; of two that were told, one waits.
  void GiveWayToFounder(const NodeCore& core, NodeId from,
                        const PushPull& list);
  void OnInvitation(NodeCore& core, Metadata& metadata, NodeId from,
                    const BirthInvitation& invitation);
  void OnAcceptance(NodeId from, const BirthAcceptance& acceptance) {
    birth_.Receive(from, acceptance);
  }
  void Forget(NodeId member);
  // InitOrdered.
  void Initialize(NodeCore& core, const Metadata& metadata);
  // The source of values of a birth to which this node has just agreed; zero if
  // that has none. Returned once.
  std::optional<uint64_t> TakeAgreedSource() {
    return std::exchange(agreed_source_, std::nullopt);
  }
  // A member of a cluster has sent this. True if this node has now joined it.
  bool AdmitFromOtherCluster(NodeCore& core, Metadata& metadata,
                             QuorumMonitor& monitor, Admission& admission,
                             const Envelope& envelope, const Origin& origin);

  // `ended` is over, or lost. If that is the cluster that this node remembers,
  // it has nothing to look for any more: all that were in one cluster may found
  // another, whoever left last, and whoever has proven the loss.
  void NoteEnd(NodeCore& core, Metadata& metadata, ClusterId ended,
               bool is_lost);
  // The names of the seeds did not resolve when this node started. A node that
  // has met another, or has ever been in a cluster, may merely be cut off from
  // the others, so it does not found one but goes on looking.
  void FoundAfterAll(NodeCore& core, const Metadata& metadata);
  // An administrator says that the cluster is lost (B13). True if this node is
  // its member, and must start over first.
  bool FoundByOrder(NodeCore& core, Metadata& metadata);
  void BeginWithMost() { birth_.BeginWithMost(); }
  // A process tells under which ids it voted in this node's cluster.
  void NoteVotes(const Metadata& metadata, NodeId from, const PushPull& list) {
    loss_proof_.Observe(from, /*name=*/"", list, metadata.memory().votes);
  }

  // True if the node must start over: its cluster has no leader, and it knows
  // of no commit and has helped to make use of none (B4).
  bool GiveUpDeadBirth(const NodeCore& core, const Metadata& metadata);
  // Founds a cluster if this node was told to (engine/README.md, D4).
  void FireBirth(NodeCore& core, Metadata& metadata);
  // A sign of life of the cluster postpones GiveUpDeadBirth(), or rules it out.
  void NoteProgress(const NodeCore& core);
  SlowInstant NextDeadline(const NodeCore& core) const;

  // Of a node without a cluster.
  AwaitedOrder FindAwaitedOrder(const NodeCore& core,
                                const Metadata& metadata) const;
  // The cluster that RecoveryOrdered would declare lost at a node without one.
  ClusterId FindLostCluster(const NodeCore& core,
                            const Metadata& metadata) const;

  const Birth& birth() const { return birth_; }
  const LossProof& loss_proof() const { return loss_proof_; }
  uint64_t founders() const { return founders_; }
  // Neither told to found a cluster, nor still saving that it gave up its
  // votes.
  bool seeks_freely() const {
    return lost_by_order_.IsNone() && !to_seek_.has_value();
  }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  bool IsFirst(const NodeCore& core, const Metadata& metadata) const;
  bool FoundsAlone(const NodeCore& core) const;
  std::vector<std::string> FounderNames(const NodeCore& core) const;
  Birth MakeBirth(NodeCore& core, const Metadata& metadata,
                  absl::Duration listening);
  void GiveUpVotes(NodeCore& core, Metadata& metadata,
                   absl::Duration listening);
  void NotePredecessor(NodeCore& core, const Metadata& metadata,
                       ClusterId cluster);
  bool KnowsPredecessor(const Metadata& metadata) const;
  absl::Duration FindQuarantine(const NodeCore& core,
                                const Metadata& metadata) const;
  void IntroduceSeeker(NodeCore& core, const Metadata& metadata);
  LossProof MakeLossProof(const NodeCore& core, const Metadata& metadata,
                          ClusterId cluster) const;
  void TellVotes(NodeCore& core, const Metadata& metadata,
                 const Envelope& envelope, const Origin& origin);
  void CheckLoss(NodeCore& core, Metadata& metadata);
  void SayOnceRemembered(NodeCore& core, Metadata& metadata, Outbox birth);
  void ApplyMandate(NodeCore& core, const Metadata& metadata);
  void AskMissingFounders(NodeCore& core);
  void FoundCluster(NodeCore& core, Metadata& metadata,
                    Birth::Founding founding);
  void AdoptBirth(NodeCore& core, Metadata& metadata,
                  const Birth::Founding& founding);
  void Adopt(NodeCore& core, Metadata& metadata, ClusterId cluster,
             FencingToken token_base);
  void EnterCluster(NodeCore& core, const Metadata& metadata,
                    absl::Duration patience);
  absl::Duration Patience() const;

  // How this node founds a cluster with others, or alone. Made anew when it
  // starts to seek one; takes part in nothing once it has one.
  Birth birth_;
  // Whether it may, and with which values.
  Mandate mandate_;
  std::optional<uint64_t> agreed_source_;
  // Whether the cluster that this node looks for, or is in without a leader, is
  // lost. Made anew whenever that becomes another one.
  LossProof loss_proof_;
  // Set while the order to save that this node has given up its cluster is
  // under way: how long it listens for others when it then begins to look for
  // one.
  std::optional<absl::Duration> to_seek_;
  // The cluster that an administrator has said to be lost: this node founds
  // another alone, whatever the options say, and joins this one no more, though
  // some of its members may take it to have a leader for a while. None once the
  // node is in another.
  ClusterId lost_by_order_;
  // Another node was told to found a cluster, or this one gave its own up for
  // one that is there to be joined: it founds nothing before then.
  SlowInstant founds_not_before_;
  // When founders that are members but have not been met are next asked.
  SlowInstant next_founder_ask_;
  // HashFounders() if this node is one of the founders of its cluster, else 0.
  uint64_t founders_ = 0;
  // When this node gives up its cluster, if no leader is known and nothing is
  // committed. Never once that is so.
  SlowInstant unbind_at_ = SlowInstant::Never();
  // When it entered that cluster, or last knew a leader of it.
  SlowInstant waiting_since_;
  // With empty metadata, this node has heard of a cluster that it did not help
  // to bootstrap.
  bool has_heard_of_cluster_ = false;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_BOOTSTRAP_H_
