#include "tests/engine/locks/table_draft.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "flatbuffers/flatbuffers.h"

namespace cachalot {
namespace {

// Writes one page of a draft.
class DraftWriter {
 public:
  explicit DraftWriter(const TableDraft& draft) : draft_(draft) {}

  std::string WriteFirstPage() {
    std::vector<flatbuffers::Offset<saved::Session>> sessions;
    sessions.reserve(draft_.sessions.size());
    for (const SessionDraft& session : draft_.sessions)
      sessions.push_back(Write(session));
    const EndCluster end = draft_.succession.end.value_or(EndCluster());
    const saved::End saved_end(
        end.successor.high, end.successor.low, end.number,
        flatbuffers::make_span(end.address.ip), end.address.port);
    saved::FinishSizePrefixedLockTableBuffer(
        builder_, saved::CreateLockTable(
                      builder_, draft_.last_token, draft_.applied,
                      draft_.time_ns, builder_.CreateVector(sessions),
                      Structs(draft_.closed, {}, draft_.misaligned == "closed"),
                      draft_.lock_count.value_or(draft_.locks.size()),
                      draft_.opens_at_ns, draft_.succession.welcome,
                      draft_.succession.end.has_value() ? &saved_end : nullptr,
                      draft_.frees_per_entry, draft_.lock_bytes_max,
                      draft_.has_dense_tokens, draft_.restore.source,
                      draft_.restore.taken, draft_.restore.skipped,
                      draft_.restore.closed_until.nanoseconds()));
    return Bytes();
  }

  std::string WriteLocks() {
    for (const LockDraft& lock : draft_.locks) Add(lock);
    const PageRecords& surplus = draft_.surplus;
    builder_.FinishSizePrefixed(saved::CreateLocks(
        builder_, Structs(page_.locks, surplus.locks),
        Structs(page_.waiters, surplus.waiters),
        Text(page_.texts + surplus.texts),
        Structs(page_.other_holders, surplus.other_holders),
        Structs(page_.demands, surplus.demands),
        Structs(page_.kept, surplus.kept), Structs(page_.terms, surplus.terms),
        Structs(page_.extras, surplus.extras),
        Structs(page_.clients, surplus.clients),
        Structs(page_.in_turn, surplus.in_turn),
        Structs(page_.portables, surplus.portables),
        Structs(page_.writes, surplus.writes, draft_.misaligned == "writes")));
    return Bytes();
  }

 private:
  static saved::SessionId Save(const SessionId& id) {
    return {id.node.high, id.node.low, id.number};
  }
  template <typename Container>
  static uint32_t Size(const Container& items) {
    return static_cast<uint32_t>(items.size());
  }

  flatbuffers::Offset<saved::Session> Write(const SessionDraft& session) {
    std::vector<saved::Memo> memos;
    memos.reserve(session.memos.size());
    for (const MemoDraft& memo : session.memos) {
      memos.emplace_back(memo.sequence, memo.token, memo.granted_at,
                         static_cast<uint8_t>(memo.outcome),
                         static_cast<uint8_t>(memo.limit), memo.has_holder);
    }
    std::vector<flatbuffers::Offset<saved::HolderSeen>> holders;
    for (const HolderSeen& seen : session.holders_seen) {
      const saved::SessionId id = Save(seen.session);
      holders.push_back(saved::CreateHolderSeen(
          builder_, &id, Text(seen.name), Text(seen.owner),
          absl::ToInt64Nanoseconds(seen.lease_remaining),
          absl::ToInt64Nanoseconds(seen.session_remaining),
          static_cast<uint8_t>(seen.demand.mode), seen.demand.permits,
          seen.demand.takes, Text(seen.text), seen.is_cached, seen.part));
    }
    const saved::SessionId id = Save(session.id);
    return saved::CreateSession(
        builder_, &id, Text(session.name),
        absl::ToInt64Nanoseconds(session.ttl), session.renewal,
        session.deadline_ns, session.grace_used, session.first_outstanding,
        Structs(memos, {}, draft_.misaligned == "memos"),
        builder_.CreateVector(holders), session.is_over, session.is_parked,
        session.shared.has_value() ? Write(*session.shared) : 0);
  }

  flatbuffers::Offset<saved::SharedLease> Write(const SharedLease& lease) {
    std::vector<saved::Token> missing;
    missing.reserve(lease.missing.size());
    for (const FencingToken token : lease.missing)
      missing.emplace_back(token.number());
    const saved::SessionId keeper = Save(lease.keeper);
    return saved::CreateSharedLease(
        builder_, Text(lease.anchor), lease.keeper.IsNone() ? nullptr : &keeper,
        Structs(missing, {}, draft_.misaligned == "missing"));
  }

  void Add(const LockDraft& lock) {
    const uint32_t place = Size(page_.locks);
    page_.texts += lock.key;
    const ClaimDraft first =
        lock.holders.empty() ? ClaimDraft() : lock.holders[0];
    page_.locks.emplace_back(first.token, first.granted_at, first.deadline_ns,
                             lock.holders.empty() ? saved::Claim() : Add(first),
                             Size(lock.key), Size(first.reason),
                             Size(lock.waiters));
    for (size_t i = 1; i < lock.holders.size(); ++i) {
      const ClaimDraft& other = lock.holders[i];
      page_.other_holders.emplace_back(other.token, other.granted_at,
                                       other.deadline_ns, Add(other), place,
                                       Size(other.reason));
    }
    for (const ClaimDraft& waiter : lock.waiters) {
      for (const uint64_t token : waiter.holding)
        page_.kept.emplace_back(token, Size(page_.waiters));
      if (waiter.keeps_turn) page_.in_turn.emplace_back(Size(page_.waiters));
      page_.waiters.push_back(Add(waiter));
    }
    if (!lock.extras.has_value()) return;
    const LockValue& value = lock.extras->value;
    const LockDelay delay = lock.extras->delay.value_or(LockDelay());
    page_.texts += value.bytes.ToString() + delay.owner;
    page_.extras.emplace_back(
        value.writer.number(), value.write.value(), delay.end.nanoseconds(),
        delay.node.high, delay.node.low, place,
        static_cast<uint16_t>(value.bytes.size()),
        static_cast<uint8_t>(delay.owner.size()), value.stays);
    for (const HolderWrite& write : lock.extras->writes) {
      page_.writes.emplace_back(write.holder, write.last_token.number(),
                                write.number, place);
    }
  }

  saved::Claim Add(const ClaimDraft& claim) {
    const uint32_t place = Size(page_.demands);
    page_.texts += claim.owner + claim.client.value_or("") + claim.reason;
    page_.demands.emplace_back(place, claim.demand.permits, claim.demand.takes,
                               static_cast<uint8_t>(claim.demand.mode));
    page_.terms.emplace_back(place, uint16_t{0}, claim.part, claim.parts,
                             claim.is_cached);
    if (claim.client.has_value())
      page_.clients.emplace_back(claim.since_ns, place, Size(*claim.client));
    if (claim.portable_holder.has_value()) {
      page_.portables.emplace_back(*claim.portable_holder, claim.attempt, place,
                                   claim.has_moved);
    }
    return {claim.acquire, absl::ToInt64Nanoseconds(claim.ttl), claim.session,
            Size(claim.owner)};
  }

  template <typename Struct>
  flatbuffers::Offset<flatbuffers::Vector<const Struct*>> Structs(
      const std::vector<Struct>& first, const std::vector<Struct>& last,
      bool is_misaligned = false) {
    builder_.Align(8);
    if (is_misaligned) builder_.Pad(4);
    // A FlatBuffer is built from its end.
    for (const auto* structs : {&last, &first}) {
      if (structs->empty()) continue;
      builder_.PushBytes(reinterpret_cast<const uint8_t*>(structs->data()),
                         structs->size() * sizeof(Struct));
    }
    return builder_.PushElement(Size(first) + Size(last));
  }
  flatbuffers::Offset<flatbuffers::Vector<uint8_t>> Text(
      const std::string& text) {
    return builder_.CreateVector(reinterpret_cast<const uint8_t*>(text.data()),
                                 text.size());
  }
  std::string Bytes() const {
    return {reinterpret_cast<const char*>(builder_.GetBufferPointer()),
            builder_.GetSize()};
  }

  const TableDraft& draft_;
  flatbuffers::FlatBufferBuilder builder_;
  PageRecords page_;
};

}  // namespace

TableDraft::TableDraft() : sessions(2), locks(2) {
  sessions[0].id = {{0, 1}, 1};
  sessions[1].id = {{0, 2}, 1};
  locks[0].key = "a";
  locks[0].holders.push_back({.session = 0, .acquire = 1, .token = 10});
  locks[0].waiters.push_back({.session = 1, .acquire = 2});
  locks[1].key = "b";
  locks[1].holders.push_back({.session = 1, .acquire = 3, .token = 20});
}

SessionDraft& TableDraft::AddSharedLease() {
  sessions.push_back(
      {.id = SharedLeaseOf(FencingToken(5)),
       .grace_used = true,
       .is_over = true,
       .shared = SharedLease{
           "cachalot lease 1 ", sessions[0].id, {FencingToken(6)}}});
  return sessions.back();
}

HolderSeen& TableDraft::AddRefusal() {
  sessions[0].memos.push_back({.outcome = Outcome::kHeld, .has_holder = true});
  return sessions[0].holders_seen.emplace_back();
}

std::string TableDraft::Encode() const {
  return DraftWriter(*this).WriteFirstPage() + DraftWriter(*this).WriteLocks();
}

}  // namespace cachalot
