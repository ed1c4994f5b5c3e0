#ifndef TESTS_ENGINE_TESTING_TEST_CLUSTER_H_
#define TESTS_ENGINE_TESTING_TEST_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/saved_state.h"
#include "sim/world/agenda.h"
#include "sim/world/instant.h"

namespace cachalot {

// A few nodes on a network that delays everything by one millisecond and loses
// nothing, except to and from nodes that are cut off. For tests of what single
// nodes do, without faults or judge: those are the simulator's. Nodes are
// numbered from 1.
class TestCluster {
 public:
  explicit TestCluster(uint64_t seed = 1) : seed_(seed) {}

  static Address AddressOf(int node) {
    return Address::V4(10, 0, 0, static_cast<uint8_t>(node), 7946);
  }
  static FastInstant Fast(absl::Duration at) {
    return FastInstant() + absl::Hours(1) + at;
  }

  // `edit` may change the options before the node is made.
  void Start(int node, std::vector<int> seeds,
             const std::function<void(NodeOptions&)>& edit = {});
  // Starts a process that finds `disk`, and goes on with the seeds and the
  // memory that it has.
  void StartWithDisk(int node, SavedState disk,
                     const std::function<void(NodeOptions&)>& edit = {});
  // All that the processes of `node` have saved. What they order is saved at
  // once.
  const SavedState& DiskOf(int node) const { return disks_.at(node); }
  // Nothing that the node orders to save is done until its disk works again.
  void HangDisk(int node) { hung_disks_.emplace(node, SaveId()); }
  void FreeDisk(int node);
  // The process ends at once.
  void Kill(int node) { nodes_.erase(node); }
  void CutOff(int node) { cut_off_.insert(node); }
  void Reconnect(int node) { cut_off_.erase(node); }

  void Run(absl::Duration time);
  // Runs until `condition` holds, for `time` at most. True if it holds.
  bool RunUntil(const std::function<bool()>& condition,
                absl::Duration time = absl::Seconds(30));

  Node& node(int number) { return *nodes_.at(number).node; }
  bool has(int number) const { return nodes_.contains(number); }
  // The node that leads the highest term; 0 if none does.
  int Leader() const;
  absl::Duration now() const { return now_ - sim::RealInstant(); }
  Now NowAt() const {
    return {.slow = SlowInstant() + absl::Hours(2) + now(),
            .fast = Fast(now())};
  }

  RequestId Submit(int node, Request request);
  // The answer, once there is one.
  std::optional<Answer> AnswerTo(RequestId request) const;
  // Submits and runs until it is answered.
  Answer Ask(int node, Request request);
  const std::vector<std::pair<int, NotifyHolder>>& notices() const {
    return notices_;
  }
  void Deliver(int node, const Event& event);
  bool has_left(int node) const { return left_.contains(node); }
  // Why the node last refused to leave; empty if it never did.
  const std::string& RefusalOf(int node) { return refusals_[node]; }
  // The values that StartWithDisk() finds beside the disk.
  Boxed<Backup>& PendingValuesOf(int node) { return pending_values_[node]; }
  const std::vector<Backup>& OrphansOf(int node) { return orphans_[node]; }
  // What the processes of `node` had saved last, if they keep a memory.
  const Memory* FindMemory(int node) const;

  // Called with each parcel on its way, before `filter` sees what is in it.
  std::function<void(int from, const std::string& bytes)> on_parcel;
  // Called with each message on its way; false loses it.
  std::function<bool(int from, const Address& to, const std::string& bytes)>
      filter;

 private:
  struct Running {
    std::optional<Node> node;
    uint64_t process = 0;
  };
  // What arrives at a node; if `process` is set, only at that process.
  struct Due {
    int node = 0;
    uint64_t process = 0;
    Event event;
  };

  NodeOptions OptionsOf(int node);
  void Run(int node, absl::StatusOr<Node> made);
  void Perform(int node, Actions actions);
  void Write(int node, const StateChange& change);

  uint64_t seed_;
  sim::RealInstant now_;
  uint64_t starts_ = 0;
  uint64_t deliveries_ = 0;
  uint64_t last_request_ = 0;
  std::map<int, Running> nodes_;
  std::set<int> cut_off_;
  std::set<int> left_;
  std::map<int, SaveId> hung_disks_;  // with the last order
  std::map<int, SavedState> disks_;
  std::map<int, Boxed<Backup>> pending_values_;
  std::map<int, std::vector<Backup>> orphans_;
  std::map<int, std::string> refusals_;
  sim::Agenda<Due> agenda_;
  std::map<RequestId, Answer> answers_;
  std::vector<std::pair<int, NotifyHolder>> notices_;
};

// Asks for a lock at once, or waits for it.
AcquireRequest Try(std::string key, absl::Duration ttl = absl::Seconds(30));
AcquireRequest Wait(std::string key, absl::Duration wait,
                    absl::Duration ttl = absl::Seconds(30));

// Whether `nodes`, and nobody else, are the voters, settled and with sessions.
bool AllVote(TestCluster& cluster, const std::vector<int>& nodes);
// Nodes 1 to 3, until all vote.
void StartThree(TestCluster& cluster);

}  // namespace cachalot

#endif  // TESTS_ENGINE_TESTING_TEST_CLUSTER_H_
