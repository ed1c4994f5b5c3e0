#include "sim/calm/steps.h"

#include "sim/calm/views.h"
#include "sim/checkers/complaint.h"
#include "sim/judge/placement.h"

namespace cachalot::sim {

Taken Take(Stage& stage, const Caller& caller, const AcquireRequest& request) {
  const Stage::Call call = stage.Submit(caller, request);
  Taken taken = {call, request.key};
  taken.grant = stage.Expect(call, Outcome::kOk);
  return taken;
}

Taken Take(Stage& stage, const std::string& key) {
  return Take(stage, stage.AddCaller(),
              {.key = key, .ttl = kEpisodeTtl, .owner = "holder"});
}

void Free(Stage& stage, const Taken& taken) {
  stage.Ask(taken.caller(), ReleaseRequest{taken.key, taken.token()});
}

Stage::Call Enqueue(Stage& stage, const std::string& owner) {
  const AcquireRequest request = {stage.Key(), kEpisodeTtl, kEpisodeTtl, owner};
  return stage.ExpectWait(stage.Submit(stage.AddCaller(), request));
}

Taken Inherit(Stage& stage, const Stage::Call& waiter, absl::Duration within) {
  return {waiter, stage.Key(), stage.Expect(waiter, Outcome::kOk, within)};
}

void StoreValue(Stage& stage, const std::string& key,
                const std::string& value) {
  const Taken held =
      Take(stage, {stage.ListHosts().front()}, {key, kEpisodeTtl});
  stage.Ask(held.caller(),
            SetValueRequest{key, held.token(), value, /*stays=*/true});
  Free(stage, held);
}

const Node& LeaderOf(Stage& stage) {
  return *stage.world().node(FindSoleLeader(stage.world()));
}

void DemandService(Stage& stage, absl::Duration within) {
  for (const HostId host : stage.ListHosts()) {
    const Stage::Call call =
        stage.Submit({host}, AcquireRequest{stage.Key(), absl::Seconds(10)});
    const FencingToken token = stage.Expect(call, Outcome::kOk, within).token;
    stage.Expect(stage.Submit({host}, ReleaseRequest{stage.Key(), token}),
                 Outcome::kOk, within);
  }
}

void DemandElections(Stage& stage, Term before, uint64_t count) {
  for (const HostId host : stage.ListHosts()) {
    stage.Demand(stage.world().node(host)->consensus().term().value() <=
                     before.value() + count,
                 Say("it takes at most ", count, " elections"));
  }
}

void Rejoin(Stage& stage, HostId host) {
  if (stage.has_failed()) return;
  stage.world().Start(host);
  stage.Await("a started member is ready", absl::Seconds(1),
              [&] { return stage.world().node(host)->client().has_session(); });
}

HostId PickFollowingVoter(Stage& stage) {
  for (const HostId host : stage.ListFollowers()) {
    if (LeaderOf(stage).consensus().IsVoter(stage.world().node(host)->id()))
      return host;
  }
  stage.Demand(false, "a follower votes");
  return HostId(1);
}

bool AwaitExit(Stage& stage, HostId host, absl::Duration within) {
  return stage.Await(HostName(host) + " has left", within,
                     [&] { return stage.world().node(host) == nullptr; });
}

// A learner is promoted after a second, and displaces a voter after three.
bool AwaitSettledVotes(Stage& stage) {
  stage.Wait(absl::Seconds(4));
  stage.AwaitNone(
      "the votes are placed", absl::Seconds(1), [&](const World& world) {
        return FindSoleLeader(world) == HostId()
                   ? "no leader"
                   : FindMisplacedVote(world,
                                       stage.judge().configuration(
                                           LeaderOf(stage).identity().cluster));
      });
  return !stage.has_failed();
}

void CutLink(World& world, HostId a, HostId b) {
  world.network().Cut(HostAddress(a), HostAddress(b));
  world.network().Cut(HostAddress(b), HostAddress(a));
}

void AwaitHealing(Stage& stage) {
  stage.world().network().MendAll(stage.world().now());
  DemandService(stage, kRequestTimeout);
  stage.AwaitNone("all show a working cluster", kDetectionMax, FindFalseView);
  AwaitSettledVotes(stage);
}

}  // namespace cachalot::sim
