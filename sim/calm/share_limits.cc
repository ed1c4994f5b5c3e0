#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/calm/calm_trial.h"
#include "sim/calm/episodes.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"

namespace cachalot::sim {
namespace {

// An eighth of each limit is reserved for other callers.
uint64_t FindShare(Stage& stage, HostId host, const std::string& limit) {
  for (const LimitUse& use : stage.clients().custodian(host).ListLimits()) {
    if (use.name == limit) return use.max - use.max / 8;
  }
  stage.Demand(false, "the agent lists " + limit);
  return 0;
}

// The agent reads one request more than a share in one turn, and one request of
// another caller.
void FloodWith(Stage& stage, HostId host, const char* limit,
               LocalRequest request, Outcome usual = Outcome::kOk) {
  const Shares::Refusals before = stage.clients().custodian(host).refusals();
  const uint64_t share = FindShare(stage, host, limit) +
                         (request.operation == LocalOperation::kAcquire
                              ? FindShare(stage, host, "client_tries")
                              : 0);
  ScriptedClient greedy(stage, host);
  ScriptedClient modest(stage, host);
  stage.world().Pause(host);
  for (uint64_t i = 0; i <= share; ++i) {
    request.lock.owner = absl::StrCat(i);
    greedy.Send(request);
  }
  stage.Wait(absl::Milliseconds(1));
  modest.Send(request);
  stage.Wait(absl::Milliseconds(1));
  stage.world().Resume(host);
  stage.DemandText(greedy.Expect(share + 1, Outcome::kBusy).answer,
                   "reserved for other clients");
  modest.Expect(1, usual);
  for (uint64_t id = 1; id <= share; ++id) greedy.Expect(id, usual);
  const Shares::Refusals& after = stage.clients().custodian(host).refusals();
  stage.Demand(after.count == before.count + 1 &&
                   after.last_at > before.last_at &&
                   absl::StrContains(after.last, "reserved"),
               "the agent reports the refusal");
}

void LockBesideOwnWaiters(Stage& stage, HostId host, const std::string& key) {
  const uint64_t share = FindShare(stage, host, "client_acquires");
  ScriptedClient client(stage, host);
  LocalRequest request = MakeAcquire(key);
  for (uint64_t i = 0; i < share; ++i) {
    request.lock.owner = absl::StrCat(i);
    client.Send(request);
  }
  stage.AwaitWaiters(key, share);
  client.ExpectRefusal(request, Outcome::kBusy, "pending acquires");
  request.lock.key = stage.Key("free");
  request.release_on_disconnect = true;
  client.Ask(request);
  client.Die();
  stage.AwaitWaiters(key, 0);
}

void HoldTooMany(Stage& stage, HostId host, uint64_t count,
                 bool has_one_owner) {
  ScriptedClient client(stage, host);
  for (uint64_t i = 0; i <= count; ++i) {
    LocalRequest request = MakeAcquire(stage.Key(absl::StrCat(i)));
    request.release_on_disconnect = true;
    if (!has_one_owner) request.lock.owner = request.lock.key;
    client.Ask(request, i < count ? Outcome::kOk : Outcome::kBusy);
  }
  client.Die();
  stage.Wait(Stage::kPrompt);
}

void OpenTooManyConnections(Stage& stage, HostId host, LocalRequest request) {
  const uint64_t count = FindShare(stage, host, "remote_connections") * 8 / 7;
  std::list<ScriptedClient> clients;
  for (uint64_t i = 0; i < count; ++i) {
    request.lock.owner = absl::StrCat(i);
    clients.emplace_back(stage, host, ScriptedClient::Options{.machine = 1})
        .Send(request);
  }
  stage.AwaitWaiters(request.lock.key, count);
  ScriptedClient(stage, host, {.machine = 1})
      .ExpectRefusal(request, Outcome::kBusy, "remote connections are in use");
}

// Waiters fill an agent, and then more holders fail over to it than it has
// spare connections.
void FailOverToAFullAgent(Stage& stage, HostId host, const std::string& key) {
  const uint64_t secret = MakeSecret(stage);
  std::list<ScriptedClient> holders;
  std::vector<LocalRequest> renewals;
  for (uint64_t i = 0; i < 8; ++i) {
    LocalRequest request = MakeAcquire(stage.Key(absl::StrCat("moved ", i)));
    request.lock.owner = request.lock.key;
    request.token =
        ScriptedClient(stage, i == 0 ? host : stage.ListHosts().front(),
                       {secret + i})
            .Ask(request)
            .answer.token;
    request.operation = LocalOperation::kRenew;
    request.release_on_disconnect = i > 0;
    renewals.push_back(request);
  }
  // The first is a library, which binds nothing on a remote connection.
  ScriptedClient& first =
      holders.emplace_back(stage, host, ScriptedClient::Options{secret, 1});
  first.Ask(renewals[0]);
  first.Send(MakeListener(kEpisodeTtl));
  std::list<ScriptedClient> waiters;
  for (int i = 0; i < 14; ++i) {
    LocalRequest request = MakeAcquire(key);
    request.lock.owner = absl::StrCat(i);
    waiters.emplace_back(stage, host, ScriptedClient::Options{.machine = 1})
        .Send(request);
  }
  stage.AwaitWaiters(key, waiters.size());
  for (uint64_t i = 1; i < renewals.size(); ++i) {
    holders.emplace_back(stage, host, ScriptedClient::Options{secret + i, 1})
        .Ask(renewals[i]);
  }
  stage.Demand(waiters.front().IsConnected() && !waiters.back().IsConnected(),
               "the latest waiter makes room");
  auto renewal = renewals.begin();
  for (ScriptedClient& holder : holders) {
    renewal->operation = LocalOperation::kRelease;
    holder.Ask(*renewal++);
  }
}

}  // namespace

void ExceedShares(Stage& stage) {
  using enum LocalOperation;
  const HostId host = stage.ListHosts().front();
  const std::string key = stage.Key();
  for (int round = 0; round < 2; ++round) {
    HoldTooMany(stage, host,
                MakeCalmAgents(CalmWorld::kAgents).limits.locks_per_owner,
                true);
    HoldTooMany(stage, host, FindShare(stage, host, "client_unshared_locks"),
                false);
  }
  ScriptedClient holder(stage, host);
  const FencingToken token = holder.Ask(MakeAcquire(key)).answer.token;
  FloodWith(stage, host, "client_acquires", About(kAcquire, key, {}),
            Outcome::kHeld);
  FloodWith(stage, host, "client_reads", About(kGet, key, {}));
  FloodWith(stage, host, "client_watches", About(kWatch, key, {}));
  FloodWith(stage, host, "client_renewals", About(kRenew, key, token));
  FloodWith(stage, host, "client_renewals", About(kSetValue, key, token));
  LocalRequest move = About(kRenew, key, FencingToken(1));
  move.is_portable = true;
  FloodWith(stage, host, "client_renewals", move, Outcome::kNotHeld);
  LockBesideOwnWaiters(stage, host, key);
  OpenTooManyConnections(stage, host, MakeAcquire(key));
  stage.AwaitWaiters(key, 0);
  FailOverToAFullAgent(stage, host, key);
  stage.AwaitWaiters(key, 0);
  holder.Ask(About(kRelease, key, token));
}

}  // namespace cachalot::sim
