#include <cstdint>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/types/limits.h"
#include "sim/calm/episodes.h"
#include "sim/calm/steps.h"
#include "sim/calm/views.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {
namespace {

// The late answers of an earlier episode raise them for at most 20 seconds.
bool AwaitShippedTimeouts(Stage& stage) {
  const World& world = stage.world();
  const Consensus& leader = LeaderOf(stage).consensus();
  return stage.Await("the timeouts have fallen again", absl::Seconds(21), [&] {
    for (const HostId host : world.hosts()) {
      if (leader.AnswerPatience(world.node(host)->id()) >
          ConsensusOptions().election_timeout)
        return false;
    }
    return true;
  });
}

void DemandOutage(Stage& stage, HostId host) {
  const Node& node = *stage.world().node(host);
  const uint64_t voters = node.consensus().configuration().voters.size();
  const Outage outage =
      stage.ExpectReport<MajorityLost>(host, "the lost quorum").outage;
  const auto is_true = [&](const MissingVoter& voter) {
    return voter.name == stage.world().NameOf(voter.address) &&
           voter.silent >= absl::Seconds(3);
  };
  stage.Demand(
      outage.kind == Outage::Kind::kMajorityLost && outage.hears_nobody &&
          outage.leaderless >= absl::Seconds(3) && outage.voters == voters &&
          outage.missing.size() == voters - 1 &&
          absl::c_all_of(outage.missing, is_true),
      "the report names the missing voters");
  const Survival survival = node.FindSurvival();
  stage.Demand(!survival.has_majority && survival.deaths == 0 &&
                   survival.alive_count() == 1 &&
                   node.FindRecovery() == Recovery::kPossible &&
                   node.has_table_copy(),
               "the status shows the lost quorum");
}

void LoseTheQuorum(Stage& stage) {
  World& world = stage.world();
  const Caller caller = {stage.Toss() ? FindSoleLeader(world)
                                      : PickFollowingVoter(stage)};
  const Node& node = *world.node(caller.host);
  const Term term = node.consensus().term();
  const Taken held = Take(stage, caller, {stage.Key("kept"), kEpisodeTtl});
  for (const HostId a : world.hosts()) {
    for (const HostId b : world.hosts()) CutLink(world, a, b);
  }
  const NetworkCounters before = world.network().counters();
  std::vector<std::pair<Stage::Call, Outcome>> calls;
  const auto submit = [&](const Request& request, Outcome outcome) {
    calls.emplace_back(stage.Submit(caller, request), outcome);
  };
  submit(AcquireRequest{stage.Key("new"), kEpisodeTtl}, Outcome::kUnavailable);
  submit(GetRequest{held.key}, Outcome::kUnavailable);
  submit(WatchRequest{.key = held.key, .wait = kEpisodeTtl},
         Outcome::kUnavailable);
  submit(RenewRequest{held.key, held.token(), kEpisodeTtl}, Outcome::kUnknown);
  submit(SetValueRequest{held.key, held.token(), "x"}, Outcome::kUnknown);
  submit(RevokeRequest{stage.Key("free"), {}, "why"}, Outcome::kUnknown);
  const RaiseTokensRequest raise = {
      FencingToken(held.token().number() + 1'000'000'000)};
  for (size_t i = 0; i < limits::kOrdersMax; ++i)
    calls.emplace_back(stage.SubmitToNode(caller.host, raise),
                       Outcome::kUnknown);
  stage.Ask(caller, raise, Outcome::kBusy);
  const Stage::Call roll_call = stage.ExpectWait(
      stage.Submit(caller, RollCallRequest()), absl::Seconds(2));
  stage.Demand(node.FindOutage().kind == Outage::Kind::kElecting &&
                   node.FindRecovery() == Recovery::kMayElect,
               "a short outage is shown as an election");
  stage.Expect(roll_call, Outcome::kRefused, absl::Seconds(1));
  stage.ExpectWait(calls.front().first, absl::Seconds(2));
  for (const auto& [call, outcome] : calls)
    stage.Demand(!stage.Expect(call, outcome, absl::Seconds(2)).text.empty(),
                 "a failure has a cause");
  DemandOutage(stage, caller.host);
  DemandElections(stage, term, 0);
  const uint64_t links = world.host_count() * (world.host_count() - 1);
  // Pre-votes and pings on each link, and the retries of the requests.
  stage.DemandCount("frames in the outage",
                    world.network().counters().frames_sent - before.frames_sent,
                    links, 50 * links + 200);
  stage.DemandCount(
      "datagrams on each cut link",
      (world.network().counters().datagrams_sent - before.datagrams_sent) /
          links,
      1, 20);

  world.network().MendAll(world.now());
  DemandService(stage, kRequestTimeout);
  stage.Submit(caller, ReleaseRequest{held.key, held.token()});
  stage.ExpectReport<MajorityBack>(caller.host, "the return of the quorum");
  stage.Demand(node.Diagnose().recent_elections > 0, "the election is counted");
  AwaitHealing(stage);
}

void CutALinkToTheLeader(Stage& stage) {
  if (!AwaitShippedTimeouts(stage)) return;
  World& world = stage.world();
  const Node& leader = LeaderOf(stage);
  const Term term = leader.consensus().term();
  const HostId host = PickFollowingVoter(stage);
  const Node& node = *world.node(host);
  CutLink(world, host, FindSoleLeader(world));
  DemandService(stage, absl::Milliseconds(1500));
  stage.Wait(absl::Seconds(1));
  DemandService(stage, kOneHeartbeat + Stage::kPrompt);
  const Diagnosis shown = node.Diagnose();
  stage.Demand(!shown.reaches_leader && !shown.relay.empty() &&
                   shown.relay != leader.options().name &&
                   leader.Diagnose().relayed == std::vector{HostName(host)},
               "both ends show the relay");
  stage.DemandText(stage.Ask({host}, TransferLeaderRequest{node.id()},
                             Outcome::kUnavailable),
                   "does not answer");
  for (const HostId other : world.hosts())
    stage.Demand(stage.ListReports<SelfAccused>(other).empty(),
                 "indirect probes prevent a suspicion");
  world.network().MendAll(world.now());
  stage.AwaitNone("the direct link is used again", absl::Seconds(2),
                  FindFalseView);
  DemandElections(stage, term, 0);
}

void PauseAFollower(Stage& stage) {
  World& world = stage.world();
  const Term term = LeaderOf(stage).consensus().term();
  const HostId leader = FindSoleLeader(world);
  const HostId host = PickFollowingVoter(stage);
  world.Pause(host);
  stage.Await("the paused member is suspected", kDetectionMax, [&] {
    return !stage.ListReports<MemberChanged>(leader).empty();
  });
  stage.Wait(kHandoverMax);
  world.Resume(host);
  stage.AwaitNone("it has refuted the suspicion", absl::Milliseconds(500),
                  FindFalseView);
  stage.ExpectReport<Stalled>(host, "its pause");
  stage.ExpectReport<SelfAccused>(host, "the suspicion");
  stage.Demand(stage.ListReports<LeaderLost>(host).empty() &&
                   stage.ListReports<MemberChanged>(host).empty(),
               "it does not blame the others for its pause");
  DemandService(stage, kOneHeartbeat + Stage::kPrompt);
  DemandElections(stage, term, 0);
}

void FillAVotersDisk(Stage& stage) {
  World& world = stage.world();
  const Node& leader = LeaderOf(stage);
  if (!leader.options().keeps_log) return;
  const HostId host = PickFollowingVoter(stage);
  const uint64_t deaths = leader.FindSurvival().deaths;
  // Late answers make the leader more patient with the link than with the disk.
  for (int round = 0; round < 3; ++round) {
    world.network().Clog(HostAddress(host), leader.options().address);
    stage.Wait(absl::Milliseconds(1300));
    world.network().Unclog(world.now(), HostAddress(host),
                           leader.options().address);
    stage.Wait(kHandoverMax);
  }
  // Rule 27 of engine/consensus/README.md, for saves of under a millisecond.
  constexpr absl::Duration kSaveTimeoutMax = absl::Seconds(2);
  // An earlier episode may have delayed another voter. Its peak lasts for up to
  // 20 s, and ends with the next save.
  if (leader.consensus().leads() &&
      leader.consensus().SavePatience() > kSaveTimeoutMax) {
    stage.Wait(absl::Seconds(30));
  }
  if (!stage.Demand(leader.consensus().leads(), "the leader stays")) return;
  const absl::Duration patience = leader.consensus().SavePatience();
  if (!stage.Demand(patience <= kSaveTimeoutMax,
                    Say("a save is late after ", kSaveTimeoutMax, ", and not ",
                        patience))) {
    return;
  }
  world.FillDisk(host, patience + absl::Seconds(4));
  DemandService(stage, 2 * kOneHeartbeat + Stage::kPrompt);
  stage.Wait(patience + absl::Seconds(1));
  stage.Demand(leader.Diagnose().slow_voters == std::vector{HostName(host)} &&
                   world.node(host)->Diagnose().save_time > patience,
               "the slow disk is shown");
  for (const HostId other : world.hosts())
    stage.Demand(world.node(other)->FindSurvival().deaths == deaths - 1,
                 "all show the lower tolerance");
  const Stage::Call transfer =
      stage.Submit({host}, TransferLeaderRequest{world.node(host)->id()});
  stage.DemandText(
      stage.Expect(transfer, Outcome::kUnavailable, kRequestTimeout), "behind");
  stage.Wait(absl::Seconds(1));
  // A new process forgets how slow the disk was.
  world.Crash(host);
  Rejoin(stage, host);
}

// Saves succeed, so only the voter itself can find that its disk is full.
void LeaveAVoterOnlyItsReserve(Stage& stage) {
  // The leader reviews the voters, and then sends a heartbeat.
  constexpr absl::Duration kReportMax = absl::Seconds(3);
  World& world = stage.world();
  const uint64_t deaths = LeaderOf(stage).FindSurvival().deaths;
  for (const HostId host : {PickFollowingVoter(stage), FindSoleLeader(world)}) {
    world.FillDiskButReserve(host, kReportMax);
    stage.Wait(kReportMax - Stage::kPrompt);
    for (const HostId other : world.hosts()) {
      const Survival shown = world.node(other)->FindSurvival();
      stage.Demand(shown.deaths == deaths - 1 && shown.has_majority &&
                       shown.alive_count() == shown.voters.size(),
                   "all show the lower tolerance, and no voter as dead");
    }
    stage.AwaitNone("all show the former tolerance", kReportMax, FindFalseView);
  }
}

void StartUnderAnotherName(Stage& stage) {
  World& world = stage.world();
  const std::vector<HostId> hosts = stage.ListFollowers();
  const HostId host = hosts[0];
  world.LeaveNow(host, {});
  if (!AwaitExit(stage, host)) return;
  world.WipeDisk(host);
  world.node_options(host).cluster = "other";
  world.Start(host);
  const Caller client = stage.AddClient({.agents = {hosts[1], host}});
  const Taken held = Take(stage, client, {stage.Key(), kEpisodeTtl});
  stage.clients().Inflict(world, client.application, Mishap::kBreak);
  stage.Expect(stage.Submit(client, ReleaseRequest{held.key, held.token()}),
               Outcome::kOk, kHandoverMax);
  stage.Wait(absl::Seconds(2));
  stage.Demand(
      stage.ExpectReport<OtherNameMet>(hosts[1], "the other name").theirs ==
          "other",
      "the report has the name");
  stage.DemandCount("reports of the stranger",
                    stage.ListReports<OtherNameMet>(host).size(), hosts.size(),
                    hosts.size());
  const Node& node = *world.node(host);
  stage.DemandText(node.LocalLock({held.key}, node.now()),
                   "not found its cluster");
  stage.DemandText(node.LocalLocks({}, node.now()), "not found its cluster");
  stage.Demand(node.FindOutage() == Outage() &&
                   node.FindRecovery() == Recovery::kNothingLost &&
                   node.FindSurvival() == Survival() &&
                   node.FindUpgrade().state == UpgradeStatus::State::kUnknown,
               "the stranger shows no cluster");
  stage.DemandCount("messages to the stranger", node.stats().other_name,
                    3 * hosts.size(), 15 * hosts.size());
  world.LeaveNow(host, {});
  AwaitExit(stage, host, Stage::kPrompt);
  world.node_options(host).cluster = kDefaultCluster;
  Rejoin(stage, host);
}

}  // namespace

std::vector<Episode> ListOutageEpisodes() {
  return {{"lost quorum", LoseTheQuorum},
          {"relay", CutALinkToTheLeader},
          {"pause", PauseAFollower},
          {"full disk", FillAVotersDisk},
          {"reserved space", LeaveAVoterOnlyItsReserve},
          {"other name", StartUnderAnotherName}};
}

}  // namespace cachalot::sim
