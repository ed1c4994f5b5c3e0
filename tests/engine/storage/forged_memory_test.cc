// Metadata and backup files that this version would not write.

#include <cstdint>
#include <string>

#include "engine/base/checksum.h"
#include "engine/storage/backup_file.h"
#include "engine/storage/bytes.h"
#include "engine/storage/memory_file.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr char kName[] = "orders";

std::string Sealed(const std::string& body) {
  ByteWriter writer;
  writer.Text(body);
  writer.Number(Checksum(body), 8);
  return writer.Take();
}

// Whether `memory` is refused when its byte 'Z' is changed to `byte`.
bool IsRefusedWith(const Memory& memory, char byte) {
  std::string body = EncodeMemory(kName, memory);
  body.resize(body.size() - 8);
  body.at(body.find('Z')) = byte;
  return absl::IsDataLoss(DecodeMemory(kName, Sealed(body)).status());
}

// Decodes a file with the layout of format 1.
absl::Status DecodeEarly(uint64_t format, const std::string& name) {
  ByteWriter writer;
  writer.Text("Cachalot memory\n");
  writer.Number(format, 4);
  writer.Number(name.size(), 4);  // without flags and peers
  writer.Number(1, 8);            // starts
  writer.Id(ClusterId{1, 1});
  writer.Number(0, 8);  // tokens_seen
  writer.Text(name);
  return DecodeMemory(name, Sealed(writer.bytes())).status();
}

TEST(ForgedMemoryTest, RefusesARepeatedIdOrCluster) {
  const VotingRecord votes = {.ids = {{1, 'A'}, {1, 'B'}, {1, 'Z'}}};
  for (const Memory& memory :
       {Memory{.votes = votes},
        Memory{.past = {{.cluster = {1, 1}, .votes = votes}}},
        Memory{.past = {{.cluster = {1, 'A'}}, {.cluster = {1, 'Z'}}}}}) {
    EXPECT_FALSE(IsRefusedWith(memory, 'C'));
    EXPECT_TRUE(IsRefusedWith(memory, 'A'));
  }
}

TEST(ForgedMemoryTest, RefusesFormatFiveWithoutATokenLead) {
  EXPECT_TRUE(IsRefusedWith({.token_lead = 'Z'}, 0));
}

TEST(ForgedMemoryTest, RefusesFormatZeroAndInvalidNames) {
  EXPECT_TRUE(DecodeEarly(1, kName).ok());
  EXPECT_TRUE(absl::IsDataLoss(DecodeEarly(0, kName)));
  EXPECT_TRUE(absl::IsDataLoss(DecodeEarly(1, "")));
  EXPECT_TRUE(absl::IsDataLoss(
      DecodeEarly(1, std::string(limits::kNameBytesMax + 1, 'x'))));
}

TEST(ForgedMemoryTest, SaysWhatIsWrongWithTheSize) {
  std::string bytes = EncodeMemory(kName, {});
  bytes.resize(kMemoryFileBytesMax + 1);
  EXPECT_EQ(DecodeMemory(kName, bytes).status().message(),
            "is damaged: it has more than 65536 bytes");
  EXPECT_EQ(DecodeMemory(kName, bytes.substr(0, 20)).status().message(),
            "is damaged: it is truncated");
  EXPECT_EQ(DecodeMemory(kName, "").status().message(),
            "is damaged: it is empty");
}

TEST(ForgedMemoryTest, ABackupOfALaterFormatIsToldFromDamage) {
  ByteWriter writer;
  writer.Text("Cachalot backup\n");
  writer.Number(99, 4);
  EXPECT_TRUE(absl::IsUnimplemented(
      DecodeBackup(kName, Sealed(writer.bytes())).status()));
}

}  // namespace
}  // namespace cachalot
