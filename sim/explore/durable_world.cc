#include "sim/explore/durable_world.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "absl/container/btree_map.h"
#include "engine/base/random.h"
#include "engine/locks/token_counter.h"
#include "engine/node/node.h"
#include "engine/types/fingerprint.h"
#include "sim/world/clock.h"

namespace cachalot::sim {
namespace {

constexpr uint64_t kFoundersMax = 3;
// What all wall clocks read when the world begins: a day in 2023.
constexpr int64_t kWallClockStart = int64_t{1'700'000'000} * 1'000'000'000;
// Longer than the 10 s after which a member reports that it has no leader.
constexpr absl::Duration kQuietTime = absl::Seconds(12);
constexpr absl::Duration kSettlingMax = absl::Minutes(1);
constexpr uint64_t kRaceStepsMax = 300;
// One step of a race in so many lowers a priority.
constexpr uint64_t kRaceChangeOdds = 60;

ClockPair ClocksAt(HostId host) {
  const int64_t hour = absl::ToInt64Nanoseconds(absl::Hours(1));
  const auto number = static_cast<int64_t>(host.value());
  return {Clock(number * hour, 0), Clock((10 + number) * hour, 0)};
}

// Few heartbeats, and short waits, so that a walk takes few turns.
NodeOptions BriefTimers() {
  NodeOptions node;
  node.membership.probe_interval = absl::Seconds(1);
  node.consensus.heartbeat_interval = absl::Milliseconds(250);
  node.consensus.election_timeout = absl::Milliseconds(750);
  node.consensus.replace_disk_voter_after = absl::Seconds(10);
  node.consensus.compact_after_entries = 64;
  node.consensus.compact_keep_entries = 8;
  node.lease.session_ttl = absl::Seconds(6);
  node.validity_max = absl::Seconds(8);
  node.recovery_delay = absl::Seconds(5);
  return node;
}

}  // namespace

DurableWorld::DurableWorld(const DurableOptions& options)
    : options_(options), judge_(options.has_standing_orders) {
  for (const HostId host :
       HostRange(options.machines + (options.has_newcomer ? 1 : 0))) {
    machines_.emplace_back(host, MachineOptions(), SavedState());
    shelves_.push_back({.runs_alone = host.value() > options.machines});
  }
}

// --- Processes and directories -----------------------------------------------

bool DurableWorld::AwaitsInit(HostId host) const {
  return options_.await_init && !shelves_[host.value() - 1].runs_alone;
}

NodeOptions DurableWorld::OptionsOf(HostId host, Flags flags) const {
  NodeOptions node = BriefTimers();
  node.observer = options_.observer;
  node.token_base =
      TokenCounter::BaseAt(kWallClockStart + now_.nanoseconds(), turns_);
  node.force_bootstrap = flags != Flags::kUsual;
  node.await_init = AwaitsInit(host);
  if (shelves_[host.value() - 1].runs_alone) {
    node.is_own_seed = true;
    return node;
  }
  for (const HostId founder :
       HostRange(std::min(options_.machines, kFoundersMax))) {
    node.founders.push_back(HostName(founder));
    if (founder != host) node.seeds.push_back(HostAddress(founder));
  }
  if (flags == Flags::kForceBootstrapAlone) node.founders = {HostName(host)};
  if (options_.has_standing_orders) {
    node.on_split = OnSplit::kMerge;
    node.on_majority_loss = OnMajorityLoss::kRecover;
  }
  return node;
}

void DurableWorld::Start(HostId host, Flags flags) {
  if (machine(host).is_up()) return;
  machines_[host.value() - 1].SetOptions({.node = OptionsOf(host, flags),
                                          .keeps = Keeps::kDirectory,
                                          .saves_at_once = false});
  network_.Listen(host);
  judge_.NoteStart(machine(host), AwaitsInit(host));
  Advance(host, Started());
}

void DurableWorld::Kill(HostId host) {
  if (!machine(host).is_up()) return;
  network_.Close(now_, host);
  clients_.Forget(host);
  Advance(host, Crashed());
}

void DurableWorld::SetDirectory(HostId host, DataDirectory directory,
                                bool is_old_copy) {
  Kill(host);
  machines_[host.value() - 1].SetDirectory(std::move(directory));
  judge_.NoteDirectoryChanged(machines_, host, is_old_copy);
}

void DurableWorld::Tell(HostId host, Event event) {
  Advance(host, EventGiven{std::move(event)});
}

void DurableWorld::Begin(HostId host, ValueClients::Call call) {
  Tell(host, clients_.Begin(machine(host), call, judge_));
}

void DurableWorld::Advance(HostId host, const Stimulus& stimulus) {
  ++turns_;
  active_ = host;
  Machine& machine = machines_[host.value() - 1];
  const Turn turn = machine.Advance(ClocksAt(host).At(now_), stimulus);
  if (turn.complaint.has_value()) {
    judge_.Complain(verdict::kUnsaved, *turn.complaint);
  }
  judge_.Watch(machine);
  for (const PacketPointer& packet : turn.sent) network_.Send(now_, packet);
  for (const AnswerRequest& answer : turn.answers) {
    if (!machine.is_up()) break;
    std::optional<RequestSubmitted> next =
        clients_.Hear(machine, answer, judge_);
    if (next.has_value()) Tell(host, *std::move(next));
  }
  if (turn.has_left) Kill(host);
}

// --- Running -----------------------------------------------------------------

void DurableWorld::ListSteps(absl::FunctionRef<void(const Step&)> visit) const {
  Step wake;
  for (const Machine& machine : machines_) {
    if (machine.saves_open() > 0) {
      visit({Step::Kind::kSave, now_, machine.id()});
    }
    if (!machine.is_up()) continue;
    const RealInstant due = ClocksAt(machine.id()).When(machine.NextDeadline());
    if (due < wake.due) wake = {Step::Kind::kWake, due, machine.id()};
  }
  const auto& arrivals = network_.arrivals();
  for (size_t i = 0; i < arrivals.size(); ++i) {
    visit({Step::Kind::kArrival, arrivals[i].due, arrivals[i].to, i});
  }
  if (wake.due != RealInstant::Never()) visit(wake);
}

void DurableWorld::Take(const Step& step) {
  now_ = std::max(now_, step.due);
  if (step.kind == Step::Kind::kSave) return Advance(step.host, SaveDone());
  if (step.kind == Step::Kind::kWake) return Tell(step.host, TimeAdvanced());
  const DurableNetwork::Arrival arrival = network_.Take(step.position);
  if (arrival.packet == nullptr) {
    return Tell(step.host, LinkChanged{.peer = HostAddress(arrival.from),
                                       .is_refused = arrival.is_refused});
  }
  judge_.NoteArrival(machine(step.host), *arrival.packet);
  Advance(step.host, PacketArrived{arrival.packet});
}

void DurableWorld::RunUntil(absl::Duration limit,
                            absl::FunctionRef<bool()> is_done) {
  const RealInstant end = now_ + limit;
  while (!judge_.violation().has_value() && !is_done()) {
    Step first;
    ListSteps([&first](const Step& step) {
      if (step.due < first.due) first = step;
    });
    if (first.due > end) {
      now_ = end;
      return;
    }
    Take(first);
  }
}

void DurableWorld::Run(absl::Duration duration) {
  RunUntil(duration, [] { return false; });
}

void DurableWorld::Settle() {
  const RealInstant end = now_ + kSettlingMax;
  uint64_t last = 0;
  RealInstant quiet_since = now_;
  while (now_ < std::min(end, quiet_since + kQuietTime) &&
         !judge_.violation().has_value()) {
    Run(absl::Seconds(1));
    Fingerprint state;
    for (const Machine& machine : machines_) {
      if (!machine.is_up()) continue;
      const Node& node = machine.node();
      node.CheckInvariants();
      state.Add(node.id()).Add(node.identity().cluster).Add(node.leader());
      state.Add(uint64_t{node.client().has_session()});
    }
    if (std::exchange(last, state.value()) != state.value()) quiet_since = now_;
  }
}

// Each link, each disk and the passing of time have a priority. The arrivals of
// one link have the same, so they keep their order.
void DurableWorld::Race(uint64_t seed) {
  Random random(seed, "race");
  using Source = std::tuple<Step::Kind, HostId, HostId>;
  absl::btree_map<Source, uint64_t> priorities;
  const auto draw = [&random] { return kRaceStepsMax + (random.Next() >> 1); };
  for (uint64_t left = random.Between(1, kRaceStepsMax);
       left > 0 && !judge_.violation().has_value(); --left) {
    std::optional<std::pair<Step, Source>> highest;
    ListSteps([&](const Step& step) {
      const Source source(step.kind, step.host,
                          step.kind == Step::Kind::kArrival
                              ? network_.arrivals()[step.position].from
                              : HostId());
      if (!priorities.contains(source)) priorities[source] = draw();
      if (!highest.has_value() ||
          priorities.at(source) > priorities.at(highest->second)) {
        highest.emplace(step, source);
      }
    });
    if (!highest.has_value()) return;
    const auto [step, source] = *highest;
    // There is always another deadline, which must not starve the packets.
    if (step.kind == Step::Kind::kWake) {
      priorities[source] = draw();
    } else if (random.Chance(1, kRaceChangeOdds)) {
      priorities[source] = left;
    }
    Take(step);
  }
}

}  // namespace cachalot::sim
