#include "io/service/lock_service.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/in_place.h"
#include "engine/jobs/job_status.h"
#include "engine/types/limits.h"
#include "engine/types/survival.h"
#include "io/service/end_log.h"
#include "io/service/service_log.h"

namespace cachalot {
namespace {

constexpr char kClosed[] = "this member was closed before the answer arrived";

AgentLimits ToAgentLimits(const CallerLimits& limits) {
  return {.acquires = std::min(limits.acquires_max, AgentLimits().acquires),
          .upkeep = limits::kLocksPerSessionMax +
                    std::min<size_t>(limits.calls_max, UINT32_MAX),
          .reads = limits.calls_max,
          .locks_per_owner = limits.locks_per_owner_max};
}

// Empty if the options fit together.
std::string FindFault(const AcquireRequest& body, const HoldTerms& terms) {
  if (terms.renew && terms.max_hold < body.ttl) {
    return absl::StrCat("max_hold is ", absl::FormatDuration(terms.max_hold),
                        "; it must not be below the ttl, ",
                        absl::FormatDuration(body.ttl));
  }
  if (body.is_cached &&
      (terms.must_progress || terms.max_hold != absl::InfiniteDuration())) {
    return "a lock with must_progress or max_hold cannot be cached";
  }
  if (terms.must_progress && !terms.renew) {
    return "must_progress applies only to locks that are renewed: set renew";
  }
  return "";
}

bool IsRead(const Request& body) {
  return std::holds_alternative<ListLocksRequest>(body) ||
         std::holds_alternative<ListWaitersRequest>(body) ||
         std::holds_alternative<GetRequest>(body) ||
         std::holds_alternative<ListMembersRequest>(body);
}

bool IsOfOutage(const Answer& answer) {
  return answer.outcome == Outcome::kUnknown ||
         answer.outcome == Outcome::kUnavailable;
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

// A voter that cannot save may stop if the counted voters are a quorum.
bool IsNeededForQuorum(const AgentStatus& status) {
  const Survival& survival = status.survival;
  const bool is_counted =
      absl::c_any_of(survival.voters, [&](const Survival::Voter& voter) {
        return voter.id == status.id && voter.is_counted();
      });
  if (!survival.has_majority) return true;
  return is_counted ? survival.deaths == 0
                    : 2 * survival.counted_count() <= survival.voters.size();
}

Answer RefuseToLeave(absl::string_view reason) {
  return Refused(
      Outcome::kRefused,
      absl::StrCat("the member stays and keeps its vote, because ", reason,
                   "; retry when other members that may vote answer, or risk "
                   "the quorum with "
                   "`cachalot leave --force`"));
}

}  // namespace

std::shared_ptr<LockService> LockService::Create(
    std::unique_ptr<EngineDriver> driver, Watcher watcher,
    CallerLimits limits) {
  std::shared_ptr<LockService> service(
      new LockService(std::move(driver), std::move(watcher), limits));
  service->driver_->SetDelegate(service.get());
  return service;
}

LockService::LockService(std::unique_ptr<EngineDriver> driver, Watcher watcher,
                         const CallerLimits& limits)
    : gate_(limits.posted_calls_max),
      driver_(std::move(driver)),
      watcher_(std::move(watcher)),
      address_(driver_->options().address),
      name_(driver_->options().name),
      custodian_(ToAgentLimits(limits),
                 SharedBytes(driver_->embedder_name().empty()
                                 ? process_names_.Describe(geteuid(), getpid())
                                 : driver_->embedder_name()),
                 driver_.get(), this),
      shutdown_(*driver_) {}

void LockService::Stop() {
  driver_->Stop();
  gate_.NoteStopped();
  AbandonCalls();
  AbandonGrants();
  work_.Abandon();
  drain_.Abandon();
}

Answer LockService::Ending() const {
  return Refused(
      Outcome::kLeaving,
      drain_.has_begun()
          ? "this process is draining, and takes a further lock only "
            "for a caller that names its own in `holding`"
          : "this member is leaving the cluster");
}

// A runner needs its status to record its last run. In a drain, a holder may
// need further locks to finish, but a campaign is new work.
bool LockService::OutlastsEnding(const std::string& key, bool names_held_locks,
                                 std::thread::id caller) {
  if (key.ends_with(kJobStatusSuffix)) return true;
  if (key.starts_with(kElectionPrefix)) return false;
  return !work_.is_draining() && !shutdown_.has_begun() &&
         (names_held_locks || work_.IsUnderLock(caller));
}

void LockService::Acquire(RequestId request, AcquireRequest&& body,
                          HoldTerms&& terms, GrantCallback done) {
  if (shutdown_.has_left()) return done(Left(), nullptr);
  if (is_ending() &&
      !OutlastsEnding(body.key, !body.holding.empty(), terms.caller)) {
    return done(Ending(), nullptr);
  }
  if (std::string fault = FindFault(body, terms); !fault.empty()) {
    return done(Refused(Outcome::kInvalid, std::move(fault)), nullptr);
  }
  for (FencingToken& token : body.holding) token = cache_.Resolve(token);
  const std::optional<absl::Duration> max_hold =
      terms.renew ? std::optional(terms.max_hold) : std::nullopt;
  const bool must_progress = terms.must_progress;
  const InPlace acquisition([&] {
    return Acquisition{.key = body.key,
                       .owner = body.owner,
                       .ttl = body.ttl,
                       .terms = std::move(terms),
                       .is_cached = body.is_cached,
                       .names_held_locks = !body.holding.empty(),
                       .done = std::move(done)};
  });
  acquisitions_.TryEmplace(request, acquisition);
  Submit(EmbeddedAcquire(request, std::move(body), max_hold, must_progress));
}

void LockService::Withdraw(RequestId request) {
  Submit({.what = WithdrawWait{request.value()}});
}

std::shared_ptr<Grant> LockService::FindGrant(const HeldClaim& claim,
                                              AnswerCallback& done) {
  const absl::StatusOr<FencingToken> token = Find(claim);
  std::shared_ptr<Grant> grant = token.ok() ? grants_.Find(*token) : nullptr;
  if (grant != nullptr && grant->key() == claim.key) return grant;
  done(token.ok() ? Answer{.outcome = Outcome::kNotHeld}
                  : Refusal(token.status()));
  return nullptr;
}

void LockService::Renew(const HeldClaim& claim, absl::Duration ttl,
                        AnswerCallback done) {
  const std::shared_ptr<Grant> grant = FindGrant(claim, done);
  if (grant == nullptr) return;
  Submit({.id = NewRequest().value(),
          .what = GrantRequest{claim.key, grant->token(), "",
                               GrantRequest::Renew{{.ttl = ttl}}}},
         {[grant, done = std::move(done)](Answer&& answer) mutable {
           if (answer.outcome == Outcome::kOk) {
             grant->ExtendLease(answer.lease_end);
           }
           done(std::move(answer));
         }});
}

void LockService::Release(const HeldClaim& claim, AnswerCallback done,
                          GrantRequest::Release&& how) {
  const std::shared_ptr<Grant> grant = FindGrant(claim, done);
  if (grant == nullptr) return;
  how.is_lost =
      grant->is_loss_told() || grant->loss_reason() == LossReason::kExpired;
  if (grant->is_loss_told()) {
    done = [done = std::move(done)](const Answer&) mutable {
      done({.outcome = Outcome::kNotHeld});
    };
  }
  Submit({.id = NewRequest().value(),
          .what = GrantRequest{claim.key, grant->token(), "", std::move(how)}},
         {.done = std::move(done), .released = grant});
}

void LockService::GiveBack(const Grant& grant) {
  Release({.key = grant.key(), .token = grant.token()}, [](const Answer&) {});
}

void LockService::SetValue(const HeldClaim& claim, std::string value,
                           bool stays, AnswerCallback done) {
  const absl::StatusOr<FencingToken> token = Find(claim);
  if (!token.ok()) return done(Refusal(token.status()));
  // Lists show the token of a cached grant, but it is no caller's.
  const std::shared_ptr<Grant> grant = grants_.Find(*token);
  if (grant == nullptr || (grant->is_cached() && *token == claim.token)) {
    return done({.outcome = Outcome::kNotHeld});
  }
  Submit({.id = NewRequest().value(),
          .what = GrantRequest{claim.key, *token, "",
                               GrantRequest::Write{std::move(value), stays}}},
         {std::move(done)});
}

void LockService::Ask(Request&& body, AnswerCallback done) {
  const bool is_read = IsRead(body);
  Submit({.id = NewRequest().value(), .what = ClusterRequest{std::move(body)}},
         {std::move(done), is_read});
}

void LockService::Verify(std::string key, FencingToken token,
                         AnswerCallback done) {
  Submit(
      {.id = NewRequest().value(), .what = VerifyToken{std::move(key), token}},
      {std::move(done), /*is_read=*/true});
}

void LockService::Watch(RequestId request, WatchRequest body,
                        AnswerCallback done) {
  if (is_ending()) return done(Ending());
  const FastInstant end = ReadClock().fast + body.wait;
  auto go_on = [this, request, body, end,
                done = std::move(done)](Answer&& answer) mutable {
    if (answer.outcome != Outcome::kUnavailable) return done(std::move(answer));
    body.wait = end - ReadClock().fast;
    if (body.wait <= absl::ZeroDuration()) return done(std::move(answer));
    Watch(request, std::move(body), std::move(done));
  };
  Submit({.id = request.value(), .what = std::move(body)},
         {.done = std::move(go_on), .is_read = true, .is_watch = true});
}

void LockService::Submit(ClientRequest&& request, Question&& question) {
  if (shutdown_.has_left()) return question.done(Left());
  const RequestId id(request.id);
  questions_.TryEmplace(id, std::move(question));
  Submit(std::move(request));
  if (endangered_leaders_ > 0) StopWaitingFor(id);
}

void LockService::CountEndangeredLeader(int change) {
  endangered_leaders_ += change;
  if (change < 0) return;
  std::vector<RequestId> open;
  for (const auto& [request, unused] : questions_) open.push_back(request);
  for (const RequestId request : open) StopWaitingFor(request);
}

void LockService::StopWaitingFor(RequestId request) {
  Question* const question = questions_.Find(request);
  if (question == nullptr || question->is_watch) return;
  ++outage_errors_;
  std::exchange(question->done, [](const Answer&) {})(
      {.outcome = question->is_read ? Outcome::kUnavailable : Outcome::kUnknown,
       .text = "a leadership of this process is in danger, so the call does "
               "not wait for the cluster"});
}

void LockService::Submit(ClientRequest&& request) {
  custodian_.StepInTurn(MakeRequestEvent(kEmbedder, std::move(request)));
}

void LockService::StopWithoutLeaving(bool is_forced, AnswerCallback done) {
  if (watcher_.on_stop == nullptr) {
    return done(Refused(Outcome::kRefused,
                        "the host application does not allow `cachalot stop`"));
  }
  const AgentStatus status = driver_->Status();
  if (is_forced || !HasVote(status)) return done(StopUnlessNeeded(false));
  if (IsNeededForQuorum(status)) return done(StopUnlessNeeded(true));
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
    Backup backup;
    if (!driver_->options().keeps_log &&
        driver_->MakeBackup(/*with_values=*/true, backup).outcome ==
            Outcome::kOk &&
        !backup.values.empty()) {
      absl::StrAppend(&why, "; stored values at stake: ", backup.values.size(),
                      ", which `cachalot snapshot save` keeps");
    }
    return Refused(Outcome::kRefused, std::move(why));
  }
  Answer answer = {.outcome = Outcome::kOk};
  const size_t locks = custodian_.custodian().grant_count();
  if (locks > 0) answer.remaining = driver_->options().lease.session_ttl;
  LogStopping(driver_->log(), has_vote, locks);
  watcher_.on_stop();
  return answer;
}

void LockService::FinishWork(std::thread::id caller, WorkDrain::Next next) {
  const auto awaited = work_.Begin(grants_, caller, std::move(next));
  if (awaited.empty() && !work_.has_runners()) return work_.Advance(grants_);
  ScheduleWaitReport();
  for (const std::shared_ptr<Grant>& grant : awaited) {
    if (grant->is_cached() && cache_.Recall(grant->token())) {
      GiveBack(*grant);
    } else {
      grant->Change(Belief::kSuspect, LossReason::kLeft);
    }
  }
  // The work may be waiting for a lock or an event.
  EndWaits();
}

bool LockService::HasOpenChanges() const {
  for (const auto& [request, question] : questions_) {
    if (!question.is_read) return true;
  }
  return false;
}

void LockService::RecallCachedLocks() {
  std::vector<std::shared_ptr<Grant>> idle;
  for (const auto& [token, grant] : grants_.all()) {
    if (grant->is_cached() && cache_.Recall(token)) idle.push_back(grant);
  }
  for (const std::shared_ptr<Grant>& grant : idle) GiveBack(*grant);
}

// A question that is no watch cannot be withdrawn.
void LockService::EndWaits() {
  std::vector<RequestId> waits;
  for (const auto& [request, acquisition] : acquisitions_) {
    if (!OutlastsEnding(acquisition.key, acquisition.names_held_locks,
                        acquisition.terms.caller)) {
      waits.push_back(request);
    }
  }
  for (const auto& [request, unused] : questions_) waits.push_back(request);
  for (const RequestId request : waits) Withdraw(request);
}

std::string LockService::FindObstacle(const LeaveRequested& how) const {
  return how.is_forced || how.comes_back || shutdown_.has_begun()
             ? ""
             : driver_->FindLeaveObstacle();
}

void LockService::Leave(AnswerCallback done, std::thread::id caller) {
  const LeaveRequested how = {.is_forced = !HasVote(driver_->Status())};
  if (const std::string obstacle = FindObstacle(how); !obstacle.empty())
    return done(RefuseToLeave(obstacle));
  FinishWork(caller,
             [this, how, done = std::move(done)](bool is_stopped) mutable {
               if (is_stopped) return done(Closed(Outcome::kUnknown));
               Leave(std::move(done), TermsOfLeaveForGood(), how);
             });
}

void LockService::Leave(AnswerCallback done, bool is_forced) {
  Leave(std::move(done), TermsOfLeaveForGood(), {.is_forced = is_forced});
}

LeaveTerms LockService::TermsOfLeaveForGood() const {
  return {.lets_clients_move = driver_->Status().members_alive > 1};
}

void LockService::Shutdown(AnswerCallback done, std::thread::id caller) {
  FinishWork(caller, [this, done = std::move(done)](bool is_stopped) mutable {
    if (is_stopped) return done(Closed(Outcome::kUnknown));
    const bool keeps_log = driver_->options().keeps_log;
    const bool cluster_goes_on =
        keeps_log || driver_->Status().members_alive > 1;
    Leave(std::move(done), {.hands_over = cluster_goes_on},
          {.comes_back = keeps_log, .is_forced = !keeps_log});
  });
}

void LockService::Leave(AnswerCallback done, const LeaveTerms& terms,
                        const LeaveRequested& how) {
  // Before any holder loses its lock.
  if (const std::string obstacle = FindObstacle(how); !obstacle.empty()) {
    if (!is_ending()) work_.Reopen();
    return done(RefuseToLeave(obstacle));
  }
  gate_.NoteLeaving();
  const bool is_first = !shutdown_.has_begun();
  if (!shutdown_.Add(std::move(done), how)) return;
  if (is_first) ScheduleWaitReport();
  custodian_.ReadClock();
  custodian_.Step(LeaveBegun{terms, how});
}

void LockService::ScheduleWaitReport() {
  if (grants_.all().size() == 0) return;
  report_wait_at_ =
      std::min(report_wait_at_, ReadClock().fast + absl::Seconds(1));
}

void LockService::ReportWait() {
  report_wait_at_ = FastInstant::Never();
  const bool awaits_work = work_.is_draining();
  if (!awaits_work && !custodian_.custodian().leave().awaits_holders()) return;
  std::vector<std::string> keys = grants_.ListKeys([&](const Grant& grant) {
    return awaits_work ? grant.worker() != std::thread::id()
                       : grant.is_loss_told();
  });
  if (keys.empty()) return;
  LogOrPrint(
      driver_->log(), LogEvent::kEndWaiting,
      WithKeys("the shutdown waits for the holders of ", std::move(keys)));
}

void LockService::ReportIfUnconfirmed(const Question& question,
                                      const Answer& answer) {
  if (!IsOfOutage(answer) || question.released == nullptr) return;
  LogOrPrint(driver_->log(), LogEvent::kEndWaiting,
             WithKeys("the shutdown has waited in vain for the cluster to "
                      "confirm the release of ",
                      {question.released->key()}));
}

absl::StatusOr<FencingToken> LockService::Find(const HeldClaim& claim) {
  if (!claim.token.IsNone()) return cache_.Resolve(claim.token);
  return grants_.FindByOwner(claim);
}

AgentStatus LockService::Status() const {
  AgentStatus status = driver_->Status();
  status.standing = standing_;
  status.measures.locks_lost = custodian_.custodian().locks_lost();
  status.is_leaving = shutdown_.has_begun();
  status.memory.state_dir = state_dir_;
  status.problems.insert(status.problems.end(), seed_problems_.always.begin(),
                         seed_problems_.always.end());
  if (status.cluster.IsNone() && !seed_problems_.without_cluster.empty()) {
    status.problems.push_back(seed_problems_.without_cluster);
  }
  return status;
}

std::shared_ptr<Grant> LockService::AddGrant(RequestId request,
                                             Acquisition&& acquisition,
                                             const Answer& answer) {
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
                   .must_progress = acquisition.terms.must_progress,
                   .is_cached = acquisition.is_cached,
                   .values = answer.values},
                  answer.lease_end, std::move(on_change));
  if (!acquisition.is_cached) return grant;
  std::shared_ptr<Grant> use =
      cache_.Add(std::move(grant), acquisition.ttl, std::move(of_first_use));
  // It is in use, so its release ends it.
  if (drain_.has_begun()) static_cast<void>(cache_.Recall(answer.token));
  return use;
}

EngineDriver::Holders LockService::FindHolders() const {
  auto holders = EngineDriver::Holders::kNone;
  for (const auto& [token, grant] : grants_.all()) {
    if (grant->is_detached()) return EngineDriver::Holders::kWithoutHandle;
    if (!grant->is_released()) holders = EngineDriver::Holders::kWithHandles;
  }
  return holders;
}

void LockService::AbandonCalls() {
  // The callbacks may come back to the service, which now refuses them.
  auto acquisitions = acquisitions_.TakeAll();
  auto leavers = shutdown_.TakeLeavers();
  for (auto& [request, acquisition] : acquisitions) {
    acquisition.done(Closed(Outcome::kUnknown), nullptr);
  }
  for (auto& [request, question] : questions_.TakeAll()) {
    question.done(
        Closed(question.is_read ? Outcome::kLeaving : Outcome::kUnknown));
  }
  for (AnswerCallback& done : leavers) done(Closed(Outcome::kUnknown));
}

void LockService::AbandonGrants() {
  for (const auto& [token, grant] : grants_.TakeAll()) {
    LogBelief(driver_->log(), grant->key(), grant->owner(), grant->token(),
              Belief::kLost, LossReason::kClosed);
    grant->Change(Belief::kLost, LossReason::kClosed);
  }
}

void LockService::Deliver(EmbedderEvent&& event) {
  // An earlier callback has forked, and this is the child.
  if (is_forked()) return;
  std::visit([this](auto& what) { this->Deliver(what); }, event);
}

void LockService::Deliver(AnswerRequest& answered) {
  auto& [request, answer] = answered;
  if (answer.outcome == Outcome::kWithdrawn && is_ending()) answer = Ending();
  if (IsOfOutage(answer)) ++outage_errors_;
  if (std::optional<Question> question = questions_.Take(request)) {
    if (is_ending()) ReportIfUnconfirmed(*question, answer);
    return question->done(std::move(answer));
  }
  std::optional<Acquisition> acquisition = acquisitions_.Take(request);
  if (!acquisition.has_value()) return;
  GrantCallback done = std::move(acquisition->done);
  std::shared_ptr<Grant> grant;
  if (answer.outcome == Outcome::kOk) {
    grant = AddGrant(request, *std::move(acquisition), answer);
  }
  done(std::move(answer), std::move(grant));
}

void LockService::Deliver(const NotifyHolder& notice) {
  const std::shared_ptr<Grant> grant = grants_.Find(notice.token);
  if (notice.is_wanted) {
    if (cache_.Recall(grant->token())) GiveBack(*grant);
    return;
  }
  const bool has_ended = notice.belief == Belief::kLost;
  if (has_ended) {
    grants_.DropGrant(*grant);
  } else {
    grant->ExtendLease(notice.lease_end);
    if (notice.lease_moved) return;
  }
  const bool is_revoked = !has_ended && notice.reason != LossReason::kNone;
  if (!grant->is_loss_told()) {
    const Belief belief = is_revoked ? Belief::kLost : notice.belief;
    // A member that leaves takes the lock from a holder who still uses it.
    if (is_revoked && !grant->is_released() && !grant->is_cached()) {
      LogLoss(driver_->log(), grant->key(), grant->owner(), grant->token(),
              notice.reason, notice.text);
    } else {
      LogBelief(driver_->log(), grant->key(), grant->owner(), grant->token(),
                belief, notice.reason, notice.text);
    }
    grant->Change(belief, notice.reason, notice.text);
  }
  if (is_forked()) return;
  if (!grant->is_cached()) return;
  if (has_ended) return cache_.Remove(*grant);
  if (is_revoked && cache_.Recall(grant->token())) GiveBack(*grant);
}

void LockService::Deliver(const RenewalDue& due) {
  const std::shared_ptr<Grant> grant = grants_.Find(due.token);
  // Its holder has seen by a later look at the clock that it is lost, and does
  // not believe in it any more, whatever the cluster says.
  if (grant->loss_reason() == LossReason::kExpired ||
      (grant->is_cached() && cache_.RecallIfIdle(due.token))) {
    return GiveBack(*grant);
  }
  custodian_.StepInTurn(ProgressReported{due.token, grant->TakeProgress()});
}

void LockService::OnStanding(const AnnounceStanding& standing) {
  standing_ = standing;
  // Its session ends on the way out, which is no news of its own.
  if (!shutdown_.has_begun()) LogStanding(driver_->log(), standing);
  gate_.NoteReady(standing.joined && standing.has_leader &&
                  standing.has_session);
  if (watcher_.on_standing != nullptr) watcher_.on_standing(standing);
  if (standing.was_kicked && !shutdown_.has_begun()) {
    Leave([](const Answer&) {}, {.reason = LossReason::kKicked},
          {.is_forced = true});
  }
}

void LockService::OnSession(const AnnounceSession& session) {
  grants_.OnSession(session);
  custodian_.Step(session);
}

void LockService::OnLeaveRefused(const LeaveRefused& refused) {
  std::vector<AnswerCallback> callers = shutdown_.OnRefused();
  if (!shutdown_.has_begun()) {
    gate_.NoteStaying();
    work_.Reopen();
  }
  custodian_.Step(refused);
  LogLeaveRefused(driver_->log(), refused.reason);
  Answer refusal = RefuseToLeave(refused.reason);
  absl::StrAppend(&refusal.text,
                  ". The attempt has ended its locks, waits and scheduled "
                  "jobs, so start them again");
  for (AnswerCallback& done : callers) done(Answer(refusal));
}

void LockService::OnLeft() {
  gate_.NoteLeaving();
  shutdown_.OnLeft();
  if (watcher_.on_left != nullptr) watcher_.on_left();
}

void LockService::OnTurnEnded(const Now& now) {
  custodian_.OnTurnEnded(now);
  if (drain_.has_begun() && !is_forked()) drain_.Advance(now.fast);
  if (!is_forked()) work_.Advance(grants_);
  if (report_wait_at_ <= now.fast && !is_forked()) ReportWait();
}

}  // namespace cachalot
