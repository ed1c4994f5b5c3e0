#ifndef SIM_CLIENTS_LOCK_WORKLOAD_H_
#define SIM_CLIENTS_LOCK_WORKLOAD_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/time/time.h"
#include "engine/types/action.h"
#include "engine/types/demand.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"
#include "sim/checkers/checkers.h"
#include "sim/clients/history.h"
#include "sim/clients/linearizability.h"
#include "sim/clients/resource.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/world/agenda.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

struct WorkloadOptions {
  uint64_t clients_per_host = 2;
  uint64_t keys = 2;
  // Mean time from an answer to the next request: `think` without a lock,
  // `hold` with one.
  absl::Duration think = absl::Milliseconds(250);
  absl::Duration hold = absl::Milliseconds(250);
  Delay ttl = {absl::Seconds(1), absl::Seconds(5)};
  Delay wait = {absl::Milliseconds(10), absl::Seconds(3)};
  Rate waits = Rate::Percent(60);  // the other acquires do not wait
  Rate renews = Rate::Percent(30);
  Rate abandons = Rate::Percent(5);  // never releases
  Rate withdraws = Rate::Percent(10);
  Rate lists = Rate::Percent(5);
  Rate revokes = Rate::Percent(40);  // instead of a list
  // Of acquires: not for one alone. Then the last key is a semaphore, and the
  // others are wanted in all modes, and clients ask for more than one lock, or
  // for the same in several ways.
  Rate shares = Rate::Never();
  Rate asks_for_more = Rate::Percent(30);  // of those that hold a lock
  // How often clients use each of these: several keys, a delay, the cache, a
  // value, a hand-over, a watch.
  Rate extras = Rate::Never();
  // A holder that writes a value writes so many more, milliseconds apart, so
  // that one write can overtake another.
  uint64_t more_writes = 0;
  // How often clients use each of these:  a successor named by owner, the other
  // lists, and a watch that is withdrawn.
  Rate rarities = Rate::Never();
  // Clients sometimes disagree on the number of permits.
  bool mixes_permits = false;
  ResourceOptions resources;
  HistoryRules rules;
};

// Clients on every machine that acquire, renew, release, abandon, list and
// revoke a few locks, and write the resources that these protect. A client
// lives in a process: if the process is cut off, paused or killed, so is the
// client. At the end Check() checks the answers that they got, and the
// resources.
class LockWorkload : public Workload {
 public:
  // `choices` and `judge` outlive the workload. Time is divided into
  // slots, and what a client does in a slot is one item of its stream; the
  // minimal choice is to do nothing. So removing an operation from a choice log
  // does not move the others.
  LockWorkload(WorkloadOptions options, ChoiceSource* choices, Judge* judge)
      : options_(options),
        choices_(choices),
        judge_(*judge),
        resources_(options.resources, choices) {}

  void Started(const World& world, HostId host) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;
  void Stopping(const World& world, HostId host) override;

  // What a Custodian tells its embedder. Hear() would come too late, because
  // the node may change its cluster later in the same turn.
  void Learn(const World& world, const Notice& notice);

  RealInstant NextDue() const override;
  // Lets the client or the resource that is due act.
  void RunNext(World& world) override;

  // From now on clients release the locks they hold and acquire none.
  void Stop(World& /*world*/) override { is_stopped_ = true; }

  // For clients outside the nodes, which use the same locks.
  bool shares() const { return options_.shares != Rate::Never(); }
  KeyDemand DrawKeyDemand(Chance& chance) const;
  // Any cluster may grant this request from now on, without telling anybody.
  void NoteOutsideAcquire(RealInstant now, const AcquireRequest& request);
  void RecordOutside(ClusterId cluster, Operation operation);

  // At the end of a run: checks the resources and the whole history.
  Complaint Check() const override;

  // If there are several clusters, the locks of the second and later ones are
  // separate: "key-1@2".
  const History& history() const { return history_; }
  History TakeHistory() { return std::move(history_); }
  const ResourceCounters& resources() const { return resources_.counters(); }

 private:
  enum class State : uint8_t {
    kIdle,
    kAsking,
    kHolding,
    kAbandoning,  // holds, and never releases
    kReleasing,
  };

  // A lock that a client has.
  struct Held {
    RequestId request;  // that asked for it
    std::string key;    // as its node knows it
    std::string lock;   // its name in the history
    FencingToken token;
    // What the lock protects refuses older tokens: so one grant is used of each
    // lock, and none that others may have, too.
    bool is_used = true;
    // When its lease ends at the current clock rate, if it is not renewed.
    RealInstant believes_until;
    bool is_revoked = false;  // by an administrator, or since its member leaves
  };

  struct Client {
    std::string name;     // "n2.1/0": client 0 of the first process on n2
    uint64_t stream = 0;  // number of its choices for visits to the resource
    Chance chance;        // its other choices; the same stream in each process
    State state = State::kIdle;
    RequestId request;            // open, if kAsking or kReleasing
    std::string key;              // that it asked for last
    std::vector<KeyDemand> also;  // and those that it asked for with it
    size_t operation = 0;         // in history_; the last
    std::vector<Held> held;       // it renews or releases the last next
    // Beside its other requests it follows a lock, or all.
    WatchRequest watch;
    RequestId watching;  // the open Get or watch

    std::vector<FencingToken> Tokens() const;
  };
  using ClientKey = std::pair<HostId, uint64_t>;

  // The state of a machine's node after its last step.
  struct Seen {
    ClusterId cluster;
    FastInstant session_belief_end;
  };

  struct Slot {
    HostId host;
    uint64_t process;
  };
  // A client acts. If `withdrawn` is set, it withdraws that request, if that is
  // still open; otherwise it does its next operation.
  struct Due {
    ClientKey client;
    uint64_t process;
    RequestId withdrawn;
  };
  struct Write {
    Slot process;
    SetValueRequest request;
  };

  // What clients do.
  void Handle(World& world, const Write& write);
  void Handle(World& world, const Slot& slot);
  void Handle(World& world, const Due& due);
  bool Decides(Client& client);
  void PlanSlot(HostId host, RealInstant now);
  bool IsGone(HostId host, uint64_t process) const;
  void BeginOperation(World& world, const ClientKey& key, Client& client);
  void LookUp(World& world, const ClientKey& key, Client& client);
  void Acquire(World& world, const ClientKey& key, Client& client);
  std::string DrawKey(Client& client) const;
  Demand DrawDemand(Chance& chance, const std::string& key) const;
  bool UsesExtra(Client& client) const;
  bool UsesRarity(Client& client) const;
  void DrawExtras(Client& client, AcquireRequest& request);
  void Watch(World& world, HostId host, Client& client);
  void RenewOrRelease(World& world, const ClientKey& key, Client& client);
  void Withdraw(World& world, const ClientKey& key, const Client& client);
  void Ask(World& world, const ClientKey& key, Client& client,
           Operation operation, Request request);
  void RecordOtherKeys(const Client& client, ClusterId cluster);

  // What they are told.
  void HearAnswer(const World& world, const AnswerRequest& answer);
  void HearLoss(const World& world, HostId host, const NotifyHolder& notice);
  void Hold(const World& world, const ClientKey& key, Client& client);
  void RecordLoss(const Client& client, const Held& held, RealInstant called,
                  RealInstant returned, LossReason reason);

  // What they know.
  void NoteBelief(const World& world, HostId host, Held& held);
  void NoteCluster(HostId host, ClusterId before, ClusterId cluster);
  std::string LockName(const std::string& key, ClusterId cluster);
  void RunResource(World& world);
  bool Believes(const World& world, const Holder& holder) const;

  template <typename Visitor>
  void ForEachClient(HostId host, Visitor visit);

  WorkloadOptions options_;
  ChoiceSource* choices_;
  Judge& judge_;
  bool is_stopped_ = false;
  Agenda<std::variant<Slot, Due, Write>> agenda_;
  Resources resources_;
  std::map<ClientKey, Client> clients_;
  std::map<HostId, Seen> seen_;
  std::vector<ClusterId> clusters_;  // in the order in which they were seen
  absl::btree_map<RequestId, ClientKey> open_;
  History history_;
  // The first outside acquire of each kind. Each cluster's history has them.
  History outside_;
};

}  // namespace cachalot::sim

#endif  // SIM_CLIENTS_LOCK_WORKLOAD_H_
