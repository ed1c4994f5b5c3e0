#include "engine/jobs/job_status.h"

#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/jobs/field_text.h"

namespace cachalot {
namespace {

// Keeps the status within the limit of a value, even if every byte is escaped.
constexpr size_t kTextBytesMax = 512;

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

}  // namespace

JobStatus JobStatus::Parse(absl::string_view text) {
  using Field = std::pair<absl::string_view, absl::string_view>;
  std::map<absl::string_view, absl::string_view> fields;
  for (const absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    fields.insert(Field(absl::StrSplit(line, absl::MaxSplits(": ", 1))));
  }
  const auto take = [&fields](absl::string_view name, auto& value) {
    const auto field = fields.extract(name);
    auto parsed = value;
    if (!field.empty() && FromField(field.mapped(), parsed)) value = parsed;
  };
  JobStatus status;
  VisitStatusFields(status, take);
  if (fields.contains("current-start")) {
    VisitRunFields("current", status.current.emplace(), take);
  }
  if (fields.contains("last-start")) {
    VisitRunFields("last", status.last.emplace(), take);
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
  if (last.has_value()) VisitRunFields("last", *last, add);
  return text + unknown_lines;
}

void JobStatus::EndRun(int exit_code, std::optional<absl::Duration> duration) {
  last = std::exchange(current, std::nullopt);
  last->exit_code = exit_code;
  last->duration = duration;
  ++runs;
  if (exit_code == 0) {
    last_success = last->start;
  } else {
    ++failures;
  }
}

}  // namespace cachalot
