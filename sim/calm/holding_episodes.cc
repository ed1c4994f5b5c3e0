// A lock behaves the same however it is held.

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/types/limits.h"
#include "sim/calm/episodes.h"
#include "sim/calm/held_locks.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"

namespace cachalot::sim {
namespace {

using Duty = void (*)(Stage&, const HoldingWay&);

// One bit for each field.
constexpr unsigned kWays = 8;

HoldingWay WayOf(uint64_t bits) {
  return {(bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0};
}

template <Duty kDuty>
void InEveryWay(Stage& stage) {
  for (unsigned bits = 0; bits < kWays && !stage.has_failed(); ++bits) {
    kDuty(stage, WayOf(bits));
    stage.Wait(Stage::kPrompt);
  }
}

// For a duty that takes long.
template <Duty kDuty>
void InAnyWay(Stage& stage) {
  kDuty(stage, WayOf(stage.chance().Below(kWays)));
}

int64_t CountLost(Stage& stage) {
  int64_t lost = 0;
  for (const HostId host : stage.ListHosts())
    lost += stage.clients().custodian(host).locks_lost();
  return lost;
}

// Demands that all locks end in time, and that a watcher sees `kind`.
void ExpectEnds(Stage& stage, HeldLocks& held, LockEvent::Kind kind,
                absl::Duration within) {
  for (const auto& [token, key] : held.locks()) stage.AwaitFree(key, within);
  for (const auto& [token, key] : held.locks()) {
    const std::vector<LockEvent> events =
        stage
            .Ask({held.hosts()[1]}, GetRequest{.key = key, .with_events = true})
            .news.events;
    stage.Demand(!events.empty() && events.back().kind == kind &&
                     events.back().token == token,
                 std::string("the last event is ") + LockEventName(kind));
  }
}

void ServeAChild(Stage& stage, const HoldingWay& way) {
  using enum LocalOperation;
  HeldLocks held(stage, way, kEpisodeTtl);
  if (stage.has_failed()) return;
  const int64_t lost = CountLost(stage);
  const std::vector<std::pair<FencingToken, std::string>> locks(
      held.locks().begin(), held.locks().end());
  ScriptedClient child(stage, held.host());
  LocalRequest write = About(kSetValue, locks[0].second, locks[0].first);
  write.value = "of the child";
  const uint64_t first_write = child.Send(write);
  child.Ask(write);
  child.Expect(first_write);
  stage.Demand(stage.Inspect(write.lock.key).values == std::vector{write.value},
               "the child's write is stored");

  LocalRequest brief = About(kRenew, locks[1].second, FencingToken());
  brief.lock.owner = HeldLocks::kOwner;
  brief.lock.ttl = limits::TtlMin();
  child.Ask(brief);
  stage.Demand(
      child.Ask(About(kCheck, locks[2].second, locks[2].first)).belief >
          kEpisodeTtl / 2,
      "the child is promised the lease");

  LocalRequest nested = MakeAcquire(locks[3].second);
  nested.lock.holding = {locks[3].first, locks[4].first};
  child.Ask(About(kRelease, nested.lock.key, child.Ask(nested).answer.token));
  child.Ask(About(kRelease, locks[5].second, locks[5].first),
            Outcome::kNotHeld);

  // A command asks each agent of its list.
  const Caller command = stage.AddClient(
      {.agents = {held.hosts()[1], held.hosts()[2], held.host()}});
  AcquireRequest again = {
      .key = locks[5].second, .ttl = kEpisodeTtl, .holding = {locks[5].first}};
  const FencingToken inner =
      stage.Expect(stage.Submit(command, again), Outcome::kOk, kHandoverMax)
          .token;
  stage.Ask(command, ReleaseRequest{again.key, inner});
  again.holding = {inner};
  stage.Expect(stage.Submit(command, again), Outcome::kNotHeld, kHandoverMax);

  stage.Wait(2 * limits::TtlMin());
  held.Renew();
  held.Renew();
  stage.Demand(CountLost(stage) == lost, "no lock counts as lost");
  held.ReleaseAll();
}

void CountAgainstLimits(Stage& stage, const HoldingWay& way) {
  HeldLocks held(stage, way, kEpisodeTtl);
  for (const HostId host : held.hosts()) {
    const size_t count = host == held.host() ? HeldLocks::kCount : 0;
    stage.DemandCount("client_locks",
                      stage.clients().custodian(host).ListLimits().front().used,
                      count, count);
  }
  LocalRequest more = MakeAcquire(stage.Key("more"));
  more.lock.owner = HeldLocks::kOwner;
  held.client().ExpectRefusal(more, Outcome::kBusy, "limit for one owner");
  held.Release(held.locks().begin()->first);
  held.client().Ask(About(LocalOperation::kRelease, more.lock.key,
                          held.client().Ask(more).answer.token));
  held.ReleaseAll();
}

void TellOfARevocation(Stage& stage, const HoldingWay& way) {
  HeldLocks held(stage, way, kEpisodeTtl);
  const int64_t lost = held.agent().locks_lost();
  const auto [token, key] = *held.locks().begin();
  stage.Ask({held.hosts()[1]}, RevokeRequest{key, token, "it hangs"});
  stage.Wait(Stage::kPrompt);
  stage.Demand(
      absl::c_any_of(held.client().Ask(MakeListener(kEpisodeTtl)).leases,
                     [token = token](const LeaseReport& notice) {
                       return notice.token == token &&
                              notice.loss_text == "it hangs";
                     }),
      "the holder is notified");
  const AgentReply check =
      held.client().Ask(About(LocalOperation::kCheck, key, token));
  stage.Demand(
      check.loss == LossReason::kRevoked && check.belief > kEpisodeTtl / 2,
      "the holder keeps its promise");
  held.Release(token);
  held.Renew();
  stage.Demand(held.agent().locks_lost() == lost + 1,
               "one lock counts as lost");
  held.ReleaseAll();
}

void ReportAnExpiry(Stage& stage, const HoldingWay& way) {
  constexpr absl::Duration kTtl = absl::Milliseconds(600);
  HeldLocks held(stage, way, kTtl);
  const int64_t lost = CountLost(stage);
  if (stage.Toss()) held.ReleaseAnchor();
  ExpectEnds(stage, held, LockEvent::Kind::kExpired, kTtl);
  stage.Demand(CountLost(stage) == lost + int64_t{HeldLocks::kCount},
               "each lock counts as lost, once");
}

void ReleaseAfterADeath(Stage& stage, const HoldingWay& way) {
  HeldLocks held(stage, way, kEpisodeTtl);
  const int64_t lost = CountLost(stage);
  if (stage.Toss()) held.ReleaseAnchor();
  held.client().Die();
  ExpectEnds(stage, held, LockEvent::Kind::kLost, Stage::kPrompt);
  stage.Demand(CountLost(stage) == lost, "no lock counts as lost");
}

void ReleaseAfterAnOutage(Stage& stage, const HoldingWay& way) {
  World& world = stage.world();
  HeldLocks held(stage, way, absl::Hours(1));
  if (stage.has_failed()) return;
  for (const HostId other : world.hosts()) {
    CutLink(world, held.host(), other);
    CutLink(world, other, held.host());
  }
  const bool dies_early = stage.Toss();
  if (dies_early) held.client().Die();
  stage.Wait(2 * LeaseOptions().session_ttl + kHandoverMax);
  AwaitHealing(stage);
  if (!dies_early) held.client().Die();
  ExpectEnds(stage, held, LockEvent::Kind::kLost,
             held.agent().grants().validity_max() + kHandoverMax);
}

void RevokeOnLeaving(Stage& stage, const HoldingWay& way) {
  HeldLocks held(stage, way, kEpisodeTtl);
  if (stage.has_failed()) return;
  held.client().StayThroughALeave();
  stage.Wait(Stage::kPrompt);
  std::set<FencingToken> told;
  for (const LeaseReport& notice :
       held.client().Ask(MakeListener(kEpisodeTtl)).leases) {
    if (notice.loss == LossReason::kLeft) told.insert(notice.token);
  }
  AwaitExit(stage, held.host(),
            LeaseOptions().leave_timeout + 2 * kHandoverMax);
  for (const auto& [token, key] : held.locks()) {
    stage.Demand(told.contains(token), "the holder is notified of each lock");
    stage.Demand(!stage.HolderOf(key).revoke_reason.empty(),
                 "each lock is revoked before the member has left");
  }
  Rejoin(stage, held.host());
  for (const auto& [token, key] : held.locks())
    stage.AwaitFree(key, kEpisodeTtl);
}

void EndBackgroundWaitsAtADeath(Stage& stage) {
  const Taken held = Take(stage, stage.Key());
  ScriptedClient client(stage, stage.ListHosts().front(),
                        {.secret = MakeSecret(stage), .has_lifeline = true});
  for (const char* name : {"first", "second"}) {
    LocalRequest request = MakeAcquire(held.key, name);
    request.in_background = request.release_on_disconnect = true;
    client.Ask(request);
  }
  client.Close();
  stage.Wait(Stage::kPrompt);
  stage.AwaitWaiters(held.key, 2);
  const bool is_granted = stage.Toss();
  if (is_granted) Free(stage, held);
  stage.Wait(Stage::kPrompt);
  client.Die();
  stage.AwaitWaiters(held.key, 0);
  if (!is_granted) Free(stage, held);
  stage.AwaitFree(held.key);
}

}  // namespace

std::vector<Episode> ListHoldingEpisodes() {
  return {{"child's token", InEveryWay<ServeAChild>},
          {"limits of a holder", InEveryWay<CountAgainstLimits>},
          {"revocation of a holder", InEveryWay<TellOfARevocation>},
          {"expiry of a holder", InEveryWay<ReportAnExpiry>},
          {"death of a holder", InEveryWay<ReleaseAfterADeath>},
          {"death in an outage", InAnyWay<ReleaseAfterAnOutage>},
          {"leave under a holder", InAnyWay<RevokeOnLeaving>},
          {"death of a waiter", EndBackgroundWaitsAtADeath}};
}

}  // namespace cachalot::sim
