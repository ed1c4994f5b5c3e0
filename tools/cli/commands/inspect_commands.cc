#include "tools/cli/commands/inspect_commands.h"

#include <unistd.h>

#include <memory>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "io/api/lock_query.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/os/wait_deadline.h"
#include "io/record/replay.h"
#include "tools/agent/json/json_writer.h"
#include "tools/agent/json/lock_json.h"
#include "tools/base/output.h"
#include "tools/base/words.h"
#include "tools/cli/client/command_session.h"
#include "tools/cli/replay/replay_command.h"

namespace cachalot::tools {
namespace {

// How many locks `why` follows.
constexpr size_t kExplainedMax = 16;
// After so long without an event a watch sees whether its agent still answers.
constexpr absl::Duration WatchRound() { return absl::Seconds(10); }

// "n1 for backup (shared)".
std::string Who(const std::string& member, const std::string& owner,
                const Demand& demand) {
  return absl::StrCat(Escape(member), owner.empty() ? "" : " for ",
                      Escape(owner), " (", Describe(demand), ")");
}

std::string InWords(const LockEvent& event) {
  std::string words =
      absl::StrCat(LockEventName(event.kind), " ", Escape(event.key), ": ");
  if (event.kind == LockEvent::Kind::kDelayEnded) {
    return words + "the lock is available again";
  }
  const bool is_value = event.kind == LockEvent::Kind::kValueSet;
  if (is_value && event.token.IsNone()) {
    return words + "erased because the lock is no longer in use";
  }
  absl::StrAppend(&words, Who(event.member, event.owner, event.demand));
  if (!event.token.IsNone()) {
    absl::StrAppend(&words, ", token ", event.token.ToString());
  }
  if (is_value || !event.text.empty()) {
    absl::StrAppend(&words, ", \"", Escape(event.text), "\"");
  }
  return words;
}

std::string InWords(const std::string& key, const LockState& lock) {
  std::string words = absl::StrCat(Escape(key), "\n");
  const auto add_if_any = [&words](const char* before,
                                   const std::string& text) {
    if (!text.empty()) absl::StrAppend(&words, before, Escape(text), "\n");
  };
  const auto add_client = [&words](const std::string& client,
                                   absl::Duration age) {
    if (!client.empty())
      absl::StrAppend(&words, "    client ", ClientInWords(client, age), "\n");
  };
  if (lock.holders.empty()) absl::StrAppend(&words, "  no holder\n");
  for (const LockInfo& holder : lock.holders) {
    absl::StrAppend(&words, holder.is_cached ? "  cached by " : "  held by ",
                    Who(holder.holder_name, holder.owner, holder.demand),
                    ", token ", holder.token.ToString(), ", lease ",
                    Words(holder.lease_remaining), ", session ",
                    Words(holder.session_remaining), "\n");
    add_if_any("    revoked: ", holder.revoke_reason);
    add_if_any("    waiting for ", holder.waits_for);
    add_client(holder.client, holder.held_for);
  }
  if (lock.delay_remaining > absl::ZeroDuration()) {
    absl::StrAppend(&words, "  delayed after a loss, for another ",
                    Words(lock.delay_remaining), "\n");
  }
  size_t place = 0;
  for (const WaiterInfo& waiter : lock.waiters) {
    absl::StrAppend(&words, "  waiter ", ++place, ": ",
                    Who(waiter.name, waiter.owner, waiter.demand), "\n");
    add_if_any("    also waiting for ", waiter.waits_for);
    add_client(waiter.client, waiter.waited);
  }
  if (lock.more)
    absl::StrAppend(&words, "  more are not shown: see `cachalot locks`\n");
  add_if_any(lock.value_stays ? "  value (persistent): " : "  value: ",
             lock.value);
  for (const LockEvent& event : lock.events) {
    absl::StrAppend(&words, "  ", Words(event.age), " ago ", InWords(event),
                    "\n");
  }
  return words;
}

Asked Get(const ClientOptions& options, const std::string& key,
          GetOptions how) {
  return AskOrRefuse(
      options,
      ClusterRequest{GetRequest{.key = key, .with_events = how.with_events},
                     how.local},
      absl::StrCat("cannot read ", Escape(key)));
}

Asked GetFrom(const Node& node, const ClientOptions& options,
              const GetRequest& request) {
  Answer answer = node.LocalLock(request, node.now());
  if (answer.outcome == Outcome::kOk) {
    return {LocalReply{{.answer = std::move(answer)}}};
  }
  return {.exit_code = Refuse(options, "not in this record", answer)};
}

}  // namespace

ExitCode Explain(const ClientOptions& options,
                 const InspectArguments& arguments) {
  std::vector<std::string> keys = {arguments.key};
  const auto follow = [&keys](const std::string& key) {
    if (!key.empty() && !absl::c_linear_search(keys, key)) keys.push_back(key);
  };
  Json body = {{"linearizable", !arguments.local}, {"locks", Json::array()}};
  std::string words = arguments.local
                          ? "According to this agent (may be stale):\n"
                          : "According to the leader:\n";
  std::unique_ptr<Replay> past;
  if (!arguments.record.empty()) {
    auto replay = ReplayUntil(arguments.record, arguments.at);
    if (!replay.ok()) return Fail(kProgram, replay.status());
    past = *std::move(replay);
    const std::string at =
        MomentInWords(past->TimeOf(past->node()->now().fast));
    body["linearizable"] = false;
    body["at"] = at;
    words = absl::StrCat("According to ", Escape(past->node()->options().name),
                         " at ", at, ":\n");
  }
  for (size_t i = 0; i < keys.size() && i < kExplainedMax; ++i) {
    const Asked asked = past != nullptr
                            ? GetFrom(*past->node(), options,
                                      {.key = keys[i], .with_events = i == 0})
                            : Get(options, keys[i], {arguments.local, i == 0});
    if (!asked.reply.has_value()) return asked.exit_code;
    const LockState lock = LockState::From(asked.reply->answer);
    body["locks"].push_back(ObjectToJson(WriteState, keys[i], lock));
    absl::StrAppend(&words, InWords(keys[i], lock));
    for (const LockInfo& holder : lock.holders) follow(holder.waits_for);
    for (const WaiterInfo& waiter : lock.waiters) follow(waiter.waits_for);
  }
  return Finish(options.json ? WriteJson(body) : WriteOutput(words));
}

ExitCode ShowValue(const ClientOptions& options,
                   const InspectArguments& arguments) {
  const Asked asked = Get(options, arguments.key, {arguments.local});
  if (!asked.reply.has_value()) return asked.exit_code;
  const LockState lock = LockState::From(asked.reply->answer);
  if (options.json)
    return Finish(WriteJson(ObjectToJson(WriteValue, arguments.key, lock)));
  return Finish(WriteOutput(
      isatty(STDOUT_FILENO) == 1 ? Escape(lock.value) + "\n" : lock.value));
}

ExitCode Watch(const ClientOptions& options,
               const InspectArguments& arguments) {
  bool has_begun = false;
  uint64_t count = 0;
  const auto print = [&](const LockEvents& news) -> std::optional<ExitCode> {
    absl::Status written;
    if (news.missed) {
      const char* const word =
          std::exchange(has_begun, true) ? "missed" : "watching";
      written = options.json ? WriteJson({{"event", word}})
                             : WriteOutput(absl::StrCat(word, "\n"));
    }
    for (const LockEvent& event : news.events) {
      written = options.json ? WriteJson(ObjectToJson(WriteEvent, event))
                             : WriteOutput(InWords(event) + "\n");
      if (!written.ok() || ++count == arguments.count) return Finish(written);
    }
    if (!written.ok()) return Finish(written);
    return std::nullopt;
  };
  return Follow(options, arguments, print);
}

ExitCode Follow(
    const ClientOptions& options, const InspectArguments& arguments,
    absl::FunctionRef<std::optional<ExitCode>(const LockEvents&)> take) {
  const std::string doing =
      absl::StrCat("cannot watch ", Escape(arguments.key));
  CommandSession session(options, HolderRole::kScript);
  WatchRequest request = {.key = arguments.key,
                          .is_prefix = arguments.prefix,
                          .wait = WatchRound()};
  bool is_waiting = false;
  while (true) {
    const Answer answer = session.Ask(request);
    if (!session.has_reached_agent()) return Refuse(options, doing, answer);
    const bool was_waiting =
        std::exchange(is_waiting, answer.outcome == Outcome::kUnavailable);
    if (is_waiting) {
      if (!was_waiting) {
        Complain(absl::StrCat("waiting: ", Escape(answer.text)));
      }
      continue;
    }
    if (answer.outcome != Outcome::kOk) return Refuse(options, doing, answer);
    request.from = answer.news.next;
    if (const std::optional<ExitCode> end = take(answer.news)) return *end;
  }
}

}  // namespace cachalot::tools
