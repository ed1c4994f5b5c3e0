#include "sim/judge/ordered_changes.h"

#include <optional>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "engine/node/node.h"
#include "engine/wire/codec.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {
namespace {

std::optional<Envelope> FindEnvelope(const Event& event) {
  const auto* const frame = std::get_if<FrameReceived>(&event);
  if (frame == nullptr) return std::nullopt;
  absl::StatusOr<Envelope> envelope = Decode(frame->bytes);
  if (!envelope.ok()) return std::nullopt;
  return *std::move(envelope);
}

}  // namespace

void OrderedChanges::Started(const World& world, HostId host) {
  const Node& node = *world.node(host);
  processes_[host] = {.remembered = node.memory().cluster};
  const Boxed<Backup>& pending = world.disk(host).pending_values();
  const bool restores = pending != nullptr && node.memory().is_lost &&
                        pending->log_end().index == LogIndex();
  if (!restores && !node.options().force_bootstrap) return;
  standing_.clear();
  has_bootstrap_order_ = true;
}

// An operator who recovers or dissolves may mean any cluster so far.
void OrderedChanges::NoteOrders(const Node& node, const Event& event) {
  if (std::holds_alternative<RecoveryOrdered>(event) ||
      std::holds_alternative<DissolutionOrdered>(event))
    standing_.clear();
  const Memory& memory = node.memory();
  const bool was_last = node.has_left() && (memory.is_over || memory.is_lost);
  if (was_last) standing_.erase(memory.cluster);
  has_bootstrap_order_ |=
      was_last || std::holds_alternative<RecoveryOrdered>(event);
}

// An order reaches the process that is given it, and then the processes that
// hear from that one while it has no cluster. It still holds if founders that
// are out of reach open a cluster meanwhile.
void OrderedChanges::FollowOrder(const Node& node, const Event& event,
                                 const std::optional<Envelope>& received,
                                 Process& process) {
  process.has_order |= std::holds_alternative<InitOrdered>(event) ||
                       std::holds_alternative<RecoveryOrdered>(event) ||
                       (received.has_value() && received->cluster.IsNone() &&
                        ordered_ids_.contains(received->from));
  if (node.client().has_session()) process.has_order = false;
  if (process.has_order) ordered_ids_.insert(node.id());
}

void OrderedChanges::Stepped(const World& world, HostId host,
                             const Event& event, const Actions& /*actions*/) {
  const Node& node = *world.node(host);
  const ClusterId cluster = node.identity().cluster;
  if (node.client().has_session() && opened_.insert(cluster).second) {
    standing_.insert(cluster);
    has_bootstrap_order_ = false;
  }
  NoteOrders(node, event);
  Process& process = processes_[host];
  // A frame can make a process bootstrap in the step in which it arrives.
  const std::optional<Envelope> received =
      cluster.IsNone() || process.has_bootstrapped ? FindEnvelope(event)
                                                   : std::nullopt;
  FollowOrder(node, event, received, process);
  if (std::exchange(process.has_bootstrapped, false))
    CheckBootstrap(world, host);
  process.remembered = node.memory().cluster;
  process.has_vote = node.consensus().IsVoter(node.id());
  process.shares_votes = process.has_vote &&
                         node.consensus().commit() > LogIndex() &&
                         node.consensus().configuration().voters.size() > 1;
  if (!cluster.IsNone()) process.heard.clear();
  if (!received.has_value() || !cluster.IsNone()) return;
  // A founder cannot tell whether a bootstrap that it agreed to has succeeded.
  const PastCluster* const past = node.memory().FindPast(received->cluster);
  if (past == nullptr || *past == PastCluster{.cluster = received->cluster})
    process.heard.insert(received->cluster);
}

void OrderedChanges::Observed(const World& world, HostId host,
                              const Observation& observation) {
  if (!world.node_options(host).keeps_log) return;
  if (std::holds_alternative<ClusterFounded>(observation))
    processes_[host].has_bootstrapped = true;
  if (const auto* const dissolved = std::get_if<ClusterDissolved>(&observation))
    CheckDissolution(world, host, *dissolved);
}

void OrderedChanges::CheckBootstrap(const World& world, HostId host) {
  const NodeOptions& options = world.node_options(host);
  if (options.on_majority_loss == OnMajorityLoss::kRecover) return;
  const Process& process = processes_[host];
  for (const ClusterId earlier : standing_) {
    if (process.remembered == earlier || process.heard.contains(earlier)) {
      judge_.Complain(world, host,
                      Say("bootstraps without an order, although it knows of "
                          "cluster ",
                          earlier));
    }
  }
  if (options.await_init && process.remembered.IsNone() && !process.has_order &&
      !has_bootstrap_order_)
    judge_.Complain(world, host, "bootstraps without `init`");
}

void OrderedChanges::CheckDissolution(const World& world, HostId host,
                                      const ClusterDissolved& dissolved) {
  using enum ClusterDissolved::Reason;
  if (!standing_.contains(dissolved.cluster)) return;
  const NodeOptions& options = world.node_options(host);
  const Process& process = processes_[host];
  const bool may_merge = options.on_split == OnSplit::kMerge;
  if (dissolved.reason == kVotersLost &&
      options.on_majority_loss != OnMajorityLoss::kRecover) {
    judge_.Complain(world, host, "gives up its log without an order");
  } else if (dissolved.reason == kOtherHasLeader && !may_merge &&
             process.shares_votes) {
    judge_.Complain(world, host,
                    "takes its vote to another cluster without an order");
  } else if (dissolved.reason == kAgreed && !may_merge && process.has_vote &&
             judge_.table(dissolved.cluster).lock_count() > 0) {
    judge_.Complain(world, host,
                    "its cluster has locks, and merges without an order");
  }
}

}  // namespace cachalot::sim
