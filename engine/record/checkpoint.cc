#include "engine/record/checkpoint.h"

#include <cstdint>

#include "absl/status/status.h"
#include "engine/base/checksum.h"
#include "engine/record/values.h"
#include "engine/storage/bytes.h"

namespace cachalot {

// If a number is wrong, the compiler says the right one.
template <>
inline constexpr size_t kPrivateFields<AnswerLimit> = 4;
template <>
inline constexpr size_t kPrivateFields<Birth> = 13;
template <>
inline constexpr size_t kPrivateFields<Client> = 47;
template <>
inline constexpr size_t kPrivateFields<ClosedSessions> = 2;
template <>
inline constexpr size_t kPrivateFields<Consensus> = 37;
template <>
inline constexpr size_t kPrivateFields<GossipQueue> = 4;
template <>
inline constexpr size_t kPrivateFields<Holders> = 2;
template <>
inline constexpr size_t kPrivateFields<LockHistory> = 6;
template <>
inline constexpr size_t kPrivateFields<LockTable> = 12;
template <>
inline constexpr size_t kPrivateFields<LockTableDecoder> = 9;
template <>
inline constexpr size_t kPrivateFields<Locks> = 13;
template <>
inline constexpr size_t kPrivateFields<Log> = 7;
template <>
inline constexpr size_t kPrivateFields<LossProof> = 7;
template <>
inline constexpr size_t kPrivateFields<MajorityWatch> = 8;
template <>
inline constexpr size_t kPrivateFields<MemberList> = 4;
template <>
inline constexpr size_t kPrivateFields<MemberProofs> = 2;
template <>
inline constexpr size_t kPrivateFields<Membership> = 31;
template <>
inline constexpr size_t kPrivateFields<Memos> = 5;
template <>
inline constexpr size_t kPrivateFields<Merge> = 3;
template <>
inline constexpr size_t kPrivateFields<Node> = 88;
template <>
inline constexpr size_t kPrivateFields<Probe> = 9;
template <>
inline constexpr size_t kPrivateFields<Relays> = 1;
template <>
inline constexpr size_t kPrivateFields<Roster> = 4;
template <>
inline constexpr size_t kPrivateFields<Rota> = 2;
template <>
inline constexpr size_t kPrivateFields<Sessions> = 5;
template <>
inline constexpr size_t kPrivateFields<Survivors> = 7;
template <>
inline constexpr size_t kPrivateFields<Suspicion> = 6;
template <>
inline constexpr size_t kPrivateFields<Watches> = 8;
template <>
inline constexpr size_t kPrivateFields<Witness> = 8;
template <typename Slot, typename Value>
inline constexpr size_t kPrivateFields<SlotPool<Slot, Value>> = 3;

template <>
LockTableDecoder Blank() {
  return LockTableDecoder(absl::Cord());
}

template <>
Probe Blank() {
  return Probe(NodeId(), 0, {.end = SlowInstant::Never()});
}

template <>
Suspicion Blank() {
  return Suspicion(SlowInstant(), {}, NodeId());
}

template <>
Node Blank() {
  return Node::Create(
             {.address = Address::V4(127, 0, 0, 1, 1), .bootstrap = true},
             Now())
      .value();
}

std::string EncodeCheckpoint(const Node& node) {
  std::string bytes;
  StringSink sink{bytes};
  ValueWriter write(sink);
  write(node);
  write(Checksum(bytes));
  return bytes;
}

absl::StatusOr<Node> DecodeCheckpoint(absl::string_view bytes,
                                      Observer* observer) {
  const absl::string_view body =
      bytes.substr(0, bytes.size() - sizeof(uint64_t));
  ByteReader end(bytes.substr(body.size()));
  if (ValueReader(end).Take<uint64_t>() != Checksum(body)) {
    return absl::DataLossError("the checkpoint is damaged");
  }
  ByteReader rest(body);
  ValueReader read(rest, observer);
  const Node node = read.Take<Node>();
  if (!rest.IsDone()) {
    return absl::DataLossError("the checkpoint is of another version");
  }
  // The index of the keys borrows from `bytes`; that of a copy does not.
  return Node(node);
}

}  // namespace cachalot
