#include "io/service/service_log.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"

namespace cachalot {
namespace {

std::string KeyInWords(absl::string_view key, absl::string_view owner) {
  if (owner.empty()) return Escape(key);
  return absl::StrCat(Escape(key), " (owner ", Escape(owner), ")");
}

LogText DescribeGrant(absl::string_view doing, absl::string_view key,
                      absl::string_view owner, FencingToken token) {
  return {
      absl::StrCat(doing, KeyInWords(key, owner), ", token ", token.ToString()),
      {{"key", std::string(key)},
       {"owner", std::string(owner)},
       {"token", token.ToString()}}};
}

// Whether the grant has ended here by the will of its holder.
bool IsGivenUp(LossReason reason) {
  return reason == LossReason::kReleased || reason == LossReason::kWithdrawn ||
         reason == LossReason::kLeft || reason == LossReason::kMoved;
}

void AddReason(LogText& text, LossReason reason, absl::string_view words) {
  absl::StrAppend(&text.message, ": ", LossReasonName(reason));
  if (!words.empty()) absl::StrAppend(&text.message, " (", Escape(words), ")");
  text.fields.push_back({"reason", std::string(LossReasonName(reason))});
}

}  // namespace

void LogStarted(Logger* log, const AgentStatus& status,
                absl::string_view local_socket) {
  LogTo(log, LogEvent::kStarted, [&] {
    std::string message = absl::StrCat(Escape(status.name), " listens on ",
                                       status.address.ToString());
    if (!local_socket.empty()) {
      absl::StrAppend(&message, " and ", Escape(local_socket));
    }
    return LogText{std::move(message),
                   {{"name", status.name},
                    {"id", status.id.ToString()},
                    {"address", status.address.ToString()},
                    {"local_socket", std::string(local_socket)}}};
  });
}

void LogStanding(Logger* log, const Standing& standing) {
  LogTo(log, LogEvent::kStanding, [&] {
    return LogText{std::string(StandingInWords(standing)),
                   {{"joined", standing.joined},
                    {"has_leader", standing.has_leader},
                    {"has_session", standing.has_session}}};
  });
}

void LogLeaving(Logger* log, bool comes_back) {
  LogTo(log, LogEvent::kLeaving, [comes_back] {
    return LogText{comes_back ? "shutting down; the next process with this "
                                "data directory resumes as this member"
                              : "leaving",
                   {{"comes_back", comes_back}}};
  });
}

void LogLeft(Logger* log) {
  LogTo(log, LogEvent::kLeft, [] { return LogText{"left", {}}; });
}

void LogLeaveRefused(Logger* log, absl::string_view reason) {
  LogTo(log, LogEvent::kLeaveRefused,
        [&] { return WithReason("remains a member: ", reason); });
}

void LogStopping(Logger* log, bool has_vote, size_t locks) {
  LogTo(log, LogEvent::kStopping, [&] {
    std::string message = "stopping without leaving";
    if (has_vote) absl::StrAppend(&message, "; it remains a voter");
    if (locks > 0) {
      absl::StrAppend(&message, "; ", locks, locks == 1 ? " lock" : " locks",
                      " held until the leases expire");
    }
    return LogText{std::move(message),
                   {{"has_vote", has_vote}, {"locks", uint64_t{locks}}}};
  });
}

void LogWaiting(Logger* log, const AcquireRequest& request) {
  if (request.wait <= absl::ZeroDuration()) return;
  LogTo(log, LogEvent::kLockWaiting, [&] {
    return LogText{
        absl::StrCat("requested ", KeyInWords(request.key, request.owner),
                     ", waiting for at most ",
                     absl::FormatDuration(request.wait)),
        {{"key", request.key},
         {"owner", request.owner},
         {"wait_ms", absl::ToInt64Milliseconds(request.wait)}}};
  });
}

void LogAcquired(Logger* log, absl::string_view key, absl::string_view owner,
                 const Answer& answer) {
  if (answer.outcome == Outcome::kOk) {
    LogTo(log, LogEvent::kLockGranted,
          [&] { return DescribeGrant("granted ", key, owner, answer.token); });
    return;
  }
  LogTo(log, LogEvent::kLockRefused, [&] {
    const std::string holder =
        answer.holder.has_value() ? answer.holder->holder_name : "";
    std::string message = absl::StrCat("not granted ", KeyInWords(key, owner),
                                       ": ", OutcomeName(answer.outcome));
    if (!holder.empty()) {
      absl::StrAppend(&message, ", held by ", Escape(holder));
    }
    if (!answer.text.empty()) {
      absl::StrAppend(&message, ", ", Escape(answer.text));
    }
    return LogText{std::move(message),
                   {{"key", std::string(key)},
                    {"owner", std::string(owner)},
                    {"outcome", std::string(OutcomeName(answer.outcome))},
                    {"holder", holder}}};
  });
}

void LogRenewed(Logger* log, absl::string_view key, FencingToken token,
                absl::Duration ttl, const Answer& answer) {
  LogTo(log, LogEvent::kLockRenewed, [&] {
    const bool is_done = answer.outcome == Outcome::kOk;
    std::string message =
        absl::StrCat(is_done ? "renewed " : "not renewed ", Escape(key),
                     " for ", absl::FormatDuration(ttl));
    if (!is_done) {
      absl::StrAppend(&message, ": ", OutcomeName(answer.outcome));
    }
    return LogText{std::move(message),
                   {{"key", std::string(key)},
                    {"token", token.ToString()},
                    {"ttl_ms", absl::ToInt64Milliseconds(ttl)},
                    {"outcome", std::string(OutcomeName(answer.outcome))}}};
  });
}

void LogRevoked(Logger* log, absl::string_view key, absl::string_view by,
                absl::string_view reason, const Answer& answer) {
  if (answer.outcome != Outcome::kOk) return;
  LogTo(log, LogEvent::kLockRevoked, [&] {
    const LockInfo lock = answer.holder.value_or(LockInfo());
    LogText made = DescribeGrant("revoked ", key, lock.owner, lock.token);
    absl::StrAppend(&made.message, ", held at ", Escape(lock.holder_name),
                    ", by order of ", Escape(by), ": ", Escape(reason));
    made.fields.push_back({"holder", lock.holder_name});
    made.fields.push_back({"by", std::string(by)});
    made.fields.push_back({"reason", std::string(reason)});
    return made;
  });
}

std::string NameAdminRequest(const Request& request) {
  if (const auto* raise = std::get_if<RaiseTokensRequest>(&request))
    return "raise-tokens " + raise->floor.ToString();
  if (std::holds_alternative<EndQuarantineRequest>(request))
    return "end-quarantine";
  if (std::holds_alternative<FinalizeUpgradeRequest>(request))
    return "upgrade finalize";
  return "";
}

void LogAdminRequest(Logger* log, const std::string& request,
                     const std::string& by, const Answer& answer) {
  LogTo(log, LogEvent::kAdminRequest, [&] {
    const std::string outcome(OutcomeName(answer.outcome));
    return LogText{
        absl::StrCat(request, ", requested by ", Escape(by), ": ", outcome),
        {{"request", request}, {"by", by}, {"outcome", outcome}}};
  });
}

void LogBelief(Logger* log, absl::string_view key, absl::string_view owner,
               FencingToken token, Belief belief, LossReason reason,
               absl::string_view words) {
  const auto text = [&](absl::string_view doing) {
    return DescribeGrant(doing, key, owner, token);
  };
  switch (belief) {
    case Belief::kHeld:
      LogTo(log, LogEvent::kLockCertain,
            [&] { return text("confirmed the lease of "); });
      return;
    case Belief::kSuspect:
      LogTo(log, LogEvent::kLockSuspect, [&] {
        if (reason == LossReason::kNone) {
          LogText made = text("may soon lose ");
          made.fields.push_back(
              {"reason", std::string(LossReasonName(reason))});
          return made;
        }
        LogText made = text("must release ");
        AddReason(made, reason, words);
        return made;
      });
      return;
    case Belief::kLost:
      if (!IsGivenUp(reason))
        return LogLoss(log, key, owner, token, reason, words);
      LogTo(log, LogEvent::kLockReleased, [&] {
        LogText made = text("gave up ");
        AddReason(made, reason, words);
        return made;
      });
      return;
  }
}

void LogLoss(Logger* log, absl::string_view key, absl::string_view owner,
             FencingToken token, LossReason reason, absl::string_view words) {
  LogTo(log, LogEvent::kLockLost, [&] {
    LogText made = DescribeGrant("lost ", key, owner, token);
    AddReason(made, reason, words);
    return made;
  });
}

}  // namespace cachalot
