#include "sim/agents/embedded_caller.h"

#include <optional>
#include <tuple>
#include <variant>

#include "engine/base/check.h"
#include "engine/base/overloaded.h"

namespace cachalot::sim {

void EmbeddedCaller::Submit(const Now& now, RequestId request, Request&& body) {
  const auto ask = [&](auto what) {
    step_(now,
          RequestReceived{kEmbedder,
                          {.id = request.value(), .what = std::move(what)}});
  };
  const auto ask_of = [&](const auto& lock, auto what) {
    ask(GrantRequest{lock.key, lock.token, "", std::move(what)});
  };
  std::visit(
      Overloaded{
          [&](AcquireRequest& lock) {
            CHECK(!lock.portable.is_set())
                << "only a client of an agent has portable grants";
            acquires_[request] = lock.key;
            step_(now, RequestReceived{kEmbedder,
                                       EmbeddedAcquire(request, std::move(lock),
                                                       std::nullopt)});
          },
          [&](RenewRequest& lock) {
            ask_of(lock, GrantRequest::Renew{{.ttl = lock.ttl}});
          },
          [&](ReleaseRequest& lock) {
            ask_of(lock, GrantRequest::Release{lock.heir, lock.is_lost});
          },
          [&](SetValueRequest& lock) {
            ask_of(lock,
                   GrantRequest::Write{lock.value, lock.stays, lock.number});
          },
          [&](WatchRequest& watch) { ask(std::move(watch)); },
          [&](auto& other) { ask(ClusterRequest{std::move(other)}); }},
      body);
}

void EmbeddedCaller::Withdraw(const Now& now, RequestId request) {
  step_(now,
        RequestReceived{kEmbedder, {.what = WithdrawWait{request.value()}}});
}

bool EmbeddedCaller::Owns(const EmbedderEvent& event) const {
  if (const auto* const answered = std::get_if<AnswerRequest>(&event))
    return answered->request > kIdsAbove || answered->request == RequestId();
  const auto* const change = std::get_if<NotifyHolder>(&event);
  return change != nullptr && grants_.contains(change->token);
}

void EmbeddedCaller::Hear(EmbedderEvent&& event, std::vector<Notice>& notices) {
  if (auto* const answered = std::get_if<AnswerRequest>(&event)) {
    if (answered->request == RequestId()) return;  // of a withdrawal
    const auto key = acquires_.extract(answered->request);
    if (!key.empty() && answered->answer.outcome == Outcome::kOk)
      grants_[answered->answer.token] = {answered->request, key.mapped()};
    notices.push_back({host_, std::move(*answered)});
    return;
  }
  auto& change = std::get<NotifyHolder>(event);
  std::tie(change.request, change.key) = grants_.at(change.token);
  if (change.belief == Belief::kLost) grants_.erase(change.token);
  notices.push_back({host_, std::move(change)});
}

}  // namespace cachalot::sim
