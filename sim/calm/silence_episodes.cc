// Only a sign of life keeps a wait alive.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/calm/episodes.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kWaiterTtl = absl::Seconds(6);
// The agent checks once a second.
constexpr absl::Duration kEndingMax = absl::Milliseconds(1020);

// Three clients wait. One has gone behind its proxy, one greets, and one has a
// plain HTTP connection, on which it can send nothing.
void WaitBehindAProxy(Stage& stage) {
  const std::string key = stage.Key();
  const Taken held = Take(stage, key);
  const HostId host = stage.ListHosts().front();
  const AcquireRequest request = {key, kWaiterTtl, kEpisodeTtl};
  const Caller gone = stage.AddClient({.agents = {host}});
  const Stage::Call call = stage.ExpectWait(stage.Submit(gone, request));
  const Stage::Call alive = stage.ExpectWait(
      stage.Submit(stage.AddClient(HolderRole::kLibrary), request));
  ScriptedClient plain(stage, host, {.machine = 1});
  LocalRequest blocking = MakeAcquire(key);
  blocking.lock.ttl = absl::Seconds(1);
  plain.Send(blocking);
  stage.clients().Inflict(stage.world(), gone.application, Mishap::kProxyHangs);
  stage.clients()
      .Find(gone.application)
      ->Pause(stage.world().now() + kWaiterTtl + kEndingMax);
  stage.Wait(kWaiterTtl - 3 * Stage::kPrompt);
  stage.AwaitWaiters(key, 3);
  stage.Wait(kEndingMax + 3 * Stage::kPrompt);
  stage.AwaitWaiters(key, 2);
  stage.Withdraw(call);
  stage.Demand(plain.IsConnected(), "a client that cannot greet waits on");
  plain.Close();
  stage.AwaitWaiters(key, 1);
  Free(stage, held);
  Free(stage, Inherit(stage, alive));
  stage.Wait(absl::Seconds(2));  // until the first client has reconnected
}

void PauseAWaiter(Stage& stage) {
  const std::string key = stage.Key();
  const Taken held = Take(stage, key);
  const Caller client =
      stage.AddClient(stage.Toss() ? HolderRole::kJob : HolderRole::kLibrary);
  const Stage::Call call = stage.ExpectWait(
      stage.Submit(client, AcquireRequest{key, kWaiterTtl, kEpisodeTtl}));
  stage.clients()
      .Find(client.application)
      ->Pause(stage.world().now() + kWaiterTtl + kEndingMax + Stage::kPrompt);
  stage.Wait(kWaiterTtl + kEndingMax);
  stage.AwaitWaiters(key, 0);
  stage.AwaitWaiters(key, 1, absl::Milliseconds(200));
  Free(stage, held);
  Free(stage, Inherit(stage, call));
}

void FallSilentInTheBackground(Stage& stage) {
  const std::string key = stage.Key();
  const Taken held = Take(stage, key);
  const HostId host = stage.ListHosts().front();
  const uint64_t secret = MakeSecret(stage);
  ScriptedClient silent(stage, host, {secret, 1});
  ScriptedClient listener(stage, host, {secret + 1, 1});
  ScriptedClient poller(stage, host, {secret + 2, 1});
  LocalRequest request = MakeAcquire(key, "once");
  request.lock.ttl = absl::Seconds(1);
  request.in_background = true;
  for (ScriptedClient* const client : {&silent, &listener, &poller})
    client->Ask(request);
  listener.Send(MakeListener(kEpisodeTtl));
  stage.Wait(absl::Milliseconds(4500));
  poller.Ask(MakeListener(absl::ZeroDuration()));
  stage.AwaitWaiters(key, 3);
  stage.Wait(absl::Milliseconds(1600));
  stage.AwaitWaiters(key, 2);
  silent.ExpectNotice(Outcome::kWithdrawn);
  request.operation = LocalOperation::kRelease;
  for (ScriptedClient* const client : {&listener, &poller})
    client->Send(request);
  stage.AwaitWaiters(key, 0);
  Free(stage, held);
}

}  // namespace

std::vector<Episode> ListSilenceEpisodes() {
  return {{"silent waiter", WaitBehindAProxy},
          {"paused waiter", PauseAWaiter},
          {"silent background", FallSilentInTheBackground}};
}

}  // namespace cachalot::sim
