#include "sim/run/wide_area.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/judge/placement.h"

namespace cachalot::sim {
namespace {

using absl::Milliseconds;
using absl::Seconds;

constexpr std::array<const char*, 3> kTrialZones = {"a", "b", "c"};
constexpr absl::Duration kCalmMinute = absl::Minutes(1);
// Within so long, the timeouts have followed a change.
constexpr absl::Duration kAdaptation = Seconds(15);

}  // namespace

void PlaceApart(World& world, absl::Duration round_trip) {
  if (round_trip == absl::ZeroDuration()) return;
  for (const HostId a : world.hosts()) {
    for (const HostId b : world.hosts()) {
      if (world.node_options(a).zone == world.node_options(b).zone) continue;
      world.network().SetRoundTrip(HostAddress(a), HostAddress(b), round_trip);
    }
  }
}

std::string WideAreaTrial::Options::Describe() const {
  constexpr std::array kNames = {"distance",    "slow disks", "lossy links",
                                 "zone loss",   "cut link",   "far leader",
                                 "slow leader", "leader zone"};
  return absl::StrCat("in the trial \"", kNames.at(std::to_underlying(kind)),
                      "\" of ", absl::FormatDuration(delay),
                      is_variant ? " (variant)" : "");
}

WideAreaTrial::Options WideAreaTrial::Draw(Chance& chance) {
  // The range of Options::delay in milliseconds, for each Kind.
  constexpr std::array<std::pair<int64_t, int64_t>, 8> kDelays = {{{2, 600},
                                                                   {100, 3000},
                                                                   {30, 150},
                                                                   {0, 80000},
                                                                   {0, 0},
                                                                   {60, 400},
                                                                   {90, 200},
                                                                   {2, 300}}};
  const uint64_t kind = chance.Below(kDelays.size());
  const auto [least, most] = kDelays.at(kind);
  return {
      .kind = static_cast<Kind>(kind),
      .delay = Milliseconds(chance.Between(least, most)),
      .machines = chance.Pick(std::vector<uint64_t>{3, 3, 5, 6, 9}),
      .is_variant = chance.Happens(Rate::Percent(50)),
      .learners = chance.Pick(std::vector<uint64_t>{limits::kLearnersMax, 3})};
}

// The zones are filled one after the other, and the first three machines are
// the founders.
std::vector<HostOptions> WideAreaTrial::MakeHosts(const Options& options) {
  std::vector<HostOptions> hosts;
  for (uint64_t i = 0; i < options.machines; ++i) {
    HostOptions& host = hosts.emplace_back();
    host.keeps_disk = host.keeps_memory = true;
    host.save_delay = {Milliseconds(1), Milliseconds(3)};
    NodeOptions& node = host.node;
    node.keeps_log = node.is_agent = true;
    node.id_mark = i + 1;
    node.lease.promise_max = absl::ZeroDuration();
    node.consensus.portions.learners = static_cast<uint32_t>(options.learners);
    node.zone = kTrialZones.at(i * kTrialZones.size() / options.machines);
    if (options.kind == Kind::kLeaderZone)
      node.leader_zone = kTrialZones.back();
    for (const HostId founder : HostRange(3)) {
      node.founders.push_back(HostName(founder));
      if (founder.value() != i + 1) node.seeds.push_back(HostAddress(founder));
    }
  }
  return hosts;
}

WideAreaTrial::WideAreaTrial(const Options& options, Simulation* simulation)
    : options_(options), simulation_(*simulation), world_(simulation->world()) {
  SetRoundTrips(AllHosts(), Milliseconds(2));
  if (options_.kind == Kind::kLeaderZone) PlaceApart(world_, options_.delay);
  if (!options_.is_variant) return;
  if (options_.kind == Kind::kDistance)
    SetRoundTrips(AllHosts(), options_.delay);
  if (options_.kind == Kind::kSlowDisks) SetSaveTimes(options_.delay);
}

void WideAreaTrial::Start(Simulation& /*simulation*/) {
  simulation_.set_subject("a wide-area trial");
  AwaitService(options_.kind == Kind::kSlowDisks
                   ? Seconds(20) + 30 * options_.delay
                   : Seconds(30));
  if (simulation_.has_failed()) return;
  switch (options_.kind) {
    case Kind::kDistance:
      return RunDistance();
    case Kind::kSlowDisks:
      return RunSlowDisks();
    case Kind::kLossyLinks:
      return RunLossyLinks();
    case Kind::kZoneLoss:
      return RunZoneLoss();
    case Kind::kCutLink:
      return RunCutLink();
    case Kind::kFarLeader:
    case Kind::kSlowLeader:
      return RunSlowLeader();
    case Kind::kLeaderZone:
      return RunLeaderZone();
  }
}

// --- The trials -------------------------------------------------------------

void WideAreaTrial::RunDistance() {
  const absl::Duration trip = options_.delay;
  SetRoundTrips(AllHosts(), trip);
  Demand("as the round trips grow", kAdaptation,
         {.gap_max = Seconds(1) + 10 * trip, .terms_max = 3});
  Demand("in a calm minute", kCalmMinute,
         {.gap_max = Milliseconds(400) + 3 * trip});
  CutOff({FindLeader()});
  // A job with a third of its lease used outlasts a failover of six seconds.
  Demand("after the leader is lost", Seconds(12),
         {.gap_max = Milliseconds(1200) + 12 * trip,
          .terms_max = 2,
          .keeps_jobs = trip <= Milliseconds(300)});
  CutOff({});
}

void WideAreaTrial::RunSlowDisks() {
  const absl::Duration save = options_.delay;
  const bool keeps_jobs = save <= Milliseconds(500);
  SetSaveTimes(save);
  Demand("as the disks slow down", kAdaptation,
         {.gap_max = kAdaptation, .terms_max = 1, .keeps_jobs = keeps_jobs});
  Demand("in a calm minute", kCalmMinute,
         {.gap_max = Seconds(1) + 4 * save, .keeps_jobs = keeps_jobs});
  CutOff({FindLeader()});
  Demand("after the leader is lost", Seconds(3) + 12 * save,
         {.gap_max = Seconds(2) + 10 * save,
          .terms_max = 2,
          .keeps_jobs = save <= Milliseconds(400)});
  CutOff({});
}

void WideAreaTrial::RunLossyLinks() {
  const NetworkOptions lossless = world_.network().options();
  NetworkOptions lossy = lossless;
  lossy.loss = lossy.segment_loss = Rate::Percent(5);
  world_.network().set_options(lossy);
  SetRoundTrips(AllHosts(), options_.delay);
  Wait(kAdaptation);
  CutOff(HostsIn(world_.node_options(FindLeader()).zone));
  Wait(kAdaptation);
  AwaitService(Seconds(30));
  Demand("with a bare quorum", kCalmMinute,
         {.gap_max = Seconds(8), .terms_max = 1, .keeps_jobs = false});
  CutOff({});
  world_.network().set_options(lossless);
}

void WideAreaTrial::RunZoneLoss() {
  CutOff(HostsIn(kTrialZones.front()));
  Wait(options_.delay);
  for (const std::string zone : kTrialZones) {
    CutOff({});
    AwaitService(Seconds(30));
    if (simulation_.has_failed()) return;
    const Survival survival = world_.node(FindLeader())->FindSurvival();
    if (survival.zones.size() != kTrialZones.size())
      simulation_.Complain("does not know all zones", FindLeader());
    for (const Survival::Zone& each : survival.zones) {
      if (!each.is_loss_tolerated)
        simulation_.Complain("does not tolerate the loss of zone " + each.name,
                             FindLeader());
    }
    CutOff(HostsIn(zone));
    Demand("without zone " + zone, Seconds(8),
           {.gap_max = Seconds(2), .terms_max = 2});
  }
  CutOff({});
}

void WideAreaTrial::RunCutLink() {
  const HostId leader = FindLeader();
  const HostId member(leader.value() == options_.machines ? 1
                                                          : options_.machines);
  const auto demand_relay = [&](bool is_wanted) {
    const bool is_relayed = !world_.node(member)->Diagnose().relay.empty();
    if (is_relayed != is_wanted)
      simulation_.Complain(is_relayed ? "reports a relay" : "reports no relay",
                           member);
  };
  world_.network().Cut(HostAddress(member), HostAddress(leader));
  if (!options_.is_variant)
    world_.network().Cut(HostAddress(leader), HostAddress(member));
  Demand("while a link is cut", Seconds(25), {.gap_max = Seconds(2)});
  demand_relay(true);
  world_.network().MendAll(world_.now());
  Demand("after the link is mended", Seconds(8), {.gap_max = Seconds(1)});
  demand_relay(false);
}

void WideAreaTrial::RunSlowLeader() {
  // The leader may have got its place by a handover just now.
  Wait(Seconds(8));
  const HostId slow = FindLeader();
  if (options_.kind == Kind::kFarLeader) {
    SetRoundTrips({slow}, options_.delay);
  } else {
    world_.SlowDown(slow, {options_.delay / 3, options_.delay});
  }
  // A round trip above the election timeout deposes the leader before anything
  // is measured, and it may win and lose again. Each such term takes two round
  // trips, so four fit into the longest gap. The fifth is the handover.
  const bool is_deposed =
      options_.kind == Kind::kFarLeader &&
      options_.delay > world_.node_options(slow).consensus.election_timeout;
  const auto demand_service = [&] {
    Demand("while the leader is slow", kAdaptation,
           {.gap_max = Seconds(1) + 8 * options_.delay,
            .terms_max = is_deposed ? 5U : 2U});
  };
  demand_service();
  // One ping in three meets the last 20 ms of a stall of 30 to 90 ms, and a
  // voter reports a slow leader after two other pings in five. Each ping halves
  // the chance that it has not: 10^-3 in time for the first period, and 10^-8
  // for the second. Slow links involve no chance.
  if (options_.kind == Kind::kSlowLeader && FindLeader() == slow)
    demand_service();
  if (FindLeader() == slow)
    simulation_.Complain("is slow and still leads", slow);
  Demand("after the leader has yielded", kCalmMinute,
         {.gap_max = Milliseconds(400) + 4 * options_.delay});
  world_.SpeedUp(slow);
}

void WideAreaTrial::RunLeaderZone() {
  const std::set<HostId> zone = HostsIn(kTrialZones.back());
  const auto describe = [&] {
    return zone.contains(FindLeader()) ? "" : "the leader is outside its zone";
  };
  ProbeUntil(kAdaptation, describe);
  CutOff(zone);
  Demand("without the leader zone", kAdaptation,
         {.gap_max = Milliseconds(1200) + 12 * options_.delay, .terms_max = 2});
  CutOff({});
  ProbeUntil(Seconds(30), describe);
  AwaitService(Seconds(30));
  Demand("in a calm minute", kCalmMinute,
         {.gap_max = Milliseconds(400) + 3 * options_.delay});
}

// --- Waiting and judging ----------------------------------------------------

void WideAreaTrial::Wait(absl::Duration time) {
  const RealInstant end = world_.now() + time;
  while (world_.now() < end && !simulation_.has_failed()) {
    probes_.Advance(world_);
    simulation_.Wait(Probes::Interval());
  }
}

void WideAreaTrial::ProbeUntil(absl::Duration time,
                               absl::FunctionRef<std::string()> describe) {
  simulation_.AwaitNone("the cluster settles", {time, Probes::Interval()}, [&] {
    std::string wrong = describe();
    if (!wrong.empty()) probes_.Advance(world_);
    return wrong;
  });
}

// Until each machine is served and, if none is cut off, the votes are placed
// and all voters answer.
void WideAreaTrial::AwaitService(absl::Duration time) {
  Wait(Probes::Interval());
  probes_.Reset(world_);
  ProbeUntil(time, [this]() -> std::string {
    for (const HostId host : world_.hosts()) {
      if (cut_off_.contains(host)) continue;
      if (probes_.Find(world_, host).grants == 0)
        return HostName(host) + " has no grant";
      if (options_.kind == Kind::kSlowDisks || probes_.HasJob(host)) continue;
      if (probes_.Find(world_, host).has_lost_job) probes_.Reset(world_);
      return HostName(host) + " has no job";
    }
    if (!cut_off_.empty()) return "";
    const Node& leader = *world_.node(FindLeader());
    const Survival survival = leader.FindSurvival();
    if (survival.alive_count() < survival.voters.size())
      return "a voter does not answer";
    return FindMisplacedVote(
        world_, simulation_.judge().configuration(leader.identity().cluster));
  });
}

void WideAreaTrial::Demand(absl::string_view when, absl::Duration time,
                           const Demands& demands) {
  if (simulation_.has_failed()) return;
  const uint64_t term = FindTerm();
  probes_.Reset(world_);
  Wait(time);
  if (const uint64_t terms = FindTerm() - term; terms > demands.terms_max) {
    simulation_.Complain(absl::StrCat(terms, " terms began ", when),
                         FindLeader());
  }
  for (const HostId host : world_.hosts()) {
    if (cut_off_.contains(host)) continue;
    const Probes::Service service = probes_.Find(world_, host);
    if (service.longest_gap > demands.gap_max || service.grants == 0) {
      simulation_.Complain(
          absl::StrCat("no grant for ",
                       absl::FormatDuration(service.longest_gap), " ", when),
          host);
    }
    if (service.has_lost_job && demands.keeps_jobs)
      simulation_.Complain(absl::StrCat("a job lost its lock ", when), host);
  }
}

// --- The world --------------------------------------------------------------

void WideAreaTrial::SetRoundTrips(const std::set<HostId>& hosts,
                                  absl::Duration trip) {
  for (const HostId host : hosts) {
    for (const HostId other : world_.hosts()) {
      world_.network().SetRoundTrip(HostAddress(host), HostAddress(other),
                                    trip);
    }
  }
}

void WideAreaTrial::SetSaveTimes(absl::Duration time) {
  for (const HostId host : world_.hosts())
    world_.SlowDisk(host, {time - time / 10, time});
}

void WideAreaTrial::CutOff(std::set<HostId> hosts) {
  cut_off_ = std::move(hosts);
  absl::btree_set<Address> side;
  std::string names;
  for (const HostId host : cut_off_) {
    side.insert(HostAddress(host));
    absl::StrAppend(&names, " ", HostName(host));
  }
  world_.NoteIntervention(names.empty() ? "nobody is cut off"
                                        : "cut off:" + names);
  world_.network().Partition(world_.now(), std::move(side));
}

std::set<HostId> WideAreaTrial::AllHosts() const {
  std::set<HostId> hosts;
  for (const HostId host : world_.hosts()) hosts.insert(host);
  return hosts;
}

std::set<HostId> WideAreaTrial::HostsIn(const std::string& zone) const {
  std::set<HostId> hosts = AllHosts();
  std::erase_if(hosts, [&](HostId host) {
    return world_.node_options(host).zone != zone;
  });
  return hosts;
}

// Of the highest term; the first machine if none leads.
HostId WideAreaTrial::FindLeader() const {
  std::pair<Term, HostId> leader(Term(), HostId(1));
  for (const HostId host : world_.hosts()) {
    const Consensus& consensus = world_.node(host)->consensus();
    if (consensus.leads()) leader = std::max(leader, {consensus.term(), host});
  }
  return leader.second;
}

uint64_t WideAreaTrial::FindTerm() const {
  Term term;
  for (const HostId host : world_.hosts())
    term = std::max(term, world_.node(host)->consensus().term());
  return term.value();
}

}  // namespace cachalot::sim
