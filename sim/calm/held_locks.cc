#include "sim/calm/held_locks.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/types/shared_lease.h"

namespace cachalot::sim {

HeldLocks::HeldLocks(Stage& stage, const HoldingWay& way, absl::Duration ttl)
    : stage_(stage),
      ttl_(ttl),
      hosts_(stage.ListHosts()),
      secret_(MakeSecret(stage)) {
  Connect();
  for (size_t i = 0; i < kCount; ++i) {
    const std::string key = stage.Key(absl::StrCat(i));
    locks_[client().Ask(Bound(MakeAcquire(key))).answer.token] = key;
  }
  if (way.is_adopted) Adopt();
  for (const auto& [token, key] : locks_) alone_.push_back(token);
  if (way.is_attached) {
    anchor_key_ = absl::StrCat(kAnchorPrefix, secret_, " ");
    anchor_ = client().Ask(Bound(MakeAcquire(anchor_key_))).answer.token;
    next_.attach = std::exchange(alone_, {});
    Renew();
  }
  if (way.is_moved) {
    std::swap(hosts_.front(), hosts_.back());
    Connect();
    Renew();
  }
  stage.Wait(Stage::kPrompt);
  stage.Demand(alone_.size() == (way.is_attached ? 0 : kCount),
               "the locks are held in the chosen way");
}

void HeldLocks::Connect() {
  connections_.emplace_back(
      stage_, host(),
      ScriptedClient::Options{.secret = secret_, .has_lifeline = true});
}

LocalRequest HeldLocks::Bound(LocalRequest request) const {
  request.lock.ttl = ttl_;
  request.release_on_disconnect = true;
  if (request.operation == LocalOperation::kAcquire)
    request.lock.owner = kOwner;
  return request;
}

// Each lock passes to a process with another secret, at another agent.
void HeldLocks::Adopt() {
  std::swap(hosts_[0], hosts_[1]);
  ScriptedClient& ticket = connections_.emplace_back(
      stage_, host(), ScriptedClient::Options{.secret = secret_++});
  Connect();
  for (const auto& [token, key] : locks_) {
    LocalRequest pass = About(LocalOperation::kRenew, key, token);
    pass.lock.ttl = ttl_;
    pass.new_secret = secret_;
    ticket.Ask(pass);
    client().Ask(Bound(About(LocalOperation::kRenew, key, token)));
  }
}

void HeldLocks::Renew() {
  if (!anchor_.IsNone()) {
    LocalRequest request =
        Bound(About(LocalOperation::kRenewShared, anchor_key_, anchor_));
    ++next_.number;
    request.shared.Make() = std::exchange(next_, {.number = next_.number});
    const AgentReply reply = client().Ask(request);
    stage_.Demand(
        reply.belief > std::min(ttl_, agent().grants().promise_max()) / 2,
        "the shared lease is renewed");
    for (const LeaseReport& missing : reply.leases) {
      next_.detach.push_back(missing.token);
      if (locks_.contains(missing.token)) alone_.push_back(missing.token);
    }
  }
  for (const FencingToken token : alone_)
    client().Ask(Bound(About(LocalOperation::kRenew, locks_[token], token)));
}

void HeldLocks::Release(FencingToken token) {
  client().Ask(About(LocalOperation::kRelease, locks_[token], token));
  locks_.erase(token);
  std::erase(alone_, token);
}

void HeldLocks::ReleaseAnchor() {
  if (anchor_.IsNone()) return;
  client().Ask(
      About(LocalOperation::kRelease, anchor_key_, std::exchange(anchor_, {})));
}

void HeldLocks::ReleaseAll() {
  while (!locks_.empty()) Release(locks_.begin()->first);
  ReleaseAnchor();
}

}  // namespace cachalot::sim
