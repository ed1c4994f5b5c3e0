#include "engine/agent/replies.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace cachalot {

namespace {

// "revoked (it hangs)".
std::string LossInWords(LossReason reason, absl::string_view text) {
  std::string words = LossReasonName(reason);
  if (!text.empty()) absl::StrAppend(&words, " (", text, ")");
  return words;
}

}  // namespace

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

Answer TokenNotHeld() {
  return {.outcome = Outcome::kNotHeld,
          .text = "the lock is not held under this token"};
}

std::optional<AgentReply> RefuseUnlessPortable(const Answer& read) {
  if (read.outcome != Outcome::kOk) return AgentReply{.answer = read};
  if (read.locks.empty()) return AgentReply{.answer = TokenNotHeld()};
  if (read.locks.front().portable_ttl == absl::ZeroDuration())
    return LockNotHeld();
  return std::nullopt;
}

Answer MemberIsLeaving() {
  return {.outcome = Outcome::kLeaving,
          .text = "this member is leaving the cluster"};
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
