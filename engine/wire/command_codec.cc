#include <array>
#include <utility>
#include <variant>

#include "absl/container/fixed_array.h"
#include "absl/time/time.h"
#include "engine/base/flatten.h"
#include "engine/base/in_place.h"
#include "engine/types/limits.h"
#include "engine/wire/parts.h"
#include "engine/wire/tables.h"

namespace cachalot::codec {

Offset<wire::ExpireLock> ToTable(Writer& writer, const Expire::OfLock& lock) {
  const auto key = writer.Bytes(lock.key);
  return wire::CreateExpireLock(writer.builder(), lock.token.number(), key);
}

Expire::OfLock FromTable(Reader& reader, const wire::ExpireLock& lock) {
  return {.key = reader.Key(lock.key()), .token = reader.Token(lock.token())};
}

Offset<wire::KeyDemand> ToTable(Writer& writer, const KeyDemand& wanted) {
  const auto key = writer.Bytes(wanted.key);
  return wire::CreateKeyDemand(
      writer.builder(), key, UnlessNone(wanted.demand, ToWire(wanted.demand)));
}

KeyDemand FromTable(Reader& reader, const wire::KeyDemand& wanted) {
  return {.key = reader.Key(wanted.key()),
          .demand = ToDemand(reader, wanted.demand())};
}

Offset<wire::KeptValue> ToTable(Writer& writer, const KeptValue& kept) {
  const auto key = writer.Bytes(kept.first);
  const auto value = writer.Bytes(kept.second);
  return wire::CreateKeptValue(writer.builder(), key, value);
}

KeptValue FromTable(Reader& reader, const wire::KeptValue& kept) {
  return {reader.Key(kept.key()),
          reader.Bytes(kept.value(), limits::kValueBytesMax, "value")};
}

namespace {

auto WriteTokens(Writer& writer, const std::vector<FencingToken>& tokens) {
  return writer.Structs(
      tokens, [](FencingToken token) { return wire::Token(token.number()); });
}

std::vector<FencingToken> ReadTokens(Reader& reader,
                                     const Vector<const wire::Token*>* tokens,
                                     size_t count_max, const char* field) {
  return reader.Structs(
      tokens, count_max, field,
      [&](const wire::Token& token) { return reader.Token(token.number()); });
}

Offset<wire::OpenSession> ToTable(Writer& writer, const OpenSession& open) {
  const auto name = writer.Text(open.name);
  return wire::CreateOpenSession(
      writer.builder(), UnlessNone(open.session, ToWire(open.session)),
      absl::ToInt64Nanoseconds(open.ttl), name, open.token_floor.number(),
      open.ends_quarantine);
}

OpenSession FromTable(Reader& reader, const wire::OpenSession& open) {
  return {.session = ToSession(reader, open.session()),
          .ttl = reader.Ttl(open.ttl_ns()),
          .name = reader.Text(open.name(), limits::kNameBytesMax, "name"),
          .token_floor = reader.TokenFloor(open.token_floor()),
          .ends_quarantine = open.ends_quarantine()};
}

Offset<wire::KeepAlive> ToTable(Writer& writer, const KeepAlive& keep) {
  return wire::CreateKeepAlive(writer.builder(),
                               UnlessNone(keep.session, ToWire(keep.session)),
                               keep.renewal, keep.first_outstanding.value());
}

KeepAlive FromTable(Reader& reader, const wire::KeepAlive& keep) {
  return {
      .session = ToSession(reader, keep.session()),
      .renewal = reader.Ordinal(keep.renewal()),
      .first_outstanding = reader.Ordinal<Sequence>(keep.first_outstanding())};
}

Offset<wire::CloseSession> ToTable(Writer& writer, const CloseSession& close) {
  return wire::CreateCloseSession(
      writer.builder(), UnlessNone(close.session, ToWire(close.session)));
}

CloseSession FromTable(Reader& reader, const wire::CloseSession& close) {
  return {.session = ToSession(reader, close.session())};
}

CACHALOT_FLATTEN Offset<wire::Acquire> ToTable(Writer& writer,
                                               const Acquire& acquire) {
  const auto key = writer.Bytes(acquire.key);
  const auto owner = writer.Text(acquire.owner);
  const auto holding = WriteTokens(writer, acquire.holding);
  const auto also = writer.Tables(acquire.also);
  const auto client = writer.Text(acquire.client.view());
  return wire::CreateAcquire(
      writer.builder(), UnlessNone(acquire.session, ToWire(acquire.session)),
      acquire.sequence.value(), acquire.first_outstanding.value(),
      absl::ToInt64Nanoseconds(acquire.ttl), key, owner, acquire.waits,
      UnlessNone(acquire.demand, ToWire(acquire.demand)), holding, also,
      acquire.delay_ms, acquire.is_cached, acquire.is_fair, client,
      acquire.portable.holder, acquire.portable.attempt,
      acquire.portable.resumes.number(),
      absl::ToInt64Nanoseconds(acquire.promise), acquire.keeps_place,
      acquire.portable.former_holder, acquire.is_resizable);
}

CACHALOT_FLATTEN Acquire FromTable(Reader& reader,
                                   const wire::Acquire& acquire) {
  return {
      .session = ToSession(reader, acquire.session()),
      .sequence = reader.Ordinal<Sequence>(acquire.sequence()),
      .first_outstanding =
          reader.Ordinal<Sequence>(acquire.first_outstanding()),
      .key = reader.Key(acquire.key()),
      .ttl = reader.Ttl(acquire.ttl_ns()),
      .waits = acquire.waits(),
      .owner = reader.Text(acquire.owner(), limits::kOwnerBytesMax, "owner"),
      .demand = ToDemand(reader, acquire.demand()),
      .holding =
          ReadTokens(reader, acquire.holding(), limits::kHoldingMax, "holding"),
      .also =
          reader.Tables(acquire.also(), limits::kKeysPerClaimMax - 1, "also"),
      .delay_ms = acquire.delay_ms(),
      .is_cached = acquire.is_cached(),
      .is_fair = acquire.is_fair(),
      .client = reader.SharedText(acquire.client(), limits::kClientBytesMax,
                                  "client"),
      .portable = {.holder = acquire.holder(),
                   .attempt = acquire.attempt(),
                   .resumes = reader.Token(acquire.resumes()),
                   .former_holder = acquire.former_holder()},
      .promise = reader.UpToTtlMax(acquire.promise_ns(), "promise"),
      .keeps_place = acquire.keeps_place(),
      .is_resizable = acquire.is_resizable()};
}

Offset<wire::SharedRenewal> WriteShared(Writer& writer,
                                        const Boxed<SharedRenewal>& shared) {
  if (shared == nullptr) return 0;
  const auto attach = WriteTokens(writer, shared->attach);
  const auto detach = WriteTokens(writer, shared->detach);
  return wire::CreateSharedRenewal(writer.builder(), shared->number, attach,
                                   detach, shared->is_partial);
}

Boxed<SharedRenewal> ReadShared(Reader& reader,
                                const wire::SharedRenewal* table) {
  Boxed<SharedRenewal> shared;
  if (table == nullptr) return shared;
  shared.Make() = {
      .number = reader.UpTo(SharedRenewal::kNumberMax, table->number()),
      .attach = ReadTokens(reader, table->attach(), SharedRenewal::kAttachMax,
                           "attach"),
      .detach = ReadTokens(reader, table->detach(), SharedRenewal::kDetachMax,
                           "detach"),
      .is_partial = table->is_partial()};
  return shared;
}

Offset<wire::Renew> ToTable(Writer& writer, const Renew& renew) {
  const auto shared = WriteShared(writer, renew.shared);
  const auto key = writer.Bytes(renew.key);
  return wire::CreateRenew(
      writer.builder(), UnlessNone(renew.session, ToWire(renew.session)),
      renew.sequence.value(), renew.first_outstanding.value(),
      renew.token.number(), absl::ToInt64Nanoseconds(renew.ttl), key,
      absl::ToInt64Nanoseconds(renew.promise), shared);
}

Renew FromTable(Reader& reader, const wire::Renew& renew) {
  return {
      .session = ToSession(reader, renew.session()),
      .sequence = reader.Ordinal<Sequence>(renew.sequence()),
      .first_outstanding = reader.Ordinal<Sequence>(renew.first_outstanding()),
      .key = reader.Key(renew.key()),
      .token = reader.Token(renew.token()),
      .ttl = reader.Ttl(renew.ttl_ns()),
      .promise = reader.UpToTtlMax(renew.promise_ns(), "promise"),
      .shared = ReadShared(reader, renew.shared())};
}

CACHALOT_FLATTEN Offset<wire::Release> ToTable(Writer& writer,
                                               const Release& release) {
  const auto key = writer.Bytes(release.key);
  const auto heir = writer.Text(release.heir);
  return wire::CreateRelease(
      writer.builder(), UnlessNone(release.session, ToWire(release.session)),
      release.sequence.value(), release.first_outstanding.value(),
      release.token.number(), key, heir, release.is_lost, release.holder,
      release.needs_custody, release.attempt);
}

CACHALOT_FLATTEN Release FromTable(Reader& reader,
                                   const wire::Release& release) {
  return {.session = ToSession(reader, release.session()),
          .sequence = reader.Ordinal<Sequence>(release.sequence()),
          .first_outstanding =
              reader.Ordinal<Sequence>(release.first_outstanding()),
          .key = reader.Key(release.key()),
          .token = reader.Token(release.token()),
          .heir = reader.Text(release.heir(), limits::kNameBytesMax, "heir"),
          .is_lost = release.is_lost(),
          .holder = release.holder(),
          .needs_custody = release.needs_custody(),
          .attempt = release.attempt()};
}

Offset<wire::SetValue> ToTable(Writer& writer, const SetValue& set) {
  const auto key = writer.Bytes(set.key);
  const auto value = writer.Bytes(set.value.view());
  return wire::CreateSetValue(
      writer.builder(), UnlessNone(set.session, ToWire(set.session)),
      set.sequence.value(), set.first_outstanding.value(), set.token.number(),
      key, value, set.stays, set.number, set.is_per_holder, set.keeps_staying);
}

SetValue FromTable(Reader& reader, const wire::SetValue& set) {
  return {
      .session = ToSession(reader, set.session()),
      .sequence = reader.Ordinal<Sequence>(set.sequence()),
      .first_outstanding = reader.Ordinal<Sequence>(set.first_outstanding()),
      .key = reader.Key(set.key()),
      .token = reader.Token(set.token()),
      .value = SharedBytes(
          reader.Bytes(set.value(), limits::kValueBytesMax, "value")),
      .stays = set.stays(),
      .number = set.number(),
      .is_per_holder = set.is_per_holder(),
      .keeps_staying = set.keeps_staying()};
}

Offset<wire::Withdraw> ToTable(Writer& writer, const Withdraw& withdraw) {
  const auto key = writer.Bytes(withdraw.key);
  return wire::CreateWithdraw(
      writer.builder(), UnlessNone(withdraw.session, ToWire(withdraw.session)),
      withdraw.sequence.value(), withdraw.first_outstanding.value(),
      withdraw.acquire.value(), key, withdraw.former_session);
}

Withdraw FromTable(Reader& reader, const wire::Withdraw& withdraw) {
  return {.session = ToSession(reader, withdraw.session()),
          .sequence = reader.Ordinal<Sequence>(withdraw.sequence()),
          .first_outstanding =
              reader.Ordinal<Sequence>(withdraw.first_outstanding()),
          .key = reader.Key(withdraw.key()),
          .acquire = reader.Ordinal<Sequence>(withdraw.acquire()),
          .former_session = withdraw.former_session()};
}

Offset<wire::Expire> ToTable(Writer& writer, const Expire& expire) {
  const auto sessions =
      writer.Structs(expire.sessions, [](const Expire::OfSession& session) {
        return wire::ExpireSession(ToWire(session.session), session.renewal);
      });
  const auto locks = writer.Tables(expire.locks);
  return wire::CreateExpire(writer.builder(), sessions, locks);
}

Expire FromTable(Reader& reader, const wire::Expire& expire) {
  return {.sessions = reader.Structs(
              expire.sessions(), limits::kSessionsMax, "sessions",
              [&reader](const wire::ExpireSession& session) {
                return Expire::OfSession{
                    .session = ToSession(reader, &session.session()),
                    .renewal = reader.Ordinal(session.renewal())};
              }),
          .locks = reader.Tables(expire.locks(), limits::kLocksMax, "locks")};
}

Offset<wire::BeginTerm> ToTable(Writer& writer, const BeginTerm& begin) {
  return wire::CreateBeginTerm(
      writer.builder(), absl::ToInt64Nanoseconds(begin.grace),
      begin.token_base.number(), absl::ToInt64Nanoseconds(begin.quarantine),
      begin.frees_per_entry, begin.lock_bytes_max);
}

BeginTerm FromTable(Reader& reader, const wire::BeginTerm& begin) {
  return {.grace = reader.UpToTtlMax(begin.grace_ns(), "grace"),
          .token_base = reader.TokenFloor(begin.token_base()),
          .quarantine = reader.UpToTtlMax(begin.quarantine_ns(), "quarantine"),
          .frees_per_entry = reader.Positive(
              begin.frees_per_entry(), limits::kFreesPerEntryMax, "frees"),
          .lock_bytes_max = reader.Positive(
              begin.lock_bytes_max(), limits::kLockBytesMax, "lock bytes")};
}

Offset<wire::Revoke> ToTable(Writer& writer, const Revoke& revoke) {
  const auto key = writer.Bytes(revoke.key);
  const auto reason = writer.Text(revoke.reason);
  return wire::CreateRevoke(
      writer.builder(), UnlessNone(revoke.session, ToWire(revoke.session)),
      revoke.sequence.value(), revoke.first_outstanding.value(),
      revoke.token.number(), key, reason,
      absl::ToInt64Nanoseconds(revoke.ends_within));
}

Revoke FromTable(Reader& reader, const wire::Revoke& revoke) {
  return {
      .session = ToSession(reader, revoke.session()),
      .sequence = reader.Ordinal<Sequence>(revoke.sequence()),
      .first_outstanding = reader.Ordinal<Sequence>(revoke.first_outstanding()),
      .key = reader.Key(revoke.key()),
      .token = reader.Token(revoke.token()),
      .reason = reader.Text(revoke.reason(), limits::kReasonBytesMax, "reason"),
      .ends_within = reader.UpToTtlMax(revoke.ends_within_ns(), "ends within")};
}

Offset<wire::WelcomeCluster> ToTable(Writer& writer,
                                     const WelcomeCluster& welcome) {
  return wire::CreateWelcomeCluster(writer.builder(), welcome.number,
                                    welcome.token_floor.number());
}

WelcomeCluster FromTable(Reader& reader, const wire::WelcomeCluster& welcome) {
  return {.number = reader.UpTo(limits::kWelcomeMax, welcome.number()),
          .token_floor = reader.TokenFloor(welcome.token_floor())};
}

Offset<wire::EndCluster> ToTable(Writer& writer, const EndCluster& end) {
  return wire::CreateEndCluster(
      writer.builder(), UnlessNone(end.successor, ToWire(end.successor)),
      end.number, UnlessNone(end.address, ToWire(end.address)));
}

EndCluster FromTable(Reader& reader, const wire::EndCluster& end) {
  return {.successor = ToId<ClusterId>(end.successor()),
          .number = reader.UpTo(limits::kWelcomeMax, end.number()),
          .address = ToAddress(end.address())};
}

Offset<wire::RestoreValues> ToTable(Writer& writer,
                                    const RestoreValues& restore) {
  const auto values = writer.Tables(restore.values);
  return wire::CreateRestoreValues(
      writer.builder(), UnlessNone(restore.session, ToWire(restore.session)),
      restore.source, restore.first, restore.total, values,
      restore.needs_quarantine);
}

RestoreValues FromTable(Reader& reader, const wire::RestoreValues& restore) {
  return {
      .session = ToSession(reader, restore.session()),
      .source = restore.source(),
      .first = restore.first(),
      .total = restore.total(),
      .values = reader.Tables(restore.values(), limits::kValuesMax, "values"),
      .needs_quarantine = restore.needs_quarantine()};
}

// REQUIRES: `table` is of that kind, as the verifier has checked.
template <size_t kKind>
void AddKindTo(std::vector<LockCommand>& commands, Reader& reader,
               const void* table) {
  using Table = decltype(TableAt(
      ToTable(std::declval<Writer&>(), std::get<kKind>(LockCommand()))));
  static_assert(wire::LockCommandTraits<Table>::enum_value ==
                wire::LockCommand{kKind + 1});
  const auto read = [&] {
    return FromTable(reader, *static_cast<const Table*>(table));
  };
  commands.emplace_back(std::in_place_index<kKind>, InPlace(read));
}

template <size_t... kKinds>
void AddTo(std::vector<LockCommand>& commands, Reader& reader,
           wire::LockCommand kind, const void* table,
           std::index_sequence<kKinds...> /*kinds*/) {
  static constexpr std::array kReaders = {&AddKindTo<kKinds>...};
  // NONE wraps around.
  const size_t index = static_cast<size_t>(kind) - 1;
  if (!reader.Require(index < kReaders.size(), "kind of command")) return;
  kReaders[index](commands, reader, table);
}

}  // namespace

CommandVectors ToVectors(Writer& writer,
                         absl::Span<const LockCommand> commands) {
  absl::FixedArray<wire::LockCommand> kinds(commands.size());
  absl::FixedArray<Offset<void>> tables(commands.size());
  size_t next = 0;
  const auto add = [&]<typename Table>(Offset<Table> table) {
    kinds[next] = wire::LockCommandTraits<Table>::enum_value;
    tables[next++] = table.Union();
  };
  for (const LockCommand& command : commands) {
    std::visit([&](const auto& body) { add(ToTable(writer, body)); }, command);
  }
  return {.kinds = writer.Elements(kinds), .tables = writer.Elements(tables)};
}

std::vector<LockCommand> FromVectors(Reader& reader,
                                     const Vector<wire::LockCommand>* kinds,
                                     const Vector<Offset<void>>* tables) {
  std::vector<LockCommand> commands;
  // The verifier has checked that there are both or neither, of the same size.
  if (kinds == nullptr || tables == nullptr) return commands;
  if (!reader.Require(tables->size() <= limits::kProposalsPerTurnMax,
                      "commands")) {
    return commands;
  }
  commands.reserve(tables->size());
  for (flatbuffers::uoffset_t i = 0; reader.ok() && i < tables->size(); ++i) {
    AddTo(commands, reader, kinds->GetEnum<wire::LockCommand>(i),
          tables->Get(i),
          std::make_index_sequence<std::variant_size_v<LockCommand>>());
  }
  return commands;
}

}  // namespace cachalot::codec
