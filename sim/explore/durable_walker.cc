#include "sim/explore/durable_walker.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "engine/node/node.h"
#include "engine/types/observer.h"
#include "sim/checkers/complaint.h"
#include "sim/explore/value_clients.h"
#include "sim/world/trace.h"

namespace cachalot::sim {
namespace {

// Every walk may draw these.
constexpr absl::string_view kBasicMoves[] = {"run",   "settle", "race", "write",
                                             "start", "heal",   "join"};
// Around the engine's timers: an election, a bootstrap, an outage, a join.
constexpr uint64_t kRunMilliseconds[] = {2, 5, 100, 1000, 2500, 5000, 35000};

Hosts FirstHosts(uint64_t count) {
  Hosts hosts;
  for (const HostId host : HostRange(count)) hosts.insert(host);
  return hosts;
}

// One machine, the founders, or any machines.
Hosts DrawHosts(Random& random, uint64_t count, bool is_usually_one) {
  const uint64_t way = random.Below(is_usually_one ? 12 : 3);
  if (way == 0) return FirstHosts(std::min<uint64_t>(count, 3));
  Hosts hosts = {HostId(random.Between(1, count))};
  for (const HostId host : HostRange(count)) {
    if (way == 1 && random.Chance(1, 2)) hosts.insert(host);
  }
  return hosts;
}

Move DrawArguments(Random& random, const MoveKind& kind, uint64_t host_count) {
  using enum MoveKind::Takes;
  Move move = {.kind = &kind};
  if (kind.takes == kMilliseconds) {
    move.number = kRunMilliseconds[random.Below(std::size(kRunMilliseconds))];
  } else if (kind.takes == kSeed) {
    move.number = random.Below(1000);
  } else if (kind.takes != kNothing) {
    move.hosts = DrawHosts(random, host_count, kind.takes == kMachine);
  }
  return move;
}

Move DrawWait(Random& random) {
  constexpr absl::string_view kWaits[] = {"run", "settle", "race"};
  return DrawArguments(
      random, *FindMoveKind(kWaits[random.Below(std::size(kWaits))]), 0);
}

// Starts the machines together, or some of them later.
void AddStarts(Random& random, const Hosts& hosts, Moves& moves) {
  const MoveKind* const start = FindMoveKind("start");
  Hosts early;
  for (const HostId host : hosts) {
    if (random.Chance(1, 2)) early.insert(host);
  }
  if (!early.empty() && early != hosts) {
    moves.push_back({start, early});
    moves.push_back(DrawWait(random));
  }
  moves.push_back({start, hosts});
}

// Writes each decision with its time and machine.
class DecisionWriter : public Observer {
 public:
  explicit DecisionWriter(Trace& trace) : trace_(trace) {}

  void Follow(const DurableWorld& world) { world_ = &world; }
  void Note(absl::string_view decision) override {
    if (world_ == nullptr) return;
    trace_.Line(world_->now(), absl::StrCat("  ", HostName(world_->active())),
                decision);
  }

 private:
  Trace& trace_;
  const DurableWorld* world_ = nullptr;
};

std::string DescribeMachine(const Machine& machine) {
  const DataDirectory& directory = machine.directory();
  std::string text = Say("stores ", directory.HasLog() ? "a log" : "no log");
  if (!directory.cluster().IsNone()) {
    text += Say(", metadata of ", directory.cluster());
  }
  if (directory.pending != nullptr) {
    text +=
        Say(", pending value ", FindWrittenNumber(directory.pending->values));
  }
  if (!directory.orphans.empty()) {
    text += Say(", orphans: ", directory.orphans.size());
  }
  if (!machine.is_up()) return Say("is down; ", text);
  const Node& node = machine.node();
  if (node.identity().cluster.IsNone()) return Say("has no cluster; ", text);
  return Say(node.client().has_session() ? "serves in " : "waits in ",
             node.identity().cluster, " as ", node.id(), "; ", text);
}

}  // namespace

DurableWorld BeginDurableWorld(const DurableOptions& options) {
  DurableWorld world(options);
  std::string all;
  for (const HostId host : world.hosts()) absl::StrAppend(&all, host.value());
  const absl::string_view use = options.has_newcomer ? "hold" : "write";
  const std::string moves =
      absl::StrCat("start:", all, ",init:", all, ",settle,", use,
                   ":1,run:1000,backup:1,copy:", all, ",", use, ":1,run:1000");
  world = Play(world, ParseMoves(moves, world.host_count()).value());
  CHECK(!world.judge().violation().has_value())
      << world.judge().violation()->sentence;
  for (const HostId host : world.hosts()) {
    CHECK(world.machine(host).node().client().has_session())
        << HostName(host) << " " << DescribeMachine(world.machine(host));
  }
  world.judge().ResetCounts();
  return world;
}

DurableWorld Play(DurableWorld world, const Moves& moves) {
  for (const Move& move : moves) {
    if (world.judge().violation().has_value()) break;
    move.MakeIn(world);
  }
  return world;
}

std::optional<DurableViolation> TellMoves(DurableOptions options,
                                          const Moves& moves,
                                          std::ostream& out) {
  Trace trace(&out);
  DecisionWriter decisions(trace);
  options.observer = &decisions;
  DurableWorld world = BeginDurableWorld(options);
  decisions.Follow(world);
  absl::btree_map<HostId, std::string> told;
  const auto tell_changes = [&] {
    for (const HostId host : world.hosts()) {
      const std::string state = DescribeMachine(world.machine(host));
      if (std::exchange(told[host], state) == state) continue;
      trace.Line(world.now(), absl::StrCat("= ", HostName(host)), state);
    }
  };
  tell_changes();
  for (const Move& move : moves) {
    if (world.judge().violation().has_value()) break;
    trace.Line(world.now(), "move", ToString(move));
    move.MakeIn(world);
    tell_changes();
  }
  return world.judge().violation();
}

DurableWalker::DurableWalker(DurableWalkOptions options)
    : options_(std::move(options)) {}

DurableWalkResult DurableWalker::Run(const DurableWorld& beginning) {
  DurableWalkResult result;
  while (result.walks < options_.walks) {
    path_ = Draw(++result.walks, beginning.host_count());
    const DurableWorld world = Play(beginning, path_);
    result.turns += world.turns() - beginning.turns();
    result.counts += world.judge().counts();
    const std::optional<DurableViolation>& found = world.judge().violation();
    if (!found.has_value()) continue;
    ++result.verdicts[static_cast<std::string>(found->verdict)];
    if (!options_.verdict.empty() && found->verdict != options_.verdict) {
      continue;
    }
    result.violation = found;
    result.path = path_;
    Shrink(beginning, result);
    break;
  }
  return result;
}

Moves DurableWalker::Draw(uint64_t walk, uint64_t host_count) const {
  Random random(options_.seed, "durable walk", walk);
  std::vector<const MoveKind*> urn;
  for (const MoveKind& kind : MoveKinds()) {
    const bool is_chosen =
        random.Chance(1, 2) || std::ranges::contains(kBasicMoves, kind.name);
    if (is_chosen && !std::ranges::contains(options_.without, kind.name)) {
      urn.insert(urn.end(), kind.weight, &kind);
    }
  }
  Moves moves;
  for (uint64_t i = 0; i < options_.length && !urn.empty(); ++i) {
    const Move move =
        DrawArguments(random, *urn[random.Below(urn.size())], host_count);
    moves.push_back(move);
    if (move.kind->takes == MoveKind::Takes::kStopped) {
      if (random.Chance(1, 4)) moves.push_back(DrawWait(random));
      if (random.Chance(3, 4)) AddStarts(random, move.hosts, moves);
    }
    if (!move.hosts.empty() && random.Chance(1, 2)) {
      moves.push_back(DrawWait(random));
    }
  }
  moves.push_back({FindMoveKind("heal")});
  moves.push_back({FindMoveKind("start"), FirstHosts(host_count)});
  moves.push_back({FindMoveKind("settle")});
  moves.push_back({FindMoveKind("read"), FirstHosts(host_count)});
  return moves;
}

void DurableWalker::Shrink(const DurableWorld& beginning,
                           DurableWalkResult& result) {
  for (size_t before = 0; before != result.path.size();) {
    before = result.path.size();
    for (size_t i = before; i-- > 0;) {
      path_ = result.path;
      path_.erase(path_.begin() + static_cast<ptrdiff_t>(i));
      const std::optional<DurableViolation> found =
          Play(beginning, path_).judge().violation();
      if (!found.has_value() || found->verdict != result.violation->verdict) {
        continue;
      }
      result.violation = found;
      result.path = path_;
    }
  }
}

}  // namespace cachalot::sim
