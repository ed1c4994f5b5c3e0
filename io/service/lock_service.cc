#include "io/service/lock_service.h"

#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/in_place.h"
#include "engine/client/client.h"
#include "engine/client/refusals.h"
#include "engine/types/limits.h"
#include "engine/types/survival.h"
#include "io/service/service_log.h"

namespace cachalot {
namespace {

constexpr char kClosed[] = "this member was closed before the answer arrived";
// What the callers of a node may have open, divided so that no kind keeps out
// another: a process full of waiters must be able to release.
constexpr size_t kAcquiresInEngineMax = 7168;
constexpr size_t kQuestionsInEngineMax = 512;
static_assert(kAcquiresInEngineMax + 2 * kQuestionsInEngineMax +
                  Renewer::kInEngineMax <=
              limits::kCallersRequestsMax);

bool IsUpkeep(const Request& body) {
  return std::holds_alternative<RenewRequest>(body) ||
         std::holds_alternative<ReleaseRequest>(body) ||
         std::holds_alternative<SetValueRequest>(body);
}

Answer Closed(Outcome outcome) { return {.outcome = outcome, .text = kClosed}; }

Answer Refused(Outcome outcome, std::string text) {
  return {.outcome = outcome, .text = std::move(text)};
}

Answer Left() {
  return {.outcome = Outcome::kLeaving, .text = "this member has left"};
}

Answer Refusal(const absl::Status& status) {
  return {.outcome = absl::IsInvalidArgument(status) ? Outcome::kInvalid
                                                     : Outcome::kNotHeld,
          .text = std::string(status.message())};
}

bool HasVote(const AgentStatus& status) {
  return absl::c_any_of(
      status.survival.voters,
      [&](const Survival::Voter& voter) { return voter.id == status.id; });
}

Answer RefuseToLeave(absl::string_view reason) {
  return Refused(
      Outcome::kRefused,
      absl::StrCat("the member stays and keeps its vote, because ", reason,
                   "; retry when the others answer, or risk the quorum with "
                   "`cachalot leave --force`"));
}

}  // namespace

std::shared_ptr<LockService> LockService::Create(
    std::unique_ptr<EngineDriver> driver, Watcher watcher,
    CallerLimits limits) {
  limits.acquires_max = std::min(limits.acquires_max, kAcquiresInEngineMax);
  std::shared_ptr<LockService> service(
      new LockService(std::move(driver), std::move(watcher), limits));
  service->driver_->SetDelegate(service.get());
  return service;
}

LockService::LockService(std::unique_ptr<EngineDriver> driver, Watcher watcher,
                         CallerLimits limits)
    : gate_(limits.posted_calls_max),
      driver_(std::move(driver)),
      watcher_(std::move(watcher)),
      limits_(limits),
      address_(driver_->options().address),
      name_(driver_->options().name),
      own_client_(process_names_.Describe(geteuid(), getpid())),
      questions_({.in_engine_max = kQuestionsInEngineMax,
                  .questions_max = limits.calls_max,
                  .patience = driver_->options().lease.request_timeout},
                 [this](RequestId request, Request&& body) {
                   Submit(request, std::move(body));
                 }),
      upkeep_(questions_.options(),
              [this](RequestId request, Request&& body) {
                Submit(request, std::move(body));
              }),
      renewer_(*driver_,
               [this](RequestId request, Request body) {
                 Submit(request, std::move(body));
               }),
      shutdown_(*driver_) {}

void LockService::Stop() {
  driver_->Stop();
  gate_.NoteStopped();
  AbandonCalls();
  AbandonGrants();
}

std::optional<Answer> LockService::CheckAcquire(const AcquireRequest& body,
                                                const HoldTerms& terms) const {
  if (shutdown_.has_left()) return Left();
  if (shutdown_.has_begun()) {
    return Refused(Outcome::kLeaving, "this member is leaving the cluster");
  }
  if (terms.renew && terms.max_hold < body.ttl) {
    return Refused(
        Outcome::kInvalid,
        absl::StrCat("max_hold is ", absl::FormatDuration(terms.max_hold),
                     "; it must not be below the ttl, ",
                     absl::FormatDuration(body.ttl)));
  }
  if (body.is_cached &&
      (terms.must_progress || terms.max_hold != absl::InfiniteDuration())) {
    return Refused(Outcome::kInvalid,
                   "a lock with must_progress or max_hold cannot be cached");
  }
  if (terms.must_progress && !terms.renew) {
    return Refused(
        Outcome::kInvalid,
        "must_progress applies only to locks that are renewed: set renew");
  }
  if (acquisitions_.size() >= limits_.acquires_max) {
    return Refused(Outcome::kBusy,
                   absl::StrCat("more than ", limits_.acquires_max,
                                " lock requests of this process are pending"));
  }
  const size_t held = grants_.CountOf(body.owner);
  if (held > 0 && held >= limits_.locks_per_owner_max) {
    return Refused(
        Outcome::kBusy,
        absl::StrCat("owner \"", body.owner, "\" holds or has requested ",
                     limits_.locks_per_owner_max,
                     " locks here, which is the limit for one owner"));
  }
  return std::nullopt;
}

void LockService::Acquire(RequestId request, AcquireRequest&& body,
                          HoldTerms&& terms, GrantCallback done) {
  if (std::optional<Answer> refusal = CheckAcquire(body, terms)) {
    return done(*std::move(refusal), nullptr);
  }
  LogWaiting(driver_->log(), body);
  grants_.CountOwner(body.owner);
  body.releases_itself = true;
  if (body.client.empty()) body.client = own_client_;
  for (FencingToken& token : body.holding) token = cache_.Resolve(token);
  const InPlace acquisition([&] {
    return Acquisition{.key = body.key,
                       .owner = body.owner,
                       .ttl = body.ttl,
                       .terms = std::move(terms),
                       .is_cached = body.is_cached,
                       .done = std::move(done)};
  });
  acquisitions_.TryEmplace(request, acquisition);
  Submit(request, std::move(body));
}

void LockService::Withdraw(RequestId request) {
  driver_->Learn(RequestWithdrawn{request});
}

void LockService::Renew(const HeldClaim& claim, absl::Duration ttl,
                        AnswerCallback done) {
  const absl::StatusOr<FencingToken> token = Find(claim);
  if (!token.ok()) {
    done(Refusal(token.status()));
    return;
  }
  const Grant* const named = grants_.FindGrant(claim.key, *token);
  if (named == nullptr) return done({.outcome = Outcome::kNotHeld});
  const std::shared_ptr<Grant> grant = grants_.Find(named->request());
  Ask(RenewRequest{.key = claim.key, .token = *token, .ttl = ttl},
      [this, grant, key = claim.key, token = *token, ttl,
       done = std::move(done)](Answer answer) mutable {
        LogRenewed(driver_->log(), key, token, ttl, answer);
        if (answer.outcome == Outcome::kOk) {
          grant->ExtendLease(answer.lease_end);
        }
        done(std::move(answer));
      });
}

void LockService::Release(const HeldClaim& claim, AnswerCallback done,
                          ReleaseRequest&& how) {
  const absl::StatusOr<FencingToken> token = Find(claim);
  if (!token.ok()) {
    done(Refusal(token.status()));
    return;
  }
  how.key = claim.key;
  how.token = lingering_.Resolve(*token);
  // Before the lock is taken off the schedule: it stays held.
  if (!how.heir.empty() && !FindFault(how).empty()) {
    return done(Refused(Outcome::kInvalid, FindFault(how)));
  }
  // The engine ends belief, says so in a notice, and then sends the release.
  Grant* const grant = grants_.FindGrant(claim.key, how.token);
  if (grant == nullptr) return done({.outcome = Outcome::kNotHeld});
  renewer_.schedule().Remove(grant->request());
  how.is_lost |= grant->loss_reason() == LossReason::kExpired;
  if (lingering_.Remove(grant->request())) {
    how.is_lost = true;
    done = [done = std::move(done)](const Answer&) mutable {
      done({.outcome = Outcome::kNotHeld});
    };
  }
  // One for each grant: as many as there are grants.
  Ask(std::move(how), std::move(done),
      grant->BeginRelease() ? QuestionQueue::Limit::kNone
                            : QuestionQueue::Limit::kApplies);
}

void LockService::GiveBack(const Grant& grant) {
  Release({.key = grant.key(), .token = grant.token()}, [](const Answer&) {});
}

void LockService::SetValue(const HeldClaim& claim, std::string value,
                           bool stays, AnswerCallback done) {
  const absl::StatusOr<FencingToken> token = Find(claim);
  if (!token.ok()) return done(Refusal(token.status()));
  // Lists show the token of a cached grant, but it is no caller's.
  const Grant* const named = grants_.FindGrant(claim.key, claim.token);
  if (named != nullptr && named->is_cached()) {
    return done({.outcome = Outcome::kNotHeld});
  }
  Ask(SetValueRequest{claim.key, *token, std::move(value), stays},
      std::move(done));
}

void LockService::Verify(std::string key, FencingToken token,
                         AnswerCallback done) {
  if (token.IsNone()) {
    return done(Refused(Outcome::kInvalid, "a token is required"));
  }
  Ask(GetRequest{std::move(key), token},
      [done = std::move(done)](Answer answer) mutable {
        if (answer.outcome == Outcome::kOk && answer.locks.empty()) {
          answer = Refused(Outcome::kNotHeld,
                           "the lock is not held under this token");
        }
        done(std::move(answer));
      });
}

void LockService::Watch(RequestId request, WatchRequest body,
                        AnswerCallback done) {
  if (shutdown_.has_left()) return done(Left());
  watches_[request] = std::move(done);
  Submit(request, std::move(body));
}

void LockService::StopWithoutLeaving(bool is_forced, AnswerCallback done) {
  if (watcher_.on_stop == nullptr) {
    return done(Refused(Outcome::kRefused,
                        "the host application does not allow `cachalot stop`"));
  }
  const AgentStatus status = driver_->Status();
  if (is_forced || !HasVote(status)) return done(StopUnlessNeeded(false));
  if (status.survival.deaths == 0) return done(StopUnlessNeeded(true));
  // Another voter may have stopped a moment ago.
  Ask(RollCallRequest{},
      [this, done = std::move(done)](const Answer& roll) mutable {
        done(StopUnlessNeeded(roll.outcome != Outcome::kOk));
      });
}

Answer LockService::StopUnlessNeeded(bool is_needed) {
  const AgentStatus status = driver_->Status();
  const Survival& survival = status.survival;
  const bool has_vote = HasVote(status);
  if (is_needed) {
    std::string why =
        "its vote is needed: without it the quorum is lost, and the cluster "
        "ends";
    if (driver_->options().keeps_log) {
      why =
          "its vote is needed: without it nothing is granted until it is "
          "restarted";
    } else if (survival.voters.size() == 1) {
      why = "it is the last voter: the cluster ends with it";
    } else if (!survival.has_majority) {
      why =
          "it cannot reach a quorum, and its log may be needed when the other "
          "voters return";
    }
    return Refused(Outcome::kRefused, std::move(why));
  }
  Answer answer = {.outcome = Outcome::kOk};
  const size_t locks =
      grants_.size() + (guest_ == nullptr ? 0 : guest_->grant_count());
  if (locks > 0) answer.remaining = driver_->options().lease.session_ttl;
  LogStopping(driver_->log(), has_vote, locks);
  watcher_.on_stop();
  return answer;
}

void LockService::Leave(AnswerCallback done) {
  Leave(std::move(done), LossReason::kLeft,
        {.is_forced = !HasVote(driver_->Status())}, HolderWait::kAsTold);
}

void LockService::Leave(AnswerCallback done, bool is_forced) {
  Leave(std::move(done), LossReason::kLeft, {.is_forced = is_forced},
        HolderWait::kValidity);
}

void LockService::Shutdown(AnswerCallback done) {
  const bool keeps_log = driver_->options().keeps_log;
  const bool cluster_goes_on = keeps_log || driver_->Status().members_alive > 1;
  Leave(std::move(done), LossReason::kLeft,
        {.comes_back = keeps_log, .is_forced = !keeps_log}, HolderWait::kNone,
        cluster_goes_on);
}

void LockService::Leave(AnswerCallback done, LossReason reason,
                        const LeaveRequested& how, HolderWait wait,
                        bool hands_over) {
  // Before any holder loses its lock.
  if (!how.is_forced && !how.comes_back && !shutdown_.has_begun()) {
    const std::string obstacle = driver_->FindLeaveObstacle();
    if (!obstacle.empty()) return done(RefuseToLeave(obstacle));
  }
  gate_.NoteLeaving();
  if (!shutdown_.Begin(std::move(done), reason, how)) return;
  holder_wait_ = wait;
  if (guest_ != nullptr) guest_->BeginLeave(reason, hands_over);
  // The callbacks may give locks up.
  for (const std::shared_ptr<Grant>& grant : grants_.List())
    TellOfLeaving(grant);
  LeaveIfDue();
}

void LockService::TellOfLeaving(const std::shared_ptr<Grant>& grant) {
  if (holder_wait_ == HolderWait::kNone) return;
  const FastInstant now = ReadClock().fast;
  Dismiss(grant, now + grant->Remaining(now), shutdown_.reason(), "");
  if (holder_wait_ == HolderWait::kAsTold && !grant->was_read()) {
    lingering_.Remove(grant->request());  // it ends with the session
  }
}

void LockService::LeaveIfDue() {
  if (shutdown_.awaits_holders() && lingering_.empty() &&
      (guest_ == nullptr || guest_->MayLeave())) {
    shutdown_.Proceed();
  }
}

void LockService::Dismiss(const std::shared_ptr<Grant>& grant,
                          FastInstant until, LossReason reason,
                          absl::string_view text) {
  if (grant->is_loss_told() || grant->is_release_sent()) return;
  renewer_.schedule().Remove(grant->request());
  FencingToken use;
  if (grant->is_cached()) {
    use = cache_.RecallUse(grant->token());
    if (use.IsNone()) until = FastInstant();
  }
  lingering_.Add(grant->request(), grant->token(), use, until);
  LogBelief(driver_->log(), grant->key(), grant->owner(), grant->token(),
            Belief::kLost, reason, text);
  grant->Change(Belief::kLost, reason, text);
}

absl::StatusOr<FencingToken> LockService::Find(const HeldClaim& claim) {
  if (!claim.token.IsNone()) return cache_.Resolve(claim.token);
  return grants_.FindByOwner(claim);
}

AgentStatus LockService::Status() const {
  AgentStatus status = driver_->Status();
  status.standing = standing_;
  status.is_leaving = shutdown_.has_begun();
  status.memory.state_dir = state_dir_;
  status.problems.insert(status.problems.end(), seed_problems_.always.begin(),
                         seed_problems_.always.end());
  if (status.cluster.IsNone() && !seed_problems_.without_cluster.empty()) {
    status.problems.push_back(seed_problems_.without_cluster);
  }
  return status;
}

void LockService::Submit(RequestId request, Request&& body) {
  driver_->Submit(request, std::move(body));
}

void LockService::Ask(Request&& body, AnswerCallback done,
                      QuestionQueue::Limit limit) {
  if (shutdown_.has_left()) {
    done(Left());
    return;
  }
  (IsUpkeep(body) ? upkeep_ : questions_)
      .Ask([this] { return ReadClock().fast; }, NewRequest(), std::move(body),
           limit, std::move(done));
}

std::shared_ptr<Grant> LockService::AddGrant(RequestId request,
                                             Acquisition&& acquisition,
                                             const Answer& answer) {
  const HoldTerms& terms = acquisition.terms;
  if (terms.renew) {
    const FastInstant now = ReadClock().fast;
    const FastInstant until = terms.max_hold == absl::InfiniteDuration()
                                  ? FastInstant::Never()
                                  : now + terms.max_hold;
    // Who waited has his lease from before the grant.
    renewer_.schedule().Add(std::min(now, answer.lease_end - acquisition.ttl),
                            request, acquisition.ttl, until);
  }
  ChangeCallback on_change = std::move(acquisition.terms.on_change);
  ChangeCallback of_first_use;
  if (acquisition.is_cached) {
    of_first_use = std::exchange(on_change, [this](const LockChange& change) {
      cache_.OnChange(change);
    });
  }
  std::shared_ptr<Grant> grant =
      grants_.Add({.request = request,
                   .key = std::move(acquisition.key),
                   .owner = std::move(acquisition.owner),
                   .token = answer.token,
                   .must_progress = terms.must_progress,
                   .is_cached = acquisition.is_cached,
                   .values = answer.values},
                  answer.lease_end, std::move(on_change));
  if (!acquisition.is_cached) return grant;
  return cache_.Add(std::move(grant), acquisition.ttl, std::move(of_first_use));
}

void LockService::AbandonCalls() {
  // The callbacks may come back to the service, which now refuses them.
  auto acquisitions = acquisitions_.TakeAll();
  auto leavers = shutdown_.TakeLeavers();
  for (auto& [request, acquisition] : acquisitions) {
    acquisition.done(Closed(Outcome::kUnknown), nullptr);
  }
  questions_.Abandon(kClosed);
  upkeep_.Abandon(kClosed);
  for (auto& [request, done] : std::exchange(watches_, {})) {
    done(Closed(Outcome::kLeaving));
  }
  for (AnswerCallback& done : leavers) done(Closed(Outcome::kUnknown));
}

void LockService::AbandonGrants() {
  for (const auto& [request, grant] : grants_.TakeAll()) {
    LogBelief(driver_->log(), grant->key(), grant->owner(), grant->token(),
              Belief::kLost, LossReason::kClosed);
    grant->Change(Belief::kLost, LossReason::kClosed);
  }
}

void LockService::OnAnswer(RequestId request, Answer&& answer) {
  if (renewer_.OnAnswer(request, answer)) return;
  driver_->AddOutage(answer);
  if (IsOfGuest(request)) return guest_->OnAnswer(request, std::move(answer));
  if (upkeep_.OnAnswer(request, answer)) return;
  if (questions_.OnAnswer(request, answer)) return;
  if (auto watch = watches_.extract(request); !watch.empty()) {
    return watch.mapped()(std::move(answer));
  }
  std::optional<Acquisition> found = acquisitions_.Take(request);
  if (!found.has_value()) return;
  Acquisition& acquisition = *found;
  LogAcquired(driver_->log(), acquisition.key, acquisition.owner, answer);
  GrantCallback done = std::move(acquisition.done);
  std::shared_ptr<Grant> grant;
  if (answer.outcome == Outcome::kOk) {
    grant = AddGrant(request, std::move(acquisition), answer);
  } else {
    grants_.UncountOwner(acquisition.owner);
  }
  done(std::move(answer), grant);
  // Asked for before this member was told to leave.
  if (grant != nullptr && shutdown_.awaits_holders()) {
    if (const auto granted = grants_.Find(request)) TellOfLeaving(granted);
  }
}

void LockService::OnHolderNotified(const NotifyHolder& notice) {
  if (IsOfGuest(notice.request)) return guest_->OnNotice(notice);
  const std::shared_ptr<Grant> grant = grants_.Find(notice.request);
  if (grant == nullptr) return;
  if (notice.is_wanted) {
    if (cache_.Recall(grant->token())) GiveBack(*grant);
    return;
  }
  if (notice.belief == Belief::kLost) {
    renewer_.schedule().Remove(notice.request);
    lingering_.Remove(notice.request);
    grants_.DropGrant(*grant);
  } else {
    grant->ExtendLease(notice.lease_end);
    if (notice.lease_moved) return;
  }
  if (notice.belief == Belief::kSuspect && notice.reason != LossReason::kNone) {
    const FastInstant now = ReadClock().fast;
    return Dismiss(grant, now + grant->Remaining(now), notice.reason,
                   notice.text);
  }
  if (grant->is_loss_told()) return;
  LogBelief(driver_->log(), grant->key(), grant->owner(), grant->token(),
            notice.belief, notice.reason, notice.text);
  grant->Change(notice.belief, notice.reason, notice.text);
}

void LockService::OnStanding(const AnnounceStanding& standing) {
  standing_ = standing;
  // Its session ends on the way out, which is no news of its own.
  if (!shutdown_.has_begun()) LogStanding(driver_->log(), standing);
  gate_.NoteReady(standing.joined && standing.has_leader &&
                  standing.has_session);
  if (watcher_.on_standing != nullptr) watcher_.on_standing(standing);
  if (standing.was_kicked && !shutdown_.has_begun()) {
    Leave([](const Answer&) {}, LossReason::kKicked, {.is_forced = true},
          HolderWait::kValidity);
  }
}

void LockService::OnSession(const AnnounceSession& session) {
  grants_.OnSession(session);
  if (guest_ != nullptr) guest_->OnSession(session);
}

void LockService::OnLeaveRefused(const LeaveRefused& refused) {
  std::vector<AnswerCallback> callers = shutdown_.OnRefused();
  if (!shutdown_.has_begun()) {
    gate_.NoteStaying();
    if (guest_ != nullptr) guest_->Stay();
  }
  LogLeaveRefused(driver_->log(), refused.reason);
  for (AnswerCallback& done : callers) done(RefuseToLeave(refused.reason));
}

void LockService::OnLeft() {
  gate_.NoteLeaving();
  shutdown_.OnLeft();
  if (watcher_.on_left != nullptr) watcher_.on_left();
}

void LockService::OnTurnEnded(const Now& now) {
  questions_.OnTime(now.fast);
  upkeep_.OnTime(now.fast);
  for (const std::shared_ptr<Grant>& grant : renewer_.RenewDue(
           now.fast, grants_, cache_, [this] { return NewRequest(); })) {
    GiveBack(*grant);
  }
  while (const std::optional<RequestId> due = lingering_.FindDue(now.fast)) {
    GiveBack(*grants_.Find(*due));
  }
  if (guest_ != nullptr) guest_->OnTurnEnded(now);
  LeaveIfDue();
}

FastInstant LockService::NextDeadline() const {
  return std::min(
      {questions_.NextDeadline(), upkeep_.NextDeadline(),
       renewer_.NextDeadline(), lingering_.NextDeadline(),
       guest_ == nullptr ? FastInstant::Never() : guest_->NextDeadline()});
}

}  // namespace cachalot
