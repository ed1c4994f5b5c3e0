#include "tools/agent/json/memory_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "io/os/escape.h"
#include "io/telemetry/order_text.h"
#include "tools/base/words.h"

namespace cachalot::tools {
namespace {

std::string WhereItLooks(const AgentStatus& status) {
  if (status.seeds.empty()) {
    return "the agent knows no address of another member";
  }
  return absl::StrCat(
      "the agent is looking for its cluster at ",
      absl::StrJoin(status.seeds, ", ", absl::StreamFormatter()));
}

}  // namespace

std::string MemoryInWords(const AgentStatus& status) {
  if (status.memory.state_dir.empty())
    return "not stored: the member has no directory";
  const std::string remembered =
      status.memory.cluster.IsNone()
          ? "no cluster"
          : absl::StrCat("cluster ", status.memory.cluster.ToString(),
                         status.memory.has_left ? ", which it left" : "");
  return absl::StrCat(remembered, ", in ", Escape(status.memory.state_dir));
}

std::string WhatToDo(const AgentStatus& status) {
  if (IsBlockedByOrder(status))
    return status.standing.joined ? "" : WhereItLooks(status);
  if (status.awaits_values) {
    return absl::StrCat("wait for at least ", Words(status.quarantine),
                        ": the cluster is new, and stays closed until it has "
                        "all values of the earlier cluster");
  }
  if (status.quarantine > absl::ZeroDuration()) {
    return absl::StrCat(
        "wait for ", Words(status.quarantine),
        ": the cluster is new, and leases from an earlier cluster may still be "
        "valid",
        status.memory.state_dir.empty()
            ? "; a --data-dir, or --bootstrap at the very first start, avoids "
              "this"
            : "; if all its holders have stopped, see `cachalot "
              "end-quarantine`");
  }
  if (status.standing.joined) return "";
  const std::string looks = WhereItLooks(status);
  if (status.memory.state_dir.empty() || status.memory.cluster.IsNone())
    return looks;
  const uint64_t awaited = status.memory.awaited_voters;
  return absl::StrCat(
      looks, "; it belongs to cluster ", status.memory.cluster.ToShortString(),
      " and will not bootstrap another: start that cluster's members, or add "
      "one to --join",
      awaited == 0
          ? ""
          : absl::StrCat(
                "; a new cluster is bootstrapped when ", awaited,
                " more of its ", awaited == 1 ? "voters is" : "voters are",
                " restarted, which proves that the quorum cannot return"),
      "; if they are permanently lost, run `cachalot recover`");
}

}  // namespace cachalot::tools
