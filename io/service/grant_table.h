#ifndef IO_SERVICE_GRANT_TABLE_H_
#define IO_SERVICE_GRANT_TABLE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/base/chunked_map.h"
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

// The handles of one process's grants, by token, and by key and owner. One
// thread.
class GrantTable {
 public:
  // The grant ends with the present session at the latest.
  // REQUIRES: no grant has its token.
  std::shared_ptr<Grant> Add(Grant::Identity&& identity, FastInstant lease_end,
                             ChangeCallback on_change);
  // REQUIRES: the caller shares ownership of `grant`.
  void DropGrant(const Grant& grant);
  auto TakeAll() {
    unindexed_.clear();
    by_key_.clear();
    return grants_.TakeAll();
  }
  void OnSession(const AnnounceSession& session);

  // Null if there is none.
  std::shared_ptr<Grant> Find(FencingToken token) const {
    const std::shared_ptr<Grant>* const found = grants_.Find(token);
    return found == nullptr ? nullptr : *found;
  }
  // Errors: those of LockService::Find().
  absl::StatusOr<FencingToken> FindByOwner(const HeldClaim& claim);
  // The keys of the grants that `matches`, except those that are released.
  std::vector<std::string> ListKeys(
      absl::FunctionRef<bool(const Grant&)> matches) const;
  const auto& all() const { return grants_; }

 private:
  void IndexByKey();

  ChunkedMap<FencingToken, std::shared_ptr<Grant>> grants_;
  // The latest grants, which are not in `by_key_` yet. Most are released by
  // their token before anybody looks for an owner.
  ChunkedMap<FencingToken, std::monostate> unindexed_;
  // By the checksum of the key.
  absl::btree_set<std::pair<uint64_t, FencingToken>> by_key_;
  // What the grants of this session read. Those of an earlier one keep theirs,
  // so that it never moves again.
  SessionId session_;
  std::shared_ptr<Grant::SessionEnd> session_end_ =
      std::make_shared<Grant::SessionEnd>(0);
};

}  // namespace cachalot

#endif  // IO_SERVICE_GRANT_TABLE_H_
