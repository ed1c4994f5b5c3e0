#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/time/time.h"
#include "engine/base/flatten.h"
#include "engine/types/limits.h"
#include "engine/wire/parts.h"
#include "engine/wire/tables.h"

namespace cachalot::codec {
namespace {

// The rest of a lease is negative if it is over but has not been expired yet.
absl::Duration ReadRemaining(Reader& reader, int64_t value) {
  return reader.Nanoseconds(value, -limits::WaitMax(), limits::WaitMax(),
                            "remaining");
}

wire::EventCursor CursorToWire(const EventCursor& cursor) {
  return {ToWire(cursor.cluster), cursor.place.index.value(),
          cursor.place.count};
}

// Any numbers will do: they come from callers, and are only compared.
EventCursor ToCursor(const wire::EventCursor* cursor) {
  if (cursor == nullptr) return {};
  return {ToId<ClusterId>(&cursor->cluster()),
          {LogIndex(cursor->index()), cursor->count()}};
}

}  // namespace

Offset<wire::Read> ToTable(Writer& writer, const Read& read) {
  if (const auto* locks = std::get_if<ListLocksRequest>(&read.what)) {
    const auto prefix = writer.Bytes(locks->prefix);
    const auto after = writer.Bytes(locks->after);
    return wire::CreateRead(writer.builder(), read.number, prefix, after,
                            locks->limit, wire::ReadKind::Locks, 0, nullptr,
                            nullptr, locks->after_token.number(), false, false,
                            nullptr, 0, 0, locks->anchor.number(),
                            static_cast<uint8_t>(locks->order));
  }
  if (const auto* waiters = std::get_if<ListWaitersRequest>(&read.what)) {
    const auto key = writer.Bytes(waiters->key);
    return wire::CreateRead(writer.builder(), read.number, key, 0,
                            waiters->limit, wire::ReadKind::Waiters,
                            waiters->skip);
  }
  if (const auto* get = std::get_if<GetRequest>(&read.what)) {
    const auto key = writer.Bytes(get->key);
    return wire::CreateRead(writer.builder(), read.number, key, 0, 0,
                            wire::ReadKind::Get, 0, nullptr, nullptr,
                            get->token.number(), get->with_events);
  }
  if (const auto* watch = std::get_if<WatchRequest>(&read.what)) {
    const auto key = writer.Bytes(watch->key);
    return wire::CreateRead(writer.builder(), read.number, key, 0, 0,
                            wire::ReadKind::Watch, 0, nullptr, nullptr, 0,
                            false, watch->is_prefix,
                            UnlessNone(watch->from, CursorToWire(watch->from)),
                            absl::ToInt64Nanoseconds(watch->wait));
  }
  if (const auto* order = std::get_if<TransferLeaderRequest>(&read.what)) {
    return wire::CreateRead(writer.builder(), read.number, 0, 0, 0,
                            wire::ReadKind::TransferLeader, 0,
                            UnlessNone(order->to, ToWire(order->to)),
                            UnlessNone(order->from, ToWire(order->from)));
  }
  if (const auto* order = std::get_if<KickRequest>(&read.what)) {
    return wire::CreateRead(writer.builder(), read.number, 0, 0, 0,
                            wire::ReadKind::Kick, 0,
                            UnlessNone(order->member, ToWire(order->member)));
  }
  const auto* const finalize = std::get_if<FinalizeUpgradeRequest>(&read.what);
  return wire::CreateRead(writer.builder(), read.number, 0, 0, 0,
                          wire::ReadKind::Members, 0, nullptr, nullptr, 0,
                          false, false, nullptr, 0,
                          finalize == nullptr ? 0 : finalize->features);
}

Read FromTable(Reader& reader, const wire::Read& read) {
  Read result{.number = reader.Number(read.number())};
  switch (read.kind()) {
    case wire::ReadKind::Locks:
      result.what = ListLocksRequest{
          .prefix = reader.Bytes(read.prefix(), limits::kKeyBytesMax, "prefix"),
          .after = reader.Bytes(read.after(), limits::kKeyBytesMax, "after"),
          .after_token = reader.Token(read.after_token()),
          .limit = read.limit(),
          .order = ToListOrder(read.order()),
          .anchor = reader.Token(read.anchor())};
      return result;
    case wire::ReadKind::Members:
      result.what = ListMembersRequest();
      if (read.finalizes() != 0)
        result.what = FinalizeUpgradeRequest{read.finalizes()};
      return result;
    case wire::ReadKind::Waiters:
      result.what = ListWaitersRequest{.key = reader.Key(read.prefix()),
                                       .skip = read.skip(),
                                       .limit = read.limit()};
      return result;
    case wire::ReadKind::Get:
      result.what = GetRequest{.key = reader.Key(read.prefix()),
                               .token = reader.Token(read.after_token()),
                               .with_events = read.with_events()};
      return result;
    case wire::ReadKind::Watch:
      result.what = WatchRequest{
          .key = reader.Bytes(read.prefix(), limits::kKeyBytesMax, "prefix"),
          .is_prefix = read.is_prefix(),
          .from = ToCursor(read.cursor()),
          .wait = reader.Nanoseconds(read.wait_ns(), absl::ZeroDuration(),
                                     limits::WatchRoundMax(), "wait")};
      return result;
    case wire::ReadKind::TransferLeader:
      result.what = TransferLeaderRequest{.to = ToId<NodeId>(read.member()),
                                          .from = ToId<NodeId>(read.from())};
      return result;
    case wire::ReadKind::Kick:
      result.what = KickRequest{.member = ToId<NodeId>(read.member())};
      return result;
  }
  reader.Require(false, "kind of read");
  return result;
}

Offset<wire::LockInfo> ToTable(Writer& writer, const LockInfo& lock) {
  const auto key = writer.Bytes(lock.key);
  const auto holder_name = writer.Text(lock.holder_name);
  const auto owner = writer.Text(lock.owner);
  const auto reason = writer.Text(lock.revoke_reason);
  const auto waits_for = writer.Bytes(lock.waits_for);
  const auto client = writer.Text(lock.client);
  return wire::CreateLockInfo(
      writer.builder(), key, lock.token.number(),
      UnlessNone(lock.holder, ToWire(lock.holder)), holder_name, owner,
      absl::ToInt64Nanoseconds(lock.lease_remaining),
      absl::ToInt64Nanoseconds(lock.session_remaining), lock.waiters, reason,
      UnlessNone(lock.demand, ToWire(lock.demand)), lock.is_cached,
      lock.has_value, lock.value_stays,
      absl::ToInt64Nanoseconds(lock.delay_remaining), waits_for, client,
      absl::ToInt64Nanoseconds(lock.held_for),
      absl::ToInt64Nanoseconds(lock.portable_ttl));
}

LockInfo FromTable(Reader& reader, const wire::LockInfo& lock) {
  const absl::Duration lease = ReadRemaining(reader, lock.lease_remaining_ns());
  const absl::Duration session =
      ReadRemaining(reader, lock.session_remaining_ns());
  return {
      .key = reader.Key(lock.key()),
      .token = reader.Token(lock.token()),
      .holder = ToSession(reader, lock.holder()),
      .holder_name =
          reader.Text(lock.holder_name(), limits::kNameBytesMax, "holder_name"),
      .owner = reader.Text(lock.owner(), limits::kOwnerBytesMax, "owner"),
      .remaining = std::min(lease, session),
      .lease_remaining = lease,
      .session_remaining = session,
      .waiters = lock.waiters(),
      .revoke_reason = reader.Text(lock.revoke_reason(),
                                   limits::kReasonBytesMax, "revoke_reason"),
      .demand = ToDemand(reader, lock.demand()),
      .is_cached = lock.is_cached(),
      .has_value = lock.has_value(),
      .value_stays = lock.value_stays(),
      .delay_remaining = ReadRemaining(reader, lock.delay_remaining_ns()),
      .waits_for =
          reader.Bytes(lock.waits_for(), limits::kKeyBytesMax, "waits_for"),
      .client = reader.Text(lock.client(), limits::kClientBytesMax, "client"),
      .held_for = absl::Nanoseconds(lock.held_for_ns()),
      .portable_ttl = ReadRemaining(reader, lock.portable_ttl_ns())};
}

Offset<wire::WaiterInfo> ToTable(Writer& writer, const WaiterInfo& waiter) {
  const auto name = writer.Text(waiter.name);
  const auto owner = writer.Text(waiter.owner);
  const auto waits_for = writer.Bytes(waiter.waits_for);
  const auto client = writer.Text(waiter.client);
  return wire::CreateWaiterInfo(
      writer.builder(), UnlessNone(waiter.session, ToWire(waiter.session)),
      name, owner, UnlessNone(waiter.demand, ToWire(waiter.demand)), waits_for,
      client, absl::ToInt64Nanoseconds(waiter.waited));
}

WaiterInfo FromTable(Reader& reader, const wire::WaiterInfo& waiter) {
  return {
      .session = ToSession(reader, waiter.session()),
      .name = reader.Text(waiter.name(), limits::kNameBytesMax, "name"),
      .owner = reader.Text(waiter.owner(), limits::kOwnerBytesMax, "owner"),
      .demand = ToDemand(reader, waiter.demand()),
      .waits_for =
          reader.Bytes(waiter.waits_for(), limits::kKeyBytesMax, "waits_for"),
      .client = reader.Text(waiter.client(), limits::kClientBytesMax, "client"),
      .waited = absl::Nanoseconds(waiter.waited_ns())};
}

Offset<wire::LockEvent> ToTable(Writer& writer, const LockEvent& event) {
  const auto key = writer.Bytes(event.key);
  const auto member = writer.Text(event.member);
  const auto owner = writer.Text(event.owner);
  const auto text = writer.Bytes(event.text);
  return wire::CreateLockEvent(writer.builder(),
                               static_cast<wire::EventKind>(event.kind), key,
                               event.token.number(), member, owner,
                               UnlessNone(event.demand, ToWire(event.demand)),
                               text, absl::ToInt64Nanoseconds(event.age));
}

LockEvent FromTable(Reader& reader, const wire::LockEvent& event) {
  return {
      .kind = reader.Enum<LockEvent::Kind>(event.kind(), wire::EventKind::MAX,
                                           "kind of event"),
      .key = reader.Key(event.key()),
      .token = reader.Token(event.token()),
      .member = reader.Text(event.member(), limits::kNameBytesMax, "member"),
      .owner = reader.Text(event.owner(), limits::kOwnerBytesMax, "owner"),
      .demand = ToDemand(reader, event.demand()),
      .text = reader.Bytes(event.text(), limits::kValueBytesMax, "text"),
      .age = absl::Nanoseconds(event.age_ns())};
}

Offset<wire::Value> ToTable(Writer& writer, const SharedBytes& value) {
  const auto bytes = writer.Bytes(value.view());
  return wire::CreateValue(writer.builder(), bytes);
}

SharedBytes FromTable(Reader& reader, const wire::Value& value) {
  return SharedBytes(
      reader.Bytes(value.bytes(), limits::kValueBytesMax, "value"));
}

Offset<wire::MemberInfo> ToTable(Writer& writer, const MemberInfo& member) {
  const auto name = writer.Text(member.name);
  const auto zone = writer.Text(member.zone);
  const auto release = writer.Text(member.release);
  return wire::CreateMemberInfo(
      writer.builder(), UnlessNone(member.id, ToWire(member.id)), name,
      UnlessNone(member.address, ToWire(member.address)),
      static_cast<wire::MemberState>(member.state),
      static_cast<wire::MemberRole>(member.role), zone, release);
}

MemberInfo FromTable(Reader& reader, const wire::MemberInfo& member) {
  return {.id = ToId<NodeId>(member.id()),
          .name = reader.Text(member.name(), limits::kNameBytesMax, "name"),
          .address = ToAddress(member.address()),
          .state = reader.Enum<MemberState>(member.state(),
                                            wire::MemberState::MAX, "state"),
          .role = reader.Enum<MemberRole>(member.role(), wire::MemberRole::MAX,
                                          "role"),
          .zone = reader.Text(member.zone(), limits::kZoneBytesMax, "zone"),
          .release =
              reader.Text(member.release(), limits::kNameBytesMax, "release")};
}

Offset<wire::ReadResult> ToTable(Writer& writer, const ReadResult& result) {
  const auto locks = writer.Tables(result.locks);
  const auto members = writer.Tables(result.members);
  const auto waiters = writer.Tables(result.waiters);
  Offset<wire::LockInfo> holder;
  if (result.holder.has_value()) holder = ToTable(writer, *result.holder);
  const auto text = writer.Text(result.text);
  const auto value = writer.Bytes(result.value);
  const auto events = writer.Tables(result.news.events);
  const auto clocks = writer.Structs(
      result.voter_clocks, [](int64_t time) { return wire::WallClock(time); });
  return wire::CreateReadResult(
      writer.builder(), result.number, locks, members, result.more, waiters,
      holder, static_cast<wire::Outcome>(result.outcome), text,
      result.term.value(), absl::ToInt64Nanoseconds(result.remaining), value,
      events, result.news.missed,
      UnlessNone(result.news.next, CursorToWire(result.news.next)), clocks);
}

ReadResult FromTable(Reader& reader, const wire::ReadResult& result) {
  std::optional<LockInfo> holder;
  if (result.holder() != nullptr) holder = FromTable(reader, *result.holder());
  return {
      .number = reader.Number(result.number()),
      .locks = reader.Tables(result.locks(), limits::kListLocksMax, "locks"),
      .more = result.more(),
      .members =
          reader.Tables(result.members(), limits::kMembersMax, "members"),
      .waiters =
          reader.Tables(result.waiters(), limits::kListWaitersMax, "waiters"),
      .holder = std::move(holder),
      .outcome =
          reader.Enum<Outcome>(result.outcome(), wire::Outcome::MAX, "outcome"),
      .text = reader.Text(result.text(), limits::kReasonBytesMax, "text"),
      .term = reader.Ordinal<Term>(result.term()),
      .remaining = ReadRemaining(reader, result.remaining_ns()),
      .value = reader.Bytes(result.value(), limits::kValueBytesMax, "value"),
      .news = {.events = reader.Tables(result.events(), limits::kListEventsMax,
                                       "events"),
               .missed = result.missed(),
               .next = ToCursor(result.next())},
      .voter_clocks = reader.Structs(
          result.voter_clocks(), 2 * limits::kVotersMax, "voter_clocks",
          [](const wire::WallClock& clock) { return clock.nanoseconds(); })};
}

Offset<wire::Forward> ToTable(Writer& writer, const Forward& forward) {
  const CommandVectors commands = ToVectors(writer, forward.commands);
  const auto reads = writer.Tables(forward.reads);
  return wire::CreateForward(writer.builder(), commands.kinds, commands.tables,
                             reads);
}

Forward FromTable(Reader& reader, const wire::Forward& forward) {
  return {.commands =
              FromVectors(reader, forward.commands_type(), forward.commands()),
          .reads = reader.Tables(forward.reads(),
                                 limits::kRequestsPerSessionMax, "reads")};
}

Offset<wire::MissingGrant> ToTable(Writer& writer,
                                   const SharedReport::Missing& missing) {
  const auto reason = writer.Text(missing.revoke_reason);
  return wire::CreateMissingGrant(writer.builder(), missing.token.number(),
                                  reason);
}

SharedReport::Missing FromTable(Reader& reader,
                                const wire::MissingGrant& missing) {
  return {
      reader.Token(missing.token()),
      reader.Text(missing.revoke_reason(), limits::kReasonBytesMax, "reason")};
}

[[gnu::noinline]] Offset<wire::SharedReport> ToTable(
    Writer& writer, const SharedReport& report) {
  const auto missing = writer.Tables(report.missing);
  return wire::CreateSharedReport(writer.builder(), report.is_renewed, missing,
                                  report.size);
}

[[gnu::noinline]] Boxed<SharedReport> FromTable(
    Reader& reader, const wire::SharedReport& table) {
  Boxed<SharedReport> report;
  report.Make() = {
      table.is_renewed(),
      reader.Tables(table.missing(), SharedReport::kMissingMax, "missing"),
      table.size()};
  return report;
}

CACHALOT_FLATTEN Offset<wire::Reply> ToTable(Writer& writer,
                                             const Reply& reply) {
  const auto key = writer.Bytes(reply.key);
  const auto holder_name = writer.Text(reply.holder_name);
  const auto owner = writer.Text(reply.owner);
  const auto text = writer.Text(reply.text);
  const auto values = writer.Tables(reply.values);
  const auto shared =
      reply.shared == nullptr ? 0 : ToTable(writer, *reply.shared);
  return wire::CreateReply(
      writer.builder(), UnlessNone(reply.session, ToWire(reply.session)),
      reply.sequence.value(), reply.renewal, reply.token.number(),
      reply.index.value(), reply.granted_at.value(), key,
      absl::ToInt64Nanoseconds(reply.lease_remaining),
      absl::ToInt64Nanoseconds(reply.session_remaining),
      UnlessNone(reply.holder, ToWire(reply.holder)), holder_name, owner,
      static_cast<wire::ReplyKind>(reply.kind),
      static_cast<wire::Outcome>(reply.outcome),
      static_cast<wire::Limit>(reply.limit), text,
      UnlessNone(reply.demand, ToWire(reply.demand)), reply.is_cached,
      reply.part, values, reply.features,
      absl::ToInt64Nanoseconds(reply.validity_max), shared);
}

CACHALOT_FLATTEN Reply FromTable(Reader& reader, const wire::Reply& reply) {
  return {
      .kind = reader.Enum<Reply::Kind>(reply.kind(), wire::ReplyKind::MAX,
                                       "kind of reply"),
      .session = ToSession(reader, reply.session()),
      .sequence = reader.Ordinal<Sequence>(reply.sequence()),
      .renewal = reader.Ordinal(reply.renewal()),
      .outcome =
          reader.Enum<Outcome>(reply.outcome(), wire::Outcome::MAX, "outcome"),
      .token = reader.Token(reply.token()),
      .index = reader.Ordinal<LogIndex>(reply.index()),
      .granted_at = reader.Ordinal<LogIndex>(reply.granted_at()),
      .key = reader.Bytes(reply.key(), limits::kKeyBytesMax, "key"),
      .lease_remaining = ReadRemaining(reader, reply.lease_remaining_ns()),
      .session_remaining = ReadRemaining(reader, reply.session_remaining_ns()),
      .holder = ToSession(reader, reply.holder()),
      .holder_name = reader.Text(reply.holder_name(), limits::kNameBytesMax,
                                 "holder_name"),
      .owner = reader.Text(reply.owner(), limits::kOwnerBytesMax, "owner"),
      .limit = reader.Enum<Limit>(reply.limit(), wire::Limit::MAX, "limit"),
      .text = reader.Text(reply.text(), limits::kDeadlockBytesMax, "text"),
      .demand = ToDemand(reader, reply.demand()),
      .is_cached = reply.is_cached(),
      .part = reply.part(),
      .values =
          reader.Tables(reply.values(), limits::kKeysPerClaimMax, "values"),
      .features = reply.features(),
      .validity_max =
          reader.UpToTtlMax(reply.validity_max_ns(), "validity_max"),
      .shared = reply.shared() == nullptr ? Boxed<SharedReport>()
                                          : FromTable(reader, *reply.shared())};
}

Offset<wire::Replies> ToTable(Writer& writer, const Replies& replies) {
  const auto list = writer.Tables(replies.replies);
  const auto reads = writer.Tables(replies.reads);
  return wire::CreateReplies(writer.builder(), list, reads);
}

Replies FromTable(Reader& reader, const wire::Replies& replies) {
  return {.replies = reader.Tables(replies.replies(),
                                   limits::kProposalsPerTurnMax, "replies"),
          .reads = reader.Tables(replies.reads(),
                                 limits::kRequestsPerSessionMax, "reads")};
}

Offset<wire::Redirect> ToTable(Writer& writer, const Redirect& redirect) {
  return wire::CreateRedirect(
      writer.builder(), redirect.term.value(),
      UnlessNone(redirect.leader, ToWire(redirect.leader)),
      UnlessNone(redirect.address, ToWire(redirect.address)), redirect.busy,
      redirect.was_kicked);
}

Redirect FromTable(Reader& reader, const wire::Redirect& redirect) {
  return {.term = reader.Ordinal<Term>(redirect.term()),
          .leader = ToId<NodeId>(redirect.leader()),
          .address = ToAddress(redirect.address()),
          .busy = redirect.busy(),
          .was_kicked = redirect.was_kicked()};
}

}  // namespace cachalot::codec
