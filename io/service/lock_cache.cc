#include "io/service/lock_cache.h"

#include <iterator>
#include <utility>

#include "engine/types/limits.h"

namespace cachalot {

std::shared_ptr<Grant> LockCache::Take(absl::string_view key,
                                       absl::Duration ttl,
                                       absl::string_view owner, FastInstant now,
                                       ChangeCallback& on_change) {
  const std::lock_guard lock(mutex_);
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return nullptr;
  Entry& entry = *found->second;
  if (entry.use != nullptr || entry.is_recalled) return nullptr;
  if (entry.ttl != ttl || entry.grant->owner() != owner) return nullptr;
  if (entry.grant->BeliefAt(now) != Belief::kHeld) return nullptr;
  return entry.BeginUse(std::move(on_change));
}

bool LockCache::PutBack(const Grant& use) {
  const std::lock_guard lock(mutex_);
  Entry* const entry = FindUse(use.token());
  if (entry == nullptr || entry->is_recalled) return false;
  if (entry->uses == limits::kCachedTokensMax) return false;
  entry->use = nullptr;
  entry->is_idle = false;
  return true;
}

std::shared_ptr<Grant> LockCache::Add(std::shared_ptr<Grant> grant,
                                      absl::Duration ttl,
                                      ChangeCallback on_change) {
  const std::lock_guard lock(mutex_);
  Entry& entry = entries_[grant->token()];
  by_key_[grant->key()] = &entry;
  entry = {.grant = std::move(grant), .ttl = ttl};
  return entry.BeginUse(std::move(on_change));
}

void LockCache::OnChange(const LockChange& change) {
  std::shared_ptr<Grant> use;
  {
    const std::lock_guard lock(mutex_);
    const auto found = entries_.find(change.token);
    if (found == entries_.end()) return;
    use = found->second.use;
  }
  // Not under the mutex: the holder may give the lock up when it is told.
  if (use != nullptr) use->Change(change.belief, change.reason, change.text);
}

void LockCache::Remove(const Grant& grant) {
  const std::lock_guard lock(mutex_);
  by_key_.erase(grant.key());
  entries_.erase(grant.token());
}

bool LockCache::Recall(FencingToken grant) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(grant);
  if (found == entries_.end()) return false;
  Entry& entry = found->second;
  return !std::exchange(entry.is_recalled, true) && entry.use == nullptr;
}

bool LockCache::RecallIfIdle(FencingToken grant) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(grant);
  if (found == entries_.end() || found->second.use != nullptr) return false;
  Entry& entry = found->second;
  entry.is_recalled |= std::exchange(entry.is_idle, true);
  return entry.is_recalled;
}

FencingToken LockCache::Resolve(FencingToken token) {
  const std::lock_guard lock(mutex_);
  Entry* const entry = FindUse(token);
  if (entry == nullptr) return token;
  entry->is_recalled = true;
  return entry->grant->token();
}

std::shared_ptr<Grant> LockCache::Entry::BeginUse(ChangeCallback on_change) {
  const FencingToken token(grant->token().number() + ++uses);
  use = std::make_shared<Grant>(grant, token, std::move(on_change));
  return use;
}

LockCache::Entry* LockCache::FindUse(FencingToken token) {
  const auto next = entries_.lower_bound(token);
  if (next == entries_.begin()) return nullptr;
  Entry& entry = std::prev(next)->second;
  return entry.use != nullptr && entry.use->token() == token ? &entry : nullptr;
}

}  // namespace cachalot
