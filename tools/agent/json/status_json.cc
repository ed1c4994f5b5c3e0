#include "tools/agent/json/status_json.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/survival.h"
#include "io/telemetry/survival_text.h"
#include "tools/agent/json/memory_text.h"
#include "tools/agent/json/upgrade_text.h"
#include "tools/agent/monitor/dropped.h"

namespace cachalot::tools {
namespace {

void WriteVoter(JsonWriter& body, const Survival::Voter& voter) {
  body.AddText("name", voter.name);
  body.Add("id", voter.id.ToString());
  body.Add("address", voter.address.ToString());
  body.Add("alive", voter.is_alive);
  body.Add("lacks_log", voter.lacks_log);
  body.AddText("zone", voter.zone);
}

void WriteSurvival(JsonWriter& body, const Survival& survival) {
  body.Add("deaths", survival.deaths);
  body.Add("has_majority", survival.has_majority);
  body.Add("voters_alive", survival.alive_count());
  body.AddList("voters", survival.voters, WriteVoter);
  body.AddList("zones", survival.zones, WriteZone);
}

void WriteMissingVoter(JsonWriter& body, const MissingVoter& voter) {
  body.AddText("name", voter.name);
  body.Add("id", voter.id.ToString());
  body.Add("address", voter.address.ToString());
  body.Add("silent_ms", absl::ToInt64Milliseconds(voter.silent));
}

void WriteOutage(JsonWriter& body, const Outage& outage) {
  body.Add("kind", OutageKindName(outage.kind));
  body.Add("leaderless_ms", absl::ToInt64Milliseconds(outage.leaderless));
  body.Add("hears_nobody", outage.hears_nobody);
  body.Add("voters", outage.voters);
  body.AddList("missing", outage.missing, WriteMissingVoter);
  const std::string text = DescribeOutage(outage);
  if (!text.empty()) body.Add("text", text);
}

void WriteAwaitedOrder(JsonWriter& body, const OrderStatus& order) {
  body.AddText("kind", order.kind.empty() ? "none" : order.kind);
  body.AddText("command", order.command);
  body.AddText("text", order.text);
}

// The table of `status` has these in several rows.
std::string DescribeNextStep(const AgentStatus& status) {
  const std::string to_do = WhatToDo(status);
  if (to_do.empty() && status.outage.kind == Outage::Kind::kMajorityLost)
    return DescribeOutage(status.outage);
  const std::string& order = status.awaited_order.text;
  return absl::StrCat(to_do, to_do.empty() || order.empty() ? "" : "; ", order);
}

void WriteLimits(JsonWriter& body, const std::vector<LimitUse>& limits) {
  for (const LimitUse& limit : limits) {
    body.AddObject(limit.name, [&] {
      body.Add("used", limit.used);
      body.Add("max", limit.max);
    });
  }
}

// Whether a member counts: it is there, or its vote is still needed.
bool Counts(const MemberInfo& member) {
  return member.state == MemberState::kAlive ||
         member.state == MemberState::kSuspect ||
         member.role == MemberRole::kVoter ||
         member.role == MemberRole::kLeader;
}

}  // namespace

void WriteZone(JsonWriter& body, const Survival::Zone& zone) {
  body.AddText("name", zone.name);
  body.Add("voters", zone.voters);
  body.Add("loss_tolerated", zone.is_loss_tolerated);
}

void WriteStatus(JsonWriter& body, const AgentStatus& status) {
  body.AddText("name", status.name);
  body.Add("id", status.id.ToString());
  body.Add("address", status.address.ToString());
  body.Add("cluster", status.cluster.IsNone() ? "" : status.cluster.ToString());
  body.AddText("cluster_name", status.cluster_name);
  body.Add("token_base", status.token_base.ToString());
  body.Add("token_lead_ms", absl::ToInt64Milliseconds(status.token_lead));
  body.Add("joined", status.standing.joined);
  body.Add("has_leader", status.standing.has_leader);
  body.Add("has_session", status.standing.has_session);
  body.Add("ready", IsReady(status));
  body.Add("unanswered_ms", absl::ToInt64Milliseconds(status.stalled));
  body.AddText("zone", status.zone);
  body.Add("round_trip_ms", absl::ToInt64Milliseconds(absl::Ceil(
                                status.round_trip, absl::Milliseconds(1))));
  body.Add("election_timeout_ms",
           absl::ToInt64Milliseconds(status.election_timeout));
  body.Add("role", MemberRoleName(status.role));
  body.Add("term", status.term.value());
  body.Add("leader", status.leader.IsNone() ? "" : status.leader.ToString());
  body.Add("commit", status.commit.value());
  body.Add("applied", status.applied.value());
  body.Add("members_alive", status.members_alive);
  body.AddObject("survival", [&] { WriteSurvival(body, status.survival); });
  body.AddObject("outage", [&] { WriteOutage(body, status.outage); });
  body.Add("problems", status.problems);
  body.Add("release", status.release);
  body.AddObject("upgrade", [&] { WriteUpgrade(body, status.upgrade); });
  body.Add("orphaned_values", status.orphaned_values);
  body.Add("other_clusters", status.other_clusters);
  body.Add("duplicates", status.duplicates);
  body.AddText("state_dir", status.memory.state_dir);
  body.Add("remembered", status.memory.cluster.IsNone()
                             ? ""
                             : status.memory.cluster.ToString());
  body.Add("has_left", status.memory.has_left);
  body.Add("awaited_voters", status.memory.awaited_voters);
  body.AddArray("seeds", [&] {
    for (const Address& seed : status.seeds) body.Value(seed.ToString());
  });
  body.Add("quarantine_ms", absl::ToInt64Milliseconds(status.quarantine));
  body.Add("awaits_values", status.awaits_values);
  body.AddObject("awaited_order",
                 [&] { WriteAwaitedOrder(body, status.awaited_order); });
  body.Add("to_do", DescribeNextStep(status));
  body.Add("locks", status.locks);
  if (!status.limits.empty())
    body.AddObject("limits", [&] { WriteLimits(body, status.limits); });
  body.Add("elections_won", status.elections_won);
  body.Add("snapshots_sent", status.snapshots_sent);
  body.Add("snapshots_installed", status.snapshots_installed);
  body.Add("frames_received", status.frames_received);
  body.Add("datagrams_received", status.datagrams_received);
  body.Add("longest_turn_ms", absl::ToInt64Milliseconds(status.longest_turn));
  body.Add("busiest_turn_ms", absl::ToInt64Milliseconds(status.busiest_turn));
  body.Add("saves", status.saves.saves);
  body.Add("saving_ms", absl::ToInt64Milliseconds(status.saves.total));
  body.Add("longest_save_ms", absl::ToInt64Milliseconds(status.saves.longest));
  body.AddObject("dropped", [&] {
    for (const Dropped& dropped : kDropped)
      body.Add(dropped.name, status.*dropped.counter);
  });
}

std::vector<MemberInfo> MembersToShow(std::vector<MemberInfo> members,
                                      bool all) {
  if (!all) std::erase_if(members, [](const auto& m) { return !Counts(m); });
  std::ranges::sort(members, {},
                    [](const auto& m) { return std::tie(m.name, m.id); });
  return members;
}

}  // namespace cachalot::tools
