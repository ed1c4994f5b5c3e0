#ifndef IO_SERVICE_LOCK_SERVICE_H_
#define IO_SERVICE_LOCK_SERVICE_H_
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/chunked_map.h"
#include "engine/types/action.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"
#include "io/driver/engine_driver.h"
#include "io/os/process_names.h"
#include "io/service/call_gate.h"
#include "io/service/caller_limits.h"
#include "io/service/custodian_driver.h"
#include "io/service/grant.h"
#include "io/service/grant_table.h"
#include "io/service/holder_drain.h"
#include "io/service/lock_cache.h"
#include "io/service/shutdown_sequence.h"
#include "io/service/work_drain.h"
#include "io/telemetry/agent_status.h"

namespace cachalot {

// What a caller wants of a grant besides the lock.
struct HoldTerms {
  ChangeCallback on_change;  // may be null
  // Renews the lock until it is lost, or until this long after the grant.
  bool renew = false;
  absl::Duration max_hold = absl::InfiniteDuration();
  bool must_progress = false;  // renewed only if Grant::TakeProgress()
  std::thread::id caller;      // which may be working under another lock
};

// What is wrong with the names of a member's seeds, for people.
struct SeedProblems {
  std::vector<std::string> always;
  std::string without_cluster;  // only while the member has none; may be empty
};

// Connects the threads, callbacks and handles of one process to its Custodian,
// which decides on their locks. A holder whose lock is revoked is told that it
// is lost, although the lock is not released yet.
//
// Callbacks come exactly once, on the driver's thread; if the service stops
// first, within Stop() on the thread that called it. What was not answered then
// ends as kUnknown, or as kLeaving if it only reads; all grants are lost with
// kClosed.
class LockService : private EngineDriver::Delegate,
                    private CustodianDriver::Embedder {
 public:
  using AnswerCallback = absl::AnyInvocable<void(Answer&&)>;
  // `grant` is null unless the outcome is kOk.
  using GrantCallback =
      absl::AnyInvocable<void(Answer&&, std::shared_ptr<Grant> grant)>;
  // Called on the driver's thread; may be null.
  struct Watcher {
    std::function<void(const Standing&)> on_standing;
    std::function<void()> on_left;
    std::function<void()> on_stop;  // see StopWithoutLeaving()
  };

  static std::shared_ptr<LockService> Create(
      std::unique_ptr<EngineDriver> driver, Watcher watcher,
      CallerLimits limits = {});

  // Errors: those of EngineDriver::Start().
  absl::Status Start() { return driver_->Start(); }
  // Not on the driver's thread.
  void Stop();

  // --- Any thread -----------------------------------------------------------

  CallGate& gate() { return gate_; }
  // A forked child may call only what does not need the driver, that is gate(),
  // Post(), ClosedError(), address() and name().
  bool is_forked() const { return gate_.is_forked(); }
  // See EngineDriver::Post().
  bool Post(EngineDriver::Task task) {
    return !is_forked() && driver_->Post(std::move(task));
  }
  // Why Post() returned false. FailedPrecondition.
  absl::Status ClosedError() const { return gate_.ClosedError(); }
  bool IsOnThread() const { return driver_->IsOnThread(); }
  Now ReadClock() { return driver_->ReadClock(); }
  // For Acquire(), Watch() and Withdraw().
  RequestId NewRequest() { return RequestId(++last_request_); }

  LockCache& cache() { return cache_; }
  WorkDrain& work() { return work_; }
  HolderDrain& drain() { return drain_; }
  // How many calls have failed for want of an agent or a leader.
  uint64_t outage_errors() const { return outage_errors_; }
  const Address& address() const { return address_; }
  const std::string& name() const { return name_; }
  const ProcessNames& process_names() const { return process_names_; }

  // --- The driver's thread --------------------------------------------------

  void Acquire(RequestId request, AcquireRequest&& body, HoldTerms&& terms,
               GrantCallback done);
  void Withdraw(RequestId request);
  void Renew(const HeldClaim& claim, absl::Duration ttl, AnswerCallback done);
  // Never refused for there being too much at once.
  void Release(const HeldClaim& claim, AnswerCallback done,
               GrantRequest::Release&& how = {});
  void SetValue(const HeldClaim& claim, std::string value, bool stays,
                AnswerCallback done);
  // Any request that concerns no grant of this process.
  void Ask(Request&& body, AnswerCallback done);
  // `is_local`: see EngineDriver::ReadLocally().
  void Read(Request body, bool is_local, AnswerCallback done) {
    if (is_local) return done(driver_->ReadLocally(body));
    Ask(std::move(body), std::move(done));
  }
  // kNotHeld unless `token` holds `key` at the leader.
  void Verify(std::string key, FencingToken token, AnswerCallback done);
  // Lasts for its wait, also through an outage.
  void Watch(RequestId request, WatchRequest body, AnswerCallback done);
  // An administrator's order. First tells all holders, and waits until they
  // have released their locks or their validity has ended. kRefused if the
  // member cannot hand over its vote and is not forced: it remains a member
  // then.
  void Leave(AnswerCallback done, bool is_forced);
  // Tells the work of the library to stop, except that of `caller`, and ends
  // all waits. Calls `next` when the locks of that work have ended.
  void FinishWork(std::thread::id caller, WorkDrain::Next next);
  // Withdraws all watches, and the acquires that an end or a drain refuses.
  void EndWaits();
  // Whether a request that is no read, such as a release, awaits its answer.
  bool HasOpenChanges() const;
  // Counts the leaders whose renewals go unanswered. While there is one, all
  // calls but acquires and watches fail at once, and go on in the background.
  // They take no stop token, so they would keep the leader's work from
  // returning in time.
  void CountEndangeredLeader(int change);
  // Releases each cached lock when it has no use.
  void RecallCachedLocks();

  // These two are for the application, and begin with FinishWork(). They then
  // wait for the holders, as the other Leave() does.

  // It is refused only if it knows that it is a voter.
  void Leave(AnswerCallback done, std::thread::id caller = {});
  // The same for a process that ends: one that keeps its log stays a member,
  // and its next process goes on. Portable grants stay with their holders,
  // unless the cluster ends with this process.
  void Shutdown(AnswerCallback done, std::thread::id caller = {});
  // Asks whoever runs this member to end it without leaving, if it has a
  // Watcher::on_stop: to the others it has died. Answer::remaining says for how
  // long they may have to wait for its locks; zero: it holds none. Refused, if
  // not `is_forced`, when the majority would be lost with its vote.
  void StopWithoutLeaving(bool is_forced, AnswerCallback done);

  // The token that `claim` is good for. Whether that token still holds the lock
  // is for the engine to say.
  // Errors: InvalidArgument (neither token nor owner), FailedPrecondition (not
  // held here), PermissionDenied (held by another owner).
  absl::StatusOr<FencingToken> Find(const HeldClaim& claim);

  AgentStatus Status() const;
  EngineDriver& driver() { return *driver_; }
  // Whether it can take locks.
  bool is_ready() const {
    return standing_.joined && standing_.has_leader && standing_.has_session &&
           !shutdown_.has_begun();
  }
  // What is wrong with the seeds' names at present, for Status().
  void SetSeedProblems(SeedProblems problems) {
    seed_problems_ = std::move(problems);
  }

  // Where the member keeps its memory, for Status(); empty: nowhere. Before
  // Start().
  void SetStateDir(std::string state_dir) { state_dir_ = std::move(state_dir); }

  CustodianDriver& custodian_driver() { return custodian_; }

 private:
  // An acquire, until it is answered.
  struct Acquisition {
    std::string key;
    std::string owner;
    absl::Duration ttl;
    HoldTerms terms;
    bool is_cached = false;
    bool names_held_locks = false;  // in AcquireRequest::holding
    GrantCallback done;
  };

  // Any other request, until it is answered.
  struct Question {
    AnswerCallback done;
    bool is_read = false;
    bool is_watch = false;
    std::shared_ptr<Grant> released;  // of a release
  };

  LockService(std::unique_ptr<EngineDriver> driver, Watcher watcher,
              const CallerLimits& limits);

  // Whether acquires and watches are refused, and with which answer.
  bool is_ending() const { return work_.is_draining() || drain_.has_begun(); }
  Answer Ending() const;
  // Whether an acquire is served although is_ending().
  bool OutlastsEnding(const std::string& key, bool names_held_locks,
                      std::thread::id caller);
  void StopWaitingFor(RequestId request);
  void Submit(ClientRequest&& request);
  void Submit(ClientRequest&& request, Question&& question);
  // Null, after it has called `done`, if `claim` names no grant.
  std::shared_ptr<Grant> FindGrant(const HeldClaim& claim,
                                   AnswerCallback& done);
  void GiveBack(const Grant& grant);
  std::shared_ptr<Grant> AddGrant(RequestId request, Acquisition&& acquisition,
                                  const Answer& answer);
  // Leaves, perhaps to come back.
  void Leave(AnswerCallback done, const LeaveTerms& terms,
             const LeaveRequested& how);
  LeaveTerms TermsOfLeaveForGood() const;
  // Empty if it may leave like that.
  std::string FindObstacle(const LeaveRequested& how) const;
  Answer StopUnlessNeeded(bool is_needed);
  // Logs for which locks the end waits, if it still waits after a second.
  void ScheduleWaitReport();
  void ReportWait();
  void ReportIfUnconfirmed(const Question& question, const Answer& answer);
  // Answers all that is in flight, and tells holders that their locks are lost.
  void AbandonCalls();
  void AbandonGrants();

  void OnLeaveRequested(const LeaveRequested& how) override {
    shutdown_.OnRequested(how);
  }
  void Deliver(EmbedderEvent&& event) override;
  void Deliver(AnswerRequest& answered);
  void Deliver(const NotifyHolder& notice);
  void Deliver(const RenewalDue& due);

  void OnAnswer(RequestId request, Answer&& answer) override {
    custodian_.OnAnswer(request, std::move(answer));
  }
  void OnHolderNotified(const NotifyHolder& notice) override {
    custodian_.StepInTurn(notice);
  }
  void OnSession(const AnnounceSession& session) override;
  void OnStanding(const AnnounceStanding& standing) override;
  void OnLeft() override;
  void OnLeaveRefused(const LeaveRefused& refused) override;
  void OnTurnEnded(const Now& now) override;
  EngineDriver::Holders FindHolders() const override;
  FastInstant NextDeadline() const override {
    return std::min(
        {custodian_.NextDeadline(), drain_.NextDeadline(), report_wait_at_});
  }

  CallGate gate_;
  const std::unique_ptr<EngineDriver> driver_;
  const Watcher watcher_;
  const Address address_;
  const std::string name_;
  const ProcessNames process_names_;
  std::atomic<uint64_t> last_request_{0};
  std::atomic<uint64_t> outage_errors_{0};
  LockCache cache_;
  WorkDrain work_;

  // Of the driver's thread.
  ChunkedMap<RequestId, Acquisition> acquisitions_;
  ChunkedMap<RequestId, Question> questions_;
  GrantTable grants_;
  CustodianDriver custodian_;
  Standing standing_;
  ShutdownSequence shutdown_;
  HolderDrain drain_{*this, grants_};
  int endangered_leaders_ = 0;
  FastInstant report_wait_at_ = FastInstant::Never();
  SeedProblems seed_problems_;
  std::string state_dir_;
};

// A thread that is about to wait within a call, and keeps the service alive
// meanwhile. REQUIRES: not forked.
class CallerScope {
 public:
  explicit CallerScope(std::shared_ptr<LockService> service)
      : service_(std::move(service)) {
    service_->gate().CountCaller(1);
  }
  ~CallerScope() { service_->gate().CountCaller(-1); }
  CallerScope(const CallerScope&) = delete;
  CallerScope& operator=(const CallerScope&) = delete;

 private:
  const std::shared_ptr<LockService> service_;
};

}  // namespace cachalot

#endif  // IO_SERVICE_LOCK_SERVICE_H_
