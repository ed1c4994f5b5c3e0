#include "tests/engine/wire/message_generator.h"

#include <algorithm>

#include "absl/time/time.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/limits.h"

namespace cachalot {

Envelope MessageGenerator::DrawEnvelope(size_t kind) {
  return {.cluster_name = DrawBool() ? DrawBits() : 0,
          .cluster = DrawCluster(),
          .from = DrawNode(),
          .to = DrawNode(),
          .from_address = DrawAddress(),
          .from_process = DrawBool() ? DrawBits() : 0,
          .to_process = DrawBool() ? DrawBits() : 0,
          .from_found = DrawPromised(),
          .from_promised = DrawPromised(),
          .to_promised = DrawPromised(),
          .profile = DrawProfile(),
          .needs = DrawBool() ? static_cast<uint32_t>(DrawBits()) : 0,
          .failing = std::vector<NodeId>(Below(3), DrawNode()),
          .token_clock = DrawTokenUpTo(limits::kTokenFloorMax),
          .disk_problems = std::vector<NodeId>(Below(3), DrawNode()),
          .wall_clock = DrawTokenUpTo(limits::kTokenFloorMax).number(),
          .message = DrawMessage(kind)};
}

Profile MessageGenerator::DrawProfile() {
  const auto flags = static_cast<uint8_t>(DrawBits());
  Profile profile = ToProfile(flags, DrawFeatures());
  profile.zone = DrawBytes(0, limits::kZoneBytesMax);
  profile.has_disk_problem = DrawBool();
  profile.may_vanish = DrawBool();
  profile.release = static_cast<uint32_t>(DrawBits());
  return profile;
}

Promised MessageGenerator::DrawPromised() {
  if (DrawBool()) return {};
  return {DrawTerm(), DrawIndex(), DrawBool()};
}

LockCommand MessageGenerator::DrawCommand(size_t kind) {
  const SessionId session = DrawSession();
  const Sequence sequence(DrawOrdinal());
  const Sequence first_outstanding(DrawOrdinal());
  switch (kind) {
    case 0:
      return OpenSession{.session = session,
                         .ttl = DrawTtl(),
                         .name = DrawBytes(0, limits::kNameBytesMax),
                         .token_floor = DrawTokenUpTo(limits::kTokenFloorMax)};
    case 1:
      return KeepAlive{.session = session,
                       .renewal = DrawOrdinal(),
                       .first_outstanding = first_outstanding};
    case 2:
      return CloseSession{.session = session};
    case 3:
      return Acquire{
          .session = session,
          .sequence = sequence,
          .first_outstanding = first_outstanding,
          .key = DrawKey(),
          .ttl = DrawTtl(),
          .waits = DrawBool(),
          .owner = DrawBytes(0, limits::kOwnerBytesMax),
          .demand = DrawDemand(),
          .holding =
              DrawList(limits::kHoldingMax, [this] { return DrawToken(); }),
          .also = DrawList(3,
                           [this] {
                             return KeyDemand{DrawKey(), DrawDemand()};
                           }),
          .delay_ms = static_cast<uint16_t>(DrawNumber()),
          .is_cached = DrawBool(),
          .is_fair = DrawBool(),
          .client = SharedBytes(DrawBytes(0, limits::kClientBytesMax)),
          .portable = DrawBool() ? Portable{DrawNumber(), DrawNumber(),
                                            DrawToken(), DrawNumber()}
                                 : Portable(),
          .promise = DrawPromise(),
          .keeps_place = DrawBool(),
 .is_resizable = DrawBool()};
    case 4:
      return Renew{.session = session,
                   .sequence = sequence,
                   .first_outstanding = first_outstanding,
                   .key = DrawKey(),
                   .token = DrawToken(),
                   .ttl = DrawTtl(),
                   .promise = DrawPromise(),
                   .shared = DrawSharedRenewal()};
    case 5:
      return Release{.session = session,
                     .sequence = sequence,
                     .first_outstanding = first_outstanding,
                     .key = DrawKey(),
                     .token = DrawToken(),
                     .heir = DrawBytes(0, limits::kNameBytesMax),
                     .is_lost = DrawBool(),
                     .holder = DrawNumber(),
                     .needs_custody = DrawBool(),
                     .attempt = DrawNumber()};
    case 6:
      return Withdraw{.session = session,
                      .sequence = sequence,
                      .first_outstanding = first_outstanding,
                      .key = DrawKey(),
                      .acquire = Sequence(DrawOrdinal()),
                      .former_session = DrawNumber()};
    case 7:
      return Expire{.sessions = DrawList(5,
                                         [this] {
                                           return Expire::OfSession{
                                               .session = DrawSession(),
                                               .renewal = DrawOrdinal()};
                                         }),
                    .locks = DrawList(5, [this] {
                      return Expire::OfLock{.key = DrawKey(),
                                            .token = DrawToken()};
                    })};
    case 9:
      return Revoke{.session = session,
                    .sequence = sequence,
                    .first_outstanding = first_outstanding,
                    .key = DrawKey(),
                    .token = DrawToken(),
                    .reason = DrawBytes(0, limits::kReasonBytesMax),
                    .ends_within = DrawPromise()};
    case 10:
      return WelcomeCluster{
          .number = DrawOrdinal(),
          .token_floor = DrawTokenUpTo(limits::kTokenFloorMax)};
    case 11:
      return EndCluster{.successor = DrawCluster(),
                        .number = DrawOrdinal(),
                        .address = DrawAddress()};
    case 12:
      return SetValue{session,    sequence,     first_outstanding,
                      DrawKey(),  DrawToken(),  DrawValue(),
                      DrawBool(), DrawNumber(), DrawBool(), DrawBool()};
    case 13:
      return RestoreValues{session,
                           DrawBits(),
                           static_cast<uint32_t>(DrawBits()),
                           static_cast<uint32_t>(DrawBits()),
                           {{DrawKey(), std::string(DrawValue().view())}},
                           DrawBool()};
    default:
      return BeginTerm{
          .grace = DrawDuration(absl::ZeroDuration(), limits::TtlMax()),
          .token_base = DrawTokenUpTo(limits::kTokenFloorMax),
          .quarantine = DrawDuration(absl::ZeroDuration(), limits::TtlMax()),
          .frees_per_entry =
              static_cast<uint32_t>(Between(1, limits::kFreesPerEntryMax)),
          .lock_bytes_max =
              static_cast<uint32_t>(Between(1, limits::kLockBytesMax))};
  }
}

std::vector<LockCommand> MessageGenerator::DrawCommands(size_t count_max) {
  return DrawList(count_max, [this] {
    return DrawCommand(static_cast<size_t>(Below(kCommandKinds)));
  });
}

Configuration MessageGenerator::DrawConfiguration() {
  return {
      .voters = DrawVoters(),
      .outgoing = DrawVoters(),
      .kicked = DrawList(4, [this] { return DrawNode(); }),
      .session_ttl_max = DrawDuration(absl::ZeroDuration(), limits::TtlMax()),
      .features = DrawFeatures(),
      .is_new = DrawBool(),
      .finalize_at = ClusterTime(DrawOrdinal())};
}

MemberFact MessageGenerator::DrawFact() {
  return {.id = DrawNode(),
          .address = DrawAddress(),
          .name = DrawBytes(0, limits::kNameBytesMax),
          .incarnation = DrawOrdinal(),
          .state = DrawEnum(MemberState::kLeft)};
}

Message MessageGenerator::DrawMessage(size_t kind) {
  const Term term = DrawTerm();
  const LogIndex index = DrawIndex();
  const Term other_term = DrawTermAt(index);
  switch (kind) {
    case 0:
      return Ping{
          .probe = DrawNumber(),
          .facts = DrawFacts(),
          .is_roll_call = DrawNumber() % 2 == 1,
          .leader_trip = DrawDuration(absl::ZeroDuration(), limits::ProbeMax()),
          .quorum_trip =
              DrawDuration(absl::ZeroDuration(), limits::ProbeMax())};
    case 1:
      return PingRequest{
          .probe = DrawNumber(),
          .target = DrawNode(),
          .target_address = DrawAddress(),
          .timeout = DrawDuration(absl::ZeroDuration(), absl::Minutes(1)),
          .facts = DrawFacts()};
    case 2:
      return Ack{.probe = DrawNumber(), .facts = DrawFacts()};
    case 3:
      return Nack{.probe = DrawNumber(), .facts = DrawFacts()};
    case 4:
      return Gossip{.facts = DrawFacts(), .are_absent = DrawNumber() % 2 == 1};
    case 5:
      return PushPull{.is_reply = DrawBool(),
                      .is_join = DrawBool(),
                      .token_base = DrawTokenUpTo(FencingToken::kMax),
                      .is_led = DrawBool(),
                      .founders = DrawNames(),
                      .is_first = DrawBool(),
                      .ended = DrawCluster(),
                      .is_lost = DrawBool(),
                      .sought = DrawCluster(),
                      .votes = DrawVotes(),
                      .session_ttl_max =
                          DrawDuration(absl::ZeroDuration(), limits::TtlMax()),
                      .founds_by_order = DrawBool(),
                      .knows_predecessor = DrawBool(),
                      .is_newcomer = DrawBool(),
                      .has_opened = DrawBool(),
                      .is_protected = DrawBool(),
                      .predecessors = DrawList(
                          Memory::kPastMax,
                          [this] {
                            return Predecessor{DrawCluster(), DrawNode()};
                          }),
                      .offered = {{DrawCluster(), term, index},
                                  DrawList(Memory::kPastMax,
                                           [this] { return DrawCluster(); }),
                                  DrawBool(),
                                  DrawBool(),
                                  DrawNumber(),
                                  DrawNumber(),
                                  DrawTokenUpTo(limits::kTokenFloorMax)},
                      .claim = {DrawBool(), DrawBool(), DrawCluster()},
                      .members = DrawFacts(),
                      .cluster_name = DrawBytes(0, limits::kNameBytesMax)};
    case 6:
      return VoteRequest{.term = term,
                         .last_index = index,
                         .last_term = other_term,
                         .is_pre_vote = DrawBool(),
                         .is_transfer = DrawBool()};
    case 7:
      return VoteReply{
          .term = term, .granted = DrawBool(), .is_pre_vote = DrawBool()};
    case 8:
      return Append{.term = term,
                    .previous_index = index,
                    .previous_term = other_term,
                    .commit = DrawIndex(),
                    .read_round = DrawNumber(),
                    .acknowledged = DrawIndex(),
                    .entries = DrawList(6, [this] { return DrawEntry(); })};
    case 9:
      return AppendReply{.term = term,
                         .accepted = DrawBool(),
                         .index = index,
                         .hint_term = other_term,
                         .rejected = DrawIndex(),
                         .read_round = DrawNumber()};
    case 10:
      return DrawChunk();
    case 11:
      return SnapshotReply{.term = term,
                           .index = index,
                           .received = DrawOffset(),
                           .read_round = DrawNumber()};
    case 12:
      return TimeoutNow{.term = term};
    case 13:
      return LeaveIntent{.asked_at = DrawNumber(),
                         .present = DrawNumber(),
                         .is_retracted = DrawBool(),
                         .may_be_retracted = DrawBool(),
                         .challenge = DrawNumber()};
    case 14:
      return LeaveReply{
          .term = term, .asked_at = DrawNumber(), .challenge = DrawNumber()};
    case 15:
      return Forward{.commands = DrawCommands(8),
                     .reads = DrawList(3, [this] { return DrawRead(); })};
    case 16:
      return Replies{.replies = DrawList(6, [this] { return DrawReply(); }),
                     .reads = DrawList(3, [this] { return DrawReadResult(); })};
    case 17:
      return Redirect{.term = term,
                      .leader = DrawNode(),
                      .address = DrawAddress(),
                      .busy = DrawBool(),
                      .was_kicked = DrawBool()};
    case 18:
      return BirthInvitation{
          .attempt = DrawNumber(),
          .cluster = DrawCluster(),
          .token_base = DrawTokenUpTo(limits::kTokenFloorMax),
          .quarantine = DrawDuration(absl::ZeroDuration(), limits::TtlMax()),
          .voters = DrawConfiguration().voters,
          .source = DrawNumber()};
    case 20:
      return ClusterMet{.cluster = DrawCluster(),
                        .address = DrawAddress(),
                        .is_protected = DrawBool(),
                        .is_chosen = DrawBool(),
                        .is_successor = DrawBool()};
    case 21:
      return MergeQuestion{
          .guest = DrawCluster(),
          .host = DrawCluster(),
          .number = DrawNumber(),
          .voters = static_cast<uint32_t>(Below(limits::kVotersMax)),
          .welcome = DrawOrdinal(),
          .token_floor = DrawTokenUpTo(limits::kTokenFloorMax),
          .use = {DrawBool(), static_cast<uint8_t>(DrawBits()),
                  static_cast<ClusterUse::Stake>(Below(5))}};
    case 22:
      return MergeAnswer{
          .guest = DrawCluster(),
          .host = DrawCluster(),
          .number = DrawNumber(),
          .voters = static_cast<uint32_t>(Below(limits::kVotersMax)),
          .welcome = DrawOrdinal(),
          .use = {DrawBool(), static_cast<uint8_t>(DrawBits()),
                  static_cast<ClusterUse::Stake>(Below(5))}};
    case 23:
      return ClusterEnded{.successor = DrawCluster(),
                          .address = DrawAddress(),
                          .last_token = DrawToken()};
    default:
      return BirthAcceptance{.cluster = DrawCluster()};
  }
}

uint64_t MessageGenerator::DrawNumber() {
  constexpr uint64_t kMax = uint64_t{1} << 62;
  switch (Below(4)) {
    case 0:
      return 0;
    case 1:
      return kMax;
    default:
      return Between(0, kMax);
  }
}

uint64_t MessageGenerator::DrawOrdinal() {
  constexpr uint64_t kMax = (uint64_t{1} << 48) - 1;
  switch (Below(4)) {
    case 0:
      return 0;
    case 1:
      return kMax;
    default:
      return Between(0, kMax);
  }
}

FencingToken MessageGenerator::DrawTokenUpTo(uint64_t max) {
  return FencingToken(Below(4) == 0 ? max : Between(0, max));
}

SessionId MessageGenerator::DrawSession() {
  return {.node = DrawNode(), .number = DrawNumber()};
}

FencingToken MessageGenerator::DrawToken() {
  return DrawTokenUpTo(FencingToken::kMax);
}

Address MessageGenerator::DrawAddress() {
  Address address;
  if (DrawBool()) return address;
  for (uint8_t& byte : address.ip) byte = static_cast<uint8_t>(DrawBits());
  address.port = static_cast<uint16_t>(DrawBits());
  return address;
}

absl::Duration MessageGenerator::DrawRemaining() {
  return DrawDuration(-limits::WaitMax(), limits::WaitMax());
}

absl::Duration MessageGenerator::DrawDuration(absl::Duration low,
                                              absl::Duration high) {
  switch (Below(4)) {
    case 0:
      return low;
    case 1:
      return high;
    default:
      return absl::Nanoseconds(
          absl::ToInt64Nanoseconds(low) +
          static_cast<int64_t>(Between(
              0, static_cast<uint64_t>(absl::ToInt64Nanoseconds(high - low)))));
  }
}

absl::Duration MessageGenerator::DrawTtl() {
  return DrawDuration(limits::TtlMin(), limits::TtlMax());
}

ClusterTime MessageGenerator::DrawTime() {
  return ClusterTime(DrawNumber() >> 1);
}

std::string MessageGenerator::DrawBytes(size_t size_min, size_t size_max) {
  // Mostly short, sometimes as long as can be.
  const size_t longest =
      Below(8) == 0 ? size_max
                    : std::max(size_min, std::min<size_t>(size_max, 20));
  std::string bytes(static_cast<size_t>(Between(size_min, longest)), '\0');
  for (char& byte : bytes) byte = static_cast<char>(DrawBits());
  return bytes;
}

std::string MessageGenerator::DrawKey() {
  return DrawBytes(1, limits::kKeyBytesMax);
}

std::vector<Voter> MessageGenerator::DrawVoters() {
  std::vector<Voter> voters = DrawList(limits::kVotersMax, [this] {
    return Voter{.id = DrawNode(), .address = DrawAddress()};
  });
  const auto by_id = [](const Voter& a, const Voter& b) { return a.id < b.id; };
  const auto same_id = [](const Voter& a, const Voter& b) {
    return a.id == b.id;
  };
  std::sort(voters.begin(), voters.end(), by_id);
  voters.erase(std::unique(voters.begin(), voters.end(), same_id),
               voters.end());
  return voters;
}

VotingRecord MessageGenerator::DrawVotes() {
  if (DrawBool()) return VotingRecord();
  const auto voters = [this] {
    std::vector<NodeId> ids;
    for (const Voter& voter : DrawVoters()) ids.push_back(voter.id);
    return ids;
  };
  return {.ids = DrawList(VotingRecord::kIdsMax, [this] { return DrawNode(); }),
          .last_term = Term(DrawNumber()),
          .configured_at = DrawIndex(),
          .voters = voters(),
          .outgoing = voters(),
          .founders = DrawBits()};
}

std::vector<std::string> MessageGenerator::DrawNames() {
  return DrawList(limits::kVotersMax,
                  [this] { return DrawBytes(0, limits::kNameBytesMax); });
}

std::vector<MemberFact> MessageGenerator::DrawFacts() {
  return DrawList(8, [this] { return DrawFact(); });
}

Entry MessageGenerator::DrawEntry() {
  return {.term = DrawTerm(),
          .time = DrawTime(),
          .kind = DrawEnum(EntryKind::kConfiguration),
          .payload = SharedBytes(DrawBytes(0, 4096))};
}

SnapshotChunk MessageGenerator::DrawChunk() {
  SnapshotChunk chunk = {.term = DrawTerm(),
                         .index = DrawIndex(),
                         .index_term = DrawTerm(),
                         .time = DrawTime(),
                         .configuration = DrawConfiguration(),
                         .bytes = DrawBytes(0, 4096),
                         .read_round = DrawNumber()};
  chunk.total = Between(chunk.bytes.size(), limits::kSnapshotBytesMax);
  chunk.offset = Between(0, chunk.total - chunk.bytes.size());
  return chunk;
}

Read MessageGenerator::DrawRead() {
  decltype(Read::what) what;
  switch (Below(7)) {
    case 0:
      what = ListLocksRequest{.prefix = DrawBytes(0, limits::kKeyBytesMax),
                              .after = DrawBytes(0, limits::kKeyBytesMax),
                              .after_token = DrawToken(),
                              .limit = static_cast<uint32_t>(DrawNumber())};
      break;
    case 1:
      what = ListMembersRequest();
      if (DrawBool()) what = FinalizeUpgradeRequest();
      break;
    case 2:
      what = TransferLeaderRequest{.to = DrawNode(), .from = DrawNode()};
      break;
    case 3:
      what = KickRequest{.member = DrawNode()};
      break;
    case 4:
      what = GetRequest{DrawKey(), DrawToken(), DrawBool()};
      break;
    case 5:
      what = WatchRequest{
          DrawBytes(0, limits::kKeyBytesMax), DrawBool(), DrawCursor(),
          DrawDuration(absl::ZeroDuration(), limits::WatchRoundMax())};
      break;
    default:
      what = ListWaitersRequest{.key = DrawKey(),
                                .skip = static_cast<uint32_t>(DrawNumber()),
                                .limit = static_cast<uint32_t>(DrawNumber())};
  }
  return {.number = DrawNumber(), .what = std::move(what)};
}

LockInfo MessageGenerator::DrawLockInfo() {
  const absl::Duration lease = DrawRemaining();
  const absl::Duration session = DrawRemaining();
  return {.key = DrawKey(),
          .token = DrawToken(),
          .holder = DrawSession(),
          .holder_name = DrawBytes(0, limits::kNameBytesMax),
          .owner = DrawBytes(0, limits::kOwnerBytesMax),
          .remaining = std::min(lease, session),
          .lease_remaining = lease,
          .session_remaining = session,
          .waiters = static_cast<uint32_t>(DrawNumber()),
          .revoke_reason = DrawBytes(0, limits::kReasonBytesMax),
          .demand = DrawDemand(),
          .is_cached = DrawBool(),
          .has_value = DrawBool(),
          .value_stays = DrawBool(),
          .delay_remaining = DrawRemaining(),
          .waits_for = DrawBytes(0, limits::kKeyBytesMax),
          .client = DrawBytes(0, limits::kClientBytesMax),
          .held_for = DrawRemaining(),
          .portable_ttl = DrawPromise()};
}

absl::Duration MessageGenerator::DrawPromise() {
  return DrawBool() ? DrawTtl() : absl::ZeroDuration();
}

WaiterInfo MessageGenerator::DrawWaiterInfo() {
  return {.session = DrawSession(),
          .name = DrawBytes(0, limits::kNameBytesMax),
          .owner = DrawBytes(0, limits::kOwnerBytesMax),
          .demand = DrawDemand(),
          .waits_for = DrawBytes(0, limits::kKeyBytesMax),
          .client = DrawBytes(0, limits::kClientBytesMax),
          .waited = DrawRemaining()};
}

SharedBytes MessageGenerator::DrawValue() {
  return SharedBytes(DrawBytes(0, limits::kValueBytesMax));
}

EventCursor MessageGenerator::DrawCursor() {
  return {DrawCluster(), {DrawIndex(), static_cast<uint32_t>(DrawNumber())}};
}

LockEvent MessageGenerator::DrawEvent() {
  return {DrawEnum(LockEvent::Kind::kSessionEnded),
          DrawKey(),
          DrawToken(),
          DrawBytes(0, limits::kNameBytesMax),
          DrawBytes(0, limits::kOwnerBytesMax),
          DrawDemand(),
          DrawBytes(0, limits::kValueBytesMax),
          DrawRemaining()};
}

Demand MessageGenerator::DrawDemand() {
  if (DrawBool()) return {.mode = DrawEnum(LockMode::kNull)};
  const auto permits = static_cast<uint16_t>(1 + DrawNumber() % kPermitsMax);
  return {.permits = permits,
          .takes = static_cast<uint16_t>(1 + DrawNumber() % permits)};
}

MemberInfo MessageGenerator::DrawMemberInfo() {
  return {.id = DrawNode(),
          .name = DrawBytes(0, limits::kNameBytesMax),
          .address = DrawAddress(),
          .state = DrawEnum(MemberState::kLeft),
          .role = DrawEnum(MemberRole::kLeader),
          .zone = DrawBytes(0, limits::kZoneBytesMax),
          .release = DrawBytes(0, limits::kNameBytesMax)};
}

ReadResult MessageGenerator::DrawReadResult() {
  std::optional<LockInfo> holder;
  if (DrawBool()) holder = DrawLockInfo();
  return {.number = DrawNumber(),
          .locks = DrawList(4, [this] { return DrawLockInfo(); }),
          .more = DrawBool(),
          .members = DrawList(4, [this] { return DrawMemberInfo(); }),
          .waiters = DrawList(4, [this] { return DrawWaiterInfo(); }),
          .holder = std::move(holder),
          .outcome = DrawEnum(Outcome::kRefused),
          .text = DrawBytes(0, limits::kReasonBytesMax),
          .term = Term(DrawNumber()),
          .remaining = DrawRemaining(),
          .value = DrawBytes(0, limits::kValueBytesMax),
          .news = {DrawList(2, [this] { return DrawEvent(); }), DrawBool(),
                   DrawCursor()},
          .voter_clocks = DrawList(3, [this] { return static_cast<int64_t>(DrawBits()); })};
}

Boxed<SharedRenewal> MessageGenerator::DrawSharedRenewal() {
  Boxed<SharedRenewal> shared;
  if (!DrawBool()) return shared;
  const auto token = [this] { return DrawToken(); };
  shared.Make() = {.number = DrawOrdinal() & SharedRenewal::kNumberMax,
                   .attach = DrawList(3, token),
                   .detach = DrawList(3, token),
                   .is_partial = DrawBool()};
  return shared;
}

Boxed<SharedReport> MessageGenerator::DrawSharedReport() {
  Boxed<SharedReport> report;
  if (!DrawBool()) return report;
  const auto missing = [this] {
    return SharedReport::Missing{DrawToken(),
                                 DrawBytes(0, limits::kReasonBytesMax)};
  };
  report.Make() = {.is_renewed = DrawBool(),
                   .missing = DrawList(2, missing),
                   .size = static_cast<uint32_t>(DrawNumber())};
  return report;
}

Reply MessageGenerator::DrawReply() {
  return {.kind = DrawEnum(Reply::Kind::kWanted),
          .session = DrawSession(),
          .sequence = Sequence(DrawOrdinal()),
          .renewal = DrawOrdinal(),
          .outcome = DrawEnum(Outcome::kRefused),
          .token = DrawToken(),
          .index = DrawIndex(),
          .key = DrawBytes(0, limits::kKeyBytesMax),
          .lease_remaining = DrawRemaining(),
          .session_remaining = DrawRemaining(),
          .holder = DrawSession(),
          .holder_name = DrawBytes(0, limits::kNameBytesMax),
          .owner = DrawBytes(0, limits::kOwnerBytesMax),
          .limit = DrawEnum(Limit::kValueBytes),
          .text = DrawBytes(0, limits::kReasonBytesMax),
          .demand = DrawDemand(),
          .is_cached = DrawBool(),
          .part = static_cast<uint8_t>(DrawNumber()),
          .values = DrawList(2, [this] { return DrawValue(); }),
          .features = DrawFeatures(),
          .shared = DrawSharedReport()};
}

}  // namespace cachalot
