#include "io/api/coordinator.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/types/survival.h"
#include "io/api/coordinator_parts.h"
#include "io/os/escape.h"
#include "io/os/wait_deadline.h"
#include "io/service/blocking.h"
#include "io/service/end_log.h"
#include "io/service/exit_watch.h"
#include "io/service/lock_service.h"
#include "io/service/seed_watch.h"
#include "io/telemetry/order_text.h"
#include "io/telemetry/survival_text.h"

namespace cachalot {
absl::StatusOr<std::unique_ptr<Coordinator>> Coordinator::Create(
    CoordinatorOptions options) {
  absl::StatusOr<std::unique_ptr<CoordinatorParts>> parts =
      CreateParts(std::move(options), Threading::kOwnThread);
  if (!parts.ok()) return parts.status();
  return std::unique_ptr<Coordinator>(new Coordinator(*std::move(parts)));
}

absl::StatusOr<std::unique_ptr<Coordinator>> Coordinator::Over(
    std::unique_ptr<EngineDriver> driver, std::shared_ptr<Logger> log,
    CoordinatorOptions options) {
  absl::StatusOr<std::unique_ptr<CoordinatorParts>> parts =
      CreatePartsOver(std::move(driver), std::move(log), std::move(options));
  if (!parts.ok()) return parts.status();
  return std::unique_ptr<Coordinator>(new Coordinator(*std::move(parts)));
}

namespace {

template <typename Begin>
std::shared_future<absl::Status> BeginEnd(Begin begin) {
  std::promise<absl::Status> promise;
  std::shared_future<absl::Status> end = promise.get_future();
  begin([promise = std::move(promise)](absl::Status status) mutable {
    promise.set_value(std::move(status));
  });
  return end;
}

// RunBlocking() for a wait that depends on holders, which may be stuck.
template <typename Begin>
absl::Status AwaitHolders(const std::shared_ptr<LockService>& service,
                          Begin begin) {
  if (!IsExiting() || service->is_forked() || service->IsOnThread())
    return RunBlocking<absl::Status>(service, std::move(begin));
  const std::shared_future<absl::Status> end = BeginEnd(std::move(begin));
  if (AwaitUnlessExitIsOverdue(end)) return end.get();
  return absl::DeadlineExceededError(
      "exit() waits no longer for the holders of locks; their locks stay held "
      "until the process has ended");
}

// Waits for the end that `begin(done)` begins. That end waits for all work, so
// work that calls for it waits only once it has returned.
template <typename Begin>
absl::Status AwaitEnd(const std::shared_ptr<LockService>& service,
                      Begin begin) {
  WorkScope* const work = WorkScope::Outermost(*service);
  if (work == nullptr) return AwaitHolders(service, std::move(begin));
  const std::shared_future<absl::Status> end = BeginEnd(std::move(begin));
  work->Defer(end);
  // A refusal is known after one turn of the driver.
  RunBlocking<absl::Status>(service, [&](StatusCallback done) {
    PostAlways(*service, std::move(done),
               [](StatusCallback done) { done(absl::OkStatus()); });
  }).IgnoreError();
  const bool is_over =
      end.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  return is_over ? end.get() : absl::OkStatus();
}

// A default directory outlives the program that made it, and its user may not
// know of it.
std::string NameDefaultDirectory(const CoordinatorParts& parts,
                                 const AgentStatus& status) {
  if (parts.default_directory.empty() || status.memory.cluster.IsNone())
    return "";
  return absl::StrCat(
      "; this member has resumed its cluster from its default directory. To "
      "give up that cluster with its values, end this process and run `rm -r ",
      Escape(parts.default_directory), "`");
}

}  // namespace

Coordinator::Coordinator(std::unique_ptr<CoordinatorParts> parts)
    : AsyncCoordinator(std::move(parts)) {}

Coordinator::~Coordinator() {
  if (service()->is_forked()) return;
  // A drain that has timed out is still waiting for these, and then leaves.
  const bool has_holders = service()->drain().has_left_holders();
  if (!service()->work().Close() && !has_holders) return;
  WorkScope::AbandonAll(*service());
  const auto finish = [service = service().get(), has_holders,
                       caller =
                           std::this_thread::get_id()](StatusCallback done) {
    auto next = [done = std::move(done)](auto&&) mutable {
      done(absl::OkStatus());
    };
    if (has_holders) return service->Shutdown(std::move(next), caller);
    service->FinishWork(caller, std::move(next));
  };
  const absl::Status finished =
      AwaitHolders(service(), [&](StatusCallback done) {
        PostAlways(*service(), std::move(done), finish);
      });
  if (!absl::IsDeadlineExceeded(finished)) return;
  PrintWithoutWaiting(finished.message());
  LeaveRunning();
}

absl::Status Coordinator::Connect(TimeSpan timeout, std::stop_token stop) {
  if (service()->is_forked()) return service()->ClosedError();
  if (service()->IsOnThread()) {
    return absl::FailedPreconditionError(
        "Connect() must not be called from a callback, because it would "
        "deadlock");
  }
  const CallerScope scope(service());
  const absl::Status ready = service()->gate().WaitUntilReady(timeout, stop);
  if (!absl::IsDeadlineExceeded(ready)) return ready;
  const absl::StatusOr<AgentStatus> status = GetStatus();
  if (status.ok() && status->outage.kind == Outage::Kind::kMajorityLost) {
    return absl::DeadlineExceededError(DescribeOutage(status->outage) +
                                       NameDefaultDirectory(parts(), *status));
  }
  if (status.ok() && IsBlockedByOrder(*status)) {
    return absl::DeadlineExceededError(status->awaited_order.text +
                                       NameDefaultDirectory(parts(), *status));
  }
  if (status.ok() && status->quarantine > absl::ZeroDuration()) {
    return absl::DeadlineExceededError(absl::StrCat(
        "the cluster is in quarantine for ",
        status->awaits_values ? "at least " : "", "another ",
        absl::FormatDuration(absl::Ceil(status->quarantine, absl::Seconds(1))),
        ", because holders of a former cluster may still use their locks; "
        "keep this process running, since a restart can begin it again"));
  }
  if (status.ok() && status->standing.has_leader) {
    return absl::DeadlineExceededError(
        "the cluster has a leader, but it has opened no session for this "
        "member yet; the member will keep trying");
  }
  if (parts().is_client) {
    const bool has_problem = status.ok() && !status->problems.empty();
    return absl::DeadlineExceededError(
        has_problem ? status->problems.front()
                    : "the agent has no cluster with a leader yet");
  }
  return absl::DeadlineExceededError(absl::StrCat(
      "no cluster with a leader was found in time; tried ",
      parts().seeds == nullptr ? "no seeds" : parts().seeds->Describe(),
      " and will keep trying"));
}

absl::Status Coordinator::Init(TimeSpan timeout) {
  constexpr absl::Duration kInterval = absl::Milliseconds(100);
  if (service()->is_forked()) return service()->ClosedError();
  if (service()->IsOnThread()) {
    return absl::FailedPreconditionError(
        "Init() with a timeout must not be called from a callback, because it "
        "would deadlock");
  }
  const CallerScope scope(service());
  const WaitDeadline end = WaitDeadline::After(timeout);
  while (true) {
    const absl::StatusOr<Answer> answer = OrderInit();
    if (!answer.ok() || answer->outcome == Outcome::kOk) return answer.status();
    if (end.has_passed()) return absl::DeadlineExceededError(answer->text);
    // The next answer reports whatever has ended this wait.
    const absl::Duration pause = std::min(kInterval, end.left());
    service()->gate().WaitUntilReady(pause, {}).IgnoreError();
  }
}

LockResult Coordinator::Lock(TextView key, TimeSpan ttl, LockOptions options) {
  if (std::optional<HeldLock> lock = TakeCached(key, ttl, options)) {
    return absl::StatusOr<HeldLock>(*std::move(lock));
  }
  return RunBlocking<absl::StatusOr<HeldLock>>(
      service(), [&](LockCallback done) {
        LockAsync(key, ttl, std::move(options), std::move(done));
      });
}

LockResult Coordinator::TryLock(TextView key, TimeSpan ttl,
                                LockOptions options) {
  options.wait = absl::ZeroDuration();
  return Lock(key, ttl, std::move(options));
}

absl::Status Coordinator::Convert(HeldLock& lock, TimeSpan ttl,
                                  LockOptions options) {
  if (!absl::c_linear_search(options.holding, lock.token())) {
    options.holding.push_back(lock.token());
  }
  const auto renewal = lock.grant_->implied_renewal();
  if (renewal.has_value() && !options.renew) {
    options.renew = true;
    options.must_progress |= renewal->must_progress;
    options.max_hold = std::max<absl::Duration>(
        ttl, std::min<absl::Duration>(options.max_hold, renewal->max_hold));
  }
  absl::StatusOr<HeldLock> converted =
      Lock(lock.key(), ttl, std::move(options));
  if (!converted.ok()) return converted.status();
  if (lock.grant_->keeps_values()) converted->KeepValues();
  if (renewal.has_value()) converted->grant_->set_implied_renewal(*renewal);
  lock = *std::move(converted);
  return absl::OkStatus();
}

absl::Status Coordinator::Renew(TextView key, TimeSpan ttl, TextView owner) {
  return RunBlocking<absl::Status>(service(), [&](StatusCallback done) {
    RenewAsync(key, ttl, owner, std::move(done));
  });
}

absl::Status Coordinator::Renew(TextView key, TimeSpan ttl,
                                FencingToken token) {
  return RunBlocking<absl::Status>(service(), [&](StatusCallback done) {
    RenewAsync(key, ttl, token, std::move(done));
  });
}

absl::Status Coordinator::Release(TextView key, TextView owner) {
  return RunBlocking<absl::Status>(service(), [&](StatusCallback done) {
    ReleaseAsync(key, owner, std::move(done));
  });
}

absl::Status Coordinator::Release(TextView key, FencingToken token) {
  return RunBlocking<absl::Status>(service(), [&](StatusCallback done) {
    ReleaseAsync(key, token, std::move(done));
  });
}

absl::StatusOr<std::vector<LockInfo>> Coordinator::GetLocks(TextView prefix) {
  return RunBlocking<absl::StatusOr<std::vector<LockInfo>>>(
      service(),
      [&](LocksCallback done) { GetLocksAsync(prefix, std::move(done)); });
}

absl::StatusOr<std::vector<LockInfo>> Coordinator::FindLocks(
    LockFilter filter) {
  return RunBlocking<absl::StatusOr<std::vector<LockInfo>>>(
      service(), [&](LocksCallback done) {
        FindLocksAsync(std::move(filter), std::move(done));
      });
}

absl::StatusOr<LockState> Coordinator::Get(TextView key, GetOptions options) {
  return RunBlocking<absl::StatusOr<LockState>>(
      service(),
      [&](StateCallback done) { GetAsync(key, options, std::move(done)); });
}

absl::Status Coordinator::Verify(TextView key, FencingToken token) {
  return RunBlocking<absl::Status>(service(), [&](StatusCallback done) {
    VerifyAsync(key, token, std::move(done));
  });
}

absl::StatusOr<LockEvents> Coordinator::Watch(TextView key,
                                              WatchOptions options) {
  return RunBlocking<absl::StatusOr<LockEvents>>(
      service(), [&](EventsCallback done) {
        WatchAsync(key, std::move(options), std::move(done));
      });
}

absl::StatusOr<std::vector<WaiterInfo>> Coordinator::GetWaiters(TextView key) {
  return RunBlocking<absl::StatusOr<std::vector<WaiterInfo>>>(
      service(),
      [&](WaitersCallback done) { GetWaitersAsync(key, std::move(done)); });
}

absl::StatusOr<LockInfo> Coordinator::ForceRelease(TextView key,
                                                   TextView reason,
                                                   FencingToken token) {
  return RunBlocking<absl::StatusOr<LockInfo>>(
      service(), [&](LockInfoCallback done) {
        ForceReleaseAsync(key, reason, token, std::move(done));
      });
}

absl::StatusOr<std::vector<MemberInfo>> Coordinator::GetMembers() {
  return RunBlocking<absl::StatusOr<std::vector<MemberInfo>>>(
      service(),
      [&](MembersCallback done) { GetMembersAsync(std::move(done)); });
}

absl::StatusOr<NewLeader> Coordinator::TransferLeadership(TextView who) {
  return RunBlocking<absl::StatusOr<NewLeader>>(
      service(), [&](LeaderCallback done) {
        TransferLeadershipAsync(who, std::move(done));
      });
}

absl::StatusOr<KickedMember> Coordinator::Kick(TextView who) {
  return RunBlocking<absl::StatusOr<KickedMember>>(
      service(), [&](KickedCallback done) { KickAsync(who, std::move(done)); });
}

absl::Status Coordinator::Drain(TimeSpan timeout) {
  return RunBlocking<absl::Status>(service(), [&](StatusCallback done) {
    DrainAsync(timeout, std::move(done));
  });
}

absl::Status Coordinator::Leave() {
  return AwaitEnd(service(), [&](StatusCallback done) {
    End(Ending::kLeave, {}, std::move(done));
  });
}

absl::Status Coordinator::Shutdown() {
  return AwaitEnd(service(), [&](StatusCallback done) {
    End(Ending::kShutdown, {}, std::move(done));
  });
}

absl::Status Coordinator::Close() { return Shutdown(); }

}  // namespace cachalot
