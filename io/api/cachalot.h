#ifndef IO_API_CACHALOT_H_
#define IO_API_CACHALOT_H_

/* Cachalot for C, and for every language that can call C: one member of a
 * cluster in this process, and the locks that it takes. In C++ use
 * <cachalot/coordinator.h>, which says more about each call.
 *
 *   cachalot_member_options options = {.size = sizeof(options)};
 *   const char* seeds[] = {"10.0.0.1:7946"};
 *   options.bind = "10.0.0.7:7946";
 *   options.seeds = seeds;
 *   options.seed_count = 1;
 *   options.key_file = "/etc/service/key";
 *   cachalot_member* member = NULL;
 *   cachalot_lock* lock = NULL;
 *   if (cachalot_member_create(&options, &member) != CACHALOT_OK ||
 *       cachalot_lock_acquire(member, "key", NULL, &lock) != CACHALOT_OK) {
 *     fprintf(stderr, "%s\n", cachalot_error());
 *   }
 *
 * Threads: each function may be called by any thread at any time, but nothing
 * may use a handle while it is destroyed or afterwards. Handles are destroyed
 * in any order. `on_change` comes on the member's own thread, where blocking
 * calls fail with CACHALOT_FAILED_PRECONDITION.
 *
 * A child of fork() inherits no member and no lock: calls fail there, and
 * destroying a handle leaves the parent's alone.
 *
 * Strings are UTF-8, end with a zero, and are copied. A pointer that may be
 * NULL says so. Durations are milliseconds. Running out of memory ends the
 * process; nothing is thrown.
 *
 * Versions: the first field of each struct is its size, so a program that was
 * built with an older or a newer header works with this library, unless it asks
 * for what the library does not know. Zero, or NULL, always means the default.
 */

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct cachalot_member cachalot_member;
typedef struct cachalot_lock cachalot_lock;
typedef struct cachalot_call cachalot_call;
typedef struct cachalot_queue cachalot_queue;

/* What the C++ library says with absl::StatusCode, under the same numbers. */
typedef enum cachalot_status {
  CACHALOT_OK = 0,
  CACHALOT_CANCELLED = 1,
  /* It may have happened, or may happen yet. After all others but OK nothing
   * was changed, and nothing will be. */
  CACHALOT_UNKNOWN = 2,
  CACHALOT_INVALID_ARGUMENT = 3,
  CACHALOT_DEADLINE_EXCEEDED = 4, /* the wait ended first */
  CACHALOT_NOT_FOUND = 5,
  CACHALOT_ALREADY_EXISTS = 6, /* held by another; a port is taken */
  CACHALOT_PERMISSION_DENIED = 7,
  CACHALOT_RESOURCE_EXHAUSTED = 8,  /* too much at once; later it may do */
  CACHALOT_FAILED_PRECONDITION = 9, /* not held, or lost; closed */
  /* To wait would be a deadlock: release what you hold, and begin again. */
  CACHALOT_ABORTED = 10,
  CACHALOT_OUT_OF_RANGE = 11,
  CACHALOT_UNIMPLEMENTED = 12, /* a later version wrote the stored data */
  CACHALOT_INTERNAL = 13,
  CACHALOT_UNAVAILABLE = 14, /* no leader was reached in time */
  CACHALOT_DATA_LOSS = 15    /* what a disk has is damaged */
} cachalot_status;

typedef enum cachalot_belief {
  CACHALOT_HELD = 0,
  CACHALOT_SUSPECT = 1, /* its lease runs out: begin nothing new */
  CACHALOT_LOST = 2     /* for good: another may hold the lock */
} cachalot_belief;

/* The version of the library, "1.2.3". Never freed. */
const char* cachalot_version(void);

/* Why the last call of this thread failed that did not return CACHALOT_OK, in
 * words; "" if none did. Valid until the next such call of this thread. */
const char* cachalot_error(void);

/* --- Members -------------------------------------------------------------- */

/* The fields are those of cachalot::CoordinatorOptions. */
typedef struct cachalot_member_options {
  size_t size;      /* sizeof(cachalot_member_options) */
  const char* bind; /* "HOST:PORT"; port 0: any free one */
  const char* const* seeds;
  size_t seed_count;
  const char* name;
  const char* cluster;
  const char* advertise;
  const char* const* founders;
  size_t founder_count;
  const char* state_dir;
  const char* data_dir;
  int32_t bootstrap; /* not 0: this is the cluster's first start */
  int64_t session_ttl_ms;
  const char* key_file;
  /* In place of key_file: --cert, --key, --ca and --crl of the agent. */
  const char* cert_file;
  const char* private_key_file;
  const char* ca_file;
  const char* crl_file;
  const char* record_dir;
  /* "debug", "info", "warning" or "error": the member keeps its log from this
   * level up for cachalot_member_read_log(). NULL: it keeps none, and writes
   * warnings to standard error. */
  const char* log_level;
  /* "auto", "never" or "prefer": --vote of the agent. NULL: "auto". */
  const char* vote;
  /* Makes this a client of an agent instead of a member: --agent of the
   * command, or "default" for the agent that the command would find. `bind` and
   * `seeds` stay NULL, and the certificate is a client's. */
  const char* agent;
  const char* agent_user;
  /* --zone and --leader-zone of the agent. */
  const char* zone;
  const char* leader_zone;
  int32_t insecure; /* not 0: no key is needed, and anyone can join */
  /* Above 0: true. Below 0: false, for a throwaway cluster. */
  int32_t await_init;
} cachalot_member_options;

/* Binds, and begins to look for the cluster. On success `*member` is to be
 * destroyed; else it is NULL. */
cachalot_status cachalot_member_create(const cachalot_member_options* options,
                                       cachalot_member** member);
/* Waits until locks can be taken, `timeout_ms` at most; below 0: without end.
 * Not needed: taking a lock waits by itself. */
cachalot_status cachalot_member_connect(cachalot_member* member,
                                        int64_t timeout_ms);
/* Lets founders with blank data directories bootstrap, as `cachalot init` does,
 * and succeeds when the cluster exists. After `timeout_ms` (below 0: never) it
 * returns CACHALOT_DEADLINE_EXCEEDED, and the error names the founders that are
 * missing. Call it on an operator's word, and not at every start. */
cachalot_status cachalot_member_init(cachalot_member* member,
                                     int64_t timeout_ms);
/* Asks the leader whether `token` holds `key`; CACHALOT_FAILED_PRECONDITION if
 * it does not. The uses of one cached grant are not told apart. */
cachalot_status cachalot_member_verify(cachalot_member* member, const char* key,
                                       uint64_t token);
/* Removes the oldest line of the log and writes it to `line`, cut to fit `size`
 * bytes with its zero: "LEVEL EVENT: MESSAGE". Returns 0 if there is none, and
 * never waits. Only the latest 1024 lines are kept. */
int32_t cachalot_member_read_log(cachalot_member* member, char* line,
                                 size_t size);
/* Shuts down without disturbing the holders. From now on, it refuses a lock
 * unless the request names a held one in `holding`. After the last release it
 * shuts down. After `timeout_ms` (below 0: never) it tells the remaining
 * holders to stop, and returns CACHALOT_DEADLINE_EXCEEDED; their locks pass on
 * only at their release or the end of their validity. */
cachalot_status cachalot_member_drain(cachalot_member* member,
                                      int64_t timeout_ms);
/* Tells each holder that its lock is lost, waits until the lock is released or
 * its validity has ended, and leaves the cluster. So release your own locks
 * first. Then only destroying the member is of use. */
cachalot_status cachalot_member_leave(cachalot_member* member);
/* The same for the end of the process. With `data_dir` it keeps its place and
 * its vote, and the next process with that directory goes on as this member. */
cachalot_status cachalot_member_shutdown(cachalot_member* member);
/* Ends it without leaving, if it has not left: its locks are lost at once, and
 * free for others when its session ends. Those of a client are free when its
 * last cachalot_lock is destroyed or their leases end. NULL: nothing. */
void cachalot_member_destroy(cachalot_member* member);

/* --- Locks ---------------------------------------------------------------- */

/* News of a lock. `reason` says why it is lost or in danger, in a word
 * ("expired", "revoked"), "none" if for no reason but time; valid during the
 * call. */
typedef void (*cachalot_on_change)(void* context, cachalot_belief belief,
                                   const char* reason);

typedef struct cachalot_lock_options {
  size_t size;    /* sizeof(cachalot_lock_options) */
  int64_t ttl_ms; /* of its lease; default 30 s, 100 ms to 24 h */
  /* How long to wait for the lock. Default and maximum: a week. Below 0:
   * do not wait, but return CACHALOT_ALREADY_EXISTS if another holds it. */
  int64_t wait_ms;
  const char* owner; /* a label that others see */
  /* Not 0: the member keeps it renewed until it is released. */
  int32_t renew;
  cachalot_on_change on_change; /* may be NULL */
  void* context;                /* handed to on_change */
  /* With whom the lock can be held at a time: "exclusive", the default, with
   * nobody; "shared", with others that read. The other modes: LockMode in
   * <cachalot/engine/demand.h>. */
  const char* mode;
  /* Not 0: the lock is a semaphore with so many permits, 65535 at most, and
   * this takes `takes` of them, 0: one. */
  uint32_t permits;
  uint32_t takes;
  /* The tokens of locks of this member that the caller has and keeps while it
   * waits, 16 at most. They are not in its way: so it can take a lock once
   * more, or in another mode. If one of them ends, so does the wait. */
  const uint64_t* holding;
  size_t holding_count;
  /* Not 0: with `renew`, it is renewed only if cachalot_lock_made_progress()
   * was called since the last time, so that a holder that hangs loses the lock.
   */
  int32_t must_progress;
  /* Up to 15 more keys, granted together with the first or not at all, under
   * one token and one lease; and the mode of each, NULL: all exclusive. */
  const char* const* also;
  const char* const* also_modes;
  size_t also_count;
  /* If the lock is lost and not released, nobody else gets it for so long after
   * its end; a minute at most. */
  int64_t delay_ms;
  /* Not 0: the lock stays with this member after its release until another
   * wants it, and is taken again without the network. Includes `renew`. */
  int32_t cache;
  int32_t padding; /* ignored; with it, a later field changes the size */
} cachalot_lock_options;

/* Takes `key` (1 to 1024 bytes), waiting in the order of arrival. `options` may
 * be NULL. On success `*lock` is to be destroyed; else it is NULL. */
cachalot_status cachalot_lock_acquire(cachalot_member* member, const char* key,
                                      const cachalot_lock_options* options,
                                      cachalot_lock** lock);

/* The same in pieces, so that the wait can be interrupted. Never NULL, and to
 * be destroyed. */
cachalot_call* cachalot_lock_begin(cachalot_member* member, const char* key,
                                   const cachalot_lock_options* options);
/* Waits `timeout_ms` at most, below 0 without end, and sets `*is_done` to 1 if
 * the call has been answered: then the result and `*lock` are as above, once.
 * Else it returns CACHALOT_OK, and can be called again. One thread at a time.
 */
cachalot_status cachalot_call_wait(cachalot_call* call, int64_t timeout_ms,
                                   int32_t* is_done, cachalot_lock** lock);
/* Takes the call back if it has not been answered, and gives the lock up if
 * nobody has taken it from here: then `on_change` does not come any more. NULL:
 * nothing. */
void cachalot_call_destroy(cachalot_call* call);

/* Higher than that of every earlier grant in the cluster; with `cache`, of this
 * lock. Hand it to what the lock protects, which is to refuse lower ones than
 * it has seen. */
uint64_t cachalot_lock_token(const cachalot_lock* lock);
/* For how many nanoseconds nobody else can hold the lock, by a fresh look at
 * the clock. 0 once it is lost, and from then on. */
int64_t cachalot_lock_remaining_ns(const cachalot_lock* lock);
/* Why the lock is lost, in a word ("expired", "revoked", "released"), or
 * "none". Never freed. */
const char* cachalot_lock_loss_reason(const cachalot_lock* lock);
/* The value that the lock had when it was granted: `*size` bytes, valid as long
 * as the lock. `number`: 0 is its key, 1 the first of `also`. */
const void* cachalot_lock_value(const cachalot_lock* lock, size_t number,
                                size_t* size);
/* Writes the value, up to 4096 bytes, for the next holders. `key`: one of
 * `also`, or NULL. `stays`, not 0: also when nobody holds the lock or waits any
 * more. */
cachalot_status cachalot_lock_set_value(cachalot_lock* lock, const char* key,
                                        const void* value, size_t size,
                                        int32_t stays);
/* The holder gets on with its work: see cachalot_lock_options.must_progress. */
void cachalot_lock_made_progress(cachalot_lock* lock);
/* Extends the lease to `ttl_ms` from now; never shortens it. */
cachalot_status cachalot_lock_renew(cachalot_lock* lock, int64_t ttl_ms);
/* Gives the lock up, and waits until others can have it. It is lost from the
 * call on, whatever is returned. `on_change` does not come any more. */
cachalot_status cachalot_lock_release(cachalot_lock* lock);
/* The same, and the first waiter whose member or owner is called `heir` gets
 * the lock out of turn; `*has_heir` says whether there was one. */
cachalot_status cachalot_lock_hand_over(cachalot_lock* lock, const char* heir,
                                        int32_t* has_heir);
/* Gives the lock up, if that was not done, without waiting. Waits for a call of
 * `on_change` that runs in another thread. NULL: nothing. */
void cachalot_lock_destroy(cachalot_lock* lock);

/* --- Queues --------------------------------------------------------------- */

/* With a queue, one thread waits for any number of calls and locks. Unlike
 * `on_change`, it cannot delay the member's thread. Never NULL, and to be
 * destroyed. */
cachalot_queue* cachalot_queue_create(void);
/* The queue gets `id`, which is not 0, once at this call. Then it gets `id`
 * when the call is answered, and whenever `on_change` of its lock would come. A
 * call or a lock has one queue at a time. */
void cachalot_queue_add_call(cachalot_queue* queue, cachalot_call* call,
                             uint64_t id);
void cachalot_queue_add_lock(cachalot_queue* queue, cachalot_lock* lock,
                             uint64_t id);
/* Removes and returns the oldest id. Waits `timeout_ms` at most, below 0
 * without end, and then returns 0. In a child of fork() it returns 0 at once.
 */
uint64_t cachalot_queue_take(cachalot_queue* queue, int64_t timeout_ms);
/* Calls and locks may outlive their queue. NULL: nothing. */
void cachalot_queue_destroy(cachalot_queue* queue);

#ifdef __cplusplus
}
#endif

#endif /* IO_API_CACHALOT_H_ */
