// cachalot: runs an agent, and talks to one.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "io/os/escape.h"
#include "tools/base/exit_codes.h"
#include "tools/base/flags.h"
#include "tools/base/init_process.h"
#include "tools/base/output.h"
#include "tools/base/version.h"
#include "tools/cli/arguments.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/command_line.h"
#include "tools/cli/commands/admin_commands.h"
#include "tools/cli/commands/client_commands.h"
#include "tools/cli/commands/dissolve_command.h"
#include "tools/cli/commands/init_command.h"
#include "tools/cli/commands/inspect_commands.h"
#include "tools/cli/commands/leave_command.h"
#include "tools/cli/commands/lock_commands.h"
#include "tools/cli/help.h"
#include "tools/cli/job_flags.h"
#include "tools/cli/run/hold_lock.h"
#include "tools/cli/run/recipe_commands.h"
#include "tools/cli/run/run_command.h"
#include "tools/cli/run/watchdog.h"
#include "tools/install/command_page.h"

namespace cachalot::tools {
namespace {

// What all commands have that print what an agent answers.
CLI::App& AddClientCommand(CLI::App& app, ClientOptions& options,
                           const std::string& name,
                           const std::string& description,
                           const std::string& example) {
  CLI::App& command = AddCommand(app, name, description, example);
  AddAgentOptions(command, options);
  command.add_flag("--json", options.json,
                   "print the result as one line of JSON");
  return command;
}

// Adds the flag that says that `texts` and `lists` are escaped as all output
// is.
void AddEscaped(CLI::App& command, std::vector<std::string*> texts,
                const std::string& what_is,
                std::vector<std::vector<std::string>*> lists = {}) {
  const std::string description = absl::StrCat(
      what_is, " escaped as in the output: \\\\ is a backslash, \\xNN a byte");
  const CLI::Option* escaped = command.add_flag("--escaped", description);
  command.parse_complete_callback([escaped, texts = std::move(texts),
                                   lists = std::move(lists)]() mutable {
    if (escaped->count() == 0) return;
    for (std::vector<std::string>* list : lists) {
      for (std::string& text : *list) texts.push_back(&text);
    }
    for (std::string* text : texts) {
      std::optional<std::string> bytes = Unescape(*text);
      if (!bytes.has_value()) {
        throw CLI::ValidationError(
            "--escaped", absl::StrCat("\"", *text,
                                      "\" has a backslash that starts neither "
                                      "\\\\ nor \\xNN"));
      }
      *text = *std::move(bytes);
    }
  });
}

void AddKey(CLI::App& command, LockArguments& lock) {
  // CLI11 2.4 refuses an operand "key" beside the option --key.
  AddOperand(command, "KEY", lock.key, "the name of the lock, 1 to 1024 bytes")
      ->required();
  AddEscaped(command, {&lock.key, &lock.owner, &lock.heir}, "KEY and LABEL are",
             {&lock.also_exclusive, &lock.also_shared});
}

CLI::Option* AddOwner(CLI::App& command, LockArguments& lock,
                      const std::string& description) {
  return AddOption(command, "--owner", "LABEL", lock.owner, description);
}

// For a proof that is given: "" is what a script passes that has none. It must
// not count as left out, or the environment would prove what is not the
// script's.
std::string RefuseEmpty(const std::string& text) {
  return text.empty() ? "the value is empty; was the lock acquired?" : "";
}

std::string RequireText(const std::string& text) {
  return text.empty() ? "must not be empty" : "";
}

CLI::Option* AddLocal(CLI::App& command, bool& local) {
  return command.add_flag("--local", local,
                          "answer from this agent's state, which may be stale, "
                          "without asking the leader");
}

// What proves that renew and release come from the holder.
void AddProof(CLI::App& command, LockArguments& lock) {
  AddOption(command, "--token", "TOKEN", lock.token,
            "the fencing token that lock or try printed [$CACHALOT_TOKEN]")
      ->check(RefuseEmpty);
  AddOwner(command, lock,
           "instead of a token: the label with which the lock was acquired "
           "[$CACHALOT_OWNER]")
      ->check(RefuseEmpty)
      ->excludes("--token");
}

void AddDemand(CLI::App& command, LockArguments& lock) {
  AddChoice<LockMode>(command, "--mode", lock.demand.mode,
                      {{"exclusive", LockMode::kExclusive},
                       {"shared", LockMode::kShared},
                       {"protected-write", LockMode::kProtectedWrite},
                       {"concurrent-write", LockMode::kConcurrentWrite},
                       {"concurrent-read", LockMode::kConcurrentRead},
                       {"null", LockMode::kNull}},
                      "exclusive, shared, protected-write, concurrent-write, "
                      "concurrent-read or null [exclusive]");
  AddOption(command, "--permits", "N", lock.demand.permits,
            "make the lock a semaphore, and take it only if at most N "
            "permits are then taken")
      ->check(CLI::Range(1, static_cast<int>(kPermitsMax)))
      ->excludes("--mode");
  AddOption(command, "--takes", "N", lock.takes, "acquire N of the permits [1]")
      ->check(CLI::Range(1, static_cast<int>(kPermitsMax)))
      ->needs("--permits");
  AddOption(command, "--holding", "TOKEN,...", lock.typed_holding,
            "tokens of locks that the caller keeps while it waits, for "
            "conversion and deadlock detection")
      ->check([](const std::string& text) {
        return FencingToken::Parse(text).has_value()
                   ? std::string()
                   : absl::StrCat(Escape(text), " is not a token");
      })
      ->allow_extra_args(false);
  const auto add_keys = [&](const char* flag, std::vector<std::string>& keys,
                            const char* description) {
    AddOption(command, flag, "KEY", keys, description)->allow_extra_args(false);
  };
  add_keys("--also", lock.also_exclusive,
           "acquire this key too, exclusively and atomically with the first; "
           "can be repeated");
  add_keys("--also-shared", lock.also_shared, "like --also, in shared mode");
  AddDuration(command, "--delay", lock.delay,
              "if the lock is lost rather than released, delay the next grant "
              "by this; at most 1m");
}

void AddAcquire(CLI::App& command, LockArguments& lock) {
  AddKey(command, lock);
  AddDuration(command, "--ttl", lock.ttl, "the duration of the lease");
  AddOwner(command, lock,
           "a label that other clients see; it also authorizes renew and "
           "release, so make it unique [$CACHALOT_OWNER]");
  command
      .add_flag("--print-token", lock.print_token,
                "print only the token, for scripts")
      ->excludes("--json");
  AddDemand(command, lock);
}

// For administrators: `release` of a lock that somebody else holds.
void AddForce(CLI::App& release, CommandLine& line) {
  CLI::Option* const force = release.add_flag(
      "--force", line.force,
      "revoke the lock from its holder, or from the grant of --token; an "
      "unreachable holder keeps it for about a minute at most");
  CLI::Option* const reason =
      AddOption(release, "--reason", "TEXT", line.reason,
                "with --force: the explanation that the holder receives, "
                "1 to 256 bytes");
  force->needs(reason);
  reason->needs(force);
  force->excludes(release.get_option("--owner"));
  release.callback([&line] {
    line.exit_code = line.force ? Revoke(line.client, {.key = line.lock.key,
                                                       .token = line.lock.token,
                                                       .reason = line.reason})
                                : Release(line.client, line.lock);
  });
}

void AddRun(CLI::App& app, CommandLine& line) {
  RunArguments& run = line.run;
  CLI::App& command = AddCommand(
      app, "run",
      "Run a command while holding a lock\n\nThe lock is renewed until the "
      "command and all its descendants have exited. If it is about to be lost, "
      "they are terminated before another client can acquire it. The command "
      "finds CACHALOT_KEY, CACHALOT_TOKEN and CACHALOT_AGENT in its "
      "environment.",
      "cachalot run nightly --wait 5m -- ./backup --all", RunExitCodesHelp());
  AddAgentOptions(command, line.client);
  AddDuration(command, "--wait", run.lock.wait,
              "how long to wait for the lock");
  AddKey(command, run.lock);
  AddSupervision(command, run);
  AddCommandOperand(command, run)->required();
  AddDuration(command, "--time-limit", run.time_limit,
              "end the job after this time, with SIGTERM and then SIGKILL; 0s "
              "means never");
  AddDemand(command, run.lock);
  command.callback(
      [&line] { line.run_exit_code = Run(line.client, line.run); });
}

void AddElect(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddCommand(
      app, "elect",
      "Run a command as the leader of an election\n\nWithout a command, it "
      "prints the current leader and each change.",
      "cachalot elect scheduler --value 10.0.0.7:8080 -- ./scheduler\n"
      "  cachalot elect scheduler",
      RunExitCodesHelp());
  AddAgentOptions(command, line.client);
  AddOperand(command, "name", line.lead.lock.key,
             "the name that all candidates share")
      ->required()
      ->check(RequireText);
  AddDuration(command, "--wait", line.lead.lock.wait,
              "how long to wait for the leadership");
  CLI::Option* const value =
      AddOption(command, "--value", "TEXT", line.value,
                "a value for observers, such as the address of the leader");
  CLI::Option* const json = command.add_flag(
      "--json", line.client.json,
      "without a command: print one line of JSON for each change");
  AddSupervision(command, line.lead);
  value->needs(AddCommandOperand(command, line.lead)->excludes(json));
  command.callback([&line] {
    if (line.lead.command.empty()) {
      line.exit_code = ObserveElection(line.client, line.lead.lock.key);
    } else {
      line.run_exit_code = Elect(line.client, line.lead, line.value);
    }
  });
}

// What looks at one lock, or writes its value.
void AddInspectCommands(CLI::App& app, CommandLine& line) {
  const auto inspect = [&line](auto command) {
    line.inspect.key = line.lock.key;
    line.exit_code = command(line.client, line.inspect);
  };

  CLI::App& why = AddClientCommand(
      app, line.client, "why",
      "Explain a lock: its holders, its waiters and its recent events",
      "cachalot why nightly");
  AddKey(why, line.lock);
  CLI::Option* const record =
      AddOption(why, "--record", "DIR", line.inspect.record,
                "read the --record directory of an agent, which need not "
                "be running")
          ->excludes(AddLocal(why, line.inspect.local));
  AddMoment(why, "--at", line.inspect.at,
            "with --record: show the lock as it was at this time")
      ->needs(record);
  why.callback([inspect] { inspect(Explain); });

  CLI::App& watch = AddClientCommand(
      app, line.client, "watch",
      "Print the events of a lock as they happen\n\nThe output has every event "
      "after the line \"watching\", unless a line says \"missed\".",
      "cachalot watch --prefix nightly-");
  AddKey(watch, line.lock);
  watch.add_flag("--prefix", line.inspect.prefix,
                 "watch all keys that begin with KEY");
  AddOption(watch, "--count", "N", line.inspect.count, "exit after N events")
      ->check(CLI::Range(uint64_t{1}, UINT64_MAX));
  watch.callback([inspect] { inspect(Watch); });

  CLI::App& value = AddClientCommand(
      app, line.client, "value",
      "Print the value of a lock, or set it as its holder",
      "cachalot run nightly -- cachalot value nightly --set done --stay\n"
      "  cachalot value nightly");
  AddKey(value, line.lock);
  AddProof(value, line.lock);
  CLI::Option* const set =
      AddOption(value, "--set", "TEXT", line.value,
                "the new value, up to 4096 bytes; '' erases it")
          ->excludes(AddLocal(value, line.inspect.local));
  value
      .add_flag(
          "--stay", line.stays,
          "with --set: keep the value when the lock has no holder or waiter")
      ->needs(set);
  value.callback([&line, inspect, set] {
    if (set->count() == 0) return inspect(ShowValue);
    line.exit_code = SetValue(line.client, line.lock, line.value, line.stays);
  });

  CLI::App& verify =
      AddClientCommand(app, line.client, "verify",
                       "Ask the leader whether a token still holds a lock",
                       "cachalot verify nightly --token \"$token\"");
  AddKey(verify, line.lock);
  AddOption(verify, "--token", "TOKEN", line.lock.token, "the fencing token")
      ->required();
  verify.callback([&line] { line.exit_code = Verify(line.client, line.lock); });
}

void AddLockCommands(CLI::App& app, CommandLine& line) {
  LockArguments& lock = line.lock;

  CLI::App& try_lock = AddClientCommand(
      app, line.client, "try", "Acquire a lock if it is free",
      "token=$(cachalot try nightly --ttl 1h --print-token) || exit\n"
      "  timeout 55m ./backup   # nothing renews the lock\n"
      "  cachalot release nightly --token \"$token\"");
  AddAcquire(try_lock, lock);
  try_lock.callback(
      [&line] { line.exit_code = Acquire(line.client, line.lock); });

  CLI::App& wait = AddClientCommand(
      app, line.client, "lock", "Acquire a lock, waiting for it if necessary",
      "token=$(cachalot lock nightly --wait 5m --ttl 1h "
      "--print-token) || exit\n"
      "  timeout 55m ./backup   # nothing renews the lock\n"
      "  cachalot release nightly --token \"$token\"");
  AddDuration(wait, "--wait", line.wait, "how long to wait for the lock");
  wait.add_flag("--hold", line.hold,
                "keep the lock renewed until a signal arrives or standard "
                "input (a pipe or terminal) ends; exit with 76 if it is lost");
  AddAcquire(wait, lock);
  wait.callback([&line] {
    line.lock.wait = line.wait;
    line.exit_code = line.hold ? Hold(line.client, line.lock)
                               : Acquire(line.client, line.lock);
  });

  CLI::App& renew =
      AddClientCommand(app, line.client, "renew", "Extend the lease of a lock",
                       "cachalot renew nightly --token \"$token\" --ttl 1m");
  AddKey(renew, lock);
  AddDuration(renew, "--ttl", lock.ttl,
              "the new duration of the lease, from now");
  AddProof(renew, lock);
  renew.callback([&line] { line.exit_code = Renew(line.client, line.lock); });

  CLI::App& release =
      AddClientCommand(app, line.client, "release",
                       "Release a lock, or revoke it from its holder",
                       "cachalot release nightly --token \"$token\"");
  AddKey(release, lock);
  AddProof(release, lock);
  AddForce(release, line);
  AddOption(release, "--to", "LABEL", lock.heir,
            "hand the lock to the first waiter with this owner or member "
            "name, ahead of the queue")
      ->excludes("--force");
}

void AddListCommands(CLI::App& app, CommandLine& line) {
  CLI::App& locks = AddClientCommand(
      app, line.client, "locks",
      "List the locks that are held\n\nA lock becomes free when its lease or "
      "the session of its member expires. A lock that outlives its agent, such "
      "as that of `run`, depends only on its lease and shows it in both "
      "columns.",
      "cachalot locks --prefix nightly-\n"
      "  cachalot locks --waiters nightly-backup");
  AddOption(locks, "--prefix", "TEXT", line.list.prefix,
            "show only keys that begin with TEXT");
  CLI::Option* const waiters =
      AddOption(locks, "--waiters", "KEY", line.list.waiters,
                "list the waiters for KEY instead, in the order of the queue")
          ->check([](const std::string& key) -> std::string {
            return key.empty() ? "a key must have 1 to 1024 bytes" : "";
          })
          ->excludes("--prefix");
  AddOption(locks, "--holder", "TEXT", line.list.holder,
            "show only the locks of this member or owner")
      ->excludes(waiters);
  locks
      .add_flag(
          "--unheld", line.list.unheld,
          "list keys that have a value, a delay or waiters, but no holder")
      ->excludes(waiters, "--holder");
  AddEscaped(locks, {&line.list.prefix, &line.list.waiters, &line.list.holder},
             "TEXT or KEY is");
  AddLocal(locks, line.list.local)->excludes(waiters);
  locks.callback(
      [&line] { line.exit_code = ListLocks(line.client, line.list); });

  CLI::App& members =
      AddClientCommand(app, line.client, "members",
                       "List the members that are alive or have a vote",
                       "cachalot members --json");
  members.add_flag("--all", line.list.all,
                   "include members that have failed or left");
  AddLocal(members, line.list.local);
  members.callback(
      [&line] { line.exit_code = ListMembers(line.client, line.list); });

  CLI::App& status = AddClientCommand(
      app, line.client, "status", "Show the state of the agent and its cluster",
      "cachalot status --port 7947");
  AddDuration(status, "--wait", line.status_wait,
              "first wait this long for the agent to start and be ready to "
              "grant locks; if it is not, exit with 4");
  status.callback(
      [&line] { line.exit_code = ShowStatus(line.client, line.status_wait); });
}

// What an operator does to a running cluster.
void AddAdminCommands(CLI::App& app, CommandLine& line) {
  AdminArguments& admin = line.admin;
  const std::string which =
      "the name or id of a member, as `cachalot members` prints it";

  CLI::App& leave = AddClientCommand(
      app, line.client, "leave",
      "Make this agent leave the cluster for good and exit\n\nClients that "
      "cannot move to another agent must release their locks. The "
      "cluster ends with its last member. If it has stored values, the command "
      "first prints what would be lost, and at a terminal waits 10s for "
      "Ctrl+C.",
      "cachalot leave --dry-run\n"
      "  cachalot leave --port 7947");
  leave.add_flag("--force", admin.force,
                 "leave even if no other member takes its vote, which can lose "
                 "the quorum");
  CLI::Option* const dry_run = leave.add_flag(
      "--dry-run", admin.dry_run,
      "only print what would be lost if the cluster ends with this member");
  leave
      .add_flag("--yes", admin.yes,
                "confirm the end of a cluster with stored values, and do not "
                "wait")
      ->excludes(dry_run);
  // Clients have time to move and to release, and then the vote moves.
  leave.preparse_callback(
      [&line](size_t) { line.client.timeout = absl::Seconds(20); });
  leave.get_option("--timeout")
      ->description("how long to wait for an answer [20s]");
  leave.callback([&line] { line.exit_code = Leave(line.client, line.admin); });

  CLI::App& transfer = AddClientCommand(
      app, line.client, "transfer-leader",
      "Move the leadership to another voter\n\nNo lock is lost. Use it before "
      "maintenance on the machine of the leader.",
      "cachalot transfer-leader\n"
      "  cachalot transfer-leader lock2");
  AddOperand(transfer, "member", admin.member,
             absl::StrCat(which, " [the most up-to-date voter]"))
      ->check(RequireText);
  transfer.callback(
      [&line] { line.exit_code = TransferLeader(line.client, line.admin); });

  CLI::App& kick = AddClientCommand(
      app, line.client, "kick",
      "Remove another member from the cluster, such as one that has "
      "failed\n\nIt loses its vote at once. If it is "
      "reachable, it releases its locks and exits; otherwise its locks are "
      "held until their leases expire. A name that several members have is "
      "refused, and their ids are listed.",
      "cachalot kick lock3\n"
      "  cachalot kick 1ea2f691");
  AddOperand(kick, "member", admin.member, which)->required();
  kick.callback([&line] { line.exit_code = Kick(line.client, line.admin); });

  CLI::App& stop =
      AddClientCommand(app, line.client, "stop",
                       "Make the agent exit at once, without leaving\n\nThe "
                       "other members see a failure. The agent keeps its vote, "
                       "and its locks are held until their leases expire.",
                       "cachalot stop --port 7947");
  stop.add_flag("--force", admin.force,
                "stop even if the quorum is lost; with the log in memory, that "
                "ends the cluster");
  stop.callback([&line] { line.exit_code = Stop(line.client, line.admin); });

  AddClientCommand(
      app, line.client, "init",
      "Create a new cluster from blank data directories\n\nRun it once, "
      "at any founder. It waits for the agent and the cluster for up to "
      "--timeout, and does nothing if the cluster exists. Do not run it at "
      "every boot: founders "
      "whose volumes are missing would then bootstrap an empty cluster.",
      "cachalot init\n"
      "  cachalot init --timeout 5m")
      .callback([&line] { line.exit_code = Init(line.client); });

  CLI::App& recover =
      AddClientCommand(app, line.client, "recover",
                       "Bootstrap a new cluster after the quorum is "
                       "permanently lost\n\nAll locks are lost. The values "
                       "that this agent has are kept. "
                       "Without --yes, it only prints what it would do.",
                       "cachalot recover\n"
                       "  cachalot recover --yes");
  recover.add_flag(
      "--yes", admin.yes,
      "confirm that the missing voters are gone, and not just unreachable");
  recover.callback(
      [&line] { line.exit_code = Recover(line.client, line.admin); });

  CLI::App& dissolve = AddClientCommand(
      app, line.client, "dissolve",
      "End this cluster in favour of another that it has met\n\nIts locks are "
      "lost, its values are orphaned, and its members join the other. Without "
      "--yes, it only prints what would be lost.",
      "cachalot dissolve\n"
      "  cachalot dissolve --yes");
  dissolve.add_flag("--yes", admin.yes,
                    "confirm that this agent's cluster is the one to end");
  dissolve
      .add_option("--into", admin.member,
                  "the id of the cluster that continues, if there are several")
      ->type_name("ID");
  dissolve.callback(
      [&line] { line.exit_code = Dissolve(line.client, line.admin); });

  CLI::App& end = AddClientCommand(
      app, line.client, "end-quarantine",
      "Let a new cluster grant locks before the old leases have "
      "expired\n\nWithout --yes, it only prints the time that is left.",
      "cachalot end-quarantine --yes");
  end.add_flag("--yes", admin.yes,
               "confirm that every holder of the earlier cluster has stopped");
  end.callback(
      [&line] { line.exit_code = EndQuarantine(line.client, line.admin); });

  CLI::App& raise =
      AddClientCommand(app, line.client, "raise-tokens",
                       "Make all new fencing tokens higher than a given "
                       "one\n\nUse it when a store has seen a higher token "
                       "than the cluster grants. It cannot be undone.",
                       "cachalot raise-tokens 1758481234567890123");
  AddOperand(raise, "token", admin.token,
             "the highest token that any store has seen")
      ->required();
  raise.callback(
      [&line] { line.exit_code = RaiseTokens(line.client, line.admin); });
}

constexpr std::pair<const char*, const char*> kCommandGroups[] = {
    {kEverydayCommands, "run elect crontab jobs locks why top status agent"},
    {"Run one scheduled job", "cron"},
    {"Acquire and release locks by hand",
     "try lock renew release value verify"},
    {"Inspect", "members watch monitor replay journal"},
    {"Operate a cluster",
     "init leave transfer-leader kick stop recover dissolve snapshot "
     "end-quarantine raise-tokens upgrade"},
    {"Security", "key cert access"}};

int Main(int argc, char** argv) {
#ifdef NDEBUG
  // Debian builds Abseil with it, and it costs each lock a search.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
#endif
  ReserveStandardStreams();
  ForkIfInit();
  CommandLine line;
  line.words.assign(argv, argv + argc);
  const auto parser =
      NewApp("Distributed locks with leases and fencing tokens.", kProgram);
  CLI::App& app = *parser;
  app.formatter_fn([](const CLI::App* command, const std::string&,
                      CLI::AppFormatMode) { return FormatHelp(*command); });
  app.set_help_flag("-h,--help", "print this help");
  app.footer(
      absl::StrCat("Example:\n"
                   "  cachalot agent --dev &\n"
                   "  cachalot status --wait 10s\n"
                   "  cachalot run nightly -- cachalot locks\n\n",
                   ExitCodesHelp()));
  app.set_version_flag("--version", VersionLine("cachalot"),
                       "print the version");
  app.require_subcommand(1);
  AddRun(app, line);
  AddCronCommands(app, line);
  AddElect(app, line);
  AddLockCommands(app, line);
  AddListCommands(app, line);
  AddInspectCommands(app, line);
  AddAgent(app, line);
  AddAdminCommands(app, line);
  AddOperatorCommands(app, line);
  for (const auto& [group, names] : kCommandGroups) {
    for (const absl::string_view name : absl::StrSplit(names, ' ')) {
      app.get_subcommand(std::string(name))->group(group);
    }
  }
  AddPageFlags(app, "cachalot", VersionLine("cachalot"));
  NormalizeValues(app);
  try {
    ParseArguments(app, {argv + 1, argv + argc});
  } catch (const CLI::ParseError& error) {
    const ExitCode code =
        EndParsing(app, error, kProgram, argc > 1 ? argv[1] : "");
    const bool has_extras =
        error.get_exit_code() == static_cast<int>(CLI::ExitCodes::ExtrasError);
    if (has_extras && app.got_subcommand("run") &&
        !absl::c_linear_search(line.words, "--")) {
      Complain("write -- before the command: cachalot run KEY -- COMMAND...");
    }
    return static_cast<int>(code);
  }
  return line.run_exit_code.value_or(static_cast<int>(line.exit_code));
}

}  // namespace
}  // namespace cachalot::tools

int main(int argc, char** argv) { return cachalot::tools::Main(argc, argv); }
