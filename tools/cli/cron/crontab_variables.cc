#include "tools/cli/cron/crontab_variables.h"

#include "absl/strings/str_cat.h"
#include "engine/base/checksum.h"

namespace cachalot::tools {

void CrontabVariables::Set(size_t line, const std::string& name,
                           const std::string& value) {
  if (name != "CRON_TZ" && name != "MAILTO" && name != "MAILFROM") {
    if (const Assignment former = Find(name); former.line != 0)
      hash_ ^= Checksum(absl::StrCat(name, "=", former.value));
    hash_ ^= Checksum(absl::StrCat(name, "=", value));
  }
  (*table_)[name][line] = value;
  line_ = line;
}

CrontabVariables::Assignment CrontabVariables::Find(
    absl::string_view name) const {
  const auto values = table_->find(name);
  if (values == table_->end()) return {};
  const auto last = values->second.lower_bound(line_);
  if (last == values->second.end()) return {};
  return {last->first, last->second};
}

std::string CrontabVariables::Get(absl::string_view name,
                                  const std::string& otherwise) const {
  const absl::string_view value = Find(name).value;
  return value.empty() ? otherwise : absl::StrCat(value);
}

Variables CrontabVariables::All() const {
  Variables all;
  for (const auto& [name, values] : *table_) {
    if (const auto last = values.lower_bound(line_); last != values.end())
      all[name] = last->second;
  }
  return all;
}

}  // namespace cachalot::tools
