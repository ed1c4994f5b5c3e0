// Simulate(): runs the seeds, and explains the first that fails.

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "sim/report/page/page.h"
#include "sim/report/recorder.h"
#include "sim/run/shrink.h"
#include "tools/simulation/seed_run.h"
#include "tools/simulation/simulation.h"

namespace cachalot {
namespace {

using Scenario = std::function<void(Simulation&)>;

constexpr int kMachinesMax = 9;
constexpr uint64_t kShrinkTriesMax = 40;
// Most tries pass, and would last for the whole run. So a try ends this long
// after the time of the failure.
constexpr absl::Duration kShrinkMargin = absl::Seconds(5);
constexpr size_t kFaultsPrintedMax = 20;

std::string ReadVariable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Empty if the options are usable.
std::string FindFault(const SimulationOptions& options) {
  if (SimulatedTask::Current() != nullptr)
    return "a task cannot begin another simulation";
  if (options.machines < 1 || options.machines > kMachinesMax)
    return absl::StrCat("`machines` must be from 1 to ", kMachinesMax);
  if (options.seeds == 0) return "`seeds` must be at least 1";
  const std::pair<const char*, absl::Duration> times[] = {
      {"duration", options.duration}, {"grace", options.grace}};
  for (const auto& [name, time] : times) {
    if (time <= absl::ZeroDuration() || time > absl::Hours(24 * 365))
      return absl::StrCat("`", name, "` must be above 0, and at most a year");
  }
  if (options.patience <= absl::ZeroDuration())
    return "`patience` must be above 0";
  if (options.start_time < absl::FromUnixSeconds(1) ||
      options.start_time > absl::FromUnixSeconds(4'102'444'800)) {
    return "`start_time` must be between the years 1970 and 2100";
  }
  const absl::Status members = SimulatedCluster::CheckMembers(options);
  return members.ok() ? "" : absl::StrCat("`member`: ", members.message());
}

// Empty if the two runs are the same.
std::string FindDifference(const SeedOutcome& first,
                           const SeedOutcome& second) {
  if (first.hash == second.hash) return "";
  const std::vector<std::string>& one = first.story.lines;
  const std::vector<std::string>& other = second.story.lines;
  const auto [a, b] =
      std::mismatch(one.begin(), one.end(), other.begin(), other.end());
  std::string text =
      "the scenario is not deterministic: two runs of this seed differ. It "
      "must not use real time, unseeded random numbers, addresses, the order "
      "of a hash table, or state from an earlier run";
  if (a == one.end() && b == other.end()) {
    absl::StrAppend(&text, "\n  no note differs; add notes to find the place");
    return text;
  }
  absl::StrAppend(&text, "\n  first run:  ", a == one.end() ? "(ends)" : *a,
                  "\n  second run: ", b == other.end() ? "(ends)" : *b);
  return text;
}

// Bazel keeps the files of TEST_UNDECLARED_OUTPUTS_DIR after the test.
std::string CreateTemporaryPage(uint64_t seed) {
  std::string folder = ReadVariable("TEST_UNDECLARED_OUTPUTS_DIR");
  if (folder.empty()) folder = ReadVariable("TMPDIR");
  if (folder.empty()) folder = "/tmp";
  std::string path =
      absl::StrCat(folder, "/cachalot-seed-", seed, "-XXXXXX.html");
  const int file = mkstemps(path.data(), static_cast<int>(strlen(".html")));
  if (file >= 0) close(file);
  return path;
}

class Campaign {
 public:
  Campaign(const SimulationOptions& options, const Scenario& scenario)
      : options_(options), scenario_(scenario), watch_(options.patience) {}

  SimulationResult Run(uint64_t first_seed, uint64_t seeds) {
    for (uint64_t i = 0; i < seeds && result_.ok(); ++i) {
      seed_ = first_seed + i;
      sim::ChoiceSource choices(seed_);
      const SeedOutcome outcome = Play(choices);
      result_.simulated += outcome.simulated;
      if (!outcome.is_finished) result_.unfinished_seeds.push_back(seed_);
      if (outcome.story.failure.has_value() || options_.verify) Repeat(outcome);
    }
    if (!result_.ok()) {
      result_.seed = seed_;
      absl::StrAppend(&result_.report,
                      "\n  repeat it with CACHALOT_SEED=", seed_);
      return std::move(result_);
    }
    result_.report =
        absl::StrCat(seeds, seeds == 1 ? " seed" : " seeds", " passed");
    if (!result_.unfinished_seeds.empty()) {
      absl::StrAppend(
          &result_.report, "\n  but in ", result_.unfinished_seeds.size(),
          " of them, first in seed ", result_.unfinished_seeds.front(),
          ", a program had not returned ", absl::FormatDuration(options_.grace),
          " after its shutdown token at the end of the run. It is stuck, or "
          "needs a longer `grace`");
    }
    if (!options_.page.empty()) {
      sim::ChoiceSource choices(seed_);
      sim::Recorder recorder;
      const SeedOutcome outcome = Play(choices, &recorder);
      if (!WritePage(recorder, outcome)) result_.failure = result_.report;
    }
    return std::move(result_);
  }

 private:
  SeedOutcome Play(sim::ChoiceSource& choices, sim::Watcher* recorder = nullptr,
                   std::optional<absl::Duration> limit = std::nullopt) {
    SeedRun run(&options_, seed_, &choices, &watch_, recorder);
    if (limit.has_value()) run.LimitTo(*limit);
    SeedOutcome outcome = run.Play(scenario_);
    watch_.EndRun();
    return outcome;
  }

  // Runs the seed again. Only a failure that repeats can be shrunk.
  void Repeat(const SeedOutcome& first) {
    const std::optional<RunStory::Failure>& failure = first.story.failure;
    sim::ChoiceSource choices(seed_, /*records=*/failure.has_value());
    const std::string difference = FindDifference(first, Play(choices));
    if (difference.empty()) {
      if (failure.has_value()) Explain(choices.TakeLog(), first, failure->what);
      return;
    }
    result_.failure = difference;
    result_.report = absl::StrCat("seed ", seed_, " failed: ", difference);
    if (failure.has_value()) {
      absl::StrAppend(&result_.report, "\n  the first run failed",
                      failure->where, ": ", failure->what);
    }
  }

  // Removes the faults without which the run still fails in the same way. All
  // other choices stay, such as the delays of messages.
  sim::ChoiceLog ShrinkFaults(const sim::ChoiceLog& log,
                              const std::string& kind, absl::Duration limit) {
    const auto select = [](const sim::ChoiceLog& from, bool faults,
                           sim::ChoiceLog to) {
      for (const auto& [place, value] : from.choices()) {
        if ((place.stream == FaultInjector::kStream) == faults)
          to.Set(place, value);
      }
      return to;
    };
    const sim::ChoiceLog others = select(log, false, {});
    const auto still_fails = [&](const sim::ChoiceLog& faults) {
      sim::ChoiceSource choices(select(faults, true, others));
      const std::optional<RunStory::Failure> failure =
          Play(choices, nullptr, limit).story.failure;
      return failure.has_value() && sim::KindOf(failure->what) == kind
                 ? std::optional(select(choices.TakeLog(), true, {}))
                 : std::nullopt;
    };
    return select(sim::Shrink(select(log, true, {}), still_fails,
                              {.tries_max = kShrinkTriesMax})
                      .log,
                  true, others);
  }

  void Explain(const sim::ChoiceLog& log, const SeedOutcome& first,
               const std::string& what) {
    sim::ChoiceSource choices(
        ShrinkFaults(log, sim::KindOf(what), first.simulated + kShrinkMargin));
    sim::Recorder recorder;
    const SeedOutcome shrunk = Play(choices, &recorder);
    // The shrunk run passes only if the scenario is not deterministic.
    const RunStory& story =
        shrunk.story.failure.has_value() ? shrunk.story : first.story;
    const RunStory::Failure failure =
        story.failure.value_or(RunStory::Failure{what});
    result_.failure = failure.what;
    result_.faults = story.faults;
    std::string& report = result_.report;
    report = absl::StrCat(
        "seed ", seed_, " failed", failure.where, ": ", failure.what, "\n  ",
        story.faults.empty() ? "it needs no fault" : "after these faults:");
    for (size_t i = 0; i < story.faults.size(); ++i) {
      if (i < kFaultsPrintedMax) {
        absl::StrAppend(&report, "\n    ", story.faults[i]);
      } else if (i == kFaultsPrintedMax) {
        absl::StrAppend(&report, "\n    and ", story.faults.size() - i,
                        " more");
      }
    }
    WritePage(recorder, shrunk);
  }

  bool WritePage(sim::Recorder& recorder, const SeedOutcome& outcome) {
    sim::Recording recording = recorder.Take();
    recording.heading = {.title = absl::StrCat("seed ", seed_),
                         .plan = absl::StrCat(options_.machines, " machines")};
    if (const auto& failure = outcome.story.failure; failure.has_value()) {
      recording.heading.verdict = sim::RunVerdict::kFailed;
      recording.heading.sentence = failure->what;
    }
    const std::string path =
        options_.page.empty() ? CreateTemporaryPage(seed_) : options_.page;
    std::ofstream file(path);
    if (file.is_open()) sim::WritePage(recording, file);
    file.close();
    if (file.fail()) {
      absl::StrAppend(&result_.report, "\n  cannot write the page ", path, ": ",
                      std::strerror(errno));
      return false;
    }
    result_.page = path;
    absl::StrAppend(&result_.report, "\n  the page of the run: ", path);
    return true;
  }

  const SimulationOptions& options_;
  const Scenario& scenario_;
  HangWatch watch_;
  uint64_t seed_ = 0;
  SimulationResult result_;
};

}  // namespace

CoordinatorOptions SimulationOptions::DurableMember() {
  CoordinatorOptions member;
  member.data_dir = "data";
  member.log = nullptr;  // the page has the warnings
  return member;
}

std::ostream& operator<<(std::ostream& out, const SimulationResult& result) {
  return out << result.report;
}

SimulationResult Simulate(const SimulationOptions& options,
                          const Scenario& scenario) {
  std::string fault = FindFault(options);
  uint64_t first_seed = options.first_seed;
  const std::string chosen = ReadVariable("CACHALOT_SEED");
  if (!chosen.empty() && !absl::SimpleAtoi(chosen, &first_seed))
    fault =
        absl::StrCat("CACHALOT_SEED must be a number, not \"", chosen, "\"");
  SimulationResult result;
  if (fault.empty()) {
    result = Campaign(options, scenario)
                 .Run(first_seed, chosen.empty() ? options.seeds : 1);
  } else {
    result.failure = result.report = absl::StrCat("cannot simulate: ", fault);
  }
  if (!result.ok() || !result.unfinished_seeds.empty())
    std::cerr << result.report << '\n';
  return result;
}

}  // namespace cachalot
