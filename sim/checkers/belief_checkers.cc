#include "sim/checkers/belief_checkers.h"

#include <algorithm>

namespace cachalot::sim {
namespace {

// Clocks are read in whole nanoseconds and lose a part of one each time that
// their rate is changed.
constexpr absl::Duration Rounding() { return absl::Microseconds(1); }

Complaint CheckReason(const NotifyHolder& notice, FastInstant until,
                      const LossFacts& facts) {
  const auto unless = [&notice](bool is_true, const char* but) -> Complaint {
    if (is_true) return std::nullopt;
    return Say(notice.key, " (token ", notice.token, ") was lost as ",
               notice.reason, ", but ", but);
  };
  switch (notice.reason) {
    case LossReason::kReleased:
      return unless(facts.was_released, "nobody released it");
    case LossReason::kExpired:
      return unless(until <= facts.now, "its belief had not ended");
    case LossReason::kRevoked:
      if (!notice.text.empty()) {
        return unless(!facts.is_granted || notice.text == facts.revoke_reason,
                      "it was not revoked for the reason that was told");
      }
      return unless(!facts.is_granted, "the cluster has it granted yet");
    case LossReason::kLeft:
      return unless(facts.has_left, "its node was not asked to leave");
    case LossReason::kKicked:
      return unless(facts.was_kicked, "its node was not kicked");
    case LossReason::kDissolved:
      return unless(facts.dissolved, "its node has its cluster yet");
    case LossReason::kWithdrawn:
      return unless(false, "its caller had been given it");
    case LossReason::kClosed:
      return unless(false, "that is for the embedder's API to say");
    case LossReason::kMoved:
      return unless(false, "it is not portable");
    case LossReason::kNone:
      return unless(false, "that is no reason");
  }
  return std::nullopt;
}

}  // namespace

// --- LeaseEnds ---------------------------------------------------------------

void LeaseEnds::ObserveLease(const SessionId& session,
                             const FencingToken& token, absl::Duration ttl,
                             RealInstant stamped) {
  const RealInstant end = EndOf(ttl, stamped);
  if (token.IsNone()) {
    RealInstant& known = sessions_[session];
    known = std::max(known, end);
    return;
  }
  GrantLease& grant = grants_[token];
  grant = {session, std::max(grant.end, end)};
}

RealInstant LeaseEnds::EndOf(absl::Duration ttl, RealInstant stamped) const {
  constexpr int64_t kMillion = 1'000'000;
  return stamped + ttl * kMillion / (kMillion + rate_bound_ppm_) + Rounding();
}

Complaint LeaseEnds::CheckBelief(absl::string_view key,
                                 const SessionId& session,
                                 const FencingToken& token,
                                 RealInstant until) const {
  const auto own = sessions_.find(session);
  const auto grant = grants_.find(token);
  if (own == sessions_.end() || grant == grants_.end()) {
    return Say(key, " (token ", token, ") is believed in until ", until,
               ", but the table does not grant it");
  }
  if (grant->second.session != session) {
    return Say(key, " (token ", token, ") is believed in by session ", session,
               ", but was granted to ", grant->second.session);
  }
  const RealInstant end = std::min(own->second, grant->second.end);
  if (until <= end) return std::nullopt;
  return Say(key, " (token ", token, ") is believed in until ", until,
             ", but its lease may end at ", end);
}

Complaint LeaseEnds::CheckPromise(absl::string_view key,
                                  const FencingToken& token,
                                  RealInstant until) const {
  const auto grant = grants_.find(token);
  if (grant == grants_.end() || until <= grant->second.end) return std::nullopt;
  return Say(key, " (token ", token, ") is promised until ", until,
             ", but its lease may end at ", grant->second.end);
}

Complaint LeaseEnds::CheckQuarantine(absl::string_view key, RealInstant until,
                                     absl::Duration ttl_max,
                                     RealInstant stamped) const {
  const RealInstant end = EndOf(ttl_max, stamped);
  if (until <= end) return std::nullopt;
  return Say(key, " is promised until ", until,
             ", but the quarantine of a successor may end at ", end);
}

// --- CallersBeliefs ----------------------------------------------------------

const Demand* CallersBeliefs::Held::FindDemand(absl::string_view lock) const {
  for (const KeyDemand& other : also) {
    if (other.key == lock) return &other.demand;
  }
  return key == lock ? &demand : nullptr;
}

Complaint CallersBeliefs::ObserveGrant(RequestId request, absl::string_view key,
                                       const FencingToken& token,
                                       const SessionId& session,
                                       const Demand& demand,
                                       std::vector<FencingToken> holding,
                                       std::vector<KeyDemand> also,
                                       bool is_portable) {
  const auto [found, is_new] =
      held_.try_emplace(request, Held{.key = std::string(key),
                                      .token = token,
                                      .session = session,
                                      .demand = demand,
                                      .holding = std::move(holding),
                                      .also = std::move(also),
                                      .is_portable = is_portable});
  if (is_new) return std::nullopt;
  return Say("request ", request, " was granted ", found->second.key,
             " a second time");
}

Complaint CallersBeliefs::ObserveNotice(const NotifyHolder& notice,
                                        const LossFacts& facts) {
  const auto found = held_.find(notice.request);
  if (found == held_.end() || found->second.token != notice.token) {
    return Say("request ", notice.request, " was told that ", notice.key,
               " (token ", notice.token, ") is ", notice.belief,
               ", but did not have it");
  }
  Held& held = found->second;
  if (notice.belief == Belief::kLost) {
    const FastInstant until = held.until;
    // The node only loses custody: the grant may have moved, or a caller may
    // have told the node to stop following it.
    const bool ends_custody =
        held.is_portable &&
        (notice.reason == LossReason::kMoved ||
         (notice.reason == LossReason::kRevoked && notice.text.empty() &&
          held.was_revoked) ||
         (notice.reason == LossReason::kClosed && facts.was_released));
    held_.erase(found);
    if (ends_custody) return std::nullopt;
    return CheckReason(notice, until, facts);
  }
  const bool says_more = notice.lease_moved || notice.is_wanted ||
                         notice.reason != LossReason::kNone;
  if (held.belief == notice.belief && !says_more) {
    return Say(notice.key, " was told twice to be ", notice.belief);
  }
  held.belief = notice.belief;
  held.was_revoked |= notice.reason == LossReason::kRevoked;
  return std::nullopt;
}

Complaint CallersBeliefs::ObserveBelief(RequestId request,
                                        const FencingToken& token,
                                        const SessionId& session,
                                        FastInstant until, FastInstant now,
                                        bool is_being_told) {
  const auto found = held_.find(request);
  if (found == held_.end() || found->second.token != token) {
    return Say("the node believes in token ", token,
               ", of which its caller was not told, or told that it is lost");
  }
  if (found->second.session != session) {
    return Say("the node believes in token ", token, ", which session ",
               found->second.session, " was granted, in session ", session);
  }
  const bool comes_back = found->second.until <= now && until > now;
  if (comes_back ||
      (!is_being_told && std::min(until, found->second.until) <= now)) {
    return Say("the node believes in token ", token, " at ", now,
               ", though its belief had ended at ",
               std::min(until, found->second.until));
  }
  found->second.until = until;
  return std::nullopt;
}

}  // namespace cachalot::sim
