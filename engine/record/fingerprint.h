#ifndef ENGINE_RECORD_FINGERPRINT_H_
#define ENGINE_RECORD_FINGERPRINT_H_

#include <cstdint>
#include <string>

#include "engine/base/checksum.h"
#include "engine/node/node.h"
#include "engine/record/private_fields.h"
#include "engine/record/values.h"

namespace cachalot {
namespace internal {

// Summarize() lists everything that a fingerprint does not take field by field.
struct FingerprintSink : StringSink {
  // No decision depends on a counter, or on the time of the previous step.
  void Summarize(const NodeStats&) {}
  void Summarize(const Consensus::Counters&) {}
  void Summarize(const Membership::Stats&) {}
  void Summarize(const Now&) {}
  // Equal tables may use different slots.
  void Summarize(const LockTable& table) {
    Number(table.Fingerprint());
    Number(static_cast<uint64_t>(table.is_encoding()));
  }
  // Its state follows from the snapshot, which Consensus holds.
  void Summarize(const LockTableDecoder& decoder) { Number(decoder.decoded()); }

  void Number(uint64_t number) { Plain(&number, sizeof(number)); }
};

}  // namespace internal

// A hash of every field of a node, or of one of its parts. It is the same in
// every build.
template <typename Part>
uint64_t FingerprintOf(const Part& part) {
  std::string bytes;
  internal::FingerprintSink sink{{bytes}};
  ValueWriter write(sink);
  write(part);
  return Checksum(bytes);
}
extern template uint64_t FingerprintOf(const Node&);

}  // namespace cachalot

#endif  // ENGINE_RECORD_FINGERPRINT_H_
