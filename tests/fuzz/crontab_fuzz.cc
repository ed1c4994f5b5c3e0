// Any bytes as a crontab, a schedule, /etc/environment and the output of a job.
// crontab_corpus.txt has the inputs that libFuzzer has found.

#include <algorithm>
#include <fstream>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/jobs/cron_schedule.h"
#include "engine/jobs/field_text.h"
#include "tests/fuzz/corpus.h"
#include "tools/cli/cron/crontab.h"
#include "tools/cli/cron/crontab_review.h"
#include "tools/cli/cron/environment_file.h"
#include "tools/cli/cron/mail_message.h"
#include "tools/cli/cron/migration.h"

namespace cachalot::crontab_fuzz {
namespace {

using tools::Crontab;
using tools::CrontabFormat;

// Ticks rise, and the three ways to find them agree.
void CheckSchedule(absl::string_view text) {
  const absl::StatusOr<CronSchedule> schedule = CronSchedule::Parse(text);
  if (!schedule.ok()) {
    CHECK(!absl::StrContains(schedule.status().message(), '\n'));
    return;
  }
  const absl::Time now = absl::FromUnixSeconds(1'800'000'000);
  const absl::Time tick = schedule->After(now);
  CHECK(tick > now);
  CHECK(tick != absl::InfiniteFuture());
  CHECK(schedule->UpTo(tick) == tick);
  CHECK(schedule->Count(tick, tick) == 1);
  CHECK(CronSchedule::Parse(schedule->text())->Fingerprint() ==
        schedule->Fingerprint());
}

auto WorkOf(const Crontab::Job& job) {
  return std::tuple(job.schedule, job.command, job.input, job.variables.All());
}

// The same jobs and problems, but perhaps with other commands and values.
void CheckSameStructure(const Crontab& one, const Crontab& other) {
  CHECK(one.problems.size() == other.problems.size());
  CHECK(absl::c_equal(one.jobs, other.jobs, [](const auto& a, const auto& b) {
    return std::tie(a.line, a.name, a.options, a.schedule, a.user) ==
           std::tie(b.line, b.name, b.options, b.schedule, b.user);
  }));
  CHECK(absl::c_equal(
      one.variables, other.variables,
      [](const auto& a, const auto& b) { return a.name == b.name; }));
}

// A migration names every job, and changes none.
void CheckMigration(const std::string& text, const Crontab& crontab,
                    CrontabFormat format) {
  const bool adds_user = format == CrontabFormat::kUser;
  const Crontab moved =
      Crontab::Parse(Migrate(text, crontab, "", adds_user ? "root" : ""),
                     adds_user ? CrontabFormat::kSystem : format);
  if (!crontab.problems.empty()) return;
  CHECK(moved.problems.empty()) << moved.problems.front().text;
  CHECK(moved.jobs.size() == crontab.jobs.size());
  std::set<std::string> names;
  for (const Crontab::Job& job : crontab.jobs) names.insert(job.name);
  for (size_t i = 0; i < moved.jobs.size(); ++i) {
    const Crontab::Job& before = crontab.jobs[i];
    const Crontab::Job& after = moved.jobs[i];
    CHECK(WorkOf(after) == WorkOf(before));
    CHECK(after.user == (adds_user ? "root" : before.user));
    CHECK(before.name.empty() ? names.insert(after.name).second
                              : after.name == before.name);
  }
}

std::string DecodeQuotedPrintable(absl::string_view body) {
  std::string text;
  while (!body.empty()) {
    if (absl::ConsumePrefix(&body, "=\n")) continue;
    const bool is_code = absl::ConsumePrefix(&body, "=");
    text += is_code ? absl::HexStringToBytes(body.substr(0, 2))[0] : body[0];
    body.remove_prefix(is_code ? 2 : 1);
  }
  return text;
}

// The mail keeps the limits of RFC 5322, and its body is the output.
void CheckMail(const Crontab::Job& job, const std::string& output) {
  const std::string mail = ComposeMail(job, {.user = job.user}, output);
  for (const absl::string_view line : absl::StrSplit(mail, '\n')) {
    CHECK(line.size() <= 998);
    CHECK(tools::IsPlainLine(line));
  }
  const absl::string_view headers(mail.data(), mail.find("\n\n"));
  CHECK(absl::StrContains(headers, "\nContent-Transfer-Encoding: "));
  CHECK(absl::c_all_of(headers, [](char letter) {
    return letter == '\n' || (letter >= ' ' && letter <= '~');
  }));
  if (job.variables.Find("CONTENT_TYPE").line != 0 ||
      job.variables.Find("CONTENT_TRANSFER_ENCODING").line != 0)
    return;
  const std::string body = mail.substr(headers.size() + 2);
  CHECK(
      (absl::EndsWith(headers, "8bit") ? body : DecodeQuotedPrintable(body)) ==
      absl::StrCat(absl::StripSuffix(output, "\n"), "\n"));
}

void CheckExcerpt(const std::string& output) {
  constexpr size_t kPartBytes = 32;
  tools::OutputExcerpt whole(kPartBytes);
  tools::OutputExcerpt by_lines(kPartBytes);
  whole.Append(output);
  for (size_t start = 0, end = 0; start < output.size(); start = end) {
    end = std::min(output.find('\n', start), output.size() - 1) + 1;
    by_lines.Append(output.substr(start, end - start));
  }
  const std::string text = whole.ToString();
  CHECK(text == by_lines.ToString());
  CHECK(output.size() <= 2 * kPartBytes
            ? text == output
            : text.ends_with(output.substr(output.size() - kPartBytes / 4)));
}

void CheckCrontab(const std::string& text, CrontabFormat format) {
  Crontab crontab = Crontab::Parse(text, format);
  CheckSameStructure(crontab, Crontab::Parse(WithPlainSpaces(text), format));
  CheckSameStructure(
      crontab,
      Crontab::Parse(absl::StrReplaceAll(text, {{"\n", "\r\n"}}), format));
  CheckMigration(text, crontab, format);
  for (const Crontab::Job& job : crontab.jobs) {
    CHECK(!job.command.empty());
    CHECK(tools::IsPlainLine(job.command));
    CHECK(job.user.empty() == (format != CrontabFormat::kSystem));
  }
  // The rest is slow, and treats all jobs alike.
  if (crontab.jobs.size() > 1)
    crontab.jobs.erase(crontab.jobs.begin(), crontab.jobs.end() - 1);
  for (const Crontab::Job& job : crontab.jobs) {
    CheckSchedule(job.schedule);
    CheckMail(job, text);
  }
  for (const Crontab::Problem& warning : ReviewCrontab(crontab, format))
    CHECK(warning.line > 0);
}

// setenv() takes each variable whole.
void CheckEnvironment(const std::string& text) {
  tools::Variables variables;
  tools::ApplyEnvironmentFile(text, variables);
  for (const auto& [name, value] : variables) {
    CHECK(!name.empty());
    CHECK(name.find_first_of("= \t") == std::string::npos);
    CHECK(tools::IsPlainLine(name + value));
    CHECK((name + value).find_first_of("#\n") == std::string::npos);
  }
  tools::Variables with_crlf;
  tools::ApplyEnvironmentFile(absl::StrReplaceAll(text, {{"\n", "\r\n"}}),
                              with_crlf);
  CHECK(with_crlf == variables);
}

void TakeInput(const std::string& input) {
  CHECK(DecodeField(EncodeField(input)) == input);
  CheckSchedule(input);
  CheckEnvironment(input);
  CheckExcerpt(input);
  constexpr CrontabFormat kFormats[] = {
      CrontabFormat::kUnstated, CrontabFormat::kUser, CrontabFormat::kSystem};
  CheckCrontab(input, kFormats[input.size() % 3]);
}

// One input on each line, as EncodeField() writes it.
std::vector<std::string> Corpus() {
  std::ifstream file("tests/fuzz/crontab_corpus.txt");
  std::vector<std::string> inputs;
  for (std::string line; std::getline(file, line);)
    inputs.push_back(DecodeField(line));
  CHECK(!inputs.empty()) << "cannot read tests/fuzz/crontab_corpus.txt";
  return inputs;
}

const FuzzTarget kTarget("crontab_fuzz", TakeInput, Corpus);

}  // namespace
}  // namespace cachalot::crontab_fuzz
