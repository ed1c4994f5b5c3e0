// A hash of all that LockTable::Encode() writes, without encoding it: the
// simulator compares tables after each entry.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <variant>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/locks/lock_table.h"

namespace cachalot {

class LockTable::Hasher {
 public:
  explicit Hasher(const LockTable& table) : table_(table) {}

  uint64_t Run() {
    Add(table_.last_token());
    Add(table_.applied_.value());
    Add(table_.time_);
    Add(table_.opens_at_);
    Add(table_.token_step());
    Add(table_.restore_.source);
    Add(uint64_t{table_.restore_.taken} << 32 | table_.restore_.skipped);
    Add(table_.restore_.closed_until);
    Add(uint64_t{table_.frees_per_entry_});
    Add(uint64_t{table_.lock_bytes_max_});
    Add(table_.succession_);
    Add(table_.sessions_.size());
    for (const auto& [id, slot] : table_.sessions_.by_id()) {
      Add(table_.sessions_[slot]);
    }
    for (const auto& [node, last] : table_.closed_.by_node()) {
      Add(SessionId{node, last.number});
      Add(last.time);
    }
    Add(table_.locks_.size());
    for (const auto& [key, slot] : table_.locks_.by_key()) {
      Add(table_.locks_[slot]);
    }
    return hash_;
  }

 private:
  // Mixes in one word, in the manner of splitmix64. The same in every build,
  // unlike absl::Hash.
  void Add(uint64_t word) {
    hash_ = (hash_ ^ word) * 0x9e3779b97f4a7c15u;
    hash_ = (hash_ ^ (hash_ >> 32)) * 0xd6e8feb86659fd93u;
    hash_ ^= hash_ >> 32;
  }

  void Add(absl::string_view bytes) {
    Add(bytes.size());
    uint64_t word = 0;
    for (; bytes.size() >= sizeof word; bytes.remove_prefix(sizeof word)) {
      std::memcpy(&word, bytes.data(), sizeof word);
      Add(word);
    }
    if (bytes.empty()) return;
    for (const char byte : bytes) word = word << 8 | static_cast<uint8_t>(byte);
    Add(word);
  }

  void Add(ClusterTime time) { Add(time.nanoseconds()); }

  void Add(absl::Duration duration) {
    Add(static_cast<uint64_t>(absl::ToInt64Nanoseconds(duration)));
  }

  void Add(const SessionId& id) {
    Add(id.node.high);
    Add(id.node.low);
    Add(id.number);
  }

  void Add(FencingToken token) { Add(token.number()); }

  void Add(const Succession& succession) {
    Add(succession.welcome);
    if (!succession.end.has_value()) return;
    Add(succession.end->successor.high);
    Add(succession.end->successor.low);
    Add(succession.end->number);
    Add(succession.end->address.ToString());
  }

  void Add(const Session& session) {
    Add(session.id);
    Add(session.name);
    Add(session.ttl);
    Add(session.renewal);
    Add(session.deadline);
    Add(uint64_t{session.grace_used});
    Add(uint64_t{session.is_parked} << 1 | session.is_over);
    const Memos& all = session.memos;
    Add(all.first().value());
    for (Sequence next = all.first(); next < all.end(); next = next.Next()) {
      const auto* decided = std::get_if<Decided>(&all.Find(next));
      if (decided != nullptr) Add(next, *decided);
    }
    if (session.shared == nullptr) return;
    Add(session.shared->anchor);
    Add(session.shared->keeper);
    for (const FencingToken token : session.shared->missing) Add(token);
  }

  void Add(Sequence sequence, const Decided& decided) {
    Add(sequence.value());
    Add(static_cast<uint64_t>(decided.outcome));
    Add(decided.token);
    Add(decided.granted_at.value());
    Add(static_cast<uint64_t>(decided.limit));
    if (decided.holder == nullptr) return;
    Add(decided.holder->session);
    Add(decided.holder->name);
    Add(decided.holder->owner);
    Add(decided.holder->token);
    Add(decided.holder->lease_remaining);
    Add(decided.holder->session_remaining);
    Add(decided.holder->demand);
    Add(decided.holder->text);
    Add(uint64_t{decided.holder->part} << 1 | decided.holder->is_cached);
  }

  void Add(const Lock& lock) {
    Add(lock.key);
    Add(lock.holders.size());
    for (const Holder* holder = lock.holders.After(FencingToken());
         holder != nullptr; holder = lock.holders.After(holder->token)) {
      Add(holder->token);
      Add(holder->granted_at.value());
      Add(holder->claim);
      Add(holder->deadline);
      Add(holder->revoke_reason.view());
    }
    Add(lock.queue.size());
    for (const auto& [ticket, waiter] : lock.queue) {
      Add(waiter.claim);
      Add(waiter.holding.size() | uint64_t{waiter.keeps_turn} << 32 |
          uint64_t{waiter.is_resizable} << 33);
      for (const FencingToken& token : waiter.holding) Add(token);
    }
    if (lock.extras != nullptr) Add(*lock.extras);
  }

  void Add(const Lock::Extras& extras) {
    Add(extras.value.bytes.view());
    Add(uint64_t{extras.value.stays});
    Add(extras.value.writer);
    Add(extras.value.write.value());
    for (const HolderWrite& write : extras.writes) {
      Add(write.holder);
      Add(write.last_token);
      Add(write.number);
    }
    if (!extras.delay.has_value()) return;
    Add(extras.delay->end);
    Add(SessionId{extras.delay->node});
    Add(extras.delay->owner);
  }

  void Add(const Claim& claim) {
    // Slots differ between equal tables.
    Add(table_.sessions_[claim.session].id);
    Add(claim.acquire.value());
    Add(claim.ttl);
    Add(claim.owner.view());
    Add(claim.demand);
    if (!claim.client.empty()) {
      Add(claim.client.view());
      Add(claim.since);
    }
    if (claim.is_portable()) {
      Add(claim.holder);
      Add(claim.attempt);
      Add(uint64_t{claim.has_moved});
    }
    if (!claim.HasTerms()) return;
    Add(uint64_t{claim.delay_ms} << 24 | uint64_t{claim.parts} << 16 |
        uint64_t{claim.part} << 8 | claim.is_cached);
  }

  void Add(const Demand& demand) {
    Add(uint64_t{demand.permits} << 32 | uint64_t{demand.takes} << 8 |
        static_cast<uint64_t>(demand.mode));
  }

  const LockTable& table_;
  uint64_t hash_ = 0;
};

uint64_t LockTable::Fingerprint() const { return Hasher(*this).Run(); }

}  // namespace cachalot
