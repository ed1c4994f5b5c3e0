#ifndef ENGINE_HOLDER_SHARED_LEASE_H_
#define ENGINE_HOLDER_SHARED_LEASE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/shared_lease.h"

namespace cachalot {

// What a holder has yet to tell the cluster of one shared lease. Each change is
// repeated until a renewal that has carried it is answered.
class Attachments {
 public:
  void Attach(FencingToken token) { attach_.insert(token); }
  void Detach(FencingToken token);

  // The next renewal. It replaces one that is unanswered.
  SharedRenewal Send();
  uint64_t last_sent() const { return number_; }
  // That renewal is answered. Returns the locks that it has attached, unless
  // they were detached meanwhile.
  std::vector<FencingToken> Confirm(bool is_renewed);

  // Whether the next renewal should not wait until it is due.
  bool is_urgent() const {
    return !attach_.empty() || detach_.size() >= SharedRenewal::kDetachMax;
  }

 private:
  using Tokens = absl::btree_set<FencingToken>;

  uint64_t number_ = 0;
  Tokens attach_;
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
  Attachments attachments;
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_SHARED_LEASE_H_
