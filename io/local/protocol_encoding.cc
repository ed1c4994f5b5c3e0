// Requests and replies as bytes. protocol.cc reads them.

#include <array>
#include <cstddef>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/flatten.h"
#include "engine/types/address.h"
#include "engine/wire/writer.h"
#include "flatbuffers/flatbuffers.h"
#include "io/local/local_generated.h"
#include "io/local/protocol.h"

namespace cachalot {
namespace {

using codec::Writer;
using flatbuffers::Offset;

template <typename Kind>
local::wire::WideId ToWire(const WideId<Kind>& id) {
  return {id.high, id.low};
}

local::wire::Address ToWire(const Address& address) {
  uint64_t halves[2] = {0, 0};
  for (size_t i = 0; i < address.ip.size(); ++i) {
    halves[i / 8] = halves[i / 8] << 8 | address.ip[i];
  }
  return {halves[0], halves[1], address.port};
}

local::wire::Demand ToWire(const Demand& demand) {
  return {static_cast<uint8_t>(demand.mode), demand.permits, demand.takes};
}

[[gnu::noinline]] Offset<local::wire::Lock> ToWire(Writer& writer,
                                                   const LockInfo& lock) {
  const auto key = writer.Bytes(lock.key);
  const auto holder_name = writer.Text(lock.holder_name);
  const auto owner = writer.Text(lock.owner);
  const auto reason = writer.Text(lock.revoke_reason);
  const local::wire::WideId node = ToWire(lock.holder.node);
  const local::wire::Demand demand = ToWire(lock.demand);
  const auto waits_for = writer.Bytes(lock.waits_for);
  const auto client = writer.Text(lock.client);
  return local::wire::CreateLock(
      writer.builder(), key, lock.token.number(), &node, lock.holder.number,
      holder_name, owner, absl::ToInt64Nanoseconds(lock.lease_remaining),
      absl::ToInt64Nanoseconds(lock.session_remaining), lock.waiters, reason,
      lock.demand.IsPlain() ? nullptr : &demand, lock.is_cached, lock.has_value,
      lock.value_stays, absl::ToInt64Nanoseconds(lock.delay_remaining),
      waits_for, client, absl::ToInt64Nanoseconds(lock.held_for),
      absl::ToInt64Nanoseconds(lock.portable_ttl));
}

Offset<local::wire::Waiter> ToWire(Writer& writer, const WaiterInfo& waiter) {
  const auto name = writer.Text(waiter.name);
  const auto owner = writer.Text(waiter.owner);
  const local::wire::WideId node = ToWire(waiter.session.node);
  const local::wire::Demand demand = ToWire(waiter.demand);
  const auto waits_for = writer.Bytes(waiter.waits_for);
  const auto client = writer.Text(waiter.client);
  return local::wire::CreateWaiter(
      writer.builder(), &node, waiter.session.number, name, owner,
      waiter.demand.IsPlain() ? nullptr : &demand, waits_for, client,
      absl::ToInt64Nanoseconds(waiter.waited));
}

Offset<local::wire::Member> ToWire(Writer& writer, const MemberInfo& member) {
  const auto name = writer.Text(member.name);
  const auto zone = writer.Text(member.zone);
  const auto release = writer.Text(member.release);
  const local::wire::WideId id = ToWire(member.id);
  const local::wire::Address address = ToWire(member.address);
  return local::wire::CreateMember(
      writer.builder(), &id, name, &address, static_cast<uint8_t>(member.state),
      static_cast<uint8_t>(member.role), zone, release);
}

local::wire::Cursor ToWire(const EventCursor& cursor) {
  return {ToWire(cursor.cluster), cursor.place.index.value(),
          cursor.place.count};
}

Offset<local::wire::KeyDemand> ToWire(Writer& writer, const KeyDemand& wanted) {
  const local::wire::Demand demand = ToWire(wanted.demand);
  return local::wire::CreateKeyDemand(writer.builder(),
                                      writer.Bytes(wanted.key), &demand);
}

Offset<local::wire::Event> ToWire(Writer& writer, const LockEvent& event) {
  const auto key = writer.Bytes(event.key);
  const auto member = writer.Text(event.member);
  const auto owner = writer.Text(event.owner);
  const auto text = writer.Bytes(event.text);
  const local::wire::Demand demand = ToWire(event.demand);
  return local::wire::CreateEvent(writer.builder(),
                                  static_cast<uint8_t>(event.kind), key,
                                  event.token.number(), member, owner, &demand,
                                  text, absl::ToInt64Nanoseconds(event.age));
}

Offset<local::wire::LimitUse> ToWire(Writer& writer, const LimitUse& use) {
  return local::wire::CreateLimitUse(writer.builder(), writer.Text(use.name),
                                     use.used, use.max);
}

Offset<local::wire::LeaseRequest> ToWire(Writer& writer,
                                         const LeaseRequest& lease) {
  return local::wire::CreateLeaseRequest(
      writer.builder(), writer.Bytes(lease.key), lease.token.number(),
      absl::ToInt64Nanoseconds(lease.ttl));
}

Offset<local::wire::LeaseReport> ToWire(Writer& writer,
                                        const LeaseReport& lease) {
  const auto key = writer.Bytes(lease.key);
  const auto text =
      writer.Text(absl::string_view(lease.text).substr(0, kLocalTextBytesMax));
  const auto loss_text = writer.Text(lease.loss_text);
  return local::wire::CreateLeaseReport(
      writer.builder(), key, lease.token.number(),
      static_cast<uint8_t>(lease.outcome), text,
      absl::ToInt64Nanoseconds(lease.belief), static_cast<uint8_t>(lease.loss),
      loss_text);
}

[[gnu::noinline]] Offset<local::wire::Greeting> ToWire(
    Writer& writer, const Greeting& greeting) {
  const local::wire::WideId member = ToWire(greeting.member);
  const local::wire::WideId cluster = ToWire(greeting.cluster);
  const auto member_name = writer.Text(greeting.member_name);
  const auto cluster_name = writer.Text(greeting.cluster_name);
  const auto caller = writer.Text(greeting.caller);
  const auto outage = writer.Text(greeting.outage);
  const auto scopes = writer.Texts(greeting.scopes);
  return local::wire::CreateGreeting(
      writer.builder(), greeting.version, &member, member_name, &cluster,
      cluster_name, greeting.has_leader, greeting.has_session, caller, outage,
      scopes);
}

auto TokensToWire(Writer& writer, const std::vector<FencingToken>& tokens) {
  return writer.Structs(tokens, [](FencingToken token) {
    return local::wire::Token(token.number());
  });
}

[[gnu::noinline]] Offset<local::wire::SharedRenewal> ToWire(
    Writer& writer, const SharedRenewal& shared) {
  const auto attach = TokensToWire(writer, shared.attach);
  const auto detach = TokensToWire(writer, shared.detach);
  return local::wire::CreateSharedRenewal(writer.builder(), shared.number,
                                          attach, detach, shared.is_partial);
}

template <typename Item>
[[gnu::noinline]] auto ListToWire(Writer& writer,
                                  const std::vector<Item>& items) {
  using Table = decltype(ToWire(writer, items.front()));
  if (items.empty()) return Offset<flatbuffers::Vector<Table>>();
  std::vector<Table> tables;
  for (const Item& item : items) tables.push_back(ToWire(writer, item));
  return writer.builder().CreateVector(tables);
}

Offset<local::wire::Upgrade> ToWire(Writer& writer,
                                    const UpgradeStatus& upgrade) {
  const auto pending = writer.Texts(upgrade.pending);
  const auto older = writer.Texts(upgrade.older);
  const auto members = ListToWire(writer, upgrade.members);
  return local::wire::CreateUpgrade(
      writer.builder(), static_cast<uint8_t>(upgrade.state), upgrade.is_held,
      pending, absl::ToInt64Nanoseconds(upgrade.finalizes_in), older, members);
}

local::wire::Operation OperationOf(const LocalRequest& request) {
  if (request.operation == LocalOperation::kAcquire &&
      (!request.lock.also.empty() ||
       request.lock.delay != absl::ZeroDuration())) {
    return local::wire::Operation::AcquireWithTerms;
  }
  if (request.operation == LocalOperation::kRelease &&
      !request.member.empty()) {
    return local::wire::Operation::HandOver;
  }
  return static_cast<local::wire::Operation>(request.operation);
}

Offset<local::wire::Survival> ToWire(Writer& writer, const Survival& survival) {
  std::vector<Offset<local::wire::Voter>> voters;
  for (const Survival::Voter& voter : survival.voters) {
    const auto name = writer.Text(voter.name);
    const auto zone = writer.Text(voter.zone);
    const local::wire::WideId id = ToWire(voter.id);
    const local::wire::Address address = ToWire(voter.address);
    voters.push_back(local::wire::CreateVoter(
        writer.builder(), &id, name, &address, voter.is_alive, voter.lacks_log,
        zone, voter.has_disk_problem));
  }
  std::vector<Offset<local::wire::Zone>> zones;
  for (const Survival::Zone& zone : survival.zones) {
    zones.push_back(local::wire::CreateZone(writer.builder(),
                                            writer.Text(zone.name), zone.voters,
                                            zone.is_loss_tolerated));
  }
  const auto zone_list =
      zones.empty() ? 0 : writer.builder().CreateVector(zones);
  return local::wire::CreateSurvival(
      writer.builder(), writer.builder().CreateVector(voters),
      survival.has_majority, survival.deaths, zone_list);
}

Offset<local::wire::Outage> ToWire(Writer& writer, const Outage& outage) {
  std::vector<Offset<local::wire::MissingVoter>> missing;
  for (const MissingVoter& voter : outage.missing) {
    const auto name = writer.Text(voter.name);
    const local::wire::WideId id = ToWire(voter.id);
    const local::wire::Address address = ToWire(voter.address);
    missing.push_back(local::wire::CreateMissingVoter(
        writer.builder(), &id, name, &address,
        absl::ToInt64Nanoseconds(voter.silent)));
  }
  return local::wire::CreateOutage(
      writer.builder(), static_cast<uint8_t>(outage.kind),
      absl::ToInt64Nanoseconds(outage.leaderless), outage.hears_nobody,
      outage.voters, writer.builder().CreateVector(missing));
}

[[gnu::noinline]] Offset<local::wire::Status> ToWire(
    Writer& writer, const AgentStatus& status) {
  const auto name = writer.Text(status.name);
  const auto survival = ToWire(writer, status.survival);
  const auto outage = ToWire(writer, status.outage);
  const auto cluster_name = writer.Text(status.cluster_name);
  const auto problems = writer.builder().CreateVectorOfStrings(status.problems);
  const local::wire::WideId id = ToWire(status.id);
  const local::wire::WideId cluster = ToWire(status.cluster);
  const local::wire::WideId leader = ToWire(status.leader);
  const local::wire::Address address = ToWire(status.address);
  const auto state_dir = writer.Text(status.memory.state_dir);
  const local::wire::WideId remembered = ToWire(status.memory.cluster);
  std::vector<local::wire::Address> seed_list;
  for (const Address& seed : status.seeds) seed_list.push_back(ToWire(seed));
  const auto seeds = writer.builder().CreateVectorOfStructs(seed_list);
  const auto limits = ListToWire(writer, status.limits);
  std::vector<int64_t> numbers;
  Measures(status.measures).VisitNumbers([&](int64_t n) {
    numbers.push_back(n);
  });
  // The numbers that were added later are omitted like fields with their
  // default values, so that earlier frames encode the same.
  constexpr int kAddedNumbers = 2;
  for (int i = 0; i < kAddedNumbers && numbers.back() == 0; ++i) {
    numbers.pop_back();
  }
  const auto measures = writer.builder().CreateVector(numbers);
  const auto zone = writer.Text(status.zone);
  const auto release = writer.Text(status.release);
  const auto upgrade =
      status.release.empty() ? 0 : ToWire(writer, status.upgrade);
  const auto orphaned_values = writer.Texts(status.orphaned_values);
  const auto awaited_order = writer.Text(status.awaited_order.kind);
  const auto awaited_command = writer.Text(status.awaited_order.command);
  const auto awaited_text = writer.Text(status.awaited_order.text);
  local::wire::StatusBuilder out(writer.builder());
  out.add_release(release);
  out.add_upgrade(upgrade);
  out.add_orphaned_values(orphaned_values);
  out.add_other_clusters(status.other_clusters);
  out.add_duplicates(status.duplicates);
  out.add_awaited_order(awaited_order);
  out.add_awaited_command(awaited_command);
  out.add_awaited_text(awaited_text);
  out.add_awaits_values(status.awaits_values);
  out.add_zone(zone);
  out.add_stalled_ns(absl::ToInt64Nanoseconds(status.stalled));
  out.add_election_timeout_ns(
      absl::ToInt64Nanoseconds(status.election_timeout));
  out.add_round_trip_ns(absl::ToInt64Nanoseconds(status.round_trip));
  out.add_measures(measures);
  out.add_limits(limits);
  out.add_id(&id);
  out.add_name(name);
  out.add_address(&address);
  out.add_cluster(&cluster);
  out.add_token_base(status.token_base.number());
  out.add_token_bound(status.token_bound.number());
  out.add_token_lead_ns(absl::ToInt64Nanoseconds(status.token_lead));
  out.add_joined(status.standing.joined);
  out.add_has_leader(status.standing.has_leader);
  out.add_has_session(status.standing.has_session);
  out.add_role(static_cast<uint8_t>(status.role));
  out.add_term(status.term.value());
  out.add_leader(&leader);
  out.add_commit(status.commit.value());
  out.add_applied(status.applied.value());
  out.add_members_alive(status.members_alive);
  out.add_locks(status.locks);
  out.add_elections_won(status.elections_won);
  out.add_snapshots_sent(status.snapshots_sent);
  out.add_snapshots_installed(status.snapshots_installed);
  out.add_undecodable(status.undecodable);
  out.add_other_version(status.other_version);
  out.add_other_cluster(status.other_cluster);
  out.add_other_name(status.other_name);
  out.add_cluster_name(cluster_name);
  out.add_misaddressed(status.misaddressed);
  out.add_streams_malformed(status.streams_malformed);
  out.add_without_key(status.without_key);
  out.add_frames_received(status.frames_received);
  out.add_datagrams_received(status.datagrams_received);
  out.add_local_malformed(status.local_malformed);
  out.add_strangers_refused(status.strangers_refused);
  out.add_members_refused(status.members_refused);
  out.add_streams_closed(status.streams_closed);
  out.add_streams_refused(status.streams_refused);
  out.add_links_stuck(status.links_stuck);
  out.add_impersonations(status.impersonations);
  out.add_unasked(status.unasked);
  out.add_longest_turn_ns(absl::ToInt64Nanoseconds(status.longest_turn));
  out.add_busiest_turn_ns(absl::ToInt64Nanoseconds(status.busiest_turn));
  out.add_saves(status.saves.saves);
  out.add_saving_ns(absl::ToInt64Nanoseconds(status.saves.total));
  out.add_longest_save_ns(absl::ToInt64Nanoseconds(status.saves.longest));
  out.add_survival(survival);
  out.add_outage(outage);
  out.add_problems(problems);
  out.add_state_dir(state_dir);
  out.add_remembered(&remembered);
  out.add_has_left(status.memory.has_left);
  out.add_was_kicked(status.standing.was_kicked);
  out.add_is_leaving(status.is_leaving);
  out.add_awaited_voters(status.memory.awaited_voters);
  out.add_seeds(seeds);
  out.add_quarantine_ns(absl::ToInt64Nanoseconds(status.quarantine));
  out.add_session_ttl_max_ns(absl::ToInt64Nanoseconds(status.session_ttl_max));
  return out.Finish();
}

// Most messages take less.
constexpr size_t kUsualMessageBytes = 1024;

// Valid as long as the writer.
template <typename Body>
absl::string_view Finish(Writer& writer, Offset<Body> body) {
  return writer.Finish(
      local::wire::CreateMessage(writer.builder(),
                                 local::wire::BodyTraits<Body>::enum_value,
                                 body.Union()),
      local::wire::MessageIdentifier());
}

// `agent_status` may be null.
CACHALOT_FLATTEN void EncodeReply(
    const AgentReply& reply, const AgentStatus* agent_status,
    absl::string_view backup_part,
    absl::FunctionRef<void(absl::string_view)> take) {
  const Answer& answer = reply.answer;
  Writer writer(kUsualMessageBytes);
  // It may repeat what was asked for.
  const auto text =
      writer.Text(absl::string_view(answer.text).substr(0, kLocalTextBytesMax));
  Offset<local::wire::Lock> holder;
  if (answer.holder.has_value()) holder = ToWire(writer, *answer.holder);
  Offset<local::wire::Status> status;
  if (agent_status != nullptr) status = ToWire(writer, *agent_status);
  Offset<local::wire::Greeting> greeting;
  if (reply.greeting != nullptr) greeting = ToWire(writer, *reply.greeting);
  const auto leases = ListToWire(writer, reply.leases);
  const auto locks = ListToWire(writer, answer.locks);
  const auto waiters = ListToWire(writer, answer.waiters);
  const auto members = ListToWire(writer, answer.members);
  const auto events = ListToWire(writer, answer.news.events);
  const auto values = writer.Texts(answer.values);
  const auto loss_text = writer.Text(reply.loss_text);
  const auto backup = writer.Text(backup_part);
  const auto clocks = writer.Structs(answer.voter_clocks, [](int64_t time) {
    return local::wire::WallClock(time);
  });
  const local::wire::Cursor next = ToWire(answer.news.next);
  local::wire::ReplyBuilder body(writer.builder());
  body.add_loss_text(loss_text);
  body.add_backup(backup);
  body.add_greeting(greeting);
  body.add_leases(leases);
  body.add_orders_writes(reply.orders_writes);
  body.add_id(reply.id);
  body.add_outcome(static_cast<uint8_t>(answer.outcome));
  body.add_text(text);
  body.add_token(answer.token.number());
  body.add_holder(holder);
  body.add_locks(locks);
  body.add_more(answer.more);
  body.add_members(members);
  body.add_waiters(waiters);
  body.add_status(status);
  body.add_belief_ns(absl::ToInt64Nanoseconds(reply.belief));
  body.add_loss(static_cast<uint8_t>(reply.loss));
  body.add_term(answer.term.value());
  body.add_remaining_ns(absl::ToInt64Nanoseconds(answer.remaining));
  body.add_values(values);
  body.add_events(events);
  body.add_voter_clocks(clocks);
  body.add_missed(answer.news.missed);
  body.add_is_portable(reply.is_portable);
  body.add_is_denied(reply.is_denied);
  if (answer.news.next != EventCursor()) body.add_next(&next);
  take(Finish(writer, body.Finish()));
}

// Whether a reply has no more than an id and a token. The bindings stop
// compiling when a field is added.
bool IsPlain(const AgentReply& reply) {
  const auto& [id, answer, belief, loss, grants_portable, loss_text, is_denied,
               orders_writes, is_queued, leases, greeting] = reply;
  if (id == 0 || belief != absl::ZeroDuration() || loss != LossReason::kNone ||
      grants_portable || !loss_text.empty() || is_denied || orders_writes ||
      !leases.empty() || greeting != nullptr) {
    return false;
  }
  const auto& [outcome, token, lease_end, holder, locks, waiters, more, members,
               text, term, remaining, values, news, is_portable, shared,
               voter_clocks] = answer;
  return outcome == Outcome::kOk && !holder.has_value() && locks.empty() &&
         waiters.empty() && !more && members.empty() && text.empty() &&
         term == Term() && remaining == absl::ZeroDuration() &&
         values.empty() && news.events.empty() && !news.missed &&
         news.next == EventCursor() && voter_clocks.empty();
}

// The replies to acquires and releases differ only in two numbers, so they are
// copied from a pattern. REQUIRES: `id` is not zero, which would be left out.
void EncodePlainReply(uint64_t id, FencingToken token,
                      absl::FunctionRef<void(absl::string_view)> take) {
  struct Pattern {
    explicit Pattern(FencingToken token) {
      EncodeReply(
          {.id = 1, .answer = {.outcome = Outcome::kOk, .token = token}},
          nullptr, "", [this](absl::string_view encoded) {
            size = encoded.copy(bytes.data(), bytes.size());
          });
    }
    alignas(uint64_t) std::array<char, 96> bytes = {};
    size_t size = 0;
  };
  static const std::array kPatterns = {Pattern(FencingToken()),
                                       Pattern(FencingToken(1))};
  Pattern reply = kPatterns[token.IsNone() ? 0 : 1];
  auto* const body = static_cast<local::wire::Reply*>(
      local::wire::GetMutableMessage(reply.bytes.data())->mutable_body());
  body->mutate_id(id);
  body->mutate_token(token.number());
  take({reply.bytes.data(), reply.size});
}

}  // namespace

std::string EncodeLocal(const LocalRequest& request) {
  std::string encoded;
  EncodeLocal(request, request.id, [&encoded](absl::string_view bytes) {
    encoded.assign(bytes.data(), bytes.size());
  });
  return encoded;
}

CACHALOT_FLATTEN void EncodeLocal(
    const LocalRequest& request, uint64_t id,
    absl::FunctionRef<void(absl::string_view)> take) {
  Writer writer(kUsualMessageBytes);
  const AcquireRequest& lock = request.lock;
  const auto key = writer.Bytes(lock.key);
  const auto owner = writer.Text(lock.owner);
  const auto prefix = writer.Bytes(request.list.prefix);
  const auto after = writer.Bytes(request.list.after);
  const auto reason = writer.Text(request.reason);
  const auto member = writer.Text(request.member);
  const auto holding = TokensToWire(writer, lock.holding);
  const auto also = ListToWire(writer, lock.also);
  const auto value = writer.Bytes(request.value);
  const auto idempotency_key = writer.Text(request.idempotency_key);
  const auto leases = ListToWire(writer, request.leases);
  const auto first_caller = writer.Text(request.first_caller);
  const auto shared =
      request.shared == nullptr ? 0 : ToWire(writer, *request.shared);
  const local::wire::Demand demand = ToWire(lock.demand);
  const local::wire::Cursor from = ToWire(request.from);
  local::wire::RequestBuilder body(writer.builder());
  body.add_id(id);
  body.add_operation(OperationOf(request));
  body.add_key(key);
  body.add_owner(owner);
  body.add_ttl_ns(absl::ToInt64Nanoseconds(lock.ttl));
  body.add_wait_ns(absl::ToInt64Nanoseconds(lock.wait));
  body.add_token(request.token.number());
  body.add_release_on_disconnect(request.release_on_disconnect);
  body.add_is_local(request.is_local);
  body.add_prefix(prefix);
  body.add_after(after);
  body.add_limit(request.list.limit);
  body.add_list_order(static_cast<uint8_t>(request.list.order));
  body.add_withdrawn(request.withdrawn);
  body.add_keep_renewed(request.keep_renewed);
  body.add_releases_itself(lock.releases_itself);
  body.add_reason(reason);
  body.add_skip(request.skip);
  body.add_member(member);
  body.add_is_forced(request.is_forced);
  if (!lock.demand.IsPlain()) body.add_demand(&demand);
  body.add_after_token(request.list.after_token.number());
  body.add_holding(holding);
  body.add_also(also);
  body.add_delay_ns(absl::ToInt64Nanoseconds(lock.delay));
  body.add_value(value);
  body.add_stays(request.stays);
  body.add_with_events(request.with_events);
  body.add_is_prefix(request.is_prefix);
  if (request.from != EventCursor()) body.add_from(&from);
  body.add_secret(request.secret);
  body.add_is_portable(request.is_portable);
  body.add_idempotency_key(idempotency_key);
  body.add_is_lost(request.is_lost);
  body.add_write_number(request.write_number);
  body.add_leases(leases);
  body.add_is_greeting(request.is_greeting);
  body.add_has_lifeline(request.has_lifeline);
  body.add_first_caller(first_caller);
  body.add_shared(shared);
  take(Finish(writer, body.Finish()));
}

std::string EncodeLocal(const LocalReply& reply) {
  std::string encoded;
  EncodeLocal(reply, [&encoded](absl::string_view bytes) {
    encoded.assign(bytes.data(), bytes.size());
  });
  return encoded;
}

void EncodeLocal(const LocalReply& reply,
                 absl::FunctionRef<void(absl::string_view)> take) {
  EncodeReply(reply, reply.status.has_value() ? &*reply.status : nullptr,
              reply.backup, take);
}

void EncodeLocal(const AgentReply& reply,
                 absl::FunctionRef<void(absl::string_view)> take) {
  if (IsPlain(reply))
    return EncodePlainReply(reply.id, reply.answer.token, take);
  EncodeReply(reply, nullptr, "", take);
}

}  // namespace cachalot
