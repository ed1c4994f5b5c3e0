#include <cstdint>
#include <string>
#include <vector>

#include "sim/calm/episodes.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"
#include "sim/calm/views.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kLeaveTimeout = LeaseOptions().leave_timeout;

// The agent waits for its holder, but not for ever. A waiter keeps its place.
void LeaveUnderClients(Stage& stage) {
  using enum LocalOperation;
  const std::vector<HostId> hosts = stage.ListHosts();
  const std::string key = stage.Key("held");
  const uint64_t secret = MakeSecret(stage);
  ScriptedClient holder(stage, hosts[0], {secret});
  ScriptedClient elsewhere(stage, hosts[1], {secret});
  const FencingToken token = holder.Ask(MakeAcquire(key)).answer.token;
  const FencingToken other =
      elsewhere.Ask(MakeAcquire(stage.Key())).answer.token;
  const AcquireRequest wait = {stage.Key(), kEpisodeTtl, kEpisodeTtl};
  const Stage::Call first =
      stage.ExpectWait(stage.Submit(stage.AddClient({.agents = hosts}), wait));
  const Stage::Call second = stage.ExpectWait(stage.Submit({hosts[1]}, wait));
  holder.StayThroughALeave();
  const LeaseReport notice = holder.ExpectNotice(Outcome::kOk);
  stage.DemandText({.text = notice.text}, "is leaving");
  stage.Demand(
      notice.loss == LossReason::kLeft &&
          holder.Ask(About(kCheck, key, token)).belief <= kLeaveTimeout,
      "the holder has until the timeout");
  holder.Ask(MakeAcquire(stage.Key("new")), Outcome::kLeaving);
  holder.Ask(About(kRenew, stage.Key(), other), Outcome::kLeaving);
  stage.Wait(Stage::kPrompt);
  elsewhere.Ask(About(kRelease, stage.Key(), other));
  Free(stage, Inherit(stage, first));
  Free(stage, Inherit(stage, second));
  if (stage.Toss()) {
    holder.Ask(About(kRelease, key, token));
    AwaitExit(stage, hosts[0]);
  } else {
    stage.Wait(kLeaveTimeout - kHandoverMax);
    holder.Ask(About(kCheck, key, token));
    AwaitExit(stage, hosts[0], 2 * kHandoverMax);
    elsewhere.Expect(elsewhere.Send(About(kRenew, key, token)),
                     Outcome::kNotHeld, kHandoverMax);
    elsewhere.Expect(elsewhere.Send(About(kRelease, key, token)), Outcome::kOk,
                     kHandoverMax);
  }
  Rejoin(stage, hosts[0]);
}

void RestartUnderAClient(Stage& stage) {
  const HostId host = stage.ListHosts().front();
  const Taken held =
      Take(stage, stage.AddClient({.agents = {host}, .home = host}),
           {stage.Key(), kEpisodeTtl});
  stage.world().Leave(host, {.comes_back = true});
  AwaitExit(stage, host);
  Rejoin(stage, host);
  const Stage::Call write =
      stage.Submit(held.caller(), SetValueRequest{held.key, held.token(), "x"});
  stage.Expect(write, Outcome::kOk, absl::Seconds(1));
  stage.Demand(stage.LastNotice(held.call).belief == Belief::kHeld,
               "the client keeps its lock");
  stage.Expect(
      stage.Submit(held.caller(), ReleaseRequest{held.key, held.token()}),
      Outcome::kOk, kHandoverMax);
}

void KickARunningMember(Stage& stage) {
  const std::vector<HostId> hosts = stage.ListHosts();
  const std::string key = stage.Key();
  ScriptedClient holder(stage, hosts[0]);
  LocalRequest request = MakeAcquire(key);
  request.lock.releases_itself = true;
  const FencingToken token = holder.Ask(request).answer.token;
  const uint64_t listener =
      holder.Send(About(LocalOperation::kAwaitRevocation, key, token));
  const KickRequest kick = {stage.world().node(hosts[0])->id()};
  const Stage::Call call = stage.Submit({hosts[1]}, kick);
  stage.DemandText(holder.Expect(listener, Outcome::kOk, kHandoverMax).answer,
                   "kicked out");
  stage.ExpectReport<Kicked>(hosts[0], "the kick");
  stage.Demand(stage.Expect(call, Outcome::kOk, absl::Seconds(1)).remaining >
                   absl::Seconds(1),
               "the answer says how long its locks may last");
  holder.Send(About(LocalOperation::kRelease, key, token));
  AwaitExit(stage, hosts[0], absl::Seconds(1));
  stage.AwaitFree(key);
  // An earlier process with its id may have left a session behind.
  const Judge& judge = stage.judge();
  const bool has_session = judge.table(judge.clusters().back())
                               .SessionEndOf(kick.member)
                               .has_value();
  const Answer repeated = stage.Expect(stage.Submit({hosts[1]}, kick),
                                       Outcome::kOk, absl::Seconds(1));
  stage.Demand(has_session || repeated.remaining == absl::ZeroDuration(),
               "a repeated kick finds no locks");
  Rejoin(stage, hosts[0]);
}

// A voter that cannot hand over its vote stays, unless it is forced.
void LeaveBehindACut(Stage& stage) {
  World& world = stage.world();
  const HostId host = PickFollowingVoter(stage);
  for (const HostId other : world.hosts()) CutLink(world, host, other);
  world.LeaveNow(host, {});
  stage.Ask({host}, AcquireRequest{stage.Key(), kEpisodeTtl},
            Outcome::kLeaving);
  stage.Wait(kLeaveTimeout - kHandoverMax);
  if (!stage.Demand(world.node(host) != nullptr &&
                        world.node(host)->FindRecovery() == Recovery::kLeaving,
                    "it is still leaving"))
    return;
  if (stage.Toss()) {
    const Stage::Call order = stage.Submit({host}, EndQuarantineRequest());
    const Stage::Call roll_call = stage.Submit({host}, RollCallRequest());
    world.LeaveNow(host, {.is_forced = true});
    AwaitExit(stage, host, 2 * kHandoverMax);
    stage.DemandText(stage.Expect(order, Outcome::kUnknown), "left");
    stage.Expect(roll_call, Outcome::kRefused);
    world.network().MendAll(world.now());
    stage.Wait(kHandoverMax);
    Rejoin(stage, host);
  } else {
    stage.Wait(2 * kHandoverMax);
    stage.Demand(world.node(host) != nullptr && !world.node(host)->is_leaving(),
                 "it has stayed");
    world.network().MendAll(world.now());
    DemandService(stage, kRequestTimeout);
  }
  stage.AwaitNone("all show a working cluster", kDetectionMax, FindFalseView);
  AwaitSettledVotes(stage);
}

// The last voter cannot be removed, and waits for a member that may return.
void ShrinkToOneVoter(Stage& stage) {
  World& world = stage.world();
  const HostId last = FindSoleLeader(world);
  const Node& node = *world.node(last);
  const std::vector<HostId> others = stage.ListFollowers();
  for (size_t i = 1; i < others.size(); ++i) {
    world.LeaveNow(others[i], {});
    AwaitExit(stage, others[i]);
  }
  stage.Wait(kHandoverMax);
  stage.Demand(node.FindSurvival().voters.size() == 1 &&
                   node.FindLeaveObstacle().empty(),
               "two members have one voter");
  world.Crash(others[0]);
  stage.AwaitNone("it shows the failure", kDetectionMax, FindFalseView);
  for (const Request& request :
       {Request(KickRequest{node.id()}),
        Request(TransferLeaderRequest{.from = node.id()})})
    stage.DemandText(stage.Ask({last}, request, Outcome::kRefused),
                     "is the only voter");
  if (node.options().keeps_log) {
    stage.DemandText({.text = node.FindLeaveObstacle()}, " does not answer");
  } else {
    stage.Demand(node.FindLeaveObstacle().empty(),
                 "a dead member without a log is no obstacle");
  }
  for (const HostId host : others) Rejoin(stage, host);
}

}  // namespace

std::vector<Episode> ListDepartureEpisodes() {
  return {{"leave under clients", LeaveUnderClients},
          {"restart", RestartUnderAClient},
          {"kick", KickARunningMember},
          {"refused leave", LeaveBehindACut},
          {"last voter", ShrinkToOneVoter}};
}

}  // namespace cachalot::sim
