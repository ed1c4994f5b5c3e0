#ifndef SIM_EXPLORE_DURABLE_WORLD_H_
#define SIM_EXPLORE_DURABLE_WORLD_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "engine/types/backup.h"
#include "engine/types/event.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "sim/explore/data_directory.h"
#include "sim/explore/durable_judge.h"
#include "sim/explore/durable_network.h"
#include "sim/explore/machine.h"
#include "sim/explore/value_clients.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

struct DurableOptions {
  // The first three are the founders. [1, 8]
  uint64_t machines = 3;
  // One more machine runs a cluster of its own, until it is told to join. The
  // cluster of the others begins with a lock, and without a value.
  bool has_newcomer = false;
  // The founders bootstrap nothing from blank directories before `init`.
  bool await_init = false;
  // --on-split merge and --on-majority-loss recover.
  bool has_standing_orders = false;
  Observer* observer = nullptr;  // of all nodes; not owned
};

// Machines with data directories, their network, their clients and their judge.
// A copyable value. Unlike a SmallWorld it changes its machines in place,
// because a recovery takes thousands of turns.
//
// Time passes only in the functions that run the world. They return early after
// a violation.
class DurableWorld {
 public:
  // How a process is started.
  enum class Flags : uint8_t {
    kUsual,
    kForceBootstrap,
    kForceBootstrapAlone,  // with only its own name in --founders
  };

  // What the operator keeps for one machine.
  struct Shelf {
    std::optional<DataDirectory> removed;
    std::optional<DataDirectory> copy;
    bool runs_alone = false;  // its configuration names no other machine
  };

  // All directories are blank, and no process runs.
  explicit DurableWorld(const DurableOptions& options);

  // --- Processes and directories ---------------------------------------------

  // Does nothing if a process runs.
  void Start(HostId host, Flags flags = Flags::kUsual);
  // Kills the process, if one runs. Its open saves are lost.
  void Kill(HostId host);
  // Kills the process, and gives the machine another directory.
  void SetDirectory(HostId host, DataDirectory directory,
                    bool is_old_copy = false);
  // REQUIRES, of both: a process runs.
  void Tell(HostId host, Event event);
  void Begin(HostId host, ValueClients::Call call);

  // --- Running ---------------------------------------------------------------

  // Runs calmly, with everything in the order in which it is due, until
  // `is_done` or for `limit`.
  void RunUntil(absl::Duration limit, absl::FunctionRef<bool()> is_done);
  void Run(absl::Duration duration);
  // Runs calmly until no machine has changed its id, cluster or readiness for a
  // while.
  void Settle();
  // Takes a few hundred steps at most, by priorities that `seed` draws (PCT;
  // see Walker). Packets and saves may remain under way.
  void Race(uint64_t seed);

  // --- Parts -----------------------------------------------------------------

  const DurableOptions& options() const { return options_; }
  RealInstant now() const { return now_; }
  HostRange hosts() const { return HostRange(machines_.size()); }
  uint64_t host_count() const { return machines_.size(); }
  // Whose turn it is or was last.
  HostId active() const { return active_; }
  uint64_t turns() const { return turns_; }
  const Machine& machine(HostId host) const {
    return machines_[host.value() - 1];
  }
  Shelf& shelf(HostId host) { return shelves_[host.value() - 1]; }
  // The last that the operator has saved.
  std::optional<Backup>& backup() { return backup_; }
  DurableNetwork& network() { return network_; }
  const ValueClients& clients() const { return clients_; }
  DurableJudge& judge() { return judge_; }
  const DurableJudge& judge() const { return judge_; }

 private:
  // One thing that can happen next.
  struct Step {
    enum class Kind : uint8_t { kSave, kArrival, kWake };
    Kind kind = Kind::kWake;
    RealInstant due = RealInstant::Never();
    HostId host;
    size_t position = 0;  // among the network's arrivals
  };

  NodeOptions OptionsOf(HostId host, Flags flags) const;
  bool AwaitsInit(HostId host) const;
  // Calls `visit` for each save and arrival, and for the first deadline.
  void ListSteps(absl::FunctionRef<void(const Step&)> visit) const;
  void Take(const Step& step);
  void Advance(HostId host, const Stimulus& stimulus);

  DurableOptions options_;
  RealInstant now_;
  std::vector<Machine> machines_;
  std::vector<Shelf> shelves_;
  std::optional<Backup> backup_;
  DurableNetwork network_;
  ValueClients clients_;
  DurableJudge judge_;
  HostId active_;
  uint64_t turns_ = 0;
};

}  // namespace cachalot::sim

#endif  // SIM_EXPLORE_DURABLE_WORLD_H_
