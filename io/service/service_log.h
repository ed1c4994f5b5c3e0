#ifndef IO_SERVICE_SERVICE_LOG_H_
#define IO_SERVICE_SERVICE_LOG_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/telemetry/agent_status.h"
#include "io/telemetry/log.h"

namespace cachalot {

// What a LockService writes to the log about itself and its locks. `log` may be
// null.

void LogStarted(Logger* log, const AgentStatus& status,
                absl::string_view local_socket);
void LogStanding(Logger* log, const Standing& standing);
void LogLeaving(Logger* log, bool comes_back);
void LogLeft(Logger* log);
void LogLeaveRefused(Logger* log, absl::string_view reason);
// It ends without leaving.
void LogStopping(Logger* log, bool has_vote, size_t locks);

void LogWaiting(Logger* log, const AcquireRequest& request);
// The answer to an AcquireRequest: granted, or refused and why.
void LogAcquired(Logger* log, absl::string_view key, absl::string_view owner,
                 const Answer& answer);
void LogRenewed(Logger* log, absl::string_view key, FencingToken token,
                absl::Duration ttl, const Answer& answer);
// If `answer` says that the revocation that `by` has ordered took effect.
void LogRevoked(Logger* log, absl::string_view key, absl::string_view by,
                absl::string_view reason, const Answer& answer);
// `reason` is kNone unless `belief` is kLost; `words` are those of whoever took
// the lock, or empty.
void LogBelief(Logger* log, absl::string_view key, absl::string_view owner,
               FencingToken token, Belief belief, LossReason reason,
               absl::string_view words = {});

// The command of a request that changes the cluster for good; otherwise empty.
std::string NameAdminRequest(const Request& request);
void LogAdminRequest(Logger* log, const std::string& request,
                     const std::string& by, const Answer& answer);
void LogLoss(Logger* log, absl::string_view key, absl::string_view owner,
             FencingToken token, LossReason reason, absl::string_view words);

}  // namespace cachalot

#endif  // IO_SERVICE_SERVICE_LOG_H_
