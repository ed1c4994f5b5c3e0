#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/client/client.h"
#include "engine/node/node.h"
#include "sim/clients/history.h"
#include "sim/clients/roaming_clients.h"

// What members tell roaming clients, as an agent would, and what these believe.

namespace cachalot::sim {

void RoamingClients::Stepped(const World& world, HostId host, const Event&,
                             const Actions& actions) {
  const auto calls = calls_.find(host);
  if (calls == calls_.end()) return;
  bool has_news = false;
  for (const Action& action : actions) {
    if (const auto* answer = std::get_if<AnswerRequest>(&action)) {
      OnAnswer(world, host, *answer);
      has_news = true;
    } else if (const auto* notice = std::get_if<NotifyHolder>(&action)) {
      OnNotice(world, host, *notice);
      has_news = true;
    }
    has_news |= std::holds_alternative<AnnounceSession>(action);
  }
  if (!has_news) return;
  for (auto& [request, call] : calls->second) {
    if (call.is_granted) Promise(world, host, request, call);
  }
}

void RoamingClients::Stopping(const World&, HostId host) { calls_.erase(host); }

void RoamingClients::OnAnswer(const World& world, HostId host,
                              const AnswerRequest& answer) {
  auto& calls = calls_.at(host);
  const auto call = calls.find(answer.request);
  if (call == calls.end()) return;
  const Outcome outcome = answer.answer.outcome;
  if (outcome == Outcome::kOk && answer.answer.is_portable) {
    call->second.is_granted = true;
    return;
  }
  News news = {.kind = News::Kind::kRefusal, .call = call->second};
  calls.erase(call);
  if (outcome == Outcome::kOk) {
    news.kind = News::Kind::kOrdinaryGrant;
    news.token = answer.answer.token;
  }
  // After these it tries again.
  if (outcome == Outcome::kUnavailable || outcome == Outcome::kLeaving) return;
  Send(world, host, std::move(news));
}

void RoamingClients::OnNotice(const World& world, HostId host,
                              const NotifyHolder& notice) {
  auto& calls = calls_.at(host);
  const auto call = calls.find(notice.request);
  if (call == calls.end()) return;
  if (notice.belief == Belief::kLost) {
    calls.erase(call);
  } else if (notice.reason == LossReason::kRevoked) {
    Send(world, host,
         {.kind = News::Kind::kRevoked,
          .call = call->second,
          .token = notice.token});
  }
}

// A real client counts from before it asked. This one counts from the member's
// clock reading, which is the latest instant that is still safe.
void RoamingClients::Promise(const World& world, HostId host, RequestId request,
                             Call& call) {
  const Node& node = *world.node(host);
  const auto held = node.client().Find(request);
  if (!held.has_value()) return;
  const FastInstant end = PromiseEnd(
      held->lease_end, node.client().session_belief_end(),
      LimitValidity(node.options().lease, node.client().validity_max()));
  if (end <= call.promised) return;
  call.promised = end;
  const FastInstant from = FastInstant::FromNanoseconds(
      clients_[call.client].clock.At(world.read_at()));
  // Less the rounding of two clocks.
  const absl::Duration left =
      end - world.reading().fast - absl::Microseconds(1);
  Send(world, host, {.call = call, .token = held->token, .until = from + left});
}

void RoamingClients::Send(const World& world, HostId host, News news) {
  news.host = host;
  news.cluster = world.node(host)->identity().cluster;
  latency_.BeginItem();
  news_.Add(world.now() + latency_.Draw(options_.latency), std::move(news));
}

void RoamingClients::Hear(World& world, const News& news) {
  Client& client = clients_[news.call.client];
  const Portable& portable = news.call.portable;
  if (news.kind == News::Kind::kOrdinaryGrant &&
      world.node(news.host) != nullptr) {
    world.Submit(news.host, ReleaseRequest{news.call.key, news.token});
  }
  if (portable.holder != client.holder) return;
  if (news.kind == News::Kind::kPromise)
    return HearPromise(world, client, news);
  if (news.kind != News::Kind::kRevoked) {
    // A refused move ends no belief here: the promises so far must hold.
    if (client.attempt.has_value() &&
        client.attempt->request.portable == portable) {
      client.attempt.reset();
    }
    return;
  }
  for (size_t place = 0; place < client.held.size(); ++place) {
    if (client.held[place].belief.token != news.token) continue;
    GiveUp(world, client, place);
    return Release(world, client, news.call.key, news.token);
  }
}

void RoamingClients::HearPromise(World& world, Client& client,
                                 const News& news) {
  const RealInstant until = client.clock.When(news.until.nanoseconds());
  for (Held& held : client.held) {
    if (held.belief.token != news.token) continue;
    held.custodian = news.host;
    if (held.belief.until <= world.now() || until <= held.belief.until) return;
    held.belief.until = until;
    return judge_->NoteHolderBelief(world, news.host, held.belief);
  }
  const bool is_awaited =
      client.attempt.has_value() &&
      client.attempt->request.portable == news.call.portable;
  if (!is_awaited || client.given_up.contains(news.token)) {
    return Release(world, client, news.call.key, news.token);
  }
  if (until > world.now()) Believe(world, client, news);
}

void RoamingClients::Believe(const World& world, Client& client,
                             const News& news) {
  const auto [request, began] = *std::exchange(client.attempt, std::nullopt);
  HolderBelief belief = {.who = absl::StrCat("holder ", client.holder),
                         .cluster = news.cluster,
                         .token = news.token,
                         .keys = {{request.key, request.demand}},
                         .holding = request.holding,
                         .until = client.clock.When(news.until.nanoseconds())};
  belief.keys.insert(belief.keys.end(), request.also.begin(),
                     request.also.end());
  judge_->NoteHolderBelief(world, news.host, belief);
  workload_->RecordOutside(news.cluster, {.client = belief.who,
                                          .kind = OperationKind::kLock,
                                          .key = request.key,
                                          .called = began,
                                          .returned = world.now(),
                                          .outcome = Outcome::kOk,
                                          .demand = request.demand,
                                          .holding = request.holding,
                                          .token = news.token});
  client.held.push_back({std::move(belief), news.host});
}

}  // namespace cachalot::sim
