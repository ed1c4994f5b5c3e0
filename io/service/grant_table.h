#ifndef IO_SERVICE_GRANT_TABLE_H_
#define IO_SERVICE_GRANT_TABLE_H_

#include <array>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/container/btree_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/chunked_map.h"
#include "engine/base/sharded_map.h"
#include "engine/types/action.h"
#include "io/service/grant.h"

namespace cachalot {

// Proof that a caller may renew or release a lock: the token of the grant, or
// the owner under which the lock was taken. An empty owner
// proves nothing.
struct HeldClaim {
  std::string key;
  std::string owner;
  FencingToken token;  // none: `owner` decides
};

// The grants of one process, by request, key and owner. One thread.
class GrantTable {
 public:
  // The grant ends with the present session at the latest.
  std::shared_ptr<Grant> Add(Grant::Identity&& identity, FastInstant lease_end,
                             ChangeCallback on_change);
  // Also calls UncountOwner(). REQUIRES: the caller shares ownership of
  // `grant`.
  void DropGrant(const Grant& grant);
  auto TakeAll() {
    unindexed_.clear();
    grants_by_key_.TakeAll();
    return grants_.TakeAll();
  }
  void OnSession(const AnnounceSession& session);

  // Null if there is none.
  std::shared_ptr<Grant> Find(RequestId request) const {
    const std::shared_ptr<Grant>* const found = grants_.Find(request);
    return found == nullptr ? nullptr : *found;
  }
  // The grant of `key` that `token` names, or null. Valid until it is dropped.
  Grant* FindGrant(absl::string_view key, FencingToken token) const;
  // Errors: those of LockService::Find().
  absl::StatusOr<FencingToken> FindByOwner(const HeldClaim& claim);
  size_t size() const { return grants_.size(); }
  std::vector<std::shared_ptr<Grant>> List() const;

  // A lock counts for its owner from when it is requested.
  void CountOwner(const std::string& owner);
  void UncountOwner(const std::string& owner);
  size_t CountOf(const std::string& owner) const {
    if (owner.empty()) return locks_without_owner_;
    const size_t* const held = locks_of_owners_.Find(owner);
    return held == nullptr ? 0 : *held;
  }

 private:
  void IndexByKey();

  ChunkedMap<RequestId, std::shared_ptr<Grant>> grants_;
  // The latest grants, which are not in `grants_by_key_` yet. Most are released
  // by their token before anybody looks for an owner.
  ChunkedMap<FencingToken, Grant*> unindexed_;
  // By token: of one key several may be held (engine/types/demand.h).
  using GrantsOfKey = absl::InlinedVector<Grant*, 1>;
  ShardedMap<std::string, GrantsOfKey> grants_by_key_;
  // How many each owner holds or asks for.
  ShardedMap<std::string, size_t> locks_of_owners_;
  size_t locks_without_owner_ = 0;
  // What the grants of this session read. Those of an earlier one keep theirs,
  // so that it never moves again.
  SessionId session_;
  std::shared_ptr<Grant::SessionEnd> session_end_ =
      std::make_shared<Grant::SessionEnd>(0);
};

}  // namespace cachalot

#endif  // IO_SERVICE_GRANT_TABLE_H_
