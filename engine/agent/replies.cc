#include "engine/agent/replies.h"

#include "absl/strings/str_cat.h"
#include "engine/base/in_place.h"

namespace cachalot {

namespace {

// "revoked (it hangs)".
std::string LossInWords(LossReason reason, absl::string_view text) {
  std::string words = LossReasonName(reason);
  if (!text.empty()) absl::StrAppend(&words, " (", text, ")");
  return words;
}

}  // namespace

void ReplyQueue::Send(const ReplyTo& to, AgentReply&& reply) {
  if (to.connection == ConnectionId()) return;
  if (to.connection == kEmbedder) return Send(to, std::move(reply.answer));
  if (to.batch != 0) {
    const auto batch = batches_.find(to.batch);
    LeaseReport& report = batch->second.reports[to.place];
    const FencingToken token = report.token;
    report = ToLeaseReport(std::move(reply));
    report.token = token;
    if (--batch->second.missing > 0) return;
    ready_.push_back({to.connection,
                      {.id = to.id,
                       .answer = {.outcome = Outcome::kOk},
                       .leases = std::move(batch->second.reports)}});
    batches_.erase(batch);
    return;
  }
  reply.id = to.id;
  ready_.push_back({to.connection, std::move(reply)});
}

void ReplyQueue::Send(const ReplyTo& to, Answer&& answer) {
  if (to.connection == ConnectionId() || to.batch != 0) {
    return Send(to, AgentReply{.answer = std::move(answer)});
  }
  if (to.connection == kEmbedder) {
    for_embedder_.emplace_back(
        std::in_place_type<AnswerRequest>, InPlace([&] {
          return AnswerRequest{RequestId(to.id), std::move(answer)};
        }));
    return;
  }
  ready_.emplace_back(InPlace([&] {
    return SendReply{to.connection, {.id = to.id, .answer = std::move(answer)}};
  }));
}

void ReplyQueue::Refuse(const ReplyTo& to, Outcome outcome, std::string text) {
  Send(to, Answer{.outcome = outcome, .text = std::move(text)});
}

uint64_t ReplyQueue::BeginBatch(const std::vector<LeaseRequest>& leases) {
  Batch& batch = batches_[++last_batch_];
  batch.missing = leases.size();
  batch.reports.reserve(leases.size());
  for (const LeaseRequest& lease : leases) {
    batch.reports.push_back({.token = lease.token});
  }
  return last_batch_;
}

AgentReply LockNotHeld(LossReason reason, absl::string_view text) {
  return {.answer = {.outcome = Outcome::kNotHeld,
                     .text = reason == LossReason::kNone
                                 ? "not held, or not acquired through this "
                                   "agent"
                                 : absl::StrCat("the lock is lost: ",
                                                LossInWords(reason, text))},
          .loss = reason,
          .loss_text = absl::StrCat(text)};
}

AgentReply LockNotHere() {
  return {
      .answer = {
          .outcome = Outcome::kUnavailable,
          .text = "this agent does not have the lock; renew it here first"}};
}

AgentReply LockRevoked(const Custody& custody, Outcome outcome) {
  std::string words;
  if (custody.revocation == LossReason::kLeft) {
    words = "the agent is leaving the cluster";
  } else if (custody.revocation == LossReason::kKicked) {
    words = "the agent was kicked out of the cluster";
  } else {
    words =
        absl::StrCat("the lock must be released: ",
                     LossInWords(custody.revocation, custody.revocation_text));
  }
  return {.answer = {.outcome = outcome, .text = std::move(words)},
          .loss = custody.revocation,
          .loss_text = custody.revocation_text};
}

LeaseReport ToLeaseReport(AgentReply&& reply) {
  return {.token = reply.answer.token,
          .outcome = reply.answer.outcome,
          .text = std::move(reply.answer.text),
          .belief = reply.belief,
          .loss = reply.loss,
          .loss_text = std::move(reply.loss_text)};
}

AgentReply ToAgentReply(LeaseReport&& report) {
  return {.answer = {.outcome = report.outcome,
                     .token = report.token,
                     .text = std::move(report.text)},
          .belief = report.belief,
          .loss = report.loss,
          .loss_text = std::move(report.loss_text)};
}

}  // namespace cachalot
