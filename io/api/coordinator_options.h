#ifndef IO_API_COORDINATOR_OPTIONS_H_
#define IO_API_COORDINATOR_OPTIONS_H_

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/types/demand.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "io/api/time_span.h"
#include "io/discovery/host_lookup.h"
#include "io/discovery/seed_timing.h"
#include "io/secure/certificate_files.h"
#include "io/service/caller_limits.h"
#include "io/service/grant.h"
#include "io/telemetry/agent_status.h"
#include "io/telemetry/log.h"
#include "io/telemetry/log_event.h"

namespace cachalot {

class ClientCodec;

// For CoordinatorOptions::agent: $CACHALOT_AGENT, or the agent of this machine.
inline constexpr char kDefaultAgent[] = "default";

// The default of CoordinatorOptions::log. It writes warnings and errors to
// standard error, unless that would block.
void PrintWarnings(const LogRecord& record);

// Durations are Abseil's or those of std::chrono. "Flag" names the option of
// `cachalot agent` that has the same meaning.
struct CoordinatorOptions {
  // The address to listen on: "HOST:PORT", "[V6]:PORT", or ":PORT" for all
  // addresses. Port 0 picks a free port. Required without `agent`.
  // Flag: --bind.
  std::string bind;
  // The address at which other members reach this process, if it differs from
  // `bind`. In "HOST:PORT", port 0 means the port of `bind`, and ":PORT"
  // changes only the port. Empty: the address of `bind`. If `bind` names all
  // addresses, the member picks one that is not loopback: that of a seed which
  // is this process, or else the one from which a seed is reached, or else that
  // of the default route.
  // Flag: --advertise.
  std::string advertise;
  // 1 to 64 addresses of members; one live member is enough. A process whose
  // only seed is itself bootstraps a cluster. A host name stands for all its
  // addresses, and is resolved again periodically, also if it is unknown.
  // Flag: --join.
  std::vector<std::string> seeds;
  // Resolves the names in `seeds`, `bind` and `advertise`, on separate threads.
  // A call that hangs may outlive the coordinator, together with whatever this
  // function owns. Null: getaddrinfo().
  HostLookup lookup;
  // How often the names in `seeds` are resolved again.
  SeedTiming seed_timing;
  // The name in lists and logs, at most 64 bytes. Empty: the advertised
  // address.
  // Flag: --name.
  std::string name;
  // The name of the cluster, 1 to 64 bytes. Members with different cluster
  // names ignore each other.
  // Flag: --cluster.
  std::string cluster = kDefaultCluster;
  // The names of the members that bootstrap the cluster together: at most 9,
  // the same in each founder. Without `founders` and `bootstrap`, a process
  // whose only seed is itself is the one founder. Of embedded members with a
  // log, only founders vote, unless `vote` says otherwise.
  // Flag: --founders.
  std::vector<std::string> founders;
  // Declares the very first start of a cluster, so it needs no Init() and has
  // no quarantine. Without `founders`, this member bootstraps alone. Flag:
  // --bootstrap.
  bool bootstrap = false;
  // A file with the 1 to 8 shared keys of the cluster, one in each line, which
  // `cachalot key` creates. Neither all users nor `local_socket_group` may be
  // able to read it. A member encrypts with the first key and accepts all of
  // them. A member without this and `certificates` starts only on loopback,
  // where it uses a private key of its user (tools/docs/security.md).
  // Flag: --key-file.
  std::string key_file;
  // In place of `key_file`: the files of this member's certificate. The member
  // can act only under the name in the certificate, which is the default of
  // `name`.
  // Flag: --cert.
  CertificateFiles certificates;
  // In place of `data_dir`: keeps the log in memory, so locks and values end
  // with the quorum, and stores only the cluster's metadata in this dedicated
  // directory. A member that remembers a cluster bootstraps no other. It looks
  // for that cluster, also at the last known addresses of its members.
  // Flag: --state-dir.
  std::string state_dir;
  // A dedicated directory for the log, created if it is missing. A lock is
  // granted when a quorum has it on disk. After all members have stopped, the
  // cluster resumes once a quorum runs again. Empty: the member does not vote.
  // A founder then has a default directory on loopback, and is refused
  // elsewhere (tools/docs/storage.md).
  // Flag: --data-dir.
  std::string data_dir;
  // With `data_dir`: each grant waits for the disks. If false, the log survives
  // the end of all processes, but not a power failure. A member that has lost
  // entries then rejoins as a new member, if the others notice. If a quorum has
  // lost entries, locks may be granted twice.
  // Flag: --fsync.
  bool fsync = true;
  // Replaces a cluster that `state_dir` or `data_dir` remembers and that is
  // gone for good. The member bootstraps with the other founders, which need
  // the option too, or alone if there are none. Set it for one start only.
  // Flag: --force-bootstrap.
  bool force_bootstrap = false;
  // The reaction to a second cluster of this name (tools/docs/recovery.md). The
  // same in all members.
  // Flag: --on-split.
  OnSplit on_split = OnSplit::kProtect;
  // The reaction to a quorum that is lost for a minute. With kRecover, a
  // majority of `founders` bootstraps a new cluster, which grants nothing while
  // a lock of the old cluster may be valid. If the missing voters were only
  // partitioned and have a quorum, both clusters grant locks until they meet.
  // The same in all founders.
  // Flag: --on-majority-loss.
  OnMajorityLoss on_majority_loss = OnMajorityLoss::kWait;
  // The path of a Unix socket, at most 107 bytes, through which commands and
  // clients of this user and of root reach this process. io/local/path.h has
  // the paths that clients try by default. Empty: no socket.
  // Flag: --socket.
  std::string local_socket;
  // A group, by name or number, that may use the socket too. Empty: none.
  // Flag: --socket-group.
  std::string local_socket_group;
  // With `certificates`: the "HOST:PORT" or ":PORT" at which clients on other
  // machines are served. Empty: none are served.
  // Flag: --clients.
  std::string clients;
  // The access rules for local and remote clients (tools/docs/security.md).
  // Empty: root and this process's user may do everything, and other clients
  // may acquire and read locks. Flag: --access-file.
  std::string access_file;
  // A dedicated directory that keeps the latest steps of this member for
  // `cachalot replay`. The member then has one more thread, and pauses now and
  // then to encode its state (io/record/README.md). Empty: no record.
  // Flag: --record.
  std::string record_dir;
  // The disk space for the record, like --record-size. At least 1 MiB.
  uint64_t record_bytes = uint64_t{1} << 30;

  // How long a founder looks for an existing cluster before it bootstraps.
  // Range: [0, 1h]. Flag: --birth-delay.
  TimeSpan birth_delay = absl::Seconds(2);
  // Failure detection and gossip (engine/types/options.h).
  MembershipOptions membership;
  // Elections, replication and the choice of voters (the same header).
  ConsensusOptions consensus;
  // Sessions, clocks and retries (the same header).
  LeaseOptions lease;

  // How many calls may be pending. A further call fails with ResourceExhausted.
  CallerLimits limits;

  // Called on the member's thread whenever the member gains or loses its
  // cluster, its leader or its session. Must not block.
  std::function<void(const Standing&)> on_standing;
  // Called on the member's thread when the member has left, because of Leave(),
  // a command at the local socket or a kick. Must not block.
  std::function<void()> on_left;
  // Called on the member's thread when `cachalot stop` asks this process to end
  // at once without leaving. Destroy the coordinator in another thread. Must
  // not block. Null: that command is refused.
  std::function<void()> on_stop;
  // Called once, on another thread, when a sync of the log in `data_dir` has
  // failed. The member then saves and acknowledges nothing more, so destroy the
  // coordinator in another thread, or end the process. Must not block. Null:
  // the member writes its whole log to a new file, and continues when that has
  // succeeded.
  std::function<void(const absl::Status&)> on_failed_sync;
  // Receives each record of `log_level` and above, one at a time, on a separate
  // thread, so it may wait for a disk or a pipe. Records for which it is too
  // slow are dropped, counted and reported. Must not throw. The destructor
  // waits up to two seconds for queued records, and for a call under way; no
  // call follows it. Null: nothing is logged.
  LogFunction log = PrintWarnings;
  // The lowest level that `log` receives.
  // Flag: --log-level.
  LogLevel log_level = LogLevel::kInfo;
  // Receives the engine's observations on the member's thread. Not owned, and
  // must outlive the coordinator. May be null.
  Observer* observer = nullptr;

  // kNever: this member never becomes a voter, and cannot be a founder.
  // kPrefer: it asks for a vote, and ranks above other members with the same
  // kind of storage. It must then call Leave() before it goes for good.
  // Flag: --vote.
  VotePolicy vote = VotePolicy::kAuto;
  // Gives this member the rank and the default directory of `cachalot agent`.
  bool is_agent = false;
  // Prefer `founders`. 0: never bootstrap. 1: bootstrap alone if no seed
  // answers. 2 to 9: the seeds and this member are exactly that many, and
  // bootstrap together. Each member's name must then be empty, or its host in
  // `seeds`.
  // Flag: --bootstrap-expect.
  std::optional<int> bootstrap_expect;
  // A second protocol for `local_socket` and `clients`; `cachalot agent` passes
  // HTTP. Null: none.
  std::function<std::unique_ptr<ClientCodec>()> client_codec;
  // Makes this process a client of an agent instead of a member, so leave
  // `bind` empty. It is the path of a socket, the HOST:PORT of the agent's
  // --clients, or a comma-separated list. kDefaultAgent finds the agent as the
  // commands do. Of the other options only `certificates`, `agent_user`,
  // `name`, `limits`, `lease.request_timeout`, the log and `on_standing` apply
  // (tools/docs/cpp.md).
  std::string agent;
  // A user whose local agent is trusted, besides root and this process's user.
  // Empty: the owner of /run/cachalot (tools/docs/security.md).
  std::string agent_user;
  // The failure domain of this member, at most 64 bytes. Votes are spread over
  // the zones (tools/docs/zones.md). Empty: no zone.
  // Flag: --zone.
  std::string zone;
  // The zone that should lead, the same in all members. Needs `zone`. Empty:
  // any zone may lead.
  // Flag: --leader-zone.
  std::string leader_zone;
  // While requests follow each other closely, the member's thread polls for the
  // next one instead of sleeping (tools/docs/performance.md).
  // Flag: --busy-poll.
  bool busy_poll = false;
  // A founder with a blank `data_dir` bootstraps no cluster before Init(), or
  // `cachalot init` at `local_socket`, because its volume may just be missing.
  // Unset: true, except with `bootstrap` and for a single founder on loopback.
  // Flag: --await-init.
  std::optional<bool> await_init;
  // Without `key_file` and `certificates`: any process that reaches the port
  // can join and take locks, and no traffic is encrypted. Flag: --insecure.
  bool insecure = false;
  // Lets a member without a directory vote and bootstrap. It stores nothing, so
  // after a restart it may bootstrap a second cluster.
  // Flag: --state-dir=.
  bool in_memory = false;
};

struct LockOptions {
  // How long to wait for the lock, whatever its lease. A wait ends after a week
  // at the latest.
  TimeSpan wait = absl::InfiniteDuration();
  // Cancels a blocking call, which then returns Cancelled without the lock. It
  // has no effect once the lock is granted. The asynchronous calls also have
  // Withdraw().
  std::stop_token stop;
  // A label of at most 64 bytes that other clients see. The same owner can
  // renew and release the lock by its key. Empty: only the HeldLock or the
  // token can.
  std::string owner;
  // Called when the lock becomes suspect, when it is renewed after all, and
  // once with the reason when it is lost. It is not called for the HeldLock's
  // own Release() or destructor. Those two wait for a call that is running, and
  // no call follows them, so do not destroy a HeldLock under a mutex that its
  // callback takes. It runs on the member's thread, and must not block or
  // throw. It may make asynchronous calls, and may destroy its HeldLock.
  ChangeCallback on_change;
  // Renews the lock on the member's thread until it is released or lost. A
  // process whose work hangs keeps such a lock; `max_hold` bounds that.
  bool renew = false;
  // With `renew`: the lease ends this long after the grant. Not below the ttl.
  TimeSpan max_hold = absl::InfiniteDuration();
  // With `renew`: renews the lock only if the holder has called
  // HeldLock::MadeProgress() since the last renewal. A holder that hangs then
  // loses the lock within 4/3 of its lease, or within two leases if the cluster
  // does not answer meanwhile.
  bool must_progress = false;
  // Which other holders are admitted: none by default, or other readers with
  // LockMode::kShared. No request overtakes a writer that waited first.
  // Wherever these headers say that no other client can hold a lock, they mean
  // in a conflicting mode.
  LockMode mode = LockMode::kExclusive;
  // Makes the lock a semaphore with this many permits, up to 65535. Callers may
  // differ on it, and each is granted only within its own. 0: no semaphore.
  uint32_t permits = 0;
  // How many of the permits this holder takes, up to `permits`.
  uint32_t takes = 1;
  // The tokens of up to 16 locks of this member that the caller keeps while it
  // waits. They do not block the request, so the caller can take a lock again,
  // or in another mode. A request that would deadlock fails with Aborted at
  // once. If one of these locks ends, so does the wait.
  std::vector<FencingToken> holding;
  // Up to 15 more locks, each with its mode or permits. All are granted
  // together, with one HeldLock, one token and one lease. Nothing is held
  // during the wait, so the order of the keys causes no deadlock.
  std::vector<KeyDemand> also;
  // If the lock is lost and not released, no other owner gets it for this long,
  // up to a minute. That gives late requests time to reach a store that checks
  // no tokens. This member may take the lock again at once for the same
  // non-empty `owner`, unless it was revoked or lost twice. A delay ends with
  // its cluster.
  TimeSpan delay = absl::ZeroDuration();
  // After its release the lock stays with this member. The next Lock() with
  // `cache`, the same ttl and the same owner takes it without the network,
  // under a higher token. The lock is returned when another client asks for it,
  // or after one to two thirds of the ttl without a use. Implies `renew`. Only
  // for one exclusive lock without `max_hold`, `must_progress`, `holding` and
  // `delay`, and it cannot be renewed or released by its owner's name. A use
  // that renews it, sets its value or names it in `holding` is its last.
  bool cache = false;
};

}  // namespace cachalot

#endif  // IO_API_COORDINATOR_OPTIONS_H_
