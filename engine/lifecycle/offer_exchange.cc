#include "engine/lifecycle/offer_exchange.h"

#include "absl/time/time.h"

namespace cachalot {
namespace {

// Together they cover the time before which no salvaged values are sent.
constexpr absl::Duration kOfferInterval = absl::Milliseconds(500);
constexpr int kOfferRounds = 7;

}  // namespace

void OfferExchange::Offer(const LogEnd& end, const Memory& memory,
                          bool is_empty) {
  if (own_.end == end) return;
  own_ = {.end = end, .is_empty = is_empty};
  if (end.cluster != memory.cluster) return;
  for (const PastCluster& past : memory.past) {
    if (past.cluster != end.cluster && (past.is_lost || past.is_over))
      own_.earlier_clusters.push_back(past.cluster);
  }
}

// A member without the log would not see the values arrive.
void OfferExchange::Hear(const NodeCore& core, const ValueOffer& offer) {
  if (core.phase == Phase::kSeeking || core.leader() == core.id() ||
      offer.Supersedes(best_.end))
    Weigh(offer);
}

// Of two unrelated logs, one with values is the better.
void OfferExchange::Weigh(const ValueOffer& offer) {
  if (offer.end.cluster.IsNone() || best_.Supersedes(offer.end)) return;
  if (!expects_values() || offer.Supersedes(best_.end)) best_ = offer;
}

void OfferExchange::Fire(NodeCore& core) {
  const bool is_decided =
      core.table().restore().source != 0 || core.client.has_session();
  for (ValueOffer* const offer : {&own_, &best_}) {
    if (offer->end.cluster.IsNone()) continue;
    if (is_decided || offer->end.cluster == core.identity.cluster) *offer = {};
  }
  Weigh(own_);
  const NodeId leader = core.leader();
  core.offered = leader == core.id() ? best_ : own_;
  if (leader.IsNone()) rounds_ = 0;
  if (own_.end.cluster.IsNone() || core.phase != Phase::kMember ||
      leader.IsNone() || leader == core.id() || rounds_ == kOfferRounds) {
    next_round_ = SlowInstant::Never();
  } else if (next_round_ == SlowInstant::Never() ||
             next_round_ <= core.now.slow) {
    ++rounds_;
    next_round_ = core.now.slow + kOfferInterval;
    core.out.Send({.to = leader, .message = core.membership.IntroduceSelf()});
  }
}

}  // namespace cachalot
