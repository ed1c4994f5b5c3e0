// Acquires that wait at an agent: their retries, cancellations and notices.

#include <cstdint>
#include <string>
#include <vector>

#include "engine/agent/custodian.h"
#include "sim/calm/episodes.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kWaiterGrace = Waits::kReconnectGrace;

Taken Block(Stage& stage, const std::string& key) {
  return Take(stage, {stage.ListHosts().front()}, {key, kEpisodeTtl});
}

LocalRequest Cancelling(LocalRequest acquire) {
  acquire.operation = LocalOperation::kRelease;
  return acquire;
}

void AbandonAWait(Stage& stage) {
  const HostId host = stage.ListHosts().front();
  const Taken held = Block(stage, stage.Key());
  ScriptedClient plain(stage, host);
  LocalRequest request = MakeAcquire(held.key);
  request.id = plain.ExpectWait(plain.Send(request));
  stage.Demand(!plain.IsIdle(), "a waiter needs its connection");
  plain.ExpectRefusal(request, Outcome::kInvalid, "in use");
  request.operation = LocalOperation::kWatch;
  plain.ExpectRefusal(request, Outcome::kInvalid, "in use");
  const LocalRequest withdraw = {.operation = LocalOperation::kWithdraw,
                                 .withdrawn = request.id};
  plain.Ask(withdraw);
  plain.Expect(request.id, Outcome::kWithdrawn);
  plain.Ask(withdraw, Outcome::kInvalid);
  plain.ExpectWait(plain.Send(MakeAcquire(held.key)));
  plain.Close();
  stage.AwaitWaiters(held.key, 0);

  for (const bool dies : {true, false}) {
    ScriptedClient keyed(stage, host, {MakeSecret(stage)});
    keyed.ExpectWait(keyed.Send(MakeAcquire(held.key, "once")));
    keyed.Close();
    stage.Wait(dies ? Stage::kPrompt : kWaiterGrace - Stage::kPrompt);
    stage.AwaitWaiters(held.key, 1);
    if (dies) keyed.Die();
    stage.AwaitWaiters(held.key, 0, 2 * Stage::kPrompt);
  }
  Free(stage, held);
}

// One idempotency key for two locks makes two requests.
void RetryAndCancel(Stage& stage) {
  const std::vector<Taken> held = {Block(stage, stage.Key("a")),
                                   Block(stage, stage.Key("b"))};
  ScriptedClient client(stage, stage.ListHosts().front(), {MakeSecret(stage)});
  const LocalRequest a = MakeAcquire(held[0].key, "once");
  const LocalRequest b = MakeAcquire(held[1].key, "once");
  LocalRequest foreign = a;
  foreign.lock.owner = "other";
  const uint64_t first = client.ExpectWait(client.Send(a));
  const uint64_t other = client.ExpectWait(client.Send(b));
  client.ExpectRefusal(foreign, Outcome::kRefused, "owner");
  const uint64_t second = client.ExpectWait(client.Send(a));
  stage.DemandText(client.Expect(first, Outcome::kUnavailable).answer,
                   "replaced");
  stage.AwaitWaiters(held[0].key, 1);
  client.ExpectWait(other);
  client.Send(Cancelling(b));
  client.Expect(other, Outcome::kWithdrawn);
  for (const Taken& taken : held) Free(stage, taken);

  const FencingToken token = client.Expect(second).answer.token;
  stage.Demand(client.Ask(a).answer.token == token,
               "a retry gets the same grant");
  client.ExpectRefusal(foreign, Outcome::kRefused, "owner");
  client.Ask(Cancelling(b), Outcome::kNotHeld);
  stage.Ask(held[0].caller(), RevokeRequest{a.lock.key, token, "why"});
  stage.Wait(Stage::kPrompt);
  client.ExpectRefusal(a, Outcome::kUnavailable, "revoked");
  stage.Demand(client.Ask(b).answer.token > token,
               "another lock has another grant");
  const bool cancels_first = stage.Toss();
  if (cancels_first) client.Ask(Cancelling(b));
  client.Ask(About(LocalOperation::kRelease, a.lock.key, token));
  if (!cancels_first) client.Ask(Cancelling(b));
}

void GrantToAClosedConnection(Stage& stage) {
  const HostId host = stage.ListHosts().front();
  const std::string key = stage.Key();
  StoreValue(stage, key, "value");
  LocalRequest request = MakeAcquire(key, "once");
  request.release_on_disconnect = true;
  for (const bool returns : {true, false}) {
    const Taken held = Block(stage, key);
    const uint64_t secret = MakeSecret(stage);
    ScriptedClient waiter(stage, host, {secret});
    waiter.ExpectWait(waiter.Send(request));
    waiter.Close();
    stage.Wait(Stage::kPrompt);
    Free(stage, held);
    stage.ExpectHeld(key, kWaiterGrace - 3 * Stage::kPrompt);
    if (returns) {
      const FencingToken token = stage.HolderOf(key).token;
      ScriptedClient again(stage, host, {secret});
      const Answer grant = again.Ask(request).answer;
      stage.Demand(grant.token == token && grant.values.size() == 1,
                   "the retry fetches the grant and its value");
      stage.ExpectHeld(key, 5 * Stage::kPrompt);
    }
    stage.AwaitFree(key, 3 * Stage::kPrompt);
  }
  StoreValue(stage, key, "");
}

void ListenForNotices(Stage& stage) {
  constexpr absl::Duration kWait = absl::Milliseconds(100);
  const HostId host = stage.ListHosts().front();
  const uint64_t secret = MakeSecret(stage);
  ScriptedClient holder(stage, host, {secret});
  const uint64_t replaced = holder.ExpectWait(holder.Send(MakeListener(kWait)));
  const uint64_t listener = holder.Send(MakeListener(kWait));
  holder.Expect(replaced);
  holder.ExpectWait(listener, kWait - Stage::kPrompt / 2);
  stage.Demand(holder.Expect(listener).leases.empty(), "there is no news");

  // A notice waits for a listener of its holder, on an open connection.
  ScriptedClient(stage, host, {secret}).Send(MakeListener(kEpisodeTtl));
  const FencingToken token = holder.Ask(MakeAcquire(stage.Key())).answer.token;
  ScriptedClient(stage, host, {secret})
      .Ask(About(LocalOperation::kRelease, stage.Key(), token));
  for (const uint64_t other : {secret - 1, secret + 1}) {
    ScriptedClient stranger(stage, host, {other});
    stranger.ExpectWait(stranger.Send(MakeListener(kWait)));
  }
  stage.Demand(
      holder.ExpectNotice(Outcome::kNotHeld).loss == LossReason::kReleased,
      "a release on another connection is reported");
  const uint64_t quiet = holder.Send(MakeListener(kEpisodeTtl));
  holder.Ask(About(LocalOperation::kRelease, stage.Key(),
                   holder.Ask(MakeAcquire(stage.Key())).answer.token));
  holder.ExpectWait(quiet);
}

// As HTTP callers wait.
void WaitInTheBackground(Stage& stage) {
  const HostId host = stage.ListHosts().front();
  const Taken held = Block(stage, stage.Key());
  const uint64_t secret = MakeSecret(stage);
  ScriptedClient client(stage, host, {secret});
  LocalRequest request = MakeAcquire(held.key);
  request.in_background = true;
  request.lock.wait = Stage::kPrompt / 2;
  client.Ask(request, Outcome::kTimedOut);  // it has no idempotency key
  request.idempotency_key = "brief";
  stage.Demand(client.Ask(request).is_queued, "the request is queued");
  stage.Demand(
      client.ExpectNotice(Outcome::kTimedOut).idempotency_key == "brief",
      "the notice names the request");

  request.idempotency_key = "patient";
  request.lock.wait = kEpisodeTtl;
  for (int copy = 0; copy < 2; ++copy) {
    ScriptedClient(stage, host, {secret}).Ask(request);
    stage.Wait(Stage::kPrompt);
  }
  Free(stage, held);
  stage.Demand(client.ExpectNotice(Outcome::kOk).idempotency_key == "patient",
               "the notice names the request");
  stage.ExpectHeld(held.key, absl::Seconds(5) - Stage::kPrompt);
  if (stage.Toss()) {
    const FencingToken token = stage.HolderOf(held.key).token;
    request.in_background = false;
    client.Ask(request);
    stage.ExpectHeld(held.key, 5 * Stage::kPrompt);
    client.Ask(About(LocalOperation::kRelease, held.key, token));
  }
  stage.AwaitFree(held.key, 2 * Stage::kPrompt);
}

}  // namespace

std::vector<Episode> ListWaitEpisodes() {
  return {{"abandoned wait", AbandonAWait},
          {"retry", RetryAndCancel},
          {"unclaimed grant", GrantToAClosedConnection},
          {"notices", ListenForNotices},
          {"background", WaitInTheBackground}};
}

}  // namespace cachalot::sim
