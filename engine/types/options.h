#ifndef ENGINE_TYPES_OPTIONS_H_
#define ENGINE_TYPES_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/features.h"
#include "engine/types/limits.h"
#include "engine/types/memory.h"
#include "engine/types/observer.h"

namespace cachalot {

// Who is in the cluster and who seems alive (SWIM, Lifeguard). The defaults
// find a dead process in about two seconds and forgive pauses of one.
struct MembershipOptions {
  // One member is probed in each interval. A shorter interval finds failures
  // sooner, and each probe costs two datagrams.
  // Range: [10ms, 1m]. Flag: --probe-interval.
  absl::Duration probe_interval = absl::Milliseconds(500);
  // How long the probed member has to answer before other members repeat the
  // probe. Less than half of `probe_interval`, so that they can answer within
  // the interval. Both grow while answers take longer.
  // Range: [1ms, 1m]. Flag: --probe-timeout.
  absl::Duration probe_timeout = absl::Milliseconds(150);
  // How many other members are asked to probe a silent member.
  // Range: [0, 8].
  int indirect_probes = 3;
  // How long a suspected member may stay silent before it is declared failed,
  // beyond the time that the suspicion needs to reach it and its denial to
  // return (SuspicionMin() in engine/membership/timing.h).
  // Range: [0, 1h]. Flag: --pause-tolerance.
  absl::Duration pause_tolerance = absl::Milliseconds(800);
  // An unconfirmed suspicion lasts up to this many times the minimum.
  // Range: [1, 16].
  int suspicion_max_multiplier = 6;
  // How often pending updates are sent.
  // Range: [1ms, 1m].
  absl::Duration gossip_interval = absl::Milliseconds(100);
  // To how many members they are sent each time.
  // Range: [1, 64].
  int gossip_fanout = 3;
  // How often the whole list of members is exchanged with one member.
  // Range: [1s, 1h].
  absl::Duration push_pull_interval = absl::Seconds(15);
  // The first interval after which a silent seed is asked again. It doubles
  // each time, with full jitter.
  // Range: [1ms, 1h].
  absl::Duration join_retry_min = absl::Milliseconds(100);
  // The longest such interval, at least `join_retry_min`.
  // Range: [100ms, 1h].
  absl::Duration join_retry_max = absl::Seconds(5);
  // One failed member is contacted in each interval, so that partitions heal.
  // Range: [1ms, 1h].
  absl::Duration reconnect_interval = absl::Seconds(2);
  // Members that have failed or left are remembered for this long, so that old
  // gossip does not bring them back.
  // Range: [1s, 8760h]. Flag: --forget-after.
  absl::Duration reap_after = absl::Hours(24);
};

// How much is appended, sent and taken at a time. The defaults are the most
// that other members take (engine/types/limits.h). Less works as well, but
// slower: the simulator draws less, so that every limit is reached. Each at
// least 1 and at most its default; one command or entry is taken whatever its
// size.
struct Portions {
  // Of commands in an entry. One entry cannot be divided, and while it is on
  // its way over a slow link no heartbeat arrives.
  uint32_t entry_bytes = uint32_t{16} << 10;
  uint32_t append_entries = 1024;
  uint32_t append_bytes = uint32_t{1} << 20;  // of entries in an append
  uint32_t snapshot_chunk_bytes = uint32_t{256} << 10;
  // Appended and not committed yet: what comes on top is refused.
  uint32_t uncommitted_bytes = uint32_t{64} << 20;
  // Commands that wait for the end of a leader's turn.
  uint32_t proposals_per_turn = 65536;
  uint32_t expiries_per_entry = 1024;
  uint32_t frees_per_entry = 2048;  // these two: see BeginTerm
  uint32_t lock_bytes = uint32_t{15} << 27;
  uint32_t locks_per_slice = 1024;    // encoded for a snapshot at a time
  uint32_t commands_per_turn = 1024;  // applied; the last entry counts in full
  uint32_t events_kept = 16384;       // the latest, for watches (LockHistory)
  // A follower for which no commit waits is sent the entries at once when it
  // lacks so many, and applies so many at once (engine/consensus/README.md,
  // rules 31 and 33).
  uint32_t deferred_entries = 64;
  // From so many sessions on, keep-alives wait for the next heartbeat (rule
  // 32).
  uint32_t many_sessions = 16;
  uint32_t learners = limits::kLearnersMax;  // sent the log, besides voters

  friend bool operator==(const Portions&, const Portions&) = default;
};

// One agreed order of commands (Raft).
struct ConsensusOptions {
  // The leader sends to every follower at least this often.
  // Range: [1ms, 1m]. Flag: --heartbeat.
  absl::Duration heartbeat_interval = absl::Milliseconds(50);
  // A voter that has heard no leader for one to two timeouts asks for votes. A
  // voter that has heard a leader within the timeout refuses its vote to
  // others, and a leader that no quorum has answered for as long steps down.
  // The timeouts in force grow with the measured delays. At least three
  // heartbeats.
  // Range: [150ms, 10m]. Flag: --election-timeout.
  absl::Duration election_timeout = absl::Milliseconds(250);
  // How many appends are sent to one follower ahead of its answers.
  // Range: [1, 4096].
  int appends_in_flight_max = 64;
  // A snapshot replaces the older part of the log when the log has grown by
  // this many entries. Above 0.
  uint64_t compact_after_entries = 16384;
  // Or by this many bytes. Above 0.
  uint64_t compact_after_bytes = uint64_t{16} << 20;
  // This many entries before the snapshot are kept for followers that lag.
  uint64_t compact_keep_entries = 1024;

  // The cluster has as many voters as healthy members, but an odd number, and
  // at most this many. Must be odd. Five voters survive the loss of two.
  // Range: [1, 9]. Flag: --voters.
  int voters_max = 5;
  // A voter that has acknowledged nothing for this long, because it is dead,
  // partitioned or has a disk that hangs, loses its vote to a healthy learner.
  // A voter at whose address another process answers loses its vote after
  // `election_timeout`.
  // Range: [0, 24h]. Flag: --replace-voter-after.
  absl::Duration replace_voter_after = absl::Seconds(5);
  // The same for a voter that was given a data directory, and so usually
  // returns when its machine has restarted. Range: [0, 24h]. Flag:
  // --replace-disk-voter-after.
  absl::Duration replace_disk_voter_after = absl::Minutes(1);
  // How long a learner must have kept up with the log before it becomes a
  // voter. To displace a healthy voter of a lower rank, it needs three times as
  // long. A learner that has caught up takes a free vote at once. A vote is
  // free if its voter leaves or has left, or another process answers at its
  // address (`vote_is_free` in engine/core/voter_health.cc), but not if the
  // voter is merely silent.
  // Range: [0, 24h]. Flag: --promote-after.
  absl::Duration promote_after = absl::Seconds(1);
  // The maximum sizes of log entries, appends and snapshot chunks, among
  // others. Tests lower them; they must not exceed the defaults.
  Portions portions;
};

// Sessions, leases and retries.
struct LeaseOptions {
  // The lease of the member's session. A process that dies loses its locks
  // after this long. A longer session survives longer partitions, but a holder
  // counts on at most a minute of it (limits::ValidityMax()).
  // Range: [1s, 24h]. Flag: --session-ttl.
  absl::Duration session_ttl = absl::Seconds(10);
  // The bound on the error of a clock's rate, in parts per million. 1000 is ten
  // times the usual error of a quartz clock. The same in all members.
  // Range: [0, 100000]. Flag: --clock-error.
  int64_t rate_bound_ppm = 1000;
  // A holder's validity ends this much earlier, to allow for the granularity of
  // timers. The maximum is half of the shortest lease, limits::TtlMin().
  // Range: [0, 50ms].
  absl::Duration slack = absl::Milliseconds(2);
  // The first interval after which an unanswered request is sent again. It
  // doubles each time.
  // Range: [1ms, 1h].
  absl::Duration retry_min = absl::Milliseconds(100);
  // The longest such interval, at least `retry_min`.
  // Range: [100ms, 1h].
  absl::Duration retry_max = absl::Seconds(2);
  // A renewal, release or list fails after this time without an answer: with
  // kUnknown, or with kUnavailable if it cannot have taken effect.
  // Range: [1ms, 1h]. Flag: --request-timeout.
  absl::Duration request_timeout = absl::Seconds(5);
  // If leaving takes longer, it is refused. If it was forced, the other members
  // see a failure instead.
  // Range: [0, 1h]. Flag: --leave-timeout.
  absl::Duration leave_timeout = absl::Seconds(5);
  // When a member loses all its locks, this many holders are notified in one
  // step. A member with more locks closes its session instead of releasing
  // each. For tests.
  // Range: [1, 512].
  uint32_t losses_per_step = 512;
  // The longest validity of a portable lock, or `session_ttl` if that is
  // longer. More than a minute (limits::ValidityMax()) has no effect.
  // Range: [0, 24h].
  absl::Duration promise_max = absl::Minutes(1);
};

// The cluster's name for those who do not choose one.
inline constexpr char kDefaultCluster[] = "cachalot";

// What is done if two clusters of one name meet.
enum class OnSplit : uint8_t {
  kMerge,  // the smaller one ends for the other
  // Both stay, and people are told: nothing is given up by itself.
  kAlarm,
  // As kMerge, but a cluster with data directories and stored values ends only
  // on DissolutionOrdered.
  kProtect,
};

// What is done if a cluster has lost the majority of its voters.
enum class OnMajorityLoss : uint8_t {
  kWait,  // for them, or for a person (RecoveryOrdered)
  // Most of the named founders, if they are there, found another.
  kRecover,
};

// Whether a member wants a vote (engine/membership/README.md, R12).
enum class VotePolicy : uint8_t {
  kAuto,
  kNever,
  kPrefer,  // it ranks above others with the same kind of storage
};

// One node: who it is, whom it asks, and whether it may found a cluster.
struct NodeOptions {
  // Seeds every random number that the node draws. Two processes must never
  // have the same: the driver draws it from the operating system.
  uint64_t seed = 0;
  // The lower half of each id of this node, so that others can tell its ids by
  // its certificate (README.md, D6). 0: ids are drawn whole.
  uint64_t id_mark = 0;
  // For people; unique if possible. At most limits::kNameBytesMax bytes.
  std::string name;
  // The name of the cluster that it may found or join. Nodes of different names
  // take nothing from each other. [1, limits::kNameBytesMax] bytes.
  std::string cluster = kDefaultCluster;
  // Where the others reach this node. Not none.
  Address address;
  // Other addresses of this machine, without loopback. Ports are ignored.
  std::vector<Address> local_addresses;
  // Where to ask for a cluster. This node's own address is not among them.
  // At most limits::kSeedsMax.
  std::vector<Address> seeds;
  // --- Who founds a cluster (engine/birth/README.md). All others only join ---

  // The names of those who found a cluster together, the same list on each of
  // them; best an odd number. Nodes whose names are not in it join. Each name
  // once, none empty. At most limits::kVotersMax.
  std::vector<std::string> founders;
  // This is the cluster's first start: no cluster of this name has run before.
  // So what is founded needs no quarantine; without `founders` this node founds
  // it alone. Refused beside a memory of a cluster.
  bool bootstrap = false;
  // Found a cluster although a memory names one: that one is given up for good.
  // The new one is quarantined, and its tokens are above those of the memory.
  bool force_bootstrap = false;
  // The node's only seed is this node itself. Without `founders`, it founds a
  // cluster alone if nobody answers within `birth_delay`.
  bool is_own_seed = false;
  // What the node remembers of clusters of this name. Unset: the process keeps
  // no memory, and what it founds is quarantined unless `bootstrap` is set. A
  // node that remembers a cluster founds none, unless it is forced.
  std::optional<Memory> memory;
  // What SaveState says is on a disk, so that after a restart this node is the
  // voter that it was.
  bool keeps_log = false;
  // The process is an agent, which outlives deployments of applications.
  bool is_agent = false;
  // A node that may found a cluster must not have kNever.
  VotePolicy vote = VotePolicy::kAuto;
  // One bit for each extension of the log that this node can apply
  // (engine/membership/README.md, R13): kAllFeatures, except in tests.
  uint32_t features = kAllFeatures;
  // How long a founder that could have forgotten a cluster listens for its
  // members first; it joins that one instead. [0, 1 h]
  absl::Duration birth_delay = absl::Seconds(2);
  // The tokens of a cluster that this node founds are above this, and above all
  // that it has seen. So are those of every earlier cluster below this: the
  // driver gives the nanoseconds of wall-clock time, the lower 16 bits replaced
  // by chance (engine/locks/token_counter.h). [1, limits::kTokenFloorMax]
  uint64_t token_base = 1;
  // The same in all members: the leader's counts for the cluster.
  OnSplit on_split = OnSplit::kProtect;
  // The same in all founders. kRecover needs `founders`. If the missing voters
  // were only cut off, and are a majority without them, there are two clusters
  // until they meet (engine/birth/README.md, B14).
  OnMajorityLoss on_majority_loss = OnMajorityLoss::kWait;
  // With kRecover: how long the founders wait before they give the cluster up,
  // and once more before they found another. [1 ms, 24 h]
  absl::Duration recovery_delay = absl::Minutes(1);

  MembershipOptions membership;
  ConsensusOptions consensus;
  LeaseOptions lease;

  // Not owned; may be null; outlives the node and its copies.
  Observer* observer = nullptr;

  // Less only in simulations, and then the same in all members.
  absl::Duration validity_max = limits::ValidityMax();

  // The failure domain of this node, over which the votes are spread; empty if
  // it has none. At most limits::kZoneBytesMax bytes.
  std::string zone;
  // If it equals `zone`, this node leads in preference to those of which that
  // is not true. Needs `zone`. At most limits::kZoneBytesMax bytes.
  std::string leader_zone;

  // How long all members run a newer release before its features are enabled.
  // Less only in simulations.
  absl::Duration finalize_after = absl::Hours(7 * 24);

  // A blank directory may be a missing volume, so this founder takes part in no
  // first bootstrap before InitOrdered. Needs `keeps_log`.
  bool await_init = false;
  // With `keeps_log`: no deploy guarantees that the directory returns after a
  // shutdown. It is a default directory, or that of an embedded replica which
  // may be scaled away (engine/membership/README.md, R12).
  bool may_vanish = false;
};

// Stands for the name of a cluster in each message. 0 for kDefaultCluster, so
// that the name of those who chose none costs nothing there.
uint64_t HashClusterName(absl::string_view name);

// InvalidArgument, naming the field and its range, if a rule written beside it
// is broken.
absl::Status Validate(const NodeOptions& options);

}  // namespace cachalot

#endif  // ENGINE_TYPES_OPTIONS_H_
