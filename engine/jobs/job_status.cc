#include "engine/jobs/job_status.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/jobs/field_text.h"

namespace cachalot {
namespace {

// Keeps the status within the limit of a value, even if every byte is escaped.
constexpr size_t kTextBytesMax = 512;
// The history leaves room for the texts that another runner may write.
constexpr size_t kBytesWithHistoryMax = 3072;

// The text of a field. Empty: the field is left out.
std::string ToField(const std::string& text) {
  const std::string escaped = EncodeField(text);
  return escaped.size() <= kTextBytesMax
             ? escaped
             : EncodeField(text.substr(0, kTextBytesMax / 4)) + "...";
}
std::string ToField(bool value) { return value ? "yes" : ""; }
std::string ToField(int number) { return absl::StrCat(number); }
std::string ToField(uint64_t number) { return absl::StrCat(number); }
std::string ToField(FencingToken token) {
  return token.IsNone() ? "" : token.ToString();
}
std::string ToField(absl::Duration time) { return absl::FormatDuration(time); }
std::string ToField(absl::Time time) {
  return absl::FormatTime(time, absl::UTCTimeZone());
}
template <typename Value>
std::string ToField(const std::optional<Value>& value) {
  return value.has_value() ? ToField(*value) : "";
}

// False if `text` is malformed.
bool FromField(absl::string_view text, std::string& value) {
  value = DecodeField(text);
  return true;
}
bool FromField(absl::string_view text, bool& value) {
  return absl::SimpleAtob(text, &value);
}
bool FromField(absl::string_view text, int& value) {
  return absl::SimpleAtoi(text, &value);
}
bool FromField(absl::string_view text, uint64_t& value) {
  return absl::SimpleAtoi(text, &value);
}
bool FromField(absl::string_view text, FencingToken& value) {
  value = FencingToken::Parse(text).value_or(FencingToken());
  return !value.IsNone();
}
bool FromField(absl::string_view text, absl::Duration& value) {
  return absl::ParseDuration(text, &value);
}
bool FromField(absl::string_view text, absl::Time& value) {
  return absl::ParseTime(absl::RFC3339_full, text, &value, nullptr);
}
template <typename Value>
bool FromField(absl::string_view text, std::optional<Value>& value) {
  if (!FromField(text, value.emplace())) value.reset();
  return value.has_value();
}

// These names are the stored format.
void VisitStatusFields(auto& status, const auto& visit) {
  visit("token", status.token);
  visit("host", status.host);
  visit("schedule", status.schedule);
  visit("zone", status.zone);
  visit("next-tick", status.next_tick);
  visit("last-success", status.last_success);
  visit("runs", status.runs);
  visit("failures", status.failures);
  visit("triggered", status.triggered_at);
  visit("retired", status.retired_at);
  visit("resumed", status.resumed_at);
  visit("alert-after", status.alert_after);
}

void VisitRunFields(const std::string& which, auto& run, const auto& visit) {
  visit(which + "-tick", run.tick);
  visit(which + "-start", run.start);
  visit(which + "-host", run.host);
  visit(which + "-triggered", run.is_triggered);
  if (which != "last") return;
  visit(which + "-exit-code", run.exit_code);
  visit(which + "-duration", run.duration);
}

std::string NameOfPastRun(size_t place) { return absl::StrCat("run-", place); }

// "START TICK DURATION EXIT-CODE ATTEMPT TRIGGERED HOST", in milliseconds.
std::string ToLine(const JobRun& run) {
  return absl::StrCat(
      absl::ToUnixMillis(run.start), " ", absl::ToUnixMillis(run.tick), " ",
      run.duration.has_value() ? absl::ToInt64Milliseconds(*run.duration) : -1,
      " ", run.exit_code, " ", run.attempt, run.is_triggered ? " 1 " : " 0 ",
      ToField(run.host));
}

std::optional<JobRun> ParsePastRun(absl::string_view line) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, absl::MaxSplits(' ', 6));
  JobRun run;
  int64_t start = 0;
  int64_t tick = 0;
  int64_t duration = 0;
  if (words.size() != 7 || !absl::SimpleAtoi(words[0], &start) ||
      !absl::SimpleAtoi(words[1], &tick) ||
      !absl::SimpleAtoi(words[2], &duration) ||
      !absl::SimpleAtoi(words[3], &run.exit_code) ||
      !absl::SimpleAtoi(words[4], &run.attempt) ||
      !absl::SimpleAtob(words[5], &run.is_triggered)) {
    return std::nullopt;
  }
  run.start = absl::FromUnixMillis(start);
  run.tick = absl::FromUnixMillis(tick);
  if (duration >= 0) run.duration = absl::Milliseconds(duration);
  run.host = DecodeField(words[6]);
  return run;
}

// "START DUE RECORD". It counts only while the run of START is the last one.
std::optional<JobRetry> ParseRetry(absl::string_view line, const JobRun& last) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, absl::MaxSplits(' ', 2));
  int64_t due = 0;
  if (words.size() != 3 || !absl::SimpleAtoi(words[1], &due) ||
      words[0] != absl::StrCat(absl::ToUnixMillis(last.start))) {
    return std::nullopt;
  }
  return JobRetry{absl::FromUnixMillis(due), DecodeField(words[2])};
}

std::string NameOfDrop(size_t place) { return absl::StrCat("drop-", place); }

// "FIRST LAST COUNT ATTEMPT REASON", in milliseconds.
std::string ToLine(const JobDrop& drop) {
  return absl::StrCat(absl::ToUnixMillis(drop.first), " ",
                      absl::ToUnixMillis(drop.last), " ", drop.count, " ",
                      drop.attempt, " ", ToField(drop.reason));
}

std::optional<JobDrop> ParseDrop(absl::string_view line) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, absl::MaxSplits(' ', 4));
  JobDrop drop;
  int64_t first = 0;
  int64_t last = 0;
  if (words.size() != 5 || !absl::SimpleAtoi(words[0], &first) ||
      !absl::SimpleAtoi(words[1], &last) ||
      !absl::SimpleAtoi(words[2], &drop.count) ||
      !absl::SimpleAtoi(words[3], &drop.attempt)) {
    return std::nullopt;
  }
  drop.first = absl::FromUnixMillis(first);
  drop.last = absl::FromUnixMillis(last);
  drop.reason = DecodeField(words[4]);
  return drop;
}

// "TOKEN COMMAND". A stored status may have the line of a predecessor, so the
// line counts only with the token of the status.
uint64_t ParseCommandHash(absl::string_view line, FencingToken token) {
  uint64_t command = 0;
  return absl::ConsumePrefix(&line, token.ToString() + " ") &&
                 absl::SimpleAtoi(line, &command)
             ? command
             : 0;
}

// "TOKEN FINGERPRINT OFFSET", which counts under the same condition.
std::optional<ScheduleNote> ParseScheduleNote(absl::string_view line,
                                              FencingToken token) {
  const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
  ScheduleNote note;
  if (words.size() != 3 || words[0] != token.ToString() ||
      !FromField(words[1], note.fingerprint) ||
      !FromField(words[2], note.utc_offset)) {
    return std::nullopt;
  }
  return note;
}

// "TOKEN TIME", which counts under the same condition.
std::optional<absl::Time> ParseAccountedThrough(absl::string_view line,
                                                FencingToken token) {
  std::optional<absl::Time> time;
  if (absl::ConsumePrefix(&line, token.ToString() + " ")) FromField(line, time);
  return time;
}

// "TIME COMMAND HOST".
std::optional<JobConflict> ParseConflict(absl::string_view line) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, absl::MaxSplits(' ', 2));
  JobConflict conflict;
  if (words.size() != 3 || !FromField(words[0], conflict.noted_at) ||
      !FromField(words[1], conflict.command)) {
    return std::nullopt;
  }
  conflict.host = DecodeField(words[2]);
  return conflict;
}

// In a status that 0.10.0 has stored, the last run may be ahead of the history.
void AddLastRun(JobRun last, std::vector<JobRun>& history) {
  if (!history.empty() &&
      absl::ToUnixMillis(history[0].start) == absl::ToUnixMillis(last.start)) {
    last.attempt = history[0].attempt;
    history[0] = std::move(last);
    return;
  }
  history.insert(history.begin(), std::move(last));
  if (history.size() > JobStatus::kHistoryMax) history.pop_back();
}

}  // namespace

JobStatus JobStatus::Parse(absl::string_view text) {
  using Field = std::pair<absl::string_view, absl::string_view>;
  std::map<absl::string_view, absl::string_view> fields;
  for (const absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    fields.insert(Field(absl::StrSplit(line, absl::MaxSplits(": ", 1))));
  }
  const auto take_text = [&fields](absl::string_view name) {
    const auto field = fields.extract(name);
    return field.empty() ? absl::string_view() : field.mapped();
  };
  const auto take = [&take_text](absl::string_view name, auto& value) {
    const absl::string_view field = take_text(name);
    auto parsed = value;
    if (!field.empty() && FromField(field, parsed)) value = parsed;
  };
  JobStatus status;
  VisitStatusFields(status, take);
  take("dropped", status.dropped);
  status.command = ParseCommandHash(take_text("command"), status.token);
  status.schedule_note =
      ParseScheduleNote(take_text("schedule-note"), status.token);
  status.accounted_through =
      ParseAccountedThrough(take_text("accounted-through"), status.token);
  status.conflict = ParseConflict(take_text("conflict"));
  for (size_t i = 0; i < kHistoryMax; ++i) {
    if (std::optional<JobRun> run = ParsePastRun(take_text(NameOfPastRun(i))))
      status.history.push_back(*std::move(run));
    if (std::optional<JobDrop> drop = ParseDrop(take_text(NameOfDrop(i))))
      status.drops.push_back(*std::move(drop));
    if (auto end = ForcedEnd::Parse(take_text(absl::StrCat("end-", i))))
      status.forced_ends.push_back(*std::move(end));
  }
  if (fields.contains("last-start")) {
    JobRun last;
    VisitRunFields("last", last, take);
    AddLastRun(std::move(last), status.history);
  }
  const JobRun* const last = status.last();
  const absl::string_view retry = take_text("retry");
  if (fields.contains("current-start")) {
    JobRun& current = status.current.emplace();
    VisitRunFields("current", current, take);
    if (last != nullptr && last->tick == current.tick &&
        last->is_triggered == current.is_triggered)
      current.attempt = last->attempt + 1;
  } else if (last != nullptr) {
    status.retry = ParseRetry(retry, *last);
  }
  for (const auto& [name, value] : fields) {
    absl::StrAppend(&status.unknown_lines, name, ": ", value, "\n");
  }
  return status;
}

std::string JobStatus::ToString() const {
  std::string text;
  const auto add = [&text](absl::string_view name, const auto& value) {
    const std::string field = ToField(value);
    if (!field.empty()) absl::StrAppend(&text, name, ": ", field, "\n");
  };
  VisitStatusFields(*this, add);
  if (current.has_value()) VisitRunFields("current", *current, add);
  if (last() != nullptr) VisitRunFields("last", *last(), add);
  if (last() != nullptr && retry.has_value() && !current.has_value()) {
    add("retry",
        absl::StrCat(absl::ToUnixMillis(last()->start), " ",
                     absl::ToUnixMillis(retry->due), " ", retry->record));
  }
  if (dropped != 0) add("dropped", dropped);
  if (command != 0)
    add("command", absl::StrCat(token.ToString(), " ", command));
  if (schedule_note.has_value()) {
    add("schedule-note",
        absl::StrCat(token.ToString(), " ", schedule_note->fingerprint, " ",
                     schedule_note->utc_offset));
  }
  if (accounted_through.has_value()) {
    add("accounted-through",
        absl::StrCat(token.ToString(), " ", ToField(*accounted_through)));
  }
  if (conflict.has_value()) {
    add("conflict", absl::StrCat(ToField(conflict->noted_at), " ",
                                 conflict->command, " ", conflict->host));
  }
  text += unknown_lines;
  for (size_t i = 0; i < history.size(); ++i) {
    const std::string line =
        absl::StrCat(NameOfPastRun(i), ": ", ToLine(history[i]), "\n");
    // The first line has the attempt of the last run, which bounds the retries.
    if (i > 0 && text.size() + line.size() > kBytesWithHistoryMax) break;
    text += line;
  }
  for (size_t i = 0; i < drops.size(); ++i) {
    const std::string line =
        absl::StrCat(NameOfDrop(i), ": ", ToLine(drops[i]), "\n");
    if (text.size() + line.size() > kBytesWithHistoryMax) break;
    text += line;
  }
  for (size_t i = 0; i < forced_ends.size(); ++i) {
    const std::string line =
        absl::StrCat("end-", i, ": ", forced_ends[i].ToLine(), "\n");
    if (text.size() + line.size() > kBytesWithHistoryMax) break;
    text += line;
  }
  return text;
}

void JobStatus::EndRun(int exit_code, std::optional<absl::Duration> duration) {
  JobRun& run = *history.insert(history.begin(), *std::move(current));
  current.reset();
  run.exit_code = exit_code;
  run.duration = duration;
  ++runs;
  if (exit_code == 0) {
    last_success = run.start;
  } else {
    ++failures;
  }
  if (history.size() > kHistoryMax) history.pop_back();
}

void JobStatus::AddDrop(const JobDrop& drop) {
  dropped += drop.count;
  const auto divides = [this](const JobRun& run) {
    return !run.is_triggered && run.tick >= drops[0].first;
  };
  if (!drops.empty() && drops[0].reason == drop.reason &&
      drops[0].attempt == 1 && drop.attempt == 1 &&
      drops[0].last < drop.first &&
      (last() == nullptr || last()->tick < drops[0].first) &&
      !(current.has_value() && divides(*current)) &&
      absl::c_none_of(history, divides)) {
    drops[0].last = drop.last;
    drops[0].count += drop.count;
    return;
  }
  drops.insert(drops.begin(), drop);
  if (drops.size() > kHistoryMax) drops.pop_back();
}

void JobStatus::Retire(absl::Time now) {
  retired_at = retired_at.value_or(now);
  triggered_at.reset();
}

void JobStatus::Resume(absl::Time now) {
  if (std::exchange(retired_at, std::nullopt).has_value()) resumed_at = now;
}

}  // namespace cachalot
