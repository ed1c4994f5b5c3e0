#include "io/service/grant_table.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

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

// Where the grant is among those of its key, which are ordered by token, or
// would be.
template <typename Grants>
auto PlaceOf(Grants& grants, FencingToken token) {
  return std::partition_point(
      grants.begin(), grants.end(),
      [token](const auto& grant) { return grant->token() < token; });
}

}  // namespace

std::shared_ptr<Grant> GrantTable::Add(Grant::Identity&& identity,
                                       FastInstant lease_end,
                                       ChangeCallback on_change) {
  auto grant = std::make_shared<Grant>(std::move(identity), lease_end,
                                       session_end_, std::move(on_change));
  grants_.TryEmplace(grant->request(), grant);
  // A portable grant that moves here again has the same token.
  if (unindexed_.size() == kUnindexedMax ||
      unindexed_.contains(grant->token())) {
    IndexByKey();
  }
  unindexed_.Put(grant->token(), grant.get());
  return grant;
}

void GrantTable::IndexByKey() {
  for (const auto& [token, grant] : unindexed_) {
    GrantsOfKey& held = grants_by_key_.TryEmplace(grant->key()).first;
    held.insert(PlaceOf(held, token), grant);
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
  const GrantsOfKey* const held = grants_by_key_.Find(claim.key);
  if (held == nullptr) {
    return absl::FailedPreconditionError("not held by this process");
  }
  for (const Grant* const grant : *held) {
    if (grant->is_cached()) {
      return absl::FailedPreconditionError(
          "a cached lock can be identified only by its token");
    }
    if (grant->owner() == claim.owner) {
      return grant->token();
    }
  }
  return absl::PermissionDeniedError(HeldByAnother(*held->front(), claim));
}

std::vector<std::shared_ptr<Grant>> GrantTable::List() const {
  std::vector<std::shared_ptr<Grant>> all;
  all.reserve(grants_.size());
  for (const auto& [request, grant] : grants_) all.push_back(grant);
  return all;
}

void GrantTable::CountOwner(const std::string& owner) {
  ++(owner.empty() ? locks_without_owner_
                   : locks_of_owners_.TryEmplace(owner).first);
}

void GrantTable::UncountOwner(const std::string& owner) {
  if (owner.empty()) {
    --locks_without_owner_;
  } else if (--*locks_of_owners_.Find(owner) == 0) {
    locks_of_owners_.Erase(owner);
  }
}

Grant* GrantTable::FindGrant(absl::string_view key, FencingToken token) const {
  Grant* const* const recent = unindexed_.Find(token);
  if (recent != nullptr && (*recent)->key() == key) return *recent;
  const GrantsOfKey* const held = grants_by_key_.Find(key);
  if (held == nullptr) return nullptr;
  const auto place = PlaceOf(*held, token);
  const bool is_held = place != held->end() && (*place)->token() == token;
  return is_held ? *place : nullptr;
}

void GrantTable::DropGrant(const Grant& grant) {
  UncountOwner(grant.owner());
  grants_.Erase(grant.request());
  Grant* const* const recent = unindexed_.Find(grant.token());
  if (recent != nullptr && *recent == &grant) {
    return unindexed_.Erase(grant.token());
  }
  std::optional<GrantsOfKey> held = grants_by_key_.Take(grant.key());
  if (!held.has_value()) return;
  const auto place =
      std::find(PlaceOf(*held, grant.token()), held->end(), &grant);
  if (place != held->end()) held->erase(place);
  if (!held->empty()) grants_by_key_.Put(grant.key(), *std::move(held));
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
