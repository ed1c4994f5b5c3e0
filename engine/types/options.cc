#include "engine/types/options.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/checksum.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Above any log, and small enough to be multiplied.
constexpr uint64_t kCompactAfterMax = uint64_t{1} << 48;

std::string Text(absl::Duration value) { return absl::FormatDuration(value); }
template <typename Number>
std::string Text(Number value) {
  return absl::StrCat(value);
}

// Keeps the first rule that is broken.
class Rules {
 public:
  explicit Rules(absl::string_view group) : group_(group) {}

  template <typename Value>
  Rules& Range(absl::string_view field, Value value, Value low, Value high) {
    if (value < low || value > high) {
      Break(field, absl::StrCat("is ", Text(value), ", must be in [", Text(low),
                                ", ", Text(high), "]"));
    }
    return *this;
  }

  Rules& Require(bool holds, absl::string_view field, absl::string_view rule) {
    if (!holds) Break(field, absl::StrCat("must ", rule));
    return *this;
  }

  absl::Status status() const { return status_; }

 private:
  void Break(absl::string_view field, absl::string_view text) {
    if (!status_.ok()) return;
    status_ = absl::InvalidArgumentError(
        absl::StrCat(group_, group_.empty() ? "" : ".", field, " ", text));
  }

  absl::string_view group_;
  absl::Status status_;
};

bool AreDistinctNames(std::vector<std::string> names) {
  absl::c_sort(names);
  return absl::c_adjacent_find(names) == names.end() &&
         absl::c_all_of(names, [](const std::string& name) {
           return !name.empty() && name.size() <= limits::kNameBytesMax;
         });
}

bool Remembers(const std::optional<Memory>& memory) {
  return memory.has_value() && memory->remembers_cluster();
}

bool MayFound(const NodeOptions& options) {
  return options.founders.empty()
             ? options.bootstrap || options.force_bootstrap ||
                   options.is_own_seed
             : absl::c_linear_search(options.founders, options.name);
}

absl::Status Validate(const MembershipOptions& options) {
  constexpr absl::Duration kTick = absl::Milliseconds(1);
  return Rules("membership")
      .Range("probe_interval", options.probe_interval, absl::Milliseconds(10),
             limits::ProbeMax())
      .Range("probe_timeout", options.probe_timeout, kTick, limits::ProbeMax())
      .Require(options.probe_timeout * 2 < options.probe_interval,
               "probe_timeout", "be less than half of probe_interval")
      .Range("indirect_probes", options.indirect_probes, 0, 8)
      .Range("pause_tolerance", options.pause_tolerance, absl::ZeroDuration(),
             absl::Hours(1))
      .Range("suspicion_max_multiplier", options.suspicion_max_multiplier, 1,
             16)
      .Range("gossip_interval", options.gossip_interval, kTick,
             absl::Minutes(1))
      .Range("gossip_fanout", options.gossip_fanout, 1, 64)
      .Range("push_pull_interval", options.push_pull_interval, absl::Seconds(1),
             absl::Hours(1))
      .Range("join_retry_min", options.join_retry_min, kTick, absl::Hours(1))
      .Range("join_retry_max", options.join_retry_max, options.join_retry_min,
             absl::Hours(1))
      .Range("reconnect_interval", options.reconnect_interval, kTick,
             absl::Hours(1))
      .Range("reap_after", options.reap_after, absl::Seconds(1),
             absl::Hours(24 * 365))
      .status();
}

constexpr Portions kWhole;
static_assert(kWhole.entry_bytes <= limits::kEntryBytesMax);
static_assert(kWhole.append_entries == limits::kAppendEntriesMax);
static_assert(kWhole.append_bytes == limits::kAppendBytesMax);
static_assert(kWhole.snapshot_chunk_bytes == limits::kSnapshotChunkBytes);
static_assert(kWhole.uncommitted_bytes == limits::kUncommittedBytesMax);
static_assert(kWhole.proposals_per_turn == limits::kProposalsPerTurnMax);
static_assert(kWhole.frees_per_entry <= limits::kFreesPerEntryMax);
static_assert(kWhole.lock_bytes == limits::kLockBytesMax);

absl::Status Validate(const Portions& portions) {
  Rules rules("consensus.portions");
  for (const auto& [name, field] :
       {std::pair("entry_bytes", &Portions::entry_bytes),
        std::pair("append_entries", &Portions::append_entries),
        std::pair("append_bytes", &Portions::append_bytes),
        std::pair("snapshot_chunk_bytes", &Portions::snapshot_chunk_bytes),
        std::pair("uncommitted_bytes", &Portions::uncommitted_bytes),
        std::pair("proposals_per_turn", &Portions::proposals_per_turn),
        std::pair("expiries_per_entry", &Portions::expiries_per_entry),
        std::pair("frees_per_entry", &Portions::frees_per_entry),
        std::pair("lock_bytes", &Portions::lock_bytes),
        std::pair("locks_per_slice", &Portions::locks_per_slice),
        std::pair("deferred_entries", &Portions::deferred_entries),
        std::pair("many_sessions", &Portions::many_sessions),
        std::pair("learners", &Portions::learners),
        std::pair("events_kept", &Portions::events_kept),
        std::pair("commands_per_turn", &Portions::commands_per_turn)}) {
    rules.Range(name, portions.*field, uint32_t{1}, kWhole.*field);
  }
  return rules.status();
}

absl::Status Validate(const ConsensusOptions& options) {
  return Rules("consensus")
      .Range("heartbeat_interval", options.heartbeat_interval,
             absl::Milliseconds(1), absl::Minutes(1))
      .Range("election_timeout", options.election_timeout,
             3 * options.heartbeat_interval, absl::Minutes(10))
      .Range("appends_in_flight_max", options.appends_in_flight_max, 1, 4096)
      .Range("compact_after_entries", options.compact_after_entries,
             uint64_t{1}, kCompactAfterMax)
      .Range("compact_after_bytes", options.compact_after_bytes, uint64_t{1},
             kCompactAfterMax)
      .Range("voters_max", options.voters_max, 1,
             static_cast<int>(limits::kVotersMax))
      .Require(options.voters_max % 2 == 1, "voters_max", "be odd")
      .Range("replace_voter_after", options.replace_voter_after,
             absl::ZeroDuration(), absl::Hours(24))
      .Range("replace_disk_voter_after", options.replace_disk_voter_after,
             absl::ZeroDuration(), absl::Hours(24))
      .Range("promote_after", options.promote_after, absl::ZeroDuration(),
             absl::Hours(24))
      .status();
}

absl::Status Validate(const LeaseOptions& options) {
  constexpr absl::Duration kTick = absl::Milliseconds(1);
  return Rules("lease")
      .Range("session_ttl", options.session_ttl, absl::Seconds(1),
             limits::TtlMax())
      .Range("promise_max", options.promise_max, absl::ZeroDuration(),
             limits::TtlMax())
      .Range("rate_bound_ppm", options.rate_bound_ppm, int64_t{0},
             int64_t{100'000})
      .Range("slack", options.slack, absl::ZeroDuration(), limits::TtlMin() / 2)
      .Range("retry_min", options.retry_min, kTick, absl::Hours(1))
      .Range("retry_max", options.retry_max, options.retry_min, absl::Hours(1))
      .Range("request_timeout", options.request_timeout, kTick, absl::Hours(1))
      .Range("leave_timeout", options.leave_timeout, absl::ZeroDuration(),
             absl::Hours(1))
      .Range("losses_per_step", options.losses_per_step, uint32_t{1},
             LeaseOptions().losses_per_step)
      .status();
}

absl::Status ValidateStanding(const NodeOptions& options) {
  return Rules("")
      .Range("the length of name", options.name.size(), size_t{0},
             limits::kNameBytesMax)
      .Range("the length of cluster", options.cluster.size(), size_t{1},
             limits::kNameBytesMax)
      .Range("the length of zone", options.zone.size(), size_t{0},
             limits::kZoneBytesMax)
      .Range("the length of leader_zone", options.leader_zone.size(), size_t{0},
             limits::kZoneBytesMax)
      .Require(options.leader_zone.empty() || !options.zone.empty(),
               "leader_zone",
               "not be set for a member that does not name its own zone")
      .Require(!options.address.IsNone(), "address", "have a port")
      .Range("the number of seeds", options.seeds.size(), size_t{0},
             limits::kSeedsMax)
      .Require(
          absl::c_none_of(options.seeds,
                          [](const Address& seed) { return seed.IsNone(); }),
          "seeds", "have ports")
      .Require(!absl::c_linear_search(options.seeds, options.address), "seeds",
               "not contain this node's own address")
      .Require(options.founders.size() <= limits::kVotersMax, "founders",
               absl::StrCat("be at most ", limits::kVotersMax))
      .Require(AreDistinctNames(options.founders), "founders",
               absl::StrCat("be different names of 1 to ",
                            limits::kNameBytesMax, " bytes"))
      .Require(!options.bootstrap || !Remembers(options.memory), "bootstrap",
               "not be set when the stored metadata names a cluster, because "
               "this member would create a second one")
      .Require(!options.await_init || options.keeps_log, "await_init",
               "not be set without a data directory")
      .Require(options.vote != VotePolicy::kNever || !MayFound(options), "vote",
               "not be \"never\" for a member that may bootstrap a cluster")
      .Range("validity_max", options.validity_max, absl::Seconds(1),
             limits::ValidityMax())
      .Range("birth_delay", options.birth_delay, absl::ZeroDuration(),
             absl::Hours(1))
      .Range("token_base", options.token_base, uint64_t{1},
             limits::kTokenFloorMax)
      .Require(options.on_majority_loss == OnMajorityLoss::kWait ||
                   !options.founders.empty(),
               "on_majority_loss",
               "be kWait without founders, because only founders can recover a "
               "cluster automatically")
      .Range("recovery_delay", options.recovery_delay, absl::Milliseconds(1),
             absl::Hours(24))
      .status();
}

}  // namespace

absl::Status Validate(const NodeOptions& options) {
  absl::Status status = ValidateStanding(options);
  if (status.ok()) status = Validate(options.membership);
  if (status.ok()) status = Validate(options.consensus);
  if (status.ok()) status = Validate(options.consensus.portions);
  if (status.ok()) status = Validate(options.lease);
  return status;
}

uint64_t HashClusterName(absl::string_view name) {
  return Checksum(name) ^ Checksum(kDefaultCluster);
}

}  // namespace cachalot
