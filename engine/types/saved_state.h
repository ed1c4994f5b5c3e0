#ifndef ENGINE_TYPES_SAVED_STATE_H_
#define ENGINE_TYPES_SAVED_STATE_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/time/time.h"
#include "engine/base/boxed.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/address.h"
#include "engine/types/backup.h"
#include "engine/types/cluster_time.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"

namespace cachalot {

// What a node saves: Raft's persistent state (Raft, figure 2), the cluster time
// of each entry, and, with a snapshot, the configuration in force there.

enum class EntryKind : uint8_t {
  kCommands,       // a batch for the lock table
  kConfiguration,  // the voters from here on
};

struct Entry {
  Term term;
  ClusterTime time;
  EntryKind kind = EntryKind::kCommands;
  SharedBytes payload;

  friend bool operator==(const Entry&, const Entry&) = default;
};

struct Voter {
  NodeId id;
  Address address;

  friend auto operator<=>(const Voter&, const Voter&) = default;
};

// In the same order.
std::vector<NodeId> IdsOf(const std::vector<Voter>& voters);

// Who votes. While `outgoing` is not empty the change is joint: a majority of
// both lists is needed (Raft dissertation, 4.3). Both lists are ordered by id.
struct Configuration {
  std::vector<Voter> voters;
  std::vector<Voter> outgoing;
  // Who is no member any more and never will be again: administrators have
  // kicked them. The latest last; at most limits::kKickedMax.
  std::vector<NodeId> kicked;
  // The leader opens no session for longer. Never falls: it says how long
  // holders may believe in their locks should the cluster be lost
  // (engine/birth/README.md, B5). [0, limits::TtlMax()]
  absl::Duration session_ttl_max;
  // The NodeOptions::features that entries may use once this configuration is
  // committed. No bit is ever cleared.
  uint32_t features = 0;
  // Unless zero, it replaces limits::ValidityMax() in this cluster, because its
  // founders would give a successor a shorter quarantine (B5).
  absl::Duration validity_max;
  // The cluster has not chosen its first features yet.
  bool is_new = false;
  // When the pending upgrade is finalized, or zero, and the last term whose
  // leader has confirmed that. See R13 of engine/membership/README.md.
  ClusterTime finalize_at;
  Term scheduled_in;

  bool IsJoint() const { return !outgoing.empty(); }
  bool Contains(NodeId id) const;
  bool HasKicked(NodeId id) const;
  friend bool operator==(const Configuration&, const Configuration&) = default;
};

std::ostream& operator<<(std::ostream& out, const Configuration& config);

// A prefix of the log, replaced by the state that it produced.
struct Snapshot {
  LogIndex index;               // the last entry it covers
  Term term;                    // and that entry's term
  ClusterTime time;             // and that entry's cluster time
  Configuration configuration;  // as of that entry
  absl::Cord table;             // of LockTable::EncodeMore()

  friend bool operator==(const Snapshot&, const Snapshot&) = default;
};

// Some bytes of a snapshot that a leader sends. They are saved as they come, so
// that the next process asks only for the rest.
struct SnapshotPart {
  NodeId from;
  Snapshot snapshot;    // its table has these bytes alone
  uint64_t offset = 0;  // of the first of them in the whole table
  uint64_t total = 0;   // bytes of the whole table

  uint64_t end() const { return offset + snapshot.table.size(); }
  bool IsOfSameSnapshot(const SnapshotPart& other) const;
  friend bool operator==(const SnapshotPart&, const SnapshotPart&) = default;
};

// How far the promises of a node go. Only its vote and entries of the present
// term are counted by others (engine/consensus/README.md, rule 1), and within
// that term it takes neither back. So under one id this never falls, in the
// order of the fields, unless a disk has lost something (engine/README.md, D5).
struct Promised {
  Term term;
  LogIndex index;          // of the last entry, if that is of `term`; else 0
  bool has_voted = false;  // in `term`

  friend auto operator<=>(const Promised&, const Promised&) = default;
};

// The latest that a node has heard from another one.
struct Witnessed {
  NodeId id;
  uint64_t process = 0;  // Witness::ProcessNumber()
  Promised promised;     // by that process, and saved there

  friend bool operator==(const Witnessed&, const Witnessed&) = default;
};

// Who the node is. Saving a new identity deletes all that was saved under the
// earlier one, but for the memory.
struct Identity {
  NodeId node;
  ClusterId cluster;
  FencingToken token_base;  // above it are all tokens of the cluster
  // With which its first term begins (BeginTerm).
  absl::Duration quarantine;

  friend bool operator==(const Identity&, const Identity&) = default;
};

// One change of what is saved: all of it or nothing. Its parts are applied in
// the order of the fields.
struct StateChange {
  std::optional<Identity> identity;
  // Each goes on where SavedState::incoming ends, or replaces it from offset 0.
  std::vector<SnapshotPart> parts;
  std::optional<Snapshot> snapshot;  // drops the entries up to its index,
  bool drops_log = false;            // or, if set, every entry
  // If `entries` is not empty: they stand at first, first + 1, ...; whatever
  // stood at `first` and after is dropped. The snapshot may cover some of them.
  LogIndex first;
  std::vector<Entry> entries;
  // Term and vote, if they changed.
  std::optional<Term> term;
  NodeId vote;  // with `term`: for whom in it; none if zero
  // Replaces what was remembered, of whatever identity. A driver that keeps
  // only a memory saves this part, `restore` and `orphans`.
  std::optional<Memory> memory;
  // If not empty, it replaces what was saved of the other voters.
  std::vector<Witnessed> witnessed;
  // Only with `memory`: replaces the values that wait for a successor cluster
  // (see Node::Create), before the parts above are saved. Without a cluster:
  // none wait, which is saved after those parts.
  Boxed<Backup> restore;
  // Only with `restore`, and saved before it: values that no cluster has taken.
  // Each becomes a file that only an operator removes.
  std::vector<Backup> orphans;
};

// All that is on stable storage when a process starts.
struct SavedState {
  Identity identity;
  Term term;
  NodeId vote;
  std::optional<Snapshot> snapshot;
  LogIndex first = LogIndex(1);  // index of entries.front()
  std::vector<Entry> entries;
  std::optional<Memory> memory;
  // What has arrived of a snapshot, from offset 0. Saving a snapshot of the
  // same or a later entry drops it.
  std::optional<SnapshotPart> incoming;
  // At most 2 * limits::kVotersMax.
  std::vector<Witnessed> witnessed;

  // Applies one change. A driver that saves to memory needs nothing else.
  void Apply(const StateChange& change);
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_SAVED_STATE_H_
