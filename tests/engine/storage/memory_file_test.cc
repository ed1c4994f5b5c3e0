#include "engine/storage/memory_file.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "engine/types/memory.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/storage/memory_generator.h"
#include "tests/runner/from_hex.h"

namespace cachalot {
namespace {

using testing::HasSubstr;

constexpr absl::string_view kName = "orders";

Memory Example() {
  return {.starts = 3,
          .cluster = {0x0102030405060708, 0x090a0b0c0d0e0f10},
          .votes = {.ids = {{1, 2}},
                    .last_term = Term(4),
                    .configured_at = LogIndex(5),
                    .voters = {{1, 2}, {3, 4}},
                    .outgoing = {{1, 2}},
                    .founders = 6},
          .past = {{.cluster = {7, 8}, .votes = {.ids = {{9, 10}}}}},
          .given_up_id = {11, 12},
          .session_ttl_max = absl::Seconds(10),
          .tokens_seen = FencingToken(0x1122334455667788),
          .tokens_told_to = {13, 14},
          .peers = {Address::V4(10, 0, 0, 7, 7946)},
          .has_left = true};
}

// Where parts of its bytes begin.
constexpr size_t kPeersAt = 97 + kName.size();
constexpr size_t kVotesAt = kPeersAt + 18;
constexpr size_t kPastAt = kVotesAt + 91;

std::string Bytes() { return EncodeMemory(kName, Example()); }

absl::StatusCode CodeOf(absl::string_view bytes) {
  return DecodeMemory(kName, bytes).status().code();
}

// Of format 3.
constexpr char kFormat3[] =
    "43616368616c6f74206d656d6f72790a03000000060101000300000000000000"
    "0807060504030201100f0e0d0c0b0a0988776655443322110400000000000000"
    "0500000000000000060000000000000000e40b54020000000700000000000000"
    "080000000000000009000000000000000a000000000000000b00000000000000"
    "0c000000000000000d000000000000000e000000000000000102016f72646572"
    "7300000000000000000000ffff0a0000070a1f01000000000000000200000000"
    "0000000100000000000000020000000000000003000000000000000400000000"
    "0000000100000000000000020000000000000080d5c4e01ab2c80d";

TEST(MemoryFileTest, WhatIsWrittenIsRead) {
  EXPECT_EQ(DecodeMemory(kName, Bytes()).value(), Example());
  EXPECT_EQ(DecodeMemory("x", EncodeMemory("x", Memory())).value(), Memory());
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const NamedMemory drawn = DrawMemory(seed);
    const std::string bytes = EncodeMemory(drawn.cluster_name, drawn.memory);
    EXPECT_LE(bytes.size(), kMemoryFileBytesMax);
    EXPECT_EQ(DecodeMemory(drawn.cluster_name, bytes).value(), drawn.memory);
  }
}

// The file of a release is read by all later ones: README.md has this layout.
TEST(MemoryFileTest, TheFormatStaysAsItIs) {
  EXPECT_EQ(absl::BytesToHexString(Bytes()),
            // "Cachalot memory\n", format 4
            "43616368616c6f74206d656d6f72790a"
            "04000000"
            // 6 bytes of name, has left, 1 peer
            "06"
            "01"
            "0100"
            // starts; the cluster's halves; the token
            "0300000000000000"
            "0807060504030201"
            "100f0e0d0c0b0a09"
            "8877665544332211"
            // 10 s
            "00e40b5402000000"
            // the id that was given up, the cluster that was told of tokens
            "0b000000000000000c00000000000000"
            "0d000000000000000e00000000000000"
            // one past cluster
            "01"
            // "orders", [::ffff:10.0.0.7]:7946
            "6f7264657273"
            "00000000000000000000ffff0a000007"
            "0a1f"
            // the votes: last term, configuration's index, founders
            "0400000000000000"
            "0500000000000000"
            "0600000000000000"
            // one id, two voters, one outgoing voter
            "0101000000000000000200000000000000"
            "0201000000000000000200000000000000"
            "03000000000000000400000000000000"
            "0101000000000000000200000000000000"
            // the past cluster, not over, and the votes there: one id
            "07000000000000000800000000000000"
            "00"
            "000000000000000000000000000000000000000000000000"
            "0109000000000000000a00000000000000"
            "0000"
            // XXH64
            "65e8b553c4f0c3de");
}

// Written before earlier clusters were remembered. It has one birth.
TEST(MemoryFileTest, TheFormatBeforeIsRead) {
  const std::string bytes = FromHex(kFormat3);
  EXPECT_EQ(DecodeMemory(kName, bytes).value(), Example());
}

// Nothing was removed when a birth had become the cluster.
TEST(MemoryFileTest, ABirthThatBecameTheClusterIsNoPast) {
  Memory memory = Example();
  memory.past.clear();
  std::string bytes = FromHex(kFormat3);
  const std::string cluster = bytes.substr(32, 16);
  bytes.replace(88, 16, cluster);
  EXPECT_EQ(DecodeMemory(kName, Resealed(bytes)).value(), memory);
}

// Written before founders remembered to which birth they had agreed.
TEST(MemoryFileTest, TheSecondFormatIsRead) {
  const std::string bytes = FromHex(
      "43616368616c6f74206d656d6f72790a"
      "02000000060101000300000000000000"
      "0807060504030201100f0e0d0c0b0a09"
      "88776655443322110400000000000000"
      "05000000000000000600000000000000"
      "00e40b54020000000102016f72646572"
      "7300000000000000000000ffff0a0000"
      "070a1f01000000000000000200000000"
      "00000001000000000000000200000000"
      "00000003000000000000000400000000"
      "00000001000000000000000200000000"
      "000000a172f8b302a53609");
  Memory expected = Example();
  expected.past.clear();
  expected.given_up_id = NodeId();
  expected.tokens_told_to = ClusterId();
  EXPECT_EQ(DecodeMemory(kName, bytes).value(), expected);
}

// Written before votes were remembered.
TEST(MemoryFileTest, TheFirstFormatIsRead) {
  const std::string bytes = FromHex(
      "43616368616c6f74206d656d6f72790a"
      "01000000060101000300000000000000"
      "0807060504030201100f0e0d0c0b0a09"
      "88776655443322116f72646572730000"
      "0000000000000000ffff0a0000070a1f"
      "2b474d80cc5b402d");
  Memory expected = Example();
  expected.ForgetVotes();
  expected.given_up_id = NodeId();
  expected.tokens_told_to = ClusterId();
  expected.session_ttl_max = absl::ZeroDuration();
  EXPECT_EQ(DecodeMemory(kName, bytes).value(), expected);
  // It had no such flag.
  EXPECT_EQ(CodeOf(Resealed(WithNumber(bytes, 21, 1, 4))),
            absl::StatusCode::kDataLoss);
}

TEST(MemoryFileTest, EachFlippedBitIsNoticed) {
  const std::string whole = Bytes();
  for (size_t bit = 0; bit < 8 * whole.size(); ++bit) {
    std::string bytes = whole;
    bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << bit % 8));
    const bool is_magic = bit / 8 < 16;
    EXPECT_EQ(CodeOf(bytes), is_magic ? absl::StatusCode::kInvalidArgument
                                      : absl::StatusCode::kDataLoss)
        << "bit " << bit;
  }
}

TEST(MemoryFileTest, EachLostEndIsNoticed) {
  const std::string whole = Bytes();
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_EQ(CodeOf(absl::string_view(whole).substr(0, size)),
              absl::StatusCode::kDataLoss)
        << size << " bytes";
  }
}

// As some file systems leave a file whose bytes were not written in time.
TEST(MemoryFileTest, ZerosInThePlaceOfAnEndAreNoticed) {
  const std::string whole = Bytes();
  for (size_t from = 16; from < whole.size(); ++from) {
    std::string bytes = whole;
    bytes.replace(from, std::string::npos, whole.size() - from, '\0');
    EXPECT_EQ(CodeOf(bytes), absl::StatusCode::kDataLoss) << from;
  }
}

TEST(MemoryFileTest, WhatFollowsIsNoticed) {
  EXPECT_EQ(CodeOf(Bytes() + '\0'), absl::StatusCode::kDataLoss);
  EXPECT_EQ(CodeOf(Resealed(Bytes() + '\0')), absl::StatusCode::kDataLoss);
  EXPECT_EQ(CodeOf(Bytes() + Bytes()), absl::StatusCode::kDataLoss);
  EXPECT_EQ(CodeOf("Cachalot memory\n" + std::string(1 << 20, 'x')),
            absl::StatusCode::kDataLoss);
}

TEST(MemoryFileTest, AnotherFileIsNotTakenForOne) {
  const std::vector<std::string> others = {"hello", "cachalot memory\n",
                                           "\x7f"
                                           "ELF",
                                           std::string(100, '\0'), "{}"};
  for (const std::string& bytes : others) {
    EXPECT_EQ(CodeOf(bytes), absl::StatusCode::kInvalidArgument) << bytes;
  }
}

TEST(MemoryFileTest, Format5HasTheLeadOfTheTokens) {
  const Memory memory = {.cluster = {7, 1},
                         .tokens_seen = FencingToken(9),
                         .token_lead = 3'600'000'000'000};
  const std::string fixture = FromHex(
      "43616368616c6f74206d656d6f72790a05000000010000000100000000000000"
      "0700000000000000010000000000000009000000000000000000000000000000"
      "0000000000000000000000000000000000000000000000000000000000000000"
      "006300000000000000000000000000000000000000000000000000000000a0b8"
      "304603000088bd667e75c1be18");
  EXPECT_EQ(EncodeMemory("c", memory), fixture);
  EXPECT_EQ(DecodeMemory("c", fixture).value(), memory);
}

TEST(MemoryFileTest, ALaterFormatIsToldFromDamage) {
  const std::string later = WithNumber(Bytes(), 16, 4, kMemoryFormat + 1);
  EXPECT_EQ(CodeOf(later), absl::StatusCode::kDataLoss) << "its checksum";
  const absl::Status status = DecodeMemory(kName, Resealed(later)).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kUnimplemented);
  EXPECT_THAT(std::string(status.message()), HasSubstr("has format 6"));
  // Whatever it has become.
  EXPECT_EQ(CodeOf(Resealed("Cachalot memory\n" + std::string(4, '\x7f') +
                            "something else" + std::string(8, '\0'))),
            absl::StatusCode::kUnimplemented);
  EXPECT_EQ(CodeOf(Resealed(WithNumber(Bytes(), 16, 4, 0))),
            absl::StatusCode::kDataLoss)
      << "there is no format 0";
}

TEST(MemoryFileTest, AnotherClusterIsNamed) {
  const absl::Status status = DecodeMemory("billing", Bytes()).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(status.message()), HasSubstr("\"orders\""));
  EXPECT_THAT(std::string(status.message()), HasSubstr("\"billing\""));
  EXPECT_EQ(DecodeMemory("order", Bytes()).status().code(),
            absl::StatusCode::kFailedPrecondition);
}

// All that fits is there, and the number says more.
TEST(MemoryFileTest, ACountBeyondTheLimitIsNoticed) {
  Memory full = Example();
  full.peers.assign(limits::kSeedsMax, full.peers[0]);
  full.votes.ids.clear();
  for (uint64_t i = 1; i <= VotingRecord::kIdsMax; ++i) {
    full.votes.ids.push_back({1, i});
  }
  const std::string bytes = EncodeMemory(kName, full);
  EXPECT_EQ(DecodeMemory(kName, bytes).value(), full);
  EXPECT_EQ(CodeOf(Resealed(WithNumber(bytes, 22, 2, limits::kSeedsMax + 1))),
            absl::StatusCode::kDataLoss);
  const size_t ids = kPeersAt + 18 * limits::kSeedsMax + 24;
  EXPECT_EQ(
      CodeOf(Resealed(WithNumber(bytes, ids, 1, VotingRecord::kIdsMax + 1))),
      absl::StatusCode::kDataLoss);
}

TEST(MemoryFileTest, AForgedFileKeepsToTheLimits) {
  struct Case {
    const char* what;
    size_t offset;
    size_t size;
    uint64_t value;
  };
  const Case cases[] = {
      {"no name", 20, 1, 0},
      {"a name that is too long", 20, 1, limits::kNameBytesMax + 1},
      {"a name beyond the end", 20, 1, 64},
      {"an unknown flag", 21, 1, 16},
      {"more peers than there are", 22, 2, 2},
      {"fewer peers than there are", 22, 2, 0},
      {"too many peers", 22, 2, 65535},
      {"no start", 24, 8, 0},
      {"more starts than can be", 24, 8, kStartsMax + 1},
      {"a token that is none", 48, 8, uint64_t{1} << 63},
      {"a session that is too long", 56, 8, uint64_t{1} << 47},
      {"a session that is negative", 56, 8, uint64_t{1} << 63},
      {"more past clusters than there are", 96, 1, 2},
      {"fewer past clusters than there are", 96, 1, 0},
      {"a peer without a port", kPeersAt + 16, 2, 0},
      {"more ids than there are", kVotesAt + 24, 1, 2},
      {"too many ids", kVotesAt + 24, 1, VotingRecord::kIdsMax + 1},
      {"too many voters", kVotesAt + 41, 1, limits::kVotersMax + 1},
      {"voters out of order", kVotesAt + 42, 8, 4},
      {"a past cluster that is none", kPastAt, 16, 0},
      {"an unknown flag there", kPastAt + 16, 1, 1},
      {"too many ids there", kPastAt + 41, 1, VotingRecord::kIdsMax + 1},
  };
  for (const Case& c : cases) {
    const std::string forged =
        Resealed(WithNumber(Bytes(), c.offset, c.size, c.value));
    EXPECT_EQ(CodeOf(forged), absl::StatusCode::kDataLoss) << c.what;
    CheckMemoryHarmless(kName, forged);
  }
}

}  // namespace
}  // namespace cachalot
