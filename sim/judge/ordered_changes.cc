#include "sim/judge/ordered_changes.h"

#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "engine/node/node.h"
#include "engine/wire/codec.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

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
  has_bootstrap_order_ |= was_last ||
                          std::holds_alternative<RecoveryOrdered>(event) ||
                          std::holds_alternative<InitOrdered>(event);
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
  if (std::exchange(process.has_bootstrapped, false))
    CheckBootstrap(world, host);
  process.remembered = node.memory().cluster;
  process.has_vote = node.consensus().IsVoter(node.id());
  process.shares_votes = process.has_vote &&
                         node.consensus().commit() > LogIndex() &&
                         node.consensus().configuration().voters.size() > 1;
  if (!cluster.IsNone()) process.heard.clear();
  const auto* const frame = std::get_if<FrameReceived>(&event);
  if (frame == nullptr || !cluster.IsNone()) return;
  const absl::StatusOr<Envelope> envelope = Decode(frame->bytes);
  if (!envelope.ok()) return;
  // A founder cannot tell whether a bootstrap that it agreed to has succeeded.
  const PastCluster* const past = node.memory().FindPast(envelope->cluster);
  if (past == nullptr || *past == PastCluster{.cluster = envelope->cluster})
    process.heard.insert(envelope->cluster);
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
  if (options.await_init && process.remembered.IsNone() &&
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
