#include "io/service/grant_table.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/checksum.h"

namespace cachalot {
namespace {

// To index them takes a fraction of a millisecond.
constexpr size_t kUnindexedMax = 1024;

// Why `claim` is not good for `grant`, and what would be.
std::string HeldByAnother(const Grant& grant, const HeldClaim& claim) {
  if (grant.owner().empty()) {
    return absl::StrCat("held in this process without an owner, not by \"",
                        claim.owner, "\": pass the lock's token");
  }
  return absl::StrCat("held in this process by owner \"", grant.owner(),
                      "\", not by \"", claim.owner,
                      "\": pass the lock's token or that owner");
}

}  // namespace

std::shared_ptr<Grant> GrantTable::Add(Grant::Identity&& identity,
                                       FastInstant lease_end,
                                       ChangeCallback on_change) {
  auto grant = std::make_shared<Grant>(std::move(identity), lease_end,
                                       session_end_, std::move(on_change));
  grants_.TryEmplace(grant->token(), grant);
  if (unindexed_.size() == kUnindexedMax) IndexByKey();
  unindexed_.TryEmplace(grant->token());
  return grant;
}

void GrantTable::IndexByKey() {
  for (const auto& [token, none] : unindexed_) {
    by_key_.emplace(Checksum(Find(token)->key()), token);
  }
  unindexed_.clear();
}

absl::StatusOr<FencingToken> GrantTable::FindByOwner(const HeldClaim& claim) {
  if (claim.owner.empty()) {
    return absl::InvalidArgumentError(
        "only the holder can renew or release a lock: pass the token or the "
        "owner");
  }
  IndexByKey();
  const uint64_t sum = Checksum(claim.key);
  std::shared_ptr<Grant> oldest;
  for (auto next = by_key_.lower_bound({sum, FencingToken()});
       next != by_key_.end() && next->first == sum; ++next) {
    const std::shared_ptr<Grant> grant = Find(next->second);
    if (grant->key() != claim.key) continue;
    if (grant->is_cached()) {
      return absl::FailedPreconditionError(
          "a cached lock can be identified only by its token");
    }
    if (grant->owner() == claim.owner) {
      return grant->token();
    }
    if (oldest == nullptr) oldest = grant;
  }
  return oldest == nullptr
             ? absl::FailedPreconditionError("not held by this process")
             : absl::PermissionDeniedError(HeldByAnother(*oldest, claim));
}

std::vector<std::string> GrantTable::ListKeys(
    absl::FunctionRef<bool(const Grant&)> matches) const {
  std::vector<std::string> keys;
  for (const auto& [token, grant] : grants_) {
    if (!grant->is_released() && matches(*grant)) keys.push_back(grant->key());
  }
  return keys;
}

void GrantTable::DropGrant(const Grant& grant) {
  grants_.Erase(grant.token());
  if (!unindexed_.Take(grant.token()).has_value()) {
    by_key_.erase({Checksum(grant.key()), grant.token()});
  }
}

void GrantTable::OnSession(const AnnounceSession& session) {
  const int64_t end = session.belief_end.nanoseconds();
  if (session.session == session_) {
    session_end_->store(end);
    return;
  }
  session_ = session.session;
  session_end_ = std::make_shared<Grant::SessionEnd>(end);
}

}  // namespace cachalot
