// The lock table as bytes, by the schema of engine/locks/lock_table.fbs.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/locks/lock_table.h"
#include "engine/locks/lock_table_generated.h"
#include "flatbuffers/flatbuffers.h"

namespace cachalot {
namespace {

saved::SessionId Save(const SessionId& id) {
  return {id.node.high, id.node.low, id.number};
}

saved::End Save(const EndCluster& end) {
  return {end.successor.high, end.successor.low, end.number,
          flatbuffers::make_span(end.address.ip), end.address.port};
}

// How many locks are in a page of Encode().
constexpr size_t kLocksPerPage = 1024;

void AppendPage(const flatbuffers::FlatBufferBuilder& builder,
                absl::Cord& bytes) {
  bytes.Append(
      std::string(reinterpret_cast<const char*>(builder.GetBufferPointer()),
                  builder.GetSize()));
}

// A session with what it was answered.
class SessionEncoder {
 public:
  using Offset = flatbuffers::Offset<saved::Session>;

  explicit SessionEncoder(flatbuffers::FlatBufferBuilder& builder)
      : builder_(builder) {}

  Offset Add(const Session& session) {
    std::vector<saved::Memo> memos;
    std::vector<flatbuffers::Offset<saved::HolderSeen>> holders;
    const Memos& all = session.memos;
    for (Sequence next = all.first(); next < all.end(); next = next.Next()) {
      const auto* decided = std::get_if<Decided>(&all.Find(next));
      if (decided == nullptr) continue;
      memos.emplace_back(
          next.value(), decided->token.number(), decided->granted_at.value(),
          static_cast<uint8_t>(decided->outcome),
          static_cast<uint8_t>(decided->limit), decided->holder != nullptr);
      if (decided->holder != nullptr) holders.push_back(Add(*decided->holder));
    }
    const saved::SessionId id = Save(session.id);
    const auto name = Add(session.name);
    const auto saved_memos = builder_.CreateVectorOfStructs(memos);
    const auto saved_holders = builder_.CreateVector(holders);
    const auto shared = session.shared == nullptr ? 0 : Add(*session.shared);
    return saved::CreateSession(
        builder_, &id, name, absl::ToInt64Nanoseconds(session.ttl),
        session.renewal, session.deadline.nanoseconds(), session.grace_used,
        all.first().value(), saved_memos, saved_holders, session.is_over,
        session.is_parked, shared);
  }

 private:
  flatbuffers::Offset<saved::SharedLease> Add(const SharedLease& lease) {
    std::vector<saved::Token> tokens;
    tokens.reserve(lease.missing.size());
    for (const FencingToken token : lease.missing)
      tokens.emplace_back(token.number());
    const saved::SessionId keeper = Save(lease.keeper);
    const auto anchor = Add(lease.anchor);
    const auto missing = builder_.CreateVectorOfStructs(tokens);
    return saved::CreateSharedLease(builder_, anchor, &keeper, missing);
  }

  flatbuffers::Offset<saved::HolderSeen> Add(const HolderSeen& holder) {
    const saved::SessionId id = Save(holder.session);
    const auto name = Add(holder.name);
    const auto owner = Add(holder.owner);
    const auto text = Add(holder.text);
    return saved::CreateHolderSeen(
        builder_, &id, name, owner,
        absl::ToInt64Nanoseconds(holder.lease_remaining),
        absl::ToInt64Nanoseconds(holder.session_remaining),
        static_cast<uint8_t>(holder.demand.mode), holder.demand.permits,
        holder.demand.takes, text, holder.is_cached, holder.part);
  }

  flatbuffers::Offset<flatbuffers::Vector<uint8_t>> Add(
      const std::string& bytes) {
    if (bytes.empty()) return 0;
    return builder_.CreateVector(reinterpret_cast<const uint8_t*>(bytes.data()),
                                 bytes.size());
  }

  flatbuffers::FlatBufferBuilder& builder_;
};

// A page of locks, in the order of lock_table.fbs.
class LocksEncoder {
 public:
  // `places`: by slot, where the session stands in the encoded table.
  explicit LocksEncoder(const std::vector<uint32_t>& places)
      : places_(places) {}

  void Add(const Lock& lock) {
    texts_.append(lock.key);
    const Holder& first = lock.holders.first();
    const saved::Claim holder =
        lock.holders.empty() ? saved::Claim() : Add(first.claim);
    Add(first.revoke_reason);
    for (const Holder* other = lock.holders.After(first.token);
         other != nullptr; other = lock.holders.After(other->token)) {
      const saved::Claim claim = Add(other->claim);
      Add(other->revoke_reason);
      other_holders_.emplace_back(
          other->token.number(), other->granted_at.value(),
          other->deadline.nanoseconds(), claim,
          static_cast<uint32_t>(locks_.size()), SizeOf(other->revoke_reason));
    }
    locks_.emplace_back(first.token.number(), first.granted_at.value(),
                        first.deadline.nanoseconds(), holder, SizeOf(lock.key),
                        SizeOf(first.revoke_reason),
                        static_cast<uint32_t>(lock.queue.size()));
    for (const auto& [ticket, waiter] : lock.queue) {
      for (const FencingToken& token : waiter.holding) {
        kept_.emplace_back(token.number(),
                           static_cast<uint32_t>(waiters_.size()));
      }
      if (waiter.keeps_turn) in_turn_.emplace_back(SizeOf(waiters_));
      if (waiter.is_resizable) resizable_.emplace_back(SizeOf(waiters_));
      waiters_.push_back(Add(waiter.claim));
    }
    if (lock.extras != nullptr) Add(*lock.extras);
  }

  // Adds the page to `bytes`; none if it has no lock.
  void Finish(absl::Cord& bytes) const {
    if (locks_.empty()) return;
    flatbuffers::FlatBufferBuilder builder(
        1024 + locks_.size() * sizeof(saved::Lock) +
        waiters_.size() * sizeof(saved::Claim) +
        other_holders_.size() * sizeof(saved::OtherHolder) +
        demands_.size() * sizeof(saved::Demand) +
        kept_.size() * sizeof(saved::Kept) +
        clients_.size() * sizeof(saved::ClaimClient) + texts_.size());
    const auto locks = builder.CreateVectorOfStructs(locks_);
    const auto waiters = builder.CreateVectorOfStructs(waiters_);
    const auto texts = builder.CreateVector(
        reinterpret_cast<const uint8_t*>(texts_.data()), texts_.size());
    // Most pages have none.
    const auto if_any = [&builder](const auto& structs) {
      return structs.empty() ? 0 : builder.CreateVectorOfStructs(structs);
    };
    const auto others = if_any(other_holders_);
    const auto demands = if_any(demands_);
    const auto kept = if_any(kept_);
    const auto terms = if_any(terms_);
    const auto extras = if_any(extras_);
    const auto clients = if_any(clients_);
    const auto in_turn = if_any(in_turn_);
    const auto portables = if_any(portables_);
    const auto writes = if_any(writes_);
    const auto resizable = if_any(resizable_);
    builder.FinishSizePrefixed(saved::CreateLocks(
        builder, locks, waiters, texts, others, demands, kept, terms, extras,
        clients, in_turn, portables, writes, resizable));
    AppendPage(builder, bytes);
  }

 private:
  saved::Claim Add(const Claim& claim) {
    Add(claim.owner);
    if (!claim.client.empty()) {
      Add(claim.client);
      clients_.emplace_back(claim.since.nanoseconds(), claims_,
                            SizeOf(claim.client));
    }
    if (!claim.demand.IsPlain()) {
      demands_.emplace_back(claims_, claim.demand.permits, claim.demand.takes,
                            static_cast<uint8_t>(claim.demand.mode));
    }
    if (claim.HasTerms()) {
      terms_.emplace_back(claims_, claim.delay_ms, claim.part, claim.parts,
                          claim.is_cached);
    }
    if (claim.is_portable()) {
      portables_.emplace_back(claim.holder, claim.attempt, claims_,
                              claim.has_moved);
    }
    ++claims_;
    return {claim.acquire.value(), absl::ToInt64Nanoseconds(claim.ttl),
            places_[static_cast<size_t>(claim.session)], SizeOf(claim.owner)};
  }

  // Of the last lock.
  void Add(const Lock::Extras& extras) {
    const LockValue& value = extras.value;
    const LockDelay delay = extras.delay.value_or(LockDelay());
    absl::StrAppend(&texts_, value.bytes.view(), delay.owner);
    extras_.emplace_back(value.writer.number(), value.write.value(),
                         delay.end.nanoseconds(), delay.node.high,
                         delay.node.low, SizeOf(locks_) - 1,
                         static_cast<uint16_t>(value.bytes.size()),
                         static_cast<uint8_t>(delay.owner.size()), value.stays);
    for (const HolderWrite& write : extras.writes) {
      writes_.emplace_back(write.holder, write.last_token.number(),
                           write.number, SizeOf(locks_) - 1);
    }
  }

  void Add(const SharedBytes& text) { absl::StrAppend(&texts_, text.view()); }

  template <typename Text>
  static uint32_t SizeOf(const Text& text) {
    return static_cast<uint32_t>(text.size());
  }

  const std::vector<uint32_t>& places_;
  std::vector<saved::Lock> locks_;
  std::vector<saved::Claim> waiters_;
  std::vector<saved::OtherHolder> other_holders_;
  std::vector<saved::Demand> demands_;
  std::vector<saved::Kept> kept_;
  std::vector<saved::Terms> terms_;
  std::vector<saved::Extras> extras_;
  std::vector<saved::ClaimClient> clients_;
  std::vector<saved::InTurn> in_turn_;
  std::vector<saved::Resizable> resizable_;
  std::vector<saved::PortableClaim> portables_;
  std::vector<saved::Write> writes_;
  uint32_t claims_ = 0;  // so far
  std::string texts_;
};

}  // namespace

void LockTable::StartEncoding() {
  encoding_.emplace();
  locks_.Freeze();

  flatbuffers::FlatBufferBuilder builder;
  SessionEncoder encoder(builder);
  std::vector<SessionEncoder::Offset> sessions;
  std::vector<uint32_t>& places = encoding_->places;
  for (const auto& [id, slot] : sessions_.by_id()) {
    const auto place = static_cast<size_t>(slot);
    if (place >= places.size()) places.resize(place + 1);
    places[place] = static_cast<uint32_t>(sessions.size());
    sessions.push_back(encoder.Add(sessions_[slot]));
  }
  std::vector<saved::ClosedSession> closed;
  for (const auto& [node, last] : closed_.by_node()) {
    closed.emplace_back(Save(SessionId{node, last.number}),
                        last.time.nanoseconds());
  }
  const auto saved_sessions = builder.CreateVector(sessions);
  const auto saved_closed = builder.CreateVectorOfStructs(closed);
  std::optional<saved::End> end;
  if (succession_.end.has_value()) end = Save(*succession_.end);
  saved::FinishSizePrefixedLockTableBuffer(
      builder,
      saved::CreateLockTable(
          builder, last_token().number(), applied_.value(), time_.nanoseconds(),
          saved_sessions, saved_closed, locks_.size(), opens_at_.nanoseconds(),
          succession_.welcome, end.has_value() ? &*end : nullptr,
          frees_per_entry_, lock_bytes_max_, tokens_.is_dense(),
          restore_.source, restore_.taken, restore_.skipped,
          restore_.closed_until.nanoseconds()));
  AppendPage(builder, encoding_->bytes);
}

std::optional<absl::Cord> LockTable::EncodeMore(size_t locks) {
  CHECK(is_encoding() && locks > 0);
  LocksEncoder page(encoding_->places);
  const bool has_more =
      locks_.VisitFrozen(locks, [&page](const Lock& lock) { page.Add(lock); });
  page.Finish(encoding_->bytes);
  if (has_more) return std::nullopt;
  std::optional<absl::Cord> bytes = std::move(encoding_->bytes);
  encoding_.reset();
  return bytes;
}

std::string LockTable::Encode() const {
  LockTable copy = *this;
  copy.StartEncoding();
  for (;;) {
    const std::optional<absl::Cord> bytes = copy.EncodeMore(kLocksPerPage);
    if (bytes.has_value()) return std::string(*bytes);
  }
}

}  // namespace cachalot
