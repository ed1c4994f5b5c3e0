#include "sim/run/parts.h"

#include <variant>

#include "absl/time/time.h"
#include "engine/base/overloaded.h"
#include "sim/agents/client_world.h"
#include "sim/agents/random_users.h"
#include "sim/calm/calm_trial.h"
#include "sim/clients/job_client.h"
#include "sim/clients/lock_workload.h"
#include "sim/clients/value_ledger.h"
#include "sim/faults/ambush.h"
#include "sim/faults/fault_list.h"
#include "sim/faults/nemesis.h"
#include "sim/jobs/job_episodes.h"
#include "sim/jobs/job_trial.h"
#include "sim/judge/continuity.h"
#include "sim/judge/exact_leases.h"
#include "sim/judge/lineage.h"
#include "sim/judge/ordered_changes.h"
#include "sim/judge/refusal_causes.h"
#include "sim/judge/true_reports.h"
#include "sim/recovery/clean_up.h"
#include "sim/recovery/contract_drill.h"
#include "sim/recovery/departures.h"
#include "sim/recovery/kept_locks.h"
#include "sim/recovery/liveness_options.h"
#include "sim/recovery/moves.h"
#include "sim/recovery/operator.h"
#include "sim/recovery/permanent_loss.h"
#include "sim/recovery/progress.h"
#include "sim/recovery/restored_tokens.h"
#include "sim/run/coverage.h"
#include "sim/run/damaged_copies.h"
#include "sim/run/late_commands.h"
#include "sim/run/mistakes.h"
#include "sim/run/wide_area.h"
#include "sim/world/chance.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

struct Parts::Shared {
  RefusalCauses* causes = nullptr;
  Operator* runbooks = nullptr;
  ValueLedger* ledger = nullptr;  // if values can stay
  ClientWorld* clients = nullptr;
  RandomUsers* users = nullptr;
  Progress* progress = nullptr;
};

Parts::Parts(const Plan& plan, ChoiceSource* choices, Simulation* simulation)
    : plan_(plan),
      choices_(choices),
      simulation_(simulation),
      world_(&simulation->world()),
      judge_(&simulation->judge()) {
  if (const auto* disaster = std::get_if<Disaster>(&plan.trial)) {
    AddDisaster(*disaster);
    return;
  }
  Shared shared;
  ListJudges(shared);
  ListWorkloads(shared);
  ListLivenessChecks(shared);
  AddFaults();
  AddTrial(shared);
}

void Parts::Report(RunResult& result) {
  for (const auto& report : reports_) report(result);
}

void Parts::ListJudges(Shared& shared) {
  Register(judge_);
  Add<Lineage>(judge_, plan_.judge.clocks_in_bound);
  shared.causes = Add<RefusalCauses>(judge_);
  Add<ExactLeases>(judge_);
  Add<TrueReports>(judge_);
  if (plan_.hosts[0].keeps_disk && plan_.is_current())
    Add<OrderedChanges>(judge_);
  reports_.emplace_back([this](RunResult& result) {
    ReportCoverage(plan_, *world_, *judge_, result);
  });
}

void Parts::ListWorkloads(Shared& shared) {
  const bool is_durable = plan_.hosts[0].keeps_disk && !plan_.only_leaves() &&
                          std::holds_alternative<std::monostate>(plan_.trial);
  const bool has_jobs = (plan_.operations.recovers || is_durable) &&
                        plan_.is_current() && plan_.has_large_table() &&
                        plan_.judge.one_birth && plan_.judge.clocks_in_bound;
  auto jobs = std::make_unique<JobClient>(choices_, judge_, has_jobs);
  shared.runbooks = Add<Operator>(plan_.operations, plan_.agents.has_agents,
                                  choices_, simulation_, jobs.get());
  Add<DamagedCopies>(simulation_);
  Add<LateCommands>(simulation_);
  Adopt(std::move(jobs));
  if (plan_.hosts[0].keeps_disk && plan_.has_large_table())
    shared.ledger = Add<ValueLedger>(choices_, judge_);
  auto* const locks = Add<LockWorkload>(plan_.workload, choices_, judge_);
  shared.clients = Add<ClientWorld>(plan_.agents, choices_, judge_, locks);
  world_->set_gateway(shared.clients);
  shared.users = Add<RandomUsers>(plan_.users, choices_, world_, judge_,
                                  shared.clients, locks);
  reports_.emplace_back([locks, clients = shared.clients](RunResult& result) {
    result.history = locks->TakeHistory();
    result.resources = locks->resources();
    result.uses = clients->uses();
  });
}

// The last two take machines away for good.
void Parts::ListLivenessChecks(Shared& shared) {
  const LivenessOptions& options = plan_.liveness;
  Progress* const progress = shared.progress = Add<Progress>(
      Progress::Options{plan_.recovery, plan_.survives_power_failures(),
                        plan_.recovers_by_itself()},
      simulation_, shared.clients, shared.runbooks);
  auto* const clean_up = Add<CleanUp>(shared.clients, shared.users, progress);
  GrantMoves* const moves =
      plan_.agents.has_agents
          ? Add<GrantMoves>(simulation_, shared.clients, progress)
          : nullptr;
  if (options.has_drill && plan_.agents.has_agents &&
      plan_.judge.clocks_in_bound) {
    const Delay& scheduling = plan_.world.scheduling;
    const absl::Duration hop =
        plan_.world.network.distance_max + (scheduling.tail == Rate::Never()
                                                ? scheduling.max
                                                : scheduling.tail_max);
    Add<ContractDrill>(hop, choices_, shared.clients, progress, clean_up);
  }
  if (options.stays_calm) Add<KeptLocks>(shared.causes, progress);
  if (plan_.operations.rebuilds)
    Add<RestoredTokens>(choices_, shared.runbooks, progress);
  if (options.victim.has_value()) Add<PermanentLoss>(*options.victim, progress);
  if (options.ends_by_leaving)
    Add<Departures>(options.victim, choices_, simulation_, shared.clients,
                    progress, moves);
}

void Parts::AddFaults() {
  auto nemesis = std::make_unique<Nemesis>(plan_.nemesis, choices_,
                                           RealInstant() + plan_.quiet);
  ListFaults(*world_, *nemesis);
  if (plan_.nemesis.ambushes != Rate::Never()) Add<Ambush>(nemesis.get());
  PlaceApart(*world_, plan_.zone_round_trip);
  faults_ = std::move(nemesis);
}

void Parts::AddTrial(const Shared& shared) {
  std::visit(
      Overloaded{
          [](std::monostate) {}, [](Disaster) {},
          [&](const WideAreaTrial::Options& options) {
            Add<WideAreaTrial>(options, simulation_);
          },
          [&](const MistakeTrial::Options& options) {
            Add<MistakeTrial>(options, choices_,
                              MistakeTrial::Context{
                                  *simulation_, *shared.clients, *shared.ledger,
                                  *shared.runbooks, *shared.progress});
          },
          [&](CalmWorld subject) {
            Add<CalmTrial>(subject, choices_, simulation_, shared.clients);
          },
          [&](JobEpisodes::Options) {
            Add<JobEpisodes>(choices_, simulation_, shared.clients);
          },
          [&](JobTrial::Options) {
            Add<JobTrial>(choices_, simulation_, shared.clients);
          }},
      plan_.trial);
}

// Copied disks break the assumptions of all other judges and workloads.
void Parts::AddDisaster(Disaster disaster) {
  auto* const continuity = Add<Continuity>(judge_);
  world_->set_gateway(
      Add<ClientWorld>(plan_.agents, choices_, judge_, nullptr));
  auto* const trial =
      Add<DisasterTrial>(disaster, choices_, simulation_, continuity);
  reports_.emplace_back(
      [trial](RunResult& result) { result.grants = trial->grants(); });
}

}  // namespace cachalot::sim
