#include "tools/cli/command_line.h"

#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/base/flags.h"
#include "tools/base/output.h"
#include "tools/cli/agent/agent_flags.h"
#include "tools/cli/client/overview.h"

namespace cachalot::tools {
namespace {

void AddJournal(CLI::App& app, CommandLine& line) {
  JournalArguments& journal = line.journal;
  CLI::App& command = AddCommand(
      app, "journal",
      "look at the log that an agent keeps in its --data-dir: verify says what "
      "each file has, and fails if one is damaged; dump lists its records, too",
      "cachalot journal verify /var/lib/cachalot/locks");
  command.add_option("what", journal.what, "verify or dump")
      ->required()
      ->check(CLI::IsMember({"verify", "dump"}))
      ->type_name("");
  command.add_option("directory", journal.directory, "the --data-dir")
      ->required()
      ->type_name("");
  command
      .add_option("--cluster", journal.cluster, "the cluster's name [cachalot]")
      ->type_name("NAME");
  command.add_flag("--json", journal.json,
                   "a line of JSON for each file and record");
  command.callback([&line] { line.exit_code = ShowJournal(line.journal); });
}

void AddMonitor(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddCommand(
      app, "monitor",
      "answer monitors and orchestrators over HTTP about the agent on this "
      "machine: /metrics for Prometheus, /healthz (200 if the agent answers), "
      "/readyz (200 if locks can be taken), and a web page. Anybody who "
      "reaches the address "
      "may ask",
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
      "keep what a cluster needs that has lost all its directories: save asks "
      "the running agent how far tokens have come; restore makes a directory "
      "for an agent that founds the next cluster, with tokens above",
      "cachalot snapshot save /backup/locks\n"
      "  cachalot snapshot restore /backup/locks /var/lib/locks");
  command.add_option("what", snapshot.what, "save or restore")
      ->required()
      ->check(CLI::IsMember({"save", "restore"}))
      ->type_name("");
  command.add_option("file", snapshot.file, "where it is kept")
      ->required()
      ->type_name("");
  command
      .add_option("directory", snapshot.directory,
                  "restore: the --state-dir or --data-dir; missing or empty")
      ->type_name("");
  command
      .add_option("--cluster", snapshot.cluster,
                  "restore: the cluster's name [cachalot]")
      ->type_name("NAME");
  AddAgentOptions(command, line.client);
  command.callback([&line] {
    const bool restores = line.snapshot.what == "restore";
    if (restores == line.snapshot.directory.empty()) {
      throw CLI::ValidationError(
          restores ? "restore needs the directory, after the file"
                   : "save needs no directory");
    }
    line.exit_code = restores ? RestoreSnapshot(line.snapshot)
                              : SaveSnapshot(line.client, line.snapshot);
  });
}

// The word after a command that says what it is to do.
CLI::Option* AddWhat(CLI::App& command, std::string& what,
                     const std::vector<std::string>& words) {
  return command.add_option("what", what, absl::StrJoin(words, ", "))
      ->check(CLI::IsMember(words))
      ->type_name("");
}

void AddKeyCommand(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddCommand(
      app, "key",
      "make a secret key for the --key-file of all agents, or exchange it "
      "while they run: add the new one at all of them (from standard input), "
      "then use it at all, then remove the old one",
      "cachalot key generate --key-file /etc/cachalot/key\n"
      "  cachalot key use 5d1c90a2e07b44f3 --key-file /etc/cachalot/key");
  AddWhat(command, line.key.what, {"generate", "add", "use", "remove", "list"});
  command.add_option("id", line.key.id, "use, remove: as list shows it")
      ->type_name("");
  command
      .add_option("--key-file", line.key.file,
                  "the file to change; without it, generate prints the key")
      ->type_name("FILE");
  command.callback([&line] { line.exit_code = EditKeys(line.key); });
}

void AddCert(CLI::App& app, CommandLine& line) {
  CLI::App& command =
      AddCommand(app, "cert",
                 "make an authority, and certificates for members and clients; "
                 "or revoke them",
                 "cachalot cert ca --dir pki\n"
                 "  cachalot cert node lock1 lock2 lock3 --dir pki\n"
                 "  cachalot cert client web-1 --dir pki");
  AddWhat(command, line.cert.what, {"ca", "node", "client", "revoke"})
      ->required();
  command.add_option("names", line.cert.names, "of the members or clients")
      ->type_name("");
  command
      .add_option("--dir", line.cert.directory,
                  "where the authority is, and the files go [.]")
      ->type_name("DIR");
  command
      .add_option("--days", line.cert.days,
                  "how long it is valid [365; an authority 3650]")
      ->check(CLI::Range(1, 36500))
      ->type_name("N");
  command.callback([&line] { line.exit_code = MakeCertificates(line.cert); });
}

void AddAccess(CLI::App& app, CommandLine& line) {
  AccessArguments& access = line.access;
  CLI::App& command = AddCommand(app, "access",
                                 "check an --access-file, and say which rule "
                                 "allows a request, or which is missing",
                                 "cachalot access check /etc/cachalot/access "
                                 "cert:web-1 acquire jobs/mail");
  command.add_option("what", "check")
      ->required()
      ->check(CLI::IsMember({"check"}));
  command.add_option("file", access.file, "the rules")
      ->required()
      ->type_name("");
  command.add_option("who", access.who, "user:NAME or cert:NAME")
      ->type_name("");
  command
      .add_option("right", access.right, "read, acquire, force or administer")
      ->type_name("");
  command.add_option("key", access.keys, "a key, or PREFIX* [*]")
      ->type_name("");
  command.callback([&line] { line.exit_code = CheckAccess(line.access); });
}

void AddTop(CLI::App& app, CommandLine& line) {
  CLI::App& command = AddCommand(
      app, "top",
      "show members, locks and recent events, anew each second until Ctrl+C",
      "cachalot top --prefix jobs/");
  AddAgentOptions(command, line.client);
  command.add_option("--prefix", line.list.prefix, "only keys that begin so")
      ->type_name("TEXT");
  command.callback(
      [&line] { line.exit_code = ShowTop(line.client, line.list.prefix); });
}

void AddReplay(CLI::App& app, CommandLine& line) {
  ReplayArguments& replay = line.replay;
  CLI::App& command = AddCommand(
      app, "replay",
      "feed what agents have kept with --record to the same engine, and "
      "compare its actions with theirs; exit code 1 if they differ, or a part "
      "cannot be read",
      "cachalot replay /var/lib/cachalot/record --last 1m --trace\n"
      "  cachalot replay lock1 lock2 lock3 --last 30s --html outage.html");
  command.add_option("directories", replay.directories, "one for each agent")
      ->required()
      ->type_name("");
  CLI::Option* const from =
      AddMoment(command, "--from", replay.from, "show from then on");
  AddMoment(command, "--until", replay.until, "end then");
  AddDuration(command, "--last", replay.last,
              "show so much before the end; 0s: all")
      ->excludes(from);
  command
      .add_option("--until-token", replay.until_token,
                  "end with the grant of this token")
      ->type_name("TOKEN");
  command.add_flag("--trace", replay.trace,
                   "print each event, decision and action");
  command.add_option("--html", replay.html, "write the simulator's page of it")
      ->type_name("FILE");
  command.add_flag(
      "--repeat-failure", replay.repeats_failure,
      "also take a step in which a CHECK has failed, for a debugger");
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
  CLI::App& command =
      AddCommand(app, "agent", "run a member of the cluster until Ctrl+C",
                 "cachalot agent --bind localhost:7947 --join localhost:7946");
  line.config.AddTo(command);
  AddMemberFlags(command, options);
  AddTrustFlags(command, options);
  AddSightFlags(command, options);
  AddLogFlags(command, options);
  AddProtocolFlags(command, options);
  command.callback([&line, &command, run = std::move(run)] {
    line.config.RequireApart(command, "key-file", "cert");
    line.config.RequireApart(command, "state-dir", "data-dir");
    line.agent.given = line.config.Given(command);
    line.agent.origins = line.config.Origins();
    run(command);
  });
}

absl::StatusOr<AgentOptions> Reread(const std::vector<std::string>& words) {
  CommandLine line;
  CLI::App app;
  AddAgent(app, line, [](const CLI::App&) {});
  try {
    app.parse(std::vector(words.rbegin(), words.rend() - 1));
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
  CLI::App& command = *app.add_subcommand(name, description);
  command.footer(absl::StrCat("Example:\n  ", example, "\n\n", exit_codes));
  return command;
}

void AddAgentOptions(CLI::App& command, ClientOptions& options) {
  CLI::Option* agent =
      command
          .add_option("--agent", options.socket,
                      "the agent's local socket, or HOST:PORT of its --clients "
                      "[$CACHALOT_AGENT, or where "
                      "agents of yours and of root listen]")
          ->type_name("PATH");
  command
      .add_option("--port", options.port,
                  "the agent's port, if its socket is where it is by default; "
                  "instead of --agent and $CACHALOT_AGENT [7946]")
      ->check(CLI::Range(1, 65535))
      ->excludes(agent)
      ->type_name("PORT");
  command
      .add_option("--agent-user", options.agent_user,
                  "trust an agent of this user, too, besides root's and yours")
      ->type_name("USER");
  AddDuration(command, "--timeout", options.timeout,
              "how long the agent may take");
  AddCertificateFlags(
      command, options.certificates,
      "With --agent HOST:PORT [$CACHALOT_CLIENT_CERT and so on]");
}

CLI::Option* AddMoment(CLI::App& command, const std::string& flag,
                       absl::Time& time, const std::string& description) {
  static constexpr char kForms[] =
      "'2026-12-24 03:00:05', RFC 3339, or 2h for so long ago";
  const auto read = [&time, flag](const std::string& text) {
    const std::optional<absl::Time> moment = ReadMoment(text);
    if (!moment.has_value()) {
      throw CLI::ValidationError(flag, absl::StrCat("write ", kForms));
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
    if (line.config.is_to_be_printed()) {
      absl::Status status = WriteOutput(line.config.Print(command));
      status.Update(CheckValues(line.agent));
      line.exit_code = Finish(status);
      return;
    }
    line.exit_code =
        RunAgent(line.agent, [&line] { return Reread(line.words); });
  });
}

void AddOperatorCommands(CLI::App& app, CommandLine& line) {
  for (const auto add : {AddTop, AddMonitor, AddReplay, AddJournal, AddSnapshot,
                         AddKeyCommand, AddCert, AddAccess}) {
    add(app, line);
  }
}

}  // namespace cachalot::tools
