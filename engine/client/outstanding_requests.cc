#include "engine/client/outstanding_requests.h"

#include <algorithm>

#include "engine/base/check.h"

namespace cachalot {
namespace {

// The polls of queued acquires that are due within this time are sent together,
// because each pass visits all requests.
constexpr absl::Duration kPollBatching = absl::Milliseconds(50);

// A queued Acquire is repeated as often as a keep-alive, and once more shortly
// before its wait ends, so that the answer names the latest holder.
FastInstant NextPoll(const ClientCore& core, FastInstant now,
                     FastInstant deadline) {
  const FastInstant next = now + core.session.keep_alive_interval();
  if (deadline == FastInstant::Never()) return next;
  const FastInstant last = deadline - core.options.retry_min;
  // A poll that is due soon has been sent with this batch.
  return now + kPollBatching < last ? std::min(next, last) : next;
}

}  // namespace

Answer* Requester::Respond(ClientCore& core, Outcome outcome,
                           std::string text) const {
  if (!is_waiting()) return nullptr;
  // The caller of a try knows nothing of the wait.
  if (awaits_recall() &&
      (outcome == Outcome::kTimedOut || outcome == Outcome::kDeadlock ||
       outcome == Outcome::kHeld)) {
    return &core.Respond(request, Outcome::kHeld,
                         "it was cached, and did not become free");
  }
  return &core.Respond(request, outcome, std::move(text));
}

// --- Beginning and ending ----------------------------------------------------

OutstandingRequest& OutstandingRequests::Start(ClientCore& core,
                                               FastInstant now,
                                               OutstandingRequest& request) {
  if (std::holds_alternative<Acquire>(request.command))
    acquires_.Put(request.caller.request, request.sequence);
  core.TimeOutBy(request.caller.deadline);
  if (core.has_leader() && core.session.is_usable()) Send(core, now, request);
  return request;
}

void OutstandingRequests::BeginConfirmation(
    ClientCore& core, FastInstant now, const Requester& caller,
    Acquire&& acquire, FencingToken token,
    const std::vector<SharedBytes>& values) {
  OutstandingRequest& renewal = Begin(core, now, caller,
                                      Renew{.key = acquire.key,
                                            .token = token,
                                            .ttl = acquire.ttl,
                                            .promise = acquire.promise});
  renewal.confirms.Make() = std::move(acquire);
  renewal.values = values;
  acquires_.Put(caller.request, renewal.sequence);
}

void OutstandingRequests::ReleaseInBackground(ClientCore& core, FastInstant now,
                                              const std::string& key,
                                              FencingToken token,
                                              bool is_lost) {
  Begin(core, now, {}, Release{.key = key, .token = token, .is_lost = is_lost});
}

void OutstandingRequests::Reacquire(ClientCore& core, FastInstant now,
                                    OutstandingRequest& request) {
  const Requester caller = request.caller;
  Acquire acquire = std::move(*request.acquire());
  Finish(request.sequence);
  Begin(core, now, caller, std::move(acquire));
}

void OutstandingRequests::Abandon(ClientCore& core, FastInstant now,
                                  OutstandingRequest& request) {
  if (request.confirms != nullptr) {
    const Renew renew = std::get<Renew>(request.command);
    Finish(request.sequence);
    return ReleaseInBackground(core, now, renew.key, renew.token);
  }
  if (!request.was_sent()) return Finish(request.sequence);
  acquires_.Erase(request.caller.request);
  request.caller = {};
  // It no longer holds back FirstOutstanding(), so that the lock table has room
  // for the Withdraw, however many requests lie between the two.
  request.is_abandoned = true;
  request.next_send = FastInstant::Never();
  Begin(core, now, {},
        Withdraw{.key = request.acquire()->key, .acquire = request.sequence});
}

void OutstandingRequests::Finish(Sequence sequence) {
  const auto found = FindOldestFirst(requests_, sequence);
  if (found == requests_.end()) return;
  if (found->second.acquire() != nullptr)
    acquires_.Erase(found->second.caller.request);
  requests_.erase(found);
}

std::vector<OutstandingRequest> OutstandingRequests::TakeAll() {
  std::vector<OutstandingRequest> all;
  all.reserve(requests_.size());
  for (auto& [sequence, request] : requests_) all.push_back(std::move(request));
  requests_.clear();
  acquires_.clear();
  return all;
}

// --- Finding -----------------------------------------------------------------

OutstandingRequest* OutstandingRequests::Find(Sequence sequence) {
  const auto found = FindOldestFirst(requests_, sequence);
  return found == requests_.end() ? nullptr : &found->second;
}

OutstandingRequest* OutstandingRequests::FindAcquire(RequestId caller) {
  const Sequence* const sequence = acquires_.Find(caller);
  return sequence == nullptr ? nullptr : Find(*sequence);
}

OutstandingRequest* OutstandingRequests::FindConfirmation(FencingToken token) {
  for (auto& [sequence, request] : requests_) {
    if (request.confirms != nullptr &&
        std::get<Renew>(request.command).token == token)
      return &request;
  }
  return nullptr;
}

std::vector<OutstandingRequest*> OutstandingRequests::ListDueBy(
    ClientCore& core, FastInstant time) {
  std::vector<OutstandingRequest*> due;
  for (auto& [sequence, request] : requests_) {
    if (request.caller.deadline <= time) {
      due.push_back(&request);
    } else {
      core.TimeOutBy(request.caller.deadline);
    }
  }
  return due;
}

Sequence OutstandingRequests::FirstOutstanding() {
  auto next = requests_.begin();
  if (next != requests_.end() && next->first < first_outstanding_) {
    next = requests_.lower_bound(first_outstanding_);
  }
  while (next != requests_.end() &&
         (next->second.is_queued || next->second.is_abandoned)) {
    ++next;
  }
  first_outstanding_ =
      next == requests_.end() ? Sequence(last_sequence_ + 1) : next->first;
  return first_outstanding_;
}

// --- Sending -----------------------------------------------------------------

OutstandingRequest* OutstandingRequests::OnReply(const ClientCore& core,
                                                 FastInstant now,
                                                 const Reply& reply) {
  OutstandingRequest* const request = Find(reply.sequence);
  if (request == nullptr || request->is_abandoned) return nullptr;
  window_.OnReply(now - request->last_sent, core.options);
  return request;
}

void OutstandingRequests::MarkQueued(ClientCore& core, FastInstant now,
                                     OutstandingRequest& request,
                                     std::optional<LockInfo> holder) {
  request.is_queued = true;
  request.holder.reset();
  if (holder.has_value()) request.holder.Make() = *std::move(holder);
  request.holder_seen = now;
  if (request.caller.is_past_wait) {
    request.caller.deadline = now + absl::Nanoseconds(1);
    core.TimeOutBy(request.caller.deadline);
  }
  request.next_send = NextPoll(core, now, request.caller.deadline);
  core.SendBy(request.next_send);
}

void OutstandingRequests::RetransmitAllAt(const ClientCore& core,
                                          FastInstant time) {
  for (auto& [sequence, request] : requests_) {
    if (!request.is_abandoned) request.next_send = time;
    request.backoff = core.FirstRetry();
  }
  window_.Reset(time, core.options);
}

// The polls of queued acquires get what the others leave of the window.
void OutstandingRequests::SendDue(ClientCore& core, FastInstant now) {
  window_.RefillIfDue(now, core.options);
  if (!core.session.is_usable()) return;
  window_.BeginPass();
  std::vector<OutstandingRequest*> polls;
  for (auto& [sequence, request] : requests_) {
    const FastInstant due = request.is_queued ? now + kPollBatching : now;
    if (request.next_send > due) {
      core.SendBy(request.next_send);
    } else if (request.is_queued) {
      polls.push_back(&request);
    } else {
      if (!window_.Take()) return core.SendBy(window_.next_refill());
      Send(core, now, request);
    }
  }
  for (OutstandingRequest* const poll : polls) {
    if (!window_.Take()) return core.SendBy(window_.next_refill());
    Send(core, now, *poll);
  }
}

void OutstandingRequests::Send(ClientCore& core, FastInstant now,
                               OutstandingRequest& request) {
  if (!request.was_sent()) request.first_sent = now;
  request.last_sent = now;
  request.next_send = request.is_queued
                          ? NextPoll(core, now, request.caller.deadline)
                          : now + request.backoff;
  request.backoff =
      std::min(request.backoff + request.backoff, core.options.retry_max);
  core.SendBy(request.next_send);
  std::visit(
      [&](auto& command) {
        if constexpr (requires {
                        command.sequence = command.first_outstanding;
                      }) {
          command.session = core.session.id();
          command.sequence = request.sequence;
          command.first_outstanding = FirstOutstanding();
        }
      },
      request.command);
  core.output.commands.push_back(request.command);
}

void OutstandingRequests::CheckInvariants() const {
  size_t acquires = 0;
  for (const auto& [sequence, request] : requests_) {
    CHECK(sequence >= first_outstanding_ || request.is_queued ||
          request.is_abandoned);
    if (request.is_abandoned) {
      CHECK(!request.caller.is_waiting());
      CHECK(request.caller.deadline == FastInstant::Never());
      CHECK(request.next_send == FastInstant::Never());
    } else if (request.confirms != nullptr ||
               std::holds_alternative<Acquire>(request.command)) {
      const Sequence* const indexed = acquires_.Find(request.caller.request);
      CHECK(indexed != nullptr && *indexed == sequence);
      ++acquires;
    }
  }
  CHECK(acquires == acquires_.size());
}

}  // namespace cachalot
