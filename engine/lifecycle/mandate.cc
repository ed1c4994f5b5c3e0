#include "engine/lifecycle/mandate.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "engine/types/limits.h"

namespace cachalot {
namespace {

using Order = Situation::Order;

// Whether the two processes would bootstrap a cluster together.
bool AreCofounders(const NodeCore& core, const PushPull& list) {
  return list.founders.size() > 1 && list.founders == core.options.founders &&
         std::ranges::contains(list.founders, core.options.name);
}

// The cluster that the sender remembers, unless the last member has left it.
// PushPull::sought can also be a bootstrap that has failed.
ClusterId FindRememberedCluster(const PushPull& list) {
  if (list.is_lost)
    return list.ended.IsNone() ? list.offered.end.cluster : list.ended;
  return list.is_first || !list.ended.IsNone() ? ClusterId() : list.sought;
}

}  // namespace

// A founder with a data directory reports a loss only on an order. After
// `recover`, or an order for a sole founder, the successor sends for the old
// members (B17): until then that founder alone has the source of values.
Order Mandate::FindReportedOrder(const NodeCore& core, const PushPull& list) {
  if (!list.is_lost) return list.ended.IsNone() ? Order::kNone : Order::kLeave;
  return AreCofounders(core, list) ? Order::kReplace : Order::kNone;
}

// Whether `cluster` is known to be no obstacle: the directory names it, an
// order has ended it, or it is a bootstrap of this founder that has not begun.
bool Mandate::IsSettled(const Memory& memory, ClusterId cluster) const {
  if (cluster.IsNone() || cluster == memory.cluster || cluster == left_)
    return true;
  const PastCluster* const past = memory.FindPast(cluster);
  return past != nullptr &&
         (past->is_over || past->is_lost ||
          (past->votes.founders != 0 && past->votes.voters.empty()));
}

void Mandate::HearOfCluster(const Memory& memory, ClusterId cluster,
                            const Address& address) {
  if (!IsSettled(memory, cluster) && IsSettled(memory, sighting_.cluster))
    sighting_ = {cluster, address};
}

void Mandate::Meet(const NodeCore& core, const Memory& memory,
                   const MemberFact& peer, const PushPull& list) {
  const Order order = FindReportedOrder(core, list);
  if (order == Order::kLeave) left_ = list.ended;
  HearOfCluster(memory, FindRememberedCluster(list), peer.address);
  // A founder that replaces a lost cluster has its quarantine and its values.
  const bool goes_first = std::tuple(!list.is_lost, peer.id) <
                          std::tuple(!memory.is_lost, core.id());
  const bool is_rival = list.claim.is_sole_founder && goes_first;
  if (is_rival && rivals_.size() < limits::kMembersMax) rivals_.insert(peer.id);
  if (!is_rival) rivals_.erase(peer.id);
  const bool are_cofounders = AreCofounders(core, list) &&
                              peer.name != core.options.name &&
                              std::ranges::contains(list.founders, peer.name);
  if (are_cofounders || list.claim.is_sole_founder)
    is_initialized_ |= list.claim.is_initialized;
  if (!are_cofounders) return;
  founders_[peer.name] = {
      .id = peer.id,
      .order = order,
      .sighting = {list.claim.earlier_cluster, peer.address},
      .offer = list.offered};
}

void Mandate::Forget(NodeId peer) {
  rivals_.erase(peer);
  absl::erase_if(founders_, [peer](const auto& founder) {
    return founder.second.id == peer;
  });
}

void Mandate::ForgetEvidence() {
  is_initialized_ = false;
  sighting_ = {};
}

void Mandate::ForgetPeers() {
  founders_.clear();
  rivals_.clear();
}

Mandate::Sighting Mandate::FindSighting(const Memory& memory) const {
  if (!IsSettled(memory, sighting_.cluster)) return sighting_;
  // An earlier process with this blank directory has heard of it.
  for (const PastCluster& past : memory.past) {
    if (memory.cluster.IsNone() && !IsSettled(memory, past.cluster))
      return {past.cluster};
  }
  for (const auto& [name, founder] : founders_) {
    if (!IsSettled(memory, founder.sighting.cluster)) return founder.sighting;
  }
  return {};
}

// A directory that names a cluster needs an order about that cluster, which
// Bootstrap::NoteEnd() stores. Any other founder follows the others.
Order Mandate::FindOrder(const Memory& memory) const {
  if (memory.is_lost) return Order::kReplace;
  if (memory.remembers_cluster()) return Order::kNone;
  Order order = memory.is_over    ? Order::kLeave
                : is_initialized_ ? Order::kInit
                                  : Order::kNone;
  for (const auto& [name, founder] : founders_)
    order = std::max(order, founder.order);
  return order;
}

SourceChoice Mandate::ChooseSource(const NodeCore& core) const {
  absl::btree_map<std::string, ValueOffer> offers = {
      {core.options.name, core.offered}};
  for (const auto& [name, founder] : founders_) offers[name] = founder.offer;
  return cachalot::ChooseSource(offers);
}

Decision Mandate::Decide(const NodeCore& core, const Memory& memory,
                         bool is_recovering) const {
  if (!core.options.keeps_log)
    return is_recovering ? Decision::kBootstrapAlone : Decision::kBootstrap;
  const SourceChoice choice = ChooseSource(core);
  // The standing order names the latest log, but not one of several backups.
  const bool is_contested =
      choice.is_contested && (!core.MayRecover() || choice.is_ordered);
  const bool has_sighting = !FindSighting(memory).cluster.IsNone();
  return cachalot::Decide(
      {.directory = memory.cluster.IsNone() ? Situation::Directory::kBlank
                                            : Situation::Directory::kMetadata,
       .claim = is_contested   ? Situation::Claim::kDifferentSources
                : has_sighting ? Situation::Claim::kEarlierCluster
                               : Situation::Claim::kNone,
       .order = is_recovering ? Order::kRecover : FindOrder(memory),
       .awaits_init = core.options.await_init});
}

BootstrapClaim Mandate::MakeClaim(const NodeCore& core,
                                  const Memory& memory) const {
  const bool reports_sighting =
      core.options.keeps_log && !IsSettled(memory, sighting_.cluster);
  return {
      .is_initialized = is_initialized_,
      .earlier_cluster = reports_sighting ? sighting_.cluster : ClusterId()};
}

AwaitedOrder Mandate::FindAwaitedOrder(const NodeCore& core,
                                       const Memory& memory) const {
  using enum AwaitedOrder::Kind;
  using Evidence = AwaitedOrder::Evidence;
  switch (Decide(core, memory, /*is_recovering=*/false)) {
    case Decision::kAwaitInit:
      return {.kind = kInit};
    case Decision::kAwaitSource: {
      SourceChoice choice = ChooseSource(core);
      return {.kind = kSource,
              .founders = std::move(choice.founders),
              .latest = std::move(choice.latest)};
    }
    case Decision::kAwaitRecovery: {
      if (memory.remembers_cluster())
        return {kRecovery, Evidence::kMetadata, memory.cluster};
      const Sighting sighting = FindSighting(memory);
      return {kRecovery, Evidence::kPeer, sighting.cluster, sighting.address};
    }
    default:
      return {};
  }
}

}  // namespace cachalot
