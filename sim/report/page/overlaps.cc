#include "sim/report/page/overlaps.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/types/demand.h"
#include "sim/report/record.h"

namespace cachalot::sim {
namespace {

using Believers = std::vector<const BeliefRecord*>;

bool CanClash(const BeliefRecord& belief) {
  return belief.span.begin < belief.span.end && belief.demand.has_value() &&
         !belief.is_portable;
}

// One grant, or two of a caller that kept one while it asked for the other.
bool AreOfOneCaller(const BeliefRecord& a, const BeliefRecord& b) {
  return a.cluster == b.cluster &&
         (a.token == b.token || std::ranges::contains(a.holding, b.token) ||
          std::ranges::contains(b.holding, a.token));
}

// The groups of `others` beside which there is no room for `belief`.
std::vector<Believers> RivalsOf(const BeliefRecord& belief,
                                const Believers& others) {
  const Demand demand = belief.demand.value_or(Demand());
  std::vector<Believers> rivals;
  uint64_t taken = demand.takes;
  uint64_t size = demand.permits;
  for (const BeliefRecord* other : others) {
    const Demand its = other->demand.value_or(Demand());
    taken += its.takes;
    size = std::max<uint64_t>(size, its.permits);
    const bool fit = AreCompatible(its, demand, /*is_resizable=*/true) ||
                     AreCompatible(demand, its, /*is_resizable=*/true);
    if (!AreOfOneCaller(belief, *other) && !fit) rivals.push_back({other});
  }
  if (rivals.empty() && demand.permits > 0 && taken > size) {
    rivals.push_back(others);
  }
  return rivals;
}

class OverlapFinder {
 public:
  // REQUIRES: no belief that was added begins later.
  void Add(const BeliefRecord& belief, const std::string& excuse) {
    Believers& others = believers_[belief.key];
    std::erase_if(others, [&belief](const BeliefRecord* other) {
      return other->span.end <= belief.span.begin;
    });
    Believers of_cluster = others;
    std::erase_if(of_cluster, [&belief](const BeliefRecord* other) {
      return other->cluster != belief.cluster;
    });
    if (!AddOverlaps(belief, of_cluster, excuse)) {
      AddOverlaps(belief, others, "they are in different clusters");
    }
    others.push_back(&belief);
  }

  std::vector<Overlap> Take() { return std::move(overlaps_); }

 private:
  // Cluster and token.
  using Grants = std::set<std::pair<size_t, std::string>>;

  // False if there are none.
  bool AddOverlaps(const BeliefRecord& belief, const Believers& others,
                   const std::string& excuse) {
    std::vector<Believers> groups = RivalsOf(belief, others);
    for (Believers& group : groups) {
      group.push_back(&belief);
      AddOverlap(group, excuse);
    }
    return !groups.empty();
  }

  void AddOverlap(const Believers& group, const std::string& excuse) {
    Overlap overlap = {group.back()->span, group.back()->key, {}, excuse};
    Grants grants;
    for (const BeliefRecord* belief : group) {
      overlap.span.end = std::min(overlap.span.end, belief->span.end);
      overlap.holders.push_back(belief->holder);
      grants.emplace(belief->cluster, belief->token);
    }
    // A belief that turns into suspicion goes on in another record.
    const auto [last, is_new] =
        last_of_.try_emplace({overlap.key, grants}, overlaps_.size());
    if (!is_new && overlaps_[last->second].span.end >= overlap.span.begin) {
      overlaps_[last->second].span.end = overlap.span.end;
      return;
    }
    last->second = overlaps_.size();
    overlaps_.push_back(std::move(overlap));
  }

  std::map<std::string, Believers> believers_;
  std::map<std::pair<std::string, Grants>, size_t> last_of_;
  std::vector<Overlap> overlaps_;
};

}  // namespace

std::vector<Overlap> FindOverlaps(const Recording& recording) {
  OverlapFinder finder;
  for (const BeliefRecord& belief : recording.beliefs) {
    if (CanClash(belief)) finder.Add(belief, recording.heading.overlap_excuse);
  }
  return finder.Take();
}

}  // namespace cachalot::sim
