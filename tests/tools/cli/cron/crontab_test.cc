#include "tools/cli/cron/crontab.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tools/cli/cron/account.h"
#include "tools/cli/cron/job_command.h"

namespace cachalot::tools {
namespace {

Crontab::Job ParseOnlyJob(const std::string& text) {
  const Crontab crontab = Crontab::Parse(text);
  EXPECT_TRUE(crontab.problems.empty()) << crontab.problems.at(0).text;
  EXPECT_EQ(crontab.jobs.size(), 1U);
  return crontab.jobs.at(0);
}

TEST(CrontabTest, AJobWithoutAUserIsComparedAsOneOfItsRunnersUser) {
  JobCommand command = {.line = ParseOnlyJob("# cachalot: a\n@daily true\n")};
  const auto hash = command.Hash();
  command.line->user = Account::Find("").value_or(Account()).name;
  EXPECT_EQ(command.Hash(), hash);
  command.line->user += "-other";
  EXPECT_NE(command.Hash(), hash);
}

TEST(CrontabTest, ReadsAFileAsPeopleKeepIt) {
  const std::string text =
      "# m h dom mon dow command\n\n"
      "  PATH = /usr/bin:/bin\nMAILTO=\"\"\n"
      "#Cachalot :  backup --retries 2\n"
      "\t30 2\t* *  mon-fri   A=b backup --all # weekdays \n"
      "GREETING=' hello '\n"
      "# cachalot: report\n@daily\treport";
  for (const char* const line_end : {"\n", "\r\n"}) {
    const Crontab crontab =
        Crontab::Parse(absl::StrReplaceAll(text, {{"\n", line_end}}));
    EXPECT_TRUE(crontab.problems.empty());
    ASSERT_EQ(crontab.jobs.size(), 2U);
    const Crontab::Job& backup = crontab.jobs[0];
    EXPECT_EQ(backup.line, 6U);
    EXPECT_EQ(backup.name, "backup");
    EXPECT_THAT(backup.options, testing::ElementsAre("--retries", "2"));
    EXPECT_EQ(backup.schedule, "30 2 * * mon-fri");
    EXPECT_EQ(backup.command, "A=b backup --all # weekdays");
    EXPECT_EQ(backup.variables.All(),
              (Variables{{"MAILTO", ""}, {"PATH", "/usr/bin:/bin"}}));
    EXPECT_EQ(crontab.jobs[1].command, "report");
    EXPECT_EQ(crontab.jobs[1].variables.Get("GREETING"), " hello ");
  }
}

TEST(CrontabTest, ReadsTheNoBreakSpaceOfLatin1ButNotAPartOfALetter) {
  const Crontab::Job job = ParseOnlyJob("\xa0@daily\xa0\xa0voil\xc3\xa0");
  EXPECT_EQ(job.schedule, "@daily");
  EXPECT_EQ(job.command, "voil\xc3\xa0");
}

TEST(CrontabTest, APercentSignBeginsTheInput) {
  const Crontab::Job job =
      ParseOnlyJob(R"x(@daily mail -s "$(date +\%F\n)" joe%Joe,%%100\%)x");
  EXPECT_EQ(job.command, R"x(mail -s "$(date +%F\n)" joe)x");
  EXPECT_EQ(job.input, "Joe,\n\n100%\n");
}

TEST(CrontabTest, AnIntervalMayHaveSeveralWords) {
  EXPECT_EQ(ParseOnlyJob("@every 90s sleep 1").schedule, "@every 90s");
  EXPECT_EQ(ParseOnlyJob("@every 5 minutes w").command, "w");
  EXPECT_EQ(ParseOnlyJob("@every 1h 30m A=1 b").schedule, "@every 1h 30m");
}

TEST(CrontabTest, ADetachedNameIsNeitherPassedOnNorLost) {
  const Crontab crontab =
      Crontab::Parse("# cachalot: old\n#@daily old\n@daily new\n");
  EXPECT_TRUE(crontab.jobs.empty());
  EXPECT_EQ(crontab.problems.at(0).line, 1U);
  EXPECT_EQ(
      ParseOnlyJob("# cachalot: old\n#@daily old\n# cachalot: new\n@daily new")
          .name,
      "new");
}

TEST(CrontabTest, ASystemCrontabHasAColumnOfUsers) {
  const Crontab crontab =
      Crontab::Parse("1 2 * * *\twww-data  a b\n@daily /bin/a b\n@daily a",
                     CrontabFormat::kSystem);
  EXPECT_EQ(crontab.jobs.at(0).user, "www-data");
  EXPECT_EQ(crontab.jobs.at(0).command, "a b");
  EXPECT_EQ(crontab.problems.size(), 2U);
}

TEST(CrontabTest, OnlyAStatedFormatHalvesBackslashes) {
  const std::string line = R"(@daily a\\b)";
  EXPECT_EQ(ParseOnlyJob(line).command, R"(a\\b)");
  EXPECT_EQ(Crontab::Parse(line, CrontabFormat::kUser).jobs.at(0).command,
            R"(a\b)");
}

TEST(CrontabTest, JobsShareTheValuesOfVariables) {
  const Crontab crontab = Crontab::Parse("A=1\nB=1\n@daily a\nB=2\n@daily b");
  const CrontabVariables& first = crontab.jobs.at(0).variables;
  const CrontabVariables& second = crontab.jobs.at(1).variables;
  EXPECT_EQ(first.Find("A").value.data(), second.Find("A").value.data());
  EXPECT_EQ(first.Get("B") + second.Get("B"), "12");
  EXPECT_NE(first.hash(), second.hash());
  EXPECT_EQ(ParseOnlyJob("B=2\nA=1\n@daily b").variables.hash(), second.hash());
}

TEST(CrontabTest, SaysWhatToWriteInstead) {
  for (const auto& [line, advice] :
       Variables{{"RANDOM_DELAY=30", "--spread"},
                 {"@reboot start", "elect"},
                 {"0 30 2 * * * backup", "seconds"},
                 {"30 2 * * *", "a schedule and a command"},
                 {"export A=b", "NAME=VALUE"},
                 {"@daily a\r@daily b", "plain text"}}) {
    const Crontab crontab = Crontab::Parse("# first\n" + line);
    ASSERT_EQ(crontab.problems.size(), 1U) << line;
    EXPECT_EQ(crontab.problems[0].line, 2U);
    EXPECT_THAT(crontab.problems[0].text, testing::HasSubstr(advice));
  }
}

}  // namespace
}  // namespace cachalot::tools
