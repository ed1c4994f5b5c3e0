#ifndef TESTS_ENGINE_LOCKS_TABLE_DRAFT_H_
#define TESTS_ENGINE_LOCKS_TABLE_DRAFT_H_

// The fields of an encoded lock table (engine/locks/lock_table.fbs). A test can
// set each of them, also to values that no log produces.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/locks/lock_table.h"
#include "engine/locks/lock_table_generated.h"

namespace cachalot {

struct MemoDraft {
  uint64_t sequence = 100;
  uint64_t token = 0;
  uint64_t granted_at = 0;
  Outcome outcome = Outcome::kOk;
  Limit limit = Limit::kNone;
  bool has_holder = false;
};

struct SessionDraft {
  SessionId id;
  std::string name;
  absl::Duration ttl = absl::Seconds(10);
  uint64_t renewal = 0;
  uint64_t deadline_ns = 1;
  bool grace_used = false;
  bool is_over = false;
  bool is_parked = false;
  uint64_t first_outstanding = 100;
  std::vector<MemoDraft> memos;
  std::vector<HolderSeen> holders_seen;
  std::optional<SharedLease> shared;
};

// A holder or a waiter.
struct ClaimDraft {
  uint32_t session = 0;  // its place in TableDraft::sessions
  uint64_t acquire = 0;
  uint64_t token = 0;
  uint64_t granted_at = 1;
  uint64_t deadline_ns = 1;
  absl::Duration ttl = absl::Seconds(10);
  std::string owner;
  std::string reason;
  std::optional<std::string> client;
  uint64_t since_ns = 0;
  Demand demand;
  uint8_t part = 0;
  uint8_t parts = 1;
  bool is_cached = false;
  std::optional<uint64_t> portable_holder;
  uint64_t attempt = 0;
  bool has_moved = false;
  std::vector<uint64_t> holding;
  bool keeps_turn = false;
};

struct LockDraft {
  std::string key;
  std::vector<ClaimDraft> holders;
  std::vector<ClaimDraft> waiters;
  std::optional<Lock::Extras> extras;
};

struct PageRecords {
  std::vector<saved::Lock> locks;
  std::vector<saved::Claim> waiters;
  std::string texts;
  std::vector<saved::OtherHolder> other_holders;
  std::vector<saved::Demand> demands;
  std::vector<saved::Kept> kept;
  std::vector<saved::Terms> terms;
  std::vector<saved::Extras> extras;
  std::vector<saved::ClaimClient> clients;
  std::vector<saved::InTurn> in_turn;
  std::vector<saved::PortableClaim> portables;
  std::vector<saved::Write> writes;
};

struct TableDraft {
  // A valid table. Session 0 holds "a" with token 10. Session 1 waits for "a",
  // and holds "b" with token 20.
  TableDraft();

  ClaimDraft& holder_of_a() { return locks[0].holders[0]; }
  ClaimDraft& waiter_for_a() { return locks[0].waiters[0]; }
  ClaimDraft& holder_of_b() { return locks[1].holders[0]; }
  SessionDraft& AddSharedLease();
  // Adds a memo to session 0, and returns the holder that it shows.
  HolderSeen& AddRefusal();

  std::string Encode() const;

  uint64_t last_token = 100;
  uint64_t applied = 10;
  uint64_t time_ns = 0;
  uint64_t opens_at_ns = 0;
  uint32_t frees_per_entry = 1;
  uint32_t lock_bytes_max = 1000;
  bool has_dense_tokens = false;
  Succession succession;
  RestoreProgress restore;
  std::vector<SessionDraft> sessions;
  std::vector<saved::ClosedSession> closed;
  std::vector<LockDraft> locks;
  std::optional<uint64_t> lock_count;  // in place of locks.size()
  PageRecords surplus;                 // after the records of `locks`
  // The vector to misalign: "memos", "missing", "closed" or "writes".
  std::string misaligned;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_LOCKS_TABLE_DRAFT_H_
