#include "sim/world/signature.h"

#include <cstddef>
#include <optional>
#include <string>

#include "engine/wire/parcel.h"
#include "gtest/gtest.h"
#include "sim/world/host.h"

namespace cachalot::sim {
namespace {

std::string ParcelSignedBy(HostId signer) {
  return Signed(signer, EncodeParcel({.number = 1, .message = "message"}));
}

std::optional<HostId> SignerOfFrame(const std::string& frame) {
  const std::optional<Parcel> parcel = DecodeParcel(frame);
  return parcel.has_value() ? SignerOf(*parcel) : std::nullopt;
}

TEST(SimulatedSignatureTest, NamesTheFirstSenderAfterARelay) {
  EXPECT_EQ(SignerOfFrame(Signed(HostId(9), ParcelSignedBy(HostId(3)))),
            HostId(3));
}

TEST(SimulatedSignatureTest, NoDamagedByteMakesItAnotherMachines) {
  for (const HostId signer : {HostId(3), HostId(12)}) {
    const std::string frame = ParcelSignedBy(signer);
    for (size_t i = 0; i < frame.size(); ++i) {
      for (int bits = 1; bits < 256; ++bits) {
        std::string damaged = frame;
        damaged[i] = static_cast<char>(damaged[i] ^ bits);
        ASSERT_EQ(SignerOfFrame(damaged).value_or(signer), signer)
            << "byte " << i << ", bits " << bits;
      }
    }
  }
}

}  // namespace
}  // namespace cachalot::sim
