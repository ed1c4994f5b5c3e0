#include "tools/cli/cron/migration.h"

#include <set>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot::tools {
namespace {

std::string NameOf(const std::string& text) {
  return SuggestNames(Crontab::Parse(text)).begin()->second;
}

TEST(MigrationTest, ANameSaysWhatTheJobDoes) {
  for (const auto& [text, stem] : Variables{
           {"@daily cd /srv && nice -n 5 ./backup.sh >/dev/null 2>&1",
            "backup"},
           {"@daily A=1 python3.11 /opt/manage.py clearsessions",
            "manage-clearsessions"},
           {"@daily /bin/bash -l -c 'cd /a && bundle exec rake mail:send'",
            "rake-mail-send"},
           {"@daily [ -x /a ] && . /etc/b; (cd /; sweep)", "sweep"},
           {"@daily curl -u me:secret https://me:secret@example.org/secret",
            "curl-example-org"},
           {"@daily PASSWORD='top secret' pg_dump db", "pg_dump-db"},
           {"@daily curl -H 'Authorization: Bearer secret'", "curl"},
           {"@daily cd / && run-parts --report /etc/cron.daily",
            "run-parts-etc-cron-daily"},
           {"#Ansible: None\n@daily . /data/dyndns.sh", "dyndns"},
           {"#Ansible: Rotate the logs\n@daily a", "rotate-the-logs"},
           {"#Ansible: disabled\n#@daily a\n@daily b", "b"},
           {"# Puppet Name: db::dump\nA=1\n@daily a", "db-dump"}}) {
    EXPECT_THAT(NameOf(text), testing::MatchesRegex(stem + "-[0-9a-f]{6}"));
  }
}

TEST(MigrationTest, DifferentJobsOfDifferentFilesGetDifferentNames) {
  std::set<std::string> names;
  for (const char* const text :
       {"@daily cd /a; ./task", "@daily cd /b; ./task", "@hourly cd /b; ./task",
        "HOME=/a\n@daily ./task", "HOME=/b\n@daily ./task",
        "STAGE=a\n@daily ./task", "STAGE=b\n@daily ./task"}) {
    EXPECT_TRUE(names.insert(NameOf(text)).second) << text;
  }
}

TEST(MigrationTest, AddsNamesAZoneAndAUserAndChangesNothingElse) {
  const std::string text = "# note\r\n @daily  a \r\n@daily a";
  EXPECT_TRUE(NeedsZone(Crontab::Parse(text)));
  const std::string moved =
      Migrate(text, Crontab::Parse(text), "Asia/Tokyo", "joe");
  EXPECT_THAT(moved,
              testing::MatchesRegex("CRON_TZ=Asia/Tokyo\r\n# note\r\n"
                                    "# cachalot: a-.{6}\r\n @daily  joe a \r\n"
                                    "# cachalot: a-.{6}\r\n@daily joe a"));
  const Crontab crontab = Crontab::Parse(moved, CrontabFormat::kSystem);
  EXPECT_NE(crontab.jobs.at(0).name, crontab.jobs.at(1).name);
  EXPECT_EQ(Migrate(moved, crontab, "", ""), moved);
}

TEST(MigrationTest, AJobKeepsThePathOfTheMachine) {
  const auto path = [](const std::string& text, const char* environment) {
    return FindPathToKeep(Crontab::Parse(text), environment);
  };
  const char* const ubuntu = "A=b\nPATH=\"/snap/bin:/bin:/usr/bin\"\n";
  EXPECT_EQ(path("@daily a", ubuntu), "/snap/bin:/bin:/usr/bin");
  EXPECT_EQ(path("@daily a\nPATH=/b\n@daily b", ubuntu),
            "/snap/bin:/bin:/usr/bin");
  EXPECT_EQ(path("@daily a", "PATH=/opt:/bin"), "/opt:/bin:/usr/bin");
  EXPECT_EQ(path("@daily a", "A=b"), "");
  EXPECT_EQ(path("PATH=/b\n@daily a", ubuntu), "");
  EXPECT_EQ(path("# cachalot: a\n@daily a", ubuntu), "");

  const std::string text = "@daily a\nPATH=/b\n@daily b";
  const Crontab moved =
      Crontab::Parse(Migrate(text, Crontab::Parse(text), "UTC", "", "/a"));
  EXPECT_EQ(moved.jobs.at(0).variables.Get("PATH"), "/a");
  EXPECT_EQ(moved.jobs.at(1).variables.Get("PATH"), "/b");
}

TEST(MigrationTest, AFileWithNamesStaysInUtc) {
  EXPECT_FALSE(NeedsZone(Crontab::Parse("# cachalot: a\n@daily a\n@daily b")));
}

}  // namespace
}  // namespace cachalot::tools
