#ifndef ENGINE_HOLDER_PENDING_REQUESTS_H_
#define ENGINE_HOLDER_PENDING_REQUESTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/agent/protocol.h"
#include "engine/base/chunked_map.h"
#include "engine/holder/agent_chooser.h"
#include "engine/holder/holder_output.h"

namespace cachalot {

// The requests of a holder that no agent has answered yet. It gathers the
// renewals and checks of a turn into batches.
class PendingRequests {
 public:
  enum class Purpose : uint8_t {
    kCall,      // `number` is that of a request of the application
    kUpkeep,    // a renewal or check of the grant `token`
    kListener,  // waits for notices
  };

  struct Sent {
    enum class Kind : uint8_t { kAcquire, kRenewal, kSharedRenewal, kOther };

    Purpose purpose = Purpose::kCall;
    RequestId number;
    FencingToken token;
    FastInstant at;  // before it was sent
    LinkId link;
    Kind kind = Kind::kOther;
    absl::Duration ttl;
    std::string key;        // of an acquire
    uint64_t renewal = 0;   // SharedRenewal::number
    size_t renewing = 0;    // the locks that a renewal lists
    uint64_t acquires = 0;  // sent so far, with this request
  };

  // Fills in `sent`. Returns the id of the request.
  uint64_t Send(const AgentChooser::Link& link, ClientRequest&& request,
                Sent&& sent, HolderOutput& out);
  // For a request whose reply does not matter.
  void SendOnly(LinkId link, ClientRequest&& request, HolderOutput& out);
  // Sends the batch that has been gathered.
  void Flush(HolderOutput& out);

  // Nothing if no reply with this id is awaited.
  std::optional<Sent> Take(uint64_t id);
  // The ids of the requests in a batch; empty if `id` names none.
  std::vector<uint64_t> TakeBatch(uint64_t id);
  // The agent has answered a greeting.
  void OnGreeting() { acquires_passed_ = acquires_sent_; }
  // No reply will come on this link.
  void Forget(LinkId link);

  size_t count(Purpose purpose) const {
    return counts_[static_cast<size_t>(purpose)];
  }
  // The number of locks that the renewals list, alone or as attachments.
  size_t renewing() const { return renewing_; }
  // The number of acquires after the last request that was answered. An earlier
  // one that has no answer waits for its lock, and delays no other request.
  size_t acquires_ahead() const { return acquires_sent_ - acquires_passed_; }

 private:
  struct Batch {
    LinkId link;
    std::vector<uint64_t> ids;
  };

  // Adds a renewal or a check to the batch.
  void Gather(LinkId link, ClientRequest& request, const GrantTerms& terms,
              HolderOutput& out);

  uint64_t last_id_ = AgentChooser::kGreetingId;
  ChunkedMap<uint64_t, Sent> sent_;
  size_t counts_[3] = {};
  size_t renewing_ = 0;
  uint64_t acquires_sent_ = 0;
  uint64_t acquires_passed_ = 0;
  std::map<uint64_t, Batch> batches_;
  Batch gathered_;
  ClientRequest gathered_request_;
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_PENDING_REQUESTS_H_
