#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/overloaded.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// What comes in: the driver's events, and the messages of other nodes, which
// are checked here before any machine sees them.

namespace cachalot {
namespace {

// README.md, D6.
bool SpeaksForItself(const Speaker& speaker, const Envelope& envelope) {
  if (envelope.from.low != speaker.id_mark) return false;
  const auto is_true = [&](const MemberFact& fact) {
    return fact.id.low != speaker.id_mark || fact.name.empty() ||
           fact.name == speaker.name;
  };
  if (const auto* const forward = std::get_if<Forward>(&envelope.message)) {
    return absl::c_all_of(forward->commands, [&](const LockCommand& command) {
      const auto* const open = std::get_if<OpenSession>(&command);
      return open == nullptr || open->name == speaker.name;
    });
  }
  return std::visit(
      [&](const auto& message) {
        if constexpr (requires { message.facts; }) {
          return absl::c_all_of(message.facts, is_true);
        }
        const auto* const list = std::get_if<PushPull>(&envelope.message);
        return list == nullptr || absl::c_all_of(list->members, is_true);
      },
      envelope.message);
}

}  // namespace

// --- Events -----------------------------------------------------------------

void Node::Handle(const TurnEnded&, Outbox& out) { Flush(out); }

void Node::Handle(const DatagramReceived& event, Outbox& out) {
  Receive(event.bytes, event.speaker,
          {.source = event.from, .on_stream = false}, out);
}

void Node::Handle(const FrameReceived& event, Outbox& out) {
  Receive(event.bytes, event.speaker, {.source = event.from, .on_stream = true},
          out);
}

void Node::Handle(const LinkChanged& event, Outbox& out) {
  if (event.up) {
    deserted_.erase(event.peer);
    return;
  }
  if (event.is_refused) witness_.NoteAbsent(event.peer);
  NodeId peer;
  for (const auto& [id, fact] : membership_.others()) {
    if (fact.address != event.peer) continue;
    if (event.is_refused && deserted_.size() < limits::kMembersMax) {
      deserted_.insert(event.peer);
    }
    if (fact.state <= MemberState::kSuspect) peer = id;
  }
  if (peer.IsNone()) return;
  consensus_.NoteLinkDown(peer);
  const NodeId leader = consensus_.leader();
  if (event.is_refused) {
    consensus_.NoteEnded(now_.slow, peer);
  } else if (peer == leader) {
    // If its process has ended, the next stream is refused.
    membership_.Ask(peer, event.peer, out);
  }
  if (peer == (leader.IsNone() ? leader_guess_ : leader)) {
    client_.AskAgain(now_.fast);
  }
}

void Node::Handle(const SeedsResolved& event, Outbox& /*out*/) {
  options_.seeds = event.seeds;
  if (options_.seeds.size() > limits::kSeedsMax) {
    options_.seeds.resize(limits::kSeedsMax);
  }
  // A name may lead nowhere, now or for ever.
  const bool is_alone = membership_.others().empty();
  if (identity_.cluster.IsNone() || is_alone) AddRememberedSeeds();
  membership_.SetSeeds(now_.slow, options_.seeds);
  if (event.is_self_only) FoundAfterAll();
}

void Node::Handle(const StateSaved& event, Outbox& out) {
  witness_.NoteSaved(event.save);
  consensus_.NoteSaved(now_.slow, event.save, out);
  while (!withheld_.empty() && withheld_.front().after <= event.save) {
    Emit(std::move(withheld_.front()));
    withheld_.pop_front();
  }
}

void Node::Handle(const RequestSubmitted& event, Outbox& /*out*/) {
  client_.Submit(now_.fast, event.request, event.body);
}

void Node::Handle(const RequestWithdrawn& event, Outbox& /*out*/) {
  client_.Withdraw(now_.fast, event.request);
}

void Node::Handle(const LeaveRequested& event, Outbox& out) {
  if (phase_ == Phase::kLeaving) {
    // It was to pause, and now it is to leave for good.
    comes_back_ = comes_back_ && event.comes_back;
    return;
  }
  comes_back_ = event.comes_back && options_.keeps_log && !was_kicked_;
  Note([&] { return comes_back_ ? "asked to pause" : "asked to leave"; });
  phase_ = Phase::kLeaving;
  birth_ = Birth();
  leave_by_ = now_.slow + options_.lease.leave_timeout;
  client_.Leave(now_.fast,
                was_kicked_ ? LossReason::kKicked : LossReason::kLeft);
  FireLeave(out);
}

// --- Messages ---------------------------------------------------------------

void Node::Receive(absl::string_view bytes, const Speaker& speaker,
                   Origin origin, Outbox& out) {
  absl::StatusOr<Envelope> envelope = Decode(bytes);
  if (!envelope.ok()) {
    ++(absl::IsUnimplemented(envelope.status()) ? stats_.other_version
                                                : stats_.undecodable);
    return;
  }
  if (speaker.id_mark != 0 && !SpeaksForItself(speaker, *envelope)) {
    ++stats_.impersonations;
    return;
  }
  origin.claimed = envelope->from_address;
  origin.is_local = IsOfThisMachine(origin.source);
  if (envelope->cluster_name != cluster_name_) {
    return RefuseOtherName(*envelope, origin, out);
  }
  if (!origin.claimed.IsNone() && !origin.MayName(origin.claimed)) {
    return RefuseAddress(*envelope, origin);
  }
  if (!Admit(*envelope, origin, out)) return;
  if ((envelope->needs & ~options_.features) != 0) {
    ++stats_.other_version;
    return;
  }
  ++stats_.admitted;
  roster_.Hear(*envelope, origin.on_stream, [this](NodeId id) {
    return consensus_.IsVoter(id) ||
           membership_.ProvenSince(id) != SlowInstant::Never();
  });
  if (majority_.is_watching()) NoteHeard(envelope->from);
  Observe([&] {
    return MemberHeard{.id = envelope->from,
                       .source = origin.source,
                       .address = origin.claimed,
                       .on_stream = origin.on_stream};
  });
  Dispatch(*std::move(envelope), origin, out);
}

bool Node::IsOfThisMachine(const Address& address) const {
  if (address.IsLoopback() || address.ip == options_.address.ip) return true;
  return std::binary_search(options_.local_addresses.begin(),
                            options_.local_addresses.end(),
                            Address{.ip = address.ip});
}

// The sender is on another machine and says that it listens at a loopback
// address. It can reach us, but what we sent to that address would reach a
// process on our own machine.
void Node::RefuseAddress(const Envelope& envelope, const Origin& origin) {
  ++stats_.misadvertised;
  Observe([&] {
    AddressRefused refused = {.id = envelope.from,
                              .address = origin.claimed,
                              .reported_by = envelope.from,
                              .source = origin.source};
    if (const auto* list = std::get_if<PushPull>(&envelope.message)) {
      for (const MemberFact& fact : list->members) {
        if (fact.id == envelope.from) refused.name = fact.name;
      }
    }
    return refused;
  });
}

void Node::Dispatch(Envelope envelope, const Origin& origin, Outbox& out) {
  const NodeId from = envelope.from;
  const auto to_membership = [&](auto m) {
    membership_.Receive(now_.slow, from, origin, std::move(m), out);
  };
  const auto to_consensus = [&](auto m) {
    membership_.NoteSpeaker(now_.slow, from, origin);
    if (witness_.IsInDoubt(now_.slow)) return;  // as if it were lost (D5)
    consensus_.Receive(now_.slow, from, std::move(m), out);
    if (consensus_.has_lost_entries()) GiveUpOldId(origin);
  };
  std::visit(
      Overloaded{
          [&](Ping&& m) { to_membership(std::move(m)); },
          [&](PingRequest&& m) { to_membership(std::move(m)); },
          [&](Ack&& m) { to_membership(std::move(m)); },
          [&](Nack&& m) { to_membership(std::move(m)); },
          [&](Gossip&& m) { to_membership(std::move(m)); },
          [&](PushPull&& m) {
            if (m.sought == identity_.cluster && phase_ == Phase::kMember) {
              std::optional<PushPull> answer;
              if (!m.is_reply) answer = AnswerVotes(m);
              if (answer.has_value()) {
                out.Send({.to = from, .message = *std::move(answer)});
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
            if (from == consensus_.leader())
              roster_.Report(from, envelope.failing);
          },
          [&](AppendReply&& m) { to_consensus(std::move(m)); },
          [&](SnapshotChunk&& m) { to_consensus(std::move(m)); },
          [&](SnapshotReply&& m) { to_consensus(std::move(m)); },
          [&](TimeoutNow&& m) { to_consensus(std::move(m)); },
          [&](LeaveIntent&& m) { OnLeaveIntent(from, m, out); },
          [&](LeaveReply&& m) {
            // It may say that nobody stays: not if somebody has come since.
            const auto arrival =
                static_cast<uint64_t>(last_arrival_.nanoseconds());
            if (m.asked_at >= arrival) to_consensus(std::move(m));
          },
          [&](Forward&& m) { OnForward(from, std::move(m), out); },
          [&](Replies&& m) { OnReplies(from, m); },
          [&](Redirect&& m) { OnRedirect(from, m); },
          [&](BirthInvitation&& m) {
            Outbox birth;
            birth_.Receive(now_.slow, from, m, birth);
            SayOnceRemembered(std::move(birth), out);
          },
          [&](BirthAcceptance&& m) { birth_.Receive(from, m); },
          [&](ClusterMet&& m) { OnMergeMessage(from, origin, m, out); },
          [&](MergeQuestion&& m) { OnMergeMessage(from, origin, m, out); },
          [&](MergeAnswer&& m) { OnMergeMessage(from, origin, m, out); },
          [&](ClusterEnded&& m) { OnMergeMessage(from, origin, m, out); }},
      std::move(envelope.message));
}

}  // namespace cachalot
