#include "sim/judge/majority_judge.h"

#include <utility>

#include "engine/birth/majority_watch.h"
#include "engine/consensus/consensus.h"
#include "engine/node/node.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/judge/evidence.h"
#include "sim/world/host.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

bool IsReached(const JudgedStep& step, HostId voter) {
  const World& world = step.world;
  const Network& network = world.network();
  for (const HostId host : {step.host, voter}) {
    if (world.IsPaused(host) || world.IsSlow(host) ||
        world.SpeaksOtherVersion(host)) {
      return false;
    }
  }
  const Address own = HostAddress(step.host);
  const Address other = HostAddress(voter);
  return !network.IsCut(own, other) && !network.IsCut(other, own) &&
         !network.HasClogs();
}

}  // namespace

void MajorityJudge::NoteMajority(const JudgedStep& step) {
  ProcessRecord& process = step.process;
  const std::vector<bool> news = std::exchange(news_, {});
  // How long a node waits is by its own clock.
  if (!step.evidence.options.clocks_in_bound || process.is_outdated) return;
  const Node& node = step.node;
  const bool follows = !node.consensus().leader().IsNone();
  const bool is_led = process.cluster.IsNone() || !node.leader().IsNone();
  has_followed_ = follows || (has_followed_ && !is_led);
  MajorityReports::Facts facts;
  if (!is_led || !news.empty()) facts = FindMajorityFacts(step);
  for (const bool is_lost : news) {
    if (is_lost) ++step.evidence.counters.majorities_lost;
    step.Check(is_lost ? reports_.ObserveLost(facts) : reports_.ObserveBack());
  }
  step.Check(is_led ? reports_.ObserveLeader()
                    : reports_.ObserveLeaderless(facts));
}

MajorityReports::Facts MajorityJudge::FindMajorityFacts(
    const JudgedStep& step) const {
  const World& world = step.world;
  const Consensus& consensus = step.node.consensus();
  const Configuration& own = consensus.configuration();
  const bool is_part = has_followed_ || (own.Contains(step.process.node) &&
                                         consensus.last_index() > LogIndex());
  MajorityReports::Facts facts = {
      .now = world.now(),
      .clock = world.reading().slow,
      .patience = MajorityWatch::Patience(step.node.options().consensus)};
  for (const std::vector<Voter>* voters : {&own.voters, &own.outgoing}) {
    if (voters->empty()) continue;
    std::vector<MajorityReports::Voter>& list = facts.lists.emplace_back();
    for (const Voter& voter : *voters) {
      MajorityReports::Voter& seen = list.emplace_back();
      seen.id = voter.id;
      for (const auto& [host, other] : step.evidence.processes) {
        const bool is_it = other.node == voter.id && !other.is_outdated &&
                           other.cluster == step.process.cluster &&
                           !world.node(host)->has_left();
        if (!is_it) continue;
        seen.runs = true;
        seen.is_reached = IsReached(step, host);
      }
    }
  }
  facts.must_report = is_part && !facts.lists.empty() &&
                      !world.IsSlow(step.host) && !world.network().HasClogs();
  return facts;
}

}  // namespace cachalot::sim
