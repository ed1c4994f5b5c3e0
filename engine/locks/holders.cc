#include "engine/locks/holders.h"

#include <utility>

#include "engine/base/check.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Whether `mode` is compatible with each one that somebody has.
bool AreAllCompatible(const std::array<uint32_t, kLockModes>& modes,
                      LockMode mode) {
  for (size_t other = 0; other < kLockModes; ++other) {
    if (modes[other] > 0 &&
        !AreCompatible(static_cast<LockMode>(other), mode)) {
      return false;
    }
  }
  return true;
}

}  // namespace

void Holders::Others::Add(Holder holder) {
  const FencingToken token = holder.token;
  if (holder.claim.is_cached) cached = token;
  by_acquire.emplace(std::make_pair(holder.claim.session, holder.claim.acquire),
                     token);
  by_token.emplace_hint(by_token.end(), token, std::move(holder));
}

void Holders::Others::Remove(
    absl::btree_map<FencingToken, Holder>::iterator holder) {
  const Claim& claim = holder->second.claim;
  by_acquire.erase({claim.session, claim.acquire});
  by_token.erase(holder);
}

void Holders::Others::Count(const Demand& demand) {
  ++modes[static_cast<size_t>(demand.mode)];
  taken += demand.takes;
}

void Holders::Others::Uncount(const Demand& demand) {
  --modes[static_cast<size_t>(demand.mode)];
  taken -= demand.takes;
}

size_t Holders::size() const {
  if (empty()) return 0;
  return others_ == nullptr ? 1 : 1 + others_->by_token.size();
}

const Holder* Holders::Find(FencingToken token) const {
  if (token.IsNone()) return nullptr;
  if (first_.token == token) return &first_;
  if (others_ == nullptr) return nullptr;
  const auto found = others_->by_token.find(token);
  return found == others_->by_token.end() ? nullptr : &found->second;
}

Holder* Holders::Find(FencingToken token) {
  return const_cast<Holder*>(std::as_const(*this).Find(token));
}

const Holder* Holders::FindGrantOf(SessionSlot session,
                                   Sequence acquire) const {
  if (empty()) return nullptr;
  const Claim& first = first_.claim;
  if (first.session == session && first.acquire == acquire) return &first_;
  if (others_ == nullptr) return nullptr;
  const auto found = others_->by_acquire.find({session, acquire});
  return found == others_->by_acquire.end() ? nullptr : Find(found->second);
}

const Holder* Holders::FindCached() const {
  if (first_.claim.is_cached) return &first_;
  return others_ == nullptr ? nullptr : Find(others_->cached);
}

const Holder* Holders::FindCovering(FencingToken token) const {
  const Holder* const cached = FindCached();
  const bool is_cached =
      cached != nullptr && cached->token < token &&
      token.number() - cached->token.number() <= limits::kCachedTokensMax;
  return is_cached ? cached : Find(token);
}

const Holder* Holders::After(FencingToken token) const {
  if (empty()) return nullptr;
  if (token < first_.token) return &first_;
  if (others_ == nullptr) return nullptr;
  const auto next = others_->by_token.upper_bound(token);
  return next == others_->by_token.end() ? nullptr : &next->second;
}

bool Holders::Admits(const Demand& demand, absl::Span<const FencingToken> own,
                     bool is_resizable) const {
  if (empty()) return true;
  const Demand& first = first_.claim.demand;
  if (!AreOfOneKind(first, demand, is_resizable)) return false;
  std::array<uint32_t, kLockModes> modes = {};
  if (others_ != nullptr) {
    modes = others_->modes;
  } else {
    ++modes[static_cast<size_t>(first.mode)];
  }
  for (const FencingToken& token : own) {
    const Holder* const holder = Find(token);
    if (holder == nullptr) continue;
    if (!holder->revoke_reason.empty()) return false;
    --modes[static_cast<size_t>(holder->claim.demand.mode)];
  }
  if (demand.permits == 0) return AreAllCompatible(modes, demand.mode);
  const uint32_t taken = others_ == nullptr ? first.takes : others_->taken;
  return taken + demand.takes <= demand.permits;
}

void Holders::Add(Holder&& holder) {
  if (empty()) {
    first_ = std::move(holder);
    return;
  }
  if (others_ == nullptr) others_.Make().Count(first_.claim.demand);
  auto& by_token = others_->by_token;
  const FencingToken last =
      by_token.empty() ? first_.token : by_token.rbegin()->first;
  CHECK(holder.token > last) << holder.token << " after " << last;
  others_->Count(holder.claim.demand);
  others_->Add(std::move(holder));
}

void Holders::Move(FencingToken token, SessionSlot session, Sequence acquire) {
  Claim& claim = Find(token)->claim;
  if (token != first_.token) {
    others_->by_acquire.erase({claim.session, claim.acquire});
    others_->by_acquire.emplace(std::make_pair(session, acquire), token);
  }
  claim.session = session;
  claim.acquire = acquire;
  claim.has_moved = true;
}

void Holders::Remove(FencingToken token) {
  if (others_ == nullptr) {
    CHECK(!token.IsNone() && first_.token == token) << token;
    first_ = Holder();
    return;
  }
  auto& by_token = others_->by_token;
  const bool is_first = first_.token == token;
  const auto found = is_first ? by_token.begin() : by_token.find(token);
  CHECK(found != by_token.end()) << token;
  others_->Uncount(is_first ? first_.claim.demand : found->second.claim.demand);
  if (is_first) first_ = found->second;
  others_->Remove(found);
  if (by_token.empty()) others_.reset();
}

}  // namespace cachalot
