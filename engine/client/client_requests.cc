#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/in_place.h"
#include "engine/base/overloaded.h"
#include "engine/client/client.h"
#include "engine/client/refusals.h"
#include "engine/types/demand.h"
#include "engine/types/limits.h"

// The requests of callers, each from its submission to its only answer.

namespace cachalot {
namespace {

// Callers may use these of the requests that one session may have open, and
// more to keep or release what they hold. The rest are for undoing requests
// whose callers no longer wait.
constexpr size_t kCallersRequestsMax = limits::kCallersRequestsMax;
constexpr size_t kHoldersRequestsMax = limits::kHoldersRequestsMax;

bool ConcernsHeldLock(const Request& body) {
  const auto* const acquire = std::get_if<AcquireRequest>(&body);
  return acquire != nullptr ? !acquire->portable.resumes.IsNone()
                            : std::holds_alternative<RenewRequest>(body) ||
                                  std::holds_alternative<ReleaseRequest>(body);
}

}  // namespace

void Client::Submit(FastInstant now, RequestId request, const Request& body) {
  if (state_ == State::kClosing || state_ == State::kClosed) {
    Answer(request, Outcome::kLeaving, "this member is leaving the cluster");
    return;
  }
  // Nothing else would give the lock back before its lease ends.
  // Releases of grants that are elsewhere have no natural bound.
  const auto* const release = std::get_if<ReleaseRequest>(&body);
  const bool gives_back = release != nullptr &&
                          (release->holder == 0 ||
                           FindGrant(release->key, release->token) != nullptr);
  // Watches have a limit of their own.
  if (!gives_back && !std::holds_alternative<WatchRequest>(body) &&
      operations_.size() + reads_.size() - watches_.size() >=
          (ConcernsHeldLock(body) ? kHoldersRequestsMax
                                  : kCallersRequestsMax)) {
    Answer(request, Outcome::kBusy,
           absl::StrCat("more than ", kCallersRequestsMax,
                        " requests of this node are open"));
    return;
  }
  if (std::string fault = FindFault(body); !fault.empty()) {
    Answer(request, Outcome::kInvalid, std::move(fault));
    return;
  }
  std::visit(
      Overloaded{
          [&](const AcquireRequest& r) { SubmitAcquire(now, request, r); },
          [&](const RenewRequest& r) { SubmitRenew(now, request, r); },
          [&](const ReleaseRequest& r) { SubmitRelease(now, request, r); },
          [&](const RevokeRequest& r) { SubmitRevoke(now, request, r); },
          [&](const SetValueRequest& r) { SubmitSetValue(now, request, r); },
          [&](const WatchRequest& r) { SubmitWatch(now, request, r); },
          [](const RaiseTokensRequest&) { CHECK(false) << "for TableOrders"; },
          [](const EndQuarantineRequest&) {
            CHECK(false) << "for TableOrders";
          },
          [](const RollCallRequest&) { CHECK(false) << "for RollCall"; },
          [&](const auto& r) { SubmitRead(now, request, Read{.what = r}); }},
      body);
}

void Client::SubmitAcquire(FastInstant now, RequestId request,
                           const AcquireRequest& body) {
  const bool waits = body.wait > absl::ZeroDuration();
  const absl::Duration patience =
      waits ? std::min(body.wait, limits::WaitMax()) : options_.request_timeout;
  Acquire acquire = {.key = body.key,
                     .ttl = body.ttl,
                     .waits = waits,
                     .owner = body.owner,
                     .demand = body.demand,
                     .holding = body.holding,
                     .also = body.also,
                     .is_cached = body.is_cached,
                     .client = body.client,
                     .portable = body.portable};
  absl::c_sort(acquire.holding);
  acquire.holding.erase(
      std::unique(acquire.holding.begin(), acquire.holding.end()),
      acquire.holding.end());
  // Rounded up.
  acquire.delay_ms = static_cast<uint16_t>(
      absl::ToInt64Milliseconds(body.delay + absl::Nanoseconds(999'999)));
  if (body.client.size() > limits::kClientBytesMax) {
    acquire.client.Reuse(body.client.view().substr(0, limits::kClientBytesMax));
  }
  if (body.portable.is_set()) acquire.promise = PromiseOf(body.ttl);
  if (body.releases_itself) self_releasing_.TryEmplace(request, body.is_lent);
  TryAgain(now, request, std::move(acquire), now + patience);
}

void Client::TryAgain(FastInstant now, RequestId request, Acquire&& acquire,
                      FastInstant answer_by) {
  const Sequence sequence = Begin(now, request, std::move(acquire), answer_by);
  by_request_.Put(request, sequence);
}

void Client::SubmitRenew(FastInstant now, RequestId request,
                         const RenewRequest& body) {
  const Grant* const grant = FindGrant(body.key, body.token);
  if (grant == nullptr) {
    Answer(request, Outcome::kNotHeld);
    return;
  }
  Renew renew;
  if (grant->is_portable) renew.promise = PromiseOf(body.ttl);
  renew.key = body.key;
  renew.token = body.token;
  renew.ttl = body.ttl;
  renew.shared = body.shared;
  if (body.shared != nullptr) {
    // Whether or not the table attaches them, their next use is a move.
    for (const FencingToken token : body.shared->attach) {
      const auto found = grants_.find(token);
      if (found != grants_.end() && found->second.is_portable)
        Lose(token, LossReason::kMoved);
    }
  }
  Begin(now, request, std::move(renew), now + options_.request_timeout);
}

void Client::SubmitRelease(FastInstant now, RequestId request,
                           const ReleaseRequest& body) {
  const Grant* const grant = FindGrant(body.key, body.token);
  const bool is_portable = grant == nullptr || grant->is_portable;
  const bool is_undone =
      body.needs_custody && (grant != nullptr || body.holder == 0);
  if (is_portable != (body.holder != 0) && !is_undone) {
    // Only its holder knows when belief in a portable grant has ended.
    if (grant != nullptr && is_portable)
      Lose(grant->token, LossReason::kClosed);
    Answer(request, Outcome::kNotHeld);
    return;
  }
  // Belief ends before the release is sent (lemma 5).
  if (grant != nullptr) Lose(grant->token, LossReason::kReleased);
  const bool has_expired = grant == nullptr && body.holder == 0;
  Release release = {.key = body.key,
                     .token = body.token,
                     .heir = body.heir,
                     .is_lost = body.is_lost || has_expired,
                     .holder = body.holder,
                     .needs_custody = body.needs_custody && is_portable,
                     .attempt = body.attempt};
  Begin(now, request, std::move(release), now + options_.request_timeout);
}

void Client::SubmitSetValue(FastInstant now, RequestId request,
                            const SetValueRequest& body) {
  // Whether the key is one of several of that grant is for the table to say.
  if (!grants_.contains(body.token)) {
    Answer(request, Outcome::kNotHeld);
    return;
  }
  Begin(now, request,
        SetValue{.key = body.key,
                 .token = body.token,
                 .value = SharedBytes(body.value),
                 .stays = body.stays,
                 .number = body.number},
        now + options_.request_timeout);
}

void Client::SubmitRevoke(FastInstant now, RequestId request,
                          const RevokeRequest& body) {
  Revoke revoke;
  revoke.key = body.key;
  revoke.token = body.token;
  revoke.reason = body.reason;
  Begin(now, request, std::move(revoke), now + options_.request_timeout);
}

void Client::Start(FastInstant now, Sequence sequence, Operation& operation) {
  next_answer_by_ = std::min(next_answer_by_, operation.answer_by);
  // Otherwise it is sent when the session opens or a leader is known.
  if (CanSend() && IsServed()) {
    SendOperation(now, sequence, operation);
  }
}

void Client::Finish(Sequence sequence) {
  const auto found = FindOperation(sequence);
  if (found == operations_.end()) return;
  const RequestId request = found->second.request;
  const Sequence* const named = by_request_.Find(request);
  if (named != nullptr && *named == sequence) by_request_.Erase(request);
  operations_.erase(found);
}

void Client::Answer(RequestId request, Outcome outcome, std::string text) {
  if (request == RequestId()) return;
  // The caller of a try knows nothing of the wait.
  if (recalling_.erase(request) > 0 &&
      (outcome == Outcome::kTimedOut || outcome == Outcome::kDeadlock ||
       outcome == Outcome::kHeld)) {
    outcome = Outcome::kHeld;
    text = "it was cached, and did not become free";
  }
  output_.answers.emplace_back(InPlace([&] {
    return AnswerRequest{request,
                         {.outcome = outcome, .text = std::move(text)}};
  }));
  if (outcome != Outcome::kOk) self_releasing_.Erase(request);
}

// What was ordered may happen although nobody here will hear of it.
void Client::AnswerAllAsLeaving(FastInstant now) {
  const auto answer = [this](RequestId request, bool is_ordered) {
    if (is_ordered) {
      Answer(request, Outcome::kUnknown,
             "this member left the cluster before the answer arrived; the "
             "request may have taken effect");
    } else {
      Answer(request, Outcome::kLeaving, "this member is leaving the cluster");
    }
  };
  std::vector<Sequence> portable;
  for (auto& [sequence, operation] : operations_) {
    const auto* const release = std::get_if<Release>(&operation.command);
    answer(operation.request,
           (std::holds_alternative<Revoke>(operation.command) ||
            std::holds_alternative<SetValue>(operation.command) ||
            (release != nullptr && release->holder != 0)) &&
               operation.first_sent != FastInstant::Never());
    const Acquire* const acquire =
        operation.confirms != nullptr
            ? operation.confirms.get()
            : std::get_if<Acquire>(&operation.command);
    if (acquire != nullptr && acquire->portable.is_set() &&
        !operation.abandoned) {
      portable.push_back(sequence);
    }
  }
  // The close of the session would not undo these. Each is withdrawn once: if
  // that message is lost, a grant that nobody knows of lasts for its lease.
  for (const Sequence sequence : portable) Abandon(now, sequence);
  for (auto& [number, pending] : reads_) {
    answer(pending.request, pending.read.IsOrder() && pending.was_sent);
  }
  operations_.clear();
  by_request_.clear();
  reads_.clear();
  watches_.clear();
}

void Client::Withdraw(FastInstant now, RequestId request) {
  const Sequence* const named = by_request_.Find(request);
  if (named == nullptr) return WithdrawWatch(request);
  Answer(request, Outcome::kWithdrawn);
  Abandon(now, *named);
}

// The caller of an Acquire has been answered without the lock. If the lock is
// granted later, it is released.
void Client::Abandon(FastInstant now, Sequence sequence) {
  Operation& operation = operations_.at(sequence);
  by_request_.Erase(operation.request);
  operation.request = RequestId();
  if (operation.confirms != nullptr) {
    const Renew renew = std::get<Renew>(operation.command);
    Finish(sequence);
    GiveBack(now, renew.key, renew.token);
    return;
  }
  if (operation.first_sent == FastInstant::Never()) {
    Finish(sequence);
    return;
  }
  // Its Withdraw decides it, and has to find room in the cluster's memory,
  // however many requests are between them.
  operation.abandoned = true;
  operation.next_send = FastInstant::Never();
  cachalot::Withdraw withdraw;
  withdraw.key = std::get<Acquire>(operation.command).key;
  withdraw.acquire = sequence;
  Begin(now, RequestId(), std::move(withdraw), FastInstant::Never());
}

// A portable grant outlives its session, also one that this node has not heard
// of. The earlier copy of an Acquire that is sent again is withdrawn, too:
// after a move to the next session, the node could no longer take it back.
void Client::WithdrawInNextSession(FastInstant now,
                                   const Operation& operation) {
  if ((features_ & kFeatureCustody) == 0) return;
  if (const auto* const earlier =
          std::get_if<cachalot::Withdraw>(&operation.command)) {
    if (earlier->former_session == 0) return;
    Begin(now, RequestId(), cachalot::Withdraw(*earlier), FastInstant::Never());
    return;
  }
  const Acquire* const acquire = operation.confirms != nullptr
                                     ? operation.confirms.get()
                                     : std::get_if<Acquire>(&operation.command);
  if (acquire == nullptr || !acquire->portable.is_set() ||
      !acquire->portable.resumes.IsNone() || acquire->sequence == Sequence()) {
    return;
  }
  Begin(now, RequestId(),
        cachalot::Withdraw{.key = acquire->key,
                           .acquire = acquire->sequence,
                           .former_session = acquire->session.number},
        FastInstant::Never());
}

void Client::GiveBack(FastInstant now, const std::string& key,
                      FencingToken token, bool is_lost) {
  Release release;
  release.is_lost = is_lost;
  release.key = key;
  release.token = token;
  Begin(now, RequestId(), std::move(release), FastInstant::Never());
}

void Client::OnDeadline(FastInstant now, Sequence sequence) {
  Operation& operation = operations_.at(sequence);
  operation.answer_by = FastInstant::Never();
  const RequestId request = operation.request;
  if (IsUnsupported(operation)) {
    Answer(request, Outcome::kNotHeld,
           "not held at this member; locks move between members only once all "
           "voters and learners are upgraded");
    return Finish(sequence);
  }
  if (EndPortableRecall(now, sequence)) return;
  const bool was_sent = operation.first_sent != FastInstant::Never();
  const bool is_acquire = std::holds_alternative<Acquire>(operation.command);
  if (is_acquire || operation.confirms != nullptr) {
    AnswerLate(now, operation);
    Abandon(now, sequence);
    return;
  }
  if (was_sent) {
    Answer(request, Outcome::kUnknown,
           "no answer came in time; it may have happened, or may yet");
    operation.request = RequestId();
    return;
  }
  if (std::holds_alternative<Release>(operation.command)) {
    Answer(request, Outcome::kUnknown,
           "no leader was reached; the lock is free when its lease ends");
    operation.request = RequestId();
    return;
  }
  Answer(request, Outcome::kUnavailable, NotSentText());
  Finish(sequence);
}

// kHeld is final, so its holder cancels nothing. If this node then failed
// before its withdrawal was committed, the waiter would be granted a lock that
// outlives the node. So the lock table gives that answer, to a try that
// replaces the waiter.
bool Client::EndPortableRecall(FastInstant now, Sequence sequence) {
  const Operation& operation = operations_.at(sequence);
  const RequestId request = operation.request;
  const auto recall = recalling_.find(request);
  const auto* const waiter = std::get_if<Acquire>(&operation.command);
  if (recall == recalling_.end() || waiter == nullptr || !waiter->waits ||
      !waiter->portable.is_set()) {
    return false;
  }
  const FastInstant answer_by = recall->second;
  const bool may_try = operation.queued && now < answer_by;
  Acquire again = *waiter;
  again.waits = false;
  if (!may_try) {
    Answer(request, Outcome::kUnavailable,
           "the leader did not answer; the lock is not held");
  }
  Abandon(now, sequence);
  if (may_try) TryAgain(now, request, std::move(again), answer_by);
  return true;
}

// Why nothing was asked of the cluster in time.
std::string Client::NotSentText() const {
  return session_refusal_.empty() ? "no leader was reached" : session_refusal_;
}

// Answers the caller of an Acquire that has waited for as long as it wanted to.
void Client::AnswerLate(FastInstant now, const Operation& operation) {
  const RequestId request = operation.request;
  if (operation.confirms != nullptr) {
    if (operation.confirms->waits) {
      return Answer(request, Outcome::kTimedOut,
                    "timed out waiting for the lock");
    }
    return Answer(request, Outcome::kUnavailable,
                  "the cluster answers too slowly to make sure of the lock; it "
                  "is released");
  }
  const FastInstant sent = operation.first_sent;
  if (sent == FastInstant::Never()) {
    return Answer(request, Outcome::kUnavailable, NotSentText());
  }
  const bool waits = std::get<Acquire>(operation.command).waits;
  if (operation.queued) {
    Answer(request, Outcome::kTimedOut, "timed out waiting for the lock");
    if (operation.holder == nullptr || request == RequestId()) return;
    cachalot::Answer& answer = output_.answers.back().answer;
    std::optional<LockInfo>& holder = answer.holder;
    holder = *operation.holder;
    if (answer.outcome == Outcome::kHeld) answer.token = holder->token;
    for (absl::Duration* left : {&holder->remaining, &holder->lease_remaining,
                                 &holder->session_remaining}) {
      *left =
          std::max(*left - (now - operation.holder_seen), absl::ZeroDuration());
    }
  } else if (waits && now - sent < options_.retry_min) {
    // The wait was shorter than an answer takes: the leader may well be alive.
    Answer(request, Outcome::kTimedOut,
           "the wait ended before the leader answered");
  } else {
    Answer(request, Outcome::kUnavailable,
           "the leader did not answer; the lock is not held");
  }
}

}  // namespace cachalot
