#include "engine/client/client.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/overloaded.h"
#include "engine/client/lock_requests.h"
#include "engine/client/refusals.h"
#include "engine/client/unanswered.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// The least time between two retransmissions of everything. Two members that
// each take the other for the leader must not send without a pause.
constexpr absl::Duration kRetransmitAllInterval = absl::Milliseconds(25);

bool ConcernsHeldLock(const Request& body) {
  const auto* const acquire = std::get_if<AcquireRequest>(&body);
  return acquire != nullptr ? !acquire->portable.resumes.IsNone()
                            : std::holds_alternative<RenewRequest>(body) ||
                                  std::holds_alternative<ReleaseRequest>(body);
}

}  // namespace

Client::Client(const Client& other) = default;
Client& Client::operator=(const Client& other) = default;
Client::Client(Client&& other) noexcept = default;
Client& Client::operator=(Client&& other) noexcept = default;
Client::~Client() = default;

Client::Client(LeaseOptions options, NodeId self, std::string name,
               Observer* observer)
    : core_{.options = options,
            .observer = observer,
            .session = ClientSession(options, self, std::move(name))} {}

// --- Requests ----------------------------------------------------------------

// Callers get a part of the requests that a session may have open, and a larger
// part to keep or release what they hold. The rest is for withdrawals.
bool Client::HasRoomFor(const Request& body) {
  const size_t limit = ConcernsHeldLock(body) ? limits::kHoldersRequestsMax
                                              : limits::kCallersRequestsMax;
  if (requests_.size() + reads_.other_count() < limit) return true;
  // Nothing else would free the lock before its lease ends. But releases of
  // grants that are elsewhere have no natural bound.
  if (const auto* const release = std::get_if<ReleaseRequest>(&body)) {
    return release->holder == 0 ||
           grants_.Find(release->key, release->token) != nullptr;
  }
  return std::holds_alternative<WatchRequest>(body);  // it has its own limit
}

void Client::Submit(FastInstant now, RequestId request, const Request& body) {
  if (core_.session.is_leaving())
    return core_.RespondLeaving(request, /*may_take_effect=*/false);
  if (!HasRoomFor(body)) {
    core_.Respond(request, Outcome::kBusy,
                  absl::StrCat("more than ", limits::kCallersRequestsMax,
                               " requests of this node are open"));
    return;
  }
  if (std::string fault = FindFault(body); !fault.empty()) {
    core_.Respond(request, Outcome::kInvalid, std::move(fault));
    return;
  }
  LockRequests locks(core_, requests_, grants_, now);
  std::visit(
      Overloaded{
          [&](const AcquireRequest& r) { locks.Submit(request, r); },
          [&](const RenewRequest& r) { locks.Submit(request, r); },
          [&](const ReleaseRequest& r) { locks.Submit(request, r); },
          [&](const RevokeRequest& r) { locks.Submit(request, r); },
          [&](const SetValueRequest& r) { locks.Submit(request, r); },
          [](const RaiseTokensRequest&) { CHECK(false) << "for TableOrders"; },
          [](const EndQuarantineRequest&) {
            CHECK(false) << "for TableOrders";
          },
          [](const RollCallRequest&) { CHECK(false) << "for RollCall"; },
          [&](const WatchRequest& r) {
            reads_.SubmitWatch(core_, now, request, r);
            SendDue(now);
          },
          [&](const auto& r) {
            reads_.Submit(core_, now, request, Read{.what = r});
            SendDue(now);
          }},
      body);
}

void Client::Withdraw(FastInstant now, RequestId request) {
  OutstandingRequest* const acquire = requests_.FindAcquire(request);
  if (acquire == nullptr) return reads_.Withdraw(core_, request);
  core_.Respond(request, Outcome::kWithdrawn);
  requests_.Abandon(core_, now, *acquire);
}

// --- The beginning and the end of a session ----------------------------------

void Client::Join(FastInstant now, FencingToken token_floor) {
  CHECK(state() == State::kNone);
  core_.session.NoteToken(token_floor);
  core_.session.OpenNext(now);
  SendSession(now);
}

void Client::Leave(FastInstant now, LossReason reason) {
  FailRequestsAsLeaving(core_, requests_, now);
  reads_.FailAllAsLeaving(core_);
  core_.session.BeginClose(now);
  if (!closed()) DrainSession(now, reason);
}

void Client::FinishClosing() {
  if (const auto reason = core_.session.ending()) LoseAll(*reason);
  core_.session.MarkClosed();
}

void Client::Stay(FastInstant now) {
  FinishClosing();
  core_.session.OpenNext(now);
  SendSession(now);
}

void Client::Dissolve(FastInstant now, NodeId self) {
  LoseAll(LossReason::kDissolved);
  core_.leader = NodeId();
  core_.session.Reset(now, self);
  CarryOverRequests(core_, requests_, now);
}

void Client::LoseAll(LossReason reason) {
  grants_.LoseAll(core_, reason);
  core_.session.set_ending(std::nullopt);
}

void Client::DrainSession(FastInstant now, LossReason reason) {
  grants_.LoseBatch(core_, now, reason);
  if (held_count() > 0) return core_.session.set_ending(reason);
  core_.session.set_ending(std::nullopt);
  const bool must_expire = grants_.TakeLostLentGrant();
  if (state() != State::kClosing)
    return must_expire ? ReplaceSession(now) : CloseAndReplaceSession(now);
  core_.session.SendAt(now);
  SendSession(now);
}

void Client::ReplaceSession(FastInstant now) {
  NoteTo(core_.observer, [] { return "session is gone -> open another"; });
  ObserveTo(core_.observer, [&] {
    return SessionLost{session(), LossReason::kRevoked};
  });
  LoseAll(LossReason::kRevoked);
  core_.session.OpenNext(now);
  CarryOverRequests(core_, requests_, now);
  SendSession(now);
}

void Client::CloseAndReplaceSession(FastInstant now) {
  const SessionId former = session();
  ReplaceSession(now);
  core_.output.commands.push_back(CloseSession{.session = former});
}

// --- Sending -----------------------------------------------------------------

void Client::NoteLeader(FastInstant now, NodeId leader) {
  if (leader == core_.leader) return;
  core_.leader = leader;
  core_.session.set_refusal("");
  if (core_.has_leader()) AskAgain(now);
}

// Each request keeps its own retry time.
void Client::NoteBusy(FastInstant now) {
  core_.SendBy(now + core_.options.retry_min);
}

void Client::AskAgain(FastInstant now) {
  FastInstant& time = retransmit_all_at_;
  if (time <= now) time = std::max(now, time + kRetransmitAllInterval);
  core_.session.SendAt(time);
  requests_.RetransmitAllAt(core_, time);
  reads_.RetransmitAllAt(core_, time);
  core_.next_send = time;
  SendSession(now);
  SendDue(now);
}

void Client::SendSession(FastInstant now) {
  if (!core_.has_leader() || core_.session.NextSend() > now) return;
  core_.output.commands.push_back(
      core_.session.Send(now, requests_.FirstOutstanding()));
}

// Not for a session that may have expired: it must not open a second time.
void Client::SendOrder(FastInstant now, FencingToken token_floor,
                       bool ends_quarantine) {
  const bool may_send =
      state() == State::kOpening ||
      (core_.session.is_usable() && now < session_belief_end());
  if (!core_.has_leader() || !may_send) return;
  core_.output.commands.push_back(core_.session.SendOpen(
      now, std::max(token_floor, tokens_seen()), ends_quarantine));
}

void Client::SendDue(FastInstant now) {
  if (!core_.has_leader() || core_.next_send > now) return;
  core_.next_send = FastInstant::Never();
  requests_.SendDue(core_, now);
  reads_.SendDue(core_, now);
}

void Client::SendMore(FastInstant now) {
  if (!requests_.window().wants_pass()) return;
  core_.next_send = now;
  SendDue(now);
}

// --- Receiving ---------------------------------------------------------------

void Client::Receive(FastInstant now, const ReadResult& result) {
  if (reads_.OnResult(core_, now, result)) SendDue(now);
}

void Client::Receive(FastInstant now, const Reply& reply) {
  if (reply.session != core_.session.id()) return;  // of a session that is over
  if (IsSharedLease(reply.holder)) return OnLeftSharedLease(reply);
  switch (reply.kind) {
    case Reply::Kind::kOpened:
      return OnOpened(now, reply);
    case Reply::Kind::kKept:
      return OnKept(now, reply);
    case Reply::Kind::kQuarantined:
      return OnQuarantined(now, reply);
    case Reply::Kind::kSessionGone:
      return OnSessionGone(now);
    case Reply::Kind::kClosed:
      if (state() == State::kClosing) FinishClosing();
      return;
    case Reply::Kind::kAnswered:
      return OnAnswered(now, reply);
    case Reply::Kind::kQueued:
      return LockRequests(core_, requests_, grants_, now).OnQueued(reply);
    case Reply::Kind::kMustRelease:
      return LockRequests(core_, requests_, grants_, now).OnMustRelease(reply);
    case Reply::Kind::kRevoked:
      if (grants_.Find(reply.key, reply.token) != nullptr)
        grants_.Lose(core_, reply.token, LossReason::kRevoked);
      return;
    case Reply::Kind::kWanted:
      if (const HeldGrant* const grant = grants_.Find(reply.key, reply.token))
        HeldGrants::Notify(core_, *grant).is_wanted = true;
      return;
  }
}

void Client::OnOpened(FastInstant now, const Reply& reply) {
  core_.session.NoteToken(reply.token);
  if (state() != State::kOpening) return;
  if (!HasBaseFeatures(reply.features))
    return core_.session.OnFeaturesMissing(now);
  core_.session.OnOpened(now, reply);
  ObserveTo(core_.observer, [&] { return SessionOpened{session()}; });
  core_.next_send = now;
  requests_.window().Reset(now, core_.options);
  SendSession(now);
  SendDue(now);
}

void Client::OnKept(FastInstant now, const Reply& reply) {
  const auto round_trip = core_.session.OnKept(now, reply);
  if (!round_trip.has_value()) return;
  core_.NoteRoundTrip(*round_trip);
  grants_.FollowSession(core_, requests_, now);
  SendSession(now);  // the reply may have taken longer than the interval
}

void Client::OnQuarantined(FastInstant now, const Reply& reply) {
  if (state() != State::kOpening) return;
  if (quarantine_end() <= now) {
    ObserveTo(core_.observer,
              [&] { return QuarantineMet{reply.session_remaining}; });
  }
  core_.session.OnQuarantined(now, reply);
}

void Client::OnSessionGone(FastInstant now) {
  if (state() == State::kClosing) return FinishClosing();
  if (core_.session.is_usable()) return ReplaceSession(now);
  if (state() != State::kOpening) return;
  NoteTo(core_.observer, [&] {
    return absl::StrCat("session ", session().number, " was over at once");
  });
  core_.session.OnNumberTaken(now);
  SendSession(now);
}

void Client::OnAnswered(FastInstant now, const Reply& reply) {
  if (state() == State::kOpening && reply.sequence == Sequence())
    return core_.session.set_refusal(LimitText(reply.limit));
  if (!LockRequests(core_, requests_, grants_, now).OnAnswered(reply))
    DrainSession(now, LossReason::kRevoked);
}

// The node has no such grant, but its agent answers for it
// (engine/agent/README.md, A8).
void Client::OnLeftSharedLease(const Reply& reply) {
  const bool is_revoked = reply.kind == Reply::Kind::kMustRelease;
  core_.output.notices.push_back(
      {.key = reply.key,
       .token = reply.token,
       .belief = is_revoked ? Belief::kSuspect : Belief::kLost,
       .reason = is_revoked ? LossReason::kRevoked : LossReason::kMoved,
       .text = reply.text,
       .anchor = AnchorOf(reply.holder)});
}

// --- Timers ------------------------------------------------------------------

void Client::ExpireGrants(FastInstant now) {
  if (const auto reason = core_.session.ending()) {
    if (grants_.NextDeadline(core_.session) <= now) DrainSession(now, *reason);
  } else if (session_belief_end() <= now &&
             held_count() > core_.options.losses_per_step) {
    // One CloseSession takes the place of very many releases.
    DrainSession(now, LossReason::kExpired);
  } else {
    grants_.FireTimers(core_, requests_, now);
  }
}

void Client::FireTimers(FastInstant now) {
  // First, so that nothing extends a validity at the instant at which it ends.
  ExpireGrants(now);
  if (core_.session.close_deadline() <= now) FinishClosing();
  if (core_.next_timeout <= now) {
    core_.next_timeout = FastInstant::Never();
    TimeOutRequests(core_, requests_, now);
    reads_.TimeOut(core_, now);
  }
  SendSession(now);
  SendDue(now);
}

FastInstant Client::NextDeadline() const {
  FastInstant next =
      std::min(core_.next_timeout, core_.session.close_deadline());
  next = std::min(next, grants_.NextDeadline(core_.session));
  if (!core_.has_leader()) return next;
  if (has_session() || !reads_.empty()) next = std::min(next, core_.next_send);
  return std::min(next, core_.session.NextSend());
}

// --- Views -------------------------------------------------------------------

Client::Held Client::Describe(const HeldGrant& grant) const {
  return Held{.request = grant.request,
              .key = grant.key,
              .token = grant.token,
              .lease_end = grant.lease_end,
              .belief_end = std::min(grant.lease_end, session_belief_end()),
              .belief = grant.belief,
              .is_portable = grant.is_portable};
}

std::vector<Client::Held> Client::held() const {
  std::vector<Held> all;
  for (const auto& [token, grant] : grants_.all())
    all.push_back(Describe(grant));
  return all;
}

std::optional<Client::Held> Client::Find(RequestId request) const {
  for (const auto& [token, grant] : grants_.all()) {
    if (grant.request == request) return Describe(grant);
  }
  return std::nullopt;
}

std::optional<Client::Held> Client::Find(FencingToken token) const {
  const HeldGrant* const grant = grants_.Find(token);
  if (grant == nullptr) return std::nullopt;
  return Describe(*grant);
}

void Client::CheckInvariants() const {
  requests_.CheckInvariants();
  reads_.CheckInvariants();
  grants_.CheckInvariants(core_.session);
}

}  // namespace cachalot
