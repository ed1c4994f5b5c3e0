#include "engine/requests/request_router.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <type_traits>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/base/overloaded.h"
#include "engine/types/features.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

namespace cachalot {
namespace {

// How long a guess at the leader is tried before the next one.
constexpr absl::Duration GuessInterval() { return absl::Milliseconds(200); }

// How long a guess that has answered may leave a request without an answer: as
// long as its own followers may wait for it, and as a test of the path takes.
absl::Duration GuessPatience(const NodeCore& core) {
  return std::max(absl::Milliseconds(500), 2 * LeaderPath::Patience(core));
}

// Where many members lack the log, so many are asked for the leader beside each
// guess, until a request has waited for ScoutingMax(): an outage must not open
// streams at that rate for long.
constexpr size_t kScouts = 3;
constexpr absl::Duration ScoutingMax() { return absl::Seconds(3); }

// The leader may change a few times before the first one answers.
constexpr size_t kAskedMax = 16;
// So many commands, and so many reads, are sent to a guess at the leader that
// has not answered yet.
constexpr size_t kAskedOfAGuess = 4;
// So many replies fit a frame: each has at most a key, a name, a label and a
// reason.
constexpr size_t kRepliesPerFrame = 2048;
// For one member, when its first reply of a turn comes.
constexpr size_t kRepliesReserved = 128;
constexpr size_t kReadsPerFrame = 1024;  // two keys each

void Remember(std::vector<NodeId>& asked, NodeId id) {
  std::erase(asked, id);
  if (asked.size() == kAskedMax) asked.pop_back();
  asked.insert(asked.begin(), id);
}

// As how many replies one counts in a frame.
size_t WeightOf(const Reply& reply) {
  const size_t missing =
      reply.shared == nullptr ? 0 : reply.shared->missing.size();
  return 1 + missing / (limits::kKeyBytesMax / limits::kReasonBytesMax) +
         reply.values.size() * (limits::kValueBytesMax / limits::kKeyBytesMax);
}

// Calls `take` with the items, in order, in as few parts as their sizes allow.
template <typename Item, typename SizeOf, typename Take>
void ForEachPart(absl::Span<Item> items, const SizeOf& size_of, size_t part_max,
                 const Take& take) {
  size_t first = 0;
  size_t size = 0;
  for (size_t i = 0; i < items.size(); ++i) {
    const size_t item_size = static_cast<size_t>(size_of(items[i]));
    if (i > first && size + item_size > part_max) {
      take(items.subspan(first, i - first));
      first = i;
      size = 0;
    }
    size += item_size;
  }
  if (first < items.size()) take(items.subspan(first));
}

template <typename Item>
void Shorten(std::vector<Item>& items, size_t size_max) {
  if (items.size() > size_max) items.resize(size_max);
}

// Leaves its memory to what `items` are part of: the next turn needs it again.
template <typename Item>
std::vector<Item> MoveOut(absl::Span<Item> items) {
  return std::vector<Item>(std::make_move_iterator(items.begin()),
                           std::make_move_iterator(items.end()));
}

// The session to which the command belongs; nothing: it is the leader's own.
std::optional<SessionId> SessionOf(const LockCommand& command) {
  return std::visit(
      [](const auto& body) -> std::optional<SessionId> {
        if constexpr (requires { body.session; }) return body.session;
        return std::nullopt;
      },
      command);
}

// How long somebody may believe in a lock because of `command`, after the
// cluster is lost.
absl::Duration LongestBelief(const LockCommand& command) {
  if (const auto* acquire = std::get_if<Acquire>(&command))
    return acquire->promise;
  if (const auto* renew = std::get_if<Renew>(&command)) return renew->promise;
  const auto* open = std::get_if<OpenSession>(&command);
  // The table refuses what is beyond the limit.
  return open != nullptr && open->ttl <= limits::TtlMax()
             ? open->ttl
             : absl::ZeroDuration();
}

// Whether a member that has a session may promise a portable grant for longer
// than the last renewal of that grant allows: one that lacks kBaseFeatures may
// have opened its session under an earlier leader.
bool HasUnboundedPromises(const NodeCore& core) {
  return core.table().AnyOpenSession([&core](const SessionId& session) {
    if (session.node == core.id()) return false;
    const Profile* const profile = core.roster.Find(session.node);
    return profile == nullptr || !HasBaseFeatures(profile->features);
  });
}

// A stored log may be a reverted copy, or another cluster may have run in its
// place. Each start of a member opens a session, which therefore raises the
// tokens to the clock (engine/birth/README.md, B7). A lead that was added to
// every session would never end.
FencingToken FindSessionFloor(const NodeCore& core) {
  if (!core.options.keeps_log) return FencingToken();
  const uint64_t lead = core.IsInService() ? 0 : core.token_lead;
  return FencingToken(
      std::min(core.WallClock(core.now.fast) + lead, limits::kTokenFloorMax));
}

bool AsksForPermits(const Acquire& acquire) {
  return acquire.demand.permits > 0 ||
         std::ranges::any_of(acquire.also, [](const KeyDemand& other) {
           return other.demand.permits > 0;
         });
}

// Sets the fields that the leader decides.
void Complete(const NodeCore& core, LockCommand& command) {
  const auto has = [&core](uint32_t feature) {
    return (core.consensus.configuration().features & feature) != 0;
  };
  std::visit(
      Overloaded{[&](Acquire& acquire) {
                   acquire.is_fair = true;
                   acquire.is_resizable =
                       AsksForPermits(acquire) && has(kFeatureResizing);
                   acquire.keeps_place = acquire.portable.attempt != 0;
                 },
                 [&](OpenSession& open) {
                   open.token_floor =
                       std::max(open.token_floor, FindSessionFloor(core));
                 },
                 [&](SetValue& set) {
                   set.is_per_holder = set.number != 0;
                   set.keeps_staying = has(kFeatureLastingValues);
                 },
                 [&](Revoke& revoke) {
                   revoke.ends_within =
                       HasUnboundedPromises(core)
                           ? absl::ZeroDuration()
                           : std::min(
                                 core.consensus.configuration().session_ttl_max,
                                 limits::ValidityMax());
                 },
                 [](auto&) {}},
      command);
}

template <typename Command>
constexpr bool kGivesBack =
    std::is_same_v<Command, CloseSession> || std::is_same_v<Command, Release> ||
    std::is_same_v<Command, Withdraw>;

// A member may list a failed one of which the leader has never heard. The
// leader must know it in order to kick it.
void IntroduceKicked(NodeCore& core, NodeId leader, const Read& read) {
  const auto* const kick = std::get_if<KickRequest>(&read.what);
  if (kick == nullptr) return;
  const auto member = core.membership.others().find(kick->member);
  if (member == core.membership.others().end() ||
      member->second.state != MemberState::kFailed) {
    return;
  }
  core.out.Send(
      {.to = leader,
       .message = Gossip{.facts = {member->second}, .are_absent = true}});
}

// Nothing follows a leader's first entry before that is committed: not in a
// birth (B4), nor later, when what a leader appends and cannot commit would be
// sent again by each one after it, over links that may be slow. And one that
// hands over appends nothing (engine/consensus/README.md, rule 9). Every
// command may need kBaseFeatures (engine/membership/README.md, R13).
bool MayPropose(const NodeCore& core) {
  return core.consensus.HasCommittedInTerm() && !core.is_returning &&
         !core.consensus.is_handing_over() &&
         HasBaseFeatures(core.consensus.configuration().features);
}

}  // namespace

NodeId RequestRouter::FindTarget(const NodeCore& core) const {
  return core.consensus.leader().IsNone() ? leader_guess_
                                          : core.consensus.leader();
}

void RequestRouter::UpdateLeader(NodeCore& core) {
  NodeId leader = core.consensus.leader();
  const bool was_guessed = leader == leader_guess_ && !core.is_served();
  if (!leader.IsNone()) {
    leader_guess_ = NodeId();
    core.served_by = NodeId();
    next_guess_ = core.now.slow;
    path_.Aim(core, leader, NodeId());
    // It was asked for little until now.
    if (was_guessed) core.client.AskAgain(core.now.fast);
  } else if (!core.identity.cluster.IsNone()) {
    if (next_guess_ <= core.now.slow) {
      next_guess_ = core.now.slow + GuessInterval();
      core.served_by = NodeId();
      std::vector<NodeId> alive;
      for (const auto& [id, fact] : core.membership.others()) {
        if (fact.state == MemberState::kAlive) alive.push_back(id);
      }
      leader_guess_ =
          alive.empty() ? NodeId() : alive[core.random.Below(alive.size())];
      const bool scouts =
          alive.size() > core.options.consensus.portions.learners + kScouts &&
          !core.consensus.IsVoter(core.id()) &&
          unanswered_since_ != SlowInstant::Never() &&
          core.now.slow - unanswered_since_ < ScoutingMax();
      for (size_t i = 0; scouts && i < kScouts; ++i) {
        const NodeId scout = alive[core.random.Below(alive.size())];
        Remember(asked_, scout);
        core.out.Send({.to = scout, .message = Forward()});
      }
    }
    leader = leader_guess_;
  }
  core.client.NoteLeader(core.now.fast, leader);
  path_.Fire(core);
}

SlowInstant RequestRouter::NextDeadline(const NodeCore& core) const {
  const bool guesses =
      !core.identity.cluster.IsNone() && core.consensus.leader().IsNone();
  return std::min(guesses ? next_guess_ : SlowInstant::Never(),
                  path_.NextDeadline());
}

void RequestRouter::Submit(const NodeCore& core,
                           std::vector<LockCommand>& own) {
  std::vector<LockCommand>& commands =
      core.consensus.leads() ? proposals_ : forward_.commands;
  if (!own.empty())
    unanswered_since_ = std::min(unanswered_since_, core.now.slow);
  std::move(own.begin(), own.end(), std::back_inserter(commands));
}

bool RequestRouter::OnForward(NodeCore& core, NodeId from, Forward& forward) {
  // The first sender may exceed a turn's portion, in one part or in several.
  // Otherwise each retransmission of a backlog would deliver only its head.
  const bool is_first =
      proposals_.empty() ||
      SessionOf(proposals_.front()).value_or(SessionId()).node == from;
  const size_t proposals_max =
      is_first ? limits::kProposalsPerTurnMax
               : core.options.consensus.portions.proposals_per_turn;
  const bool busy = !proposals_.empty() &&
                    proposals_.size() + forward.commands.size() > proposals_max;
  if (!core.consensus.leads() || busy) {
    core.SendRedirect(from, busy);
    return false;
  }
  if (forward.empty()) core.out.Send({.to = from, .message = Replies()});
  if (core.consensus.WasKicked(from)) {
    core.TellKicked(from);
    forward.reads.clear();
  }
  for (LockCommand& command : forward.commands) {
    // The leader alone decides what has expired and when a term begins
    // (engine/consensus/README.md, rule 15).
    const std::optional<SessionId> session = SessionOf(command);
    if (!session.has_value()) {
      ++core.stats.undecodable;
    } else if (session->node != from) {
      // A node may send commands for its own sessions only. If it could close
      // another node's session, that session's locks would be granted to others
      // while their holders believe in them.
      ++core.stats.impersonations;
    } else {
      proposals_.push_back(std::move(command));
    }
  }
  return true;
}

void RequestRouter::Deliver(NodeCore& core, std::vector<Reply> replies) {
  for (Reply& reply : replies) {
    if (reply.kind == Reply::Kind::kOpened ||
        reply.kind == Reply::Kind::kKept) {
      reply.features = core.consensus.committed_features();
      reply.validity_max = core.consensus.configuration().validity_max;
    }
    if (reply.session.node == core.id()) {
      unanswered_since_ = SlowInstant::Never();
      core.client.Receive(core.now.fast, reply);
    } else {
      std::vector<Reply>& gathered = replies_[reply.session.node].replies;
      if (gathered.empty())
        gathered.reserve(std::min(replies.size(), kRepliesReserved));
      gathered.push_back(std::move(reply));
    }
  }
}

// Whether `from` may answer what we asked: it leads, or did when we asked it.
bool RequestRouter::MayAnswer(const NodeCore& core, NodeId from) const {
  return from == core.consensus.leader() || from == leader_guess_ ||
         from == path_.leader() || std::ranges::contains(asked_, from);
}

void RequestRouter::OnReplies(NodeCore& core, NodeId from,
                              const Replies& replies, bool is_relayed) {
  if (!MayAnswer(core, from)) {
    ++core.stats.unasked;
    return;
  }
  if (core.consensus.leader().IsNone()) {
    const bool is_first = !core.is_served() || leader_guess_ != from;
    leader_guess_ = from;
    core.served_by = from;
    next_guess_ = SlowInstant::Never();
    path_.Aim(core, from, NodeId());
    // It was asked for little until now.
    if (is_first) core.client.AskAgain(core.now.fast);
  }
  path_.NoteAnswer(core, from, is_relayed);
  if (!replies.replies.empty()) unanswered_since_ = SlowInstant::Never();
  for (const Reply& reply : replies.replies)
    core.client.Receive(core.now.fast, reply);
  for (const ReadResult& read : replies.reads)
    core.client.Receive(core.now.fast, read);
}

bool RequestRouter::OnRedirect(NodeCore& core, NodeId from,
                               const Redirect& redirect, bool is_relayed) {
  if (!MayAnswer(core, from)) {
    ++core.stats.unasked;
    return false;
  }
  path_.NoteAnswer(core, from, is_relayed);
  if (!redirect.was_kicked) Follow(core, from, redirect);
  return redirect.was_kicked;
}

void RequestRouter::Follow(NodeCore& core, NodeId from,
                           const Redirect& redirect) {
  if (redirect.busy) {
    core.client.NoteBusy(core.now.fast);
    return;
  }
  // Our own log knows better.
  if (!core.consensus.leader().IsNone()) return;
  if (redirect.leader.IsNone() || redirect.leader == core.id()) return;
  // A guess that answers is replaced on its own word only.
  if (core.is_served() && from != leader_guess_) return;
  leader_guess_ = redirect.leader;
  path_.Aim(core, redirect.leader, from);
  core.served_by = NodeId();
  next_guess_ = core.now.slow + GuessInterval();
}

// Rule 32 of engine/consensus/README.md. The wait ends well before a retry.
bool RequestRouter::WaitsForHeartbeat(const NodeCore& core) const {
  const ConsensusOptions& options = core.options.consensus;
  return core.table().session_count() >= options.portions.many_sessions &&
         2 * options.heartbeat_interval <=
             std::min(core.options.lease.retry_min, limits::TtlMin()) &&
         proposals_.size() < options.portions.proposals_per_turn / 2 &&
         absl::c_all_of(
             proposals_,
             [](const LockCommand& command) {
               return std::holds_alternative<KeepAlive>(command);
             });
}

bool RequestRouter::NeedsFlush(const NodeCore& core) const {
  const bool has_proposals =
      !proposals_.empty() && (!core.consensus.leads() ||
                              (MayPropose(core) && !WaitsForHeartbeat(core)));
  return has_proposals || !forward_.commands.empty() ||
         !forward_.reads.empty() || !replies_.empty();
}

void RequestRouter::FlushRequests(NodeCore& core) {
  if (!core.consensus.leads()) {
    FlushForward(core);
    proposals_.clear();
  } else if (!proposals_.empty() && !WaitsForHeartbeat(core)) {
    ProposeAll(core);
  }
  forward_.commands.clear();
  forward_.reads.clear();
}

void RequestRouter::FlushKeepAlives(NodeCore& core) {
  if (!proposals_.empty() && WaitsForHeartbeat(core)) ProposeAll(core);
}

void RequestRouter::ProposeAll(NodeCore& core) {
  if (!MayPropose(core)) return;  // they wait
  pending_.DropCopies(core, proposals_);
  DropCommandsOfKicked(core);
  AdmitLongSessions(core);
  FlushProposals(core);
  proposals_.clear();
}

void RequestRouter::FlushForward(NodeCore& core) {
  const NodeId leader = FindTarget(core);
  // Without one the requests are dropped here; the client sends them again when
  // their retries are due.
  if (leader.IsNone()) return;
  if (forward_.commands.empty() && forward_.reads.empty()) return;
  // A guess is asked for little: whoever it is has to carry elections, too.
  if (core.consensus.leader().IsNone() && !core.is_served()) {
    Shorten(forward_.commands, kAskedOfAGuess);
    Shorten(forward_.reads, kAskedOfAGuess);
  }
  NoteAsked(core, leader);
  for (const Read& read : forward_.reads) IntroduceKicked(core, leader, read);
  ForEachPart(
      absl::MakeSpan(forward_.commands),
      [](const LockCommand& command) { return EncodedSizeMax(command); },
      core.options.consensus.portions.entry_bytes,
      [&](absl::Span<LockCommand> part) {
        core.out.Send(
            {.to = leader, .message = Forward{.commands = MoveOut(part)}});
      });
  ForEachPart(
      absl::MakeSpan(forward_.reads), [](const Read&) { return 1; },
      kReadsPerFrame,
      [&](absl::Span<Read> part) {
        core.out.Send(
            {.to = leader, .message = Forward{.reads = MoveOut(part)}});
      });
}

void RequestRouter::NoteAsked(const NodeCore& core, NodeId leader) {
  Remember(asked_, leader);
  // A leader lets a watch wait.
  const bool is_answer_due =
      !forward_.commands.empty() ||
      !std::ranges::all_of(forward_.reads, &Read::IsWatch);
  if (!is_answer_due) return;
  path_.NoteAsked(core, leader);
  if (core.consensus.leader().IsNone()) {
    next_guess_ = std::min(next_guess_, core.now.slow + GuessPatience(core));
  }
}

void RequestRouter::DropCommandsOfKicked(const NodeCore& core) {
  const Configuration& configuration = core.consensus.configuration();
  if (configuration.kicked.empty()) return;
  std::erase_if(proposals_, [&](const LockCommand& command) {
    return std::visit(
        [&](const auto& body) {
          if constexpr (kGivesBack<std::decay_t<decltype(body)>> ||
                        !requires { body.session; }) {
            return false;
          } else {
            return configuration.HasKicked(body.session.node);
          }
        },
        command);
  });
}

// Before a session opens that is longer than any before it, the log says so: a
// majority remembers it when the session is granted something, and a cluster
// that is founded after this one is quarantined for as long
// (engine/birth/README.md, B5). The same holds for the promise of a portable
// grant.
void RequestRouter::AdmitLongSessions(NodeCore& core) {
  const absl::Duration allowed = core.consensus.configuration().session_ttl_max;
  const auto is_too_long = [allowed](const LockCommand& command) {
    return LongestBelief(command) > allowed;
  };
  if (std::ranges::none_of(proposals_, is_too_long)) return;
  if (!core.consensus.CanChangeVoters()) {
    std::erase_if(proposals_, is_too_long);  // they are sent again
    return;
  }
  absl::Duration longest;
  for (const LockCommand& command : proposals_) {
    longest = std::max(longest, LongestBelief(command));
  }
  core.consensus.AllowSessions(core.now.slow, longest);
}

void RequestRouter::FlushProposals(NodeCore& core) {
  for (LockCommand& command : proposals_) Complete(core, command);
  const size_t entry_bytes =
      std::min<size_t>(core.options.consensus.portions.entry_bytes,
                       limits::kEntryBytesMax - kEnvelopeBytesMax);
  // All of a turn in one entry, unless it would grow too large.
  ForEachPart(
      absl::MakeSpan(proposals_),
      [](const LockCommand& command) { return EncodedSizeMax(command); },
      entry_bytes,
      [&](absl::Span<LockCommand> batch) {
        if (core.consensus.Propose(core.now.slow, EncodeCommands(batch)))
          pending_.NoteAppended(core, batch);
      });
}

void RequestRouter::FlushReplies(NodeCore& core) {
  for (auto& [peer, gathered] : replies_) {
    const NodeId node = peer;
    size_t weight = 0;
    for (const Reply& reply : gathered.replies) weight += WeightOf(reply);
    if (weight <= kRepliesPerFrame) {
      core.out.Send({.to = node, .message = std::move(gathered)});
      continue;
    }
    ForEachPart(absl::MakeSpan(gathered.replies), WeightOf, kRepliesPerFrame,
                [&](absl::Span<Reply> part) {
                  core.out.Send({.to = node,
                                 .message = Replies{.replies = MoveOut(part)}});
                });
  }
  replies_.clear();
}

void RequestRouter::ForwardRead(Read read) {
  forward_.reads.push_back(std::move(read));
}

void RequestRouter::Propose(LockCommand command) {
  proposals_.push_back(std::move(command));
}

}  // namespace cachalot
