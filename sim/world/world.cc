#include "sim/world/world.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/overloaded.h"
#include "engine/base/random.h"
#include "engine/lifecycle/stored_log.h"
#include "engine/locks/token_counter.h"
#include "engine/types/saved_state.h"
#include "engine/wire/parcel.h"
#include "sim/world/other_version.h"
#include "sim/world/signature.h"

namespace cachalot::sim {
namespace {

// What a driver proves of a sender (engine/README.md, D6).
Speaker CertificateOf(HostId host, const NodeOptions& options) {
  if (options.id_mark == 0) return Speaker();
  return {options.id_mark,
          options.name.empty() ? HostName(host) : options.name};
}

}  // namespace

// Passes a node's notes to the world.
class World::Listener : public Observer {
 public:
  Listener(World* world, HostId host) : world_(world), host_(host) {}

  // Of processes that start from now on.
  void set_wants_notes(bool wants_notes) { wants_notes_ = wants_notes; }
  bool WantsNotes() const override { return wants_notes_; }
  void Note(absl::string_view decision) override {
    world_->NoteDecision(host_, decision);
  }
  void Observe(const Observation& observation) override {
    world_->NoteObservation(host_, observation);
  }

 private:
  World* world_;
  HostId host_;
  bool wants_notes_ = false;
};

World::World(WorldOptions options, ChoiceSource* choices, Trace trace)
    : options_(options),
      choices_(choices),
      trace_(trace),
      describer_([this](const Address& address) { return NameOf(address); }),
      network_(options.network, choices) {}

World::~World() = default;

void World::AddWatcher(Watcher* watcher, bool listens) {
  watchers_.push_back(watcher);
  if (listens) listeners_.push_back(watcher);
}

void World::RemoveWatcher(Watcher* watcher) {
  std::erase(watchers_, watcher);
  std::erase(listeners_, watcher);
}

// --- Machines and processes --------------------------------------------------

HostId World::AddHost(HostOptions options) {
  const HostId id(hosts_.size() + 1);
  Disk disk(options.save_delay, Chance(choices_, "disk", id.value()),
            options.writes_bytes);
  disk.set_rot(options.rot);
  disk.set_bytes_per_second(options.save_bytes_per_second);
  hosts_.push_back(Host{.options = std::move(options),
                        .disk = std::move(disk),
                        .chance = Chance(choices_, "turn", id.value()),
                        .listener = nullptr,
                        .scheduling = options_.scheduling});
  hosts_.back().listener = std::make_unique<Listener>(this, id);
  return id;
}

World::Host& World::At(HostId host) {
  return hosts_[static_cast<size_t>(host.value() - 1)];
}

const World::Host& World::At(HostId host) const {
  return hosts_[static_cast<size_t>(host.value() - 1)];
}

void World::Start(HostId id) {
  Host& host = At(id);
  CHECK(!host.node.has_value()) << HostName(id) << " runs already";
  ++host.process;
  SetWallClock(id);
  std::optional<SavedState> saved;
  if (host.options.keeps_disk) {
    saved = host.disk.Kept();
  } else if (host.options.keeps_memory) {
    host.disk.ForgetLog();
  } else {
    host.disk.Wipe();
  }
  if (host.process > 1) ChooseRelease(id, saved);
  NoteIntervention(id, saved.has_value() ? "starts with its disk" : "starts");
  NodeOptions options = OptionsOfNextProcess(id);
  if (host.disk.contents().identity.node.IsNone()) saved.reset();
  absl::StatusOr<Node> node =
      Node::Create(std::move(options), Read(id), std::move(saved),
                   host.disk.pending_values());
  CHECK(node.ok()) << node.status().ToString();
  host.node = *std::move(node);
  network_.Open(HostAddress(id));
  for (Watcher* watcher : watchers_) watcher->Started(*this, id);
  // The first turn arms the timers.
  Enqueue(id, TimeAdvanced{});
}

void World::ChooseRelease(HostId id, const std::optional<SavedState>& saved) {
  const HostOptions& options = At(id).options;
  if (options.upgrades == HostOptions::Upgrades::kByOperator) return;
  // Its cluster has chosen its features, and the older release has them all.
  const bool may_roll_back =
      options.upgrades == HostOptions::Upgrades::kBackAndForth &&
      saved.has_value() && !OpenStoredLog(*saved, 0).ok() &&
      OpenStoredLog(*saved, kAllFeatures).ok();
  const bool may_be_old =
      may_roll_back || (options.is_old && !saved.has_value());
  Install(id, may_be_old && !Chance(choices_, "upgrade",
                                    id.value() * 1000 + At(id).process)
                                 .Happens(Rate::Percent(70)));
}

void World::Install(HostId id, bool is_old) {
  if (std::exchange(At(id).options.is_old, is_old) == is_old) return;
  fault_counts_.AddAll(is_old ? Fault::kDowngrade : Fault::kUpgrade);
  NoteIntervention(id, is_old ? "is rolled back" : "is upgraded");
}

void World::SetWallClock(HostId id) {
  Host& host = At(id);
  if (host.options.wall_error.has_value()) {
    host.wall_error = *host.options.wall_error;
    return;
  }
  const absl::Duration right = wall_time() - absl::UnixEpoch();
  Chance chance(choices_, "wall", id.value() * 1000 + host.process);
  host.wall_error = chance.Between(absl::Nanoseconds(1), 2 * right) - right;
}

int64_t World::WallClockOf(HostId id) const {
  return absl::ToUnixNanos(wall_time() + At(id).wall_error);
}

Damage World::DamageOf(NodeId node) const {
  const auto found = damage_.find(node);
  return found == damage_.end() ? Damage::kNone : found->second;
}

NodeOptions World::OptionsOfNextProcess(HostId id) {
  Host& host = At(id);
  NodeOptions options = host.options.node;
  // A person bootstraps a cluster once.
  if (!std::exchange(host.bootstraps, false) && host.process > 1)
    options.bootstrap = false;
  if (host.options.is_old) options.features = kAllFeatures;
  if (host.options.keeps_memory) {
    options.memory = host.disk.contents().memory.value_or(Memory{.starts = 0});
    ++options.memory->starts;
    host.disk.Remember(*options.memory, options.force_bootstrap);
  }
  // Differs between processes even if both draw the same seed.
  const uint64_t number = id.value() * 1000 + host.process;
  options.seed =
      Random(Chance(choices_, "process", number).Seed(), "process", number)
          .Next();
  if (options.name.empty()) options.name = HostName(id);
  options.address = HostAddress(id);
  options.token_base = TokenCounter::BaseAt(WallClockOf(id), options.seed);
  host.listener->set_wants_notes(trace_.is_on() || !listeners_.empty());
  options.observer = host.listener.get();
  return options;
}

void World::Crash(HostId id) {
  NoteIntervention(id, "crashes");
  CHECK(node(id) != nullptr) << HostName(id) << " does not run";
  const NodeId victim = node(id)->id();
  Stop(id);
  CrashDisk(id);
  if (disk(id).contents().identity.node != victim)
    damage_.emplace(victim, Damage::kCrash);
  network_.Crash(now_, HostAddress(id));
}

void World::Quit(HostId id) {
  Host& host = At(id);
  CHECK(host.node.has_value()) << HostName(id) << " does not run";
  host.is_paused = false;
  read_at_ = now_;
  StepBatch(id, Read(id), host.inbox.size());
  Step(id, Read(id), TurnEnded{});
  Exit(id);
}

void World::CrashDisk(HostId id) {
  Host& host = At(id);
  const bool was_saving = host.disk.orders_open() > 0;
  const NodeId owner = host.disk.contents().identity.node;
  const size_t lost = host.disk.Crash();
  // It kept that for the judge alone.
  if (!host.options.keeps_disk) host.disk.ForgetLog();
  if (was_saving && host.options.keeps_disk) {
    fault_counts_.AddApplied(Fault::kCrashInSave);
    if (lost > 0) fault_counts_.AddObserved(Fault::kCrashInSave);
  }
  if (host.disk.has_rotted()) {
    damage_[owner] = Damage::kDisk;
    NoteIntervention(id, "finds its journal damaged");
    fault_counts_.AddApplied(Fault::kRot);
    fault_counts_.AddObserved(Fault::kRot);
  }
}

void World::Exit(HostId id) {
  NoteIntervention(id, "exits");
  Stop(id);
  // It has left: the next process here must not have its identity. Who has a
  // memory sees that by itself.
  if (At(id).options.keeps_memory) {
    CrashDisk(id);
  } else {
    At(id).disk.ForgetLog();
  }
  network_.Exit(now_, HostAddress(id));
}

void World::Stop(HostId id) {
  Host& host = At(id);
  CHECK(host.node.has_value()) << HostName(id) << " does not run";
  for (Watcher* watcher : watchers_) watcher->Stopping(*this, id);
  host.node.reset();
  host.is_paused = false;
  host.has_exited = false;
  host.was_kicked = false;
  host.recovers = false;
  host.save_fault = SaveFault::kNone;
  host.held_turn.reset();
  host.inbox.clear();
  host.datagrams_in_inbox = 0;
  host.turn_is_planned = false;
  host.wake_at = RealInstant::Never();
}

void World::Pause(HostId id) {
  Host& host = At(id);
  CHECK(host.node.has_value()) << HostName(id) << " does not run";
  host.is_paused = true;
  NoteIntervention(id, "is paused");
}

void World::Resume(HostId id) {
  Host& host = At(id);
  CHECK(host.is_paused) << HostName(id) << " is not paused";
  host.is_paused = false;
  NoteIntervention(id, "goes on");
  if (host.held_turn.has_value()) {
    agenda_.Add(now_, *std::exchange(host.held_turn, std::nullopt));
  }
  Enqueue(id, TimeAdvanced{});
}

void World::WipeDisk(HostId id) {
  Host& host = At(id);
  const SavedState& lost = host.disk.contents();
  damage_[lost.identity.node] = Damage::kDisk;
  const Memory memory = lost.memory.value_or(Memory());
  for (const NodeId node : memory.votes.ids) damage_[node] = Damage::kDisk;
  for (const PastCluster& past : memory.past) {
    for (const NodeId node : past.votes.ids) damage_[node] = Damage::kDisk;
  }
  host.disk.Wipe();
}

void World::SwapDisks(HostId a, HostId b) {
  CHECK(node(a) == nullptr && node(b) == nullptr);
  NoteIntervention(absl::StrCat(HostName(a), " and ", HostName(b),
                                " have each other's disks from now on"));
  At(a).disk.SwapContents(At(b).disk);
}

std::vector<NodeId> World::FindWitnesses(const SavedState& copy) const {
  std::vector<NodeId> witnesses;
  for (const Host& host : hosts_) {
    if (!host.disk.Outdates(copy)) continue;
    witnesses.push_back(host.disk.contents().identity.node);
  }
  return witnesses;
}

void World::RestoreDisk(HostId id, SavedState copy) {
  CHECK(node(id) == nullptr);
  NoteIntervention(id, absl::StrCat("has an old copy of the disk of ",
                                    copy.identity.node.ToShortString()));
  WipeDisk(id);
  has_old_copies_ = true;
  std::vector<NodeId> witnesses = FindWitnesses(copy);
  At(id).disk.Restore(std::move(copy), std::move(witnesses));
}

bool World::IsOutdated(HostId id) const {
  const Host& host = At(id);
  return host.disk.IsOldCopyOf(host.node.has_value()
                                   ? host.node->id()
                                   : host.disk.contents().identity.node);
}

bool World::MayTalk(HostId id, const Address& other) const {
  if (!has_old_copies_) return true;
  const auto knows_of = [this](HostId witness, HostId old) {
    if (!IsOutdated(old)) return true;
    const std::vector<NodeId>& witnesses = disk(old).witnesses();
    return node(witness) != nullptr &&
           absl::c_linear_search(witnesses, node(witness)->id()) &&
           disk(witness).Outdates(disk(old).contents());
  };
  const std::optional<HostId> peer = HostAt(other);
  return !peer.has_value() || (knows_of(id, *peer) && knows_of(*peer, id));
}

void World::FillDisk(HostId id, absl::Duration time) {
  NoteIntervention(
      id, absl::StrCat("has a full disk for ", absl::FormatDuration(time)));
  At(id).disk.Fill(now_ + time);
}

void World::FillDiskButReserve(HostId id, absl::Duration time) {
  NoteIntervention(id, absl::StrCat("has only reserved disk space for ",
                                    absl::FormatDuration(time)));
  At(id).disk.LeaveOnlyReserve(now_ + time);
}

void World::SlowDisk(HostId id, Delay delay) { At(id).disk.set_delay(delay); }

void World::SpeedUpDisk(HostId id) {
  At(id).disk.set_delay(At(id).options.save_delay);
}

void World::SetClockRates(HostId id, int64_t slow_ppm, int64_t fast_ppm) {
  Host& host = At(id);
  host.options.clock.slow.SetRate(now_, slow_ppm);
  host.options.clock.fast.SetRate(now_, fast_ppm);
  if (host.node.has_value()) ArmWake(id);
}

void World::JumpClocks(HostId id, absl::Duration slow, absl::Duration fast) {
  Host& host = At(id);
  host.options.clock.slow.Jump(now_, absl::ToInt64Nanoseconds(slow));
  host.options.clock.fast.Jump(now_, absl::ToInt64Nanoseconds(fast));
  if (host.node.has_value()) ArmWake(id);
}

void World::SlowDown(HostId id, Delay scheduling) {
  At(id).scheduling = scheduling;
  At(id).is_slow = true;
}

void World::SpeedUp(HostId id) {
  At(id).scheduling = options_.scheduling;
  At(id).is_slow = false;
}

void World::CrashAtNextSave(HostId id) {
  At(id).save_fault = SaveFault::kCrash;
}

void World::FailNextSave(HostId id) { At(id).save_fault = SaveFault::kFail; }

void World::Disarm(HostId id) { At(id).save_fault = SaveFault::kNone; }

void World::SetOtherVersion(HostId id, bool speaks_other_version) {
  At(id).speaks_other_version = speaks_other_version;
}

NodeOptions& World::node_options(HostId id) { return At(id).options.node; }

const Node* World::node(HostId id) const {
  const std::optional<Node>& node = At(id).node;
  return node.has_value() ? &*node : nullptr;
}

std::string World::NameOf(const Address& address) const {
  const std::optional<HostId> host = HostAt(address);
  return host.has_value() ? HostName(*host) : address.ToString();
}

std::optional<HostId> World::HostAt(const Address& address) const {
  const HostId host(uint64_t{address.ip[14]} << 8 | address.ip[15]);
  const bool is_known = host >= HostId(1) && host.value() <= hosts_.size();
  if (!is_known || HostAddress(host) != address) return std::nullopt;
  return host;
}

// --- Callers -----------------------------------------------------------------

RequestId World::Submit(HostId id, Request request) {
  CHECK(At(id).node.has_value()) << HostName(id) << " does not run";
  CHECK(gateway_ != nullptr) << "a program needs a Custodian: set a gateway";
  return gateway_->Submit(*this, id, std::move(request));
}

void World::Withdraw(HostId id, RequestId request) {
  if (At(id).node.has_value()) gateway_->Withdraw(*this, id, request);
}

RequestId World::SubmitToNode(HostId id, Request request) {
  CHECK(At(id).node.has_value()) << HostName(id) << " does not run";
  const RequestId name(next_request_++);
  Enqueue(id, RequestSubmitted{name, std::move(request)});
  return name;
}

void World::WithdrawFromNode(HostId id, RequestId request) {
  Enqueue(id, RequestWithdrawn{request});
}

void World::Leave(HostId id, LeaveRequested how) {
  for (Watcher* watcher : watchers_) {
    if (watcher->DefersLeave(*this, id, how)) return;
  }
  LeaveNow(id, how);
}

void World::LeaveNow(HostId id, LeaveRequested how) { Enqueue(id, how); }

void World::Recover(HostId id) {
  CHECK(At(id).node.has_value()) << HostName(id) << " does not run";
  fault_counts_.AddApplied(Fault::kRecovery);
  At(id).recovers = true;
  Enqueue(id, RecoveryOrdered{});
}

std::vector<Notice> World::TakeNotices() {
  if (gateway_ != nullptr) gateway_->TakeNotices(notices_);
  return std::exchange(notices_, {});
}

// --- Time --------------------------------------------------------------------

RealInstant World::NextDue() const {
  return std::min(agenda_.NextDue(), network_.NextDue());
}

void World::PassTime(RealInstant at) {
  CHECK(at <= NextDue());
  CHECK(at >= now_);
  now_ = at;
}

void World::RunNext() {
  const RealInstant due = NextDue();
  CHECK(due != RealInstant::Never()) << "nothing is due, ever";
  CHECK(due >= now_);
  now_ = due;
  if (network_.NextDue() > due) {
    std::visit([this](const auto& item) { Handle(item); }, agenda_.TakeNext());
    return;
  }
  std::optional<Network::Arrival> arrival = network_.RunNext(now_);
  if (!arrival.has_value()) return;
  const std::optional<HostId> host = HostAt(arrival->to);
  if (!host.has_value()) return;
  const auto* const frame = std::get_if<FrameReceived>(&arrival->what);
  if (frame != nullptr && !MayTalk(*host, frame->from)) return;
  std::optional<HostId> signer;
  if (const auto parcel =
          DecodeParcel(frame == nullptr ? absl::string_view() : frame->bytes)) {
    signer = SignerOf(*parcel);
    if (!signer.has_value() || !MayTalk(*host, HostAddress(*signer))) return;
  }
  std::visit(
      [&](auto&& what) {
        if constexpr (requires { what.speaker; }) {
          if (const std::optional<HostId> sender =
                  signer.has_value() ? signer : HostAt(what.from)) {
            what.speaker = CertificateOf(*sender, At(*sender).options.node);
          }
        }
        Enqueue(*host, Event(std::move(what)));
      },
      std::move(arrival->what));
}

void World::Enqueue(HostId id, Event event) {
  Host& host = At(id);
  if (!host.node.has_value()) return;
  if (std::holds_alternative<DatagramReceived>(event)) {
    if (host.datagrams_in_inbox >= options_.datagrams_kept_max) return;
    ++host.datagrams_in_inbox;
  }
  host.inbox.push_back(std::move(event));
  PlanTurn(id);
}

void World::PlanTurn(HostId id) {
  Host& host = At(id);
  if (host.turn_is_planned || host.is_paused) return;
  host.turn_is_planned = true;
  host.chance.BeginItem();
  agenda_.Add(now_ + host.chance.Draw(host.scheduling),
              TurnDue{.host = id, .process = host.process});
}

// The loop of io/driver/driver.h, for all nodes.
void World::Handle(const TurnDue& due) {
  Host& host = At(due.host);
  if (!host.node.has_value() || host.process != due.process) return;
  Now now;
  size_t batch = 0;
  if (!BeginTurn(due, &now, &batch)) return;
  host.turn_is_planned = false;
  const int64_t wall =
      WallClockOf(due.host) - absl::ToInt64Nanoseconds(now_ - read_at_);
  if (!host.node->KnowsWallClock(now, wall))
    Step(due.host, now, WallClockRead{wall});
  const bool has_disk_problem = host.disk.HasProblem(now_);
  if (host.node->has_disk_problem() != has_disk_problem)
    Step(due.host, now, DiskChecked{has_disk_problem});
  StepBatch(due.host, now, batch);
  if (host.options.is_driven) {
    for (Watcher* watcher : watchers_) {
      for (const Event& event : watcher->FinishTurn(*this, due.host))
        Step(due.host, now, event);
    }
  }
  if (!host.has_exited) Step(due.host, now, TurnEnded{});
  if (host.has_exited) {
    Exit(due.host);
    return;
  }
  if (std::exchange(host.was_kicked, false))
    Leave(due.host, {.is_forced = true});
  ArmWake(due.host);
  if (!host.inbox.empty()) PlanTurn(due.host);
}

// A step adds nothing to the inbox: all that it causes arrives later.
void World::StepBatch(HostId id, const Now& now, size_t batch) {
  Host& host = At(id);
  for (size_t i = 0; i < batch && !host.has_exited; ++i) {
    const Event& event = host.inbox[i];
    if (std::holds_alternative<DatagramReceived>(event)) {
      --host.datagrams_in_inbox;
    }
    Step(id, now, event);
  }
  host.inbox.erase(host.inbox.begin(),
                   host.inbox.begin() + static_cast<ptrdiff_t>(batch));
}

// The clocks are read after the events have arrived and before the node handles
// them. A node may rely on nothing more (engine/client/README.md, lemma 1).
bool World::BeginTurn(const TurnDue& due, Now* now, size_t* batch) {
  Host& host = At(due.host);
  if (due.now.has_value()) {
    if (host.is_paused) {
      host.held_turn = due;
      return false;
    }
    fault_counts_.AddApplied(Fault::kStaleReading);
    if (due.batch > 0) fault_counts_.AddObserved(Fault::kStaleReading);
    read_at_ = due.read_at;
    *now = *due.now;
    *batch = due.batch;
    return true;
  }
  if (host.is_paused) {
    host.turn_is_planned = false;
    return false;
  }
  read_at_ = now_;
  *now = Read(due.host);
  *batch = host.inbox.size();
  if (*batch > 1 && host.chance.Happens(options_.short_turn)) {
    *batch = static_cast<size_t>(host.chance.Between(uint64_t{1}, *batch));
  }
  if (!host.chance.Happens(options_.stale_turn)) return true;
  fault_counts_.AddAttempted(Fault::kStaleReading);
  agenda_.Add(now_ + host.chance.Draw(options_.staleness),
              TurnDue{due.host, due.process, *now, now_, *batch});
  return false;
}

void World::Handle(const WakeDue& due) {
  Host& host = At(due.host);
  if (!host.node.has_value() || host.process != due.process) return;
  // A driver has one timer, so arming it again replaces the earlier deadline.
  if (host.wake_at != due.at) return;
  host.wake_at = RealInstant::Never();
  if (host.is_paused) return;  // Resume() wakes it
  if (host.node->NextDeadline().IsDue(Read(due.host))) {
    Enqueue(due.host, TimeAdvanced{});
  } else {
    ArmWake(due.host);
  }
}

void World::Handle(const SaveDue& due) {
  Host& host = At(due.host);
  if (!host.node.has_value() || host.process != due.process) return;
  const std::optional<SaveId> save = host.disk.FinishDue(now_);
  if (host.disk.HasFailed(now_)) {
    // A node must not promise what it could not save: the process stops.
    fault_counts_.AddObserved(Fault::kFailedSave);
    Crash(due.host);
    return;
  }
  if (save.has_value()) Enqueue(due.host, StateSaved{*save});
}

void World::Handle(const CrashDue& due) {
  Host& host = At(due.host);
  if (!host.node.has_value() || host.process != due.process) return;
  Crash(due.host);
}

void World::ArmWake(HostId id) {
  Host& host = At(id);
  const RealInstant due = host.options.clock.When(host.node->NextDeadline());
  if (due == RealInstant::Never() || host.wake_at <= due) return;
  host.wake_at = due;
  agenda_.Add(std::max(due, now_), WakeDue{id, host.process, due});
}

void World::Step(HostId id, const Now& now, const Event& event) {
  Host& host = At(id);
  ++steps_;
  line_is_traced_ = false;
  if (trace_.is_on()) {
    const std::string what = describer_.Describe(event);
    if (!what.empty()) TraceLine(id, "<", what);
  }
  CHECK(!host.is_paused) << HostName(id) << " steps while it is paused";
  for (Watcher* listener : listeners_) listener->Stepping(*this, id, event);
  reading_ = now;
  const bool was_outdated = has_old_copies_ && IsOutdated(id);
  Actions actions = host.node->Step(now, event, std::move(spare_actions_));
  // It has heard its leader after all, or agreed to a birth: whoever gave the
  // order sees that, and gives it again.
  if (std::holds_alternative<RecoveryOrdered>(event)) {
    host.recovers = host.node->identity().cluster.IsNone() &&
                    host.node->FindRecovery() == Recovery::kPossible;
  }
  CHECK(!host.node->NextDeadline().IsDue(now))
      << HostName(id) << " wants to be woken in the past";
  hash_.Add(static_cast<uint64_t>(now_.nanoseconds()));
  hash_.Add(id.value());
  hash_.Add(event);
  hash_.Add(actions);
  // An old copy that takes a new id has sent this step's first frames under the
  // old one, which MayTalk() can no longer tell.
  const bool has_new_id = was_outdated && !IsOutdated(id);
  for (const Action& action : actions) {
    if (has_new_id && std::holds_alternative<SendFrame>(action)) continue;
    Perform(id, action);
  }
  for (Watcher* watcher : watchers_) {
    watcher->Stepped(*this, id, event, actions);
  }
  spare_actions_ = std::move(actions);
}

void World::Perform(HostId id, const Action& action) {
  // Comes with each answer to a keep-alive: it would clutter the trace.
  const bool is_traced = !std::holds_alternative<AnnounceSession>(action);
  if (trace_.is_on() && is_traced) {
    TraceLine(id, ">", describer_.Describe(action));
  }
  Host& host = At(id);
  const Address self = HostAddress(id);
  std::visit(Overloaded{
                 [&](const SendDatagram& send) {
                   network_.SendDatagram(now_, self, send.to,
                                         InVersionOf(host, send.bytes));
                 },
                 [&](const AnswerFrame& answer) {
                   if (!MayTalk(id, answer.to)) return;
                   network_.AnswerFrame(now_, self, answer.to,
                                        InVersionOf(host, answer.bytes));
                 },
                 [&](const SendFrame& send) {
                   if (!MayTalk(id, send.to)) return;
                   network_.SendFrame(
                       now_, self, send.to,
                       Signed(id, InVersionOf(host, send.bytes)));
                 },
                 [&](const SaveState& order) { Save(id, order); },
                 [&](const AnswerRequest& answer) {
                   if (gateway_ == nullptr) notices_.push_back({id, answer});
                 },
                 [&](const NotifyHolder& notice) {
                   if (gateway_ == nullptr && notice.anchor.IsNone())
                     notices_.push_back({id, notice});
                 },
                 [&](const AnnounceStanding& standing) {
                   notices_.push_back({id, standing});
                   host.was_kicked |= standing.was_kicked;
                 },
                 [&](const LeaveCompleted& completed) {
                   notices_.push_back({id, completed});
                   host.has_exited = !host.options.is_driven;
                 },
                 [](const AnnounceSession&) {},
                 [&](const LeaveRefused&) {
                   fault_counts_.AddAll(Fault::kRefusedLeave);
                 },
             },
             action);
}

std::string World::InVersionOf(const Host& host, const std::string& bytes) {
  return host.speaks_other_version ? AsOtherVersion(bytes) : bytes;
}

void World::Save(HostId id, const SaveState& order) {
  Host& host = At(id);
  const RealInstant done = host.disk.Save(now_, order);
  agenda_.Add(done, SaveDue{id, host.process});
  switch (std::exchange(host.save_fault, SaveFault::kNone)) {
    case SaveFault::kNone:
      return;
    case SaveFault::kCrash:
      // Before the save is done, if it takes any time.
      agenda_.Add(now_ + (done - now_) / 2, CrashDue{id, host.process});
      return;
    case SaveFault::kFail:
      fault_counts_.AddApplied(Fault::kFailedSave);
      host.disk.FailLast();
      return;
  }
}

// --- Tracing -----------------------------------------------------------------

void World::TraceLine(HostId id, absl::string_view mark,
                      absl::string_view what) {
  line_is_traced_ = true;
  if (!trace_.is_on()) return;
  trace_.Line(now_, absl::StrCat(HostName(id), " ", mark), what);
}

void World::NoteIntervention(HostId id, absl::string_view what) {
  TraceLine(id, "*", what);
  for (Watcher* listener : listeners_) listener->Intervened(*this, id, what);
}

void World::NoteIntervention(absl::string_view what) {
  trace_.Line(now_, "** *", what);
  for (Watcher* listener : listeners_)
    listener->Intervened(*this, HostId(), what);
}

void World::Annotate(HostId id, absl::string_view text, bool is_failure) {
  hash_.Add(static_cast<uint64_t>(now_.nanoseconds()));
  hash_.Add(id.value());
  hash_.Add(text);
  trace_.Line(now_, id == HostId() ? "** #" : HostName(id) + " #", text);
  for (Watcher* listener : listeners_)
    listener->Annotated(*this, id, text, is_failure);
}

void World::NoteDecision(HostId id, absl::string_view decision) {
  for (Watcher* listener : listeners_) listener->Noted(*this, id, decision);
  if (!trace_.is_on()) return;
  if (!line_is_traced_) TraceLine(id, ".", "time passes");
  trace_.Decision(decision);
}

void World::NoteObservation(HostId id, const Observation& observation) {
  const auto* lost = std::get_if<LeadershipLost>(&observation);
  if (lost != nullptr && lost->reason == LeadershipLost::Reason::kHandedOver) {
    fault_counts_.AddObserved(Fault::kTransfer);
  }
  if (std::holds_alternative<Kicked>(observation)) {
    fault_counts_.AddObserved(Fault::kKick);
  }
  const bool has_founded = std::holds_alternative<ClusterFounded>(observation);
  if (has_founded || std::holds_alternative<ClusterJoined>(observation)) {
    const bool was_told = std::exchange(At(id).recovers, false);
    if (was_told && has_founded) fault_counts_.AddObserved(Fault::kRecovery);
  }
  for (Watcher* watcher : watchers_) watcher->Observed(*this, id, observation);
}

}  // namespace cachalot::sim
