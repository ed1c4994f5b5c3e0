#include <cstddef>
#include <utility>
#include <variant>

#include "engine/base/overloaded.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// What comes in: the driver's events, and the messages of other nodes, which
// are checked here before any machine sees them.

namespace cachalot {

// --- Events -----------------------------------------------------------------

void Node::Handle(const TurnEnded&) { Flush(); }

void Node::Handle(const TimeAdvanced&) {}

void Node::Handle(const DatagramReceived& event) {
  Receive(event.bytes, event.speaker,
          {.source = event.from, .on_stream = false});
}

void Node::Handle(const FrameReceived& event) {
  Receive(event.bytes, event.speaker,
          {.source = event.from, .on_stream = true});
}

void Node::Handle(const LinkChanged& event) {
  if (event.up) {
    departure_.NoteListening(event.peer);
    return;
  }
  if (event.is_refused) witness_.NoteAbsent(event.peer);
  NodeId peer;
  for (const auto& [id, fact] : core_.membership.others()) {
    if (fact.address != event.peer) continue;
    if (event.is_refused) departure_.NoteDeserted(event.peer);
    if (fact.state <= MemberState::kSuspect) peer = id;
  }
  if (peer.IsNone()) return;
  core_.consensus.NoteLinkDown(peer);
  const NodeId target =
      router_.FindTarget(core_);  // before the leader is given up
  const NodeId leader = core_.consensus.leader();
  if (event.is_refused) {
    core_.consensus.NoteEnded(core_.now.slow, peer);
  } else if (peer == leader) {
    // If its process has ended, the next stream is refused.
    core_.membership.Ask(peer, event.peer, core_.out);
  }
  if (peer == target) {
    core_.client.AskAgain(core_.now.fast);
  }
}

void Node::Handle(const SeedsResolved& event) {
  core_.options.seeds = event.seeds;
  if (core_.options.seeds.size() > limits::kSeedsMax) {
    core_.options.seeds.resize(limits::kSeedsMax);
  }
  // A name may lead nowhere, now or for ever.
  const bool is_alone = core_.membership.others().empty();
  if (core_.identity.cluster.IsNone() || is_alone) {
    metadata_.AddRememberedSeeds(core_);
  }
  core_.membership.SetSeeds(core_.now.slow, core_.options.seeds);
  if (event.is_self_only) bootstrap_.FoundAfterAll(core_, metadata_);
}

void Node::Handle(const StateSaved& event) {
  witness_.NoteSaved(event.save);
  core_.consensus.NoteSaved(core_.now.slow, event.save, core_.out);
  sender_.Release(core_, witness_, actions_, event.save);
}

void Node::Handle(const RequestSubmitted& event) {
  core_.client.Submit(core_.now.fast, event.request, event.body);
}

void Node::Handle(const RequestWithdrawn& event) {
  core_.client.Withdraw(core_.now.fast, event.request);
}

void Node::Handle(const LeaveRequested& event) {
  if (!departure_.Begin(core_, event)) return;
  bootstrap_.Stop();
  FireLeave();
}

void Node::Handle(const RecoveryOrdered&) {
  if (FindRecovery() == Recovery::kPossible &&
      bootstrap_.FoundByOrder(core_, metadata_, monitor_)) {
    StartOver(ClusterDissolved::Reason::kOrdered, ClusterId(), Address());
  }
}

// --- Messages ---------------------------------------------------------------

void Node::Receive(absl::string_view bytes, const Speaker& speaker,
                   Origin origin) {
  absl::StatusOr<Envelope> envelope = Decode(bytes);
  if (!envelope.ok()) {
    ++(absl::IsUnimplemented(envelope.status()) ? core_.stats.other_version
                                                : core_.stats.undecodable);
    return;
  }
  if (!Admit(*envelope, speaker, origin)) return;
  if ((envelope->needs & ~core_.options.features) != 0) {
    ++core_.stats.other_version;
    return;
  }
  ++core_.stats.admitted;
  core_.roster.Hear(*envelope, origin.on_stream, [this](NodeId id) {
    return core_.consensus.IsVoter(id) ||
           core_.membership.ProvenSince(id) != SlowInstant::Never();
  });
  monitor_.NoteHeard(core_, envelope->from);
  core_.Observe([&] {
    return MemberHeard{.id = envelope->from,
                       .source = origin.source,
                       .address = origin.claimed,
                       .on_stream = origin.on_stream};
  });
  Dispatch(*std::move(envelope), origin);
}

// Whether the message is passed to the machines. Acts on what it says about the
// sender's cluster.
bool Node::Admit(const Envelope& envelope, const Speaker& speaker,
                 Origin& origin) {
  const auto* list = std::get_if<PushPull>(&envelope.message);
  switch (admission_.Classify(core_, envelope, speaker, origin)) {
    case Admission::Verdict::kDropped:
      return false;
    case Admission::Verdict::kMember:
      return !origin.on_stream || IsOfLatestProcess(envelope, origin);
    case Admission::Verdict::kFormerMember: {
      HearSurvivor(envelope.from, *list);
      NoteFormerVoter(envelope.from, *list);
      std::optional<PushPull> answer =
          metadata_.AnswerVotes(core_, monitor_, *list);
      if (answer.has_value()) {
        admission_.AnswerStranger(core_, envelope.from, origin,
                                  *std::move(answer));
      }
      return false;
    }
    case Admission::Verdict::kSeeker:
      if (list != nullptr) {
        if (bootstrap_.MeetFounder(core_, metadata_, envelope, *list))
          HearSurvivor(envelope.from, *list);
        bootstrap_.AnswerSeeker(core_, metadata_, envelope, *list, origin);
      }
      return true;
    case Admission::Verdict::kClusterToJoin:
      return !resolver_.HasSeenEnd(envelope.cluster) &&
             bootstrap_.AdmitFromOtherCluster(core_, metadata_, monitor_,
                                              admission_, envelope, origin);
    case Admission::Verdict::kOtherCluster:
      if (resolver_.TakeFromOtherLeader(core_, router_, envelope, origin)) {
        return false;
      }
      ++core_.stats.other_cluster;
      if (list != nullptr &&
          resolver_.MeetOtherCluster(core_, monitor_, admission_, envelope,
                                     *list, origin)) {
        StartOver(ClusterDissolved::Reason::kOtherHasLeader, envelope.cluster,
                  origin.SourceListener());
        admission_.AskToJoin(core_, origin);
      }
      return false;
  }
  return false;
}

void Node::Dispatch(Envelope envelope, const Origin& origin) {
  const NodeId from = envelope.from;
  const auto to_membership = [&](auto m) {
    core_.membership.Receive(core_.now.slow, from, origin, std::move(m),
                             core_.out);
  };
  const auto to_consensus = [&](auto m) {
    core_.membership.NoteSpeaker(core_.now.slow, from, origin);
    if (witness_.IsInDoubt(core_.now.slow)) return;  // as if it were lost (D5)
    core_.consensus.Receive(core_.now.slow, from, std::move(m), core_.out);
    if (core_.consensus.has_lost_entries()) GiveUpOldId(origin);
  };
  std::visit(
      Overloaded{
          [&](Ping&& m) { to_membership(std::move(m)); },
          [&](PingRequest&& m) { to_membership(std::move(m)); },
          [&](Ack&& m) { to_membership(std::move(m)); },
          [&](Nack&& m) { to_membership(std::move(m)); },
          [&](Gossip&& m) { to_membership(std::move(m)); },
          [&](PushPull&& m) {
            if (m.sought == core_.identity.cluster &&
                core_.phase == Phase::kMember) {
              std::optional<PushPull> answer;
              if (!m.is_reply) {
                answer = metadata_.AnswerVotes(core_, monitor_, m);
              }
              if (answer.has_value()) {
                core_.out.Send({.to = from, .message = *std::move(answer)});
              }
              HearSurvivor(from, m);
              NoteFormerVoter(from, m);
            } else {
              to_membership(std::move(m));
            }
          },
          [&](VoteRequest&& m) { to_consensus(std::move(m)); },
          [&](VoteReply&& m) { to_consensus(std::move(m)); },
          [&](Append&& m) {
            to_consensus(std::move(m));
            if (from == core_.consensus.leader()) {
              core_.roster.Report(from, envelope.failing);
            }
          },
          [&](AppendReply&& m) { to_consensus(std::move(m)); },
          [&](SnapshotChunk&& m) { to_consensus(std::move(m)); },
          [&](SnapshotReply&& m) { to_consensus(std::move(m)); },
          [&](TimeoutNow&& m) { to_consensus(std::move(m)); },
          [&](LeaveIntent&& m) { duties_.OnLeaveIntent(core_, from, m); },
          [&](LeaveReply&& m) {
            // It may say that nobody stays: not if somebody has come since.
            const auto arrival =
                static_cast<uint64_t>(departure_.last_arrival().nanoseconds());
            if (m.asked_at >= arrival) to_consensus(std::move(m));
          },
          [&](Forward&& m) {
            if (!router_.OnForward(core_, from, m)) return;
            const size_t reads_max =
                core_.options.consensus.portions.proposals_per_turn;
            for (Read& read : m.reads) {
              if (read_queue_.size() >= reads_max) break;
              TakeRead(from, std::move(read));
            }
          },
          [&](Replies&& m) { router_.OnReplies(core_, from, m); },
          [&](Redirect&& m) {
            if (router_.OnRedirect(core_, from, m)) {
              departure_.NoteKicked(core_);
            }
          },
          [&](BirthInvitation&& m) {
            bootstrap_.OnInvitation(core_, metadata_, from, m);
          },
          [&](BirthAcceptance&& m) { bootstrap_.OnAcceptance(from, m); },
          [&](ClusterMet&& m) {
            resolver_.OnMergeMessage(core_, router_, from, origin, m);
          },
          [&](MergeQuestion&& m) {
            resolver_.OnMergeMessage(core_, router_, from, origin, m);
          },
          [&](MergeAnswer&& m) {
            resolver_.OnMergeMessage(core_, router_, from, origin, m);
          },
          [&](ClusterEnded&& m) {
            resolver_.OnMergeMessage(core_, router_, from, origin, m);
          }},
      std::move(envelope.message));
}

// A read waits for proof that this node leads, an order for what it takes.
void Node::TakeRead(NodeId from, Read&& read) {
  if (read.IsOrder()) {
    admin_.AddOrder(core_, from, std::move(read));
  } else {
    read_queue_.AddRead(core_, from, std::move(read));
  }
}

}  // namespace cachalot
