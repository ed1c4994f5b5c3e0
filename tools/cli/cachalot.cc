// cachalot: runs an agent, and talks to one.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "io/os/escape.h"
#include "tools/base/exit_codes.h"
#include "tools/base/flags.h"
#include "tools/base/output.h"
#include "tools/base/version.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/command_line.h"
#include "tools/cli/commands/admin_commands.h"
#include "tools/cli/commands/client_commands.h"
#include "tools/cli/commands/inspect_commands.h"
#include "tools/cli/commands/lock_commands.h"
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
  command.add_flag("--json", options.json, "answer in one line of JSON");
  return command;
}

// Adds the flag that says that `texts` and `lists` are escaped as all output
// is.
void AddEscaped(CLI::App& command, std::vector<std::string*> texts,
                const std::string& what_is,
                std::vector<std::vector<std::string>*> lists = {}) {
  const std::string description =
      absl::StrCat(what_is,
                   " written as this program prints them: \\\\ is a "
                   "backslash, \\xNN a byte in hexadecimal");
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
  command.add_option("key", lock.key, "the lock's name, 1 to 1024 bytes")
      ->required()
      ->type_name("");
  AddEscaped(command, {&lock.key, &lock.owner, &lock.heir}, "KEY and LABEL are",
             {&lock.also, &lock.also_shared});
}

CLI::Option* AddOwner(CLI::App& command, LockArguments& lock,
                      const std::string& description) {
  return command.add_option("--owner", lock.owner, description)
      ->type_name("LABEL");
}

// For a proof that is given: "" is what a script passes that has none. It must
// not count as left out, or the environment would prove what is not the
// script's.
std::string RefuseEmpty(const std::string& text) {
  return text.empty() ? "it is empty: was the lock taken?" : "";
}

// What proves that renew and release come from the holder.
void AddProof(CLI::App& command, LockArguments& lock) {
  command
      .add_option("--token", lock.token,
                  "the grant's token, as lock and try print it "
                  "[$CACHALOT_TOKEN]")
      ->check(RefuseEmpty)
      ->type_name("TOKEN");
  AddOwner(command, lock,
           "instead of a token: the label that the lock was taken with "
           "[$CACHALOT_OWNER]")
      ->check(RefuseEmpty)
      ->excludes("--token");
}

void AddDemand(CLI::App& command, LockArguments& lock) {
  AddChoice<LockMode>(
      command, "--mode", lock.mode,
      {{"exclusive", LockMode::kExclusive},
       {"shared", LockMode::kShared},
       {"protected-write", LockMode::kProtectedWrite},
       {"concurrent-write", LockMode::kConcurrentWrite},
       {"concurrent-read", LockMode::kConcurrentRead},
       {"null", LockMode::kNull}},
      "with whom the lock can be held: exclusive (nobody), shared (others that "
      "read), or another mode of the VMS lock manager [exclusive]");
  command
      .add_option("--permits", lock.permits,
                  "make the lock a semaphore with so many permits, for example "
                  "to run at most N commands at a time; all must say the same")
      ->check(CLI::Range(1, static_cast<int>(kPermitsMax)))
      ->type_name("N")
      ->excludes("--mode");
  command.add_option("--takes", lock.takes, "take so many of the permits [1]")
      ->check(CLI::Range(1, static_cast<int>(kPermitsMax)))
      ->type_name("N")
      ->needs("--permits");
  command
      .add_option("--holding", lock.holding,
                  "the token of a lock that the caller has and keeps while it "
                  "waits, for example to take it in another mode; can be "
                  "repeated. A deadlock is refused at once")
      ->check([](const std::string& text) {
        return FencingToken::Parse(text).has_value()
                   ? std::string()
                   : absl::StrCat(Escape(text), " is not a token");
      })
      ->type_name("TOKEN")
      ->allow_extra_args(false);
  const auto add_keys = [&](const char* flag, std::vector<std::string>& keys,
                            const char* description) {
    command.add_option(flag, keys, description)
        ->type_name("KEY")
        ->allow_extra_args(false);
  };
  add_keys("--also", lock.also,
           "another lock, exclusive, to be granted together with the first or "
           "not at all, under one token; can be repeated");
  add_keys("--also-shared", lock.also_shared, "the same, in the mode shared");
  AddDuration(command, "--delay", lock.delay,
              "if the lock is lost and not released, others get it only so "
              "much later; 1m at most");
}

void AddAcquire(CLI::App& command, LockArguments& lock) {
  AddKey(command, lock);
  AddDuration(command, "--ttl", lock.ttl, "the lease");
  AddDemand(command, lock);
  AddOwner(command, lock,
           "a label that is shown to others; whoever gives the same may renew "
           "and release the lock, so make it unique [$CACHALOT_OWNER]");
  command
      .add_flag("--print-token", lock.print_token,
                "print the token and nothing else, for scripts")
      ->excludes("--json");
}

// For administrators: `release` of a lock that somebody else holds.
void AddForce(CLI::App& release, CommandLine& line) {
  CLI::Option* const force = release.add_flag(
      "--force", line.force,
      "take the lock from whoever holds it, or from the grant of --token: the "
      "holder is told and gives it back; one that cannot be reached keeps it "
      "until its lease or session ends");
  CLI::Option* const reason =
      release
          .add_option("--reason", line.reason,
                      "why, for the holder; 1 to 256 bytes")
          ->type_name("TEXT");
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

// For an agent that does not run, or to look over its shoulder.
// CLI11 takes a word like [a,b] for a list, also in what `run` is to run: not
// with a zero byte behind it, which no word of a command line has.
std::vector<std::string> ProtectLists(int argc, char** argv) {
  std::vector<std::string> words(argv + 1, argv + argc);
  for (std::string& word : words) {
    if (absl::StartsWith(word, "[") && absl::EndsWith(word, "]")) word += '\0';
  }
  absl::c_reverse(words);  // as CLI11 wants them
  return words;
}

std::string Unprotected(std::string word) {
  if (!word.empty() && word.back() == '\0') word.pop_back();
  return word;
}

// What all commands have that run another. After their other options.
CLI::Option* AddWhatToRun(CLI::App& command, RunArguments& run) {
  AddDuration(command, "--ttl", run.lock.ttl, "the lease, renewed meanwhile");
  AddOwner(command, run.lock, "a label that is shown to others");
  AddChoice<OnLost>(command, "--on-lost", run.on_lost,
                    {{"term", OnLost::kTerminate},
                     {"kill", OnLost::kKill},
                     {"warn", OnLost::kWarn}},
                    "when the lock is about to be lost: term (SIGTERM, then "
                    "SIGKILL), kill (SIGKILL) or warn (say so) [term]");
  AddDuration(
      command, "--grace", run.grace,
      "between SIGTERM and SIGKILL; at most a third of a lease that runs out");
  CLI::Option* const what =
      command.add_option("command", run.command, "what to run, after --")
          ->type_name("");
  // Before anything else is done with a word.
  for (CLI::Option* const option : command.get_options()) {
    option->transform(Unprotected);
  }
  return what;
}

void AddRun(CLI::App& app, CommandLine& line) {
  RunArguments& run = line.run;
  CLI::App& command = AddCommand(
      app, "run", "run a command while holding a lock",
      "cachalot run nightly --wait 5m -- ./backup --all", RunExitCodesHelp());
  command.description(
      "run a command while holding a lock\n\n"
      "The lock is kept renewed for as long as the command, or anything that "
      "it "
      "started,\nruns; when the last of them is gone, however that came, it is "
      "free at once. Should\nthe lock be about to be lost, because the agent "
      "is "
      "stopped, dead or cut off, the\ncommand is ended before another can have "
      "it. The command finds CACHALOT_KEY,\nCACHALOT_TOKEN and "
      "CACHALOT_AGENT in its environment.\n");
  AddAgentOptions(command, line.client);
  AddDuration(command, "--wait", run.lock.wait,
              "how long to wait for the lock");
  AddDemand(command, run.lock);
  AddKey(command, run.lock);
  AddWhatToRun(command, run)->required();
  command.callback(
      [&line] { line.run_exit_code = Run(line.client, line.run); });
}

CLI::App& AddRecipe(CLI::App& app, CommandLine& line, const std::string& name,
                    const std::string& description,
                    const std::string& example) {
  CLI::App& command =
      AddCommand(app, name, description, example, RunExitCodesHelp());
  AddAgentOptions(command, line.client);
  command
      .add_option("name", line.lead.lock.key, "the same at all who take part")
      ->required()
      ->check([](const std::string& text) {
        return text.empty() ? "it is empty" : "";
      })
      ->type_name("");
  return command;
}

void AddElect(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddRecipe(
      app, line, "elect",
      "wait to lead an election, and lead while a command runs; without a "
      "command, print who leads, now and after each change",
      "cachalot elect scheduler --value 10.0.0.7:8080 -- ./scheduler\n"
      "  cachalot elect scheduler");
  AddDuration(command, "--wait", line.lead.lock.wait,
              "how long to wait to lead");
  CLI::Option* const value =
      command
          .add_option("--value", line.value,
                      "what observers are told: an address, for example")
          ->type_name("TEXT");
  CLI::Option* const json = command.add_flag("--json", line.client.json,
                                             "a line of JSON for each change");
  value->needs(AddWhatToRun(command, line.lead)->excludes(json));
  command.callback([&line] {
    if (line.lead.command.empty()) {
      line.exit_code = ObserveElection(line.client, line.lead.lock.key);
    } else {
      line.run_exit_code = Elect(line.client, line.lead, line.value);
    }
  });
}

void AddCron(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddRecipe(
      app, line, "cron",
      "run a command on a schedule: of all who do so under one name, one runs "
      "each tick, and finds it in CACHALOT_TICK. Goes on until a signal ends "
      "it",
      "cachalot cron backup '30 2 * * *' --zone Europe/Berlin -- ./backup");
  command
      .add_option("schedule", line.cron.schedule,
                  "the five fields of a crontab, in numbers; or '@every 90s'")
      ->required()
      ->type_name("");
  command.add_option("--zone", line.cron.zone, "of the schedule [UTC]")
      ->type_name("NAME");
  AddChoice<MissedTicks>(command, "--missed", line.cron.missed,
                         {{"skip", MissedTicks::kSkip},
                          {"once", MissedTicks::kRunOnce},
                          {"all", MissedTicks::kRunAll}},
                         "of ticks that nobody could run: skip (those a minute "
                         "old), once (run the latest) or all [once]");
  AddWhatToRun(command, line.lead)->required();
  command.callback([&line] {
    line.run_exit_code = Cron(line.client, line.lead, line.cron);
  });
}

// What looks at one lock, or writes its value.
void AddInspectCommands(CLI::App& app, CommandLine& line) {
  const auto add_local = [&line](CLI::App& command) {
    return command.add_flag("--local", line.inspect.local,
                            "what this agent knows, without asking the leader");
  };
  const auto inspect = [&line](auto command) {
    line.inspect.key = line.lock.key;
    line.exit_code = command(line.client, line.inspect);
  };

  CLI::App& why = AddClientCommand(app, line.client, "why",
                                   "show who holds a lock, who waits, what "
                                   "these wait for, and what happened last",
                                   "cachalot why nightly");
  AddKey(why, line.lock);
  CLI::Option* const record =
      why.add_option("--record", line.inspect.record,
                     "from the --record of an agent, which need not run")
          ->type_name("DIR")
          ->excludes(add_local(why));
  AddMoment(why, "--at", line.inspect.at, "as it was then")->needs(record);
  why.callback([inspect] { inspect(Explain); });

  CLI::App& watch = AddClientCommand(
      app, line.client, "watch",
      "print what happens to a lock, a line for each event: all that follow "
      "the line \"watching\", unless a line says \"missed\"",
      "cachalot watch --prefix nightly-");
  AddKey(watch, line.lock);
  watch.add_flag("--prefix", line.inspect.prefix,
                 "all locks whose keys begin with the key");
  watch.add_option("--count", line.inspect.count, "end after so many events")
      ->check(CLI::PositiveNumber)
      ->type_name("N");
  watch.callback([inspect] { inspect(Watch); });

  CLI::App& value = AddClientCommand(
      app, line.client, "value",
      "print the value of a lock, or set it as its holder",
      "cachalot run nightly -- cachalot value nightly --set done --stay\n"
      "  cachalot value nightly");
  AddKey(value, line.lock);
  AddProof(value, line.lock);
  CLI::Option* const set =
      value.add_option("--set", line.value, "up to 4096 bytes; '' erases it")
          ->type_name("TEXT")
          ->excludes(add_local(value));
  value
      .add_flag("--stay", line.stays,
                "keep it when nobody holds the lock or waits any more")
      ->needs(set);
  value.callback([&line, inspect, set] {
    if (set->count() == 0) return inspect(ShowValue);
    line.exit_code = SetValue(line.client, line.lock, line.value, line.stays);
  });

  CLI::App& verify = AddClientCommand(
      app, line.client, "verify", "ask the leader whether a token holds a lock",
      "cachalot verify nightly --token \"$token\"");
  AddKey(verify, line.lock);
  verify.add_option("--token", line.lock.token, "the grant's token")
      ->required()
      ->type_name("TOKEN");
  verify.callback([&line] { line.exit_code = Verify(line.client, line.lock); });
}

void AddLockCommands(CLI::App& app, CommandLine& line) {
  LockArguments& lock = line.lock;

  CLI::App& try_lock = AddClientCommand(
      app, line.client, "try", "take a lock if it is free",
      "token=$(cachalot try nightly --ttl 1h --print-token) || exit\n"
      "  timeout 55m ./backup   # nothing renews the lock\n"
      "  cachalot release nightly --token \"$token\"");
  AddAcquire(try_lock, lock);
  try_lock.callback(
      [&line] { line.exit_code = Acquire(line.client, line.lock); });

  CLI::App& wait =
      AddClientCommand(app, line.client, "lock", "take a lock, waiting for it",
                       "token=$(cachalot lock nightly --wait 5m --ttl 1h "
                       "--print-token) || exit\n"
                       "  timeout 55m ./backup   # nothing renews the lock\n"
                       "  cachalot release nightly --token \"$token\"");
  AddAcquire(wait, lock);
  AddDuration(wait, "--wait", line.wait, "how long to wait for it");
  wait.add_flag(
      "--hold", line.hold,
      "hold the lock, renewed, until standard input ends, if that is a "
      "pipe or a terminal, or a signal comes; exit code 76 says that "
      "it was lost");
  wait.callback([&line] {
    line.lock.wait = line.wait;
    line.exit_code = line.hold ? Hold(line.client, line.lock)
                               : Acquire(line.client, line.lock);
  });

  CLI::App& renew =
      AddClientCommand(app, line.client, "renew", "extend the lease of a lock",
                       "cachalot renew nightly --token \"$token\" --ttl 1m");
  AddKey(renew, lock);
  AddDuration(renew, "--ttl", lock.ttl, "the lease, from now");
  AddProof(renew, lock);
  renew.callback([&line] { line.exit_code = Renew(line.client, line.lock); });

  CLI::App& release =
      AddClientCommand(app, line.client, "release", "give up a lock",
                       "cachalot release nightly --token \"$token\"");
  AddKey(release, lock);
  AddProof(release, lock);
  AddForce(release, line);
  release
      .add_option("--to", lock.heir,
                  "hand the lock to the first waiter with this owner or member "
                  "name, out of turn")
      ->excludes("--force")
      ->type_name("LABEL");
}

void AddListCommands(CLI::App& app, CommandLine& line) {
  CLI::App& locks =
      AddClientCommand(app, line.client, "locks",
                       "list the locks that are held; each is "
                       "free when its lease ends, or the session "
                       "of its holder's agent, whichever is "
                       "first; holders renew the one, agents the "
                       "other",
                       "cachalot locks --prefix nightly-\n"
                       "  cachalot locks --waiters nightly-backup");
  locks.add_option("--prefix", line.list.prefix, "only keys that begin so")
      ->type_name("TEXT");
  CLI::Option* const waiters =
      locks
          .add_option("--waiters", line.list.waiters,
                      "who waits for this key instead, the next one first")
          ->check([](const std::string& key) -> std::string {
            return key.empty() ? "a key has 1 to 1024 bytes" : "";
          })
          ->excludes("--prefix")
          ->type_name("KEY");
  locks
      .add_option("--holder", line.list.holder,
                  "only those of this member or owner")
      ->excludes(waiters)
      ->type_name("TEXT");
  locks
      .add_flag(
          "--unheld", line.list.unheld,
          "those without a holder instead: with a value, a delay or waiters")
      ->excludes(waiters, "--holder");
  AddEscaped(locks, {&line.list.prefix, &line.list.waiters, &line.list.holder},
             "TEXT or KEY is");
  locks
      .add_flag("--local", line.list.local,
                "what this agent knows, without asking the leader")
      ->excludes(waiters);
  locks.callback(
      [&line] { line.exit_code = ListLocks(line.client, line.list); });

  CLI::App& members = AddClientCommand(
      app, line.client, "members",
      "list the members that are there or whose votes are needed",
      "cachalot members --json");
  members.add_flag("--all", line.list.all, "also those who failed or left");
  members.add_flag("--local", line.list.local,
                   "what this agent knows, without asking the leader");
  members.callback(
      [&line] { line.exit_code = ListMembers(line.client, line.list); });

  CLI::App& status = AddClientCommand(app, line.client, "status",
                                      "show where the agent stands",
                                      "cachalot status --port 7947");
  status.callback([&line] { line.exit_code = ShowStatus(line.client); });

  CLI::App& leave = AddClientCommand(
      app, line.client, "leave",
      "make the agent release its locks, leave the cluster and end",
      "cachalot leave --port 7947");
  leave.callback([&line] { line.exit_code = Leave(line.client); });
}

// What an operator does to a running cluster, besides `leave`.
void AddAdminCommands(CLI::App& app, CommandLine& line) {
  AdminArguments& admin = line.admin;
  const std::string which =
      "a member's name, or its id, as `cachalot members` prints them";

  CLI::App& transfer = AddClientCommand(
      app, line.client, "transfer-leader",
      "have another member lead, before work on the leader's machine; no lock "
      "is lost",
      "cachalot transfer-leader\n"
      "  cachalot transfer-leader lock2");
  transfer
      .add_option("member", admin.member,
                  absl::StrCat(which, " [the voter with the most of the log]"))
      ->check([](const std::string& member) -> std::string {
        return member.empty() ? "it names no member" : "";
      })
      ->type_name("");
  transfer.callback(
      [&line] { line.exit_code = TransferLeader(line.client, line.admin); });

  CLI::App& kick = AddClientCommand(
      app, line.client, "kick",
      "end the membership of an agent that hangs, misbehaves or will not come "
      "back: its vote goes at once; if it is reached, it gives back its locks "
      "and ends, else they are held until its leases end",
      "cachalot kick lock3\n"
      "  cachalot kick 1ea2f691");
  kick.add_option("member", admin.member, which)->required()->type_name("");
  kick.callback([&line] { line.exit_code = Kick(line.client, line.admin); });

  CLI::App& stop = AddClientCommand(
      app, line.client, "stop",
      "end the agent at once, without leaving: to the others it has died, its "
      "vote stays with it, and its locks are held until their leases end",
      "cachalot stop --port 7947");
  stop.add_flag("--force", admin.force,
                "also if the majority is lost with it, which ends the cluster");
  stop.callback([&line] { line.exit_code = Stop(line.client, line.admin); });

  CLI::App& recover = AddClientCommand(
      app, line.client, "recover",
      "found another cluster, since the majority of this one is gone for good: "
      "says what is lost and what becomes of the members; with --yes it does "
      "it",
      "cachalot recover\n"
      "  cachalot recover --yes");
  recover.add_flag("--yes", admin.yes,
                   "do it: the missing voters are gone, and not cut off");
  recover.callback(
      [&line] { line.exit_code = Recover(line.client, line.admin); });
}

int Main(int argc, char** argv) {
#ifdef NDEBUG
  // Debian builds Abseil with it, and it costs each lock a search.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
#endif
  ReserveStandardStreams();
  CommandLine line;
  line.words.assign(argv, argv + argc);
  line.cron.program = line.words;
  CLI::App app("cachalot: locks that are safe across a cluster.");
  app.footer(absl::StrCat(
      "Example:\n"
      "  cachalot agent --bind localhost:7946 --join localhost:7946 &\n"
      "  cachalot run nightly-backup -- ./backup\n"
      "  cachalot locks\n\n",
      ExitCodesHelp()));
  app.set_version_flag("--version", VersionLine("cachalot"));
  app.require_subcommand(1);
  AddAgent(app, line);
  AddRun(app, line);
  AddLockCommands(app, line);
  AddListCommands(app, line);
  AddInspectCommands(app, line);
  AddElect(app, line);
  AddCron(app, line);
  AddAdminCommands(app, line);
  AddOperatorCommands(app, line);
  AddPageFlags(app, "cachalot", VersionLine("cachalot"));
  try {
    const absl::string_view command = argc > 1 ? argv[1] : "";
    if (command == "run" || command == "elect" || command == "cron") {
      app.name(argv[0]);
      app.parse(ProtectLists(argc, argv));
    } else {
      app.parse(argc, argv);
    }
  } catch (const CLI::ParseError& error) {
    const ExitCode code = EndParsing(app, error, kProgram);
    const bool has_extras =
        error.get_exit_code() == static_cast<int>(CLI::ExitCodes::ExtrasError);
    if (has_extras && app.got_subcommand("run")) {
      Complain("write -- before the command: cachalot run KEY -- COMMAND...");
    }
    return static_cast<int>(code);
  }
  return line.run_exit_code.value_or(static_cast<int>(line.exit_code));
}

}  // namespace
}  // namespace cachalot::tools

int main(int argc, char** argv) { return cachalot::tools::Main(argc, argv); }
