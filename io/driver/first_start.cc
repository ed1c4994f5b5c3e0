#include "io/driver/first_start.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/wire/message.h"
#include "io/os/escape.h"
#include "io/telemetry/order_text.h"

namespace cachalot {
namespace {

Answer RefuseInit(std::string why) {
  return {.outcome = Outcome::kRefused, .text = std::move(why)};
}

bool MayBootstrap(const Node& node) {
  const NodeOptions& options = node.options();
  if (node.membership().IntroduceSelf().founds_by_order) return true;
  if (options.founders.empty())
    return options.bootstrap || options.force_bootstrap || options.is_own_seed;
  return std::ranges::contains(options.founders, options.name);
}

Answer AnswerBootstrapping(const Node& node) {
  std::vector<std::string> others = node.options().founders;
  std::erase(others, node.options().name);
  std::string text = "the bootstrap has not finished yet";
  if (!others.empty()) {
    absl::StrAppend(&text,
                    node.options().keeps_log
                        ? "; see `cachalot status` at "
                        : "; a founder with its log in memory cannot pass the "
                          "order on, so give it at one of ",
                    Escape(absl::StrJoin(others, ", ")));
  }
  return {.outcome = Outcome::kUnavailable, .text = std::move(text)};
}

Answer DescribeExistingCluster(const Node& node) {
  const bool has_leader = !node.leader().IsNone();
  // A bootstrap that has committed nothing may still be abandoned (B4).
  if (!has_leader && node.memory().cluster != node.identity().cluster)
    return AnswerBootstrapping(node);
  const bool is_closed = node.now().fast < node.client().quarantine_end();
  const bool is_settled =
      has_leader ? node.client().has_session() || is_closed
                 : node.FindOutage().kind == Outage::Kind::kMajorityLost;
  Answer answer = {
      .outcome = Outcome::kOk,
      .text = absl::StrCat(
          "cluster ", node.identity().cluster.ToShortString(), " exists",
          has_leader ? ""
                     : ", but this member knows no leader; see `cachalot "
                       "status`")};
  answer.more = !is_settled;
  return answer;
}

}  // namespace

std::string DescribeMissingFounders(const Node& node) {
  if (!node.identity().cluster.IsNone() || node.memory().remembers_cluster() ||
      node.FindAwaitedOrder().kind == AwaitedOrder::Kind::kRecovery)
    return "";
  // The founders that the node announces, not those of its options: after
  // `cachalot recover` it bootstraps alone and announces none.
  const PushPull self = node.membership().IntroduceSelf();
  std::vector<std::string> missing = self.founders;
  std::set<std::string> unmet;
  for (const MemberInfo& member : node.Members()) {
    if (member.state != MemberState::kAlive) continue;
    std::erase(missing, member.name);
    if (node.birth().MissesFounder(member.id, member.name))
      unmet.insert(member.name);
  }
  if (missing.empty() && unmet.empty()) return "";
  if (missing.empty()) {
    return absl::StrCat(
        "no cluster is bootstrapped until all founders have --founders ",
        Escape(absl::StrJoin(self.founders, ",")),
        "; running, but not known to have that list: ",
        Escape(absl::StrJoin(unmet, ", ")));
  }
  // The members of another cluster are not among this node's members.
  return absl::StrCat(
      "no cluster is bootstrapped until all founders have met; ",
      self.knows_predecessor ? "down, or still in the earlier cluster that "
                               "this member has heard of: "
                             : "missing: ",
      Escape(absl::StrJoin(missing, ", ")));
}

Answer AnswerInit(const Node& node) {
  if (node.is_leaving() || node.has_left())
    return RefuseInit("this member is leaving");
  if (!node.identity().cluster.IsNone()) return DescribeExistingCluster(node);
  const AwaitedOrder awaited = node.FindAwaitedOrder();
  if (awaited.kind != AwaitedOrder::Kind::kNone &&
      awaited.kind != AwaitedOrder::Kind::kInit)
    return RefuseInit(DescribeAwaitedOrder(awaited).text);
  if (node.memory().remembers_cluster()) {
    return RefuseInit(absl::StrCat(
        "this member belongs to cluster ",
        node.memory().cluster.ToShortString(),
        ": start that cluster's members; if they are permanently lost, run "
        "`cachalot recover`"));
  }
  if (!MayBootstrap(node)) {
    if (node.membership().IntroduceSelf().knows_predecessor) {
      return RefuseInit(
          "this member is not a founder, and has heard of a cluster without a "
          "leader: start that cluster's voters; if they are permanently lost, "
          "run `cachalot recover` at a survivor");
    }
    const std::vector<std::string>& founders = node.options().founders;
    return RefuseInit(absl::StrCat(
        "this member is not a founder, and has found no cluster: run "
        "`cachalot init` at ",
        founders.empty() ? "an agent that is named in --founders, or whose "
                           "--join is its own address"
                         : "one of " + Escape(absl::StrJoin(founders, ", "))));
  }
  if (std::string missing = DescribeMissingFounders(node); !missing.empty())
    return {.outcome = Outcome::kUnavailable, .text = std::move(missing)};
  return AnswerBootstrapping(node);
}

}  // namespace cachalot
