#include "sim/clients/job_client.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/node/node.h"

namespace cachalot::sim {
namespace {

constexpr uint64_t kQueueLength = 4;

std::string ItemKey(uint64_t item) { return absl::StrCat("queue/", item); }
// Long enough for a restore in several parts.
std::string ItemValue(uint64_t item) {
  return absl::StrCat(item, std::string(100, '.'));
}

}  // namespace

void JobClient::Tick(World& world) {
  if (!is_active_) return;
  chance_.BeginItem();
  const HostId host(1 + chance_.Below(world.host_count()));
  if (world.node(host) == nullptr || !world.node(host)->client().has_session())
    return;
  cron_.Turn(world, host);
  if (!chance_.Happens(Rate::Percent(60))) return;
  const bool adds = added_ - finished_ < kQueueLength;
  write_ = {.item = adds ? ++added_ : ++finished_};
  write_.key = ItemKey(write_.item);
  if (adds) write_.value = ItemValue(write_.item);
  write_.request = world.Submit(
      host, AcquireRequest{.key = write_.key, .ttl = absl::Seconds(1)});
}

void JobClient::Hear(World& world, const Notice& notice) {
  cron_.Hear(world, notice);
  const auto* told = std::get_if<AnswerRequest>(&notice.what);
  if (told == nullptr || told->request != write_.request ||
      told->answer.outcome != Outcome::kOk ||
      world.node(notice.host) == nullptr)
    return;
  if (!write_.token.IsNone()) {
    NoteWritten(world, notice.host);
    world.Submit(notice.host, ReleaseRequest{write_.key, write_.token});
    return;
  }
  write_.token = told->answer.token;
  write_.request = world.Submit(
      notice.host,
      SetValueRequest{write_.key, write_.token, write_.value, /*stays=*/true});
}

void JobClient::NoteWritten(const World& world, HostId host) {
  const ClusterId cluster = world.node(host)->identity().cluster;
  if (cluster.IsNone()) return;
  const LogIndex index = judge_.committed(cluster);
  for (const HostId other : world.hosts()) {
    const Node* node = world.node(other);
    if (node == nullptr || node->identity().cluster != cluster ||
        node->consensus().commit() != index)
      continue;
    acknowledged_.push_back({cluster, index, node->consensus().TermAt(index),
                             write_.item, !write_.value.empty()});
    return;
  }
}

JobClient::Items JobClient::FindKnownItems(const Node& node) const {
  const Consensus& log = node.consensus();
  Items items;
  for (const Acknowledged& write : acknowledged_) {
    const bool is_known =
        write.index <= log.commit() || (write.index <= log.last_index() &&
                                        log.TermAt(write.index) == write.term);
    if (is_known && write.cluster == node.identity().cluster)
      items[write.item] = write.exists;
  }
  return items;
}

void JobClient::Started(const World& world, HostId host) {
  const auto expected = expected_.find(host);
  if (expected == expected_.end()) return;
  // The order was not saved, or the disk is another or an empty one.
  const Node& node = *world.node(host);
  const bool goes_on =
      node.identity().cluster == expected->second.cluster &&
      (node.memory().is_lost || !node.identity().cluster.IsNone());
  if (!goes_on || world.fault_counts().At(Fault::kMove).applied > 0)
    expected_.erase(expected);
}

void JobClient::Observed(const World& /*world*/, HostId host,
                         const Observation& observation) {
  if (!expected_.contains(host)) return;
  if (const auto* founded = std::get_if<ClusterFounded>(&observation))
    expected_[host].cluster = founded->cluster;
  if (std::holds_alternative<ClusterJoined>(observation)) expected_.erase(host);
}

void JobClient::Stepped(const World& world, HostId host, const Event& event,
                        const Actions& /*actions*/) {
  if (std::holds_alternative<RecoveryOrdered>(event) &&
      !world.IsRecovering(host))
    expected_.erase(host);
  const auto expected = expected_.find(host);
  if (expected == expected_.end()) return;
  const ClusterId cluster = expected->second.cluster;
  if (cluster.IsNone() || world.node(host)->has_pending_values()) return;
  for (const auto& [item, exists] : expected->second.items) {
    const std::vector<std::string> values =
        judge_.table(cluster).Get({ItemKey(item)}, ClusterTime()).values;
    if (!exists && !values.empty()) {
      judge_.Complain(
          world, host,
          Say("the finished item ", item, " is back in the successor"));
    } else if (exists && item > finished_ &&
               values != std::vector{ItemValue(item)}) {
      judge_.Complain(world, host, Say("the successor lacks item ", item));
    }
  }
  expected_.erase(expected);
}

}  // namespace cachalot::sim
