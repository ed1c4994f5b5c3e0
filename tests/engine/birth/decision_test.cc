#include "engine/birth/decision.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

// The words of the README, in the order of the enumerators.
constexpr std::array kDirectoryWords = {"blank", "metadata", "log"};
constexpr std::array kClaimWords = {"nothing", "earlier cluster",
                                    "different sources", "other leader"};
constexpr std::array kOrderWords = {"none",    "init",    "leave",
                                    "replace", "recover", "dissolve"};
constexpr std::array kDecisionWords = {
    "join",       "bootstrap",      "bootstrap alone", "give up log",
    "await init", "await recovery", "await source",    "await dissolution"};

std::vector<Situation> ListSituations() {
  std::vector<Situation> all;
  for (size_t directory = 0; directory < kDirectoryWords.size(); ++directory) {
    for (size_t claim = 0; claim < kClaimWords.size(); ++claim) {
      for (size_t order = 0; order < kOrderWords.size(); ++order) {
        for (const bool awaits_init : {false, true}) {
          all.push_back({static_cast<Situation::Directory>(directory),
                         static_cast<Situation::Claim>(claim),
                         static_cast<Situation::Order>(order), awaits_init});
        }
      }
    }
  }
  return all;
}

std::array<std::string, 4> InWords(const Situation& situation) {
  return {kDirectoryWords.at(static_cast<size_t>(situation.directory)),
          kClaimWords.at(static_cast<size_t>(situation.claim)),
          kOrderWords.at(static_cast<size_t>(situation.order)),
          situation.awaits_init ? "yes" : "no"};
}

using DecisionRow = std::vector<std::string>;

std::vector<DecisionRow> ReadDecisionTable() {
  std::ifstream readme("engine/birth/README.md");
  std::string line;
  while (std::getline(readme, line) &&
         !absl::StartsWith(line, "| directory | peers report |")) {
  }
  std::getline(readme, line);  // the rule below the heading
  std::vector<DecisionRow> rows;
  while (std::getline(readme, line) && !line.empty()) {
    DecisionRow row = absl::StrSplit(line, '|', absl::SkipEmpty());
    for (std::string& cell : row) absl::StripAsciiWhitespace(&cell);
    rows.push_back(row);
  }
  return rows;
}

bool RowMatches(const DecisionRow& row, const Situation& situation) {
  const std::array<std::string, 4> words = InWords(situation);
  for (size_t i = 0; i < words.size(); ++i) {
    const std::vector<std::string> listed = absl::StrSplit(row.at(i), ", ");
    if (row[i] != "any" && !std::ranges::contains(listed, words.at(i)))
      return false;
  }
  return true;
}

TEST(DecisionTest, TheReadmeHasTheDecisionForEveryInput) {
  const std::vector<DecisionRow> rows = ReadDecisionTable();
  std::set<DecisionRow> used;
  for (const Situation& situation : ListSituations()) {
    SCOPED_TRACE(testing::PrintToString(InWords(situation)));
    const auto row = absl::c_find_if(rows, [&](const DecisionRow& each) {
      return RowMatches(each, situation);
    });
    ASSERT_NE(row, rows.end());
    EXPECT_EQ(row->at(4),
              kDecisionWords.at(static_cast<size_t>(Decide(situation))));
    used.insert(*row);
  }
  EXPECT_EQ(used.size(), rows.size());
}

TEST(DecisionTest, OnlyAnOrderEndsALogOrReplacesAKnownCluster) {
  using enum Situation::Directory;
  using Order = Situation::Order;
  for (const Situation& situation : ListSituations()) {
    if (situation.order != Order::kNone && situation.order != Order::kInit)
      continue;
    SCOPED_TRACE(testing::PrintToString(InWords(situation)));
    const Decision decision = Decide(situation);
    const bool is_first_start =
        situation.directory == kBlank &&
        situation.claim == Situation::Claim::kNone &&
        (!situation.awaits_init || situation.order == Order::kInit);
    EXPECT_EQ(decision == Decision::kBootstrap, is_first_start);
    EXPECT_NE(decision, Decision::kBootstrapAlone);
    EXPECT_NE(decision, Decision::kGiveUpLog);
    EXPECT_FALSE(situation.directory == kLog && decision == Decision::kJoin);
  }
}

TEST(DecisionTest, FoundersWithDifferentSourcesNeverBootstrapTogether) {
  for (const Situation& situation : ListSituations()) {
    if (situation.claim != Situation::Claim::kDifferentSources) continue;
    EXPECT_NE(Decide(situation), Decision::kBootstrap)
        << testing::PrintToString(InWords(situation));
  }
}

}  // namespace
}  // namespace cachalot
