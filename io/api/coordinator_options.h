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

struct CoordinatorOptions {
  // Where to listen: "HOST:PORT", "[V6]:PORT", or ":PORT" for all addresses.
  // Port 0: any that is free.
  std::string bind;
  // Where others reach this process, if not where it listens. "HOST:PORT"; port
  // 0: the port of `bind`; ":PORT": another port, but an address as if this was
  // empty. Empty: the address of `bind`; if that is for all addresses, one of
  // this machine's that is not loopback, if there is any: that of a seed which
  // is this process itself; the one from which a seed is reached; that of the
  // default route.
  std::string advertise;
  // Where members may be found, at least one; any that lives will do. A process
  // whose only seed is itself founds a cluster. A name counts with all its
  // addresses, and is looked up again for as long as this process lives; one
  // that is not known (yet) is tried again.
  std::vector<std::string> seeds;
  // Looks up the names of `seeds`, `bind` and `advertise`. On threads of its
  // own; one that hangs may outlive the coordinator, with what this function
  // owns. Null: the machine's name service (getaddrinfo).
  HostLookup lookup;
  SeedTiming seed_timing;
  // For people. Empty: the advertised address.
  std::string name;
  // NodeOptions::cluster: processes of clusters of other names take nothing
  // from this one, nor it from them.
  std::string cluster = kDefaultCluster;
  // NodeOptions::founders and NodeOptions::bootstrap. Without both, a process
  // whose only seed is this process itself founds a cluster if nobody answers
  // within `birth_delay`. Then nothing is granted for `lease.session_ttl`,
  // since a cluster that ran here before may still have holders.
  std::vector<std::string> founders;
  bool bootstrap = false;
  // A file with the secret keys of the cluster, one in each line, the same in
  // all members; `cachalot key` makes one. Members speak with the first key and
  // understand all. What they say is encrypted, and who has none of the keys is
  // not heard. Empty: whoever reaches this process's port may join, and take
  // locks.
  std::string key_file;
  // In place of `key_file`: each member has a certificate of its own, and can
  // speak only under the name in it, which is the default of `name`.
  CertificateFiles certificates;
  // Where this process keeps what it must not forget of its cluster: a
  // directory of its own, which is made if it is missing. A process that
  // remembers a cluster founds no other; it looks for its own, also at the last
  // addresses of its members. Empty: it remembers nothing after its end.
  std::string state_dir;
  // In place of `state_dir`: a directory in which this process keeps its log,
  // too, and so the locks. A lock is granted when a majority of the voters has
  // it on disk, and a cluster whose processes have all ended goes on where it
  // was once a majority of them is started again.
  std::string data_dir;
  // With `data_dir`: each grant waits for disks. If false it is as fast as in
  // memory, and survives the end of all processes, but not a loss of power:
  // whoever lost what it had promised comes back as a new member, if others
  // remember; if all of them lost it, locks may be granted twice.
  bool fsync = true;
  // NodeOptions::force_bootstrap, for a cluster that `state_dir` remembers and
  // that is gone for good: founds another with the other founders, which are
  // forced as well, or alone if there are none. For one start.
  bool force_bootstrap = false;
  // What is done if another cluster of this name is met that grants locks, too.
  // The same in all members.
  OnSplit on_split = OnSplit::kProtect;
  // What is done if the majority of the voters is lost for a minute. kRecover:
  // most of `founders`, if they are there, found another cluster, which grants
  // nothing while somebody may believe in a lock of the first. If the missing
  // voters were only cut off, and are a majority without them, both clusters
  // grant locks until they meet. The same in all founders.
  OnMajorityLoss on_majority_loss = OnMajorityLoss::kWait;
  // Path of a Unix socket for programs of this user and of root on this
  // machine (io/local/client.h; io/local/path.h has the places where clients
  // look by default). Empty: none.
  std::string local_socket;
  // A group, by name or number, whose members may use it too. Empty: none.
  std::string local_socket_group;
  // With `certificates`: "HOST:PORT" or ":PORT" at which programs on other
  // machines are served as those at the local socket are. Empty: none are.
  std::string clients;
  // Rules that say what the programs at both may do (tools/docs/security.md).
  // Empty: those of this machine may do everything, others may take and read
  // locks.
  std::string access_file;
  // A directory of its own, in which the latest steps of this member are kept
  // for `cachalot replay`. The member then has one more thread, and pauses
  // now and then to encode its state (io/record/README.md). Empty: none.
  std::string record_dir;
  // How much it takes on the disk. At least 1 MiB.
  uint64_t record_bytes = uint64_t{1} << 30;

  TimeSpan birth_delay = absl::Seconds(2);
  MembershipOptions membership;
  ConsensusOptions consensus;
  LeaseOptions lease;

  // How much the callers of this member may have open at a time.
  CallerLimits limits;

  // Called on the driver's thread whenever the node joins or loses a cluster,
  // its leader or its session. Must not block.
  std::function<void(const Standing&)> on_standing;
  // Called on the driver's thread when Leave(), a program at the local socket,
  // or an administrator who kicked this node, has made it leave.
  std::function<void()> on_left;
  // Called on the driver's thread when a program at the local socket wants this
  // process to end at once without leaving (`cachalot stop`): destroy the
  // coordinator, in another thread. Null: such programs are refused.
  std::function<void()> on_stop;
  // Called once, on another thread, when a sync has failed that a save of the
  // log in `data_dir` waited for. The member saves and promises nothing more:
  // destroy the coordinator, in another thread, or end the process. Must not
  // block. Null: the member never uses that file again, writes its whole log to
  // a new one, and goes on when that has worked.
  std::function<void(const absl::Status&)> on_failed_sync;
  // Gets what happens to this node, at `log_level` and above, one record at a
  // time, on a thread of its own: it may wait for a disk or a pipe. What it is
  // too slow for is lost, counted and told of. Must not throw. Not called any
  // more when the destructor has returned, which waits up to two seconds for
  // what is queued, and for a call under way. Null: no text is made.
  LogFunction log;
  LogLevel log_level = LogLevel::kInfo;
  // Not owned; may be null; outlives the coordinator. Called on the driver's
  // thread.
  Observer* observer = nullptr;

  // kNever: this member is never made a voter, and cannot be a founder.
  // kPrefer: it ranks above others with the same kind of storage.
  VotePolicy vote = VotePolicy::kAuto;
  // Ranks this member like `cachalot agent`: where such members vote, other
  // embedded members without a data directory do not.
  bool is_agent = false;
  // The older form of `founders`. 1: found a cluster alone if no seed answers;
  // 0: never found one. More: the seeds and this member are exactly so many,
  // and found it together. Each member's name must then be empty, or its host
  // in `seeds`.
  std::optional<int> bootstrap_expect;
  // A second protocol for `local_socket` and `clients`; `cachalot agent` passes
  // HTTP. Null: none.
  std::function<std::unique_ptr<ClientCodec>()> client_codec;
  // Makes this process a client of an agent instead of a member: a socket's
  // path or the HOST:PORT of its --clients, or several with commas between
  // them. kDefaultAgent: as `cachalot` finds its agent. Of the other options
  // only `certificates`, `agent_user`, `name`, `limits`,
  // `lease.request_timeout`, the log and `on_standing` apply
  // (tools/docs/cpp.md).
  std::string agent;
  // The user whose agent is trusted, besides root and this process's own.
  std::string agent_user;
  // The failure domain of this member, over which the votes are spread; at most
  // 64 bytes. Empty: it names none (tools/docs/zones.md).
  std::string zone;
  // The zone that should lead; the same on all members. Needs `zone`.
  std::string leader_zone;
  // While requests follow each other closely, the member's thread polls for the
  // next one instead of sleeping (tools/docs/performance.md).
  bool busy_poll = false;
  // A founder with a blank `data_dir` bootstraps no cluster before Init() or
  // `cachalot init`, because its volume may just be missing. Needs `data_dir`.
  bool await_init = false;
};

struct LockOptions {
  // How long to wait for the lock, whatever its lease. Infinite: for as long as
  // it takes (a week).
  TimeSpan wait = absl::InfiniteDuration();
  // Ends the call: Cancelled, and the lock is not held then. Once granted, the
  // lock is not concerned. The asynchronous forms also have Withdraw().
  std::stop_token stop;
  // Who in this process asks. Shown to others; lets the lock be renewed and
  // released by its key under the same owner. Empty: only by its HeldLock or
  // its token.
  std::string owner;
  // Told when the lease runs out, is renewed after all, and, once and with its
  // reason (LockChange; HeldLock::loss() has it, too), when the lock is lost,
  // whoever caused that; but not of what the HeldLock's own Release() or
  // destructor does. When one of these has returned, no call runs or begins;
  // they wait for one that runs in another thread, so do not destroy a HeldLock
  // under a mutex that its callback takes. Called on the driver's thread; must
  // not block or throw; may call the asynchronous forms, and may destroy its
  // HeldLock.
  ChangeCallback on_change;
  // Keeps the lock renewed, each time for its ttl, in the member's own thread:
  // until it is released or lost, or `max_hold` after the grant, when its lease
  // ends. A process that hangs keeps such a lock; `max_hold` bounds that. Not
  // below the ttl.
  bool renew = false;
  TimeSpan max_hold = absl::InfiniteDuration();
  // With `renew`: renews it only if the holder has called
  // HeldLock::MadeProgress() since the last time. So a holder that hangs loses
  // the lock within 4/3 of its lease, or within two leases if the cluster does
  // not answer meanwhile.
  bool must_progress = false;
  // With whom the lock can be held at a time: nobody, or, for example, others
  // that only read (LockMode::kShared). The queue is fair: nobody is granted
  // the lock before a writer that waited first. Where it is said that nobody
  // else can hold a lock, those are not meant with whom it is shared.
  LockMode mode = LockMode::kExclusive;
  // Makes the lock a semaphore: so many permits are there in all, and this
  // holder takes `takes` of them. Everybody must say the same number at a time.
  // [0, 65535]; 0: none.
  uint32_t permits = 0;
  uint32_t takes = 1;
  // Locks of this member that the caller has and keeps while it waits, by their
  // tokens; at most 16. They are not in its way: so it can take a lock once
  // more, or in another mode. If it waited for somebody who waits for what it
  // holds, it is refused with Aborted at once. If one of them ends, so does the
  // wait.
  std::vector<FencingToken> holding;
  // Up to 15 more locks, each with its mode or permits, to be granted together
  // with the first or not at all: one HeldLock, one token, one lease. Nothing
  // is held during the wait, so the order of the keys causes no deadlock.
  std::vector<KeyDemand> also;
  // If the lock is lost and not released, nobody else is granted it for so long
  // after its end: time for requests that are under way to a resource that
  // checks no tokens. This member may take it again at once for the same
  // `owner`, if there is one, unless it was taken by force or lost twice. A
  // delay ends with its cluster. [0, 1 min]
  TimeSpan delay = absl::ZeroDuration();
  // After its release the lock stays with this member, and the next Lock() with
  // `cache`, the same ttl and the same owner takes it without the network,
  // under a higher token. It goes back when anybody else asks for it, or when
  // it has not been used for a third of the ttl or two. Includes `renew`. Only
  // for one exclusive lock, without `max_hold`, `must_progress`, `holding` and
  // `delay`; it cannot be renewed or released by its owner's name. A use that
  // renews it, sets its value or names it in `holding` is its last.
  bool cache = false;
};

}  // namespace cachalot

#endif  // IO_API_COORDINATOR_OPTIONS_H_
