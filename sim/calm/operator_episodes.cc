#include <cstdint>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/node/node.h"
#include "sim/calm/episodes.h"
#include "sim/calm/steps.h"
#include "sim/calm/views.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {
namespace {

void StayIdle(Stage& stage) {
  constexpr uint64_t kSeconds = 4;
  const World& world = stage.world();
  const NetworkCounters before = world.network().counters();
  const uint64_t entries = stage.judge().counters().entries;
  const uint64_t steps = world.steps();
  const HostId host = stage.ListHosts().front();
  const uint64_t saves = world.disk(host).saves();
  stage.Wait(absl::Seconds(kSeconds));
  const NetworkCounters after = world.network().counters();
  const uint64_t members = world.host_count();
  const auto bound = [&](const char* what, uint64_t count, uint64_t max) {
    stage.Demand(count <= max, Say(count, " ", what, " of ", members,
                                   " idle members are at most ", max));
  };
  // Three keep-alives in a session, and the expiry of two crashed ones.
  bound("entries", stage.judge().counters().entries - entries, 2 * members + 2);
  // In each second: two probes, one or two pings of the leader, and answers.
  bound("datagrams", after.datagrams_sent - before.datagrams_sent,
        8 * members * kSeconds);
  // 20 heartbeats and their answers, and a ping and an entry for each member.
  bound("frames", after.frames_sent - before.frames_sent,
        (45 + 4 * members) * (members - 1) * kSeconds);
  // The entries, and the metadata as the tokens follow the clock.
  bound("saves", world.disk(host).saves() - saves, 2 * members + 5);
  // A message or a timer, and the end of its turn.
  bound("steps", world.steps() - steps,
        3 * (after.frames_sent - before.frames_sent + after.datagrams_sent -
             before.datagrams_sent));
  stage.DemandCount("probes", stage.ListReports<ProbeStarted>(host).size(), 1,
                    2 * kSeconds + 1);
  stage.DemandCount("answered probes",
                    stage.ListReports<ProbeAnswered>(host).size(), 1,
                    2 * kSeconds + 1);
  stage.Demand(!stage.ListReports<MemberHeard>(host).empty(),
               "it reports its peers");
}

void CountAPlainLock(Stage& stage) {
  constexpr uint64_t kPairs = 20;
  const World& world = stage.world();
  const Caller caller = stage.AddCaller();
  const uint64_t entries = stage.judge().counters().entries;
  const uint64_t frames = world.network().counters().frames_sent;
  for (uint64_t i = 0; i < kPairs; ++i) {
    const Answer grant =
        stage.Ask(caller, AcquireRequest{stage.Key(), absl::Seconds(10)});
    stage.Ask(caller, ReleaseRequest{stage.Key(), grant.token});
  }
  // Each member may send a keep-alive, and the leader entries of its own.
  const uint64_t requests = 2 * kPairs + 2 * world.host_count();
  stage.Demand(stage.judge().counters().entries - entries <= requests,
               "a request takes one entry");
  stage.Demand(world.network().counters().frames_sent - frames <=
                   requests * 2 * world.host_count(),
               "a request takes one round trip for each member");
}

void AskTheLeader(Stage& stage) {
  const Caller admin = stage.AddCaller();
  const std::vector<MemberInfo> members =
      stage.Ask(admin, ListMembersRequest()).members;
  if (stage.has_failed()) return;
  const auto lacks_role = [](const MemberInfo& it) {
    return it.state == MemberState::kAlive && it.role == MemberRole::kMember;
  };
  stage.Demand(ShowsMembers(stage.world(), members) &&
                   absl::c_none_of(members, lacks_role),
               "the leader lists its voters and learners");
  // Neither has anything to do.
  stage.Ask(admin, FinalizeUpgradeRequest());
  stage.Ask(admin, EndQuarantineRequest());
  constexpr NodeId kUnknown = {1, 1};
  for (const Request& request : {Request(KickRequest{kUnknown}),
                                 Request(TransferLeaderRequest{kUnknown})}) {
    stage.DemandText(stage.Ask({admin.host}, request, Outcome::kRefused),
                     "no member");
  }
}

void TransferLeadership(Stage& stage) {
  const Node& leader = LeaderOf(stage);
  const Term term = leader.consensus().term();
  const Node& successor = *stage.world().node(stage.ListHosts().front());
  const uint64_t elections = leader.Diagnose().recent_elections +
                             successor.Diagnose().recent_elections;
  const Stage::Call call = stage.Submit({stage.ListHosts().front()},
                                        TransferLeaderRequest{successor.id()});
  if (!leader.consensus().IsVoter(successor.id())) {
    const Answer refusal = stage.Expect(call, Outcome::kRefused);
    stage.DemandText(refusal, successor.options().name);
    return stage.DemandText(refusal, "not a voter");
  }
  const Answer answer = stage.Expect(call, Outcome::kOk, kHandoverMax);
  stage.Demand(successor.consensus().leads() &&
                   answer.term == successor.consensus().term() &&
                   answer.members.size() == 1 &&
                   answer.members[0].id == successor.id(),
               "the answer names the new leader");
  DemandService(stage, kOneHeartbeat + Stage::kPrompt);
  DemandElections(stage, term, &successor == &leader ? 0 : 1);
  stage.Demand(leader.Diagnose().recent_elections +
                       successor.Diagnose().recent_elections <=
                   elections,
               "a handover is not shown as an election");
}

void LeaveAndReturn(Stage& stage) {
  World& world = stage.world();
  const HostId host = stage.ListHosts().front();
  const Node& node = *world.node(host);
  const Term term = node.consensus().term();
  const bool leads = node.consensus().leads();
  stage.Demand(node.FindLeaveObstacle().empty(),
               "nothing is in the way of leaving");
  const Stage::Call held =
      stage.Submit({host}, AcquireRequest{stage.Key(), absl::Seconds(10)});
  stage.Expect(held, Outcome::kOk);
  const bool restarts = stage.Toss() && node.options().keeps_log;
  world.LeaveNow(host, {.comes_back = restarts});
  AwaitExit(stage, host);
  stage.Demand(stage.LastNotice(held).reason == LossReason::kLeft,
               "its holder is told");
  DemandService(stage, kHandoverMax);
  DemandElections(stage, term, leads ? 1 : 0);
  // A member that keeps its place for a restart announces nothing.
  stage.AwaitNone("all show that it is gone",
                  restarts ? kDetectionMax : absl::Seconds(3), FindFalseView);
  Rejoin(stage, host);
}

void FailOver(Stage& stage) {
  World& world = stage.world();
  const bool leads = stage.Toss();
  const std::vector<HostId> others = stage.ListFollowers();
  const HostId host = leads ? FindSoleLeader(world) : others.back();
  const NodeId id = world.node(host)->id();
  const Term term = LeaderOf(stage).consensus().term();
  const Caller survivor = {others.front()};
  const Stage::Call held = stage.Submit(
      survivor, AcquireRequest{stage.Key("kept"), absl::Minutes(5)});
  const FencingToken token = stage.Expect(held, Outcome::kOk).token;
  world.Crash(host);
  DemandService(stage, leads ? kElectionsMax : kOneHeartbeat + Stage::kPrompt);
  DemandElections(stage, term, leads ? 3 : 0);
  stage.AwaitNone("all show the failure", kDetectionMax, FindFalseView);
  if (stage.Toss()) {
    const Answer kicked = stage.Expect(stage.Submit(survivor, KickRequest{id}),
                                       Outcome::kOk, absl::Milliseconds(500));
    if (stage.has_failed()) return;
    stage.Demand(kicked.members.size() == 1 && kicked.members[0].id == id &&
                     !LeaderOf(stage).consensus().IsVoter(id),
                 "a kicked member has no vote");
    world.WipeDisk(host);
  }
  Rejoin(stage, host);
  stage.Demand(stage.LastNotice(held).key.empty(),
               "another member's holder notices nothing");
  stage.Expect(stage.Submit(survivor, ReleaseRequest{stage.Key("kept"), token}),
               Outcome::kOk, kHandoverMax);
}

void CallTheRoll(Stage& stage) {
  const HostId host = stage.ListHosts().front();
  stage.Ask({host}, RollCallRequest());
  stage.world().Crash(host);
  DemandService(stage, kElectionsMax);
  Rejoin(stage, host);
}

void OrderDuringAChangeOfVoters(Stage& stage) {
  World& world = stage.world();
  const HostId leaver = PickFollowingVoter(stage);
  std::vector<HostId> stayers = stage.ListFollowers();
  std::erase(stayers, leaver);
  const Caller admin = {stayers.front()};
  std::vector<Request> orders = {
      FinalizeUpgradeRequest(), EndQuarantineRequest(),
      RaiseTokensRequest{
          FencingToken(LeaderOf(stage).table().last_token().number() + 1000)}};
  // Of two members only one votes.
  if (stayers.size() > 1)
    orders.emplace_back(TransferLeaderRequest{.from = LeaderOf(stage).id()});
  stage.chance().Shuffle(orders);
  world.LeaveNow(leaver, {});
  stage.Wait(
      stage.chance().Between(absl::ZeroDuration(), absl::Milliseconds(3)));
  std::vector<Stage::Call> calls;
  calls.reserve(orders.size());
  for (const Request& order : orders) {
    calls.push_back(stage.Submit(admin, order));
    stage.Wait(
        stage.chance().Between(absl::ZeroDuration(), absl::Milliseconds(1)));
  }
  for (const Stage::Call& call : calls)
    stage.Expect(call, Outcome::kOk, kElectionsMax);
  AwaitExit(stage, leaver, kElectionsMax);
  DemandService(stage, kHandoverMax);
  Rejoin(stage, leaver);
}

void ResolveSeedsLate(Stage& stage) {
  World& world = stage.world();
  const HostId host = stage.ListFollowers().front();
  world.LeaveNow(host, {});
  if (!AwaitExit(stage, host)) return;
  world.WipeDisk(host);
  stage.AwaitNone("all show that it is gone", absl::Seconds(3), FindFalseView);
  const std::vector<Address> seeds =
      std::exchange(world.node_options(host).seeds, {});
  world.Start(host);
  world.node_options(host).seeds = seeds;
  stage.Wait(kHandoverMax);
  world.ResolveSeeds(host, {seeds});
  stage.Await("a member joins when its seeds are known", absl::Seconds(1),
              [&] { return world.node(host)->client().has_session(); });
}

}  // namespace

std::vector<Episode> ListOperatorEpisodes() {
  return {{"idle", StayIdle},
          {"cost", CountAPlainLock},
          {"questions", AskTheLeader},
          {"transfer", TransferLeadership},
          {"leave", LeaveAndReturn},
          {"failover", FailOver},
          {"roll call", CallTheRoll},
          {"faulty peer", HearAFaultyPeer},
          {"orders at once", OrderDuringAChangeOfVoters},
          {"late name", ResolveSeedsLate}};
}

}  // namespace cachalot::sim
