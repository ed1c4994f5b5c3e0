#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "engine/node/node.h"
#include "engine/types/limits.h"

// How the requests of this node's callers reach the leader, and how the answers
// come back.

namespace cachalot {
namespace {

// How long a guess at the leader is tried before the next one.
constexpr absl::Duration GuessInterval() { return absl::Milliseconds(200); }
// How long a guess that has answered may leave a request without an answer: as
// long as its own followers may wait for it, and as a slow commit takes.
absl::Duration GuessPatience(const ConsensusOptions& options) {
  return std::max(absl::Milliseconds(500), 2 * options.election_timeout);
}
// The leader may change a few times before the first one answers.
constexpr size_t kAskedMax = 8;

// The session to which the command belongs; nothing: it is the leader's own.
std::optional<SessionId> SessionOf(const LockCommand& command) {
  return std::visit(
      [](const auto& body) -> std::optional<SessionId> {
        if constexpr (requires { body.session; }) return body.session;
        return std::nullopt;
      },
      command);
}

}  // namespace

void Node::UpdateLeader() {
  NodeId leader = core_.consensus.leader();
  const bool was_guessed = leader == leader_guess_ && !core_.is_served();
  if (!leader.IsNone()) {
    leader_guess_ = NodeId();
    core_.served_by = NodeId();
    next_guess_ = core_.now.slow;
    // It was asked for little until now.
    if (was_guessed) core_.client.AskAgain(core_.now.fast);
  } else if (!core_.identity.cluster.IsNone()) {
    if (next_guess_ <= core_.now.slow) {
      next_guess_ = core_.now.slow + GuessInterval();
      core_.served_by = NodeId();
      std::vector<NodeId> alive;
      for (const auto& [id, fact] : core_.membership.others()) {
        if (fact.state == MemberState::kAlive) alive.push_back(id);
      }
      leader_guess_ =
          alive.empty() ? NodeId() : alive[core_.random.Below(alive.size())];
    }
    leader = leader_guess_;
  }
  core_.client.NoteLeader(core_.now.fast, leader);
}

void Node::OnForward(NodeId from, Forward forward) {
  // One that is larger than all that a turn takes has its turn, too.
  const size_t proposals_max =
      core_.options.consensus.portions.proposals_per_turn;
  const bool busy = !proposals_.empty() &&
                    proposals_.size() + forward.commands.size() > proposals_max;
  if (!core_.consensus.leads() || busy) {
    core_.SendRedirect(from, busy);
    return;
  }
  if (core_.consensus.WasKicked(from)) {
    core_.TellKicked(from);
    forward.reads.clear();
  }
  for (LockCommand& command : forward.commands) {
    // The leader alone decides what has expired and when a term begins
    // (engine/consensus/README.md, rule 15).
    const std::optional<SessionId> session = SessionOf(command);
    if (!session.has_value()) {
      ++core_.stats.undecodable;
    } else if (session->node != from) {
      // A node may send commands for its own sessions only. If it could close
      // another node's session, that session's locks would be granted to others
      // while their holders believe in them.
      ++core_.stats.impersonations;
    } else {
      proposals_.push_back(std::move(command));
    }
  }
  for (Read& read : forward.reads) {
    if (read_queue_.size() >= proposals_max) break;
    TakeRead(from, std::move(read));
  }
}

bool Node::MayAnswer(NodeId from) const {
  return from == core_.consensus.leader() || from == leader_guess_ ||
         std::find(asked_.begin(), asked_.end(), from) != asked_.end();
}

void Node::OnReplies(NodeId from, const Replies& replies) {
  if (!MayAnswer(from)) {
    ++core_.stats.unasked;
    return;
  }
  if (core_.consensus.leader().IsNone()) {
    const bool is_first = !core_.is_served() || leader_guess_ != from;
    leader_guess_ = from;
    core_.served_by = from;
    next_guess_ = SlowInstant::Never();
    // It was asked for little until now.
    if (is_first) core_.client.AskAgain(core_.now.fast);
  }
  for (const Reply& reply : replies.replies)
    core_.client.Receive(core_.now.fast, reply);
  for (const ReadResult& read : replies.reads)
    core_.client.Receive(core_.now.fast, read);
}

void Node::OnRedirect(NodeId from, const Redirect& redirect) {
  if (!MayAnswer(from)) {
    ++core_.stats.unasked;
    return;
  }
  if (redirect.was_kicked) {
    NoteKicked();
    return;
  }
  if (redirect.busy) {
    core_.client.NoteBusy(core_.now.fast);
    return;
  }
  // Our own log knows better.
  if (!core_.consensus.leader().IsNone()) return;
  if (redirect.leader.IsNone() || redirect.leader == core_.id()) return;
  // A guess that answers is replaced on its own word only.
  if (core_.is_served() && from != leader_guess_) return;
  leader_guess_ = redirect.leader;
  core_.served_by = NodeId();
  next_guess_ = core_.now.slow + GuessInterval();
}

void Node::NoteAsked(NodeId leader) {
  const auto place = std::find(asked_.begin(), asked_.end(), leader);
  if (place != asked_.end()) {
    std::rotate(asked_.begin(), place, place + 1);
  } else {
    asked_.insert(asked_.begin(), leader);
    if (asked_.size() > kAskedMax) asked_.pop_back();
  }
  // A leader lets a watch wait.
  const bool is_answer_due =
      !forward_.commands.empty() ||
      !std::all_of(forward_.reads.begin(), forward_.reads.end(),
                   [](const Read& read) { return read.IsWatch(); });
  if (core_.consensus.leader().IsNone() && is_answer_due) {
    next_guess_ = std::min(
        next_guess_, core_.now.slow + GuessPatience(core_.options.consensus));
  }
}

bool Node::has_table_copy() const {
  if (core_.consensus.applied() == LogIndex()) return false;
  // It lost its vote while it was away, and is not sent the log any more.
  if (core_.consensus.leader().IsNone() && core_.is_served()) return false;
  return core_.consensus.IsVoter(core_.id()) ||
         !core_.consensus.leader().IsNone();
}

Answer Node::RefuseLocalRead() const {
  return {
      .outcome = Outcome::kUnavailable,
      .text = core_.identity.cluster.IsNone()
                  ? "this member has not found its cluster yet"
                  : "this member keeps no copy of the table of locks: ask the "
                    "leader, with GetLocks() or without --local"};
}

Answer Node::LocalLock(const GetRequest& request, const Now& now) const {
  if (!has_table_copy()) return RefuseLocalRead();
  return core_.replica.GetLock(request, core_.identity.cluster,
                               core_.consensus.TimeAt(now.slow));
}

std::vector<LimitUse> Node::ListLimits() const {
  std::vector<LimitUse> uses;
  if (has_table_copy()) uses = core_.table().ListLimits(core_.client.session());
  uses.push_back(
      {"watches", read_queue_.watches().size(), limits::kWatchesMax});
  uses.push_back({"member_watches", core_.client.watch_count(),
                  limits::kWatchesPerNodeMax});
  return uses;
}

Answer Node::LocalLocks(const ListLocksRequest& request, const Now& now) const {
  if (!has_table_copy()) return RefuseLocalRead();
  Answer answer = {.outcome = Outcome::kOk};
  answer.locks = core_.table().List(request, core_.consensus.TimeAt(now.slow),
                                    &answer.more);
  return answer;
}

}  // namespace cachalot
