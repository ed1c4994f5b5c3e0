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

template <>
Custodian Blank() {
  return Custodian({});
}

std::string EncodeCheckpoint(const Node& node, const Custodian* custodian) {
  std::string bytes;
  StringSink sink{bytes};
  ValueWriter write(sink);
  write(node);
  write(custodian != nullptr);
  if (custodian != nullptr) write(*custodian);
  write(Checksum(bytes));
  return bytes;
}

absl::StatusOr<Node> DecodeCheckpoint(absl::string_view bytes,
                                      Observer* observer,
                                      std::optional<Custodian>* custodian) {
  const absl::string_view body =
      bytes.substr(0, bytes.size() - sizeof(uint64_t));
  ByteReader end(bytes.substr(body.size()));
  if (ValueReader(end).Take<uint64_t>() != Checksum(body)) {
    return absl::DataLossError("the checkpoint is damaged");
  }
  ByteReader rest(body);
  ValueReader read(rest, observer);
  const Node node = read.Take<Node>();
  auto found = read.Take<std::optional<Custodian>>();
  if (custodian != nullptr) *custodian = std::move(found);
  if (!rest.IsDone()) {
    return absl::DataLossError("the checkpoint is of another version");
  }
  // A copy builds the indexes of the keys, which are missing or borrow from
  // `bytes`.
  return Node(node);
}

}  // namespace cachalot
