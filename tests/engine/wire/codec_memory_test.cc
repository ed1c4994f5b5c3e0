// How much memory the codec takes for a message.

#include <cstdint>
#include <string>

#include "engine/types/limits.h"
#include "engine/wire/codec.h"
#include "engine/wire/reader.h"
#include "engine/wire/writer.h"
#include "flatbuffers/flatbuffers.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(CodecMemoryTest, OversizedInputIsRefusedUnread) {
  std::string bytes = EncodeCommands({});
  bytes.resize(limits::kEntryBytesMax);
  EXPECT_TRUE(DecodeCommands(bytes).ok());
  EXPECT_EQ(DecodeCommands(bytes + '\0').status().message(),
            "larger than any entry");
  bytes.resize(limits::kFrameBytesMax + 1);
  EXPECT_EQ(Decode(bytes).status().message(), "larger than any message");
}

TEST(CodecMemoryTest, AReaderCopiesNoMoreBytesThanItsMessageHas) {
  codec::Writer writer(64);
  const auto* text =
      flatbuffers::GetTemporaryPointer(writer.builder(), writer.Text("text"));
  codec::Reader reader(7);
  EXPECT_EQ(reader.Text(text, 4, "name"), "text");
  EXPECT_TRUE(reader.status().ok());
  EXPECT_EQ(reader.Text(text, 4, "name"), "");
  EXPECT_STREQ(reader.broken_field(), "shared parts");
}

TEST(CodecMemoryTest, AReaderCopiesNothingOfAnOverlongList) {
  codec::Writer writer(64);
  const auto* texts = flatbuffers::GetTemporaryPointer(
      writer.builder(), writer.Texts({"a", "b", "c"}));
  codec::Reader reader(64);
  EXPECT_EQ(reader.Texts(texts, 3, 1, "names").size(), 3U);
  EXPECT_TRUE(reader.Texts(texts, 2, 1, "names").empty());
  EXPECT_STREQ(reader.broken_field(), "names");
}

TEST(CodecMemoryTest, AWriterLendsItsInlineBufferToOneUserAtATime) {
  codec::WriterMemory memory;
  uint8_t* const first = memory.allocate(64);
  uint8_t* const second = memory.allocate(128);
  EXPECT_TRUE(first != second);
  memory.deallocate(first, 64);
  memory.deallocate(second, 128);
  EXPECT_TRUE(memory.allocate(64) == first);
}

}  // namespace
}  // namespace cachalot
