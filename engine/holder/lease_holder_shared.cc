// How a LeaseHolder renews many locks with one request (README.md, H8).

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/agent/replies.h"
#include "engine/holder/lease_holder.h"
#include "engine/holder/translation.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

using Sharing = Lease::Sharing;

// Leaves room in the lock table for the locks that are yet to be detached.
constexpr size_t kLocksPerLeaseMax = limits::kLocksPerSessionMax / 4 * 3;

// Null if there is none.
const std::string* FindScope(const AgentChooser::Link* link,
                             absl::string_view key) {
  if (link == nullptr || !link->greeting.has_value()) return nullptr;
  for (const std::string& scope : link->greeting->scopes) {
    if (absl::StartsWith(key, scope)) return &scope;
  }
  return nullptr;
}

}  // namespace

bool LeaseHolder::Share(FastInstant now, Lease& lease, absl::Duration ttl) {
  if (lease.shared != 0 && shared_.at(lease.shared).ttl != ttl)
    Unshare(now, lease);
  if (lease.is_shared()) return true;
  if (lease.shared == 0) {
    const std::string* const scope = FindScope(chooser_.active(), lease.key);
    if (scope == nullptr || !lease.is_portable || options_.secret == 0)
      return false;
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
    shared.open_after = now + std::max(ttl, options_.request_timeout);
    const std::string name =
        absl::StrCat(absl::Hex(options_.salt - own_calls_));
    shared.opening = BeginOwn(
        now,
        Call::Acquire{
            {.key = absl::StrCat(kAnchorPrefix, name, " ", shared.scope),
             .ttl = ttl},
            name},
        now + options_.request_timeout);
  }
  return false;
}

void LeaseHolder::Offer(FastInstant now, const Lease& lease) {
  if (lease.sharing != Sharing::kCandidate) return;
  HeldSharedLease& shared = shared_.at(lease.shared);
  if (shared.anchor.IsNone()) return;
  shared.attachments.Offer(lease.token);
  // Review() could end the anchor, under the caller.
  if (shared.attachments.is_full()) AskAt(leases_.at(shared.anchor), now);
}

// A lock that is in use here is offered again after its next renewal.
bool LeaseHolder::Attach(Lease& lease, absl::Duration ttl) {
  const auto is_open = [this](RequestId call) { return calls_.contains(call); };
  if (lease.sharing != Sharing::kCandidate || lease.must_stop() ||
      lease.must_renew || lease.is_asking ||
      absl::c_any_of(lease.users, is_open)) {
    return false;
  }
  lease.sharing = Sharing::kAttaching;
  lease.ttl = ttl;
  return true;
}

void LeaseHolder::OnAnchorGranted(FastInstant now, Lease& anchor) {
  anchor.sharing = Sharing::kAnchor;
  for (auto& [number, shared] : shared_) {
    if (shared.opening != anchor.request) continue;
    anchor.shared = number;
    shared.anchor = anchor.token;
    shared.due = anchor.ask_at;
    shared.attachments = {options_.attach_max, options_.detach_max};
    for (const FencingToken token : shared.locks)
      shared.attachments.Offer(token);
    anchor.ask_at = now;
    return;
  }
  spare_anchors_.push_back(anchor.token);
}

void LeaseHolder::Unshare(FastInstant now, Lease& lease) {
  if (lease.shared == 0) return;
  const auto found = shared_.find(std::exchange(lease.shared, 0));
  HeldSharedLease& shared = found->second;
  if (lease.is_anchor()) {
    shared.anchor = FencingToken();
    for (const FencingToken token : shared.locks)
      RenewAlone(now, leases_.at(token), shared);
    shared.attachments = {};
    return;
  }
  RenewAlone(now, lease, shared);
  lease.sharing = Sharing::kNone;
  shared.locks.erase(lease.token);
  shared.attachments.Retract(lease.token);
  Lease* const anchor = FindLease(shared.anchor);
  if (!shared.locks.empty()) {
    if (anchor != nullptr && shared.attachments.is_full())
      AskAt(*anchor, now);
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

// Its next renewal moves it back to an agent.
void LeaseHolder::RenewAlone(FastInstant now, Lease& lease,
                             HeldSharedLease& shared) {
  if (!lease.is_shared()) return;
  shared.attachments.Detach(lease.token);
  if (lease.must_stop()) return;
  lease.sharing = Sharing::kCandidate;
  lease.must_renew = true;
  lease.lease_end = std::max(lease.lease_end, now + shared.ttl);
  AskAt(lease, now);
}

void LeaseHolder::NoteUse(FastInstant now, FencingToken token, RequestId call) {
  Lease* const lease = FindLease(token);
  if (lease == nullptr) return;
  std::erase_if(lease->users, [&](RequestId user) {
    return user == call || !calls_.contains(user);
  });
  lease->users.push_back(call);
  if (lease->is_shared()) RenewAlone(now, *lease, shared_.at(lease->shared));
}

void LeaseHolder::AskShared(FastInstant now, const Link& link, Lease& anchor) {
  if (anchor.shared == 0 || anchor.must_stop()) return;
  HeldSharedLease& shared = shared_.at(anchor.shared);
  // The agent is of an older release, or has other access rules.
  if (FindScope(&link, shared.scope) == nullptr)
    return GiveUp(now, anchor, LossReason::kReleased);
  LocalRequest request = {.operation = LocalOperation::kRenewShared,
                          .lock = {.key = anchor.key, .ttl = shared.ttl},
                          .token = anchor.token,
                          .release_on_disconnect = true};
  request.shared.Make() = shared.attachments.Send([&](FencingToken token) {
    return Attach(leases_.at(token), shared.ttl);
  });
  anchor.ask_at = FastInstant::Never();
  SendForLease(now, link, anchor, std::move(request));
}

void LeaseHolder::OnSharedReply(FastInstant now, Lease& anchor,
                                const Sent& sent, AgentReply&& reply) {
  const Outcome outcome = reply.answer.outcome;
  if (anchor.shared == 0 ||
      sent.renewal != shared_.at(anchor.shared).attachments.last_sent()) {
    return;
  }
  anchor.is_asking = false;
  if (outcome == Outcome::kInvalid || outcome == Outcome::kRefused)
    return GiveUp(now, anchor, LossReason::kReleased);
  if (outcome != Outcome::kOk || reply.loss != LossReason::kNone ||
      anchor.must_stop() || anchor.valid_until <= now) {
    return OnLeaseReply(now, anchor, sent, reply);
  }
  stalled_since_ = FastInstant::Never();
  const uint32_t number = anchor.shared;
  HeldSharedLease& shared = shared_.at(number);
  // This reply may not have the revocation that a notice has announced since.
  const bool is_due_again = anchor.ask_at != FastInstant::Never();
  const bool is_renewed = reply.belief > absl::ZeroDuration();
  std::vector<FencingToken> extended = shared.attachments.Confirm();
  for (const FencingToken token : extended) {
    Lease& lease = leases_.at(token);
    lease.sharing = Sharing::kAttached;
    if (!is_renewed) RenewAlone(now, lease, shared);
  }
  std::vector<LeaseReport> revoked;
  for (LeaseReport& missing : reply.leases) {
    shared.attachments.Detach(missing.token);
    Lease* const lease = FindLease(missing.token);
    if (lease == nullptr || lease->shared != number || !lease->is_shared())
      continue;
    if (missing.loss == LossReason::kNone) {
      RenewAlone(now, *lease, shared);
    } else {
      lease->sharing = Sharing::kAttaching;
      revoked.push_back(std::move(missing));
    }
  }
  const bool is_urgent = is_due_again || shared.attachments.is_full() ||
                         (!is_renewed && !reply.leases.empty());
  if (is_renewed) {
    // Early renewals are as many as the locks, so each tells only its own.
    const bool tells_all = shared.due <= sent.at || anchor.must_renew;
    anchor.must_renew = false;
    anchor.lease_end = sent.at + sent.ttl;
    Extend(now, anchor, sent, reply.belief);
    if (tells_all) {
      shared.due = anchor.ask_at;
      extended.assign(shared.locks.begin(), shared.locks.end());
    }
    AskAt(anchor, is_urgent ? now : shared.due);
  } else if (shared.due + anchor.span / 4 <= now) {
    // The locks must not wait for a backlog of detachments.
    GiveUp(now, anchor, LossReason::kReleased);
  } else {
    anchor.ask_at = is_urgent ? now : now + kAskPause;
    Review(now, anchor);
  }

  // From here on locks may end, and the shared lease with the last of them.
  for (const FencingToken token : extended) {
    Lease& lease = leases_.at(token);
    if (!is_renewed || lease.sharing != Sharing::kAttached || lease.must_stop())
      continue;
    lease.lease_end = std::max(lease.lease_end, sent.at + sent.ttl);
    Extend(now, lease, sent, reply.belief);
  }
  for (LeaseReport& report : revoked) {
    if (Lease* const lease = FindLease(report.token))
      Stop(now, *lease, ToAgentReply(std::move(report)), /*is_gone=*/false);
  }
}

// The anchor is released after its locks, so a member that leaves waits for
// them.
void LeaseHolder::StopShared(FastInstant now, Lease& anchor,
                             const AgentReply& why, bool is_gone) {
  if (is_gone || anchor.shared == 0 || anchor.valid_until <= now)
    return GiveUp(now, anchor, LossReason::kReleased);
  anchor.state = Lease::State::kStopping;
  Review(now, anchor);
  const auto& locks = shared_.at(anchor.shared).locks;
  for (const FencingToken token : std::vector(locks.begin(), locks.end())) {
    Lease& lease = leases_.at(token);
    if (lease.is_shared()) Stop(now, lease, why, /*is_gone=*/false);
  }
}

}  // namespace cachalot
