#include "io/api/async_coordinator.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "engine/types/limits.h"
#include "io/api/coordinator_parts.h"
#include "io/os/fork_guard.h"
#include "io/service/administration.h"
#include "io/service/blocking.h"
#include "io/service/lock_service.h"

namespace cachalot {
namespace {

HeldClaim ByOwner(absl::string_view key, absl::string_view owner) {
  return {.key = std::string(key), .owner = std::string(owner)};
}

HeldClaim ByToken(absl::string_view key, FencingToken token) {
  return {.key = std::string(key), .token = token};
}

// Collects a list that comes in pages, one after the other. `ask(last, count)`
// is the request for the page after the `count` items that were read; `page` is
// where an answer has it.
template <typename Item>
struct PageReader {
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::vector<Item>>)>;

  // Each call moves the reader on, into the callback that it leaves behind.
  void Read(LockService& service, Done done) && {
    PostCall(service, std::move(done),
             [&service, self = std::move(*this)](Done done) mutable {
               std::move(self).ReadOn(service, std::move(done));
             });
  }

  void ReadOn(LockService& service, Done done) && {
    Request request = ask(last, count);
    auto take = [&service, self = std::move(*this),
                 done = std::move(done)](Answer answer) mutable {
      if (answer.outcome != Outcome::kOk) return done(ToStatus(answer));
      if (self.Take(answer)) return done(std::move(self.items));
      std::move(self).ReadOn(service, std::move(done));
    };
    service.Ask(std::move(request), std::move(take));
  }

  // True if the list is complete.
  bool Take(Answer& answer) {
    std::vector<Item>& taken = answer.*page;
    const bool is_last = !answer.more || taken.empty();
    if (!is_last) last = taken.back();
    count += taken.size();
    for (Item& item : taken) {
      if (items.size() == items_max) break;
      if (accepts == nullptr || accepts(item)) items.push_back(std::move(item));
    }
    return is_last || items.size() >= items_max;
  }

  std::function<Request(const Item& last, size_t count)> ask;
  std::vector<Item> Answer::*page;
  size_t items_max;
  std::function<bool(const Item&)> accepts;  // null: all
  Item last;
  size_t count = 0;
  std::vector<Item> items;
};

// The engine checks the rest.
absl::StatusOr<Demand> DemandOfOptions(const LockOptions& options) {
  if (options.permits == 0) {
    if (options.takes <= 1) return Demand{.mode = options.mode};
    return absl::InvalidArgumentError(absl::StrCat(
        "`takes` is ", options.takes, " but `permits` is not set"));
  }
  const uint32_t most = std::max(options.permits, options.takes);
  if (most > kPermitsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat(most, " permits: a lock has at most ", kPermitsMax));
  }
  return Demand{.mode = options.mode,
                .permits = static_cast<uint16_t>(options.permits),
                .takes = static_cast<uint16_t>(options.takes)};
}

// Whatever else is asked for with `cache` is refused on the usual way.
bool MayComeFromCache(const LockOptions& options) {
  return options.cache && options.mode == LockMode::kExclusive &&
         options.permits == 0 && options.takes <= 1 &&
         options.holding.empty() && options.also.empty() &&
         !options.must_progress &&
         absl::Duration(options.delay) == absl::ZeroDuration() &&
         absl::Duration(options.max_hold) == absl::InfiniteDuration();
}

std::optional<HeldLock> TakeFromCache(
    const std::shared_ptr<LockService>& service, absl::string_view key,
    absl::Duration ttl, absl::string_view owner, ChangeCallback& on_change) {
  std::shared_ptr<Grant> use = service->cache().Take(
      key, ttl, owner, service->ReadClock().fast, on_change);
  if (use == nullptr) return std::nullopt;
  return HeldLock(service, std::move(use));
}

absl::StatusOr<std::vector<LockInfo>> ReadLocalPages(LockService& service,
                                                     absl::string_view prefix) {
  std::vector<LockInfo> locks;
  ListLocksRequest request = {.prefix = std::string(prefix)};
  for (;;) {
    Answer page = service.driver().ReadLocally(request);
    if (page.outcome != Outcome::kOk) {
      return absl::FailedPreconditionError(page.text);
    }
    const bool is_last = !page.more || page.locks.empty();
    std::move(page.locks.begin(), page.locks.end(), std::back_inserter(locks));
    if (is_last) break;
    request.after = locks.back().key;
    request.after_token = locks.back().token;
  }
  std::erase_if(locks,
                [](const LockInfo& lock) { return lock.token.IsNone(); });
  return locks;
}

// Reads something on the driver's thread. Callbacks may: it waits for nothing.
template <typename Value>
absl::StatusOr<Value> ReadOnThread(
    const std::shared_ptr<LockService>& service,
    std::function<absl::StatusOr<Value>()> read) {
  if (service->is_forked()) return service->ClosedError();
  if (service->IsOnThread()) return read();
  using Callback = absl::AnyInvocable<void(absl::StatusOr<Value>)>;
  return RunBlocking<absl::StatusOr<Value>>(service, [&](Callback done) {
    PostCall(*service, std::move(done),
             [read](Callback done) { done(read()); });
  });
}

MemberInfo FirstOf(const std::vector<MemberInfo>& members) {
  return members.empty() ? MemberInfo() : members.front();
}

absl::Status Cancelled() {
  return absl::CancelledError("cancelled by the caller; the lock is not held");
}

absl::Status WatchCancelled() {
  return absl::CancelledError("cancelled by the caller");
}

// `done`, with `request` withdrawn when `stop` trips before the answer.
template <typename Result>
absl::AnyInvocable<void(Result)> Cancellable(
    const std::shared_ptr<LockService>& service, RequestId request,
    std::stop_token stop, absl::AnyInvocable<void(Result)> done,
    absl::Status (*cancelled)()) {
  if (!stop.stop_possible() || service->is_forked()) return done;
  using OnStop = std::stop_callback<std::function<void()>>;
  auto on_stop = std::make_unique<OnStop>(
      stop, [service, request] { PostWithdraw(*service, request); });
  return [on_stop = std::move(on_stop), cancelled, stop = std::move(stop),
          done = std::move(done)](Result result) mutable {
    on_stop.reset();
    // Granted and stopped at one time: given back.
    if (result.ok() && stop.stop_requested()) result = cancelled();
    done(std::move(result));
  };
}

void PostRenew(LockService& service, HeldClaim claim, absl::Duration ttl,
               StatusCallback done) {
  PostCall(
      service, std::move(done),
      [service = &service, claim = std::move(claim), ttl](StatusCallback done) {
        const absl::StatusOr<FencingToken> token = service->Find(claim);
        if (!token.ok()) return done(token.status());
        service->Renew(claim, ttl, AnswerWithStatus(std::move(done)));
      });
}

void PostRelease(LockService& service, HeldClaim claim, StatusCallback done) {
  PostCall(service, std::move(done),
           [service = &service, claim = std::move(claim)](StatusCallback done) {
             const absl::StatusOr<FencingToken> token = service->Find(claim);
             if (!token.ok()) return done(token.status());
             service->Release(claim, AnswerWithStatus(std::move(done)));
           });
}

}  // namespace

AsyncCoordinator::AsyncCoordinator(std::unique_ptr<CoordinatorParts> parts)
    : parts_(std::move(parts)) {}

AsyncCoordinator::~AsyncCoordinator() {
  if (service()->is_forked() || parts_->is_left_running) {
    KeepForever(service());
    KeepForever(std::shared_ptr<LocalServer>(std::move(parts_->local_server)));
    KeepForever(std::shared_ptr<SeedWatch>(std::move(parts_->seeds)));
    KeepForever(
        std::shared_ptr<CredentialFiles>(std::move(parts_->credentials)));
    KeepForever(parts_->log);
    return;
  }
  service()->Stop();
  service()->gate().AwaitCallers();
  // Locks may keep the service, and with it the log, for longer.
  if (parts_->log != nullptr) parts_->log->Stop(absl::InfiniteDuration());
  service()->driver().ReleaseResources();
}

void AsyncCoordinator::LeaveRunning() {
  parts_->is_left_running = true;
  if (parts_->log != nullptr) parts_->log->Stop(Logger::kLastWordsMax);
}

const std::shared_ptr<LockService>& AsyncCoordinator::service() const {
  return parts_->service;
}

absl::Status AsyncCoordinator::ReloadKeys() {
  // A client reads its certificate for each connection.
  if (parts_->is_client) return absl::OkStatus();
  if (service()->is_forked() || parts_->credentials == nullptr) {
    return service()->ClosedError();
  }
  return parts_->credentials->Reload();
}

void AsyncCoordinator::SetLogLevel(LogLevel level) {
  if (parts_->log != nullptr) parts_->log->set_level(level);
}

std::optional<HeldLock> AsyncCoordinator::TakeCached(TextView key,
                                                     absl::Duration ttl,
                                                     LockOptions& options) {
  if (!MayComeFromCache(options) || options.stop.stop_requested() ||
      service()->is_forked()) {
    return std::nullopt;
  }
  return TakeFromCache(service(), key, ttl, options.owner, options.on_change);
}

RequestId AsyncCoordinator::LockAsync(TextView key, TimeSpan ttl,
                                      LockOptions options, LockCallback done) {
  const RequestId request = service()->NewRequest();
  const absl::StatusOr<Demand> demand = DemandOfOptions(options);
  if (!demand.ok()) {
    PostCall(*service(), std::move(done),
             [status = demand.status()](LockCallback done) { done(status); });
    return request;
  }
  // Only a member can give out the tokens of a cached lock.
  if (parts_->is_client && std::exchange(options.cache, false))
    options.renew = true;
  const bool may_be_cached = MayComeFromCache(options);
  AcquireRequest body = {
      .key = std::string(key),
      .ttl = ttl,
      .wait = std::clamp<absl::Duration>(options.wait, absl::ZeroDuration(),
                                         limits::WaitMax()),
      .owner = std::move(options.owner),
      .demand = *demand,
      .holding = std::move(options.holding),
      .also = std::move(options.also),
      .delay = options.delay,
      .is_cached = options.cache};
  done =
      Cancellable(service(), request, options.stop, std::move(done), Cancelled);
  PostCall(*service(), std::move(done),
           [service = service(), request, may_be_cached, body = std::move(body),
            stop = std::move(options.stop),
            terms = HoldTerms{.on_change = std::move(options.on_change),
                              .renew = options.renew || options.cache,
                              .max_hold = options.max_hold,
                              .must_progress = options.must_progress,
 .caller = std::this_thread::get_id()}](
               LockCallback done) mutable {
             // A withdrawal was posted before this, and has found nothing.
             if (stop.stop_requested()) return done(Cancelled());
             if (may_be_cached) {
               std::optional<HeldLock> lock = TakeFromCache(
                   service, body.key, body.ttl, body.owner, terms.on_change);
               if (lock.has_value()) return done(*std::move(lock));
             }
             LockService::GrantCallback answer =
                 [service, done = std::move(done)](
                     const Answer& answer,
                     std::shared_ptr<Grant> grant) mutable {
                   if (grant == nullptr) {
                     done(ToStatus(answer));
                   } else {
                     done(HeldLock(std::move(service), std::move(grant)));
                   }
                 };
             service->Acquire(request, std::move(body), std::move(terms),
                              std::move(answer));
           });
  return request;
}

RequestId AsyncCoordinator::TryLockAsync(TextView key, TimeSpan ttl,
                                         LockOptions options,
                                         LockCallback done) {
  options.wait = absl::ZeroDuration();
  return LockAsync(key, ttl, std::move(options), std::move(done));
}

void AsyncCoordinator::Withdraw(RequestId request) {
  PostWithdraw(*service(), request);
}

void AsyncCoordinator::RenewAsync(TextView key, TimeSpan ttl, TextView owner,
                                  StatusCallback done) {
  PostRenew(*service(), ByOwner(key, owner), ttl, std::move(done));
}

void AsyncCoordinator::RenewAsync(TextView key, TimeSpan ttl,
                                  FencingToken token, StatusCallback done) {
  PostRenew(*service(), ByToken(key, token), ttl, std::move(done));
}

void AsyncCoordinator::ReleaseAsync(TextView key, TextView owner,
                                    StatusCallback done) {
  PostRelease(*service(), ByOwner(key, owner), std::move(done));
}

void AsyncCoordinator::ReleaseAsync(TextView key, FencingToken token,
                                    StatusCallback done) {
  PostRelease(*service(), ByToken(key, token), std::move(done));
}

void AsyncCoordinator::GetLocksAsync(TextView prefix, LocksCallback done) {
  FindLocksAsync({.prefix = std::string(prefix)}, std::move(done));
}

void AsyncCoordinator::FindLocksAsync(LockFilter filter, LocksCallback done) {
  const auto ask = [prefix = filter.prefix](const LockInfo& last, size_t) {
    return ListLocksRequest{
        .prefix = prefix, .after = last.key, .after_token = last.token};
  };
  PageReader<LockInfo>{.ask = ask,
                       .page = &Answer::locks,
                       .items_max = filter.limit,
                       .accepts = std::bind_front(&LockFilter::Accepts, filter)}
      .Read(*service(), std::move(done));
}

void AsyncCoordinator::GetAsync(TextView key, GetOptions options,
                                StateCallback done) {
  PostCall(*service(), std::move(done),
           [service = service().get(), key = std::string(key),
            options](StateCallback done) {
             service->Read(
                 GetRequest{.key = key, .with_events = options.with_events},
                 options.local, AnswerWith(std::move(done), LockState::From));
           });
}

void AsyncCoordinator::VerifyAsync(TextView key, FencingToken token,
                                   StatusCallback done) {
  PostCall(*service(), std::move(done),
           [service = service().get(), key = std::string(key),
            token](StatusCallback done) {
             service->Verify(key, token, AnswerWithStatus(std::move(done)));
           });
}

void AsyncCoordinator::WatchAsync(TextView key, WatchOptions options,
                                  EventsCallback done) {
  const RequestId request = service()->NewRequest();
  done = Cancellable(service(), request, options.stop, std::move(done),
                     WatchCancelled);
  PostCall(*service(), std::move(done),
           [service = service().get(), request, key = std::string(key),
            options](EventsCallback done) {
             if (options.stop.stop_requested()) return done(WatchCancelled());
             const auto news = [](Answer answer) {
               return std::move(answer.news);
             };
             service->Watch(request,
                            {key, options.prefix, options.from, options.wait},
                            AnswerWith(std::move(done), news));
           });
}

void AsyncCoordinator::GetWaitersAsync(TextView key, WaitersCallback done) {
  const auto ask = [key = std::string(key)](const WaiterInfo&, size_t count) {
    return ListWaitersRequest{.key = key, .skip = static_cast<uint32_t>(count)};
  };
  PageReader<WaiterInfo>{.ask = ask,
                         .page = &Answer::waiters,
                         .items_max = limits::kWaitersPerLockMax}
      .Read(*service(), std::move(done));
}

void AsyncCoordinator::ForceReleaseAsync(TextView key, TextView reason,
                                         FencingToken token,
                                         LockInfoCallback done) {
  PostCall(
      *service(), std::move(done),
      [service = service().get(),
       body = RevokeRequest{.key = std::string(key),
                            .token = token,
                            .reason = std::string(reason)}](
          LockInfoCallback done) mutable {
        service->Ask(std::move(body), [done = std::move(done)](
                                          const Answer& answer) mutable {
          if (answer.outcome == Outcome::kOk && answer.holder.has_value()) {
            done(*answer.holder);
          } else {
            done(ToStatus(answer));
          }
        });
      });
}

void AsyncCoordinator::GetMembersAsync(MembersCallback done) {
  PostCall(*service(), std::move(done),
           [service = service().get()](MembersCallback done) {
             service->Ask(ListMembersRequest{},
                          AnswerWith(std::move(done), [](Answer answer) {
                            return std::move(answer.members);
                          }));
           });
}

void AsyncCoordinator::TransferLeadershipAsync(TextView who,
                                               LeaderCallback done) {
  PostCall(*service(), std::move(done),
           [service = service().get(),
            who = std::string(who)](LeaderCallback done) mutable {
             TransferLeader(
                 *service, std::move(who),
                 AnswerWith(std::move(done), [](const Answer& answer) {
                   return NewLeader{FirstOf(answer.members), answer.term};
                 }));
           });
}

void AsyncCoordinator::KickAsync(TextView who, KickedCallback done) {
  PostCall(
      *service(), std::move(done),
      [service = service().get(),
       who = std::string(who)](KickedCallback done) mutable {
        KickMember(
            *service, std::move(who),
            AnswerWith(std::move(done), [](const Answer& answer) {
              return KickedMember{FirstOf(answer.members), answer.remaining};
            }));
      });
}

void AsyncCoordinator::DrainAsync(TimeSpan timeout, StatusCallback done) {
  PostAlways(*service(), std::move(done),
             [service = service().get(), timeout](StatusCallback done) {
               service->drain().Begin(timeout, std::move(done));
             });
}

void AsyncCoordinator::LeaveAsync(StatusCallback done) {
  End(Ending::kLeave, {}, std::move(done));
}

void AsyncCoordinator::ShutdownAsync(StatusCallback done) {
  End(Ending::kShutdown, {}, std::move(done));
}

void AsyncCoordinator::CloseAsync(StatusCallback done) {
  ShutdownAsync(std::move(done));
}

void AsyncCoordinator::End(Ending ending, std::thread::id waiter,
                           StatusCallback done) {
  PostCall(*service(), std::move(done),
           [service = service().get(), ending, waiter](StatusCallback done) {
             if (ending == Ending::kLeave)
               return service->Leave(AnswerWithStatus(std::move(done)), waiter);
             service->Shutdown(AnswerWithStatus(std::move(done)), waiter);
           });
}

absl::StatusOr<std::vector<LockInfo>> AsyncCoordinator::GetLocksLocal(
    TextView prefix) {
  return ReadOnThread<std::vector<LockInfo>>(
      service(), [this, prefix] { return ReadLocalPages(*service(), prefix); });
}

absl::StatusOr<std::vector<MemberInfo>> AsyncCoordinator::GetMembersLocal() {
  return ReadOnThread<std::vector<MemberInfo>>(service(), [this] {
    return service()->driver().ReadLocally(ListMembersRequest{}).members;
  });
}

absl::StatusOr<AgentStatus> AsyncCoordinator::GetStatus() {
  return ReadOnThread<AgentStatus>(service(),
                                   [this] { return service()->Status(); });
}

absl::StatusOr<Answer> AsyncCoordinator::OrderInit() {
  absl::StatusOr<Answer> answer = ReadOnThread<Answer>(
      service(), [this] { return service()->driver().Init(); });
  if (answer.ok() && answer->outcome == Outcome::kRefused)
    return absl::FailedPreconditionError(answer->text);
  return answer;
}

// The order stands while founders are missing.
absl::Status AsyncCoordinator::Init() { return OrderInit().status(); }

const Address& AsyncCoordinator::address() const {
  return service()->address();
}

const std::string& AsyncCoordinator::name() const { return service()->name(); }

}  // namespace cachalot
