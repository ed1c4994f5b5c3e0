#include "engine/agent/custodian.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "engine/agent/clean_up.h"
#include "engine/agent/holder_requests.h"
#include "engine/agent/recount.h"
#include "engine/agent/renewals.h"
#include "engine/base/check.h"
#include "engine/base/overloaded.h"

namespace cachalot {

Custodian::Custodian(const CustodianOptions& options) : core_(options) {}
Custodian::Custodian(Custodian&& other) noexcept = default;
Custodian& Custodian::operator=(Custodian&& other) noexcept = default;
Custodian::~Custodian() = default;

AgentActions Custodian::Step(const Now& now, AgentEvent&& event,
                             AgentActions&& spare) {
  core_.now = now;
  spare.clear();
  core_.outbox.Swap(spare);
  std::visit([this](auto& what) { this->On(what); }, event);
  core_.outbox.Swap(spare);
  return std::move(spare);
}

// --- Clients -----------------------------------------------------------------

void Custodian::On(ClientConnected& event) {
  gate_.OnConnected(core_, std::move(event));
}

void Custodian::On(LifelineReceived event) {
  core_.clients.Find(event.connection)->has_lifeline = true;
}

void Custodian::On(ProxyDetected event) {
  core_.clients.Find(event.connection)->is_direct = false;
}

void Custodian::On(AccessChanged& event) {
  gate_.OnAccessChanged(core_, std::move(event));
}

void Custodian::Seal(AgentEvent& event) {
  if (auto* const received = std::get_if<RequestReceived>(&event))
    ClientGate::Seal(core_, FindSender(*received), *received);
}

ClientConnection& Custodian::FindSender(const RequestReceived& event) {
  ClientConnection* const client = core_.clients.Find(event.connection);
  CHECK(client != nullptr && client->is_open)
      << "connection " << event.connection;
  return *client;
}

void Custodian::On(RequestReceived& event) {
  ClientConnection& client = FindSender(event);
  ClientGate::Seal(core_, client, event);
  if (!gate_.Admit(core_, client, event)) return;
  ClientRequest& request = event.request;
  waits_.OnHeard(core_.now.fast, request.holder);
  Serve({.core = core_,
         .client = client,
         .to = {client.id, request.id},
         .claimant = gate_.Identify(client, request)},
        std::move(request.what));
  core_.Settle(client);
}

void Custodian::Serve(const RequestingClient& requester, RequestBody&& body) {
  std::visit(
      Overloaded{
          [&](AcquireLock& what) {
            waits_.Acquire(requester, keeper_, std::move(what));
          },
          [&](WatchRequest& what) { waits_.Watch(requester, std::move(what)); },
          [&](WithdrawWait& what) { Waits::Withdraw(requester, what); },
          [&](AwaitNotices& what) {
            const Claimant& claimant = requester.claimant;
            core_.board.Listen(Audience::Of(claimant.secret, claimant.holder,
                                            requester.client.id),
                               requester.to, core_.now.fast + what.wait,
                               core_.outbox);
          },
          [&](ClusterRequest& what) {
            requester.Ask(ClusterCall(), std::move(what.body));
          },
          [](DriverRequest&) { CHECK(false) << "the gate has passed it on"; },
          [&](auto& what) {
            HolderRequests(requester, keeper_).Serve(std::move(what));
          }},
      body);
}

// The program may work on behind a proxy, so its locks stay (A3).
void Custodian::On(ClientDisconnected event) {
  ClientConnection& client = *core_.clients.Find(event.connection);
  client.is_open = false;
  core_.board.OnDisconnected(client.id);
  Waits::OnDisconnected(core_, client);
  if (!client.is_alive()) CleanUp(core_, keeper_).Begin(client);
  core_.Settle(client);
}

void Custodian::On(ClientDied event) {
  ClientConnection* const client = core_.clients.Find(event.connection);
  if (client == nullptr) return;
  CHECK(!client->is_open) << "connection " << client->id;
  client->is_dead = true;
  Waits::OnDied(core_, *client);
  CleanUp(core_, keeper_).Begin(*client);
}

// --- The embedder ------------------------------------------------------------

void Custodian::On(ProgressReported event) {
  Renewals(core_, keeper_).OnProgress(event.token, event.has_progress);
}

void Custodian::On(const LeaveBegun& event) {
  MemberLeave& leave = keeper_.leave();
  if (!leave.AddOrder(core_, event)) return;
  for (const FencingToken token : core_.grants.ListTokens())
    keeper_.TellOfLeaving(core_, *core_.grants.Find(token));
  waits_.OnLeaveBegun(core_, leave.deadline());
}

// --- The node ----------------------------------------------------------------

void Custodian::On(AnswerRequest& event) {
  TakeAnswer(event.request, std::move(event.answer));
}

void Custodian::TakeAnswer(RequestId request, Answer&& answer) {
  NodeCall call = core_.Take(request, answer);
  if (call.takes_back.IsNone()) {
    RouteAnswer(request, call, std::move(answer));
    return core_.Finish(request, call);
  }
  Renewals renewals(core_, keeper_);
  renewals.OnTakenBack(request, call, answer);
  RouteAnswer(request, call, Answer(answer));
  for (RequestSubmitted& deferred : core_.calls.TakeDeferred(request)) {
    const RequestId waited = deferred.request;
    if (std::optional<Answer> failure =
            renewals.Resume(std::move(deferred), answer)) {
      TakeAnswer(waited, *std::move(failure));
    }
  }
  core_.Finish(request, call);
}

void Custodian::RouteAnswer(RequestId request, NodeCall& call,
                            Answer&& answer) {
  Renewals renewals(core_, keeper_);
  const auto pass_on = [&] {
    core_.outbox.Send(call.origin.to, std::move(answer));
  };
  std::visit(
      Overloaded{
          [&](ClusterCall) { pass_on(); }, [&](WatchCall) { pass_on(); },
          [&](AcquireCall&) {
            waits_.OnAnswer(core_, keeper_, request, call, std::move(answer));
          },
          [&](FindTtlCall& c) { renewals.OnAnswer(call, c, answer); },
          [&](MoveCall& c) {
            renewals.OnAnswer(request, call, c, std::move(answer));
          },
          [&](RenewCall& c) { renewals.OnAnswer(call, c, std::move(answer)); },
          [&](RefreshCall& c) { renewals.OnAnswer(call, c, answer); },
          [&](KeepRenewedCall& c) { renewals.OnAnswer(call, c, answer); },
          [&](ReleaseCall& c) {
            keeper_.lapsed().OnAnswer(core_, request, c.token, answer);
            pass_on();
          },
          [&](FindLapsedCall c) {
            keeper_.lapsed().OnAnswer(core_, request, c.token, answer);
          },
          [&](ReclaimCall& c) {
            keeper_.OnAnswer(core_, request, call, c, answer);
          },
          [&](ListAttachedCall c) {
            keeper_.OnAnswer(core_, request, c, std::move(answer));
          },
          [&](RevokeOwnCall c) { keeper_.leave().OnAnswer(c, answer.outcome); },
          // A write, or a read for a holder.
          [&](auto& c) {
            HolderRequests::OnAnswer(core_, call, c, std::move(answer));
          }},
      call.purpose);
}

void Custodian::On(const NotifyHolder& event) {
  keeper_.OnNotice(core_, event);
}

void Custodian::On(const AnnounceSession& event) {
  core_.grants.OnSession(event);
  if (event.session == SessionId()) return;
  const NodeId former = std::exchange(core_.node, event.session.node);
  if (!former.IsNone() && former != core_.node) keeper_.OnStartOver(core_);
}

void Custodian::On(const LeaveRefused& /*event*/) {
  keeper_.leave().OnRefused(core_);
}

// --- Time --------------------------------------------------------------------

void Custodian::On(TurnEnded /*event*/) {
  last_turn_ = core_.now;
  const FastInstant now = core_.now.fast;
  for (RequestId late; (late = core_.calls.NextLate(now)) != RequestId();)
    AnswerLate(late);
  core_.calls.OnTime(now, core_.outbox);
  waits_.OnTime(core_);
  Renewals(core_, keeper_).OnTime();
  CleanUp clean_up(core_, keeper_);
  clean_up.ReleaseDueGrants();
  keeper_.SettleLeases(core_);
  clean_up.SweepDueClients();
  if (!keeper_.leave().has_begun()) keeper_.lapsed().LookUp(core_);
  keeper_.RevokeFromStayers(core_);
  keeper_.leave().OnTime(core_);
  core_.board.OnTime(now, core_.outbox);
  keeper_.leave().RequestIfDue(core_);
}

void Custodian::AnswerLate(RequestId request) {
  NodeCall& call = core_.calls.at(request);
  if (!call.is<ReleaseCall>()) {
    return TakeAnswer(
        request,
        {.outcome = Outcome::kUnavailable,
         .text = "the request timed out behind other requests of this client"});
  }
  // It stays in its lane, because nothing else would free the lock.
  core_.outbox.Refuse(
      std::exchange(call.origin.to, {}), Outcome::kUnknown,
      "the release is queued behind other requests of this client, "
      "and will still be sent");
}

Deadline Custodian::NextDeadline() const {
  const Deadline grants = core_.grants.NextDeadline();
  const Deadline leave = keeper_.leave().NextDeadline(core_, last_turn_);
  Deadline next;
  next.slow = Earliest(grants.slow, leave.slow,
                       core_.clients.NextSweep(last_turn_.slow));
  next.fast = Earliest(grants.fast, leave.fast, core_.board.NextDeadline(),
                       core_.calls.NextDeadline(), waits_.NextDeadline(),
                       keeper_.lapsed().NextDue(last_turn_.fast));
  if (keeper_.leases().has_ended()) next.fast = last_turn_.fast;
  return next;
}

void Custodian::CheckInvariants() const {
  core_.grants.CheckInvariants();
  core_.calls.CheckInvariants();
  keeper_.CheckInvariants(core_);
  CheckCounts(core_, keeper_);
}

}  // namespace cachalot
