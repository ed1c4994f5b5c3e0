#include "io/telemetry/order_text.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/os/escape.h"

namespace cachalot {
namespace {

// A reply has a limited size, and an escaped byte takes four.
std::string ShortenName(const std::string& name) {
  constexpr size_t kNameBytesMax = 64;
  return absl::StrCat(Escape(name.substr(0, kNameBytesMax)),
                      name.size() > kNameBytesMax ? "..." : "");
}

std::string DescribeRecovery(const AwaitedOrder& order) {
  const std::string cluster = order.cluster.ToShortString();
  if (order.evidence == AwaitedOrder::Evidence::kLog) {
    return absl::StrCat(
        "this member keeps its log of cluster ", cluster,
        " until a quorum returns, or until `cachalot recover`. ",
        kCheckVolumes);
  }
  if (order.evidence == AwaitedOrder::Evidence::kMetadata) {
    return absl::StrCat(
        "this member belongs to cluster ", cluster,
        " but has no usable log of it, and will not bootstrap another: start "
        "that cluster's members with their directories. If a quorum of them is "
        "permanently lost, run `cachalot recover`, at a member with a log if "
        "there is one");
  }
  return absl::StrCat(
      "this founder has no log, but ",
      order.address.IsNone() ? "a peer"
                             : "the peer at " + order.address.ToString(),
      " has reported the earlier cluster ", cluster,
      ", so it will not bootstrap another: check that its volume is mounted. "
      "If a quorum is permanently lost, run `cachalot recover` at a survivor "
      "of that cluster that has a log, or else here");
}

std::string DescribeSources(const AwaitedOrder& order) {
  std::vector<std::string> names;
  names.reserve(order.founders.size());
  for (const std::string& name : order.founders)
    names.push_back(ShortenName(name));
  return absl::StrCat(
      "no cluster is bootstrapped, because the founders ",
      absl::StrJoin(names, ", "), " have different values to restore; ",
      order.latest.empty()
          ? "which are the latest cannot be told"
          : absl::StrCat("those of ", ShortenName(order.latest),
                         " are the latest"),
      ". Run `cachalot recover` at the founder whose values are to be kept");
}

std::string DescribeWait(const AwaitedOrder& order) {
  switch (order.kind) {
    case AwaitedOrder::Kind::kNone:
      break;
    case AwaitedOrder::Kind::kInit:
      return "this founder's data directory is blank. If the cluster has run "
             "before, mount its volume and restart it; if this is the "
             "cluster's first start, run `cachalot init`, or call the "
             "library's Init()";
    case AwaitedOrder::Kind::kRecovery:
      return DescribeRecovery(order);
    case AwaitedOrder::Kind::kSource:
      return DescribeSources(order);
    case AwaitedOrder::Kind::kDissolution:
      return absl::StrCat(
          "this member has met cluster ", order.cluster.ToShortString(), " at ",
          order.address.ToString(),
          ", and neither that cluster nor its own ends by itself: run "
          "`cachalot dissolve` at a member of the one that is to end");
    case AwaitedOrder::Kind::kEndOfRestore:
      return "the new cluster stays closed, because no founder sends the rest "
             "of the values that it is restoring: start a founder that has "
             "them. To open without them, run `cachalot end-quarantine` here";
  }
  return "";
}

}  // namespace

OrderStatus DescribeAwaitedOrder(const AwaitedOrder& order) {
  for (const OrderName& known : kOrderNames) {
    if (known.kind == order.kind)
      return {known.name, known.command, DescribeWait(order)};
  }
  return {.kind = "none"};
}

bool IsBlockedByOrder(const AgentStatus& status) {
  return !status.awaited_order.text.empty() &&
         !(status.standing.has_leader && status.standing.has_session);
}

}  // namespace cachalot
