#include "tests/tools/http/former/status_json.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/survival.h"
#include "io/telemetry/survival_text.h"
#include "tests/tools/http/former/upgrade_text.h"
#include "tools/json/memory_text.h"
#include "tools/monitor/dropped.h"

namespace cachalot::tools::former {
namespace {

Json SurvivalToJson(const Survival& survival) {
  Json body;
  body["deaths"] = survival.deaths;
  body["has_majority"] = survival.has_majority;
  body["voters_alive"] = survival.alive_count();
  body["voters"] = Json::array();
  for (const Survival::Voter& voter : survival.voters) {
    Json& each = body["voters"].emplace_back(Json::object());
    AddText(each, "name", voter.name);
    each["id"] = voter.id.ToString();
    each["address"] = voter.address.ToString();
    each["alive"] = voter.is_alive;
    each["lacks_log"] = voter.lacks_log;
    AddText(each, "zone", voter.zone);
  }
  body["zones"] = ZonesToJson(survival);
  return body;
}

Json OutageToJson(const Outage& outage) {
  Json body;
  body["kind"] = OutageKindName(outage.kind);
  body["leaderless_ms"] = absl::ToInt64Milliseconds(outage.leaderless);
  body["hears_nobody"] = outage.hears_nobody;
  body["voters"] = outage.voters;
  body["missing"] = Json::array();
  for (const MissingVoter& voter : outage.missing) {
    Json& each = body["missing"].emplace_back(Json::object());
    AddText(each, "name", voter.name);
    each["id"] = voter.id.ToString();
    each["address"] = voter.address.ToString();
    each["silent_ms"] = absl::ToInt64Milliseconds(voter.silent);
  }
  const std::string text = DescribeOutage(outage);
  if (!text.empty()) body["text"] = text;
  return body;
}

// Whether a member counts: it is there, or its vote is still needed.
bool Counts(const MemberInfo& member) {
  return member.state == MemberState::kAlive ||
         member.state == MemberState::kSuspect ||
         member.role == MemberRole::kVoter ||
         member.role == MemberRole::kLeader;
}

}  // namespace

Json ZonesToJson(const Survival& survival) {
  Json zones = Json::array();
  for (const Survival::Zone& zone : survival.zones) {
    Json& each = zones.emplace_back(Json::object());
    AddText(each, "name", zone.name);
    each["voters"] = zone.voters;
    each["loss_tolerated"] = zone.is_loss_tolerated;
  }
  return zones;
}

Json StatusToJson(const AgentStatus& status) {
  Json body;
  AddText(body, "name", status.name);
  body["id"] = status.id.ToString();
  body["address"] = status.address.ToString();
  body["cluster"] = status.cluster.IsNone() ? "" : status.cluster.ToString();
  AddText(body, "cluster_name", status.cluster_name);
  body["token_base"] = status.token_base.ToString();
  body["token_lead_ms"] = absl::ToInt64Milliseconds(status.token_lead);
  body["joined"] = status.standing.joined;
  body["has_leader"] = status.standing.has_leader;
  body["has_session"] = status.standing.has_session;
  body["ready"] = IsReady(status);
  body["unanswered_ms"] = absl::ToInt64Milliseconds(status.stalled);
  AddText(body, "zone", status.zone);
  body["round_trip_ms"] = absl::ToInt64Milliseconds(
      absl::Ceil(status.round_trip, absl::Milliseconds(1)));
  body["election_timeout_ms"] =
      absl::ToInt64Milliseconds(status.election_timeout);
  body["role"] = MemberRoleName(status.role);
  body["term"] = status.term.value();
  body["leader"] = status.leader.IsNone() ? "" : status.leader.ToString();
  body["commit"] = status.commit.value();
  body["applied"] = status.applied.value();
  body["members_alive"] = status.members_alive;
  body["survival"] = SurvivalToJson(status.survival);
  body["outage"] = OutageToJson(status.outage);
  body["problems"] = status.problems;
  body["release"] = status.release;
  body["upgrade"] = UpgradeToJson(status.upgrade);
  body["orphaned_values"] = status.orphaned_values;
  body["other_clusters"] = status.other_clusters;
  body["duplicates"] = status.duplicates;
  AddText(body, "state_dir", status.memory.state_dir);
  body["remembered"] =
      status.memory.cluster.IsNone() ? "" : status.memory.cluster.ToString();
  body["has_left"] = status.memory.has_left;
  body["awaited_voters"] = status.memory.awaited_voters;
  body["seeds"] = Json::array();
  for (const Address& seed : status.seeds) {
    body["seeds"].push_back(seed.ToString());
  }
  body["quarantine_ms"] = absl::ToInt64Milliseconds(status.quarantine);
  const std::string to_do = WhatToDo(status);
  const bool is_lost = status.outage.kind == Outage::Kind::kMajorityLost;
  body["to_do"] =
      to_do.empty() && is_lost ? DescribeOutage(status.outage) : to_do;
  body["locks"] = status.locks;
  for (const LimitUse& limit : status.limits) {
    body["limits"][limit.name] = {{"used", limit.used}, {"max", limit.max}};
  }
  body["elections_won"] = status.elections_won;
  body["snapshots_sent"] = status.snapshots_sent;
  body["snapshots_installed"] = status.snapshots_installed;
  body["frames_received"] = status.frames_received;
  body["datagrams_received"] = status.datagrams_received;
  body["longest_turn_ms"] = absl::ToInt64Milliseconds(status.longest_turn);
  body["busiest_turn_ms"] = absl::ToInt64Milliseconds(status.busiest_turn);
  body["saves"] = status.saves.saves;
  body["saving_ms"] = absl::ToInt64Milliseconds(status.saves.total);
  body["longest_save_ms"] = absl::ToInt64Milliseconds(status.saves.longest);
  for (const Dropped& dropped : kDropped) {
    body["dropped"][dropped.name] = status.*dropped.counter;
  }
  return body;
}

std::vector<MemberInfo> MembersToShow(std::vector<MemberInfo> members,
                                      bool all) {
  if (!all) std::erase_if(members, [](const auto& m) { return !Counts(m); });
  std::sort(members.begin(), members.end(), [](const auto& a, const auto& b) {
    return std::tie(a.name, a.id) < std::tie(b.name, b.id);
  });
  return members;
}

}  // namespace cachalot::tools::former
