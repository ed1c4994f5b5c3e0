#include "tools/cli/commands/client_commands.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "engine/types/demand.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "engine/types/survival.h"
#include "io/api/lock_query.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/telemetry/agent_status.h"
#include "io/telemetry/survival_text.h"
#include "tools/agent/json/json_writer.h"
#include "tools/agent/json/lock_json.h"
#include "tools/agent/json/memory_text.h"
#include "tools/agent/json/status_json.h"
#include "tools/agent/json/upgrade_text.h"
#include "tools/agent/monitor/dropped.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/table.h"
#include "tools/base/words.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

namespace {

// "2 undecodable, 1 for another node".
std::string DroppedInWords(const AgentStatus& status) {
  std::vector<std::string> parts;
  for (const Dropped& dropped : kDropped) {
    const uint64_t count = status.*dropped.counter;
    if (count > 0) parts.push_back(absl::StrCat(count, " ", dropped.words));
  }
  return parts.empty() ? "nothing" : absl::StrJoin(parts, ", ");
}

// "n1 (1ea2f691)", the name if it is known.
std::string LeaderInWords(const AgentStatus& status) {
  if (status.leader.IsNone()) return "none";
  for (const Survival::Voter& voter : status.survival.voters) {
    if (voter.id != status.leader || voter.name.empty()) continue;
    return absl::StrCat(Escape(voter.name), " (", voter.id.ToShortString(),
                        ")");
  }
  return status.leader.ToString();
}

// All pages of the list.
Asked AskForLocks(const ClientOptions& options,
                  const ListArguments& arguments) {
  ListLocksRequest request = {.prefix = arguments.prefix};
  std::vector<LockInfo> locks;
  while (true) {
    Asked page =
        AskOrRefuse(options, ClusterRequest{request, arguments.local}, "locks");
    if (!page.reply.has_value()) return page;
    Answer& answer = page.reply->answer;
    for (LockInfo& lock : answer.locks) locks.push_back(std::move(lock));
    if (!answer.more || locks.empty()) {
      const LockFilter filter = {.holder = arguments.holder,
                                 .unheld = arguments.unheld};
      std::erase_if(
          locks, [&](const LockInfo& lock) { return !filter.Accepts(lock); });
      answer.locks = std::move(locks);
      return page;
    }
    request.after = locks.back().key;
    request.after_token = locks.back().token;
  }
}

std::string UnheldInWords(const std::vector<LockInfo>& locks) {
  Table table({"KEY", "VALUE", "DELAY LEFT", "WAITERS"});
  for (const LockInfo& lock : locks) {
    const char* const value = lock.value_stays ? "stays" : "yes";
    table.Add({Escape(lock.key), lock.has_value ? value : "no",
               Words(lock.delay_remaining), absl::StrCat(lock.waiters)});
  }
  return table.ToString();
}

// All pages of the queue of a key, with who holds it.
Asked AskForWaiters(const ClientOptions& options, const std::string& key) {
  ListWaitersRequest request = {.key = key};
  std::vector<WaiterInfo> waiters;
  while (true) {
    Asked page = AskOrRefuse(options, ClusterRequest{request}, "waiters");
    if (!page.reply.has_value()) return page;
    Answer& answer = page.reply->answer;
    const bool is_last = !answer.more || answer.waiters.empty();
    std::move(answer.waiters.begin(), answer.waiters.end(),
              std::back_inserter(waiters));
    if (is_last) {
      answer.waiters = std::move(waiters);
      return page;
    }
    request.skip = static_cast<uint32_t>(waiters.size());
  }
}

// Who waits for a key, the next to be served first.
ExitCode ListQueue(const ClientOptions& options, const std::string& key) {
  const Asked asked = AskForWaiters(options, key);
  if (!asked.reply.has_value()) return asked.exit_code;
  const Answer& answer = asked.reply->answer;
  if (options.json) {
    Json body;
    AddText(body, "key", key);
    if (answer.holder.has_value())
      body["lock"] = ObjectToJson(WriteLock, *answer.holder);
    body["waiters"] = ListToJson(answer.waiters, WriteWaiter);
    return Finish(WriteJson(body));
  }
  Table table({"PLACE", "WAITER", "MODE", "OWNER", "CLIENT"});
  for (size_t i = 0; i < answer.waiters.size(); ++i) {
    const WaiterInfo& waiter = answer.waiters[i];
    table.Add({absl::StrCat(i + 1), Escape(waiter.name),
               Describe(waiter.demand), Escape(waiter.owner),
               ClientInWords(waiter.client, waiter.waited)});
  }
  return Finish(WriteOutput(table.ToString()));
}

}  // namespace

ExitCode ListLocks(const ClientOptions& options,
                   const ListArguments& arguments) {
  if (!arguments.waiters.empty()) return ListQueue(options, arguments.waiters);
  const Asked asked = AskForLocks(options, arguments);
  if (!asked.reply.has_value()) return asked.exit_code;
  const std::vector<LockInfo>& locks = asked.reply->answer.locks;
  if (options.json) {
    return Finish(WriteJson({{"locks", ListToJson(locks, WriteLock)}}));
  }
  if (arguments.unheld) return Finish(WriteOutput(UnheldInWords(locks)));
  Table table({"KEY", "HOLDER", "MODE", "LEASE LEFT", "SESSION LEFT", "WAITERS",
               "TOKEN", "OWNER", "CLIENT"});
  for (const LockInfo& lock : locks) {
    table.Add({Escape(lock.key), Escape(lock.holder_name),
               Describe(lock.demand), Words(lock.lease_remaining),
               Words(lock.session_remaining), absl::StrCat(lock.waiters),
               lock.token.ToString(), Escape(lock.owner),
               ClientInWords(lock.client, lock.held_for)});
  }
  return Finish(WriteOutput(table.ToString()));
}

ExitCode ListMembers(const ClientOptions& options,
                     const ListArguments& arguments) {
  const Asked asked = AskOrRefuse(
      options, ClusterRequest{ListMembersRequest(), arguments.local},
      "members");
  if (!asked.reply.has_value()) return asked.exit_code;
  const std::vector<MemberInfo> members =
      MembersToShow(asked.reply->answer.members, arguments.all);
  if (options.json) {
    return Finish(WriteJson({{"members", ListToJson(members, WriteMember)}}));
  }
  const bool has_zones = absl::c_any_of(
      members, [](const auto& member) { return !member.zone.empty(); });
  std::vector<std::string> row = {"NAME", "ADDRESS", "STATE", "ROLE", "ID"};
  if (has_zones) row.emplace_back("ZONE");
  row.emplace_back("RELEASE");
  Table table(row);
  for (const MemberInfo& member : members) {
    row = {Escape(member.name), member.address.ToString(),
           MemberStateName(member.state), MemberRoleName(member.role),
           member.id.ToShortString()};
    if (has_zones) row.push_back(Escape(member.zone));
    row.push_back(member.release.empty() ? "-" : Escape(member.release));
    table.Add(row);
  }
  const absl::Status written = WriteOutput(table.ToString());
  // Not on stdout, where scripts count the lines.
  const std::optional<LocalReply> reply = AskQuietly(options, StatusRequest());
  if (reply.has_value() && reply->status.has_value() &&
      !reply->status->upgrade.pending.empty()) {
    Complain("upgrade: " + UpgradeInWords(reply->status->upgrade));
  }
  return Finish(written);
}

namespace {

bool AwaitReady(ClientOptions options, absl::Duration wait) {
  const WaitDeadline deadline = WaitDeadline::After(wait);
  options.timeout = std::min(options.timeout, wait);
  do {
    const std::optional<LocalReply> reply =
        AskQuietly(options, StatusRequest());
    if (reply.has_value() && reply->status.has_value() &&
        IsReady(*reply->status))
      return true;
  } while (!deadline.has_passed() && Pause(absl::Milliseconds(50)));
  return false;
}

ExitCode PrintStatus(const ClientOptions& options) {
  const Asked asked =
      AskOrRefuse(options, StatusRequest(), "cannot get the status");
  if (!asked.reply.has_value()) return asked.exit_code;
  if (!asked.reply->status.has_value()) {
    return Refuse(options, "cannot get the status",
                  {.outcome = Outcome::kUnavailable, .text = "empty reply"});
  }
  const AgentStatus& status = *asked.reply->status;
  if (options.json) {
    return Finish(WriteJson(ObjectToJson(WriteStatus, status)));
  }
  Table table({"name", Escape(status.name)});
  table.Add({"id", status.id.ToString()});
  table.Add({"address", status.address.ToString()});
  if (!status.zone.empty()) table.Add({"zone", Escape(status.zone)});
  table.Add({"standing", std::string(StandingInWords(status))});
  table.Add({"role", MemberRoleName(status.role)});
  table.Add({"term", absl::StrCat(status.term.value())});
  table.Add({"leader", LeaderInWords(status)});
  table.Add({"cluster",
             status.cluster.IsNone() ? "none" : status.cluster.ToString()});
  table.Add({"metadata", MemoryInWords(status)});
  if (const std::string to_do = WhatToDo(status); !to_do.empty()) {
    table.Add({"to do", to_do});
  }
  if (status.token_lead > absl::ZeroDuration()) {
    table.Add({"tokens",
               absl::StrCat(
                   "up to ", Words(status.token_lead),
                   " ahead of the clock; older backups may not cover them")});
  }
  if (!status.release.empty()) {
    table.Add({"releases", ReleasesInWords(status.upgrade)});
    table.Add({"upgrade", UpgradeInWords(status.upgrade)});
  }
  const bool is_count_stale =
      status.outage.hears_nobody && status.members_alive > 1;
  table.Add({"members alive",
             absl::StrCat(status.members_alive,
                          is_count_stale ? " when last heard" : "")});
  table.Add({"cluster's voters", DescribeSurvival(status.survival, status.id)});
  if (!status.survival.zones.empty())
    table.Add({"zones", DescribeZones(status.survival)});
  if (status.round_trip > absl::ZeroDuration()) {
    const absl::Duration trip =
        absl::Ceil(status.round_trip, absl::Milliseconds(1));
    table.Add({"round trip",
               absl::StrCat(Words(trip), " to a quorum; election timeout ",
                            Words(status.election_timeout))});
  }
  if (status.outage.kind != Outage::Kind::kNone) {
    table.Add({"no leader", DescribeOutage(status.outage)});
  }
  if (status.outage.kind == Outage::Kind::kMajorityLost) {
    table.Add({"missing voters", DescribeMissingVoters(status.outage)});
  }
  table.Add({"locks", absl::StrCat(status.locks)});
  table.Add({"log", absl::StrCat("committed ", status.commit.value(),
                                 ", applied ", status.applied.value())});
  table.Add(
      {"snapshots", absl::StrCat(status.snapshots_sent, " sent, ",
                                 status.snapshots_installed, " installed")});
  table.Add({"elections won", absl::StrCat(status.elections_won)});
  table.Add({"dropped", DroppedInWords(status)});
  table.Add({"longest turn",
             absl::StrCat(Words(status.longest_turn), "; the busiest took ",
                          Words(status.busiest_turn), " of CPU time")});
  if (status.saves.saves > 0) {
    table.Add(
        {"saves",
         absl::StrCat(status.saves.saves, " in ", Words(status.saves.total),
                      "; the longest took ", Words(status.saves.longest))});
  }
  for (const std::string& problem : status.problems) {
    table.Add({"problem", Escape(problem)});
  }
  return Finish(WriteOutput(table.ToString()));
}

}  // namespace

ExitCode ShowStatus(const ClientOptions& options, absl::Duration wait) {
  const bool is_late =
      wait > absl::ZeroDuration() && !AwaitReady(options, wait);
  const ExitCode code = PrintStatus(options);
  if (!is_late || code != ExitCode::kOk) return code;
  Complain(absl::StrCat("the agent was not ready to grant locks within ",
                        Words(wait), "; its status says why"));
  return ExitCode::kUnavailable;
}

}  // namespace cachalot::tools
