#include "engine/client/client.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/client/refusals.h"
#include "engine/types/demand.h"
#include "engine/types/limits.h"

// The session, and what is sent to and heard from the leader. Callers' requests
// are in client_requests.cc and client_reads.cc, what the node believes of its
// locks in client_belief.cc.

namespace cachalot {
namespace {

// The least time between two occasions on which all that is open is sent again:
// two nodes that each believe that the other leads must not send without pause.
constexpr absl::Duration LeaderPatience() { return absl::Milliseconds(25); }
constexpr size_t kKeepAlivesRemembered = 16;
constexpr absl::Duration QuarantineAskInterval() { return absl::Seconds(1); }
// A member that hears nothing for a while may lose so many sessions in a row
// before it hears of the first.
constexpr int kNumbersTakenByChance = 3;
// Requests in queues that are due within this time are sent together: each
// time, all that is open is looked through.
constexpr absl::Duration LookTogether() { return absl::Milliseconds(50); }

// Who holds `key`, as `reply` says.
LockInfo HolderOf(const std::string& key, const Reply& reply) {
  return {.key = key,
          .token = reply.token,
          .holder = reply.holder,
          .holder_name = reply.holder_name,
          .owner = reply.owner,
          .remaining = std::min(reply.lease_remaining, reply.session_remaining),
          .lease_remaining = reply.lease_remaining,
          .session_remaining = reply.session_remaining,
          .demand = reply.demand,
          .is_cached = reply.is_cached};
}

// Who is in the way of `acquire`; nothing if nobody holds that lock.
std::optional<LockInfo> HolderOf(const Acquire& acquire, const Reply& reply) {
  if (reply.token.IsNone()) return std::nullopt;
  return HolderOf(PartOf(acquire, reply).key, reply);
}

}  // namespace

Client::Client(const Client& other) = default;
Client& Client::operator=(const Client& other) = default;
Client::Client(Client&& other) noexcept = default;
Client& Client::operator=(Client&& other) noexcept = default;
Client::~Client() = default;

Client::Client(LeaseOptions options, NodeId self, std::string name,
               Observer* observer)
    : options_(options),
      keep_alive_interval_(SessionValidity() / 3),
      self_(self),
      name_(std::move(name)),
      observer_(observer) {}

// --- The session ------------------------------------------------------------

void Client::Join(FastInstant now, FencingToken token_floor) {
  CHECK(state_ == State::kNone);
  tokens_seen_ = std::max(tokens_seen_, token_floor);
  OpenAnother(now);
}

void Client::OpenAnother(FastInstant now) {
  NumberSession(now);
  SendSession(now);
}

// Begins a session that is asked for from `now` on.
void Client::NumberSession(FastInstant now) {
  state_ = State::kOpening;
  session_ =
      SessionId{.node = self_,
                .number = std::min(session_.number + 1, limits::kNumberMax)};
  session_first_sent_ = FastInstant::Never();
  session_belief_end_ = now;
  session_refusal_.clear();
  session_next_send_ = now;
  session_backoff_ = options_.retry_min;
  keep_alives_.clear();
  kept_.clear();
}

FastInstant Client::NextSessionSend() const {
  const bool tells_holders = state_ == State::kClosing && ending_.has_value();
  return tells_holders ? FastInstant::Never() : session_next_send_;
}

// `now` was read before the command is sent: belief counts from it (lemma 3).
void Client::SendSession(FastInstant now) {
  if (!CanSend() || NextSessionSend() > now) return;
  switch (state_) {
    case State::kNone:
    case State::kClosed:
      return;
    case State::kOpening:
      SendOpen(now, tokens_seen_, /*ends_quarantine=*/false);
      break;
    case State::kOpen:
      keep_alives_.emplace_back(++renewal_, now);
      if (keep_alives_.size() > kKeepAlivesRemembered) keep_alives_.pop_front();
      output_.commands.push_back(
          KeepAlive{.session = session_,
                    .renewal = renewal_,
                    .first_outstanding = FirstOutstanding()});
      break;
    case State::kClosing:
      output_.commands.push_back(CloseSession{.session = session_});
      break;
  }
  session_next_send_ = now + std::min(session_backoff_, KeepAliveInterval());
  session_backoff_ = std::min(session_backoff_ * 2, options_.retry_max);
}

void Client::SendOpen(FastInstant now, FencingToken token_floor,
                      bool ends_quarantine) {
  session_first_sent_ = std::min(session_first_sent_, now);
  // No message can name a higher one, whatever this node was told.
  output_.commands.push_back(OpenSession{
      .session = session_,
      .ttl = options_.session_ttl,
      .name = name_,
      .token_floor =
          std::min(token_floor, FencingToken(limits::kTokenFloorMax)),
      .ends_quarantine = ends_quarantine});
}

// Not for a session that may have expired: it must not open a second time.
void Client::SendOrder(FastInstant now, FencingToken token_floor,
                       bool ends_quarantine) {
  const bool may_send =
      state_ == State::kOpening || (IsServed() && now < session_belief_end_);
  if (!CanSend() || !may_send) return;
  SendOpen(now, std::max(token_floor, tokens_seen_), ends_quarantine);
}

// Belief ends before the close is sent (lemma 5).
void Client::Leave(FastInstant now, LossReason reason) {
  AnswerAllAsLeaving(now);
  const bool never_asked =
      state_ == State::kOpening && session_first_sent_ == FastInstant::Never();
  if (state_ == State::kNone || never_asked) {
    state_ = State::kClosed;
    return;
  }
  state_ = State::kClosing;
  close_by_ = now + options_.leave_timeout;
  session_backoff_ = options_.retry_min;
  LoseInParts(now, reason);
}

void Client::FinishClosing() {
  if (ending_.has_value()) LoseAll(*ending_);
  state_ = State::kClosed;
}

void Client::Stay(FastInstant now) {
  FinishClosing();
  OpenAnother(now);
}

void Client::Dissolve(FastInstant now, NodeId self) {
  LoseAll(LossReason::kDissolved);
  self_ = self;
  features_ = 0;
  leader_ = NodeId();
  if (state_ != State::kClosing && state_ != State::kClosed) {
    state_ = State::kNone;
  }
  session_next_send_ = FastInstant::Never();
  session_belief_end_ = now;
  quarantine_end_ = now;
  session_refusal_.clear();
  kept_.clear();
  OnSessionGone(now);
}

// The open session is gone, or of no more use.
void Client::ReplaceSession(FastInstant now) {
  Note([&] { return "session is gone -> open another"; });
  Observe([&] { return SessionLost{session_, LossReason::kRevoked}; });
  LoseAll(LossReason::kRevoked);
  state_ = State::kNone;
  OnSessionGone(now);
  OpenAnother(now);
}

// The session was over before this node heard that it opened. If that happens
// again and again, the cluster knows of a far later session, which somebody
// opened or closed in this node's name: the steps grow until one is above it.
void Client::OnNumberTaken(FastInstant now) {
  Note([&] {
    return absl::StrCat("session ", session_.number, " was over at once");
  });
  const int steps = ++numbers_taken_ - kNumbersTakenByChance;
  if (steps <= 0) return OpenAnother(now);
  const uint64_t left = limits::kNumberMax - session_.number;
  session_.number = limits::kNumberMax - (left >> std::min(4 * steps, 63));
  NumberSession(now + std::min(options_.retry_min * steps, options_.retry_max));
}

// Somebody else, in this node's name, told the cluster to forget requests that
// are under way: it would answer none of this session any more.
void Client::OnForgotten(FastInstant now) {
  if (ending_.has_value()) return;  // the session is closed after that
  const SessionId session = session_;
  ReplaceSession(now);
  output_.commands.push_back(CloseSession{.session = session});
}

void Client::OnSessionGone(FastInstant now) {
  // Nothing will ever be granted to the old session: Acquires can be sent again
  // in the next one, and what was to be released is free.
  std::vector<std::pair<Sequence, Operation>> old(
      std::make_move_iterator(operations_.begin()),
      std::make_move_iterator(operations_.end()));
  operations_.clear();
  by_request_.clear();
  for (auto& [sequence, operation] : old) {
    const auto* const release = std::get_if<Release>(&operation.command);
    if (release != nullptr && release->holder != 0 && !release->needs_custody) {
      // A portable grant has not ended with the session.
      Begin(now, operation.request, std::move(operation.command),
            operation.answer_by);
      continue;
    }
    WithdrawInNextSession(now, operation);
    if (operation.request == RequestId()) continue;
    if (auto* acquire = std::get_if<Acquire>(&operation.command)) {
      TryAgain(now, operation.request, std::move(*acquire),
               operation.answer_by);
    } else if (operation.confirms != nullptr) {
      TryAgain(now, operation.request, std::move(*operation.confirms),
               operation.answer_by);
    } else if (std::holds_alternative<SetValue>(operation.command) &&
               operation.first_sent != FastInstant::Never()) {
      Answer(operation.request, Outcome::kUnknown,
             "the session ended before the answer came; the value may have "
             "been written");
    } else if (!std::holds_alternative<Revoke>(operation.command)) {
      Answer(operation.request, Outcome::kNotHeld, "the session has expired");
    } else if (operation.first_sent == FastInstant::Never()) {
      Begin(now, operation.request, std::move(operation.command),
            operation.answer_by);
    } else {
      // Not sent again: another holder may have the lock by now.
      Answer(operation.request, Outcome::kUnknown,
             "this node's session ended before the answer came; see who holds "
             "the lock");
    }
  }
}

// --- Talking to the leader --------------------------------------------------

void Client::NoteLeader(FastInstant now, NodeId leader) {
  if (leader == leader_) return;
  leader_ = leader;
  session_refusal_.clear();
  if (!leader.IsNone()) AskAgain(now);
}

void Client::NoteBusy(FastInstant now) {
  // Looks for what is due after retry_min; each request keeps its own retry
  // time.
  next_send_ = std::min(next_send_, now + options_.retry_min);
}

// What is sent again while its answer is on its way only adds to the load that
// delays it (Jacobson and Karels 1988).
absl::Duration Client::FirstRetry() const {
  return std::clamp(answer_time_ + answer_time_, options_.retry_min,
                    options_.retry_max);
}

void Client::NoteAnswerTime(absl::Duration took) {
  // In nanoseconds, because to divide a Duration takes 128 bits.
  answer_time_ +=
      absl::Nanoseconds(absl::ToInt64Nanoseconds(took - answer_time_) / 8);
}

// Sends all that is open again: at once, or LeaderPatience() after the last
// time.
void Client::AskAgain(FastInstant now) {
  if (asked_again_ <= now) {
    asked_again_ = std::max(now, asked_again_ + LeaderPatience());
  }
  session_next_send_ = asked_again_;
  session_backoff_ = options_.retry_min;
  for (auto& [sequence, operation] : operations_) {
    if (!operation.abandoned) operation.next_send = asked_again_;
    operation.backoff = FirstRetry();
  }
  for (auto& [number, read] : reads_) {
    read.next_send = asked_again_;
    read.backoff = FirstRetry();
  }
  next_send_ = asked_again_;
  ResetRoom(asked_again_);
  SendSession(now);
  SendDue(now);
}

// If the leader answers soon, twice as much is sent again in each round trip;
// else as much, since this node's answers to the leader wait behind it. Only
// the first answer to a request counts.
void Client::MakeRoom(FastInstant now, Sequence answered) {
  const auto found = FindOperation(answered);
  if (found == operations_.end() || found->second.abandoned) return;
  const bool is_soon = now - found->second.last_sent < options_.retry_min;
  again_left_ =
      std::min(again_left_ + (is_soon ? 2 : 1), limits::kRequestsPerSessionMax);
  again_backoff_ = options_.retry_min;
}

void Client::SendMore(FastInstant now) {
  if (room_wanted_ == 0 || again_left_ < room_wanted_) return;
  next_send_ = now;
  SendDue(now);
}

// Nobody knows how much the leader, and the link to it, can take.
void Client::ResetRoom(FastInstant from) {
  again_left_ = kAgainMin;
  again_backoff_ = options_.retry_min;
  next_again_ = from + again_backoff_;
  room_wanted_ = 0;
}

Sequence Client::FirstOutstanding() {
  auto next = operations_.begin();
  if (next != operations_.end() && next->first < first_outstanding_) {
    next = operations_.lower_bound(first_outstanding_);
  }
  while (next != operations_.end() &&
         (next->second.queued || next->second.abandoned)) {
    ++next;
  }
  first_outstanding_ =
      next == operations_.end() ? Sequence(last_sequence_ + 1) : next->first;
  return first_outstanding_;
}

void Client::SendDue(FastInstant now) {
  if (!CanSend() || next_send_ > now) return;
  next_send_ = FastInstant::Never();
  if (next_again_ <= now) {
    again_left_ = std::max(again_left_ / 2, kAgainMin);
    next_again_ = now + again_backoff_;
    again_backoff_ = std::min(again_backoff_ * 2, options_.retry_max);
  }
  if (IsServed()) SendOperations(now);
  size_t lists = 0;
  for (auto& [number, pending] : reads_) {
    const bool is_list = IsList(pending.read);
    // The others follow when these are answered.
    if (is_list && ++lists > kListsAtATime) continue;
    if (pending.next_send <= now) SendRead(now, pending);
    next_send_ = std::min(next_send_, pending.next_send);
  }
}

// As far as there is room: first what waits for an answer, then the looks of
// those who know that they are in a queue.
void Client::SendOperations(FastInstant now) {
  const size_t room = again_left_;
  room_wanted_ = 0;
  std::vector<std::pair<Sequence, Operation*>> looks;
  const auto send = [&](Sequence sequence, Operation& operation) {
    if (again_left_ == 0) {
      room_wanted_ = std::max(room, kAgainMin);
      next_send_ = std::min(next_send_, next_again_);
      return false;
    }
    --again_left_;
    SendOperation(now, sequence, operation);
    return true;
  };
  for (auto& [sequence, operation] : operations_) {
    const FastInstant due = operation.queued ? now + LookTogether() : now;
    if (operation.next_send > due) {
      next_send_ = std::min(next_send_, operation.next_send);
    } else if (operation.queued) {
      looks.emplace_back(sequence, &operation);
    } else if (!send(sequence, operation)) {
      return;
    }
  }
  for (const auto& [sequence, operation] : looks) {
    if (!send(sequence, *operation)) return;
  }
}

// An Acquire that waits is sent again each KeepAliveInterval(), and once more
// shortly before its wait ends, so that the answer names the latest holder.
FastInstant Client::NextLook(FastInstant now,
                             const Operation& operation) const {
  const FastInstant before_end = operation.answer_by == FastInstant::Never()
                                     ? FastInstant::Never()
                                     : operation.answer_by - options_.retry_min;
  const FastInstant next = now + KeepAliveInterval();
  // What is due soon is sent already, and must not be due again.
  return now + LookTogether() < before_end ? std::min(next, before_end) : next;
}

bool Client::LacksFeatureFor(const LockCommand& command) const {
  if (HasPortableGrants()) return false;
  const auto* const acquire = std::get_if<Acquire>(&command);
  const auto* const release = std::get_if<Release>(&command);
  return (acquire != nullptr && !acquire->portable.resumes.IsNone()) ||
         (release != nullptr && release->holder != 0);
}

bool Client::IsUnsupported(const Operation& operation) const {
  return LacksFeatureFor(operation.command) && !kept_.empty() &&
         kept_.back().second >= operation.held_back;
}

// Another member may have heard of the feature first and handed out the grant.
// So the answer to a new keep-alive decides between sending and refusing.
void Client::HoldBack(FastInstant now, Operation& operation) {
  if (IsUnsupported(operation)) {
    // OnDeadline() refuses it.
    operation.next_send = FastInstant::Never();
    operation.answer_by = now + absl::Nanoseconds(1);
    next_answer_by_ = std::min(next_answer_by_, operation.answer_by);
    return;
  }
  operation.next_send = now + options_.retry_min;
  next_send_ = std::min(next_send_, operation.next_send);
  if (operation.held_back != FastInstant::Never()) return;
  // Later than every keep-alive so far, even if the clock has not advanced.
  operation.held_back = now + absl::Nanoseconds(1);
  session_next_send_ = std::min(session_next_send_, operation.held_back);
}

void Client::SendOperation(FastInstant now, Sequence sequence,
                           Operation& operation) {
  if (LacksFeatureFor(operation.command)) return HoldBack(now, operation);
  if (auto* const acquire = std::get_if<Acquire>(&operation.command);
      acquire != nullptr && !HasPortableGrants()) {
    acquire->portable = {};
    acquire->promise = absl::ZeroDuration();
  }
  if (operation.first_sent == FastInstant::Never()) operation.first_sent = now;
  operation.last_sent = now;
  operation.next_send = now + operation.backoff;
  operation.backoff =
      std::min(operation.backoff + operation.backoff, options_.retry_max);
  if (operation.queued) operation.next_send = NextLook(now, operation);
  next_send_ = std::min(next_send_, operation.next_send);
  std::visit(
      [&](auto& command) {
        using Command = std::decay_t<decltype(command)>;
        if constexpr (requires(Command c) {
                        c.first_outstanding;
                        c.sequence;
                      }) {
          command.session = session_;
          command.sequence = sequence;
          command.first_outstanding = FirstOutstanding();
        }
      },
      operation.command);
  output_.commands.push_back(operation.command);
}

void Client::Receive(FastInstant now, const Reply& reply) {
  if (reply.session != session_) return;  // of a session that is over
  features_ |= reply.features;
  if (IsSharedLease(reply.holder)) return OnLeftSharedLease(reply);
  switch (reply.kind) {
    case Reply::Kind::kOpened:
      tokens_seen_ = std::max(tokens_seen_, reply.token);
      if (state_ != State::kOpening) return;
      state_ = State::kOpen;
      session_refusal_.clear();
      numbers_taken_ = 0;
      quarantine_end_ = now;
      validity_max_ = reply.validity_max == absl::ZeroDuration()
                          ? limits::ValidityMax()
                          : std::clamp(reply.validity_max, limits::TtlMin(),
                                       limits::ValidityMax());
      keep_alive_interval_ = SessionValidity() / 3;
      Observe([&] { return SessionOpened{session_}; });
      session_belief_end_ =
          session_first_sent_ + BeliefSpan(SessionValidity(), options_);
      session_next_send_ = session_first_sent_ + KeepAliveInterval();
      session_backoff_ = options_.retry_min;
      kept_.emplace_back(reply.index, session_first_sent_);
      next_send_ = now;
      ResetRoom(now);
      SendSession(now);
      SendDue(now);
      return;
    case Reply::Kind::kKept:
      OnKept(now, reply);
      return;
    case Reply::Kind::kClosed:
      if (state_ == State::kClosing) FinishClosing();
      return;
    case Reply::Kind::kAnswered:
      MakeRoom(now, reply.sequence);
      OnAnswered(now, reply);
      return;
    case Reply::Kind::kQueued: {
      MakeRoom(now, reply.sequence);
      const auto found = FindOperation(reply.sequence);
      if (found == operations_.end() || found->second.abandoned) return;
      Operation& operation = found->second;
      const auto* acquire = std::get_if<Acquire>(&operation.command);
      if (acquire == nullptr || !acquire->waits) return;
      operation.queued = true;
      operation.holder.reset();
      if (std::optional<LockInfo> holder = HolderOf(*acquire, reply)) {
        operation.holder.Make() = *std::move(holder);
      }
      operation.holder_seen = now;
      operation.next_send = NextLook(now, operation);
      next_send_ = std::min(next_send_, operation.next_send);
      return;
    }
    case Reply::Kind::kSessionGone:
      if (state_ == State::kClosing) return FinishClosing();
      if (state_ == State::kOpening) return OnNumberTaken(now);
      if (state_ == State::kOpen && !ending_.has_value()) ReplaceSession(now);
      return;
    case Reply::Kind::kRevoked:
      if (const Grant* grant = FindGrant(reply.key, reply.token);
          grant != nullptr) {
        Lose(grant->token, LossReason::kRevoked);
      }
      return;
    case Reply::Kind::kMustRelease:
      OnMustRelease(now, reply);
      return;
    case Reply::Kind::kWanted:
      OnWanted(reply);
      return;
    case Reply::Kind::kQuarantined:
      if (state_ != State::kOpening) return;
      tokens_seen_ = std::max(tokens_seen_, reply.token);
      if (quarantine_end_ <= now) {
        Observe([&] { return QuarantineMet{reply.session_remaining}; });
      }
      // Under another number: an OpenSession of this one that is still under
      // way may open it after the quarantine, and belief counts from when the
      // first was sent (lemma 3). Asks before that, too: the answer is all that
      // a member without the log hears of its leader.
      quarantine_end_ = now + reply.session_remaining;
      NumberSession(std::min(quarantine_end_, now + QuarantineAskInterval()));
      session_refusal_ = absl::StrCat(
          "the cluster is in quarantine for another ",
          absl::FormatDuration(
              absl::Ceil(reply.session_remaining, absl::Seconds(1))),
          ", because leases from an earlier cluster may still be valid");
      return;
  }
}

// Belief in the session counts from before the keep-alive was sent, not from
// its answer (lemma 3).
void Client::OnKept(FastInstant now, const Reply& reply) {
  // Holders who are yet to be told do not believe any more.
  if (state_ != State::kOpen || ending_.has_value()) return;
  const auto sent = std::find_if(
      keep_alives_.begin(), keep_alives_.end(),
      [&reply](const auto& k) { return k.first == reply.renewal; });
  if (sent == keep_alives_.end()) return;
  tokens_seen_ = std::max(tokens_seen_, reply.token);
  const FastInstant before_sending = sent->second;
  NoteAnswerTime(now - before_sending);
  keep_alives_.erase(keep_alives_.begin(), std::next(sent));
  session_belief_end_ =
      std::max(session_belief_end_,
               before_sending + BeliefSpan(SessionValidity(), options_));
  // If other keep-alives are unanswered, the last of them has set when the next
  // is due: otherwise answers that were delayed and arrive together would each
  // cause another one.
  if (keep_alives_.empty()) {
    session_next_send_ = before_sending + KeepAliveInterval();
    session_backoff_ = options_.retry_min;
  }
  kept_.emplace_back(reply.index, before_sending);
  if (kept_.size() > kKeepAlivesRemembered) kept_.pop_front();
  NoteSessionBelief(now);
  SendSession(now);  // the answer may have taken longer than the interval
}

void Client::OnAnswered(FastInstant now, const Reply& reply) {
  const auto found = FindOperation(reply.sequence);
  if (found == operations_.end()) {
    // It was answered before; or this is about the session itself.
    const bool is_refusal =
        state_ == State::kOpening && reply.sequence == Sequence();
    if (is_refusal) session_refusal_ = LimitText(reply.limit);
    return;
  }
  Operation& operation = found->second;
  const RequestId request = operation.request;
  // Also of what was sent twice, from its first sending: rather too long than
  // too short.
  if (!operation.queued && !operation.abandoned &&
      operation.first_sent != FastInstant::Never()) {
    NoteAnswerTime(now - operation.first_sent);
  }
  if (auto* withdraw = std::get_if<cachalot::Withdraw>(&operation.command)) {
    // If it was refused it is sent again: nothing else undoes the Acquire.
    if (reply.outcome != Outcome::kOk) return;
    Finish(withdraw->acquire);
    Finish(reply.sequence);
    return;
  }
  const bool grants = std::holds_alternative<Acquire>(operation.command) ||
                      operation.confirms != nullptr;
  if (grants && ending_.has_value()) return;  // asked again in the next session
  if (auto* acquire = std::get_if<Acquire>(&operation.command)) {
    if (operation.abandoned) return;  // its Withdraw undoes it
    switch (reply.outcome) {
      case Outcome::kOk:
        OnGranted(now, reply);
        return;
      case Outcome::kHeld:
      case Outcome::kDeadlock:
        OnHeld(now, reply);
        return;
      case Outcome::kWithdrawn: {
        // Only what waited can be forgotten before this node hears of it.
        if (!operation.queued) return OnForgotten(now);
        // It was granted, and the grant ended before this node heard of it.
        Acquire again = *acquire;
        const FastInstant answer_by = operation.answer_by;
        Finish(reply.sequence);
        TryAgain(now, request, std::move(again), answer_by);
        return;
      }
      case Outcome::kNotHeld:
        if (acquire->portable.is_set() && acquire->portable.resumes.IsNone() &&
            acquire->holding.empty()) {
          Answer(request, Outcome::kUnavailable,
                 "a retry has replaced this request, or its grant was revoked");
          return Finish(reply.sequence);
        }
        [[fallthrough]];
      case Outcome::kTimedOut:
      case Outcome::kUnavailable:
      case Outcome::kUnknown:
      case Outcome::kInvalid:
      case Outcome::kLeaving:
      case Outcome::kBusy:
      case Outcome::kRefused:
        if (reply.limit != Limit::kRequestsPerSession) {
          Answer(request, reply.outcome, RefusalText(*acquire, reply));
          return Finish(reply.sequence);
        }
        // The cluster does not remember this refusal: a copy that is still
        // under way may be granted the lock. If that grant could outlive this
        // node, its holder has to cancel it, too.
        Answer(
            request,
            acquire->portable.is_set() ? Outcome::kUnavailable : reply.outcome,
            RefusalText(*acquire, reply));
        return Abandon(now, reply.sequence);
    }
  }
  if (auto* revoke = std::get_if<Revoke>(&operation.command)) {
    // The cluster does not remember this refusal: a copy that is still under
    // way may be carried out. So it is sent again.
    if (reply.limit == Limit::kRequestsPerSession) return;
    std::string text = LimitText(reply.limit);
    if (reply.outcome == Outcome::kNotHeld) {
      text = revoke->token.IsNone() ? "nobody holds the lock"
                                    : "the lock is not held under this token";
    }
    Answer(request, reply.outcome, std::move(text));
    if (request != RequestId() && reply.outcome == Outcome::kOk) {
      cachalot::Answer& answer = output_.answers.back().answer;
      answer.token = reply.token;
      answer.holder = HolderOf(revoke->key, reply);
      answer.holder->revoke_reason = revoke->reason;
    }
    Finish(reply.sequence);
    return;
  }
  if (std::holds_alternative<SetValue>(operation.command)) {
    if (reply.limit == Limit::kRequestsPerSession) return;  // as for a Revoke
    Answer(request, reply.outcome,
           reply.outcome == Outcome::kInvalid
               ? "only a holder in the mode exclusive or protected-write may "
                 "write the value"
               : LimitText(reply.limit));
    Finish(reply.sequence);
    return;
  }
  if (auto* renew = std::get_if<Renew>(&operation.command)) {
    if (operation.confirms != nullptr) {
      if (reply.outcome == Outcome::kBusy) return;  // sent again
      OnConfirmed(now, reply.sequence, reply.outcome);
      return;
    }
    Grant* grant = FindGrant(renew->key, renew->token);
    if (grant != nullptr && reply.outcome == Outcome::kOk) {
      // From the first copy that was sent: it may be the one that took effect.
      grant->ttl = renew->ttl;
      grant->lease_end =
          std::max(grant->lease_end,
                   operation.first_sent + BeliefSpan(renew->ttl, options_));
      Reconsider(now, *grant);
      grant = FindGrant(renew->key, renew->token);
      // A caller that still waits learns the lease's end from the answer.
      if (grant != nullptr && request == RequestId()) TellLeaseMoved(*grant);
    } else if (grant != nullptr && reply.outcome == Outcome::kNotHeld &&
               self_releasing_.contains(grant->request) &&
               !grant->is_portable) {
      // The reason may have been lost. Its holder counts on its lease.
      TellRevoked(now, *grant, "its renewal was refused");
      grant = FindGrant(renew->key, renew->token);
    } else if (grant != nullptr && reply.outcome == Outcome::kNotHeld &&
               grant->revoke_reason.empty()) {
      Lose(grant->token, LossReason::kRevoked);
      grant = nullptr;
      // If it was revoked, nobody gets it before it is released.
      GiveBack(now, renew->key, renew->token, /*is_lost=*/true);
    }
    const bool lost = grant == nullptr && reply.outcome == Outcome::kOk;
    Answer(request, lost ? Outcome::kNotHeld : reply.outcome);
    if (request != RequestId()) {
      output_.answers.back().answer.token = renew->token;
      output_.answers.back().answer.shared = reply.shared;
      if (grant != nullptr) {
        output_.answers.back().answer.lease_end = grant->lease_end;
      }
    }
    Finish(reply.sequence);
    return;
  }
  // Release. If it was refused with kBusy it is sent again: its caller has
  // given up the lock, and nothing else would release it.
  if (reply.outcome == Outcome::kBusy) return;
  // A portable grant may have moved here since the release was submitted. The
  // table sends kRevoked only to other sessions.
  if (const auto& release = std::get<Release>(operation.command);
      release.holder != 0 && reply.outcome == Outcome::kOk) {
    if (const Grant* const moved = FindGrant(release.key, release.token))
      Lose(moved->token, LossReason::kRevoked);
  }
  Answer(request, reply.outcome);
  if (request != RequestId()) output_.answers.back().answer.token = reply.token;
  Finish(reply.sequence);
}

// An Acquire is refused because of others.
void Client::OnHeld(FastInstant now, const Reply& reply) {
  Operation& operation = operations_.at(reply.sequence);
  const RequestId request = operation.request;
  const FastInstant answer_by = operation.answer_by;
  Acquire acquire = std::get<Acquire>(std::move(operation.command));
  Finish(reply.sequence);
  // Perhaps nobody uses the lock. Then its node gives it back now: that takes
  // two round trips.
  if (reply.is_cached && !acquire.waits &&
      recalling_.emplace(request, answer_by).second) {
    acquire.waits = true;
    return TryAgain(now, request, std::move(acquire),
                    std::min(answer_by, now + 2 * FirstRetry()));
  }
  Answer(request, reply.outcome, RefusalText(acquire, reply));
  cachalot::Answer& answer = output_.answers.back().answer;
  answer.token = reply.token;
  answer.holder = HolderOf(acquire, reply);
}

// --- Timers -----------------------------------------------------------------

void Client::FireTimers(FastInstant now) {
  // Belief first: nothing that happens at this instant may extend a belief that
  // ends at this instant.
  FireBelief(now);
  if (close_by_ <= now && state_ == State::kClosing) FinishClosing();
  if (next_answer_by_ <= now) {
    next_answer_by_ = FastInstant::Never();
    std::vector<Sequence> late;
    for (const auto& [sequence, operation] : operations_) {
      if (operation.answer_by <= now) {
        late.push_back(sequence);
      } else {
        next_answer_by_ = std::min(next_answer_by_, operation.answer_by);
      }
    }
    for (const Sequence sequence : late) OnDeadline(now, sequence);
    for (auto it = reads_.begin(); it != reads_.end();) {
      if (it->second.answer_by <= now) {
        AnswerLate(it->second);
        it = reads_.erase(it);
      } else {
        next_answer_by_ = std::min(next_answer_by_, it->second.answer_by);
        ++it;
      }
    }
  }
  SendSession(now);
  SendDue(now);
}

FastInstant Client::NextDeadline() const {
  FastInstant next = std::min(next_answer_by_, tell_at_);
  if (!grants_.empty() && !ending_.has_value()) {
    next = std::min(
        {next, checks_.front().first.first,
         session_is_suspect_ ? session_belief_end_ : SessionSuspectFrom()});
  }
  if (state_ == State::kClosing) next = std::min(next, close_by_);
  if (CanSend()) {
    if (state_ != State::kNone && state_ != State::kClosed) {
      next = std::min(next, NextSessionSend());
    }
    if (state_ == State::kOpen || !reads_.empty()) {
      next = std::min(next, next_send_);
    }
  }
  return next;
}

}  // namespace cachalot
