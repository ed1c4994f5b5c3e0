#include "tests/engine/storage/change_generator.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/time/time.h"
#include "engine/base/shared_bytes.h"
#include "engine/storage/change_codec.h"
#include "engine/types/cluster_time.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"

namespace cachalot {
namespace {

Configuration Voters(uint64_t count) {
  Configuration configuration;
  for (uint64_t i = 1; i <= count; ++i) {
    configuration.voters.push_back({.id = {1, i}});
  }
  return configuration;
}

// `found` as it is once it has the snapshot of `state`: its log may lead there.
std::string TextAsOf(const SavedState& state, SavedState found) {
  if (state.snapshot.has_value() && found.snapshot.has_value() &&
      found.snapshot->index < state.snapshot->index &&
      state.snapshot->index.value() <
          found.first.value() + found.entries.size()) {
    found.Apply({.snapshot = state.snapshot});
  }
  return TextOf(found);
}

// Of a snapshot that is ahead of the log: the next, or the first of another.
SnapshotPart DrawPart(const SavedState& state, LogIndex end, Random& random) {
  SnapshotPart part = {.from = {1, random.Between(1, 3)},
                       .snapshot = {.index = LogIndex(end.value() + 1000),
                                    .configuration = Voters(3)},
                       .total = random.Between(1, 3000)};
  const std::optional<SnapshotPart>& begun = state.incoming;
  if (begun.has_value() && begun->end() < begun->total && random.Chance(7, 8)) {
    part = *begun;
    part.offset = begun->end();
  }
  part.snapshot.table =
      std::string(std::min(random.Between(1, 1500), part.total - part.offset),
                  static_cast<char>('a' + random.Below(26)));
  return part;
}

}  // namespace

StateChange DrawChange(const SavedState& state, Random& random) {
  StateChange change;
  const LogIndex end(state.first.value() + state.entries.size());
  LogIndex first = state.first;
  LogIndex last = end;
  if (random.Chance(1, 30)) {
    change.identity = Identity{.node = {random.Next(), 1},
                               .cluster = {random.Next(), 2},
                               .token_base = FencingToken(random.Below(99)),
                               .quarantine = absl::Seconds(random.Below(9))};
    first = last = LogIndex(1);
  } else if (random.Chance(1, 15) && !state.entries.empty()) {
    const LogIndex index(random.Between(first.value(), end.value() - 1));
    change.snapshot =
        Snapshot{.index = index,
                 .term = state.term,
                 .time = ClusterTime(random.Below(1000)),
                 .configuration = Voters(random.Between(1, 9)),
                 .table = absl::Cord(std::string(random.Below(5000), 't'))};
    first = index.Next();
    change.drops_log = random.Chance(1, 4);
    if (change.drops_log) last = first;
  } else if (random.Chance(1, 6)) {
    change.parts = {DrawPart(state, end, random)};
  }
  SavedState next = {.incoming = state.incoming};
  next.Apply(change);
  const bool has_arrived =
      next.incoming.has_value() && next.incoming->end() == next.incoming->total;
  if (has_arrived && random.Chance(1, 2)) {
    change.snapshot = next.incoming->snapshot;
    change.drops_log = true;
    first = last = change.snapshot->index.Next();
  }
  if (random.Chance(1, 4)) {
    change.witnessed = {
        {{1, 2}, random.Next(), {state.term, end, random.Chance(1, 2)}}};
  }
  if (random.Chance(2, 3)) {
    change.first = LogIndex(random.Chance(1, 8)
                                ? random.Between(first.value(), last.value())
                                : last.value());
    for (uint64_t i = random.Between(1, 4); i > 0; --i) {
      change.entries.push_back(
          {.term = state.term,
           .time = ClusterTime(random.Below(1000)),
           .kind = EntryKind::kCommands,
           .payload = SharedBytes(std::string(random.Below(900), 'e'))});
    }
  }
  if (random.Chance(1, 5)) {
    change.term = state.term.Next();
    change.vote = {random.Below(2), random.Below(2)};
  }
  if (random.Chance(1, 10))
    change.memory = Memory{.starts = 1 + random.Below(9)};
  return change;
}

std::string TextOf(const SavedState& state) {
  std::vector<SnapshotPart> parts;
  if (state.incoming.has_value()) parts = {*state.incoming};
  return EncodeChange("orders", {.identity = state.identity,
                                 .parts = parts,
                                 .snapshot = state.snapshot,
                                 .first = state.first,
                                 .entries = state.entries,
                                 .term = state.term,
                                 .vote = state.vote,
                                 .memory = state.memory,
                                 .witnessed = state.witnessed});
}

std::optional<size_t> FindState(const std::vector<SavedState>& states,
                                const SavedState& found) {
  for (size_t i = states.size(); i > 0; --i) {
    const SavedState& then = states[i - 1];
    if (TextAsOf(then, found) == TextOf(then)) return i - 1;
  }
  return std::nullopt;
}

}  // namespace cachalot
