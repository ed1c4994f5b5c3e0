#include "engine/record/checkpoint.h"

#include <cstdint>

#include "absl/status/status.h"
#include "engine/base/checksum.h"
#include "engine/record/private_fields.h"
#include "engine/record/values.h"
#include "engine/storage/bytes.h"

namespace cachalot {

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
  // A copy builds the indexes of the keys, which are missing or borrow from
  // `bytes`.
  return Node(node);
}

}  // namespace cachalot
