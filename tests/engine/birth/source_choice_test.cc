#include "engine/birth/source_choice.h"

#include <cstdint>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr ClusterId kLostCluster = {1, 1};

ValueOffer OfferOfLog(uint64_t index, uint64_t values) {
  return {.end = {kLostCluster, Term(1), LogIndex(index)},
          .source = values,
          .checksum = values};
}

ValueOffer OfferOfBackup(uint64_t tokens, uint64_t values) {
  return {.end = {kLostCluster},
          .is_ordered = true,
          .source = values,
          .checksum = values,
          .tokens = FencingToken(tokens)};
}

TEST(SourceChoiceTest, FoundersWithoutValuesNameNoSource) {
  const SourceChoice choice = ChooseSource({{"a", {}}, {"b", {}}});
  EXPECT_EQ(choice.source, 0);
  EXPECT_FALSE(choice.is_contested);
}

TEST(SourceChoiceTest, LogsWithEqualValuesAreOneSource) {
  const SourceChoice choice = ChooseSource(
      {{"a", OfferOfLog(5, 7)}, {"b", OfferOfLog(9, 7)}, {"c", {}}});
  EXPECT_EQ(choice.source, 7);
  EXPECT_FALSE(choice.is_contested);
}

TEST(SourceChoiceTest, TheLaterLogIsTheLatestEvenWithoutValues) {
  ValueOffer later = OfferOfLog(9, 8);
  SourceChoice choice = ChooseSource({{"a", OfferOfLog(5, 7)}, {"b", later}});
  EXPECT_TRUE(choice.is_contested && !choice.is_ordered);
  EXPECT_EQ(choice.latest, "b");
  EXPECT_EQ(choice.source, 8);
  later.is_empty = true;
  choice = ChooseSource({{"a", OfferOfLog(5, 7)}, {"b", later}});
  EXPECT_EQ(choice.source, 0);
}

TEST(SourceChoiceTest, AnOperatorsBackupKeepsAllLogsOut) {
  const SourceChoice choice =
      ChooseSource({{"a", OfferOfLog(5, 7)}, {"b", OfferOfBackup(1, 8)}});
  EXPECT_EQ(choice.source, 8);
  EXPECT_FALSE(choice.is_contested);
}

TEST(SourceChoiceTest, TokensTellWhichBackupIsTheLatestUnlessTheyAreEqual) {
  SourceChoice choice = ChooseSource(
      {{"a", OfferOfBackup(1, 7)}, {"b", OfferOfBackup(2, 8)}, {"c", {}}});
  EXPECT_TRUE(choice.is_contested && choice.is_ordered);
  EXPECT_THAT(choice.founders, testing::ElementsAre("a", "b"));
  EXPECT_EQ(choice.latest, "b");
  choice =
      ChooseSource({{"a", OfferOfBackup(1, 7)}, {"b", OfferOfBackup(1, 8)}});
  EXPECT_TRUE(choice.is_contested);
  EXPECT_EQ(choice.latest, "");
}

}  // namespace
}  // namespace cachalot
