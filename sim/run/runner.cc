#include "sim/run/runner.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/client/client.h"
#include "engine/consensus/consensus.h"
#include "engine/consensus/quorum.h"
#include "engine/node/node.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "engine/types/saved_state.h"
#include "sim/agents/client_world.h"
#include "sim/agents/drill.h"
#include "sim/agents/random_users.h"
#include "sim/calm/calm_trial.h"
#include "sim/checkers/checkers.h"
#include "sim/clients/job_client.h"
#include "sim/clients/relay.h"
#include "sim/clients/value_ledger.h"
#include "sim/clients/workload.h"
#include "sim/jobs/job_trial.h"
#include "sim/judge/exact_leases.h"
#include "sim/judge/lineage.h"
#include "sim/judge/placement.h"
#include "sim/judge/refusal_causes.h"
#include "sim/judge/true_reports.h"
#include "sim/run/ambush.h"
#include "sim/run/damaged_copies.h"
#include "sim/run/disasters.h"
#include "sim/run/excuse.h"
#include "sim/run/nemesis.h"
#include "sim/run/operator.h"
#include "sim/run/wide_area.h"
#include "sim/world/chance.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

// How long each node waits for the lock in the healed world.
constexpr absl::Duration FinalLockWait() { return absl::Seconds(10); }

// A run with fewer grants is vacuous. Must exceed the grants of the healed
// world alone, in which each machine gets one lock.
constexpr uint64_t kGrantsMin = 10;

// In a healed world a machine must leave within this time plus some elections.
// Far less than leave_timeout: no leaver may need to wait for a timeout.
constexpr absl::Duration LeavingMax() { return absl::Milliseconds(700); }
constexpr int kElectionsWhileLeaving = 2;
constexpr int kRoundsOfLeaving = 3;

// Longer than a pause, a stall and the timeout of a request.
constexpr absl::Duration CleanUpMax() { return absl::Seconds(20); }

// How often an administrator looks whether the cluster is lost.
constexpr absl::Duration RecoveryInterval() { return absl::Milliseconds(500); }

class Runner {
 public:
  Runner(const Plan& plan, ChoiceSource* choices, const RunOptions& options)
      : plan_(plan),
        choices_(choices),
        world_(plan.world, choices, options.trace),
        judge_(plan.judge),
        workload_(plan.workload, choices),
        clients_(plan.agents, choices, &judge_, &workload_),
        users_(plan.users, choices, &world_, &judge_, &clients_, &workload_),
        nemesis_(plan.nemesis, choices, RealInstant() + plan.quiet),
        lineage_(&judge_, plan.judge.clocks_in_bound),
        causes_(&judge_),
        leases_(&judge_),
        reports_(&judge_),
        jobs_(choices, &judge_),
        ledger_(&judge_),
        operator_(plan, choices, &world_, &judge_, &jobs_,
                  [this](absl::Duration time) { Wait(time); }) {
    world_.AddWatcher(&judge_);
    world_.AddWatcher(&lineage_);
    world_.AddWatcher(&causes_);
    world_.AddWatcher(&leases_);
    world_.AddWatcher(&reports_);
    world_.AddWatcher(&jobs_);
    world_.AddWatcher(&ledger_);
    world_.AddWatcher(&workload_);
    world_.AddWatcher(&clients_);
    if (plan.nemesis.ambushes != Rate::Never()) world_.AddWatcher(&ambush_);
    for (Watcher* watcher : options.watchers) {
      world_.AddWatcher(watcher, /*listens=*/true);
    }
  }

  RunResult Run();

 private:
  void StartHosts();
  bool IsLatecomer(HostId host) const;
  void CountNameConflicts(FaultCounts* faults) const;
  void CountPortions(FaultCounts* faults) const;
  // Runs until `end` or the first violation.
  void RunUntil(RealInstant end, bool with_nemesis);
  void Hear(const Notice& notice);
  void JudgeClients(const Complaint& complaint);

  void Heal();
  std::string DemandRecovery();
  void StartAll();
  void Wait(absl::Duration time) {
    RunUntil(world_.now() + time, /*with_nemesis=*/false);
  }
  bool AwaitProgress();
  void ComplainOfStall();
  void DemandCalm();
  void RestoreRaisedTokens();
  void DemandProgress();
  bool TakesPortableGrants(HostId host) const;
  void DemandCleanUp();
  void RunDrill();
  void DemandMoves();
  void RunRelay(size_t members);
  void KillForGood(HostId host);
  bool CanLose(HostId host) const;
  bool LockEverywhere();
  bool HasConverged();
  std::string DescribeProgress() const;
  std::pair<LogIndex, LogIndex> FindLogLengths() const;
  void LeaveInTheEnd();
  void KickTheDead();
  void LeaveTogether(const std::vector<HostId>& leavers, Chance& chance);
  void AwaitLogs();
  bool SendsLittle() const {
    return plan_.hosts[0].node.consensus.portions != Portions() ||
           plan_.world.network.bytes_per_second != 0;
  }

  const Plan& plan_;
  ChoiceSource* choices_;
  World world_;
  Judge judge_;
  Workload workload_;
  ClientWorld clients_;
  RandomUsers users_;
  Nemesis nemesis_;
  Ambush ambush_{&nemesis_};
  Lineage lineage_;
  RefusalCauses causes_;
  ExactLeases leases_;
  TrueReports reports_;
  JobClient jobs_;
  ValueLedger ledger_;
  Operator operator_;
  std::optional<WideAreaTrial> trial_;
  std::optional<Stage> stage_;  // of a calm trial
  std::optional<Relay> relay_;  // in the healed world
  std::set<HostId> gone_;       // left or were killed, for good
  // In the healed world: the open acquire of each machine, and the machines
  // that have held the lock.
  std::map<HostId, RequestId> final_requests_;
  std::set<HostId> final_holders_;
  // What was committed at the last call of HasConverged().
  std::map<ClusterId, LogIndex> committed_before_;
};

RunResult Runner::Run() {
  StartHosts();
  const auto wait = [this](absl::Duration time) { Wait(time); };
  if (trial_.has_value()) trial_->Run();
  if (plan_.calm.has_value()) {
    world_.AddWatcher(&stage_.emplace(world_, judge_, clients_,
                                      Chance(choices_, "calm"), wait));
    RunCalmTrial(*plan_.calm, *stage_);
  }
  if (plan_.has_job_trial)
    JobTrial(world_, judge_, clients_, choices_, wait).Run();
  if (plan_.mistakes.has_value()) {
    MistakeTrial(*plan_.mistakes, choices_,
                 {world_, judge_, ledger_, operator_, wait,
                  [this] { DemandProgress(); }})
        .Run();
  }
  Chance writers(choices_, "ledger");
  const RealInstant healed = RealInstant() + plan_.quiet + plan_.harm;
  while (judge_.violations().empty() && world_.now() < healed) {
    RunUntil(std::min(healed, world_.now() + RecoveryInterval()),
             /*with_nemesis=*/true);
    operator_.OrderRecovery(gone_);
    operator_.ActAtRandom();
    JudgeClients(CheckDamagedCopies(world_));
    if (plan_.has_jobs) jobs_.Begin(world_);
    if (plan_.stores_values && writers.Happens(Rate::Percent(40))) {
      const HostId host(1 + writers.Below(world_.host_count()));
      if (world_.node(host) != nullptr) ledger_.Store(world_, host);
    }
  }
  RunResult result;
  if (judge_.violations().empty()) result.excuse = DemandRecovery();
  if (judge_.violations().empty() && result.excuse.empty()) {
    DemandCleanUp();
    DemandMoves();
    if (plan_.has_drill) RunDrill();
    if (plan_.stays_calm) DemandCalm();
    if (plan_.rebuilds) RestoreRaisedTokens();
    if (plan_.victim && CanLose(*plan_.victim)) {
      KillForGood(*plan_.victim);
    }
    if (plan_.ends_by_leaving) LeaveInTheEnd();
  }
  clients_.Finish(world_);
  if (judge_.violations().empty()) JudgeClients(workload_.Check());
  result.seed = plan_.seed;
  if (!judge_.violations().empty()) {
    result.violation = judge_.violations().front();
  }
  result.steps = world_.steps();
  result.simulated = world_.now() - RealInstant();
  result.hash = world_.hash();
  result.grants = judge_.grants();
  result.uses = clients_.uses();
  result.portable = judge_.counters().portable;
  if (result.grants < kGrantsMin) {
    result.vacuity =
        absl::StrCat("only ", result.grants,
                     result.grants == 1 ? " lock was" : " locks were",
                     " granted, of at least ", kGrantsMin);
  }
  result.history = workload_.TakeHistory();
  result.resources = workload_.resources();
  for (const ClusterId cluster : judge_.clusters()) {
    result.committed += judge_.committed(cluster).value();
  }
  result.network = world_.network().counters();
  result.faults = world_.fault_counts();
  result.faults.Add(world_.network().fault_counts());
  CountNameConflicts(&result.faults);
  CountPortions(&result.faults);
  if (choices_->records()) result.choices = choices_->TakeLog();
  return result;
}

void Runner::StartHosts() {
  for (const HostOptions& options : plan_.hosts) world_.AddHost(options);
  nemesis_.Prepare(world_);
  PlaceApart(world_, plan_.zone_round_trip);
  if (plan_.trial.has_value()) {
    trial_.emplace(*plan_.trial, &world_, &judge_,
                   [this](absl::Duration time) { Wait(time); });
  }
  for (const HostId host : world_.hosts()) {
    if (!IsLatecomer(host)) world_.Start(host);
  }
}

bool Runner::IsLatecomer(HostId host) const {
  return std::find(plan_.latecomers.begin(), plan_.latecomers.end(), host) !=
         plan_.latecomers.end();
}

// A name conflict counts as observed if the machine is a member.
void Runner::CountNameConflicts(FaultCounts* faults) const {
  for (const HostId host : world_.hosts()) {
    const HostOptions& options =
        plan_.hosts[static_cast<size_t>(host.value() - 1)];
    if (options.node.name.empty()) continue;
    faults->AddAttempted(Fault::kNameConflict);
    const Node* node = world_.node(host);
    if (node == nullptr) continue;
    faults->AddApplied(Fault::kNameConflict);
    if (!node->identity().cluster.IsNone()) {
      faults->AddObserved(Fault::kNameConflict);
    }
  }
}

// They count as observed if a node was refused for now, or had to ask for more
// of a snapshot.
void Runner::CountPortions(FaultCounts* faults) const {
  if (plan_.hosts[0].node.consensus.portions == Portions()) return;
  faults->AddAttempted(Fault::kPortions);
  faults->AddApplied(Fault::kPortions);
  const JudgeCounters& counters = judge_.counters();
  if (counters.refusals + counters.snapshot_parts > 0) {
    faults->AddObserved(Fault::kPortions);
  }
}

void Runner::StartAll() {
  for (const HostId host : world_.hosts()) {
    if (!gone_.contains(host) && world_.node(host) == nullptr) {
      final_requests_.erase(host);  // it has ended with its process
      world_.Start(host);
    }
  }
}

void Runner::RunUntil(RealInstant end, bool with_nemesis) {
  while (judge_.violations().empty()) {
    const RealInstant world_due = world_.NextDue();
    const RealInstant client_due = workload_.NextDue();
    const RealInstant fault_due =
        with_nemesis ? nemesis_.NextDue() : RealInstant::Never();
    const RealInstant agents_due = clients_.NextDue();
    const RealInstant due = std::min(
        {world_due, client_due, agents_due, users_.NextDue(), fault_due});
    if (due > end) break;
    if (world_due == due) {
      world_.RunNext();
      for (const Notice& notice : world_.TakeNotices()) Hear(notice);
      continue;
    }
    world_.PassTime(std::max(due, world_.now()));
    if (client_due == due) {
      workload_.RunNext(world_);
      JudgeClients(workload_.complaint());
    } else if (agents_due == due) {
      clients_.RunNext(world_);
    } else if (users_.NextDue() == due) {
      users_.RunNext(world_);
    } else {
      nemesis_.RunNext(world_);
    }
  }
  if (judge_.violations().empty()) {
    world_.PassTime(std::min(end, world_.NextDue()));
  }
}

void Runner::JudgeClients(const Complaint& complaint) {
  if (!complaint.has_value()) return;
  judge_.Complain(world_, HostId(1), *complaint);
}

void Runner::Hear(const Notice& notice) {
  jobs_.Hear(world_, notice);
  ledger_.Hear(world_, notice);
  if (trial_.has_value()) trial_->Hear(notice);
  if (stage_.has_value()) stage_->Hear(notice);
  if (relay_.has_value()) relay_->Hear(world_, notice);
  if (std::holds_alternative<LeaveCompleted>(notice.what)) {
    final_requests_.erase(notice.host);
  }
  const auto* answer = std::get_if<AnswerRequest>(&notice.what);
  if (answer == nullptr) return;
  const auto found = final_requests_.find(notice.host);
  if (found == final_requests_.end()) return;
  if (found->second != answer->request) return;
  final_requests_.erase(found);
  if (answer->answer.outcome != Outcome::kOk) return;
  final_holders_.insert(notice.host);
  world_.Submit(notice.host, ReleaseRequest{"the-last", answer->answer.token});
}

// --- The healed world --------------------------------------------------------

void Runner::Heal() {
  world_.NoteIntervention("everything is healed");
  nemesis_.UndoAll(world_);
  StartAll();
  NetworkOptions network = world_.network().options();
  network.delay = {absl::Microseconds(100), absl::Milliseconds(2)};
  network.loss = Rate::Never();
  network.duplication = Rate::Never();
  network.corruption = Rate::Never();
  network.frame_corruption = Rate::Never();
  network.reset = Rate::Never();
  world_.network().set_options(network);
  world_.network().ClearRoundTrips();
  world_.StopStaleTurns();
  for (const HostId host : world_.hosts()) {
    world_.SlowDisk(host, {absl::ZeroDuration(), absl::Milliseconds(1)});
  }
  workload_.Stop();
  users_.Stop();
  jobs_.Stop(world_);
  clients_.Heal();
}

// Progress comes first. Returns an excuse only if there is none.
std::string Runner::DemandRecovery() {
  Heal();
  Wait(absl::Seconds(2));
  if (AwaitProgress() || !judge_.violations().empty()) return "";
  if (operator_.RepeatInterruptedBootstrap()) {
    StartAll();
    DemandProgress();
    return "";
  }
  std::string excuse = FindExcuse(plan_, world_, judge_);
  if (operator_.CanRecover() || plan_.recovers_by_itself ||
      (excuse.empty() && !operator_.HasEndedCluster())) {
    ComplainOfStall();
    return "";
  }
  if (excuse.empty()) world_.fault_counts().AddAll(Fault::kEndedCluster);
  operator_.Rebuild(/*restores=*/false);
  DemandProgress();
  return excuse;
}

bool Runner::AwaitProgress() {
  final_requests_.clear();
  final_holders_.clear();
  const RealInstant deadline = world_.now() + plan_.recovery;
  while (judge_.violations().empty() && world_.now() < deadline) {
    if (LockEverywhere() && HasConverged()) return true;
    operator_.JoinNewcomers();
    operator_.ResolveSplits();
    operator_.OrderRecovery(gone_);
    Wait(absl::Milliseconds(200));
    StartAll();  // including those that left before the world was healed
  }
  return false;
}

void Runner::DemandProgress() {
  if (!AwaitProgress() && judge_.violations().empty()) ComplainOfStall();
}

void Runner::ComplainOfStall() {
  judge_.Complain(
      world_, HostId(1),
      absl::StrCat("no progress within ", absl::FormatDuration(plan_.recovery),
                   " of a healed world: ", DescribeProgress()));
}

// Each machine takes a lock of its own, and keeps it for longer than a session.
void Runner::DemandCalm() {
  if (SendsLittle()) return;
  // What the faults have begun ends first.
  Wait(absl::Seconds(5));
  DemandProgress();
  if (!judge_.violations().empty()) return;
  causes_.set_calm(true);
  const absl::Duration time =
      plan_.hosts[0].node.lease.session_ttl + absl::Seconds(1);
  for (const HostId host : world_.hosts()) {
    world_.Submit(host,
                  AcquireRequest{.key = absl::StrCat("calm/", HostName(host)),
                                 .ttl = 3 * time,
                                 .wait = time});
  }
  Wait(time);
  causes_.set_calm(false);
}

// Tokens that are far ahead of the clock rise, too, however often a backup of
// them is restored.
void Runner::RestoreRaisedTokens() {
  Chance chance(choices_, "raise");
  if (!chance.Happens(Rate::Percent(30)) || !judge_.violations().empty())
    return;
  const HostId host(1 + chance.Below(world_.host_count()));
  operator_.RaiseTokens(host,
                        chance.Between(absl::Minutes(5), absl::Hours(10)));
  DemandProgress();
  Wait(plan_.hosts[0].node.lease.request_timeout);
  if (!judge_.violations().empty()) return;
  operator_.SaveBackup(host);
  for (int round = 0; round < 2 && judge_.violations().empty(); ++round) {
    operator_.Rebuild(/*restores=*/true);
    DemandProgress();
  }
}

bool Runner::TakesPortableGrants(HostId host) const {
  const Node* const node = world_.node(host);
  if (!plan_.agents.has_agents || !judge_.violations().empty() ||
      node == nullptr || world_.IsOld(host) ||
      node->identity().cluster.IsNone()) {
    return false;
  }
  return (judge_.configuration(node->identity().cluster).features &
          kFeaturePortableGrants) != 0;
}

// No application waits for an answer, and no lock is held against its will.
void Runner::DemandCleanUp() {
  const RealInstant began = world_.now();
  for (const bool with_late_copies : {false, true}) {
    const RealInstant deadline =
        began + CleanUpMax() +
        (with_late_copies ? limits::ValidityMax() : absl::ZeroDuration());
    while (judge_.violations().empty()) {
      const std::string left =
          users_.has_answers() ? clients_.FindLeftover(world_, with_late_copies)
                               : "a request has no answer";
      if (left.empty()) break;
      if (world_.now() >= deadline) JudgeClients("in a healed world, " + left);
      Wait(absl::Milliseconds(500));
      StartAll();
    }
  }
}

void Runner::RunDrill() {
  std::vector<HostId> hosts;
  for (const HostId host : world_.hosts()) {
    if (!TakesPortableGrants(host)) return;
    const ClusterId cluster = world_.node(host)->identity().cluster;
    if ((judge_.configuration(cluster).features & kFeatureCustody) == 0) return;
    hosts.push_back(host);
  }
  if (SendsLittle() || !plan_.judge.clocks_in_bound) return;
  // What the faults have begun ends first.
  Wait(absl::Seconds(5));
  DemandProgress();
  if (!judge_.violations().empty()) return;
  Chance chance(choices_, "drill");
  chance.Shuffle(hosts);
  const Delay& scheduling = plan_.world.scheduling;
  const absl::Duration hop =
      plan_.world.network.distance_max +
      (scheduling.tail == Rate::Never() ? scheduling.max : scheduling.tail_max);
  const Complaint complaint = Drill(&world_, &judge_, &clients_, hosts, chance,
                                    [this](absl::Duration time) { Wait(time); })
                                  .Run(hop);
  if (judge_.violations().empty()) JudgeClients(complaint);
  DemandCleanUp();
}

// Once the feature is enabled, a portable grant must move through all members
// that have it.
void Runner::DemandMoves() {
  std::vector<HostId> members;
  for (const HostId host : world_.hosts()) {
    if (TakesPortableGrants(host)) members.push_back(host);
  }
  if (members.empty()) return;
  relay_.emplace(members);
  RunRelay(members.size());
  if (judge_.violations().empty()) DemandProgress();
}

// Until the grant has been at so many members.
void Runner::RunRelay(size_t members) {
  const RealInstant deadline = world_.now() + plan_.recovery;
  while (judge_.violations().empty() && relay_.has_value() &&
         relay_->visited() < members) {
    if (world_.now() >= deadline) {
      judge_.Complain(world_, relay_->next(),
                      absl::StrCat("no portable grant has moved here in a "
                                   "healed world: ",
                                   DescribeProgress()));
    }
    relay_->Advance(world_);
    RunUntil(world_.now() + absl::Milliseconds(100), /*with_nemesis=*/false);
    StartAll();
  }
  if (relay_.has_value() && relay_->is_done()) relay_.reset();
}

// The others must remove it: as a member, as a voter and as a holder.
void Runner::KillForGood(HostId host) {
  world_.NoteIntervention(absl::StrCat(HostName(host), " is dead for good"));
  world_.Crash(host);
  gone_.insert(host);
  DemandProgress();
}

// Whether the cluster keeps a majority without this machine. Voters that died
// before may still be in the configuration.
bool Runner::CanLose(HostId host) const {
  if (!judge_.violations().empty() || world_.node(host) == nullptr) {
    return false;
  }
  std::set<NodeId> others;
  for (const HostId other : world_.hosts()) {
    if (other != host && world_.node(other) != nullptr)
      others.insert(world_.node(other)->id());
  }
  const std::vector<Configuration> binding =
      judge_.FindBindingVoters(world_.node(host)->identity().cluster);
  return std::all_of(
      binding.begin(), binding.end(), [&](const Configuration& voters) {
        return HasQuorum(voters,
                         [&](NodeId id) { return others.contains(id); });
      });
}

// Machines leave a healed cluster, one or several at a time, and the others
// must make progress each time. Finally the last ones leave together.
void Runner::LeaveInTheEnd() {
  // The members then leave without asking their agents.
  while (clients_.HasPromises(world_) && judge_.violations().empty()) {
    Wait(absl::Milliseconds(200));
  }
  Chance chance(choices_, "departure");
  std::vector<HostId> members;
  for (const HostId host : world_.hosts()) {
    if (world_.node(host) != nullptr) members.push_back(host);
  }
  chance.Shuffle(members);
  for (int round = 0; round < kRoundsOfLeaving && members.size() > 1; ++round) {
    const bool several = chance.Happens(Rate::Percent(30));
    const uint64_t count = several ? 1 + chance.Below(members.size() - 1) : 1;
    const auto first = members.end() - static_cast<ptrdiff_t>(count);
    // A portable grant outlives a leaver, and moves to a member that stays.
    if (TakesPortableGrants(*first) && TakesPortableGrants(members.front())) {
      relay_.emplace(std::vector{*first, members.front()});
    }
    RunRelay(1);
    LeaveTogether({first, members.end()}, chance);
    RunRelay(2);
    members.erase(first, members.end());
    DemandProgress();
  }
  KickTheDead();
  LeaveTogether(members, chance);
}

// The last members do not leave while a failed one may return with its log.
void Runner::KickTheDead() {
  if (!plan_.victim.has_value() || !gone_.contains(*plan_.victim)) return;
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node == nullptr) continue;
    for (const MemberInfo& member : node->Members()) {
      if (member.state != MemberState::kFailed ||
          member.address != HostAddress(*plan_.victim))
        continue;
      world_.Submit(host, KickRequest{member.id});
    }
  }
  Wait(absl::Seconds(2));
}

// The world is healed, so no leaver may need to wait for a timeout.
void Runner::LeaveTogether(const std::vector<HostId>& leavers, Chance& chance) {
  // A save that has met a full disk waits as long as it would have without the
  // healing.
  for (const HostId host : world_.hosts()) {
    const RealInstant has_room = world_.disk(host).full_until();
    if (has_room > world_.now()) RunUntil(has_room, /*with_nemesis=*/false);
  }
  AwaitLogs();
  if (!judge_.violations().empty()) return;
  const absl::Duration spread = chance.Happens(Rate::Percent(50))
                                    ? absl::Milliseconds(100)
                                    : absl::ZeroDuration();
  for (const HostId leaver : leavers) {
    RunUntil(world_.now() + chance.Between(absl::ZeroDuration(), spread),
             /*with_nemesis=*/false);
    gone_.insert(leaver);
    // No application is left for its agent to wait for.
    if (world_.node(leaver) != nullptr) world_.LeaveNow(leaver, {});
  }
  // A new voter may need a round trip for each entry of the log. As long as the
  // shortest log still grows towards the longest, nobody waits for nothing.
  const bool sends_little = SendsLittle();
  const LogIndex longest = FindLogLengths().second;
  LogIndex shortest;
  const absl::Duration bound =
      kElectionsWhileLeaving * plan_.hosts[0].node.consensus.election_timeout +
      LeavingMax() * (sends_little ? 5 : 1);
  RealInstant deadline = world_.now() + bound;
  const auto runs = [this](HostId host) {
    return world_.node(host) != nullptr;
  };
  while (world_.now() < deadline &&
         std::any_of(leavers.begin(), leavers.end(), runs)) {
    RunUntil(std::min(deadline, world_.now() + absl::Milliseconds(20)),
             /*with_nemesis=*/false);
    if (!judge_.violations().empty()) return;
    const LogIndex now_shortest = std::min(FindLogLengths().first, longest);
    if (sends_little && now_shortest > shortest) {
      shortest = now_shortest;
      deadline = world_.now() + bound;
      // A member rightly stays if its successor needs longer than leave_timeout
      // for the log. The operator then repeats the command.
      for (const HostId leaver : leavers) {
        if (runs(leaver) && world_.node(leaver)->client().has_session())
          world_.LeaveNow(leaver, {});
      }
    }
  }
  for (const HostId leaver : leavers) {
    if (world_.node(leaver) == nullptr) continue;
    judge_.Complain(
        world_, leaver,
        absl::StrCat("has not left a healed world within ",
                     absl::FormatDuration(bound), ": ", DescribeProgress()));
  }
}

// Where little is sent at a time, or links are slow, who lags far behind gets
// the log in more time than a leaver has. Nobody waits once the shortest log
// grows no more.
void Runner::AwaitLogs() {
  if (!SendsLittle()) return;
  const LogIndex longest = FindLogLengths().second;
  LogIndex before;
  for (LogIndex shortest = FindLogLengths().first;
       before < shortest && shortest < longest && judge_.violations().empty();
       shortest = FindLogLengths().first) {
    before = shortest;
    RunUntil(world_.now() + absl::Seconds(2), /*with_nemesis=*/false);
  }
}

// The last entries of the shortest and of the longest log.
std::pair<LogIndex, LogIndex> Runner::FindLogLengths() const {
  std::pair<LogIndex, LogIndex> lengths(LogIndex(UINT64_MAX), LogIndex());
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node == nullptr) continue;
    const LogIndex last = node->consensus().last_index();
    lengths = {std::min(lengths.first, last), std::max(lengths.second, last)};
  }
  return lengths;
}

// Each machine asks for one lock, holds it and releases it. True once all have
// held it.
bool Runner::LockEverywhere() {
  for (const HostId host : world_.hosts()) {
    if (final_holders_.contains(host) || world_.node(host) == nullptr) continue;
    const auto asked = final_requests_.find(host);
    if (asked != final_requests_.end()) continue;
    AcquireRequest request;
    request.key = "the-last";
    request.ttl = absl::Seconds(5);
    request.wait = FinalLockWait();
    final_requests_[host] = world_.Submit(host, std::move(request));
  }
  return final_holders_.size() == world_.host_count() - gone_.size();
}

// True if all are in one cluster and know each other, every voter has applied
// all committed entries, and no session of a missing machine is in the table.
// Followers learn a little later what is committed, and where keep-alives
// follow each other quickly there is always something: so they need only have
// what was committed at the last call.
bool Runner::HasConverged() {
  ClusterId cluster;
  for (const HostId host : world_.hosts()) {
    const Node* node = world_.node(host);
    if (node != nullptr) cluster = node->identity().cluster;
  }
  if (cluster.IsNone()) return false;
  const LogIndex now = judge_.committed(cluster);
  LogIndex& before = committed_before_.emplace(cluster, now).first->second;
  const LogIndex committed = std::exchange(before, now);
  for (const HostId host : world_.hosts()) {
    if (gone_.contains(host)) continue;
    const Node* node = world_.node(host);
    if (node == nullptr) return false;
    if (node->identity().cluster != cluster || node->is_leaving() ||
        clients_.IsLeaving(host)) {
      return false;
    }
    const bool can_restore =
        (judge_.configuration(cluster).features & kFeatureRecovery) != 0 &&
        node->has_table_copy();
    if (node->has_pending_values() && can_restore) return false;
    if (!judge_.configuration(cluster).Contains(node->id())) continue;
    if (node->consensus().applied() < committed) return false;
  }
  return FindMisplacedVote(world_, judge_.configuration(cluster)).empty() &&
         judge_.Unsettled(world_).empty();
}

std::string Runner::DescribeProgress() const {
  std::string text;
  for (const HostId host : world_.hosts()) {
    const Node* node = world_.node(host);
    absl::StrAppend(&text, text.empty() ? "" : "; ", HostName(host), " ");
    if (node == nullptr) {
      absl::StrAppend(&text, gone_.contains(host) ? "is gone" : "does not run");
      continue;
    }
    const Consensus& consensus = node->consensus();
    absl::StrAppend(&text, RoleName(consensus.role()), " in term ",
                    consensus.term().value(), ", applied ",
                    consensus.applied().value(), " of ",
                    consensus.last_index().value(),
                    node->identity().cluster.IsNone() ? ", no cluster" : "",
                    node->client().has_session() ? "" : ", no session",
                    final_holders_.contains(host) ? "" : ", got no lock");
  }
  absl::StrAppend(&text, "; ", judge_.Unsettled(world_));
  if (!judge_.clusters().empty()) {
    absl::StrAppend(&text, "; ",
                    FindMisplacedVote(world_, judge_.configuration(
                                                  judge_.clusters().back())));
  }
  return text;
}

}  // namespace

RunResult RunPlan(const Plan& plan, ChoiceSource* choices,
                  const RunOptions& options) {
  if (plan.disaster.has_value()) return RunDisaster(plan, choices, options);
  return Runner(plan, choices, options).Run();
}

RunResult RunChoices(ChoiceSource* choices, const RunOptions& options) {
  Plan plan = Plan::Draw(choices);
  plan.harm = std::min(plan.harm, options.harm_max);
  plan.recovery = std::min(plan.recovery, options.recovery_max);
  return RunPlan(plan, choices, options);
}

RunResult RunSeed(uint64_t seed, const RunOptions& options) {
  ChoiceSource choices(seed, options.records);
  choices.Suppress(options.suppressed_streams);
  return RunChoices(&choices, options);
}

}  // namespace cachalot::sim
