#include "io/local/protocol.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/flatten.h"
#include "engine/storage/bytes.h"
#include "engine/types/address.h"
#include "engine/types/limits.h"
#include "engine/wire/reader.h"
#include "flatbuffers/flatbuffers.h"
#include "io/local/local_generated.h"
#include "io/telemetry/order_text.h"
#include "io/telemetry/survival_text.h"

namespace cachalot {
namespace {

using codec::Reader;

// For a Reader: the fields of a local message may share their parts.
constexpr size_t kAnyReadBytes = SIZE_MAX;
constexpr size_t kTextBytesMax = kLocalTextBytesMax;
constexpr int kTableDepthMax = 8;
constexpr size_t kProblemsMax = 1024;  // seeds and peers
// What the requests' limits allow, and what is so far beyond them that it is
// said to be so: a key that is a little too long is the engine's to refuse,
// with a better text.
constexpr size_t kKeyBytesMax = 64 * limits::kKeyBytesMax;
constexpr size_t kOwnerBytesMax = 64 * limits::kOwnerBytesMax;
constexpr size_t kHoldingReadMax = 64 * limits::kHoldingMax;
constexpr size_t kKeysReadMax = 4 * limits::kKeysPerClaimMax;
constexpr size_t kValueReadBytesMax = 64 * limits::kValueBytesMax;

// What no message between members can say. Empty: nothing.
[[gnu::noinline]] std::string WhyRefused(const LocalRequest& request) {
  const Demand& demand = request.lock.demand;
  if (!demand.IsValid()) {
    return demand.permits == 0 && demand.takes == 0
               ? "unknown lock mode"
               : absl::StrCat("takes ", demand.takes, " of ", demand.permits,
                              " permits: `takes` must be from 1 to `permits`");
  }
  if (request.keep_renewed && !request.release_on_disconnect) {
    return "a lock that the agent renews must be released when its client "
           "disconnects: also set release_on_disconnect";
  }
  if (request.lock.holding.size() > limits::kHoldingMax) {
    return absl::StrCat("the request lists ", request.lock.holding.size(),
                        " locks that the caller holds, but at most ",
                        limits::kHoldingMax, " are allowed");
  }
  if (request.list.prefix.size() > limits::kKeyBytesMax) {
    return absl::StrCat("the prefix has ", request.list.prefix.size(),
                        " bytes, but a key has ", limits::kKeyBytesMax,
                        " at most");
  }
  return {};
}

absl::Status StatusAfter(const Reader& reader) {
  if (reader.ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("local message: ", reader.broken_field()));
}

template <typename Enum>
Enum ToEnum(Reader& reader, uint8_t value, Enum last, const char* field) {
  return reader.Enum<Enum>(value, static_cast<uint8_t>(last), field);
}

template <typename Id>
Id ToId(const local::wire::WideId* id) {
  return id == nullptr ? Id() : Id{.high = id->high(), .low = id->low()};
}

FencingToken ToToken(Reader& reader, uint64_t number) {
  if (!reader.Require(number <= FencingToken::kMax, "token")) return {};
  return FencingToken(number);
}

Address ToAddress(const local::wire::Address* address) {
  Address result;
  if (address == nullptr) return result;
  const uint64_t halves[2] = {address->ip_high(), address->ip_low()};
  for (size_t i = 0; i < result.ip.size(); ++i) {
    result.ip[i] = static_cast<uint8_t>(halves[i / 8] >> (8 * (7 - i % 8)));
  }
  result.port = address->port();
  return result;
}

// Perhaps not a valid one.
Demand ToDemand(const local::wire::Demand* demand) {
  if (demand == nullptr) return {};
  return {.mode = static_cast<LockMode>(demand->mode()),
          .permits = demand->permits(),
          .takes = demand->takes()};
}

Demand ToDemand(Reader& reader, const local::wire::Demand* demand) {
  const Demand read = ToDemand(demand);
  reader.Require(read.IsValid(), "demand");
  return read;
}

LockInfo ToLock(Reader& reader, const local::wire::Lock& lock) {
  const absl::Duration lease = absl::Nanoseconds(lock.lease_remaining_ns());
  const absl::Duration session = absl::Nanoseconds(lock.session_remaining_ns());
  return {.key = reader.Bytes(lock.key(), kKeyBytesMax, "key"),
          .token = ToToken(reader, lock.token()),
          .holder = {.node = ToId<NodeId>(lock.session_node()),
                     .number = lock.session_number()},
          .holder_name = reader.Text(lock.holder_name(), kTextBytesMax, "name"),
          .owner = reader.Text(lock.owner(), kOwnerBytesMax, "owner"),
          .remaining = std::min(lease, session),
          .lease_remaining = lease,
          .session_remaining = session,
          .waiters = lock.waiters(),
          .revoke_reason =
              reader.Text(lock.revoke_reason(), kTextBytesMax, "reason"),
          .demand = ToDemand(reader, lock.demand()),
          .is_cached = lock.is_cached(),
          .has_value = lock.has_value(),
          .value_stays = lock.value_stays(),
          .delay_remaining = absl::Nanoseconds(lock.delay_remaining_ns()),
          .waits_for = reader.Bytes(lock.waits_for(), kKeyBytesMax, "key"),
          .client = reader.Text(lock.client(), kTextBytesMax, "client"),
          .held_for = absl::Nanoseconds(lock.held_for_ns()),
          .portable_ttl = absl::Nanoseconds(lock.portable_ttl_ns())};
}

WaiterInfo ToWaiter(Reader& reader, const local::wire::Waiter& waiter) {
  return {.session = {.node = ToId<NodeId>(waiter.session_node()),
                      .number = waiter.session_number()},
          .name = reader.Text(waiter.name(), kTextBytesMax, "name"),
          .owner = reader.Text(waiter.owner(), kOwnerBytesMax, "owner"),
          .demand = ToDemand(reader, waiter.demand()),
          .waits_for = reader.Bytes(waiter.waits_for(), kKeyBytesMax, "key"),
          .client = reader.Text(waiter.client(), kTextBytesMax, "client"),
          .waited = absl::Nanoseconds(waiter.waited_ns())};
}

LockEvent ToEvent(Reader& reader, const local::wire::Event& event) {
  return {.kind = ToEnum(reader, event.kind(), LockEvent::Kind::kSessionEnded,
                         "event"),
          .key = reader.Bytes(event.key(), kKeyBytesMax, "key"),
          .token = ToToken(reader, event.token()),
          .member = reader.Text(event.member(), kTextBytesMax, "name"),
          .owner = reader.Text(event.owner(), kOwnerBytesMax, "owner"),
          .demand = ToDemand(reader, event.demand()),
          .text = reader.Bytes(event.text(), limits::kValueBytesMax, "text"),
          .age = absl::Nanoseconds(event.age_ns())};
}

EventCursor ToCursor(const local::wire::Cursor* cursor) {
  if (cursor == nullptr) return {};
  return {ToId<ClusterId>(&cursor->cluster()),
          {LogIndex(cursor->index()), cursor->count()}};
}

LocalOperation ToOperation(Reader& reader, local::wire::Operation operation) {
  using Wire = local::wire::Operation;
  if (operation == Wire::AcquireWithTerms) return LocalOperation::kAcquire;
  if (operation == Wire::HandOver) return LocalOperation::kRelease;
  return ToEnum(reader, static_cast<uint8_t>(operation), LocalOperation::kInit,
                "operation");
}

LeaseRequest ToLeaseRequest(Reader& reader,
                            const local::wire::LeaseRequest& lease) {
  return {.key = reader.Bytes(lease.key(), kKeyBytesMax, "key"),
          .token = ToToken(reader, lease.token()),
          .ttl = absl::Nanoseconds(lease.ttl_ns())};
}

LeaseReport ReadLeaseReport(Reader& reader,
                            const local::wire::LeaseReport& lease) {
  return {
      .key = reader.Bytes(lease.key(), kKeyBytesMax, "key"),
      .token = ToToken(reader, lease.token()),
      .outcome = ToEnum(reader, lease.outcome(), Outcome::kDeadlock, "outcome"),
      .text = reader.Text(lease.text(), kTextBytesMax, "text"),
      .belief = absl::Nanoseconds(lease.belief_ns()),
      .loss = ToEnum(reader, lease.loss(), LossReason::kKicked, "loss"),
      .loss_text = reader.Text(lease.loss_text(), kTextBytesMax, "reason")};
}

Greeting ToGreeting(Reader& reader, const local::wire::Greeting& greeting) {
  return {
      .version = greeting.version(),
      .member = ToId<NodeId>(greeting.member()),
      .member_name = reader.Text(greeting.member_name(), kTextBytesMax, "name"),
      .cluster = ToId<ClusterId>(greeting.cluster()),
      .cluster_name =
          reader.Text(greeting.cluster_name(), kTextBytesMax, "cluster_name"),
      .has_leader = greeting.has_leader(),
      .has_session = greeting.has_session(),
      .caller = reader.Text(greeting.caller(), kTextBytesMax, "caller"),
      .outage = reader.Text(greeting.outage(), kTextBytesMax, "outage"),
      .scopes = reader.Texts(greeting.scopes(), kScopesMax, kScopeBytesMax,
                             "scopes")};
}

SharedRenewal ToSharedRenewal(Reader& reader,
                              const local::wire::SharedRenewal& shared) {
  const auto to_token = [&](const local::wire::Token& token) {
    return ToToken(reader, token.number());
  };
  return {.number = shared.number(),
          .attach = reader.Structs(shared.attach(), SharedRenewal::kAttachMax,
                                   "attach", to_token),
          .detach = reader.Structs(shared.detach(), SharedRenewal::kDetachMax,
                                   "detach", to_token),
          .is_partial = shared.is_partial()};
}

MemberInfo ToMember(Reader& reader, const local::wire::Member& member) {
  return {.id = ToId<NodeId>(member.id()),
          .name = reader.Text(member.name(), kTextBytesMax, "name"),
          .address = ToAddress(member.address()),
          .state = ToEnum(reader, member.state(), MemberState::kLeft, "state"),
          .role = ToEnum(reader, member.role(), MemberRole::kLeader, "role"),
          .zone = reader.Text(member.zone(), kTextBytesMax, "zone"),
          .release = reader.Text(member.release(), kTextBytesMax, "release")};
}

UpgradeStatus ToUpgrade(Reader& reader, const local::wire::Upgrade* upgrade) {
  if (upgrade == nullptr) return {};
  return {.state = ToEnum(reader, upgrade->state(), UpgradeStatus::State::kHeld,
                          "upgrade"),
          .is_held = upgrade->is_held(),
          .pending = reader.Texts(upgrade->pending(), kProblemsMax,
                                  kTextBytesMax, "pending"),
          .finalizes_in = absl::Nanoseconds(upgrade->finalizes_in_ns()),
          .older = reader.Texts(upgrade->older(), limits::kMembersMax,
                                kTextBytesMax, "older"),
          .members = reader.Tables(upgrade->members(), limits::kMembersMax,
                                   "members", ToMember)};
}

Survival ToSurvival(Reader& reader, const local::wire::Survival* survival) {
  if (survival == nullptr) return {};
  return {
      .voters = reader.Tables(
          survival->voters(), 2 * limits::kVotersMax, "voters",
          [](Reader& reader,
             const local::wire::Voter& voter) -> Survival::Voter {
            return {.id = ToId<NodeId>(voter.id()),
                    .name = reader.Text(voter.name(), kTextBytesMax, "name"),
                    .address = ToAddress(voter.address()),
                    .is_alive = voter.is_alive(),
                    .lacks_log = voter.lacks_log(),
                    .zone = reader.Text(voter.zone(), kTextBytesMax, "zone"),
                    .has_disk_problem = voter.has_disk_problem()};
          }),
      .has_majority = survival->has_majority(),
      .deaths = survival->deaths(),
      .zones = reader.Tables(
          survival->zones(), Survival::kZonesMax, "zones",
          [](Reader& reader, const local::wire::Zone& zone) -> Survival::Zone {
            return {.name = reader.Text(zone.name(), kTextBytesMax, "zone"),
                    .voters = zone.voters(),
                    .is_loss_tolerated = zone.is_loss_tolerated()};
          })};
}

Outage ToOutage(Reader& reader, const local::wire::Outage* outage) {
  if (outage == nullptr) return {};
  return {
      .kind =
          ToEnum(reader, outage->kind(), Outage::Kind::kMajorityLost, "outage"),
      .leaderless = absl::Nanoseconds(outage->leaderless_ns()),
      .hears_nobody = outage->hears_nobody(),
      .voters = outage->voters(),
      .missing = reader.Tables(
          outage->missing(), 2 * limits::kVotersMax, "missing",
          [](Reader& reader,
             const local::wire::MissingVoter& voter) -> MissingVoter {
            return {.id = ToId<NodeId>(voter.id()),
                    .name = reader.Text(voter.name(), kTextBytesMax, "name"),
                    .address = ToAddress(voter.address()),
                    .silent = absl::Nanoseconds(voter.silent_ns())};
          })};
}

MemoryStatus ToMemory(Reader& reader, const local::wire::Status& status) {
  return {
      .state_dir = reader.Text(status.state_dir(), kTextBytesMax, "state_dir"),
      .cluster = ToId<ClusterId>(status.remembered()),
      .has_left = status.has_left(),
      .awaited_voters = status.awaited_voters()};
}

// An agent of another version may have more of them, or fewer.
Measures ToMeasures(const flatbuffers::Vector<int64_t>* numbers) {
  Measures measures;
  if (numbers == nullptr) return measures;
  ByteReader bytes({reinterpret_cast<const char*>(numbers->Data()),
                    numbers->size() * sizeof(int64_t)});
  measures.VisitNumbers([&bytes](int64_t& number) {
    number = static_cast<int64_t>(bytes.Number(sizeof(number)));
  });
  return measures;
}

AgentStatus ToStatus(Reader& reader, const local::wire::Status& status) {
  return {
      .id = ToId<NodeId>(status.id()),
      .name = reader.Text(status.name(), kTextBytesMax, "name"),
      .address = ToAddress(status.address()),
      .cluster = ToId<ClusterId>(status.cluster()),
      .cluster_name =
          reader.Text(status.cluster_name(), kTextBytesMax, "cluster_name"),
      .token_base = ToToken(reader, status.token_base()),
      .standing = {.joined = status.joined(),
                   .has_leader = status.has_leader(),
                   .has_session = status.has_session(),
                   .was_kicked = status.was_kicked()},
      .is_leaving = status.is_leaving(),
      .role = ToEnum(reader, status.role(), MemberRole::kLeader, "role"),
      .term = Term(status.term()),
      .leader = ToId<NodeId>(status.leader()),
      .commit = LogIndex(status.commit()),
      .applied = LogIndex(status.applied()),
      .members_alive = status.members_alive(),
      .memory = ToMemory(reader, status),
      .seeds = reader.Structs(status.seeds(), limits::kSeedsMax, "seeds",
                              [](const local::wire::Address& address) {
                                return ToAddress(&address);
                              }),
      .quarantine = absl::Nanoseconds(status.quarantine_ns()),
      .session_ttl_max = absl::Nanoseconds(status.session_ttl_max_ns()),
      .survival = ToSurvival(reader, status.survival()),
      .outage = ToOutage(reader, status.outage()),
      .locks = status.locks(),
      .elections_won = status.elections_won(),
      .snapshots_sent = status.snapshots_sent(),
      .snapshots_installed = status.snapshots_installed(),
      .undecodable = status.undecodable(),
      .other_version = status.other_version(),
      .other_cluster = status.other_cluster(),
      .other_name = status.other_name(),
      .misaddressed = status.misaddressed(),
      .impersonations = status.impersonations(),
      .unasked = status.unasked(),
      .streams_malformed = status.streams_malformed(),
      .without_key = status.without_key(),
      .strangers_refused = status.strangers_refused(),
      .members_refused = status.members_refused(),
      .streams_closed = status.streams_closed(),
      .streams_refused = status.streams_refused(),
      .links_stuck = status.links_stuck(),
      .frames_received = status.frames_received(),
      .datagrams_received = status.datagrams_received(),
      .longest_turn = absl::Nanoseconds(status.longest_turn_ns()),
      .busiest_turn = absl::Nanoseconds(status.busiest_turn_ns()),
      .saves = {.saves = status.saves(),
                .total = absl::Nanoseconds(status.saving_ns()),
                .longest = absl::Nanoseconds(status.longest_save_ns())},
      .local_malformed = status.local_malformed(),
      .problems = reader.Tables(
          status.problems(), kProblemsMax, "problems",
          [](Reader& reader, const flatbuffers::String& problem) {
            return reader.Text(&problem, kTextBytesMax, "problem");
          }),
      .token_bound = ToToken(reader, status.token_bound()),
      .token_lead = absl::Nanoseconds(status.token_lead_ns()),
      .zone = reader.Text(status.zone(), kTextBytesMax, "zone"),
      .stalled = absl::Nanoseconds(status.stalled_ns()),
      .election_timeout = absl::Nanoseconds(status.election_timeout_ns()),
      .round_trip = absl::Nanoseconds(status.round_trip_ns()),
      .release = reader.Text(status.release(), kTextBytesMax, "release"),
      .upgrade = ToUpgrade(reader, status.upgrade()),
      .orphaned_values = reader.Texts(status.orphaned_values(), kProblemsMax,
                                      kTextBytesMax, "orphaned_values"),
      .other_clusters = status.other_clusters(),
      .duplicates = status.duplicates(),
      .awaited_order = {reader.Text(status.awaited_order(), kTextBytesMax,
                                    "awaited_order"),
                        reader.Text(status.awaited_command(), kTextBytesMax,
                                    "awaited_command"),
                        reader.Text(status.awaited_text(), kTextBytesMax,
                                    "awaited_text")},
      .awaits_values = status.awaits_values()};
}

// Null if `bytes` are no message of ours.
[[gnu::noinline]] CACHALOT_FLATTEN const local::wire::Message* Verify(
    absl::string_view bytes) {
  flatbuffers::Verifier verifier(reinterpret_cast<const uint8_t*>(bytes.data()),
                                 bytes.size(), kTableDepthMax);
  if (!local::wire::VerifyMessageBuffer(verifier)) return nullptr;
  return local::wire::GetMessage(bytes.data());
}

CACHALOT_FLATTEN absl::Status Decode(absl::string_view bytes,
                                     LocalRequest& request) {
  const local::wire::Message* message = Verify(bytes);
  const local::wire::Request* body =
      message == nullptr ? nullptr : message->body_as_Request();
  if (body == nullptr) return absl::InvalidArgumentError("not a request");
  Reader reader(kAnyReadBytes);
  request.id = body->id();
  request.operation = ToOperation(reader, body->operation());
  // Most requests lack most of these.
  const auto read_text = [&reader](const auto* text, size_t size_max,
                                   const char* field, std::string& into) {
    if (text != nullptr)
      absl::StrAppend(&into, reader.View(text, size_max, field));
  };
  read_text(body->key(), kKeyBytesMax, "key", request.lock.key);
  read_text(body->owner(), kOwnerBytesMax, "owner", request.lock.owner);
  request.token = ToToken(reader, body->token());
  read_text(body->reason(), kTextBytesMax, "reason", request.reason);
  read_text(body->prefix(), kKeyBytesMax, "prefix", request.list.prefix);
  read_text(body->after(), kKeyBytesMax, "after", request.list.after);
  request.lock.ttl = absl::Nanoseconds(body->ttl_ns());
  request.lock.wait = absl::Nanoseconds(std::clamp<int64_t>(
      body->wait_ns(), 0, absl::ToInt64Nanoseconds(limits::WaitMax())));
  request.release_on_disconnect = body->release_on_disconnect();
  request.keep_renewed = body->keep_renewed();
  request.lock.releases_itself = body->releases_itself();
  request.withdrawn = body->withdrawn();
  request.list.limit = body->limit();
  request.list.order = ToListOrder(body->list_order());
  request.skip = body->skip();
  request.is_local = body->is_local();
  read_text(body->member(), kKeyBytesMax, "member", request.member);
  request.is_forced = body->is_forced();
  request.lock.demand = ToDemand(body->demand());
  request.list.after_token = ToToken(reader, body->after_token());
  request.lock.holding =
      reader.Structs(body->holding(), kHoldingReadMax, "holding",
                     [&](const local::wire::Token& token) {
                       return ToToken(reader, token.number());
                     });
  request.lock.also = reader.Tables(
      body->also(), kKeysReadMax, "also",
      [](Reader& reader, const local::wire::KeyDemand& wanted) {
        return KeyDemand{reader.Bytes(wanted.key(), kKeyBytesMax, "key"),
                         ToDemand(wanted.demand())};
      });
  request.lock.delay = absl::Nanoseconds(body->delay_ns());
  read_text(body->value(), kValueReadBytesMax, "value", request.value);
  request.stays = body->stays();
  request.with_events = body->with_events();
  request.is_prefix = body->is_prefix();
  request.secret = body->secret();
  request.is_portable = body->is_portable();
  read_text(body->idempotency_key(), kIdempotencyKeyBytesMax, "idempotency key",
            request.idempotency_key);
  request.is_lost = body->is_lost();
  request.write_number = body->write_number();
  request.leases = reader.Tables(body->leases(), kLeasesPerRequestMax, "leases",
                                 ToLeaseRequest);
  if (body->shared() != nullptr)
    request.shared.Make() = ToSharedRenewal(reader, *body->shared());
  request.is_greeting = body->is_greeting();
  request.has_lifeline = body->has_lifeline();
  read_text(body->first_caller(), kTextBytesMax, "first caller",
            request.first_caller);
  request.from = ToCursor(body->from());
  if (std::string why = WhyRefused(request); !why.empty()) {
    request.refusal = std::move(why);
  }
  return StatusAfter(reader);
}

absl::Status Decode(absl::string_view bytes, LocalReply& reply) {
  const local::wire::Message* message = Verify(bytes);
  const local::wire::Reply* body =
      message == nullptr ? nullptr : message->body_as_Reply();
  if (body == nullptr) return absl::InvalidArgumentError("not a reply");
  Reader reader(kAnyReadBytes);
  reply.id = body->id();
  Answer& answer = reply.answer;
  answer.outcome =
      ToEnum(reader, body->outcome(), Outcome::kDeadlock, "outcome");
  if (body->text() != nullptr)
    answer.text = reader.Text(body->text(), kTextBytesMax, "text");
  answer.token = ToToken(reader, body->token());
  if (body->holder() != nullptr)
    answer.holder = ToLock(reader, *body->holder());
  answer.locks =
      reader.Tables(body->locks(), limits::kListLocksMax, "locks", ToLock);
  answer.more = body->more();
  answer.members =
      reader.Tables(body->members(), limits::kMembersMax, "members", ToMember);
  answer.waiters = reader.Tables(body->waiters(), limits::kListWaitersMax,
                                 "waiters", ToWaiter);
  if (body->status() != nullptr) {
    reply.status = ToStatus(reader, *body->status());
    reply.status->measures = ToMeasures(body->status()->measures());
    reply.status->limits = reader.Tables(
        body->status()->limits(), kProblemsMax, "limits",
        [](Reader& reader, const local::wire::LimitUse& use) {
          return LimitUse{reader.Text(use.name(), kTextBytesMax, "name"),
                          use.used(), use.max()};
        });
  }
  answer.values = reader.Tables(
      body->values(), limits::kKeysPerClaimMax, "values",
      [](Reader& reader, const flatbuffers::String& value) {
        return reader.Text(&value, limits::kValueBytesMax, "value");
      });
  answer.news.events =
      reader.Tables(body->events(), limits::kListEventsMax, "events", ToEvent);
  answer.news.missed = body->missed();
  answer.news.next = ToCursor(body->next());
  answer.voter_clocks = reader.Structs(
      body->voter_clocks(), 2 * limits::kVotersMax, "voter_clocks",
      [](const local::wire::WallClock& clock) { return clock.nanoseconds(); });
  reply.belief = absl::Nanoseconds(body->belief_ns());
  reply.loss = ToEnum(reader, body->loss(), LossReason::kKicked, "loss");
  reply.is_portable = body->is_portable();
  if (body->backup() != nullptr) {
    reply.backup = reader.Text(body->backup(), kLocalFrameBytesMax, "backup");
  }
  if (body->loss_text() != nullptr)
    reply.loss_text = reader.Text(body->loss_text(), kTextBytesMax, "reason");
  reply.is_denied = body->is_denied();
  reply.orders_writes = body->orders_writes();
  reply.leases = reader.Tables(body->leases(), kReportsPerReplyMax, "leases",
                               ReadLeaseReport);
  if (body->greeting() != nullptr) {
    reply.greeting.Make() = ToGreeting(reader, *body->greeting());
  }
  answer.term = Term(body->term());
  answer.remaining = absl::Nanoseconds(body->remaining_ns());
  return StatusAfter(reader);
}

// Decodes it in its place, and returns it without a move.
template <typename Message>
absl::StatusOr<Message> DecodeAs(absl::string_view bytes) {
  absl::StatusOr<Message> message(absl::in_place);
  if (absl::Status status = Decode(bytes, *message); !status.ok()) {
    message = std::move(status);
  }
  return message;
}

}  // namespace

Greeting GreetingOf(const AgentStatus& status) {
  std::string outage;
  if (status.outage.kind == Outage::Kind::kMajorityLost) {
    outage = DescribeOutage(status.outage);
  } else if (IsBlockedByOrder(status)) {
    outage = status.awaited_order.text;
  }
  return {.member = status.id,
          .member_name = status.name,
          .cluster = status.standing.joined ? status.cluster : ClusterId(),
          .cluster_name = status.cluster_name,
          .has_leader = status.standing.has_leader,
          .has_session = status.standing.has_session && !status.is_leaving,
          .outage = std::move(outage)};
}

absl::StatusOr<LocalRequest> DecodeLocalRequest(absl::string_view bytes) {
  return DecodeAs<LocalRequest>(bytes);
}

absl::StatusOr<LocalReply> DecodeLocalReply(absl::string_view bytes) {
  return DecodeAs<LocalReply>(bytes);
}

}  // namespace cachalot
