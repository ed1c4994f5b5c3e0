#include "tools/dev/simulator/explore_directories.h"

#include <unistd.h>

#include <csignal>
#include <ctime>
#include <functional>
#include <iostream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "sim/explore/durable_judge.h"
#include "sim/explore/durable_walker.h"
#include "sim/explore/durable_world.h"
#include "sim/explore/moves.h"
#include "tools/base/flags.h"

namespace cachalot::sim {
namespace {

struct DirectoriesCommand {
  DurableOptions world;
  DurableWalkOptions walk;
  std::string path;
};

// The replay command of the present walk, for the handler of SIGABRT.
std::function<std::string()> describe_replay;

void WriteReplay(int /*signal*/) {
  const std::string text = describe_replay();
  (void)!write(STDERR_FILENO, text.data(), text.size());
}

std::string ReplayLine(const DurableOptions& world, const Moves& path) {
  return absl::StrCat(
      "replay: tools/bazel run -c opt //tools:explore -- directories "
      "--machines=",
      world.machines, world.has_newcomer ? " --newcomer" : "",
      world.await_init ? " --await-init" : "",
      world.has_standing_orders ? " --standing-orders" : "",
      " --path=", ToString(path), "\n");
}

void AddDirectoryOptions(CLI::App& app, DirectoriesCommand& command) {
  const auto add = [&app](const char* name, auto& value, const char* text) {
    return app.add_option(name, value, text)->capture_default_str();
  };
  add("--machines", command.world.machines, "The first three are founders")
      ->check(CLI::Range(1, 8));
  app.add_flag("--newcomer", command.world.has_newcomer,
               "One more machine runs alone until it joins");
  app.add_flag("--await-init", command.world.await_init,
               "Blank founders must wait for init");
  app.add_flag("--standing-orders", command.world.has_standing_orders,
               "Clusters may merge and recover by themselves");
  add("--schedules", command.walk.walks, "Walks");
  add("--length", command.walk.length, "Moves that are drawn in a walk");
  add("--seed", command.walk.seed, "Of the walks");
  std::vector<std::string> names;
  for (const MoveKind& kind : MoveKinds()) names.emplace_back(kind.name);
  app.add_option("--without", command.walk.without, "Moves that are not drawn")
      ->delimiter(',')
      ->check(CLI::IsMember(names));
  app.add_option("--verdict", command.walk.verdict,
                 "Stops only at this verdict, and counts the others")
      ->check(CLI::IsMember(std::vector<std::string>(std::begin(verdict::kAll),
                                                     std::end(verdict::kAll))));
  app.add_option("--path", command.path, "Tells what happens on these moves");
}

int TellPath(const DurableOptions& world, const Moves& path) {
  const std::optional<DurableViolation> violation =
      TellMoves(world, path, std::cout);
  if (!violation.has_value()) return 0;
  std::cout << "FAILED (" << violation->verdict << "): " << violation->sentence
            << "\n";
  return 1;
}

int WalkDirectories(const DirectoriesCommand& command) {
  DurableWalker walker(command.walk);
  describe_replay = [&] { return ReplayLine(command.world, walker.path()); };
  std::signal(SIGABRT, WriteReplay);
  const DurableWalkResult result = walker.Run(BeginDurableWorld(command.world));
  std::signal(SIGABRT, SIG_DFL);
  if (result.violation.has_value()) {
    TellPath(command.world, result.path);
    std::cout << ReplayLine(command.world, result.path);
  }
  auto verdicts = nlohmann::ordered_json::object();
  for (const auto& [name, walks] : result.verdicts) verdicts[name] = walks;
  const nlohmann::ordered_json line = {
      {"schedules", result.walks},
      {"turns", result.turns},
      {"writes", result.counts.writes},
      {"reads", result.counts.reads},
      {"orders", result.counts.orders},
      {"bootstraps", result.counts.bootstraps},
      {"ended_logs", result.counts.ended_logs},
      {"reverted_quorums", result.counts.reverted_quorums},
      {"verdicts", verdicts},
      {"cpu_s", static_cast<double>(std::clock()) / CLOCKS_PER_SEC}};
  std::cout << line.dump() << "\n";
  return result.verdicts.empty() ? 0 : 1;
}

}  // namespace

int ExploreDirectories(int argc, char** argv) {
  DirectoriesCommand command;
  const auto app = tools::NewApp(
      "Walks through faults of data directories and an operator's orders");
  AddDirectoryOptions(*app, command);
  try {
    tools::ParseFlags(*app, argc, argv);
  } catch (const CLI::ParseError& error) {
    return app->exit(error);
  }
  if (app->count("--path") == 0) return WalkDirectories(command);
  const absl::StatusOr<Moves> path =
      ParseMoves(command.path, DurableWorld(command.world).host_count());
  if (!path.ok()) {
    std::cerr << "--path: " << path.status().message() << "\n";
    return 2;
  }
  std::cout << std::unitbuf;  // A failed CHECK must not cut the story short.
  return TellPath(command.world, *path);
}

}  // namespace cachalot::sim
