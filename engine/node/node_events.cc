#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/base/overloaded.h"
#include "engine/lifecycle/successor_claims.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// Which part handles each event and message, and how a node starts over.

namespace cachalot {
namespace {

std::string DissolutionInWords(ClusterDissolved::Reason reason,
                               ClusterId other) {
  switch (reason) {
    case ClusterDissolved::Reason::kNobodyLeads:
      return "nobody leads this cluster";
    case ClusterDissolved::Reason::kOtherHasLeader:
      return absl::StrCat("cluster ", other.ToShortString(), " has a leader");
    case ClusterDissolved::Reason::kVotersLost:
      return "its voters have lost their logs";
    case ClusterDissolved::Reason::kAgreed:
      return absl::StrCat("this cluster has ended for ", other.ToShortString());
    case ClusterDissolved::Reason::kOrdered:
      return "an administrator says that its voters are gone";
    case ClusterDissolved::Reason::kReplaced:
      return absl::StrCat("cluster ", other.ToShortString(),
                          " has replaced this one");
    case ClusterDissolved::Reason::kAbandoned:
      return absl::StrCat("an administrator sends it to ",
                          other.ToShortString());
    case ClusterDissolved::Reason::kRecovers:
      return "its majority is lost, and most founders are here";
    case ClusterDissolved::Reason::kOldState:
      return "a later process has promised more under this id";
  }
  return "";
}

Backup::Use UseOfValues(ClusterDissolved::Reason reason) {
  using enum ClusterDissolved::Reason;
  if (reason == kOrdered) return Backup::Use::kOrdered;
  return reason == kOldState ? Backup::Use::kOutdated : Backup::Use::kSalvaged;
}

}  // namespace

// --- Events -----------------------------------------------------------------

void Node::Handle(const TurnEnded&) { Flush(); }

void Node::Handle(const TimeAdvanced&) {}

void Node::Handle(const DatagramReceived& event) {
  Receive(event.bytes, event.speaker,
          {.source = event.from, .on_stream = false});
}

void Node::Handle(const FrameReceived& event) {
  if (const std::optional<Parcel> parcel = DecodeParcel(event.bytes)) {
    return ReceiveParcel(*parcel, event);
  }
  Receive(event.bytes, event.speaker,
          {.source = event.from, .on_stream = true});
}

void Node::Handle(const LinkChanged& event) {
  if (event.up) {
    departure_.NoteListening(event.peer);
    return;
  }
  if (event.is_refused) {
    witness_.NoteAbsent(event.peer);
    core_.probes.OnRefused(event.peer);
    return_check_.NoteRefused(event.peer);
  }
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
  if (std::holds_alternative<RollCallRequest>(event.body)) {
    roll_call_.Begin(core_, event.request);
    return roll_call_.Fire(core_, actions_);
  }
  if (orders_.Submit(core_, event, actions_)) {
    if (std::holds_alternative<EndQuarantineRequest>(event.body))
      restore_.hold().End(core_, router_);
    return orders_.Fire(core_, restore_.Offers(core_), actions_);
  }
  core_.client.Submit(core_.now.fast, event.request, event.body);
}

void Node::Handle(const RequestWithdrawn& event) {
  core_.client.Withdraw(core_.now.fast, event.request);
}

void Node::Handle(const LeaveRequested& event) {
  if (!departure_.Begin(core_, event, bootstrap_.birth().is_bound())) return;
  bootstrap_.Stop();
  FireLeave();
}

void Node::Handle(const InitOrdered&) {
  bootstrap_.Initialize(core_, metadata_);
}

void Node::Handle(const RecoveryOrdered&) {
  if (FindRecovery() != Recovery::kPossible) return;
  if (!bootstrap_.FoundByOrder(core_, metadata_)) {
    // It has given up its log already.
    return restore_.KeepOwnValues(core_, metadata_, Backup::Use::kOrdered);
  }
  const SplitResolver::Newcomer newcomer = resolver_.FindNewcomer(core_);
  StartOver(ClusterDissolved::Reason::kOrdered, newcomer.cluster,
            newcomer.address);
}

void Node::Handle(const DissolutionOrdered& event) {
  if (core_.phase != Phase::kMember || event.into.IsNone()) return;
  const SplitResolver::Newcomer refused = resolver_.FindNewcomer(core_);
  if (refused.cluster != event.into)
    return resolver_.OrderDissolution(core_, event.into);
  StartOver(ClusterDissolved::Reason::kAbandoned, refused.cluster,
            refused.address);
}

void Node::Handle(const WallClockRead& event) {
  core_.wall_offset =
      std::clamp<int64_t>(event.nanoseconds, 0, limits::kTokenFloorMax) -
      core_.now.fast.nanoseconds();
}

void Node::Handle(const DiskChecked& event) {
  core_.profile.has_disk_problem = event.has_problem;
}

// --- Messages ---------------------------------------------------------------

void Node::CountUndecodable(const absl::Status& error) {
  ++(absl::IsUnimplemented(error) ? core_.stats.other_version
                                  : core_.stats.undecodable);
}

// D7. The frame's speaker is the parcel's signer, not the relay.
void Node::ReceiveParcel(const Parcel& parcel, const FrameReceived& frame) {
  steady_.End();
  absl::StatusOr<Envelope> envelope = Decode(parcel.message);
  if (!envelope.ok()) return CountUndecodable(envelope.status());
  const bool is_of_member = !envelope->cluster.IsNone() &&
                            envelope->cluster == core_.identity.cluster;
  if (!is_of_member || !Detours::MayRelay(envelope->message)) {
    ++core_.stats.misaddressed;
    return;
  }
  if (parcel.relay == core_.id() && envelope->to != core_.id()) {
    const std::optional<Address> address = core_.AddressOf(envelope->to);
    if (!address.has_value() || address->IsNone() ||
        *address == core_.options.address) {
      ++core_.stats.unroutable;
      return;
    }
    ++core_.stats.admitted;
    actions_.emplace_back(SendFrame{.to = *address, .bytes = frame.bytes});
    return;
  }
  Origin origin = {.source = frame.from, .on_stream = true, .is_relayed = true};
  if (!Admit(*envelope, frame.speaker, origin)) return;
  if (!core_.detours.Admit(core_.now.slow, parcel, *envelope)) {
    ++core_.stats.unasked;
    return;
  }
  ++core_.stats.admitted;
  HearProfile(*envelope, origin);
  Dispatch(*std::move(envelope), origin);
}

void Node::HearProfile(const Envelope& envelope, const Origin& origin) {
  core_.roster.Hear(envelope, origin.on_stream, [this](NodeId id) {
    return core_.consensus.IsVoter(id) ||
           core_.membership.ProvenSince(id) != SlowInstant::Never();
  });
  if (envelope.wall_clock == 0) return;
  core_.voter_clocks.Hear(core_.now.fast, envelope.from, envelope.wall_clock,
                          core_.consensus.configuration().voters);
}

void Node::Receive(absl::string_view bytes, const Speaker& speaker,
                   Origin origin) {
  absl::StatusOr<Envelope> envelope = Decode(bytes);
  if (!envelope.ok()) return CountUndecodable(envelope.status());
  if (!IsRoutine(envelope->message)) steady_.End();
  if (!Admit(*envelope, speaker, origin)) return;
  if ((envelope->needs & ~core_.options.features) != 0) {
    ++core_.stats.other_version;
    return;
  }
  ++core_.stats.admitted;
  HearProfile(*envelope, origin);
  if (!envelope->token_clock.IsNone())
    metadata_.HearTokenClock(core_, envelope->token_clock);
  core_.detours.NoteDirect(*envelope);
  if (!roll_call_.Admit(core_, *envelope)) return;
  monitor_.NoteHeard(core_, envelope->from);
  departure_.NoteListening(origin.claimed);
  core_.Observe([&] {
    return MemberHeard{.id = envelope->from,
                       .source = origin.source,
                       .address = origin.claimed,
                       .on_stream = origin.on_stream};
  });
  clones_.FilterGossip(core_, *envelope, origin);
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
    case Admission::Verdict::kOwnId:
      clones_.HearOwnId(core_, witness_, admission_, envelope, origin);
      return false;
    case Admission::Verdict::kMember:
      return IsOfLatestProcess(envelope, origin);
    case Admission::Verdict::kFormerMember: {
      recovery_.HearSurvivor(core_, envelope.from, *list);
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
        if (bootstrap_.MeetFounder(core_, metadata_, envelope, *list)) {
          recovery_.HearSurvivor(core_, envelope.from, *list);
        }
        bootstrap_.AnswerSeeker(core_, metadata_, envelope, *list, origin);
      }
      return true;
    case Admission::Verdict::kClusterToJoin:
      return !resolver_.HasSeenEnd(envelope.cluster) &&
             !memory().HasReplaced(envelope.cluster) &&
             bootstrap_.AdmitFromOtherCluster(core_, metadata_, monitor_,
                                              admission_, envelope, origin);
    case Admission::Verdict::kOtherCluster:
      HearOtherCluster(envelope, origin);
      return false;
  }
  return false;
}

void Node::HearOtherCluster(const Envelope& envelope, const Origin& origin) {
  if (resolver_.TakeFromOtherLeader(core_, router_, envelope, origin)) return;
  ++core_.stats.other_cluster;
  switch (
      SuccessorClaims::Hear(core_, metadata_, admission_, envelope, origin)) {
    case SuccessorClaims::Verdict::kReplaced:
      return JoinSuccessor(envelope.cluster, origin.ProvenListener());
    case SuccessorClaims::Verdict::kUndecided:
      return;
    case SuccessorClaims::Verdict::kUnrelated:
      break;
  }
  const auto* const list = std::get_if<PushPull>(&envelope.message);
  if (list != nullptr && resolver_.MeetOtherCluster(core_, monitor_, admission_,
                                                    envelope, *list, origin)) {
    StartOver(ClusterDissolved::Reason::kOtherHasLeader, envelope.cluster,
              origin.SourceListener());
    admission_.AskToJoin(core_, origin);
  }
}

void Node::Dispatch(Envelope&& envelope, const Origin& origin) {
  // Such a member would break the rules of the features that it lacks. It
  // remains a member, so that neither side bootstraps a second cluster (R13 of
  // engine/membership/README.md).
  if (!HasBaseFeatures(envelope.profile.features) &&
      (std::holds_alternative<Forward>(envelope.message) ||
       std::holds_alternative<Replies>(envelope.message))) {
    ++core_.stats.other_version;
    return;
  }
  const NodeId from = envelope.from;
  const auto to_membership = [&](auto m) {
    core_.membership.Receive(core_.now.slow, from, origin, std::move(m),
                             core_.out);
  };
  const auto to_consensus = [&](auto&& m) {
    core_.membership.NoteSpeaker(core_.now.slow, from, origin);
    if (witness_.IsInDoubt(core_.now.slow)) return;  // as if it were lost (D5)
    core_.consensus.Receive(core_.now.slow, from, std::forward<decltype(m)>(m),
                            core_.out);
    if (core_.consensus.has_lost_entries()) GiveUpOldId(origin);
  };
  std::visit(
      Overloaded{
          [&](PushPull&& m) {
            resolver_.NoteMemberAt(origin.claimed);
            return_check_.OnIntroduction(core_, from, origin);
            for (const Predecessor& lost : m.predecessors)
              core_.AddPredecessor(lost);
            if (m.sought == core_.identity.cluster &&
                core_.phase == Phase::kMember) {
              std::optional<PushPull> answer =
                  LossRecovery::AnswerMember(core_, metadata_, monitor_, m);
              if (answer.has_value()) {
                core_.out.Send({.to = from, .message = *std::move(answer)});
              }
              recovery_.HearSurvivor(core_, from, m);
              NoteFormerVoter(from, m);
            } else {
              to_membership(std::move(m));
            }
          },
          [&](Ping&& m) {
            if (origin.on_stream) placement_.OnPing(core_, from, m);
            to_membership(std::move(m));
          },
          [&](Ack&& m) {
            survey_.OnAck(core_, from, m);
            core_.probes.OnAck(from, m);
            return_check_.OnAck(m, origin);
            to_membership(std::move(m));
          },
          [&](Append&& m) {
            const bool has_entries = !m.entries.empty();
            to_consensus(std::move(m));
            if (has_entries) SendAppendRepliesBack(core_, origin);
            if (from == core_.consensus.leader()) {
              core_.roster.Report(from,
                                  {envelope.failing, envelope.disk_problems});
            }
          },
          [&](LeaveIntent&& m) {
            departure_.TakeIntent(core_, duties_, from, m);
          },
          [&](LeaveReply&& m) {
            if (m.challenge != 0)
              return departure_.TakeChallenge(core_.now.slow, m.challenge);
            // It may say that nobody stays: not if somebody has come since.
            const auto arrival =
                static_cast<uint64_t>(departure_.last_arrival().nanoseconds());
            if (is_leaving() && m.asked_at >= arrival) {
              to_consensus(std::move(m));
            } else if (core_.phase == Phase::kMember && m.asked_at < arrival) {
              // The leader has missed the retraction, and would not give this
              // node a vote.
              core_.out.Send({.to = from,
                              .message = LeaveIntent{.asked_at = arrival,
                                                     .is_retracted = true}});
            }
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
          [&](Replies&& m) {
            router_.OnReplies(core_, from, m, origin.is_relayed);
          },
          [&](Redirect&& m) {
            if (router_.OnRedirect(core_, from, m, origin.is_relayed)) {
              departure_.NoteKicked(core_);
            }
          },
          [&](BirthInvitation&& m) {
            bootstrap_.OnInvitation(core_, metadata_, from, m);
          },
          [&](BirthAcceptance&& m) { bootstrap_.OnAcceptance(from, m); },
          [&]<typename Other>(Other&& m) {
            if constexpr (std::is_constructible_v<MembershipMessage, Other>) {
              to_membership(std::forward<Other>(m));
            } else if constexpr (std::is_constructible_v<ConsensusMessage,
                                                         Other>) {
              to_consensus(std::forward<Other>(m));
            } else {
              resolver_.OnMergeMessage(core_, router_, from, origin, m);
            }
          }},
      std::move(envelope.message));
}

// --- Starting over ----------------------------------------------------------

// A directory that was copied, or restored from a backup, brings an id back
// without all that was promised under it (D5).
bool Node::IsOfLatestProcess(const Envelope& envelope, const Origin& origin) {
  switch (clones_.Check(core_, witness_, admission_, envelope, origin)) {
    case CloneGuard::Verdict::kAdmit:
      return true;
    case CloneGuard::Verdict::kDrop:
      ++core_.stats.misaddressed;
      break;
    case CloneGuard::Verdict::kGiveUp:
      GiveUpOldId(origin);
      break;
  }
  return false;
}

// To the others the node has crashed for good. It proves nothing about its
// votes: a later process may give them yet. Nor does its word count under the
// new id, because the processes that it knows may be clones too.
void Node::GiveUpOldId(const Origin& origin) {
  metadata_.mutable_memory().ForgetVotes();
  StartOver(ClusterDissolved::Reason::kOldState, ClusterId(),
            origin.SourceListener());
  witness_ = Witness();
  if (!core_.options.memory.has_value()) return;
  metadata_.mutable_memory().has_given_up = true;
  metadata_.Save(core_);
}

// A process that was in this cluster has lost its log. If so many voters have
// that those whom this node knows elect no leader any more, it gives up the
// cluster. To the others that is a crash, which is safe at any time; and it
// completes the proof that the cluster is lost.
void Node::NoteFormerVoter(NodeId from, const PushPull& list) {
  const LossRecovery::Loss loss =
      recovery_.WeighVotes(core_, metadata_, monitor_, bootstrap_, from, list);
  if (loss == LossRecovery::Loss::kNotKnown) return;
  StartOver(ClusterDissolved::Reason::kVotersLost, ClusterId(), Address());
  if (loss == LossRecovery::Loss::kEnded) {
    metadata_.RaiseQuarantine(list.session_ttl_max);
    bootstrap_.NoteEnd(core_, metadata_, metadata_.memory().cluster,
                       list.is_lost);
  }
  bootstrap_.GiveWayToFounder(core_, from, list);
}

// Starts over and looks for the cluster for which this one has ended.
void Node::GoOver() {
  const ClusterEnded ended = *core_.ended;
  resolver_.RememberEnd(core_.identity.cluster);
  metadata_.RememberSuccessor(core_, ended);
  StartOver(ClusterDissolved::Reason::kAgreed, ended.successor, ended.address);
}

// B17. This needs no quorum, because the successor never ends for this cluster.
void Node::JoinSuccessor(ClusterId successor, const Address& address) {
  const ClusterId replaced = core_.identity.cluster;
  SuccessorClaims::TellMembers(core_, successor, address);
  resolver_.RememberEnd(replaced);
  metadata_.RememberSuccessor(core_,
                              {.successor = successor, .address = address});
  if (memory().cluster == successor)
    metadata_.mutable_memory().NoteReplaced(replaced);
  StartOver(ClusterDissolved::Reason::kReplaced, successor, address);
}

// Forgets the cluster and takes another id: no process speaks under an id whose
// promises it has forgotten (engine/README.md, D1).
void Node::StartOver(ClusterDissolved::Reason reason, ClusterId other,
                     const Address& hint) {
  core_.Observe([&] {
    return ClusterDissolved{core_.identity.cluster, reason, other};
  });
  core_.Note([&] {
    return absl::StrCat(DissolutionInWords(reason, other),
                        " -> start over under another name");
  });
  // Another founder may have followed the standing order first.
  if (reason == ClusterDissolved::Reason::kRecovers ||
      (reason == ClusterDissolved::Reason::kVotersLost && core_.MayRecover() &&
       core_.options.keeps_log)) {
    restore_.KeepCandidate(core_, metadata_);
  } else {
    restore_.KeepOwnValues(core_, metadata_, UseOfValues(reason));
  }
  // What it has said in this step it said under its old id. What promises
  // something that is not saved yet is never said.
  sender_.Emit(core_, witness_, actions_);
  std::vector<Address> seeds = core_.options.seeds;
  if (!hint.IsNone()) seeds.push_back(hint);
  for (const auto& [id, fact] : core_.membership.others()) {
    if (fact.state <= MemberState::kSuspect &&
        seeds.size() < limits::kSeedsMax) {
      seeds.push_back(fact.address);
    }
  }
  std::sort(seeds.begin(), seeds.end());
  seeds.erase(std::unique(seeds.begin(), seeds.end()), seeds.end());
  metadata_.GiveUpIdentity(core_, monitor_);
  core_.identity = Identity{.node = DrawId(core_.options, core_.random)};
  const bool leaves = core_.phase == Phase::kLeaving;
  core_.phase = leaves ? Phase::kLeaving : Phase::kSeeking;
  core_.membership =
      Membership(core_.options.membership, core_.id(), core_.options.address,
                 core_.options.name, std::move(seeds),
                 Random(core_.random.Next(), "membership"), core_.now.slow,
                 core_.options.observer);
  const SaveId last_save = core_.consensus.last_save();
  core_.consensus = Consensus(core_.options.consensus, core_.id(),
                              Random(core_.random.Next(), "consensus"),
                              core_.now.slow, core_.options.observer);
  core_.consensus.NumberSavesFrom(last_save);
  witness_.StartOver();
  clones_ = CloneGuard();
  core_.replica.Clear(core_.now.slow);
  core_.client.Dissolve(core_.now.fast, core_.id());
  monitor_ = QuorumMonitor(core_.options.consensus);
  sender_ = Sender(core_.options);
  router_ = RequestRouter(core_.now.slow);
  read_queue_ = ReadQueue();
  admin_ = AdminRequests();
  orders_.Abandon(actions_);
  departure_.StartOver();
  duties_ = LeaderDuties(core_.now.slow);
  survey_ = VoterSurvey();
  placement_ = LeaderPlacement();
  core_.detours = Detours();
  core_.served_by = NodeId();
  resolver_ = SplitResolver(resolver_.ends_seen());
  core_.ended.reset();
  core_.predecessors.clear();
  return_check_ = ReturnCheck();
  core_.is_returning = false;
  bootstrap_.SeekAgain(core_, metadata_, other);
  admission_.StartOver(core_.now.slow);
  if (!metadata_.is_saved()) core_.consensus.RequestSave();
  is_settled_ = false;
}

}  // namespace cachalot
