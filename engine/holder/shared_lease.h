#ifndef ENGINE_HOLDER_SHARED_LEASE_H_
#define ENGINE_HOLDER_SHARED_LEASE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/shared_lease.h"

namespace cachalot {

// What a holder has yet to tell the cluster of one shared lease. Each change is
// repeated until a renewal that has carried it is answered.
class Attachments {
 public:
  Attachments() = default;
  // How many of each a renewal lists at most.
  Attachments(size_t attach_max, size_t detach_max)
      : attach_max_(attach_max), detach_max_(detach_max) {}

  // The lock is renewed alone until a renewal lists it.
  void Offer(FencingToken token) { offered_.insert(token); }
  void Retract(FencingToken token) { offered_.erase(token); }
  // For a lock that a renewal has listed.
  void Detach(FencingToken token);

  // The next renewal. It replaces one that is unanswered, and lists the offered
  // locks that `accept` takes, as far as it has room.
  SharedRenewal Send(absl::FunctionRef<bool(FencingToken)> accept);
  uint64_t last_sent() const { return number_; }
  // That renewal is answered. Returns the locks that it has listed to attach,
  // unless they were detached meanwhile.
  std::vector<FencingToken> Confirm();

  // Whether the next renewal should not wait until it is due.
  bool is_full() const {
    return offered_.size() >= attach_max_ || detach_.size() >= detach_max_;
  }

 private:
  using Tokens = absl::btree_set<FencingToken>;

  size_t attach_max_ = SharedRenewal::kAttachMax;
  size_t detach_max_ = SharedRenewal::kDetachMax;
  uint64_t number_ = 0;
  Tokens offered_;
  Tokens detach_;
  Tokens attach_sent_;
  Tokens detach_sent_;
};

// The locks of a holder that have the same ttl and scope (README.md, H8).
struct HeldSharedLease {
  absl::Duration ttl;
  std::string scope;
  absl::btree_set<FencingToken> locks;  // never empty
  FencingToken anchor;                  // none: all locks are candidates
  RequestId opening;                    // the last acquire of an anchor
  FastInstant open_after;
  // A quarter of a promise after the last renewal that all locks were told of.
  FastInstant due;
  Attachments attachments;
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_SHARED_LEASE_H_
