#include "tools/cli/command_line.h"

#include <functional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "io/disk/offline.h"
#include "tools/agent/agent_flags.h"
#include "tools/agent/config_check.h"
#include "tools/agent/dev_agent.h"
#include "tools/base/flags.h"
#include "tools/base/output.h"
#include "tools/cli/arguments.h"
#include "tools/cli/client/top.h"

namespace cachalot::tools {
namespace {

// The word after a command that says what it is to do.
CLI::Option* AddWhat(CLI::App& command, std::string& what,
                     const std::vector<std::string>& words) {
  const std::string list = absl::StrJoin(words, ", ");
  return AddOperand(command, "action", what, list)
      ->option_text(absl::StrJoin(words, "|"))
      ->check([words, list](const std::string& word) -> std::string {
        if (absl::c_linear_search(words, word)) return "";
        return absl::StrCat("\"", word, "\" is not one of ", list);
      });
}

void AddJournal(CLI::App& app, CommandLine& line) {
  JournalArguments& journal = line.journal;
  CLI::App& command = AddCommand(
      app, "journal",
      "Verify or dump the journal in an agent's data "
      "directory\n\n`verify` summarizes each file, and fails if an agent "
      "cannot resume from the directory. `dump` lists the records.",
      "cachalot journal verify /var/lib/cachalot/locks");
  AddWhat(command, journal.what, {"verify", "dump"})->required();
  AddOperand(command, "directory", journal.directory,
             "the --data-dir of the agent")
      ->required();
  AddOption(command, "--cluster", "NAME", journal.cluster,
            "the cluster's name, if the directory has no metadata");
  command.add_flag("--json", journal.json,
                   "print one line of JSON for each file and record");
  command.callback([&line, &command] {
    if (command.count("--cluster") == 0)
      line.journal.cluster = FindClusterName(line.journal.directory);
    line.exit_code = ShowJournal(line.journal);
  });
}

void AddJobs(CLI::App& app, CommandLine& line) {
  JobsArguments& jobs = line.jobs;
  CLI::App& command = AddCommand(
      app, "jobs",
      "List scheduled jobs with their last runs, or trigger or retire one\n\n"
      "`history` shows the last ten runs of a job. `trigger` runs it once, "
      "now. `retire` stops its runs and its alerts until `resume`.",
      "cachalot jobs\n"
      "  cachalot jobs trigger backup");
  AddWhat(command, jobs.what,
          {"list", "history", "trigger", "retire", "resume"});
  AddOperand(command, "name", jobs.name, "the name of a job");
  AddAgentOptions(command, line.client);
  command.add_flag("--json", line.client.json,
                   "print the result as one line of JSON");
  command.add_flag("--all", jobs.all, "list retired jobs too");
  command.add_flag("--local", jobs.local,
                   "list from this agent's state, which may be stale, without "
                   "asking the leader");
  command.callback([&line] {
    if (line.jobs.what != "list" && line.jobs.name.empty()) {
      throw CLI::ValidationError(
          absl::StrCat(line.jobs.what, " requires the name of a job"));
    }
    line.exit_code = ManageJobs(line.client, line.jobs);
  });
}

void AddMonitor(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddCommand(
      app, "monitor",
      "Serve metrics, health checks and a web page for an agent\n\nThe routes "
      "are /metrics (Prometheus), /healthz (200 if the agent answers), /readyz "
      "(200 if locks can be acquired) and, with --page, /. There is no "
      "authentication.",
      "cachalot monitor --http localhost:7980");
  AddAgentOptions(command, line.client);
  AddHttpFlags(command, line.monitor, "Options");
  command.get_option("--http")->required();
  command.callback(
      [&line] { line.exit_code = Monitor(line.client, line.monitor); });
}

void AddSnapshot(CLI::App& app, CommandLine& line) {
  SnapshotArguments& snapshot = line.snapshot;
  CLI::App& command = AddCommand(
      app, "snapshot",
      "Back up values and the highest token, or restore them\n\n"
      "`restore` creates a directory from which an agent bootstraps "
      "a new cluster with higher tokens. A backup contains the "
      "values that were set with --stay, and no locks. `show` prints them.",
      "cachalot snapshot save /backup/locks\n"
      "  cachalot snapshot restore /backup/locks /var/lib/locks");
  AddWhat(command, snapshot.what, {"save", "restore", "show"})->required();
  AddOperand(command, "file", snapshot.file, "the backup file")->required();
  AddOperand(command, "directory", snapshot.directory,
             "for restore: the --state-dir or --data-dir, which must be "
             "missing or empty; if it exists, its owner gets the files");
  AddOption(command, "--cluster", "NAME", snapshot.cluster,
            "refuse a file of a cluster with another name");
  CLI::Option* const from = AddOption(
      command, "--from", "PATH", snapshot.from,
      "for save: read this data directory or journal file, and ask no agent");
  command
      .add_flag("--tokens-only", snapshot.is_tokens_only,
                "for save: leave out the values")
      ->excludes(from);
  command.add_flag("--declare-lost", snapshot.declares_loss,
                   "for restore: if the old cluster still runs or returns, it "
                   "ends, and its members join the new one");
  command.add_flag("--force", snapshot.is_forced,
                   "for save: discard the former file even if the backup does "
                   "not continue it");
  command.add_flag("--json", line.client.json,
                   "for show: print one line of JSON");
  AddAgentOptions(command, line.client);
  command.callback([&line, &command] {
    const bool restores = line.snapshot.what == "restore";
    if (restores == line.snapshot.directory.empty()) {
      throw CLI::ValidationError(
          restores ? "restore requires a directory after the file"
                   : absl::StrCat(line.snapshot.what,
                                  " does not take a directory, such as \"",
                                  line.snapshot.directory, "\""));
    }
    const bool saves = line.snapshot.what == "save";
    if (!saves &&
        (line.snapshot.is_tokens_only || !line.snapshot.from.empty())) {
      throw CLI::ValidationError(line.snapshot.from.empty()
                                     ? "--tokens-only is for save"
                                     : "--from is for save");
    }
    if (!restores && line.snapshot.declares_loss)
      throw CLI::ValidationError("--declare-lost is for restore");
    if (!saves && line.snapshot.is_forced)
      throw CLI::ValidationError("--force is for save");
    if ((saves || restores) && line.client.json)
      throw CLI::ValidationError("--json is for show");
    const std::string& source = saves ? line.snapshot.from : line.snapshot.file;
    if (command.count("--cluster") == 0 && !source.empty())
      line.snapshot.cluster = FindClusterName(source);
    line.exit_code = restores ? RestoreSnapshot(line.snapshot)
                     : saves  ? SaveSnapshot(line.client, line.snapshot)
                              : ShowSnapshot(line.snapshot, line.client.json);
  });
}

void AddUpgrade(CLI::App& app, CommandLine& line) {
  CLI::App& command =
      AddCommand(app, "upgrade",
                 "Show, hold or finalize an upgrade of the cluster\n\n"
                 "Members can be rolled back until the upgrade is finalized. "
                 "That happens seven days after the last member is upgraded. "
                 "`hold` prevents it until `resume` or `finalize`.",
                 "cachalot upgrade hold\n"
                 "  cachalot upgrade finalize --yes");
  AddWhat(command, line.admin.what, {"status", "hold", "resume", "finalize"})
      ->transform([](const std::string& word) {
        return word == "finalise" ? "finalize" : word;
      });
  command.add_flag("--yes", line.admin.yes,
                   "for finalize: confirm that no member will be rolled back");
  AddAgentOptions(command, line.client);
  command.add_flag("--json", line.client.json,
                   "print the result as one line of JSON");
  command.callback(
      [&line] { line.exit_code = ManageUpgrade(line.client, line.admin); });
}

void AddKeyCommand(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddCommand(
      app, "key",
      "Generate or rotate the shared secret of a cluster\n\nTo rotate it, "
      "`add` the new key (from standard input) on every agent, then `use` it "
      "on every agent, then `remove` the old one.",
      "cachalot key generate --key-file /etc/cachalot/key\n"
      "  cachalot key use 5d1c90a2e07b44f3 --key-file /etc/cachalot/key");
  AddWhat(command, line.key.what, {"generate", "add", "use", "remove", "list"});
  AddOperand(command, "id", line.key.id,
             "for use and remove: the id that list prints");
  AddOption(command, "--key-file", "FILE", line.key.file,
            "the file to change; without it, generate prints the key");
  command.callback([&line] { line.exit_code = EditKeys(line.key); });
}

// Splits the items further at any of `separators`, and drops empty ones.
std::vector<std::string> SplitList(const std::vector<std::string>& items,
                                   absl::string_view separators) {
  return absl::StrSplit(absl::StrJoin(items, separators.substr(0, 1)),
                        absl::ByAnyChar(separators), absl::SkipEmpty());
}

void AddCert(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddCommand(
      app, "cert",
      "Create a certificate authority, and issue or revoke certificates",
      "cachalot cert ca --dir pki\n"
      "  cachalot cert node lock1 lock2 lock3 --dir pki\n"
      "  cachalot cert client web-1 --dir pki");
  AddWhat(command, line.cert.what, {"ca", "node", "client", "revoke"})
      ->required();
  AddOperand(command, "names", line.cert.names,
             "the names of the members or clients");
  AddOption(command, "--dir", "DIR", line.cert.directory,
            "the directory of the authority and its certificates [.]");
  AddOption(command, "--days", "N", line.cert.days,
            "the validity in days [365; for an authority 3650]")
      ->check(CLI::Range(1, 36500));
  AddOption(command, "--san", "HOST,...", line.cert.hosts,
            "more DNS names or IP addresses of the members, for HTTPS clients")
      ->allow_extra_args(false);
  CLI::Option* const serial =
      AddOption(command, "--serial", "HEX", line.cert.serials,
                "for revoke: only the certificate with this serial number; can "
                "be repeated")
          ->allow_extra_args(false);
  command
      .add_flag("--all", line.cert.all,
                "for revoke: every certificate of a name that has several")
      ->excludes(serial);
  command.callback([&line] {
    line.cert.hosts = SplitList(line.cert.hosts, ", \t\n");
    line.exit_code = MakeCertificates(line.cert);
  });
}

void AddAccess(CLI::App& app, CommandLine& line) {
  AccessArguments& access = line.access;
  CLI::App& command =
      AddCommand(app, "access",
                 "Check an access file, or find the rule that allows a request",
                 "cachalot access check /etc/cachalot/access "
                 "cert:web-1 acquire jobs/mail");
  AddWhat(command, access.what, {"check"})->required();
  AddOperand(command, "file", access.file, "the access file")->required();
  AddOperand(command, "who", access.who, "user:NAME or cert:NAME");
  AddOperand(command, "right", access.right,
             "read, acquire, force or administer");
  AddOperand(command, "key", access.keys, "a key, or PREFIX* [*]");
  command.callback([&line] { line.exit_code = CheckAccess(line.access); });
}

void AddTop(CLI::App& app, CommandLine& line) {
  CLI::App& command =
      AddCommand(app, "top",
                 "Show what is wrong, and then members, locks and "
                 "events\n\nProblems, failing jobs and the longest waits come "
                 "first. The screen is updated every second. Press q to quit.",
                 "cachalot top --prefix jobs/");
  AddAgentOptions(command, line.client);
  AddOption(command, "--prefix", "TEXT", line.list.prefix,
            "show only keys that begin with TEXT");
  command.callback(
      [&line] { line.exit_code = ShowTop(line.client, line.list.prefix); });
}

void AddReplay(CLI::App& app, CommandLine& line) {
  ReplayArguments& replay = line.replay;
  CLI::App& command = AddCommand(
      app, "replay",
      "Replay what agents have recorded with --record\n\nThe same engine "
      "processes the recorded events. The exit code is 1 if its actions differ "
      "from the recorded ones, or if a part cannot be read.",
      "cachalot replay /var/lib/cachalot/record --last 1m --trace\n"
      "  cachalot replay lock1 lock2 lock3 --last 30s --html outage.html");
  AddOperand(command, "directories", replay.directories,
             "the --record directories, one for each agent")
      ->required();
  CLI::Option* const from = AddMoment(command, "--from", replay.from,
                                      "start the output at this time");
  AddMoment(command, "--until", replay.until, "stop at this time");
  AddDuration(command, "--last", replay.last,
              "show only this period before the end; 0s shows everything")
      ->excludes(from);
  AddOption(command, "--until-token", "TOKEN", replay.until_token,
            "stop at the grant of this token");
  command.add_flag("--trace", replay.trace,
                   "print each event, decision and action");
  AddOption(command, "--html", "FILE", replay.html,
            "write an interactive timeline to FILE");
  command.add_flag(
      "--repeat-failure", replay.repeats_failure,
      "also execute the step in which a CHECK failed, for a debugger");
  command.callback([&line] {
    const absl::Status status = RunReplay(line.replay);
    line.exit_code = Finish(status);
    if (absl::IsAborted(status)) line.exit_code = ExitCode::kRefused;
  });
}

// `run` is called when the options are complete.
void AddAgent(CLI::App& app, CommandLine& line,
              std::function<void(const CLI::App&)> run) {
  AgentOptions& options = line.agent;
  CLI::App& command = AddCommand(
      app, "agent", "Run a member of the cluster that serves local clients",
      "cachalot agent --dev\n"
      "  cachalot agent --bind localhost:7947 --join localhost:7946");
  line.config.AddTo(command);
  AddMemberFlags(command, options);
  AddDevFlags(command, options);
  command.get_option("--check-config")->excludes("--dev");
  AddTrustFlags(command, options);
  AddSightFlags(command, options);
  AddLogFlags(command, options);
  AddProtocolFlags(command, options);
  command.callback([&line, &command, run = std::move(run)] {
    if (!line.agent.dev && command.count("--bind") == 0) {
      throw CLI::ValidationError(
          "--bind is required; for a trial on this machine, pass --dev");
    }
    line.config.RequireApart(command, "key-file", "cert");
    line.config.RequireApart(command, "state-dir", "data-dir");
    line.agent.join = SplitList(line.agent.join, " \t\n");
    line.agent.founders = SplitList(line.agent.founders, "\n");
    line.agent.given = line.config.Given(command);
    line.agent.origins = line.config.Origins();
    const absl::Status completed = ApplyDevDefaults(line.agent);
    if (!completed.ok()) {
      throw CLI::ValidationError(std::string(completed.message()));
    }
    run(command);
  });
}

absl::StatusOr<AgentOptions> Reread(const std::vector<std::string>& words) {
  CommandLine line;
  const auto parser = NewApp();
  CLI::App& app = *parser;
  AddAgent(app, line, [](const CLI::App&) {});
  NormalizeValues(app);
  try {
    ParseArguments(app, {words.begin() + 1, words.end()});
  } catch (const CLI::ParseError& error) {
    return absl::InvalidArgumentError(error.what());
  }
  // Or the next start would be the first to tell.
  const absl::Status checked = CheckValues(line.agent);
  if (!checked.ok()) return checked;
  return line.agent;
}

}  // namespace

CLI::App& AddCommand(CLI::App& app, const std::string& name,
                     const std::string& description, const std::string& example,
                     absl::string_view exit_codes) {
  CLI::App& command = AddSubcommand(app, name, description);
  command.footer(absl::StrCat("Example:\n  ", example, "\n\n", exit_codes));
  return command;
}

void AddAgentOptions(CLI::App& command, ClientOptions& options) {
  const std::string group = "Connection to the agent";
  CLI::Option* agent =
      AddOption(command, "--agent", "PATH", options.socket,
                "the agent's socket or the HOST:PORT of its --clients; "
                "several, with commas, for failover "
                "[$CACHALOT_AGENT, else your own agent, else root's]")
          ->group(group);
  AddOption(command, "--port", "PORT", options.port,
            "find the agent at the default socket for this port [7946]")
      ->check(CLI::Range(1, 65535))
      ->excludes(agent)
      ->group(group);
  AddOption(command, "--agent-user", "USER", options.agent_user,
            "trust an agent of this user, besides root's and your own "
            "[the owner of /run/cachalot]")
      ->group(group);
  AddDuration(command, "--timeout", options.timeout,
              "how long to wait for an answer")
      ->group(group);
  AddCertificateFlags(command, options.certificates,
                      "Client certificate, for --agent HOST:PORT "
                      "[$CACHALOT_CLIENT_CERT, _KEY, _CA, _CRL]");
  command.get_option("--cert")->description(
      "the certificate, or a directory with client.pem, client.key and ca.pem");
}

CLI::Option* AddMoment(CLI::App& command, const std::string& flag,
                       absl::Time& time, const std::string& description) {
  static constexpr char kForms[] =
      "03:00, '2026-12-24 03:00:05', RFC 3339, or 2h for two hours ago";
  const auto read = [&time, flag](const std::string& text) {
    const std::optional<absl::Time> moment = ReadMoment(text);
    if (!moment.has_value()) {
      throw CLI::ValidationError(
          flag,
          absl::StrCat("\"", text, "\" is not a time; expected a time such as ",
                       kForms));
    }
    time = *moment;
  };
  return command
      .add_option_function<std::string>(flag, read,
                                        absl::StrCat(description, ": ", kForms))
      ->type_name("TIME");
}

void AddAgent(CLI::App& app, CommandLine& line) {
  AddAgent(app, line, [&line](const CLI::App& command) {
    if (line.config.is_to_be_checked()) {
      line.exit_code = CheckConfig(line.agent);
      return;
    }
    if (line.config.is_to_be_printed()) {
      absl::Status status = WriteOutput(line.config.Print(command));
      status.Update(CheckValues(line.agent));
      status.Update(CheckAddresses(line.agent));
      line.exit_code = Finish(status);
      return;
    }
    line.exit_code =
        RunAgent(line.agent, [&line] { return Reread(line.words); });
  });
}

void AddOperatorCommands(CLI::App& app, CommandLine& line) {
  for (const auto add :
       {AddJobs, AddTop, AddMonitor, AddReplay, AddJournal, AddSnapshot,
        AddUpgrade, AddKeyCommand, AddCert, AddAccess}) {
    add(app, line);
  }
}

}  // namespace cachalot::tools
