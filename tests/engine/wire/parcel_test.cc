#include "engine/wire/parcel.h"

#include <cstddef>
#include <string>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(ParcelCodecTest, WhatIsEncodedIsDecoded) {
  const std::string frame = EncodeParcel({{1, 2}, 3, "message", "proof"});
  const Parcel parcel = DecodeParcel(frame).value();
  EXPECT_EQ(parcel.relay, (NodeId{1, 2}));
  EXPECT_EQ(parcel.number, 3U);
  EXPECT_EQ(parcel.message, "message");
  EXPECT_EQ(parcel.proof, "proof");
}

TEST(ParcelCodecTest, RefusesEveryChangedByteOfTheHeader) {
  std::string header = EncodeParcel({{1, 2}, 3});
  for (char& byte : header) {
    byte = static_cast<char>(~byte);
    EXPECT_FALSE(DecodeParcel(header).has_value()) << &byte - header.data();
    byte = static_cast<char>(~byte);
  }
}

TEST(ParcelCodecTest, RefusesEveryCutBeforeTheProof) {
  const std::string frame = EncodeParcel({{1, 2}, 3, "message"});
  for (size_t size = 0; size < frame.size(); ++size)
    EXPECT_FALSE(DecodeParcel({frame.data(), size}).has_value()) << size;
}

TEST(ParcelCodecTest, LimitsTheProof) {
  const std::string frame =
      EncodeParcel({}) + std::string(Parcel::kProofBytesMax, 'p');
  EXPECT_TRUE(DecodeParcel(frame).has_value());
  EXPECT_FALSE(DecodeParcel(frame + 'p').has_value());
}

}  // namespace
}  // namespace cachalot
