#ifndef ENGINE_HOLDER_LEASE_H_
#define ENGINE_HOLDER_LEASE_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/protocol.h"
#include "engine/base/boxed.h"
#include "engine/holder/holder_output.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// One lock as its holder knows it: until when it is valid, what the application
// was told, and what to ask the agent next.
struct Lease {
  // Until an agent is asked again after a failure.
  static constexpr absl::Duration kAskPause = absl::Milliseconds(50);

  // It only changes to a later one.
  enum class State : uint8_t {
    // Too little of the lease is known to be left. The application gets
    // `answer` when an agent has confirmed the grant.
    kUnconfirmed,
    // The application may use the lock until `valid_until`.
    kHeld,
    // It must also release the lock, if possible by `stop_by`.
    kStopping,
    // The same, and the cluster may no longer have the grant, so no agent is
    // asked about it.
    kGone,
  };
  // What it has to do with the SharedLease `shared`.
  enum class Sharing : uint8_t {
    kNone,
    kCandidate,  // it is still renewed alone
    kAttaching,  // a shared renewal that is unanswered lists it
    kAttached,
    kAnchor,  // the application does not know of it
  };

  State state = State::kUnconfirmed;
  Sharing sharing = Sharing::kNone;
  uint32_t shared = 0;
  RequestId request;  // of its acquire
  std::string key;
  FencingToken token;
  bool is_portable = false;
  bool orders_writes = false;  // AgentReply::orders_writes
  Boxed<Answer> answer;        // to its acquire

  absl::Duration ttl;
  FastInstant lease_end;  // that its holder has asked for
  FastInstant valid_until;
  absl::Duration span;  // the longest promise
  Belief belief = Belief::kHeld;

  // From kStopping on: why the application must stop. See LeaseNotice.
  LossReason reason = LossReason::kNone;
  std::string text;
  std::string words;

  FastInstant stop_by = FastInstant::Never();

  bool must_renew = false;  // the present agent may not have it
  bool is_asking = false;   // a renewal or check is open, or waits for its turn
  FastInstant ask_at = FastInstant::Never();
  // Calls that need the agent to have it. Some may have ended.
  std::vector<RequestId> users;
  RequestId last_write;                    // that was sent
  FastInstant due = FastInstant::Never();  // its timer

  bool is_handed_out() const { return state != State::kUnconfirmed; }
  bool is_anchor() const { return sharing == Sharing::kAnchor; }
  // No agent is asked about it alone.
  bool is_shared() const {
    return sharing == Sharing::kAttaching || sharing == Sharing::kAttached;
  }
  bool must_stop() const { return state >= State::kStopping; }
  // From when on the application should start nothing new.
  FastInstant suspect_from() const {
    return valid_until -
           absl::Nanoseconds(absl::ToInt64Nanoseconds(std::min(ttl, span)) / 3);
  }
  LeaseNotice Notice() const {
    return {.change = {.request = request,
                       .key = key,
                       .token = token,
                       .belief = belief,
                       .reason = reason,
                       .text = text,
                       .lease_end = valid_until},
            .span = span,
            .words = words,
            .is_gone = state == State::kGone,
            .stop_by = stop_by};
  }
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_LEASE_H_
