#include "engine/storage/change_codec.h"

#include <string>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr char kName[] = "orders";

bool IsRefused(const std::string& bytes) {
  return absl::IsDataLoss(DecodeChange(kName, bytes).status());
}

TEST(ChangeCodecTest, WhatIsEncodedIsDecoded) {
  StateChange change;
  change.identity = Identity{{1, 2}, {3, 4}, FencingToken(5), absl::Seconds(6)};
  change.snapshot.emplace().configuration.voters = {
      {{1, 2}, Address::V4(10, 0, 0, 1, 7946)}};
  change.entries.push_back({.kind = EntryKind::kConfiguration});
  change.memory.emplace().starts = 7;
  change.witnessed.push_back({{8, 9}, 10, {Term(11), LogIndex(12), true}});
  const StateChange decoded =
      DecodeChange(kName, EncodeChange(kName, change)).value();
  EXPECT_EQ(decoded.identity, change.identity);
  EXPECT_EQ(decoded.snapshot, change.snapshot);
  EXPECT_EQ(decoded.entries, change.entries);
  EXPECT_EQ(decoded.memory, change.memory);
  EXPECT_EQ(decoded.witnessed, change.witnessed);
}

TEST(ChangeCodecTest, RefusesMissingAndSurplusBytes) {
  const std::string bytes = EncodeChange(kName, {.term = Term(1)});
  EXPECT_TRUE(IsRefused(bytes.substr(0, bytes.size() - 1)));
  EXPECT_TRUE(IsRefused(bytes + '\0'));
}

TEST(ChangeCodecTest, RefusesAnImpossibleTokenAlsoBeforeAValidPart) {
  StateChange change;
  change.identity.emplace().token_base = FencingToken(FencingToken::kMax);
  change.parts.emplace_back();
  std::string bytes = EncodeChange(kName, change);
  ASSERT_FALSE(IsRefused(bytes));
  bytes.at(bytes.find('\x7f')) = '\xff';
  EXPECT_TRUE(IsRefused(bytes));
  change.identity = Identity{.quarantine = -absl::Seconds(1)};
  EXPECT_TRUE(IsRefused(EncodeChange(kName, change)));
}

TEST(ChangeCodecTest, RefusesACountBeyondTheBytes) {
  std::string bytes = EncodeChange(kName, {.witnessed = {Witnessed()}});
  // The count follows the eight bytes that name the parts.
  EXPECT_TRUE(IsRefused(bytes.replace(8, 8, 8, '\xff')));
}

}  // namespace
}  // namespace cachalot
