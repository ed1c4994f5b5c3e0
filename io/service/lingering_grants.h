#ifndef IO_SERVICE_LINGERING_GRANTS_H_
#define IO_SERVICE_LINGERING_GRANTS_H_

#include <optional>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"

namespace cachalot {

// The grants whose holders were told that they are lost, but may still count on
// the validity that they had read before. One thread.
class LingeringGrants {
 public:
  // `use`: the token that the holder of a cached grant has; else none.
  void Add(RequestId grant, FencingToken token, FencingToken use,
           FastInstant until) {
    grants_[grant] = {until, use};
    ends_.emplace(until, grant);
    if (!use.IsNone()) uses_[use] = token;
  }
  // False if it does not linger.
  bool Remove(RequestId grant) {
    const auto found = grants_.find(grant);
    if (found == grants_.end()) return false;
    ends_.erase({found->second.first, grant});
    uses_.erase(found->second.second);
    grants_.erase(found);
    return true;
  }
  // The token of the grant that `token` is a use of; else `token`.
  FencingToken Resolve(FencingToken token) const {
    const auto found = uses_.find(token);
    return found == uses_.end() ? token : found->second;
  }
  std::optional<RequestId> FindDue(FastInstant now) const {
    if (NextDeadline() > now) return std::nullopt;
    return ends_.begin()->second;
  }
  FastInstant NextDeadline() const {
    return ends_.empty() ? FastInstant::Never() : ends_.begin()->first;
  }
  bool empty() const { return grants_.empty(); }

 private:
  absl::btree_map<RequestId, std::pair<FastInstant, FencingToken>> grants_;
  absl::btree_set<std::pair<FastInstant, RequestId>> ends_;
  absl::btree_map<FencingToken, FencingToken> uses_;
};

}  // namespace cachalot

#endif  // IO_SERVICE_LINGERING_GRANTS_H_
