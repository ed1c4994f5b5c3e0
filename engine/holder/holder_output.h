#ifndef ENGINE_HOLDER_HOLDER_OUTPUT_H_
#define ENGINE_HOLDER_HOLDER_OUTPUT_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/base/strong_id.h"
#include "engine/types/action.h"
#include "engine/types/instant.h"

namespace cachalot {

// One connection to an agent. No number is used twice.
using LinkId = StrongId<struct LinkKind>;

// The driver reports OnConnected() or OnDisconnected() for it. If the entry
// names several addresses, each attempt uses the next one.
struct OpenLink {
  LinkId link;
  size_t agent = 0;  // in the list
};

struct SendRequest {
  LinkId link;
  ClientRequest request;
};

// What the application is told of a lock. kSuspect with a reason: it must stop
// and release the lock, which nobody else gets before that or before the end of
// its validity.
struct LeaseNotice {
  NotifyHolder change;  // `lease_end` is the end of its validity
  absl::Duration span;  // the longest promise so far
  // For people: the reason, or why an agent has denied the last renewal.
  std::string words;
  // With a reason:
  bool is_gone = false;  // the cluster may no longer have the grant
  // The agent may have gone after this, so the release should precede it.
  FastInstant stop_by = FastInstant::Never();
};

// What the driver of a LeaseHolder must do, in the order of these lists. To be
// moved from, and cleared.
struct HolderOutput {
  std::vector<AnswerRequest> answers;
  std::vector<LeaseNotice> notices;
  std::vector<SendRequest> sends;
  std::vector<LinkId> closes;   // the driver reports nothing more of these
  std::vector<OpenLink> opens;  // none of them is among `closes`
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_HOLDER_OUTPUT_H_
