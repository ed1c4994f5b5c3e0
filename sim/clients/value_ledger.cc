#include "sim/clients/value_ledger.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/node/node.h"

namespace cachalot::sim {
namespace {

std::string ValueFor(const std::string& key) {
  return absl::StrCat("<", key, ">");
}

bool IsOnDisk(const Disk& disk, const std::string& key) {
  const std::string value = ValueFor(key);
  const auto is_in_file = [&](const Backup& file) {
    return std::ranges::contains(file.values, KeptValue(key, value));
  };
  const SavedState& log = disk.contents();
  return (disk.pending_values() != nullptr &&
          is_in_file(*disk.pending_values())) ||
         absl::c_any_of(disk.orphans(), is_in_file) ||
         (log.snapshot.has_value() &&
          absl::StrContains(static_cast<std::string>(log.snapshot->table),
                            value)) ||
         absl::c_any_of(log.entries, [&](const Entry& entry) {
           return absl::StrContains(entry.payload.view(), value);
         });
}

bool IsOnAnyDisk(const World& world, const std::string& key) {
  bool is_found = false;
  for (const HostId host : world.hosts()) {
    is_found =
        is_found || (world.KeepsDisk(host) && IsOnDisk(world.disk(host), key));
  }
  return is_found;
}

}  // namespace

std::string ValueLedger::Store(World& world, HostId host) {
  key_ = absl::StrCat("ledger/", ++writes_);
  token_ = FencingToken();
  request_ =
      world.Submit(host, AcquireRequest{.key = key_, .ttl = absl::Seconds(1)});
  return key_;
}

void ValueLedger::Tick(World& world) {
  if (!chance_.Happens(Rate::Percent(40))) return;
  const HostId host(1 + chance_.Below(world.host_count()));
  if (world.node(host) != nullptr) Store(world, host);
}

void ValueLedger::Hear(World& world, const Notice& notice) {
  const auto* const told = std::get_if<AnswerRequest>(&notice.what);
  const Node* const node = world.node(notice.host);
  if (told == nullptr || told->request != request_ ||
      told->answer.outcome != Outcome::kOk || node == nullptr) {
    return;
  }
  if (token_.IsNone()) {
    token_ = told->answer.token;
    request_ = world.Submit(
        notice.host,
        SetValueRequest{key_, token_, ValueFor(key_), /*stays=*/true});
    return;
  }
  // The answer may arrive after a fault, or come from voters without disks.
  if (IsOnAnyDisk(world, key_)) values_[key_] = node->identity().cluster;
  world.Submit(notice.host, ReleaseRequest{key_, token_});
}

bool ValueLedger::IsLiveIn(ClusterId cluster, const std::string& key) const {
  return judge_.table(cluster).Get({key}, ClusterTime()).values ==
         std::vector{ValueFor(key)};
}

void ValueLedger::Audit(const World& world, HostId host) {
  if (writes_ == 0) return;
  uint64_t discards = 0;
  uint64_t losses = 0;
  for (const HostId each : world.hosts()) {
    if (!world.KeepsDisk(each)) continue;
    discards += world.disk(each).discards();
    losses += world.disk(each).losses();
  }
  const bool follows_fault = std::exchange(losses_, losses) != losses;
  if (std::exchange(discards_, discards) == discards && !follows_fault) return;
  std::erase_if(values_, [&](const auto& value) {
    if (IsOnAnyDisk(world, value.first)) return false;
    if (!follows_fault) {
      judge_.Complain(world, host,
                      Say("the last copy of ", value.first, ", which cluster ",
                          value.second, " has acknowledged, was discarded"));
    }
    return true;
  });
}

}  // namespace cachalot::sim
