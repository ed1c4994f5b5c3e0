#include "io/api/cachalot.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstring>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/api/coordinator.h"
#include "io/api/coordinator_options.h"
#include "io/api/held_lock.h"
#include "io/api/version.h"
#include "io/os/escape.h"
#include "io/service/grant.h"
#include "io/telemetry/log.h"
#include "io/telemetry/log_event.h"

using cachalot::Coordinator;
using cachalot::CoordinatorOptions;
using cachalot::FencingToken;
using cachalot::HeldLock;
using cachalot::LockChange;
using cachalot::LockMode;
using cachalot::LockOptions;

struct cachalot_member {
  // Written by the logger's thread.
  struct Log {
    static constexpr size_t kLinesMax = 1024;

    std::mutex mutex;
    std::deque<std::string> lines;  // guarded by mutex
  };

  std::shared_ptr<Log> log = std::make_shared<Log>();
  pid_t process = getpid();  // in a child of fork() the mutex may be held
  std::unique_ptr<Coordinator> coordinator;
};

struct cachalot_queue {
  struct Ids {
    std::mutex mutex;
    std::condition_variable has_ids;
    std::deque<uint64_t> ids;  // guarded by mutex
  };

  // The queue of one call and its lock, if they have one.
  class Entry {
   public:
    void Set(const cachalot_queue& queue, uint64_t id) {
      std::unique_lock guard(mutex_);
      ids_ = queue.ids;
      id_ = id;
      guard.unlock();
      Notify();
    }
    void Notify() {
      const std::lock_guard guard(mutex_);
      const std::shared_ptr<Ids> queue = ids_.lock();
      if (queue == nullptr) return;
      const std::lock_guard queue_guard(queue->mutex);
      queue->ids.push_back(id_);
      queue->has_ids.notify_one();
    }

   private:
    std::mutex mutex_;
    std::weak_ptr<Ids> ids_;  // guarded by mutex_
    uint64_t id_ = 0;         // guarded by mutex_
  };

  std::shared_ptr<Ids> ids = std::make_shared<Ids>();
  pid_t process = getpid();  // in a child of fork() the mutex may be held
};

struct cachalot_lock {
  HeldLock held;
  std::shared_ptr<cachalot_queue::Entry> entry;
};

struct cachalot_call {
  // The member's thread may answer when nobody waits any more. The standard
  // library's mutex, because a timed wait of Abseil's goes by the wall clock.
  struct Answer {
    void Set(absl::StatusOr<HeldLock> granted) {
      const std::lock_guard<std::mutex> guard(mutex);
      lock = std::move(granted);
      is_there.notify_all();
    }

    std::mutex mutex;
    std::condition_variable is_there;
    std::optional<absl::StatusOr<HeldLock>> lock;  // guarded by mutex
  };

  std::stop_source stop;
  std::shared_ptr<Answer> answer = std::make_shared<Answer>();
  std::shared_ptr<cachalot_queue::Entry> entry =
      std::make_shared<cachalot_queue::Entry>();
  pid_t process = getpid();  // in a child of fork() nobody answers
};

namespace {

constexpr absl::Duration DefaultTtl() { return absl::Seconds(30); }
// No options will ever be longer: a size above it was never set.
constexpr size_t kOptionsBytesMax = 4096;
// A year: more is for ever, and would overflow the clock.
constexpr int64_t kLongestWaitMs = int64_t{366} * 24 * 3600 * 1000;

static_assert(CACHALOT_INTERNAL ==
              static_cast<int>(absl::StatusCode::kInternal));
static_assert(CACHALOT_ABORTED == static_cast<int>(absl::StatusCode::kAborted));
static_assert(CACHALOT_UNAVAILABLE ==
              static_cast<int>(absl::StatusCode::kUnavailable));
static_assert(CACHALOT_DATA_LOSS ==
              static_cast<int>(absl::StatusCode::kDataLoss));
static_assert(CACHALOT_LOST == static_cast<int>(cachalot::Belief::kLost));

// A field in the place of trailing padding would not change `size`.
static_assert(offsetof(cachalot_member_options, await_init) + sizeof(int32_t) ==
              sizeof(cachalot_member_options));
static_assert(offsetof(cachalot_lock_options, padding) + sizeof(int32_t) ==
              sizeof(cachalot_lock_options));

// Without a destructor: exit() runs those of a thread before what was
// registered with atexit(), which may release a lock.
constexpr size_t kErrorBytesMax = 1024;
thread_local char last_error[kErrorBytesMax];

cachalot_status Return(const absl::Status& status) {
  if (!status.ok()) {
    absl::SNPrintF(last_error, kErrorBytesMax, "%s", status.message());
  }
  return static_cast<cachalot_status>(status.code());
}

// What a program gave that was built with this header, or an older or a newer
// one: fields that it does not know are zero, and those that we do not know
// have to be.
template <typename Options>
absl::StatusOr<Options> Read(const Options* given) {
  Options options = {};
  if (given == nullptr) return options;
  if (given->size < sizeof(size_t) || given->size > kOptionsBytesMax) {
    return absl::InvalidArgumentError(
        "the size of the options is wrong: set it to sizeof(options)");
  }
  const absl::Span<const char> bytes(reinterpret_cast<const char*>(given),
                                     given->size);
  const size_t known = std::min(bytes.size(), sizeof(Options));
  if (absl::c_any_of(bytes.subspan(known),
                     [](char byte) { return byte != 0; })) {
    return absl::InvalidArgumentError(
        "the options use a feature that this version of libcachalot does not "
        "support: install a newer version");
  }
  std::memcpy(&options, bytes.data(), known);
  return options;
}

std::string Text(const char* text) { return text == nullptr ? "" : text; }

std::vector<std::string> Texts(const char* const* texts, size_t count) {
  std::vector<std::string> copies;
  for (size_t i = 0; i < count; ++i) copies.push_back(Text(texts[i]));
  return copies;
}

absl::Duration Timeout(int64_t milliseconds) {
  return milliseconds < 0 ? absl::InfiniteDuration()
                          : absl::Milliseconds(milliseconds);
}

// False if `timeout_ms` has passed first.
template <typename Predicate>
bool AwaitSignal(std::condition_variable& signal,
                 std::unique_lock<std::mutex>& guard, int64_t timeout_ms,
                 Predicate is_done) {
  if (timeout_ms >= 0 && timeout_ms <= kLongestWaitMs)
    return signal.wait_for(guard, std::chrono::milliseconds(timeout_ms),
                           is_done);
  signal.wait(guard, is_done);
  return true;
}

CoordinatorOptions ToOptions(const cachalot_member_options& given) {
  CoordinatorOptions options;
  options.bind = Text(given.bind);
  options.seeds = Texts(given.seeds, given.seed_count);
  options.name = Text(given.name);
  if (given.cluster != nullptr) options.cluster = given.cluster;
  options.advertise = Text(given.advertise);
  options.founders = Texts(given.founders, given.founder_count);
  options.state_dir = Text(given.state_dir);
  options.data_dir = Text(given.data_dir);
  options.key_file = Text(given.key_file);
  options.certificates = {Text(given.cert_file), Text(given.private_key_file),
                          Text(given.ca_file), Text(given.crl_file)};
  options.record_dir = Text(given.record_dir);
  options.agent = Text(given.agent);
  options.agent_user = Text(given.agent_user);
  options.zone = Text(given.zone);
  options.leader_zone = Text(given.leader_zone);
  options.bootstrap = given.bootstrap != 0;
  options.insecure = given.insecure != 0;
  if (given.await_init != 0) options.await_init = given.await_init > 0;
  if (given.session_ttl_ms != 0) {
    options.lease.session_ttl = absl::Milliseconds(given.session_ttl_ms);
  }
  return options;
}

absl::Status KeepLog(const char* level_name,
                     std::shared_ptr<cachalot_member::Log> log,
                     CoordinatorOptions& options) {
  if (level_name == nullptr) return absl::OkStatus();
  options.log = [log = std::move(log)](const cachalot::LogRecord& record) {
    const std::lock_guard<std::mutex> guard(log->mutex);
    if (log->lines.size() == log->kLinesMax) log->lines.pop_front();
    log->lines.push_back(absl::StrCat(LogLevelName(record.level), " ",
                                      LogEventName(record.event), ": ",
                                      record.message));
  };
  using enum cachalot::LogLevel;
  for (const cachalot::LogLevel level : {kDebug, kInfo, kWarning, kError}) {
    options.log_level = level;
    if (absl::EqualsIgnoreCase(LogLevelName(level), level_name)) {
      return absl::OkStatus();
    }
  }
  return absl::InvalidArgumentError(
      "log_level must be debug, info, warning or error");
}

absl::StatusOr<cachalot::VotePolicy> ToVotePolicy(const char* name) {
  const std::string word = absl::AsciiStrToLower(Text(name));
  if (word.empty() || word == "auto") return cachalot::VotePolicy::kAuto;
  if (word == "never") return cachalot::VotePolicy::kNever;
  if (word == "prefer") return cachalot::VotePolicy::kPrefer;
  return absl::InvalidArgumentError("vote must be auto, never or prefer");
}

absl::StatusOr<LockMode> ToMode(const char* name) {
  if (Text(name).empty()) return LockMode::kExclusive;
  const std::optional<LockMode> mode =
      cachalot::ParseLockMode(absl::AsciiStrToLower(name));
  if (mode.has_value()) return *mode;
  return absl::InvalidArgumentError(absl::StrCat(
      "\"", cachalot::Escape(name), "\" is not a mode: use exclusive, ",
      "shared, or another mode from <cachalot/engine/demand.h>"));
}

// How a lock is taken.
struct Terms {
  absl::Duration ttl;
  LockOptions options;
};

absl::StatusOr<Terms> ToTerms(const cachalot_lock_options* options,
                              std::shared_ptr<cachalot_queue::Entry> entry) {
  const absl::StatusOr<cachalot_lock_options> given = Read(options);
  if (!given.ok()) return given.status();
  Terms terms = {.ttl = given->ttl_ms == 0 ? DefaultTtl()
                                           : absl::Milliseconds(given->ttl_ms)};
  if (given->wait_ms < 0) terms.options.wait = absl::ZeroDuration();
  if (given->wait_ms > 0) {
    terms.options.wait = absl::Milliseconds(given->wait_ms);
  }
  terms.options.owner = Text(given->owner);
  terms.options.renew = given->renew != 0;
  terms.options.must_progress = given->must_progress != 0;
  const absl::StatusOr<LockMode> mode = ToMode(given->mode);
  if (!mode.ok()) return mode.status();
  terms.options.mode = *mode;
  for (size_t i = 0; i < given->also_count; ++i) {
    const absl::StatusOr<LockMode> other =
        ToMode(given->also_modes == nullptr ? nullptr : given->also_modes[i]);
    if (!other.ok()) return other.status();
    terms.options.also.push_back({Text(given->also[i]), {.mode = *other}});
  }
  terms.options.delay = absl::Milliseconds(given->delay_ms);
  terms.options.cache = given->cache != 0;
  terms.options.permits = given->permits;
  if (given->takes > 0) terms.options.takes = given->takes;
  for (size_t i = 0; i < given->holding_count; ++i) {
    const uint64_t number = given->holding[i];
    if (number > FencingToken::kMax) {
      return absl::InvalidArgumentError(absl::StrCat("invalid token ", number));
    }
    terms.options.holding.emplace_back(number);
  }
  terms.options.on_change =
      [on_change = given->on_change, context = given->context,
       entry = std::move(entry)](const LockChange& change) {
        entry->Notify();
        if (on_change == nullptr) return;
        on_change(context, static_cast<cachalot_belief>(change.belief),
                  cachalot::LossReasonName(change.reason));
      };
  return terms;
}

// Hands the lock over, or keeps the error.
cachalot_status Return(absl::StatusOr<HeldLock> granted,
                       std::shared_ptr<cachalot_queue::Entry> entry,
                       cachalot_lock** lock) {
  if (!granted.ok()) return Return(granted.status());
  *lock = new cachalot_lock{*std::move(granted), std::move(entry)};
  return CACHALOT_OK;
}

}  // namespace

const char* cachalot_version() {
  static const std::string* const version =
      new std::string(cachalot::LibraryVersion());
  return version->c_str();
}

const char* cachalot_error() { return last_error; }

// --- Members -----------------------------------------------------------------

cachalot_status cachalot_member_create(const cachalot_member_options* options,
                                       cachalot_member** member) {
  *member = nullptr;
  const absl::StatusOr<cachalot_member_options> read = Read(options);
  if (!read.ok()) return Return(read.status());
  auto created = std::make_unique<cachalot_member>();
  CoordinatorOptions settings = ToOptions(*read);
  const absl::Status logs = KeepLog(read->log_level, created->log, settings);
  if (!logs.ok()) return Return(logs);
  const absl::StatusOr<cachalot::VotePolicy> vote = ToVotePolicy(read->vote);
  if (!vote.ok()) return Return(vote.status());
  settings.vote = *vote;
  absl::StatusOr<std::unique_ptr<Coordinator>> coordinator =
      Coordinator::Create(std::move(settings));
  if (!coordinator.ok()) return Return(coordinator.status());
  created->coordinator = *std::move(coordinator);
  *member = created.release();
  return CACHALOT_OK;
}

int32_t cachalot_member_read_log(cachalot_member* member, char* line,
                                 size_t size) {
  if (member->process != getpid()) return 0;
  cachalot_member::Log& log = *member->log;
  const std::lock_guard<std::mutex> guard(log.mutex);
  if (log.lines.empty()) return 0;
  absl::SNPrintF(line, size, "%s", log.lines.front());
  log.lines.pop_front();
  return 1;
}

cachalot_status cachalot_member_connect(cachalot_member* member,
                                        int64_t timeout_ms) {
  return Return(member->coordinator->Connect(Timeout(timeout_ms)));
}

cachalot_status cachalot_member_init(cachalot_member* member,
                                     int64_t timeout_ms) {
  return Return(member->coordinator->Init(Timeout(timeout_ms)));
}

cachalot_status cachalot_member_verify(cachalot_member* member, const char* key,
                                       uint64_t token) {
  return Return(member->coordinator->Verify(
      Text(key), FencingToken(token > FencingToken::kMax ? 0 : token)));
}

cachalot_status cachalot_member_drain(cachalot_member* member,
                                      int64_t timeout_ms) {
  return Return(member->coordinator->Drain(Timeout(timeout_ms)));
}

cachalot_status cachalot_member_leave(cachalot_member* member) {
  return Return(member->coordinator->Leave());
}

cachalot_status cachalot_member_shutdown(cachalot_member* member) {
  return Return(member->coordinator->Shutdown());
}

void cachalot_member_destroy(cachalot_member* member) { delete member; }

// --- Locks -------------------------------------------------------------------

cachalot_status cachalot_lock_acquire(cachalot_member* member, const char* key,
                                      const cachalot_lock_options* options,
                                      cachalot_lock** lock) {
  *lock = nullptr;
  const auto entry = std::make_shared<cachalot_queue::Entry>();
  absl::StatusOr<Terms> terms = ToTerms(options, entry);
  if (!terms.ok()) return Return(terms.status());
  return Return(member->coordinator->Lock(Text(key), terms->ttl,
                                          std::move(terms->options)),
                entry, lock);
}

cachalot_call* cachalot_lock_begin(cachalot_member* member, const char* key,
                                   const cachalot_lock_options* options) {
  auto* const call = new cachalot_call;
  absl::StatusOr<Terms> terms = ToTerms(options, call->entry);
  if (!terms.ok()) {
    call->answer->Set(terms.status());
    return call;
  }
  const auto done = [answer = call->answer,
                     entry = call->entry](absl::StatusOr<HeldLock> lock) {
    answer->Set(std::move(lock));
    entry->Notify();
  };
  terms->options.stop = call->stop.get_token();
  member->coordinator->LockAsync(Text(key), terms->ttl,
                                 std::move(terms->options), done);
  return call;
}

cachalot_status cachalot_call_wait(cachalot_call* call, int64_t timeout_ms,
                                   int32_t* is_done, cachalot_lock** lock) {
  *is_done = 0;
  *lock = nullptr;
  if (call->process != getpid()) {
    *is_done = 1;
    return Return(absl::FailedPreconditionError(
        "this call was started by the parent process, before fork()"));
  }
  cachalot_call::Answer& answer = *call->answer;
  std::unique_lock<std::mutex> guard(answer.mutex);
  const auto is_answered = [&answer] { return answer.lock.has_value(); };
  if (!AwaitSignal(answer.is_there, guard, timeout_ms, is_answered))
    return CACHALOT_OK;
  *is_done = 1;
  return Return(
      std::exchange(*answer.lock,
                    absl::FailedPreconditionError(
                        "the lock of this call was already retrieved")),
      call->entry, lock);
}

void cachalot_call_destroy(cachalot_call* call) {
  if (call == nullptr) return;
  call->stop.request_stop();
  delete call;
}

uint64_t cachalot_lock_token(const cachalot_lock* lock) {
  return lock->held.token().number();
}

int64_t cachalot_lock_remaining_ns(const cachalot_lock* lock) {
  return absl::ToInt64Nanoseconds(lock->held.remaining());
}

const char* cachalot_lock_loss_reason(const cachalot_lock* lock) {
  // Belief ends by the clock, perhaps before the member's thread has noticed.
  const bool is_over = lock->held.remaining() == absl::ZeroDuration();
  const cachalot::LossReason reason = lock->held.loss_reason();
  return cachalot::LossReasonName(is_over &&
                                          reason == cachalot::LossReason::kNone
                                      ? cachalot::LossReason::kExpired
                                      : reason);
}

const void* cachalot_lock_value(const cachalot_lock* lock, size_t number,
                                size_t* size) {
  const absl::string_view value = lock->held.value(number);
  *size = value.size();
  return value.data();
}

cachalot_status cachalot_lock_set_value(cachalot_lock* lock, const char* key,
                                        const void* value, size_t size,
                                        int32_t stays) {
  return Return(lock->held.SetValue({static_cast<const char*>(value), size},
                                    {.stays = stays != 0, .key = Text(key)}));
}

void cachalot_lock_made_progress(cachalot_lock* lock) {
  lock->held.MadeProgress();
}

cachalot_status cachalot_lock_renew(cachalot_lock* lock, int64_t ttl_ms) {
  return Return(lock->held.Renew(absl::Milliseconds(ttl_ms)));
}

cachalot_status cachalot_lock_release(cachalot_lock* lock) {
  return Return(lock->held.Release());
}

cachalot_status cachalot_lock_hand_over(cachalot_lock* lock, const char* heir,
                                        int32_t* has_heir) {
  const absl::StatusOr<bool> handed = lock->held.HandOver(Text(heir));
  *has_heir = handed.value_or(false);
  return Return(handed.status());
}

void cachalot_lock_destroy(cachalot_lock* lock) { delete lock; }

// --- Queues ------------------------------------------------------------------

cachalot_queue* cachalot_queue_create() { return new cachalot_queue; }

void cachalot_queue_add_call(cachalot_queue* queue, cachalot_call* call,
                             uint64_t id) {
  if (queue->process == getpid() && call->process == getpid())
    call->entry->Set(*queue, id);
}

// The lock of a parent process is lost, and so has no more news.
void cachalot_queue_add_lock(cachalot_queue* queue, cachalot_lock* lock,
                             uint64_t id) {
  if (queue->process != getpid()) return;
  cachalot_queue::Entry unused;
  const bool is_closed =
      lock->held.loss_reason() == cachalot::LossReason::kClosed;
  (is_closed ? unused : *lock->entry).Set(*queue, id);
}

uint64_t cachalot_queue_take(cachalot_queue* queue, int64_t timeout_ms) {
  if (queue->process != getpid()) return 0;
  cachalot_queue::Ids& ids = *queue->ids;
  std::unique_lock<std::mutex> guard(ids.mutex);
  const auto has_ids = [&ids] { return !ids.ids.empty(); };
  if (!AwaitSignal(ids.has_ids, guard, timeout_ms, has_ids)) return 0;
  const uint64_t id = ids.ids.front();
  ids.ids.pop_front();
  return id;
}

void cachalot_queue_destroy(cachalot_queue* queue) {
  // In a child of fork(), the destructor would wait for the parent's threads.
  if (queue != nullptr && queue->process == getpid()) delete queue;
}
