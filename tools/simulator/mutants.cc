// Runs the planted bugs of tests/mutants and says what caught each.

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "tools/base/child_process.h"
#include "tools/base/flags.h"
#include "tools/base/table.h"

namespace cachalot::tools {
namespace {

namespace fs = std::filesystem;

constexpr int kAllCaught = 0;
constexpr int kSomeUncaught = 1;
constexpr int kUsage = 2;

// A bug may be one that never comes to an end.
constexpr rlim_t kProcessSecondsMax = 600;
constexpr absl::Duration RunMax() { return absl::Minutes(30); }

// Tests of whole runs bring many seeds of their own, which are none of ours.
constexpr char kTestFilter[] = "--gtest_filter=-Seeds/*";

constexpr size_t kSentenceMax = 72;

enum class Kind : uint8_t { kEngine, kIo, kJudge, kInjector };

const char* KindName(Kind kind) {
  switch (kind) {
    case Kind::kEngine:
      return "engine";
    case Kind::kIo:
      return "io";
    case Kind::kJudge:
      return "judge";
    case Kind::kInjector:
      return "injector";
  }
  return "?";
}

Kind KindOf(absl::string_view source) {
  if (absl::StartsWith(source, "engine/")) return Kind::kEngine;
  if (absl::StartsWith(source, "io/")) return Kind::kIo;
  if (absl::StartsWith(source, "tools/")) return Kind::kIo;
  if (absl::StartsWith(source, "sim/world/")) return Kind::kInjector;
  if (source == "sim/run/nemesis.cc") return Kind::kInjector;
  return Kind::kJudge;
}

struct Mutant {
  std::string name;
  Kind kind = Kind::kEngine;
  std::string program;
  // The unmutated program and, if it is a test, the flag that selects a file.
  std::vector<std::string> original;
};

// What came of one.
struct Verdict {
  bool is_caught = false;
  std::string sentence;           // of what caught it
  std::optional<uint64_t> seeds;  // to the first that failed
  std::optional<uint64_t> choices;
};

struct Arguments {
  std::string only;
  uint64_t seeds = 2000;
  uint64_t jobs = std::max(1u, std::thread::hardware_concurrency());
  bool without_shrinking = false;
  bool without_originals = false;
  bool as_json = false;
};

// --- The mutants -------------------------------------------------------------

// Beside us among the runfiles.
std::optional<fs::path> FindDirectory() {
  std::error_code error;
  const fs::path self = fs::read_symlink("/proc/self/exe", error);
  for (const fs::path& candidate :
       {fs::path(self.string() + ".runfiles/cachalot/tests/mutants"),
        fs::absolute("tests/mutants", error)}) {
    if (fs::is_directory(candidate, error)) return candidate;
  }
  return std::nullopt;
}

Mutant ReadMutant(const fs::path& patch) {
  Mutant mutant{.name = patch.stem().string(),
                .program = fs::path(patch).replace_extension().string()};
  std::ifstream file(patch);
  for (std::string line; std::getline(file, line);) {
    absl::string_view source = line;
    if (absl::ConsumePrefix(&source, "+++ b/")) mutant.kind = KindOf(source);
  }
  std::ifstream original(fs::path(patch).replace_extension(".original"));
  for (std::string word; original >> word;) mutant.original.push_back(word);
  return mutant;
}

std::vector<Mutant> ReadMutants(const fs::path& directory) {
  std::vector<Mutant> mutants;
  for (const fs::directory_entry& file : fs::directory_iterator(directory)) {
    if (file.path().extension() == ".patch") {
      mutants.push_back(ReadMutant(file.path()));
    }
  }
  std::sort(mutants.begin(), mutants.end(), [](const auto& a, const auto& b) {
    return std::pair(a.kind, a.name) < std::pair(b.kind, b.name);
  });
  return mutants;
}

// --- Running one -------------------------------------------------------------

// What the program prints; nothing if it cannot be run.
std::optional<CommandResult> Run(std::vector<std::string> command) {
  const std::string program = command.front();
  absl::StatusOr<CommandResult> result =
      RunCommand(std::move(command), absl::Now() + RunMax());
  if (result.ok()) return *std::move(result);
  std::cerr << program << ": " << result.status() << "\n";
  return std::nullopt;
}

// "seed 7 FAILED: n2: two leaders in term 3 (step 12, after 1s)"
bool ReadFailure(absl::string_view line, uint64_t* seed,
                 absl::string_view* sentence) {
  if (!absl::ConsumePrefix(&line, "seed ")) return false;
  const size_t end = line.find(" FAILED: ");
  if (end == absl::string_view::npos) return false;
  *sentence = line.substr(end + 9);
  return absl::SimpleAtoi(line.substr(0, end), seed);
}

// Without the machine before it, the step behind it and the numbers in it.
std::string Shorten(absl::string_view sentence) {
  const size_t machine = sentence.find(": ");
  if (machine <= 3) sentence.remove_prefix(machine + 2);
  sentence = sentence.substr(0, sentence.rfind(" (step "));
  if (sentence.size() <= kSentenceMax) return std::string(sentence);
  return absl::StrCat(sentence.substr(0, kSentenceMax - 3), "...");
}

// A CHECK's last words: "engine/x.cc:7: check failed: a <= b".
std::string FindCheck(absl::string_view output) {
  for (const absl::string_view line : absl::StrSplit(output, '\n')) {
    if (absl::StrContains(line, ".cc:") || absl::StrContains(line, ".h:")) {
      return Shorten(line);
    }
  }
  return "";
}

std::optional<uint64_t> Shrink(const Mutant& mutant, uint64_t seed) {
  const std::optional<CommandResult> run =
      Run({mutant.program, absl::StrCat("--seed=", seed), "--shrink"});
  if (!run.has_value()) return std::nullopt;
  for (const absl::string_view line : absl::StrSplit(run->output, '\n')) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    uint64_t choices = 0;
    const bool tells = words.size() > 4 && words[0] == "shrunk" &&
                       absl::SimpleAtoi(words[4], &choices);
    if (tells) return choices;
  }
  return std::nullopt;
}

// A sweep without a failure may yet be refused: hardly anything happened in it.
Verdict ReadGate(const CommandResult& run) {
  for (absl::string_view line : absl::StrSplit(run.output, '\n')) {
    if (!absl::ConsumePrefix(&line, "FAILED: ")) continue;
    return {.is_caught = true, .sentence = Shorten(line)};
  }
  return {};
}

// The program is a test; else it is the simulator.
bool IsTest(const Mutant& mutant) { return mutant.original.size() > 1; }

Verdict Simulate(const Mutant& mutant, const Arguments& arguments,
                 uint64_t jobs) {
  Verdict verdict;
  const std::optional<CommandResult> run =
      Run({mutant.program, absl::StrCat("--seeds=1..", arguments.seeds),
           absl::StrCat("--jobs=", jobs), "--stop-at-first"});
  if (!run.has_value()) return verdict;
  for (const absl::string_view line : absl::StrSplit(run->output, '\n')) {
    uint64_t seed = 0;
    absl::string_view sentence;
    if (!ReadFailure(line, &seed, &sentence)) continue;
    if (verdict.seeds.has_value() && *verdict.seeds < seed) continue;
    verdict.is_caught = true;
    verdict.seeds = seed;
    verdict.sentence = Shorten(sentence);
  }
  if (!verdict.is_caught) return ReadGate(*run);
  if (absl::StartsWith(verdict.sentence, "the process died")) {
    const std::string check = FindCheck(run->output);
    if (!check.empty()) verdict.sentence = check;
  }
  if (!arguments.without_shrinking) {
    verdict.choices = Shrink(mutant, *verdict.seeds);
  }
  return verdict;
}

// A test fails; if it runs seeds, it says which.
Verdict Test(const Mutant& mutant) {
  Verdict verdict;
  const std::optional<CommandResult> run = Run(
      {mutant.program, mutant.original[1], kTestFilter, "--gtest_fail_fast"});
  if (!run.has_value() || run->exit_status.ok()) return verdict;
  verdict.is_caught = true;
  for (absl::string_view line : absl::StrSplit(run->output, '\n')) {
    uint64_t seed = 0;
    absl::string_view sentence;
    if (ReadFailure(line, &seed, &sentence)) {
      verdict.seeds = seed;
      verdict.sentence = Shorten(sentence);
      return verdict;
    }
    if (!absl::ConsumePrefix(&line, "[  FAILED  ] ")) continue;
    verdict.sentence = std::string(line.substr(0, line.find(' ')));
    return verdict;
  }
  verdict.sentence = FindCheck(run->output);
  if (verdict.sentence.empty()) verdict.sentence = "the process died";
  return verdict;
}

Verdict Try(const Mutant& mutant, const Arguments& arguments, uint64_t jobs) {
  return IsTest(mutant) ? Test(mutant) : Simulate(mutant, arguments, jobs);
}

// --- All of them -------------------------------------------------------------

std::string Text(const std::optional<uint64_t>& number) {
  return number.has_value() ? absl::StrCat(*number) : "-";
}

// Of an even number the lower of the two in the middle.
uint64_t Median(std::vector<uint64_t> numbers) {
  if (numbers.empty()) return 0;
  std::sort(numbers.begin(), numbers.end());
  return numbers[(numbers.size() - 1) / 2];
}

std::string Sentence(const Verdict& verdict) {
  return verdict.is_caught ? verdict.sentence : "NOT CAUGHT";
}

// As many at a time as there may be processes, each of which has one.
std::vector<Verdict> TryAll(const std::vector<Mutant>& mutants,
                            const Arguments& arguments) {
  std::vector<Verdict> verdicts(mutants.size());
  absl::Mutex told;
  std::atomic<size_t> next = 0;
  const auto work = [&] {
    for (size_t i = next++; i < mutants.size(); i = next++) {
      verdicts[i] = Try(mutants[i], arguments, /*jobs=*/1);
      const absl::MutexLock lock(&told);
      std::cerr << mutants[i].name << ": " << Sentence(verdicts[i]) << "\n";
    }
  };
  std::vector<std::thread> threads;
  for (uint64_t i = 0; i < arguments.jobs; ++i) threads.emplace_back(work);
  for (std::thread& thread : threads) thread.join();
  return verdicts;
}

// What is not mutated must pass what the others fail.
bool PassesUnmutated(const std::vector<Mutant>& mutants,
                     const Arguments& arguments) {
  std::set<std::vector<std::string>> commands;
  for (const Mutant& mutant : mutants) commands.insert(mutant.original);
  bool passes = true;
  for (const std::vector<std::string>& command : commands) {
    const Mutant none = {.program = command.front(), .original = command};
    const Verdict verdict = Try(none, arguments, arguments.jobs);
    if (!verdict.is_caught) continue;
    std::cerr << none.program << ", unmutated: " << verdict.sentence << "\n";
    passes = false;
  }
  return passes;
}

int RunMutants(const std::vector<Mutant>& mutants, const Arguments& arguments) {
  const std::vector<Verdict> verdicts = TryAll(mutants, arguments);
  Table table({"MUTANT", "KIND", "CAUGHT BY", "SEEDS", "CHOICES"});
  uint64_t caught = 0;
  std::vector<uint64_t> seeds;
  std::vector<uint64_t> choices;
  for (size_t i = 0; i < mutants.size(); ++i) {
    const Verdict& verdict = verdicts[i];
    if (verdict.is_caught) ++caught;
    if (verdict.seeds.has_value()) seeds.push_back(*verdict.seeds);
    if (verdict.choices.has_value()) choices.push_back(*verdict.choices);
    table.Add({mutants[i].name, KindName(mutants[i].kind), Sentence(verdict),
               Text(verdict.seeds), Text(verdict.choices)});
  }
  std::cout << table.ToString();
  if (arguments.as_json) {
    const uint64_t seeds_max =
        seeds.empty() ? 0 : *std::max_element(seeds.begin(), seeds.end());
    const nlohmann::ordered_json line = {{"mutants", mutants.size()},
                                         {"caught", caught},
                                         {"median_seeds", Median(seeds)},
                                         {"max_seeds", seeds_max},
                                         {"median_choices", Median(choices)}};
    std::cout << line.dump() << "\n";
  }
  return caught == mutants.size() ? kAllCaught : kSomeUncaught;
}

int Main(int argc, char** argv) {
  const auto parser =
      NewApp("Plants bugs, and says which the simulator and its tests find.");
  CLI::App& app = *parser;
  app.footer(
      "Exit codes: 0 each was caught; 1 one was not, or the engine fails\n"
      "without any; 2 usage. An engine's bug is caught by a seed that fails, "
      "or\n"
      "dies of a CHECK; one of io, a judge or an injector by their tests.");
  Arguments arguments;
  app.add_option("--only", arguments.only, "This one alone");
  app.add_option("--seeds", arguments.seeds, "Seeds to try at most")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1} << 40));
  app.add_option("--jobs", arguments.jobs, "Processes at a time")
      ->check(CLI::Range(1, 1024));
  app.add_flag("--without-shrinking", arguments.without_shrinking,
               "Do not shrink what failed");
  app.add_flag("--without-originals", arguments.without_originals,
               "Do not check that the unmutated programs pass");
  app.add_flag("--json", arguments.as_json, "End with one line of JSON");
  try {
    ParseFlags(app, argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error);
  }

  const rlimit limit = {kProcessSecondsMax, kProcessSecondsMax};
  setrlimit(RLIMIT_CPU, &limit);
  const std::optional<fs::path> directory = FindDirectory();
  if (!directory.has_value()) {
    std::cerr << "mutants: tests/mutants is not among the runfiles\n";
    return kUsage;
  }
  std::vector<Mutant> mutants = ReadMutants(*directory);
  if (!arguments.only.empty()) {
    std::erase_if(mutants, [&arguments](const Mutant& mutant) {
      return mutant.name != arguments.only;
    });
  }
  if (mutants.empty()) {
    std::cerr << "mutants: there is none of that name\n";
    return kUsage;
  }
  for (const Mutant& mutant : mutants) {
    if (access(mutant.program.c_str(), X_OK) == 0 && !mutant.original.empty())
      continue;
    std::cerr << "mutants: cannot run " << mutant.program
              << "; use tools/bazel run //tools:mutants\n";
    return kUsage;
  }
  const bool checks_originals =
      arguments.only.empty() && !arguments.without_originals;
  if (checks_originals && !PassesUnmutated(mutants, arguments)) {
    return kSomeUncaught;
  }
  return RunMutants(mutants, arguments);
}

}  // namespace
}  // namespace cachalot::tools

int main(int argc, char** argv) { return cachalot::tools::Main(argc, argv); }
