#include "sim/world/other_version.h"

#include <cstdint>
#include <cstring>

#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/wire/codec.h"
#include "engine/wire/parcel.h"
#include "engine/wire/wire_generated.h"
#include "flatbuffers/flatbuffers.h"

namespace cachalot::sim {

std::string AsOtherVersion(std::string bytes) {
  if (DecodeParcel(bytes).has_value()) return bytes.substr(1);
  uint64_t sum = 0;
  CHECK(bytes.size() > sizeof(sum));
  const size_t size = bytes.size() - sizeof(sum);
  // FlatBuffers omits default values; the version is never the default.
  CHECK(flatbuffers::GetMutableRoot<wire::Envelope>(bytes.data())
            ->mutate_protocol_version(kProtocolVersion + 1));
  sum = flatbuffers::EndianScalar(
      Checksum(absl::string_view(bytes.data(), size)));
  std::memcpy(bytes.data() + size, &sum, sizeof(sum));
  return bytes;
}

}  // namespace cachalot::sim
