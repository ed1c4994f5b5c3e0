#include "tools/cli/job_flags.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "tools/base/flags.h"
#include "tools/cli/arguments.h"

namespace cachalot::tools {
namespace {

void AddJobFlags(CLI::App& command, JobFlags& flags) {
  JobPolicy& policy = flags.policy;
  command
      .add_option_function<std::string>(
          "--zone", [&flags](const std::string& zone) { flags.zone = zone; },
          "the time zone of the schedule [UTC]")
      ->type_name("NAME");
  AddChoice<MissedTicks>(
      command, "--missed", policy.missed,
      {{"skip", MissedTicks::kSkip},
       {"once", MissedTicks::kRunOnce},
       {"all", MissedTicks::kRunAll}},
      "for ticks that no process could run: skip (unless less than a minute "
      "old), once (run the latest) or all [once]");
  AddOption(
      command, "--retries", "N", policy.retries,
      "repeat a failed run up to N times, on another host if there is one [0]")
      ->check(CLI::Range(0, 1000));
  AddDuration(command, "--retry-delay", policy.retry_delay,
              "the time between a failure and its retry");
  AddDuration(command, "--time-limit", policy.time_limit,
              "end a run after this time, with SIGTERM and then SIGKILL; 0s "
              "means never");
  AddDuration(command, "--alert-after", policy.alert_after,
              "report a run as overrunning after this time; 0s estimates it "
              "from earlier runs");
  AddDuration(command, "--spread", policy.spread,
              "start each tick later by a fixed part of this time, which "
              "depends on the job's name");
  command.add_flag("--spread-hosts", policy.spreads_over_hosts,
                   "choose a host for each tick, instead of staying on one");
  command.add_flag("--label-output", flags.labels_output,
                   "begin each line of a job's output with its name");
  AddSupervision(command, flags.run);
}

// The options that follow a job's name in a crontab.
absl::Status ParseJobFlags(const std::vector<std::string>& words,
                           JobFlags& flags) {
  const auto app = NewApp();
  CLI::App& job = AddSubcommand(*app, "job", "");
  job.set_help_flag();
  AddJobFlags(job, flags);
  NormalizeValues(*app);
  std::vector<std::string> line = {"job"};
  line.append_range(words);
  try {
    ParseArguments(*app, line);
  } catch (const CLI::ParseError& error) {
    return absl::InvalidArgumentError(
        absl::StrCat(error.what(),
                     " (the comment has one name, and then options of a job)"));
  }
  return absl::OkStatus();
}

void AddDrain(CLI::App& command, CronArguments& cron) {
  AddDuration(command, "--drain", cron.drain,
              "after a signal, let current runs finish for up to this time; "
              "0s passes the signal on to them");
}

void AddCron(CLI::App& app, CommandLine& line) {
  CronArguments& cron = line.cron;
  CLI::App& command = AddCommand(
      app, "cron",
      "Run a command on a schedule, on one machine at a time\n\nOf all "
      "processes with the same NAME, one runs each tick, and the command finds "
      "its time in CACHALOT_TICK. It continues until a signal ends it, or "
      "until the command cannot be executed. "
      "`cachalot jobs` shows its runs.",
      "cachalot cron backup '30 2 * * *' --zone Europe/Berlin -- ./backup",
      RunExitCodesHelp());
  AddAgentOptions(command, line.client);
  AddOperand(command, "name", cron.name, "the name that all candidates share")
      ->required()
      ->check([](const std::string& name) -> std::string {
        return name.empty() ? "must not be empty" : "";
      });
  AddOperand(command, "schedule", cron.schedule,
             "five fields as in crontab(5), a nickname such as @daily, or "
             "'@every 90s'")
      ->required();
  AddJobFlags(command, cron.flags);
  AddDrain(command, cron);
  AddCommandOperand(command, cron.flags.run)->required();
  command.callback(
      [&line] { line.run_exit_code = Cron(line.client, line.cron); });
}

void AddCrontab(CLI::App& app, CommandLine& line) {
  CronArguments& cron = line.cron;
  CLI::App& command = AddCommand(
      app, "crontab",
      "Run the jobs of a crontab file, each on one machine at a time\n\nThe "
      "comment \"# cachalot: NAME [OPTIONS]\" directly above a job names it. "
      "Options of the command line are defaults for all jobs. SIGHUP reloads "
      "the file, and ends no run.",
      "cachalot crontab old.crontab --add-names --user alice\n"
      "  cachalot crontab /etc/cachalot/cron.d --format system --check",
      RunExitCodesHelp());
  AddAgentOptions(command, line.client);
  AddOperand(command, "file", cron.file,
             "the crontab, or a directory of crontabs")
      ->required();
  AddChoice<CrontabFormat>(
      command, "--format", cron.format,
      {{"user", CrontabFormat::kUser}, {"system", CrontabFormat::kSystem}},
      "user, or system (with a column of users); jobs then get the environment "
      "of cron(8), and not that of this process");
  CLI::Option* const check =
      command.add_flag("--check", cron.only_checks,
                       "print the problems of the file, or each job's next "
                       "ticks and command, and run nothing");
  CLI::Option* const add_names =
      command
          .add_flag("--add-names", cron.adds_names,
                    "print the file with a name for each job and this host's "
                    "time zone, and run nothing")
          ->excludes(check);
  AddOption(
      command, "--user", "NAME", cron.user,
      "with --add-names: add a column with this user, for --format system")
      ->needs(add_names);
  AddJobFlags(command, cron.flags);
  AddDrain(command, cron);
  command.callback([&line] {
    line.run_exit_code = RunCrontab(line.client, line.cron, ParseJobFlags);
  });
}

}  // namespace

void AddSupervision(CLI::App& command, RunArguments& run) {
  AddDuration(command, "--ttl", run.lock.ttl,
              "the duration of the lease, which is renewed automatically");
  AddOption(command, "--owner", "LABEL", run.lock.owner,
            "a label that other clients see");
  AddChoice<OnLost>(
      command, "--on-lost", run.on_lost,
      {{"term", OnLost::kTerminate},
       {"kill", OnLost::kKill},
       {"warn", OnLost::kWarn}},
      "if the lock is about to be lost: term (SIGTERM, then SIGKILL), kill "
      "(SIGKILL) or warn (only print a warning) [term]");
  AddChoice<Leftovers>(
      command, "--leftovers", run.leftovers,
      {{"wait", Leftovers::kWait}, {"end", Leftovers::kEnd}},
      absl::StrCat("processes that outlive the command: wait (they keep the "
                   "lock until they exit) or end (SIGTERM, then SIGKILL) [",
                   run.leftovers == Leftovers::kWait ? "wait" : "end", "]"));
  AddDuration(command, "--grace", run.grace,
              "the time between SIGTERM and SIGKILL; at most a third of the "
              "lease if that is expiring");
}

CLI::Option* AddCommandOperand(CLI::App& command, RunArguments& run) {
  return AddOperand(command, "command", run.command,
                    "the program and its arguments");
}

void AddCronCommands(CLI::App& app, CommandLine& line) {
  AddCron(app, line);
  AddCrontab(app, line);
}

}  // namespace cachalot::tools
