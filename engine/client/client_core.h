#ifndef ENGINE_CLIENT_CLIENT_CORE_H_
#define ENGINE_CLIENT_CLIENT_CORE_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/client/client_session.h"
#include "engine/types/action.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "engine/wire/message.h"

namespace cachalot {

// The results of a step, each list in order.
struct ClientOutput {
  std::vector<LockCommand> commands;  // to the leader
  std::vector<Read> reads;            // to the leader
  std::vector<AnswerRequest> answers;
  std::vector<NotifyHolder> notices;

  bool empty() const {
    return commands.empty() && reads.empty() && answers.empty() &&
           notices.empty();
  }
  // Keeps the memory for the next step.
  void Clear() {
    commands.clear();
    reads.clear();
    answers.clear();
    notices.clear();
  }
};

// What all parts of a Client share.
struct ClientCore {
  bool has_leader() const { return !leader.IsNone(); }
  void SendBy(FastInstant time) { next_send = std::min(next_send, time); }
  void TimeOutBy(FastInstant time) {
    next_timeout = std::min(next_timeout, time);
  }

  // The time until the first retransmission of a request.
  absl::Duration FirstRetry() const;
  void NoteRoundTrip(absl::Duration sample);

  // The caller may fill in the other fields of the answer.
  Answer& Respond(RequestId request, Outcome outcome, std::string text = {});
  // For a request that is open when the member leaves, or comes later.
  void RespondLeaving(RequestId request, bool may_take_effect);

  LeaseOptions options;
  Observer* observer;  // not owned; may be null
  ClientSession session;
  NodeId leader;              // nothing is sent without one
  absl::Duration round_trip;  // an exponentially weighted moving average
  // Lower bounds of when a request or a read is next sent, and next times out.
  FastInstant next_send = FastInstant::Never();
  FastInstant next_timeout = FastInstant::Never();
  ClientOutput output;
};

}  // namespace cachalot

#endif  // ENGINE_CLIENT_CLIENT_CORE_H_
