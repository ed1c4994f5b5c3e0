#include "engine/types/saved_state.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"

namespace cachalot {
namespace {

bool Lists(const std::vector<Voter>& voters, NodeId id) {
  return std::any_of(voters.begin(), voters.end(),
                     [id](const Voter& voter) { return voter.id == id; });
}

void Print(std::ostream& out, const std::vector<Voter>& voters) {
  out << "{";
  const char* separator = "";
  for (const Voter& voter : voters) {
    out << separator << voter.id;
    separator = " ";
  }
  out << "}";
}

}  // namespace

std::vector<NodeId> IdsOf(const std::vector<Voter>& voters) {
  std::vector<NodeId> ids;
  ids.reserve(voters.size());
  for (const Voter& voter : voters) ids.push_back(voter.id);
  return ids;
}

bool Configuration::Contains(NodeId id) const {
  return Lists(voters, id) || Lists(outgoing, id);
}

bool Configuration::HasKicked(NodeId id) const {
  return std::find(kicked.begin(), kicked.end(), id) != kicked.end();
}

std::ostream& operator<<(std::ostream& out, const Configuration& config) {
  if (config.IsJoint()) {
    Print(out, config.outgoing);
    out << "->";
  }
  Print(out, config.voters);
  const char* separator = " without ";
  for (const NodeId& id : config.kicked) {
    out << separator << id;
    separator = " ";
  }
  return out;
}

bool SnapshotPart::IsOfSameSnapshot(const SnapshotPart& other) const {
  return from == other.from && total == other.total &&
         snapshot.index == other.snapshot.index &&
         snapshot.term == other.snapshot.term &&
         snapshot.time == other.snapshot.time &&
         snapshot.configuration == other.snapshot.configuration;
}

void SavedState::Apply(const StateChange& change) {
  if (change.identity.has_value()) {
    *this = SavedState{.memory = std::move(memory)};
    identity = *change.identity;
  }
  for (const SnapshotPart& part : change.parts) {
    if (part.offset == 0) {
      incoming = part;
      continue;
    }
    CHECK(incoming.has_value() && incoming->end() == part.offset)
        << "a gap before byte " << part.offset;
    incoming->snapshot.table.Append(part.snapshot.table);
  }
  if (change.snapshot.has_value()) {
    snapshot = change.snapshot;
    if (incoming.has_value() && incoming->snapshot.index <= snapshot->index) {
      incoming.reset();
    }
    const LogIndex next = snapshot->index.Next();
    if (first < next) {
      const uint64_t covered = next.value() - first.value();
      const auto end =
          entries.begin() +
          static_cast<ptrdiff_t>(std::min<uint64_t>(covered, entries.size()));
      entries.erase(entries.begin(), end);
      first = next;
    }
    if (change.drops_log) {
      entries.clear();
      first = next;
    }
  }
  if (!change.entries.empty()) {
    const LogIndex begin = std::max(first, change.first);
    const uint64_t kept = begin.value() - first.value();
    CHECK(kept <= entries.size()) << "a gap before " << change.first;
    entries.resize(static_cast<size_t>(kept));
    const uint64_t covered = std::min<uint64_t>(
        begin.value() - change.first.value(), change.entries.size());
    entries.insert(entries.end(),
                   change.entries.begin() + static_cast<ptrdiff_t>(covered),
                   change.entries.end());
  }
  if (change.term.has_value()) {
    term = *change.term;
    vote = change.vote;
  }
  if (change.memory.has_value()) memory = change.memory;
  if (!change.witnessed.empty()) witnessed = change.witnessed;
}

}  // namespace cachalot
