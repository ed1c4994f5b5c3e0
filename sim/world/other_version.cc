#include "sim/world/other_version.h"

#include <cstdint>
#include <cstring>
#include <variant>

#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/base/overloaded.h"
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

std::string AsRelease0100(const std::string& bytes) {
  if (DecodeParcel(bytes).has_value()) return bytes;
  Envelope envelope = Decode(bytes).value();
  envelope.profile.release = 0;
  envelope.token_clock = FencingToken();
  envelope.profile.has_disk_problem = false;
  envelope.disk_problems.clear();
  std::visit(
      Overloaded{
          [](PushPull& list) {
            list.is_newcomer = list.has_opened = list.is_protected = false;
            list.predecessors.clear();
            list.offered = {};
            list.claim = {};
          },
          [](BirthInvitation& invitation) { invitation.source = 0; },
          [](ClusterMet& met) {
            met = {met.cluster, met.address};
          },
          [](MergeQuestion& question) { question.use = {}; },
          [](MergeAnswer& answer) { answer.use = {}; },
          [](Forward& forward) {
            for (Read& read : forward.reads) {
              if (std::holds_alternative<FinalizeUpgradeRequest>(read.what))
                read.what = ListMembersRequest();
            }
          },
          [](auto&) {}},
      envelope.message);
  return Encode(envelope);
}

std::string AsOldRelease(const std::string& bytes, bool has_profiles) {
  if (DecodeParcel(bytes).has_value()) return AsOtherVersion(bytes);
  Envelope envelope = Decode(bytes).value();
  if (!has_profiles) {
    if (envelope.needs != 0) return AsOtherVersion(bytes);
    envelope.profile = Profile();
  }
  envelope.profile.relays = envelope.profile.is_in_leader_zone = false;
  envelope.profile.zone.clear();
  if (auto* ping = std::get_if<Ping>(&envelope.message)) {
    ping->leader_trip = ping->quorum_trip = absl::ZeroDuration();
  }
  return Encode(envelope);
}

}  // namespace cachalot::sim
