#ifndef ENGINE_LOCKS_LOCK_TABLE_DECODER_H_
#define ENGINE_LOCKS_LOCK_TABLE_DECODER_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "engine/locks/holders.h"
#include "engine/locks/lock_table.h"
#include "engine/locks/memos.h"
#include "engine/locks/slots.h"
#include "engine/types/ids.h"

namespace cachalot {

namespace saved {
struct Claim;
struct Extras;
struct Locks;
struct LockTable;
struct Session;
}  // namespace saved

// Makes a lock table out of its bytes, page by page: no step of a node takes
// long, however many locks there are. The bytes may come from anybody. Checks
// the limits, what the parts of the table require when they are filled (no
// CHECK of theirs may fail), and that they agree with each other.
//
// A copyable value.
class LockTableDecoder {
 public:
  explicit LockTableDecoder(absl::Cord bytes);

  // Decodes the next page. False once the table is complete.
  //
  // Errors: InvalidArgument (not an encoded table, or a table that no log can
  // produce).
  absl::StatusOr<bool> DecodeMore();
  // How many locks, waiters and other holders are decoded.
  size_t decoded() const { return decoded_; }
  // REQUIRES: DecodeMore() has returned false; or nobody uses it.
  LockTable Take() { return std::move(table_); }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct PageRest;

  // Takes the next page from `rest_`, and calls `load` with it.
  template <typename Page, typename Load>
  absl::Status LoadPage(const char* identifier, const Load& load);
  absl::Status LoadFirst(const saved::LockTable& saved);
  absl::Status LoadSuccession(const saved::LockTable& saved);
  absl::Status LoadSessions(const saved::LockTable& saved);
  absl::Status LoadSession(const saved::Session& saved);
  absl::Status LoadClosed(const saved::LockTable& saved);
  absl::Status LoadLocks(const saved::Locks& saved);
  absl::Status LoadLock(size_t place, const saved::Locks& page, PageRest& rest);
  // Whether the holders can have the lock together. What one session has in
  // several ways is not in its own way.
  bool CanBeHeldTogether(const Holders& holders) const;
  // A holder of the lock, without its claim and reason.
  absl::Status LoadHolder(LockSlot slot, Holder holder,
                          const saved::Claim& claim, size_t reason_bytes,
                          PageRest& rest);
  // Counts a claim that is about to be added to the lock. False if the parts of
  // it that came before leave no place for it.
  bool NotePart(LockSlot slot, const Claim& claim);
  absl::Status LoadExtras(LockSlot slot, const saved::Extras& saved,
                          PageRest& rest);
  absl::Status LoadQueue(LockSlot slot, size_t count, PageRest& rest);
  // Notes what a waiter of `session` holds meanwhile. False if it cannot.
  bool NoteHolding(SessionSlot session,
                   const std::vector<FencingToken>& holding);

  absl::Cord rest_;  // not decoded yet
  bool has_begun_ = false;
  LockTable table_;
  uint64_t lock_count_ = 0;          // of the whole table
  size_t decoded_ = 0;               // see decoded()
  std::vector<SessionSlot> places_;  // by place in the encoded table
  // Of all locks so far. Looked up, never walked.
  absl::flat_hash_set<uint64_t> tokens_;
  // What waiters hold whose locks are not decoded yet, and by which session.
  absl::flat_hash_map<uint64_t, SessionSlot> awaited_;
  // Of claims with several keys, by session and number: a bit for each part
  // that is not decoded yet.
  absl::flat_hash_map<std::pair<SessionSlot, uint64_t>, uint32_t>
      parts_missing_;
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_LOCK_TABLE_DECODER_H_
