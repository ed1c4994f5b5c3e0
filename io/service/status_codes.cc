#include "io/service/status_codes.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace cachalot {
namespace {

std::string HolderText(const Answer& answer) {
  if (!answer.holder.has_value()) return "held by another client";
  const LockInfo& holder = *answer.holder;
  return absl::StrCat(
      "held by ", holder.holder_name, holder.owner.empty() ? "" : " for ",
      holder.owner, " with token ", holder.token.ToString(), ", lease ",
      absl::FormatDuration(holder.lease_remaining), ", session ",
      absl::FormatDuration(holder.session_remaining));
}

std::string Explain(const Answer& answer, const char* text) {
  return answer.text.empty() ? text : absl::StrCat(text, ": ", answer.text);
}

}  // namespace

absl::Status ToStatus(const Answer& answer) {
  switch (answer.outcome) {
    case Outcome::kOk:
      return absl::OkStatus();
    case Outcome::kHeld:
      if (answer.text.empty()) {
        return absl::AlreadyExistsError(HolderText(answer));
      }
      return absl::AlreadyExistsError(absl::StrCat(
          answer.text,
          answer.holder.has_value() ? ": " + HolderText(answer) : ""));
    case Outcome::kTimedOut:
      return absl::DeadlineExceededError(
          Explain(answer, "the wait timed out; the lock is not held")
              .append(answer.holder.has_value() ? "; " + HolderText(answer)
                                                : ""));
    case Outcome::kNotHeld:
      return absl::FailedPreconditionError(
          Explain(answer, "the lock is not held, or no longer held"));
    case Outcome::kWithdrawn:
      return absl::CancelledError(Explain(answer, "withdrawn"));
    case Outcome::kInvalid:
      return absl::InvalidArgumentError(Explain(answer, "invalid request"));
    case Outcome::kBusy:
      return absl::ResourceExhaustedError(
          answer.text.empty() ? "a limit was reached; retry later"
                              : answer.text);
    case Outcome::kUnavailable:
      return absl::UnavailableError(
          answer.text.empty() ? "no leader was reached in time" : answer.text);
    case Outcome::kLeaving:
      return absl::FailedPreconditionError(
          answer.text.empty() ? "this node has left, or is leaving"
                              : answer.text);
    case Outcome::kUnknown:
      return absl::UnknownError(Explain(
          answer, "no answer in time: the request may have taken effect"));
    case Outcome::kRefused:
      return absl::FailedPreconditionError(answer.text);
    case Outcome::kDeadlock:
      return absl::AbortedError(
          absl::StrCat("waiting would deadlock: ", answer.text));
  }
  return absl::InternalError("unknown outcome");
}

bool IsRefused(const absl::Status& status) {
  return !status.ok() && !IsUnknown(status);
}

}  // namespace cachalot
