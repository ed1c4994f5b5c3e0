#ifndef ENGINE_HOLDER_LEASE_SHARING_H_
#define ENGINE_HOLDER_LEASE_SHARING_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/agent/protocol.h"
#include "engine/base/recycling_map.h"
#include "engine/holder/lease.h"
#include "engine/holder/pending_requests.h"
#include "engine/holder/shared_lease.h"

namespace cachalot {

struct SharingOptions {
  // So many locks with the same routine renewals get a shared lease.
  size_t share_from = 16;
  // The lists of a shared renewal. Less only in simulations.
  size_t attach_max = SharedRenewal::kAttachMax;
  size_t detach_max = SharedRenewal::kDetachMax;
};

// The shared leases of a holder: which locks each renews, and when a lock is
// renewed alone instead (README.md, H8). A copyable value.
class LeaseSharing {
 public:
  using Sent = PendingRequests::Sent;

  // What it needs of its holder, which has the locks and the anchors.
  class Holder {
   public:
    // Null if there is none.
    virtual Lease* FindLease(FencingToken token) = 0;
    // The scope that the agent in use has for `key`, or null.
    virtual const std::string* FindScope(absl::string_view key) const = 0;
    virtual bool IsOpen(RequestId call) const = 0;
    // Returns the call, and when to try again unless it succeeds.
    virtual std::pair<RequestId, FastInstant> AcquireAnchor(
        FastInstant now, absl::Duration ttl, const std::string& scope) = 0;
    // The agent is asked about the lock by then.
    virtual void AskAt(Lease& lease, FastInstant at) = 0;

    // Each of these may end the lease.

    // Compares the lease with `now`, tells the application, and sets its timer.
    virtual void Review(FastInstant now, Lease& lease) = 0;
    virtual void Extend(FastInstant now, Lease& lease, const Sent& sent,
                        absl::Duration promise) = 0;
    // Tells the application to stop.
    virtual void Stop(FastInstant now, Lease& lease, const AgentReply& why,
                      bool is_gone) = 0;
    // Ends its validity, tells the application, and releases it.
    virtual void GiveUp(FastInstant now, Lease& lease, LossReason reason) = 0;

   protected:
    ~Holder() = default;
  };

  explicit LeaseSharing(const SharingOptions& options) : options_(options) {}

  // Takes in a routine renewal. False if it must be sent.
  bool Share(Holder& holder, FastInstant now, Lease& lease, absl::Duration ttl);
  // After a renewal of the lock alone.
  void Offer(Holder& holder, FastInstant now, const Lease& lease);
  void OnAnchorGranted(FastInstant now, Lease& anchor);

  // These three end no lease.

  // Of a lock or an anchor.
  void Unshare(Holder& holder, FastInstant now, Lease& lease);
  // The lock leaves its lease, and returns after its next renewal.
  void RenewAlone(Holder& holder, FastInstant now, Lease& lease);
  // The lock must stop, so its lease renews it no more.
  void OnStopping(const Lease& lease);

  // The anchor's next renewal; nothing if it needs none.
  std::optional<GrantRequest> Ask(Holder& holder, FastInstant now,
                                  Lease& anchor);
  bool Awaits(const Lease& anchor, const Sent& sent) const;
  // A successful renewal. REQUIRES: Awaits(), and the anchor is valid.
  void OnRenewed(Holder& holder, FastInstant now, Lease& anchor,
                 const Sent& sent, AgentReply&& reply);
  void StopAnchor(Holder& holder, FastInstant now, Lease& anchor,
                  const AgentReply& why, bool is_gone);
  // The anchors without locks, which the holder must release.
  std::vector<FencingToken> TakeSpareAnchors() {
    return std::exchange(spare_anchors_, {});
  }

  void CheckInvariants(const RecyclingMap<FencingToken, Lease>& leases) const;

 private:
  // Returns the reports of the locks that are revoked.
  std::vector<LeaseReport> TakeMissing(Holder& holder, FastInstant now,
                                       const Lease& anchor,
                                       std::vector<LeaseReport>&& missing);

  SharingOptions options_;
  std::map<uint32_t, HeldSharedLease> shared_;  // by Lease::shared
  // By ttl and scope: the one that takes further locks.
  std::map<std::pair<absl::Duration, std::string>, uint32_t> shared_numbers_;
  uint32_t last_shared_ = 0;
  std::vector<FencingToken> spare_anchors_;
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_LEASE_SHARING_H_
