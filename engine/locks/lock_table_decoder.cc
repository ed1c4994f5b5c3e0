#include "engine/locks/lock_table_decoder.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/locks/lock_table_generated.h"
#include "engine/types/limits.h"
#include "flatbuffers/flatbuffers.h"

namespace cachalot {
namespace {

using Bytes = flatbuffers::Vector<uint8_t>;

// The largest buffer that FlatBuffers can address.
constexpr uint64_t kPageBytesMax = FLATBUFFERS_MAX_BUFFER_SIZE - 1;

SessionId Load(const saved::SessionId& id) {
  return {NodeId{id.node_high(), id.node_low()}, id.number()};
}

EndCluster Load(const saved::End& end) {
  EndCluster loaded{
      .successor = {.high = end.successor_high(), .low = end.successor_low()},
      .number = end.number()};
  std::copy(end.ip()->begin(), end.ip()->end(), loaded.address.ip.begin());
  loaded.address.port = end.port();
  return loaded;
}

// None if no token is so high: nothing that a table decodes may have it.
FencingToken LoadToken(uint64_t number) {
  return number <= FencingToken::kMax ? FencingToken(number) : FencingToken();
}

// A missing vector is an empty string.
std::string Load(const Bytes* bytes) {
  if (bytes == nullptr) return std::string();
  return std::string(bytes->begin(), bytes->end());
}

template <typename Vector>
size_t SizeOf(const Vector* vector) {
  return vector == nullptr ? 0 : vector->size();
}

// The Verifier of FlatBuffers 2.0.8 checks the alignment of fields, but not
// that of structs in a vector.
template <typename Struct>
bool IsAligned(const flatbuffers::Vector<const Struct*>* vector) {
  return SizeOf(vector) == 0 ||
         reinterpret_cast<uintptr_t>(vector->Data()) % alignof(Struct) == 0;
}

bool IsStoredTtl(absl::Duration ttl) {
  return limits::TtlMin() <= ttl && ttl <= limits::TtlMax();
}

// Whether the table itself can decide a request with this outcome. The others
// are the client's.
bool IsOutcomeOfTable(uint8_t outcome) {
  switch (static_cast<Outcome>(outcome)) {
    case Outcome::kOk:
    case Outcome::kHeld:
    case Outcome::kNotHeld:
    case Outcome::kWithdrawn:
    case Outcome::kInvalid:
    case Outcome::kBusy:
    case Outcome::kDeadlock:
    case Outcome::kUnavailable:
    case Outcome::kRefused:
      return true;
    case Outcome::kTimedOut:
    case Outcome::kLeaving:
    case Outcome::kUnknown:
      return false;
  }
  return false;
}

// A copy of `bytes` that is aligned for every type of the schema: FlatBuffers
// reads numbers in place.
std::vector<uint64_t> Align(absl::string_view bytes) {
  std::vector<uint64_t> aligned(bytes.size() / sizeof(uint64_t) + 1);
  bytes.copy(reinterpret_cast<char*>(aligned.data()), bytes.size());
  return aligned;
}

absl::Status Bad(absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("lock table: ", what));
}

absl::Status Audited(const absl::Status& audit) {
  return audit.ok() ? audit : Bad(audit.message());
}

// Of saved::HolderSeen or saved::Demand.
template <typename Saved>
Demand LoadDemand(const Saved& saved) {
  return {.mode = static_cast<LockMode>(saved.mode()),
          .permits = saved.permits(),
          .takes = saved.takes()};
}

// Null if it breaks a limit.
std::shared_ptr<const HolderSeen> LoadHolderSeen(const saved::HolderSeen& saved,
                                                 FencingToken token) {
  if (saved.session() == nullptr || !LoadDemand(saved).IsValid() ||
      SizeOf(saved.name()) > limits::kNameBytesMax ||
      SizeOf(saved.owner()) > limits::kOwnerBytesMax ||
      SizeOf(saved.text()) > limits::kDeadlockBytesMax) {
    return nullptr;
  }
  return std::make_shared<const HolderSeen>(HolderSeen{
      .session = Load(*saved.session()),
      .name = Load(saved.name()),
      .owner = Load(saved.owner()),
      .token = token,
      .lease_remaining = absl::Nanoseconds(saved.lease_remaining_ns()),
      .session_remaining = absl::Nanoseconds(saved.session_remaining_ns()),
      .demand = LoadDemand(saved),
      .text = Load(saved.text()),
      .is_cached = saved.is_cached(),
      .part = saved.part()});
}

absl::Status LoadMemos(const saved::Session& saved, Memos& memos) {
  memos.ForgetBelow(Sequence(saved.first_outstanding()));
  if (!IsAligned(saved.memos())) return Bad("memos are not aligned");
  size_t holders = 0;
  for (size_t i = 0; i < SizeOf(saved.memos()); ++i) {
    const saved::Memo& memo =
        *saved.memos()->Get(static_cast<flatbuffers::uoffset_t>(i));
    const Sequence sequence(memo.sequence());
    if (sequence < memos.end() || !memos.HasRoomFor(sequence)) {
      return Bad("memos out of order");
    }
    if (!IsOutcomeOfTable(memo.outcome())) return Bad("an unknown outcome");
    if (memo.limit() > static_cast<uint8_t>(Limit::kValueBytes)) {
      return Bad("an unknown limit");
    }
    Decided decided{.outcome = static_cast<Outcome>(memo.outcome()),
                    .token = LoadToken(memo.token()),
                    .granted_at = LogIndex(memo.granted_at()),
                    .limit = static_cast<Limit>(memo.limit())};
    const bool must_have_holder = decided.outcome == Outcome::kHeld ||
                                  decided.outcome == Outcome::kDeadlock;
    const bool may_have_holder = must_have_holder ||
                                 decided.outcome == Outcome::kInvalid ||
                                 decided.outcome == Outcome::kOk;
    if (memo.has_holder() ? !may_have_holder : must_have_holder) {
      return Bad("a refusal without holder, or a holder with another outcome");
    }
    if ((decided.outcome == Outcome::kBusy) !=
        (decided.limit != Limit::kNone)) {
      return Bad("a limit that was not reached");
    }
    if (memo.has_holder()) {
      if (holders == SizeOf(saved.holders_seen())) {
        return Bad("a refusal without holder");
      }
      decided.holder =
          LoadHolderSeen(*saved.holders_seen()->Get(
                             static_cast<flatbuffers::uoffset_t>(holders++)),
                         decided.token);
      if (decided.holder == nullptr) return Bad("a holder beyond the limits");
    }
    memos.Put(sequence, std::move(decided));
  }
  if (holders != SizeOf(saved.holders_seen())) {
    return Bad("a holder without its memo");
  }
  return absl::OkStatus();
}

absl::Status LoadSharedLease(const saved::SharedLease& saved,
                             Session& session) {
  if (!session.is_over || !session.grace_used ||
      session.deadline == ClusterTime() || saved.keeper() == nullptr ||
      SizeOf(saved.anchor()) > limits::kKeyBytesMax ||
      !IsAnchor(Load(saved.anchor())) || !IsAligned(saved.missing())) {
    return Bad("a shared lease beyond the limits");
  }
  SharedLease& lease = session.shared.Make();
  lease.anchor = Load(saved.anchor());
  lease.keeper = Load(*saved.keeper());
  for (flatbuffers::uoffset_t i = 0; i < SizeOf(saved.missing()); ++i)
    lease.missing.insert(LoadToken(saved.missing()->Get(i)->number()));
  return absl::OkStatus();
}

// Structs that few of the claims or locks of a page have, in their order.
template <typename Struct>
struct Sparse {
  const flatbuffers::Vector<const Struct*>* structs = nullptr;
  flatbuffers::uoffset_t taken = 0;

  bool empty() const { return taken == SizeOf(structs); }
  // The next one, if its `field` says that it belongs to `place`; or null.
  const Struct* Take(uint32_t (Struct::*field)() const, size_t place) {
    if (empty() || (structs->Get(taken)->*field)() != place) return nullptr;
    return structs->Get(taken++);
  }
};

bool HasValidTerms(const Claim& claim) {
  return claim.part < claim.parts && claim.parts <= limits::kKeysPerClaimMax &&
         absl::Milliseconds(claim.delay_ms) <= limits::DelayMax() &&
         (!claim.is_cached || (claim.parts == 1 && claim.demand.IsPlain()));
}

}  // namespace

// What the locks of a page have not taken yet.
struct LockTableDecoder::PageRest {
  const std::vector<SessionSlot>& places;
  const flatbuffers::Vector<const saved::Claim*>* waiters = nullptr;
  size_t waiters_read = 0;
  Sparse<saved::OtherHolder> others;
  Sparse<saved::Demand> demands;
  Sparse<saved::Kept> kept;
  Sparse<saved::Terms> terms;
  Sparse<saved::Extras> extras;
  Sparse<saved::ClaimClient> clients;
  Sparse<saved::InTurn> in_turn;
  Sparse<saved::Resizable> resizable;
  Sparse<saved::PortableClaim> portables;
  Sparse<saved::Write> writes;
  size_t claims_read = 0;
  absl::string_view texts;

  // The next `size` bytes of the texts; nothing if fewer are left, or `size` is
  // above `max`.
  std::optional<std::string> TakeText(size_t size, size_t max) {
    if (size > max || size > texts.size()) return std::nullopt;
    std::string text(texts.substr(0, size));
    texts.remove_prefix(size);
    return text;
  }

  std::optional<Claim> TakeClaim(const saved::Claim& saved) {
    std::optional<std::string> owner =
        TakeText(saved.owner_bytes(), limits::kOwnerBytesMax);
    if (!owner.has_value() || saved.session() >= places.size()) {
      return std::nullopt;
    }
    Claim claim{.session = places[saved.session()],
                .ttl = absl::Nanoseconds(saved.ttl_ns()),
                .acquire = Sequence(saved.acquire()),
                .owner = SharedBytes(*owner)};
    const size_t place = claims_read++;
    if (const auto* named = clients.Take(&saved::ClaimClient::claim, place)) {
      const std::optional<std::string> client =
          TakeText(named->client_bytes(), limits::kClientBytesMax);
      if (!client.has_value() || client->empty() ||
          named->since_ns() > INT64_MAX)
        return std::nullopt;
      claim.client = SharedBytes(*client);
      claim.since = ClusterTime(named->since_ns());
    }
    if (const auto* demand = demands.Take(&saved::Demand::claim, place)) {
      claim.demand = LoadDemand(*demand);
    }
    if (const auto* more = terms.Take(&saved::Terms::claim, place)) {
      claim.part = more->part();
      claim.parts = more->parts();
      claim.delay_ms = more->delay_ms();
      claim.is_cached = more->is_cached();
      if (!HasValidTerms(claim)) return std::nullopt;
    }
    if (const auto* portable =
            portables.Take(&saved::PortableClaim::claim, place)) {
      claim.holder = portable->holder();
      claim.attempt = portable->attempt();
      claim.has_moved = portable->has_moved();
      if (!claim.is_portable() || claim.is_cached) return std::nullopt;
    }
    if (!IsStoredTtl(claim.ttl) || !claim.demand.IsValid()) return std::nullopt;
    return claim;
  }

  // What the waiter at `place` holds meanwhile, at most one more than it may.
  std::vector<FencingToken> TakeHolding(size_t place) {
    std::vector<FencingToken> holding;
    while (holding.size() <= limits::kHoldingMax) {
      const saved::Kept* const next = kept.Take(&saved::Kept::waiter, place);
      if (next == nullptr) break;
      holding.push_back(LoadToken(next->token()));
    }
    return holding;
  }
};

absl::StatusOr<bool> LockTableDecoder::DecodeMore() {
  absl::Status status;
  if (!std::exchange(has_begun_, true)) {
    status = LoadPage<saved::LockTable>(
        saved::LockTableIdentifier(),
        [this](const saved::LockTable& page) { return LoadFirst(page); });
  } else {
    status = LoadPage<saved::Locks>(
        nullptr, [this](const saved::Locks& page) { return LoadLocks(page); });
  }
  if (!status.ok()) return status;
  if (!rest_.empty()) return true;
  if (table_.lock_count() != lock_count_) return Bad("not all of its locks");
  if (!parts_missing_.empty()) return Bad("a claim without all its keys");
  if (!awaited_.empty()) return Bad("a waiter that holds what nobody does");
  return false;
}

template <typename Page, typename Load>
absl::Status LockTableDecoder::LoadPage(const char* identifier,
                                        const Load& load) {
  constexpr size_t kPrefixBytes = sizeof(flatbuffers::uoffset_t);
  if (rest_.size() < kPrefixBytes) return Bad("cut off");
  const std::string prefix(rest_.Subcord(0, kPrefixBytes));
  const size_t size =
      kPrefixBytes +
      flatbuffers::ReadScalar<flatbuffers::uoffset_t>(prefix.data());
  if (size > rest_.size() || size > kPageBytesMax) return Bad("cut off");
  const std::vector<uint64_t> aligned =
      Align(std::string(rest_.Subcord(0, size)));
  rest_.RemovePrefix(size);
  const auto* data = reinterpret_cast<const uint8_t*>(aligned.data());
  flatbuffers::Verifier::Options options;
  // A valid buffer has fewer tables than bytes. Without this limit a short
  // buffer that refers to one table many times would take very long to verify.
  options.max_tables = static_cast<flatbuffers::uoffset_t>(size);
  flatbuffers::Verifier verifier(data, size, options);
  if (!verifier.VerifySizePrefixedBuffer<Page>(identifier)) {
    return Bad("not a table");
  }
  return load(*flatbuffers::GetSizePrefixedRoot<Page>(data));
}

absl::Status LockTableDecoder::LoadFirst(const saved::LockTable& saved) {
  if (saved.last_token() > TokenCounter::kLastMax) return Bad("no such token");
  table_.tokens_ = TokenCounter::At(FencingToken(saved.last_token()),
                                    saved.has_dense_tokens());
  table_.applied_ = LogIndex(saved.applied());
  table_.time_ = ClusterTime(saved.time_ns());
  table_.opens_at_ = ClusterTime(saved.opens_at_ns());
  table_.restore_ = {
      .source = saved.restore_source(),
      .taken = saved.restore_taken(),
      .skipped = saved.restore_skipped(),
      .closed_until = ClusterTime(saved.restore_closed_until_ns())};
  // As for times in entries (Reader::Time()).
  if (table_.opens_at().nanoseconds() > INT64_MAX) return Bad("no such time");
  if (saved.frees_per_entry() == 0 ||
      saved.frees_per_entry() > limits::kFreesPerEntryMax) {
    return Bad("entries that free another number of locks");
  }
  if (saved.lock_bytes_max() == 0 ||
      saved.lock_bytes_max() > limits::kLockBytesMax) {
    return Bad("locks that take another number of bytes");
  }
  table_.frees_per_entry_ = saved.frees_per_entry();
  table_.lock_bytes_max_ = saved.lock_bytes_max();
  absl::Status status = LoadSuccession(saved);
  if (status.ok()) status = LoadSessions(saved);
  if (status.ok()) status = LoadClosed(saved);
  if (saved.locks() > limits::kLocksMax) return Bad("too many locks");
  lock_count_ = saved.locks();
  // All at once: a set that grows moves all that it has, in one step.
  tokens_.reserve(static_cast<size_t>(
      std::min<uint64_t>(lock_count_, rest_.size() / sizeof(saved::Lock))));
  return status;
}

absl::Status LockTableDecoder::LoadSuccession(const saved::LockTable& saved) {
  if (saved.welcome() > limits::kWelcomeMax) return Bad("no such welcome");
  table_.succession_.welcome = saved.welcome();
  if (saved.end() == nullptr) return absl::OkStatus();
  table_.succession_.Apply(Load(*saved.end()));
  return table_.succession_.end.has_value()
             ? absl::OkStatus()
             : Bad("an end that could not take effect");
}

absl::Status LockTableDecoder::LoadSessions(const saved::LockTable& saved) {
  if (SizeOf(saved.sessions()) > limits::kSessionsMax) {
    return Bad("too many sessions");
  }
  if (saved.sessions() == nullptr) return absl::OkStatus();
  for (const saved::Session* session : *saved.sessions()) {
    const absl::Status status = LoadSession(*session);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status LockTableDecoder::LoadSession(const saved::Session& saved) {
  if (saved.id() == nullptr) return Bad("a session without id");
  Session session{.id = Load(*saved.id()),
                  .name = Load(saved.name()),
                  .ttl = absl::Nanoseconds(saved.ttl_ns()),
                  .renewal = saved.renewal(),
                  .deadline = ClusterTime(saved.deadline_ns()),
                  .grace_used = saved.grace_used(),
                  .is_over = saved.is_over(),
                  .is_parked = saved.is_parked()};
  const auto& by_id = table_.sessions_.by_id();
  if (session.id.IsNone() ||
      (!by_id.empty() && session.id <= by_id.rbegin()->first)) {
    return Bad("sessions out of order");
  }
  if (session.name.size() > limits::kNameBytesMax ||
      !IsStoredTtl(session.ttl) ||
      (session.is_parked && !(session.is_over && session.grace_used))) {
    return Bad("a session beyond the limits");
  }
  if (IsSharedLease(session.id) != (saved.shared() != nullptr))
    return Bad("a session that is mistaken for a shared lease");
  absl::Status status = LoadMemos(saved, session.memos);
  if (status.ok() && saved.shared() != nullptr)
    status = LoadSharedLease(*saved.shared(), session);
  if (!status.ok()) return status;
  if (session.is_over && session.memos.first() != session.memos.end()) {
    return Bad("requests of a session that is over");
  }
  if (session.deadline > table_.time_ + session.ttl)
    return Bad("a session that outlives its ttl");
  places_.push_back(table_.sessions_.Add(std::move(session)));
  return absl::OkStatus();
}

absl::Status LockTableDecoder::LoadClosed(const saved::LockTable& saved) {
  if (!IsAligned(saved.closed())) {
    return Bad("closed sessions are not aligned");
  }
  for (size_t i = 0; i < SizeOf(saved.closed()); ++i) {
    const saved::ClosedSession& closed =
        *saved.closed()->Get(static_cast<flatbuffers::uoffset_t>(i));
    table_.closed_.Add(Load(closed.session()), ClusterTime(closed.time_ns()));
    // Add() had no effect, or dropped an older record.
    if (table_.closed_.by_node().size() != i + 1) {
      return Bad("closed sessions that no table keeps together");
    }
  }
  return absl::OkStatus();
}

absl::Status LockTableDecoder::LoadLocks(const saved::Locks& saved) {
  if (SizeOf(saved.locks()) == 0 ||
      SizeOf(saved.locks()) > lock_count_ - table_.lock_count()) {
    return Bad("another number of locks");
  }
  if (!IsAligned(saved.locks()) || !IsAligned(saved.waiters()) ||
      !IsAligned(saved.other_holders()) || !IsAligned(saved.demands()) ||
      !IsAligned(saved.kept()) || !IsAligned(saved.terms()) ||
      !IsAligned(saved.extras()) || !IsAligned(saved.clients()) ||
      !IsAligned(saved.in_turn()) || !IsAligned(saved.resizable()) ||
      !IsAligned(saved.portables()) || !IsAligned(saved.writes())) {
    return Bad("locks are not aligned");
  }
  PageRest page{.places = places_,
                .waiters = saved.waiters(),
                .others = {saved.other_holders()},
                .demands = {saved.demands()},
                .kept = {saved.kept()},
                .terms = {saved.terms()},
                .extras = {saved.extras()},
                .clients = {saved.clients()},
                .in_turn = {saved.in_turn()},
                .resizable = {saved.resizable()},
                .portables = {saved.portables()},
                .writes = {saved.writes()}};
  if (saved.texts() != nullptr) {
    page.texts =
        absl::string_view(reinterpret_cast<const char*>(saved.texts()->data()),
                          saved.texts()->size());
  }
  for (size_t i = 0; i < SizeOf(saved.locks()); ++i) {
    const absl::Status status = LoadLock(i, saved, page);
    if (!status.ok()) return status;
  }
  decoded_ += SizeOf(saved.locks()) + SizeOf(page.waiters) + page.others.taken;
  if (!page.texts.empty()) return Bad("more texts than its locks have");
  if (page.waiters_read != SizeOf(page.waiters)) {
    return Bad("more waiters than its locks have");
  }
  if (!page.others.empty()) {
    return Bad("more holders than its locks have");
  }
  if (!page.demands.empty() || !page.terms.empty() || !page.clients.empty() ||
      !page.portables.empty()) {
    return Bad("more demands than its claims have");
  }
  if (!page.extras.empty() || !page.writes.empty())
    return Bad("more values than its locks have");
  if (!page.kept.empty() || !page.in_turn.empty() || !page.resizable.empty()) {
    return Bad("more grants than its waiters hold");
  }
  return absl::OkStatus();
}

absl::Status LockTableDecoder::LoadLock(size_t place, const saved::Locks& page,
                                        PageRest& rest) {
  const saved::Lock& saved =
      *page.locks()->Get(static_cast<flatbuffers::uoffset_t>(place));
  const std::optional<std::string> key =
      rest.TakeText(saved.key_bytes(), limits::kKeyBytesMax);
  const Locks::ByKey& by_key = table_.locks_.by_key();
  if (!key.has_value() || key->empty() ||
      (!by_key.empty() && *key <= by_key.rbegin()->first)) {
    return Bad("keys out of order");
  }
  const LockSlot slot = table_.locks_.FindOrAdd(*key);
  const auto holder = [](const auto& saved) {
    return Holder{.token = LoadToken(saved.token()),
                  .granted_at = LogIndex(saved.granted_at()),
                  .deadline = ClusterTime(saved.deadline_ns())};
  };
  absl::Status status;
  if (saved.token() != 0) {
    status = LoadHolder(slot, holder(saved), saved.holder(),
                        saved.reason_bytes(), rest);
  }
  const saved::OtherHolder* other = nullptr;
  while (status.ok() && (other = rest.others.Take(&saved::OtherHolder::lock,
                                                  place)) != nullptr) {
    status = LoadHolder(slot, holder(*other), other->holder(),
                        other->reason_bytes(), rest);
  }
  if (status.ok() && !CanBeHeldTogether(table_.locks_[slot].holders)) {
    status = Bad("holders that cannot have one lock");
  }
  if (status.ok()) status = LoadQueue(slot, saved.waiters(), rest);
  const auto* const extras = rest.extras.Take(&saved::Extras::lock, place);
  if (status.ok() && extras != nullptr) {
    status = LoadExtras(slot, *extras, rest);
  }
  if (status.ok()) status = Audited(table_.AuditLock(slot));
  if (status.ok()) table_.locks_.NoteServed(slot);
  return status;
}

absl::Status LockTableDecoder::LoadExtras(LockSlot slot,
                                          const saved::Extras& saved,
                                          PageRest& rest) {
  std::optional<std::string> value =
      rest.TakeText(saved.value_bytes(), limits::kValueBytesMax);
  std::optional<std::string> owner =
      rest.TakeText(saved.delay_owner_bytes(), limits::kOwnerBytesMax);
  if (!value.has_value() || !owner.has_value() ||
      (saved.stays() && value->empty())) {
    return Bad("a value or a delay beyond the limits");
  }
  Locks& locks = table_.locks_;
  locks.SetValue(slot, {.bytes = SharedBytes(*std::move(value)),
                        .stays = saved.stays(),
                        .writer = LoadToken(saved.writer()),
                        .write = Sequence(saved.write())});
  for (size_t i = 0; i < HolderWrite::kKeptMax; ++i) {
    const auto* const write =
        rest.writes.Take(&saved::Write::lock, saved.lock());
    if (write == nullptr) break;
    locks.LoadWrite(slot, {write->holder(), LoadToken(write->last_token()),
                           write->number()});
  }
  if (saved.delay_end_ns() != 0) {
    locks.SetDelay(slot, LockDelay{.end = ClusterTime(saved.delay_end_ns()),
                                   .node = {saved.delay_node_high(),
                                            saved.delay_node_low()},
                                   .owner = *std::move(owner)});
  }
  const bool fits = locks.values() <= limits::kValuesMax &&
                    locks.value_bytes() <= limits::kAllValueBytesMax;
  return fits ? absl::OkStatus() : Bad("too many values");
}

bool LockTableDecoder::NotePart(LockSlot slot, const Claim& claim) {
  const Locks& locks = table_.locks_;
  if (locks[slot].holders.FindGrantOf(claim.session, claim.acquire) !=
      nullptr) {
    return false;
  }
  if (claim.parts == 1) return true;
  const Places before = locks.PlacesOf(claim, {slot});
  const auto [missing, is_first] = parts_missing_.try_emplace(
      {claim.session, claim.acquire.value()}, (1u << claim.parts) - 1);
  const uint32_t bit = 1u << claim.part;
  if (is_first != before.empty() || (missing->second & bit) == 0) return false;
  missing->second &= ~bit;
  if (missing->second == 0) parts_missing_.erase(missing);
  return std::none_of(before.begin(), before.end(),
                      [slot](const Place& part) { return part.lock == slot; });
}

absl::Status LockTableDecoder::LoadHolder(LockSlot slot, Holder holder,
                                          const saved::Claim& claim,
                                          size_t reason_bytes, PageRest& rest) {
  std::optional<Claim> taken = rest.TakeClaim(claim);
  if (!taken.has_value()) return Bad("a lock without holder");
  std::optional<std::string> reason =
      rest.TakeText(reason_bytes, limits::kReasonBytesMax);
  if (!reason.has_value()) return Bad("a reason beyond the limits");
  const FencingToken token = holder.token;
  if (token.IsNone()) return Bad("a lock without token");
  const Holders& holders = table_.locks_[slot].holders;
  if (holders.Find(token) != nullptr) return Bad("a token twice");
  if (holders.After(token) != nullptr ||
      !table_.locks_[slot].AgreesWith(taken->demand, /*is_resizable=*/true)) {
    return Bad("holders out of order, or with other permits");
  }
  if (!NotePart(slot, *taken)) return Bad("a claim twice");
  holder.claim = *std::move(taken);
  holder.revoke_reason = SharedBytes(*reason);
  const SessionSlot session = holder.claim.session;
  if (holder.claim.part > 0) {
    ++table_.sessions_.more_keys(session);
    table_.locks_.Add(slot, std::move(holder));
    return absl::OkStatus();
  }
  if (!tokens_.insert(token.number()).second) return Bad("a token twice");
  const auto awaited = awaited_.find(token.number());
  if (awaited != awaited_.end()) {
    if (awaited->second != session) {
      return Bad("a waiter that holds what another does");
    }
    awaited_.erase(awaited);
  }
  table_.sessions_.held(session).TryEmplace(token, slot);
  if (!holder.revoke_reason.empty()) {
    table_.sessions_.revoked(session).insert(token);
  }
  table_.locks_.Add(slot, std::move(holder));
  return absl::OkStatus();
}

bool LockTableDecoder::CanBeHeldTogether(const Holders& holders) const {
  if (holders.size() <= 1) return true;
  using Modes = std::array<size_t, kLockModes>;
  absl::btree_map<SessionSlot, Modes> by_session;
  Modes all = {};
  size_t taken = 0;
  for (const Holder* holder = holders.After(FencingToken()); holder != nullptr;
       holder = holders.After(holder->token)) {
    const Demand& demand = holder->claim.demand;
    const auto mode = static_cast<size_t>(demand.mode);
    taken += demand.takes;
    // The earlier holders were there when this one was granted.
    if (taken > demand.permits) return false;
    // The grants of one caller may have moved to different sessions.
    if (holder->claim.is_portable()) continue;
    ++all[mode];
    ++by_session[holder->claim.session][mode];
  }
  if (taken > 0) return true;
  return std::all_of(by_session.begin(), by_session.end(), [&](const auto& s) {
    const Modes& own = s.second;
    for (size_t a = 0; a < kLockModes; ++a) {
      for (size_t b = 0; b < kLockModes; ++b) {
        if (own[a] > 0 && all[b] > own[b] &&
            !AreCompatible(static_cast<LockMode>(a),
                           static_cast<LockMode>(b))) {
          return false;
        }
      }
    }
    return true;
  });
}

absl::Status LockTableDecoder::LoadQueue(LockSlot slot, size_t count,
                                         PageRest& rest) {
  if (count > limits::kWaitersPerLockMax ||
      count > SizeOf(rest.waiters) - rest.waiters_read) {
    return Bad("too many waiters");
  }
  for (; count > 0; --count) {
    std::vector<FencingToken> holding = rest.TakeHolding(rest.waiters_read);
    const bool keeps_turn =
        rest.in_turn.Take(&saved::InTurn::waiter, rest.waiters_read) != nullptr;
    const bool is_resizable = rest.resizable.Take(&saved::Resizable::waiter,
                                                  rest.waiters_read) != nullptr;
    std::optional<Claim> claim = rest.TakeClaim(*rest.waiters->Get(
        static_cast<flatbuffers::uoffset_t>(rest.waiters_read++)));
    if (!claim.has_value()) return Bad("a waiter beyond the limits");
    if (table_.sessions_[claim->session].is_over) {
      return Bad("a waiter whose session is over");
    }
    Memos& memos = table_.sessions_.memos(claim->session);
    const Sequence acquire = claim->acquire;
    const bool fits = memos.IsForgotten(acquire) || memos.HasRoomFor(acquire);
    const SessionSlot session = claim->session;
    const bool has_memo = claim->part == 0;
    if (!fits ||
        (has_memo && !std::holds_alternative<Unseen>(memos.Find(acquire)))) {
      return Bad("a waiter whose request is decided");
    }
    if (!NoteHolding(claim->session, holding)) {
      return Bad("a waiter that holds what another does");
    }
    if (!NotePart(slot, *claim)) return Bad("a claim twice");
    const Ticket ticket =
        table_.locks_.Enqueue(slot, {.claim = *std::move(claim),
                                     .holding = std::move(holding),
                                     .keeps_turn = keeps_turn,
                                     .is_resizable = is_resizable});
    if (has_memo) {
      memos.Put(acquire, Waiting{slot, ticket});
    } else {
      ++table_.sessions_.more_waits(session);
    }
  }
  return absl::OkStatus();
}

bool LockTableDecoder::NoteHolding(SessionSlot session,
                                   const std::vector<FencingToken>& holding) {
  if (holding.size() > limits::kHoldingMax) return false;
  FencingToken last;
  for (const FencingToken& token : holding) {
    if (token <= last) return false;
    last = token;
    if (table_.sessions_[session].held.contains(token)) continue;
    // Its lock may follow.
    if (tokens_.contains(token.number()) ||
        awaited_.try_emplace(token.number(), session).first->second !=
            session) {
      return false;
    }
  }
  return true;
}

absl::StatusOr<LockTable> LockTable::Decode(const absl::Cord& bytes) {
  LockTableDecoder decoder(bytes);
  for (;;) {
    const absl::StatusOr<bool> has_more = decoder.DecodeMore();
    if (!has_more.ok()) return has_more.status();
    if (!*has_more) return decoder.Take();
  }
}

absl::StatusOr<LockTable> LockTable::Decode(absl::string_view bytes) {
  return Decode(absl::Cord(bytes));
}

LockTableDecoder::LockTableDecoder(absl::Cord bytes)
    : rest_(std::move(bytes)) {}

}  // namespace cachalot
