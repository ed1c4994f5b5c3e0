#include "engine/holder/lease_sharing.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "engine/agent/replies.h"
#include "engine/base/check.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

using Sharing = Lease::Sharing;

// Leaves room in the lock table for the locks that are yet to be detached.
constexpr size_t kLocksPerLeaseMax = limits::kLocksPerSessionMax / 4 * 3;

// A lock that is in use here is offered again after its next renewal.
bool Attach(const LeaseSharing::Holder& holder, Lease& lease,
            absl::Duration ttl) {
  const auto is_open = [&](RequestId call) { return holder.IsOpen(call); };
  if (lease.sharing != Sharing::kCandidate || lease.must_stop() ||
      lease.must_renew || lease.is_asking ||
      absl::c_any_of(lease.users, is_open)) {
    return false;
  }
  lease.sharing = Sharing::kAttaching;
  lease.ttl = ttl;
  return true;
}

// Its next renewal moves it back to an agent.
void LeaveLease(LeaseSharing::Holder& holder, FastInstant now, Lease& lease,
                HeldSharedLease& shared) {
  if (!lease.is_shared()) return;
  shared.attachments.Detach(lease.token);
  if (lease.must_stop()) return;
  lease.sharing = Sharing::kCandidate;
  lease.must_renew = true;
  lease.lease_end = std::max(lease.lease_end, now + shared.ttl);
  holder.AskAt(lease, now);
}

}  // namespace

bool LeaseSharing::Share(Holder& holder, FastInstant now, Lease& lease,
                         absl::Duration ttl) {
  if (lease.shared != 0 && shared_.at(lease.shared).ttl != ttl)
    Unshare(holder, now, lease);
  if (lease.is_shared()) return true;
  if (lease.shared == 0) {
    const std::string* const scope = holder.FindScope(lease.key);
    if (scope == nullptr || !lease.is_portable) return false;
    uint32_t& number = shared_numbers_[{ttl, *scope}];
    if (number == 0 || shared_.at(number).locks.size() >= kLocksPerLeaseMax) {
      number = ++last_shared_;
      shared_[number] = {.ttl = ttl, .scope = *scope};
    }
    shared_.at(number).locks.insert(lease.token);
    lease.shared = number;
    lease.sharing = Sharing::kCandidate;
  }
  HeldSharedLease& shared = shared_.at(lease.shared);
  if (shared.anchor.IsNone() && shared.locks.size() >= options_.share_from &&
      shared.open_after <= now) {
    std::tie(shared.opening, shared.open_after) =
        holder.AcquireAnchor(now, ttl, shared.scope);
  }
  return false;
}

void LeaseSharing::Offer(Holder& holder, FastInstant now, const Lease& lease) {
  if (lease.sharing != Sharing::kCandidate) return;
  HeldSharedLease& shared = shared_.at(lease.shared);
  if (shared.anchor.IsNone()) return;
  shared.attachments.Offer(lease.token);
  if (shared.attachments.is_full())
    holder.AskAt(*holder.FindLease(shared.anchor), now);
}

void LeaseSharing::OnAnchorGranted(FastInstant now, Lease& anchor) {
  anchor.sharing = Sharing::kAnchor;
  for (auto& [number, shared] : shared_) {
    if (shared.opening != anchor.request) continue;
    anchor.shared = number;
    shared.anchor = anchor.token;
    shared.due = std::exchange(anchor.ask_at, now);
    shared.attachments = {options_.attach_max, options_.detach_max};
    for (const FencingToken token : shared.locks)
      shared.attachments.Offer(token);
    return;
  }
  spare_anchors_.push_back(anchor.token);
}

void LeaseSharing::Unshare(Holder& holder, FastInstant now, Lease& lease) {
  if (lease.shared == 0) return;
  const auto found = shared_.find(std::exchange(lease.shared, 0));
  HeldSharedLease& shared = found->second;
  if (lease.is_anchor()) {
    shared.anchor = FencingToken();
    for (const FencingToken token : shared.locks)
      LeaveLease(holder, now, *holder.FindLease(token), shared);
    shared.attachments = {};
    return;
  }
  LeaveLease(holder, now, lease, shared);
  lease.sharing = Sharing::kNone;
  shared.locks.erase(lease.token);
  shared.attachments.Retract(lease.token);
  Lease* const anchor = holder.FindLease(shared.anchor);
  if (!shared.locks.empty()) {
    if (anchor != nullptr && shared.attachments.is_full())
      holder.AskAt(*anchor, now);
    return;
  }
  if (anchor != nullptr) {
    anchor->shared = 0;
    spare_anchors_.push_back(anchor->token);
  }
  const auto number = shared_numbers_.find({shared.ttl, shared.scope});
  if (number != shared_numbers_.end() && number->second == found->first)
    shared_numbers_.erase(number);
  shared_.erase(found);
}

void LeaseSharing::RenewAlone(Holder& holder, FastInstant now, Lease& lease) {
  if (lease.is_shared())
    LeaveLease(holder, now, lease, shared_.at(lease.shared));
}

void LeaseSharing::OnStopping(const Lease& lease) {
  if (lease.is_shared())
    shared_.at(lease.shared).attachments.Detach(lease.token);
}

std::optional<GrantRequest> LeaseSharing::Ask(Holder& holder, FastInstant now,
                                              Lease& anchor) {
  if (anchor.shared == 0 || anchor.must_stop()) return std::nullopt;
  HeldSharedLease& shared = shared_.at(anchor.shared);
  // The agent has other access rules.
  if (holder.FindScope(shared.scope) == nullptr) {
    holder.GiveUp(now, anchor, LossReason::kReleased);
    return std::nullopt;
  }
  GrantRequest::Renew renew = {
      {.ttl = shared.ttl, .binding = GrantTerms::Binding::kConnection}};
  renew.shared.Make() = shared.attachments.Send([&](FencingToken token) {
    return Attach(holder, *holder.FindLease(token), shared.ttl);
  });
  anchor.ask_at = FastInstant::Never();
  return GrantRequest{anchor.key, anchor.token, "", std::move(renew)};
}

bool LeaseSharing::Awaits(const Lease& anchor, const Sent& sent) const {
  return anchor.shared != 0 &&
         sent.renewal == shared_.at(anchor.shared).attachments.last_sent();
}

std::vector<LeaseReport> LeaseSharing::TakeMissing(
    Holder& holder, FastInstant now, const Lease& anchor,
    std::vector<LeaseReport>&& missing) {
  HeldSharedLease& shared = shared_.at(anchor.shared);
  std::vector<LeaseReport> revoked;
  for (LeaseReport& report : missing) {
    shared.attachments.Detach(report.token);
    Lease* const lease = holder.FindLease(report.token);
    if (lease == nullptr || lease->shared != anchor.shared ||
        !lease->is_shared()) {
      continue;
    }
    if (report.loss == LossReason::kNone) {
      LeaveLease(holder, now, *lease, shared);
    } else {
      lease->sharing = Sharing::kAttaching;
      revoked.push_back(std::move(report));
    }
  }
  return revoked;
}

void LeaseSharing::OnRenewed(Holder& holder, FastInstant now, Lease& anchor,
                             const Sent& sent, AgentReply&& reply) {
  HeldSharedLease& shared = shared_.at(anchor.shared);
  const bool is_renewed = reply.belief > absl::ZeroDuration();
  // This reply may not have the revocation that a notice has announced since.
  bool is_urgent = anchor.ask_at != FastInstant::Never() ||
                   (!is_renewed && !reply.leases.empty());
  std::vector<FencingToken> extended = shared.attachments.Confirm();
  for (const FencingToken token : extended) {
    Lease& lease = *holder.FindLease(token);
    lease.sharing = Sharing::kAttached;
    if (!is_renewed) LeaveLease(holder, now, lease, shared);
  }
  std::vector<LeaseReport> revoked =
      TakeMissing(holder, now, anchor, std::move(reply.leases));
  is_urgent |= shared.attachments.is_full();
  if (is_renewed) {
    // Early renewals are as many as the locks, so each tells only its own.
    const bool has_moved = std::exchange(anchor.must_renew, false);
    anchor.lease_end = sent.at + sent.ttl;
    holder.Extend(now, anchor, sent, reply.belief);
    if (shared.due <= sent.at || has_moved) {
      shared.due = anchor.ask_at;
      extended.assign(shared.locks.begin(), shared.locks.end());
    }
    holder.AskAt(anchor, is_urgent ? now : shared.due);
  } else if (shared.due + anchor.span / 4 <= now) {
    // The locks must not wait for a backlog of detachments.
    holder.GiveUp(now, anchor, LossReason::kReleased);
  } else {
    anchor.ask_at = is_urgent ? now : now + Lease::kAskPause;
    holder.Review(now, anchor);
  }

  // From here on locks may end, and the shared lease with the last of them.
  for (const FencingToken token : extended) {
    Lease& lease = *holder.FindLease(token);
    if (!is_renewed || lease.sharing != Sharing::kAttached || lease.must_stop())
      continue;
    lease.lease_end = std::max(lease.lease_end, sent.at + sent.ttl);
    holder.Extend(now, lease, sent, reply.belief);
  }
  for (LeaseReport& report : revoked) {
    if (Lease* const lease = holder.FindLease(report.token)) {
      holder.Stop(now, *lease, ToAgentReply(std::move(report)),
                  /*is_gone=*/false);
    }
  }
}

// The anchor is released after its locks, so a member that leaves waits for
// them.
void LeaseSharing::StopAnchor(Holder& holder, FastInstant now, Lease& anchor,
                              const AgentReply& why, bool is_gone) {
  if (is_gone || anchor.shared == 0 || anchor.valid_until <= now)
    return holder.GiveUp(now, anchor, LossReason::kReleased);
  anchor.state = Lease::State::kStopping;
  holder.Review(now, anchor);
  const auto& locks = shared_.at(anchor.shared).locks;
  for (const FencingToken token : std::vector(locks.begin(), locks.end())) {
    Lease& lease = *holder.FindLease(token);
    if (lease.is_shared()) holder.Stop(now, lease, why, /*is_gone=*/false);
  }
}

void LeaseSharing::CheckInvariants(
    const RecyclingMap<FencingToken, Lease>& leases) const {
  size_t members = 0;
  for (const auto& [token, lease] : leases) {
    if (lease.shared == 0) {
      CHECK(lease.sharing == Sharing::kNone || lease.is_anchor()) << token;
      continue;
    }
    ++members;
    const HeldSharedLease& shared = shared_.at(lease.shared);
    CHECK(lease.is_anchor() ? shared.anchor == token
                            : shared.locks.contains(token))
        << token;
    if (lease.is_shared() && !lease.must_stop())
      CHECK(!shared.anchor.IsNone()) << token;
  }
  for (const auto& [number, shared] : shared_) {
    CHECK(!shared.locks.empty());
    members -= shared.locks.size() + (shared.anchor.IsNone() ? 0 : 1);
  }
  CHECK(members == 0);
  for (const auto& [terms, number] : shared_numbers_)
    CHECK(shared_.at(number).ttl == terms.first);
}

}  // namespace cachalot
