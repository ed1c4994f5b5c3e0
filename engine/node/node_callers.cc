#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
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
// After so many locks, members or waiters no other list is begun in a turn.
constexpr size_t kListedPerTurn = 4 * limits::kListLocksMax;
// To look at so many events takes about as long as to list one lock.
constexpr size_t kEventsPerListed = 32;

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
  NodeId leader = consensus_.leader();
  const bool was_guessed = leader == leader_guess_ && !guess_answers_;
  if (!leader.IsNone()) {
    leader_guess_ = NodeId();
    guess_answers_ = false;
    next_guess_ = now_.slow;
    // It was asked for little until now.
    if (was_guessed) client_.AskAgain(now_.fast);
  } else if (!identity_.cluster.IsNone()) {
    if (next_guess_ <= now_.slow) {
      next_guess_ = now_.slow + GuessInterval();
      guess_answers_ = false;
      std::vector<NodeId> alive;
      for (const auto& [id, fact] : membership_.others()) {
        if (fact.state == MemberState::kAlive) alive.push_back(id);
      }
      leader_guess_ =
          alive.empty() ? NodeId() : alive[random_.Below(alive.size())];
    }
    leader = leader_guess_;
  }
  client_.NoteLeader(now_.fast, leader);
}

void Node::OnForward(NodeId from, Forward forward, Outbox& out) {
  // One that is larger than all that a turn takes has its turn, too.
  const size_t proposals_max = options_.consensus.portions.proposals_per_turn;
  const bool busy = !proposals_.empty() &&
                    proposals_.size() + forward.commands.size() > proposals_max;
  if (!consensus_.leads() || busy) {
    SendRedirect(from, busy, out);
    return;
  }
  if (consensus_.WasKicked(from)) {
    TellKicked(from, out);
    forward.reads.clear();
  }
  for (LockCommand& command : forward.commands) {
    // The leader alone decides what has expired and when a term begins
    // (engine/consensus/README.md, rule 15).
    const std::optional<SessionId> session = SessionOf(command);
    if (!session.has_value()) {
      ++stats_.undecodable;
    } else if (session->node != from) {
      // A node may send commands for its own sessions only. If it could close
      // another node's session, that session's locks would be granted to others
      // while their holders believe in them.
      ++stats_.impersonations;
    } else {
      proposals_.push_back(std::move(command));
    }
  }
  for (Read& read : forward.reads) {
    if (reads_.size() >= proposals_max) break;
    TakeRead(from, std::move(read));
  }
}

void Node::SendRedirect(NodeId to, bool busy, Outbox& out) {
  Redirect redirect{.term = consensus_.term(), .busy = busy};
  // Most members of a large cluster have no log: they know by their own
  // session.
  const NodeId leader = this->leader();
  if (!leader.IsNone() && leader != to) {
    redirect.leader = leader;
    redirect.address = AddressOf(leader).value_or(Address());
  }
  out.Send({.to = to, .message = std::move(redirect)});
}

bool Node::MayAnswer(NodeId from) const {
  return from == consensus_.leader() || from == leader_guess_ ||
         std::find(asked_.begin(), asked_.end(), from) != asked_.end();
}

void Node::OnReplies(NodeId from, const Replies& replies) {
  if (!MayAnswer(from)) {
    ++stats_.unasked;
    return;
  }
  if (consensus_.leader().IsNone()) {
    const bool is_first = !guess_answers_ || leader_guess_ != from;
    leader_guess_ = from;
    guess_answers_ = true;
    next_guess_ = SlowInstant::Never();
    // It was asked for little until now.
    if (is_first) client_.AskAgain(now_.fast);
  }
  for (const Reply& reply : replies.replies) client_.Receive(now_.fast, reply);
  for (const ReadResult& read : replies.reads) client_.Receive(now_.fast, read);
}

void Node::OnRedirect(NodeId from, const Redirect& redirect) {
  if (!MayAnswer(from)) {
    ++stats_.unasked;
    return;
  }
  if (redirect.was_kicked) {
    NoteKicked();
    return;
  }
  if (redirect.busy) {
    client_.NoteBusy(now_.fast);
    return;
  }
  // Our own log knows better.
  if (!consensus_.leader().IsNone()) return;
  if (redirect.leader.IsNone() || redirect.leader == identity_.node) return;
  // A guess that answers is replaced on its own word only.
  if (guess_answers_ && from != leader_guess_) return;
  leader_guess_ = redirect.leader;
  guess_answers_ = false;
  next_guess_ = now_.slow + GuessInterval();
}

// A few lists at a time: many may have been confirmed together.
void Node::AnswerReads(Outbox& out) {
  watches_.Notice(now_.slow, history_);
  // Half of a turn: busy watches must not keep other reads waiting.
  while (watches_.has_due() && listed_in_turn_ < kListedPerTurn / 2) {
    Watches::Watch watch = *watches_.TakeDue();
    CarryOutRead(watch.from, {watch.number, std::move(watch.request)}, out);
  }
  if (watches_.has_due()) GoOnNextTurn();
  if (reads_.empty()) return;
  for (const uint64_t lost : consensus_.TakeLostReads()) TakeOpenRead(lost);
  for (const uint64_t ready : consensus_.TakeReads()) {
    ready_reads_.push_back(ready);
  }
  while (!ready_reads_.empty()) {
    if (listed_in_turn_ >= kListedPerTurn) return GoOnNextTurn();
    const auto [from, read] = TakeOpenRead(ready_reads_.front());
    ready_reads_.pop_front();
    CarryOutRead(from, read, out);
  }
}

void Node::CarryOutRead(NodeId from, const Read& read, Outbox& out) {
  // Its caller asks the next leader, and must not take this node for it.
  if (read.IsWatch() && !consensus_.leads()) return;
  ReadResult result{.number = read.number};
  std::visit([&](const auto& what) { LookUp(what, result); }, read.what);
  listed_in_turn_ += result.locks.size() + result.members.size() +
                     result.waiters.size() + result.news.events.size();
  const auto* const watch = std::get_if<WatchRequest>(&read.what);
  if (watch != nullptr && watch->wait > absl::ZeroDuration() &&
      result.news.events.empty() && !result.news.missed) {
    if (watches_.Add(now_.slow, {from, read.number, *watch})) return;
    result.outcome = Outcome::kBusy;
    result.text = absl::StrCat(
        "too many watches wait at the leader, which takes ",
        limits::kWatchesMax, ": watch a prefix instead of many keys");
  }
  AnswerRead(from, std::move(result), out);
}

// REQUIRES: `number` is one of reads_.
std::pair<NodeId, Read> Node::TakeOpenRead(uint64_t number) {
  const auto found = reads_.find(number);
  CHECK(found != reads_.end()) << "read " << number << " was answered before";
  std::pair<NodeId, Read> taken = std::move(found->second);
  reads_.erase(found);
  open_reads_.erase({taken.first, taken.second.number});
  return taken;
}

void Node::AnswerRead(NodeId to, ReadResult&& result, Outbox& out) {
  if (to == identity_.node) {
    client_.Receive(now_.fast, result);
    return;
  }
  Replies replies;
  replies.reads.push_back(std::move(result));
  out.Send({.to = to, .message = std::move(replies)});
}

void Node::LookUp(const ListLocksRequest& what, ReadResult& result) const {
  result.locks = table_.List(what, consensus_.TimeAt(now_.slow), &result.more);
}

void Node::LookUp(const ListMembersRequest&, ReadResult& result) const {
  result.members = Members();
}

void Node::LookUp(const ListWaitersRequest& what, ReadResult& result) const {
  result.holder = table_.Find(what.key, consensus_.TimeAt(now_.slow));
  result.waiters =
      table_.ListWaiters(what, consensus_.TimeAt(now_.slow), &result.more);
}

void Node::LookUp(const GetRequest& what, ReadResult& result) {
  Answer answer = GetLock(what, consensus_.TimeAt(now_.slow));
  result.locks = std::move(answer.locks);
  result.waiters = std::move(answer.waiters);
  result.more = answer.more;
  if (!answer.values.empty()) result.value = std::move(answer.values.front());
  result.news = std::move(answer.news);
  if (what.with_events) {
    listed_in_turn_ += history_.CountFrom({}) / kEventsPerListed;
  }
}

void Node::LookUp(const WatchRequest& what, ReadResult& result) {
  result.news =
      history_.Read(what, identity_.cluster, consensus_.TimeAt(now_.slow));
  listed_in_turn_ +=
      1 + (result.news.missed
               ? 0
               : history_.CountFrom(what.from.place) / kEventsPerListed);
}

Answer Node::GetLock(const GetRequest& request, ClusterTime time) const {
  Answer answer = table_.Get(request, time);
  answer.news.next = {identity_.cluster, history_.end()};
  if (request.with_events) {
    answer.news.events = history_.LastOf(request.key, time);
  }
  return answer;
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
  if (consensus_.leader().IsNone() && is_answer_due) {
    next_guess_ =
        std::min(next_guess_, now_.slow + GuessPatience(options_.consensus));
  }
}

NodeId Node::leader() const {
  if (!consensus_.leader().IsNone()) return consensus_.leader();
  return guess_answers_ ? leader_guess_ : NodeId();
}

bool Node::has_table_copy() const {
  if (consensus_.applied() == LogIndex()) return false;
  // It lost its vote while it was away, and is not sent the log any more.
  if (consensus_.leader().IsNone() && guess_answers_) return false;
  return consensus_.IsVoter(identity_.node) || !consensus_.leader().IsNone();
}

Answer Node::RefuseLocalRead() const {
  return {
      .outcome = Outcome::kUnavailable,
      .text = identity_.cluster.IsNone()
                  ? "this member has not found its cluster yet"
                  : "this member keeps no copy of the table of locks: ask the "
                    "leader, with GetLocks() or without --local"};
}

Answer Node::LocalLock(const GetRequest& request, const Now& now) const {
  if (!has_table_copy()) return RefuseLocalRead();
  return GetLock(request, consensus_.TimeAt(now.slow));
}

std::vector<LimitUse> Node::ListLimits() const {
  std::vector<LimitUse> uses;
  if (has_table_copy()) uses = table_.ListLimits(client_.session());
  uses.push_back({"watches", watches_.size(), limits::kWatchesMax});
  uses.push_back(
      {"member_watches", client_.watch_count(), limits::kWatchesPerNodeMax});
  return uses;
}

Answer Node::LocalLocks(const ListLocksRequest& request, const Now& now) const {
  if (!has_table_copy()) return RefuseLocalRead();
  Answer answer = {.outcome = Outcome::kOk};
  answer.locks =
      table_.List(request, consensus_.TimeAt(now.slow), &answer.more);
  return answer;
}

}  // namespace cachalot
