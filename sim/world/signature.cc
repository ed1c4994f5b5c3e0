#include "sim/world/signature.h"

#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace cachalot::sim {
namespace {

// The network damages at most one byte of a frame, and so at most one copy.
std::string SignatureOf(uint64_t machine) {
  return absl::StrCat(machine, "/", machine);
}

}  // namespace

std::string Signed(HostId signer, std::string frame) {
  const std::optional<Parcel> parcel = DecodeParcel(frame);
  if (parcel.has_value() && parcel->proof.empty())
    frame += SignatureOf(signer.value());
  return frame;
}

std::optional<HostId> SignerOf(const Parcel& parcel) {
  const absl::string_view proof = parcel.proof;
  uint64_t machine = 0;
  if (!absl::SimpleAtoi(proof.substr(0, proof.find('/')), &machine) ||
      proof != SignatureOf(machine)) {
    return std::nullopt;
  }
  return HostId(machine);
}

}  // namespace cachalot::sim
