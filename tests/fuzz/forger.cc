#include "tests/fuzz/forger.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>
#include <variant>

#include "engine/base/shared_bytes.h"
#include "engine/consensus/consensus.h"
#include "engine/locks/lock_table.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

namespace cachalot {
namespace {

// Higher than any real term or index, but the codec accepts it.
constexpr uint64_t kFar = (uint64_t{1} << 46) + 1;

}  // namespace

// --- Envelopes ---------------------------------------------------------------

Envelope Forger::DrawEnvelope() {
  const uint8_t oddity = tape_.Byte();
  Envelope envelope = {.cluster = node_.identity().cluster,
                       .from = DrawPeer(),
                       .to = node_.id()};
  envelope.from_address = PeerAddress(envelope.from.low);
  switch (oddity % 64) {
    case 1:
      envelope.cluster = OtherCluster();
      break;
    case 2:
      envelope.cluster = ClusterId();
      break;
    case 3:
      envelope.from = DrawNode();
      break;
    case 4:
      envelope.to = DrawNode();
      break;
    case 5:
      envelope.from_address = DrawAddress();
      break;
    case 6:
      envelope.from_process = tape_.Byte();
      envelope.to_process = uint64_t{tape_.Byte()} << 16;
      break;
    default:
      break;
  }
  // A node without a cluster gets messages from members of one.
  if (envelope.cluster.IsNone() && tape_.Flip()) {
    envelope.cluster = OtherCluster();
  }
  envelope.message = DrawMessage(tape_.Below(std::variant_size_v<Message>));
  return envelope;
}

// Mostly those of the node (tests/fuzz/seam.cc).
std::vector<std::string> Forger::DrawNames() {
  switch (tape_.Below(4)) {
    case 0:
      return {};
    case 1:
      return {"peer1"};
    default:
      return {"peer1", "peer2", "self"};
  }
}

Append Forger::DrawFirstAppend() {
  Configuration configuration;
  configuration.voters = {
      {.id = PeerId(1), .address = PeerAddress(1)},
      {.id = PeerId(2), .address = PeerAddress(2)},
      {.id = node_.id(), .address = node_.options().address}};
  std::sort(configuration.voters.begin(), configuration.voters.end());
  Append append{.term = Term(1)};
  append.entries.push_back(
      {.term = Term(1),
       .kind = EntryKind::kConfiguration,
       .payload = SharedBytes(EncodeConfiguration(configuration))});
  append.entries.push_back({.term = Term(1),
                            .payload = SharedBytes(EncodeCommands({BeginTerm{
                                .token_base = node_.identity().token_base}}))});
  append.commit = LogIndex(append.entries.size());
  return append;
}

// --- Requests ----------------------------------------------------------------

Request Forger::DrawRequest(
    const std::vector<std::pair<std::string, FencingToken>>& granted) {
  const size_t kind = tape_.Below(7);
  std::string key = DrawKey();
  FencingToken token;
  if (!granted.empty() && (kind == 1 || kind == 2)) {
    std::tie(key, token) =
        granted[granted.size() - 1 -
                tape_.Below(std::min<size_t>(granted.size(), 8))];
  }
  switch (kind) {
    case 1:
      return RenewRequest{
          .key = std::move(key), .token = token, .ttl = DrawDuration()};
    case 2:
      return ReleaseRequest{.key = std::move(key), .token = token};
    case 3:
      return ListLocksRequest{.prefix = std::move(key), .limit = tape_.Byte()};
    case 4:
      return ListMembersRequest{};
    case 5:
      return TransferLeaderRequest{.to = DrawNode(), .from = DrawNode()};
    case 6:
      return KickRequest{.member = DrawNode()};
    default:
      return AcquireRequest{.key = std::move(key),
                            .ttl = DrawDuration(),
                            .wait = DrawDuration(),
                            .owner = tape_.Bytes(tape_.Below(4))};
  }
}

// --- Parts -------------------------------------------------------------------

NodeId Forger::DrawNode() {
  switch (tape_.Below(8)) {
    case 0:
      return node_.id();
    case 1:
      return NodeId();
    case 2:
      return node_.consensus().leader();
    default:
      return DrawPeer();
  }
}

Address Forger::DrawAddress() {
  switch (tape_.Below(8)) {
    case 0:
      return node_.options().address;
    case 1:
      return Address();
    default:
      return PeerAddress(1 + tape_.Below(kPeers));
  }
}

uint64_t Forger::DrawNear(uint64_t middle) {
  const uint8_t choice = tape_.Byte();
  if (choice < 200) {
    const uint64_t shifted = middle + choice % 8;
    return shifted < 3 ? 0 : std::min(shifted - 3, kFar);
  }
  if (choice < 250) return choice - 200;
  // Including the highest number that the codec accepts.
  return choice < 253 ? 0 : choice < 255 ? kFar : (uint64_t{1} << 48) - 1;
}

Term Forger::DrawTerm() {
  // Usually the current term, because messages of other terms do less.
  if (tape_.Byte() < 128) return node_.consensus().term();
  return Term(DrawNear(node_.consensus().term().value()));
}

LogIndex Forger::DrawIndex() {
  const Consensus& consensus = node_.consensus();
  switch (tape_.Below(4)) {
    case 0:
      return LogIndex(DrawNear(consensus.commit().value()));
    case 1:
      return LogIndex(DrawNear(consensus.log().base_index().value()));
    case 2:
      return consensus.last_index();
    default:
      return LogIndex(DrawNear(consensus.last_index().value()));
  }
}

Term Forger::DrawTermAt(LogIndex index) {
  const Log& log = node_.consensus().log();
  const bool is_kept = index >= log.base_index() && index <= log.last_index();
  if (is_kept && tape_.Byte() < 200) return log.TermAt(index);
  return DrawTerm();
}

ClusterTime Forger::DrawTimeAt(LogIndex index) {
  const Log& log = node_.consensus().log();
  const bool is_kept = index >= log.base_index() && index <= log.last_index();
  if (is_kept && tape_.Byte() < 200) return log.TimeAt(index);
  return DrawTime();
}

ClusterTime Forger::DrawTime() {
  const ClusterTime now = node_.consensus().log().last_time();
  switch (tape_.Below(8)) {
    case 0:
      return ClusterTime();
    case 1:
      return ClusterTime(UINT64_MAX >> 2);
    case 2:
      return now + -DrawDuration();
    default:
      return now + DrawDuration();
  }
}

// 2^n nanoseconds, up to about two hours.
absl::Duration Forger::DrawDuration() {
  return absl::Nanoseconds(int64_t{1} << tape_.Below(44));
}

absl::Duration Forger::DrawDuration(absl::Duration low, absl::Duration high) {
  return std::clamp(DrawDuration(), low, high);
}

std::string Forger::DrawBytes(size_t size_min, size_t) {
  static const char* const kTexts[] = {"", "a", "b", "a/1", "a/2"};
  return kTexts[Between(size_min, std::size(kTexts) - 1)];
}

uint64_t Forger::Between(uint64_t low, uint64_t high) {
  return low + tape_.Below(std::min<uint64_t>(high - low, 255) + 1);
}

// There are few clusters, so that an acceptance may fit an invitation.
ClusterId Forger::DrawCluster() {
  return tape_.Pick(std::vector<ClusterId>{
      {}, node_.identity().cluster, OtherCluster(), {4, 1}});
}

std::vector<Voter> Forger::DrawVoters() {
  const uint8_t members = tape_.Byte();
  std::vector<Voter> voters;
  for (uint64_t peer = 1; peer <= kPeers; ++peer) {
    if ((members >> peer & 1) == 0) continue;
    voters.push_back({.id = PeerId(peer), .address = PeerAddress(peer)});
  }
  if ((members & 1) != 0) {
    voters.push_back({.id = node_.id(), .address = node_.options().address});
  }
  std::sort(voters.begin(), voters.end());
  return voters;
}

MemberFact Forger::DrawFact() {
  MemberFact fact{.id = DrawNode()};
  fact.name =
      tape_.Pick(std::vector<std::string>{"peer1", "peer2", "self", ""});
  fact.address = fact.id.high == 7 ? PeerAddress(fact.id.low) : DrawAddress();
  fact.incarnation = DrawNear(node_.membership().self().incarnation);
  fact.state = static_cast<MemberState>(tape_.Below(4));
  return fact;
}

SessionId Forger::DrawSession() {
  switch (tape_.Below(4)) {
    case 0:
      return {.node = DrawPeer(), .number = 1 + tape_.Below(3)};
    case 1:
      return {.node = node_.id(), .number = tape_.Below(4)};
    default:
      return node_.client().session();
  }
}

FencingToken Forger::DrawTokenUpTo(uint64_t max) {
  if (Below(8) == 1) return FencingToken(Below(8) == 1 ? max : 0);
  const uint64_t base = tape_.Flip() ? node_.table().last_token().number()
                                     : node_.identity().token_base.number();
  return FencingToken(std::min(DrawNear(base), max));
}

// --- Entries and what they hold ----------------------------------------------

Entry Forger::DrawEntry() {
  Entry entry{.term = DrawTerm(), .time = DrawTime()};
  switch (tape_.Below(8)) {
    case 0:  // a payload that does not decode
      entry.payload = SharedBytes(tape_.Bytes(tape_.Below(16)));
      break;
    case 1:
      entry.kind = EntryKind::kConfiguration;
      entry.payload = SharedBytes(tape_.Bytes(tape_.Below(16)));
      break;
    case 2:
    case 3:
      entry.kind = EntryKind::kConfiguration;
      entry.payload = SharedBytes(EncodeConfiguration(DrawConfiguration()));
      break;
    default:
      entry.payload = SharedBytes(EncodeCommands(DrawCommands(4)));
  }
  return entry;
}

std::string Forger::DrawTable() {
  switch (tape_.Below(4)) {
    case 0:
      return tape_.Bytes(tape_.Below(64));
    case 1: {
      std::string table = node_.table().Encode();
      if (!table.empty()) table[tape_.Byte() % table.size()] ^= 1;
      return table;
    }
    case 2: {
      LockTable table = node_.table();
      if (table.applied().value() >= kFar) return table.Encode();
      table.Apply(table.applied().Next(), std::max(table.time(), DrawTime()),
                  DrawCommands(4));
      return table.Encode();
    }
    default:
      return node_.table().Encode();
  }
}

SnapshotChunk Forger::DrawChunk() {
  const std::string table = DrawTable();
  SnapshotChunk chunk{.term = DrawTerm(), .index = DrawIndex()};
  chunk.index_term = DrawTermAt(chunk.index);
  chunk.time = DrawTimeAt(chunk.index);
  chunk.configuration = DrawConfiguration();
  chunk.total = table.size();
  chunk.bytes = table;
  chunk.read_round = tape_.Byte();
  if (tape_.Below(4) == 0) {  // a part of it
    chunk.offset = std::min<uint64_t>(tape_.Byte(), table.size());
    chunk.bytes = table.substr(static_cast<size_t>(chunk.offset), tape_.Byte());
  }
  return chunk;
}

}  // namespace cachalot
