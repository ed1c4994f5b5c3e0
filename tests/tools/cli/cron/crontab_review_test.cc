#include "tools/cli/cron/crontab_review.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot::tools {
namespace {

std::string WarningsOf(const std::string& text,
                       CrontabFormat format = CrontabFormat::kUnstated) {
  Crontab crontab = Crontab::Parse(text, format);
  std::string warnings;
  for (const Crontab::Problem& warning : ReviewCrontab(crontab, format))
    warnings += warning.text;
  return warnings;
}

TEST(CrontabReviewTest, WarnsOfALineThatLikelyMeansSomethingElse) {
  for (const auto& [text, words] :
       Variables{{"0 0 12 * * MON-FRI x", "sixth field"},
                 {"* 3 * * * /a", "every minute"},
                 {"*/90 * * * * /a", "@every"},
                 {"0 0 1-7 * 1 /a", "also on its weekdays"},
                 {"@daily /a $(date +%F)", "ends the command"},
                 {"@daily /a 100%", "ends the command"},
                 {"@daily /a &>log", "bash"},
                 {"@daily /a\n@daily no-such-user /a", "--format system"},
                 {"@daily cat /a", "--format system"},
                 {"@daily {{ user }} /a", "--format system"},
                 {"SHELL=/no/shell", "no shell"},
                 {"HOME=/no/home", "no directory"},
                 {"PATH=$PATH:/a", "expanded"},
                 {"A=b # c", "comment"},
                 {"MAILTO=a,-oQ/tmp", "ignored"},
                 {"MAILTO=|a", "ignored"},
                 {"MAILFROM=a -C/b", "ignored"},
                 {"TZ=Asia/Tokyo\n@daily /a", "CRON_TZ"},
                 {"CRON_TZ=Asia/Tokyo 0 3 * * * x", "no job"}}) {
    EXPECT_THAT(WarningsOf(text), testing::HasSubstr(words)) << text;
  }
  EXPECT_THAT(WarningsOf("@daily no-such-user /a", CrontabFormat::kSystem),
              testing::HasSubstr("has no user"));
}

TEST(CrontabReviewTest, IsSilentOnAnOrdinaryFile) {
  EXPECT_EQ(
      WarningsOf(
          "MAILTO=\"\"\n*/5 9-17 * * 1-5 cd /a && ./b >c 2>&1\n@daily cat /a"),
      "");
  EXPECT_EQ(WarningsOf("@daily /a &"), "");
  EXPECT_EQ(WarningsOf("HOME=/\n@daily cat /a", CrontabFormat::kUser), "");
}

}  // namespace
}  // namespace cachalot::tools
