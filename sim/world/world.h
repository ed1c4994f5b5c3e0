#ifndef SIM_WORLD_WORLD_H_
#define SIM_WORLD_WORLD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/action.h"
#include "engine/types/address.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "sim/world/agenda.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/clock.h"
#include "sim/world/describe.h"
#include "sim/world/disk.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/network.h"
#include "sim/world/trace.h"

namespace cachalot::sim {

struct HostOptions {
  // For each process that starts here. The world fills in seed, address, token
  // base and observer, and the name if it is empty.
  NodeOptions node;
  ClockPair clock = {Clock(0, 0), Clock(0, 0)};
  Delay save_delay;
  uint64_t save_bytes_per_second = 0;  // see Disk
  // If false, each process starts with an empty disk and a new identity.
  bool keeps_disk = false;
  bool writes_bytes = false;  // with `keeps_disk`: see Disk
  Rate rot;                   // with `writes_bytes`: see Disk::set_rot()
  // Processes keep a memory (NodeOptions::memory), also if they keep no disk.
  bool keeps_memory = false;
  // An application beside agents: the cluster must not depend on it.
  bool is_worker = false;
  // It runs an older release, without kFeatureSpare, until a restart upgrades
  // it.
  bool is_old = false;
  enum class Upgrades : uint8_t {
    kAtRandom,
    kBackAndForth,  // a restart may also roll it back, if its log allows that
    kByOperator,    // World::Install()
  };
  Upgrades upgrades = Upgrades::kAtRandom;
  // By how much its wall clock is ahead. Nothing: it shows anything at each
  // start.
  std::optional<absl::Duration> wall_error = absl::ZeroDuration();
  // A watcher runs a real program in its process: see Watcher::FinishTurn().
  // The process goes on after its node has left, until World::Quit().
  bool is_driven = false;
};

struct WorldOptions {
  NetworkOptions network;
  // From an event's arrival to the turn in which the process handles it.
  Delay scheduling = {absl::Microseconds(1), absl::Microseconds(50)};
  // How often a turn handles some of the events that have arrived, not all.
  Rate short_turn = Rate::Percent(10);
  // How often a turn is delayed after it has read the clocks: it continues with
  // stale readings, like a process that was preempted.
  Rate stale_turn;
  Delay staleness = {absl::Microseconds(10), absl::Milliseconds(100)};
  // How many datagrams a kernel keeps for a process that does not read them.
  size_t datagrams_kept_max = 200;
};

// An action of a node that is for its callers.
struct Notice {
  HostId host;
  std::variant<AnswerRequest, NotifyHolder, AnnounceStanding, LeaveCompleted>
      what;
};

// How an injected fault has destroyed the state of a node.
enum class Damage : uint8_t {
  kNone,
  kCrash,  // its log was only in the memory of its process
  kDisk,   // its disk was lost, corrupted or rolled back
};

class World;

// Observes a world. Called after each step, between two steps.
class Watcher {
 public:
  virtual ~Watcher() = default;

  virtual void Started(const World&, HostId) {}
  virtual void Stepped(const World&, HostId, const Event&, const Actions&) {}
  // Within a step: the node is not to be looked at.
  virtual void Observed(const World&, HostId, const Observation&) {}
  // With HostOptions::is_driven, before TurnEnded: the program's part of the
  // turn. The node handles the returned events in the same turn.
  virtual std::vector<Event> FinishTurn(const World&, HostId) { return {}; }
  // The process is about to stop.
  virtual void Stopping(const World&, HostId) {}
  // True if the watcher has work to do in that process first, and calls
  // World::LeaveNow() itself.
  virtual bool DefersLeave(const World&, HostId, const LeaveRequested&) {
    return false;
  }

  // --- Only for watchers that were added with `listens`
  // ------------------------

  // Before a step. The step may not return, because a node may fail a CHECK.
  virtual void Stepping(const World&, HostId, const Event&) {}
  // A node's decision with its reason.
  virtual void Noted(const World&, HostId, absl::string_view) {}
  // Something was done to a machine, such as a crash or a pause; to the whole
  // world, if the HostId is HostId().
  virtual void Intervened(const World&, HostId, absl::string_view) {}
  // See World::Annotate().
  virtual void Annotated(const World&, HostId, absl::string_view,
                         bool /*is_failure*/) {}
};

// What stands between the program in each process and its node. ClientWorld
// (sim/agents) implements it with the production Custodian.
class Gateway {
 public:
  virtual ~Gateway() = default;

  virtual RequestId Submit(const World& world, HostId host, Request&& body) = 0;
  virtual void Withdraw(const World& world, HostId host, RequestId request) = 0;
  // Appends what the programs were told since the last call.
  virtual void TakeNotices(std::vector<Notice>& notices) = 0;
};

// The second driver of the engine: machines with their processes, the network
// between them, and virtual real time that jumps to whatever is due next. It
// does for all nodes what io/ does with sockets and files for one; everything
// that may vary is a random choice (choices.h).
//
// A process handles events in turns: a batch of events, then TurnEnded. While
// it is paused, events queue up.
class World {
 public:
  // `choices` is not owned and outlives the world.
  World(WorldOptions options, ChoiceSource* choices, Trace trace = Trace());
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  ~World();

  // Not owned; outlives the world. `listens`: also call Stepping(), Noted(),
  // Intervened() and Annotated().
  void AddWatcher(Watcher* watcher, bool listens = false);
  // Not within a step.
  void RemoveWatcher(Watcher* watcher);

  // --- Machines and processes ------------------------------------------------

  HostId AddHost(HostOptions options);
  // Starts a process with what the disk kept. REQUIRES: none runs there.
  void Start(HostId host);
  // SIGKILL. REQUIRES: a process runs there.
  void Crash(HostId host);
  // The process handles what has arrived, and exits. REQUIRES: it runs.
  void Quit(HostId host);
  // SIGSTOP and SIGCONT.
  void Pause(HostId host);
  void Resume(HostId host);
  void WipeDisk(HostId host);
  // REQUIRES: no process runs there, and the disk is empty.
  void RestoreBackup(HostId host, const Backup& backup, bool is_complete) {
    At(host).disk.RestoreBackup(backup, is_complete);
  }
  // Its next process gets NodeOptions::bootstrap if its first one did.
  void BootstrapAgain(HostId host) { At(host).bootstraps = true; }
  // Chooses the release of its next process. REQUIRES: none runs there.
  void Install(HostId host, bool is_old);
  // What was saved at one address goes on at the other. REQUIRES: no process
  // runs at either.
  void SwapDisks(HostId a, HostId b);
  // The nodes whose disks know that `copy` is an old one.
  std::vector<NodeId> FindWitnesses(const SavedState& copy) const;
  // The next process finds `copy`. Until it gives up that id, it exchanges
  // frames with witnesses alone: nobody else could know better (README.md,
  // "Assumptions"). REQUIRES: no process runs there.
  void RestoreDisk(HostId host, SavedState copy);
  // The same without that restriction, so Raft promises nothing any more.
  void ReplaceDisk(HostId host, const SavedState& copy) {
    At(host).disk.Replace(copy);
  }
  void GiveUpLog(HostId host) { At(host).disk.GiveUpLog(); }
  void FillDisk(HostId host, absl::Duration time);
  // The same, but saves succeed, because the journal has reserved space.
  void FillDiskButReserve(HostId host, absl::Duration time);
  void SlowDisk(HostId host, Delay delay);
  void SpeedUpDisk(HostId host);  // to what its options say
  void SetClockRates(HostId host, int64_t slow_ppm, int64_t fast_ppm);
  void JumpClocks(HostId host, absl::Duration slow, absl::Duration fast);
  // From now on no turn is delayed after it has read the clocks.
  void StopStaleTurns() { options_.stale_turn = Rate::Never(); }
  // Each turn starts this late, until SpeedUp().
  void SlowDown(HostId host, Delay scheduling);
  void SpeedUp(HostId host);
  // The process crashes during its next save, or because that save fails,
  // unless Disarm() is called before.
  void CrashAtNextSave(HostId host);
  void FailNextSave(HostId host);
  void Disarm(HostId host);
  // Whether it sends messages of another protocol version than the others.
  void SetOtherVersion(HostId host, bool speaks_other_version);
  // Changes apply to processes that start later.
  NodeOptions& node_options(HostId host);
  // Writes into the trace, and tells watchers, what was done to the world.
  void NoteIntervention(absl::string_view what);
  // The same for what the program on `host` says, or the test if it is
  // HostId(). The text is part of hash().
  void Annotate(HostId host, absl::string_view text, bool is_failure = false);

  // --- Callers ---------------------------------------------------------------

  // Not owned; outlives its use.
  void set_gateway(Gateway* gateway) { gateway_ = gateway; }
  // Requests of the program that embeds the member. REQUIRES: a gateway is set.
  RequestId Submit(HostId host, Request request);
  void Withdraw(HostId host, RequestId request);
  // Only for the gateway, and for tests of a bare node: no program can do this.
  // The caller must release a revoked lock itself.
  RequestId SubmitToNode(HostId host, Request request);
  void WithdrawFromNode(HostId host, RequestId request);
  void Leave(HostId host, LeaveRequested how = {});
  void LeaveNow(HostId host, LeaveRequested how);
  void Initialize(HostId host) { Enqueue(host, InitOrdered{}); }
  // An administrator says that the cluster is lost (RecoveryOrdered).
  void Recover(HostId host);
  void Dissolve(HostId host, ClusterId into) {
    Enqueue(host, DissolutionOrdered{into});
  }
  // Any event, for the next turn. Within a step, only if that is TurnEnded.
  void Enqueue(HostId host, Event event);
  // The name service has answered.
  void ResolveSeeds(HostId host, const SeedsResolved& seeds) {
    Enqueue(host, seeds);
  }
  // What nodes told their callers since the last call. With a gateway, answers
  // and notices about locks come from it, after the others.
  std::vector<Notice> TakeNotices();

  // --- Time ------------------------------------------------------------------

  RealInstant now() const { return now_; }
  const NodeOptions& node_options(HostId host) const {
    return At(host).options.node;
  }
  // What a correct wall clock shows.
  absl::Time wall_time() const {
    return absl::FromUnixSeconds(1) + (now_ - RealInstant());
  }
  RealInstant NextDue() const;
  // Advances time to NextDue() and does the next thing that is due.
  void RunNext();
  // Advances time to `at`; nothing else happens. REQUIRES: at <= NextDue().
  void PassTime(RealInstant at);

  Network& network() { return network_; }
  FaultCounts& fault_counts() { return fault_counts_; }

  // --- For watching ----------------------------------------------------------

  size_t host_count() const { return hosts_.size(); }
  HostRange hosts() const { return HostRange(hosts_.size()); }
  // Null if no process runs there.
  const Node* node(HostId host) const;
  bool IsPaused(HostId host) const { return At(host).is_paused; }
  // Whether its process, or the next one, speaks for the id of an old copy.
  bool IsOutdated(HostId host) const;
  // Events that have arrived and were not handled yet.
  size_t EventsWaiting(HostId host) const { return At(host).inbox.size(); }
  bool WasStarted(HostId host) const { return At(host).process > 0; }
  // It was told to found another cluster, and is in none yet.
  bool IsRecovering(HostId host) const { return At(host).recovers; }
  // Each of its turns starts late.
  bool IsSlow(HostId host) const { return At(host).is_slow; }
  bool SpeaksOtherVersion(HostId host) const {
    return At(host).speaks_other_version;
  }
  const ClockPair& clock(HostId host) const { return At(host).options.clock; }
  const Disk& disk(HostId host) const { return At(host).disk; }
  bool KeepsDisk(HostId host) const { return At(host).options.keeps_disk; }
  bool IsWorker(HostId host) const { return At(host).options.is_worker; }
  bool IsOld(HostId host) const { return At(host).options.is_old; }
  Damage DamageOf(NodeId node) const;
  // When the clocks were read for the last step.
  RealInstant read_at() const { return read_at_; }
  // And what they showed.
  const Now& reading() const { return reading_; }
  Now Read(HostId host) const { return At(host).options.clock.At(now_); }
  // The machine with this address, if any.
  std::optional<HostId> HostAt(const Address& address) const;
  // "n2", or the address if no machine has it.
  std::string NameOf(const Address& address) const;
  const Network& network() const { return network_; }
  const FaultCounts& fault_counts() const { return fault_counts_; }

  uint64_t steps() const { return steps_; }
  uint64_t hash() const { return hash_.value(); }
  Trace& trace() { return trace_; }

 private:
  class Listener;

  struct TurnDue {
    HostId host;
    uint64_t process;
    // Set if the turn was delayed: its clock readings, when they were taken,
    // and how many events it handles.
    std::optional<Now> now;
    RealInstant read_at;
    size_t batch = 0;
  };
  enum class SaveFault : uint8_t { kNone, kCrash, kFail };

  struct Host {
    HostOptions options;
    Disk disk;
    Chance chance;  // of scheduling
    std::unique_ptr<Listener> listener;

    // The process.
    std::optional<Node> node;
    uint64_t process = 0;  // how many were started
    absl::Duration wall_error;
    bool bootstraps = false;  // the next process, though it is not the first
    bool is_paused = false;
    bool is_slow = false;
    bool has_exited = false;
    bool was_kicked = false;  // and has not been told to leave yet
    bool recovers = false;    // it is to found another cluster
    SaveFault save_fault = SaveFault::kNone;  // of the next save
    bool speaks_other_version = false;
    Delay scheduling;
    std::optional<TurnDue> held_turn;  // a turn that the pause interrupted
    std::vector<Event> inbox;
    size_t datagrams_in_inbox = 0;
    bool turn_is_planned = false;
    RealInstant wake_at = RealInstant::Never();
  };

  struct WakeDue {
    HostId host;
    uint64_t process;
    RealInstant at;
  };
  struct SaveDue {
    HostId host;
    uint64_t process;
  };
  struct CrashDue {
    HostId host;
    uint64_t process;
  };
  using Due = std::variant<TurnDue, WakeDue, SaveDue, CrashDue>;

  Host& At(HostId host);
  const Host& At(HostId host) const;

  // See RestoreDisk().
  bool MayTalk(HostId host, const Address& other) const;

  void Handle(const TurnDue& due);
  void Handle(const WakeDue& due);
  void Handle(const SaveDue& due);
  void Handle(const CrashDue& due);
  // Returns false if the turn is delayed.
  bool BeginTurn(const TurnDue& due, Now* now, size_t* batch);
  void StepBatch(HostId host, const Now& now, size_t batch);
  void PlanTurn(HostId host);
  void ArmWake(HostId host);
  void Step(HostId host, const Now& now, const Event& event);
  void Save(HostId host, const SaveState& order);
  static std::string InVersionOf(const Host& host, const std::string& bytes);
  void Perform(HostId host, const Action& action);
  void Stop(HostId host);
  // The process is gone, and with it what it was saving.
  void CrashDisk(HostId host);
  void Exit(HostId host);
  int64_t WallClockOf(HostId host) const;
  void SetWallClock(HostId host);
  void ChooseRelease(HostId host, const std::optional<SavedState>& saved);
  NodeOptions OptionsOfNextProcess(HostId host);
  void TraceLine(HostId host, absl::string_view mark, absl::string_view what);
  void NoteIntervention(HostId host, absl::string_view what);
  void NoteDecision(HostId host, absl::string_view decision);
  void NoteObservation(HostId host, const Observation& observation);

  WorldOptions options_;
  ChoiceSource* choices_;
  Trace trace_;
  Describer describer_;
  std::vector<Watcher*> watchers_;
  std::vector<Watcher*> listeners_;
  Gateway* gateway_ = nullptr;

  RealInstant now_;
  RealInstant read_at_;
  Now reading_;
  Agenda<Due> agenda_;
  Network network_;
  FaultCounts fault_counts_;
  std::vector<Host> hosts_;
  std::map<NodeId, Damage> damage_;
  bool has_old_copies_ = false;  // RestoreDisk() was called
  std::vector<Notice> notices_;
  Actions spare_actions_;  // kept for its memory
  uint64_t next_request_ = 1;
  bool line_is_traced_ = false;  // the current step has a line in the trace

  uint64_t steps_ = 0;
  TraceHash hash_;
};

}  // namespace cachalot::sim

#endif  // SIM_WORLD_WORLD_H_
