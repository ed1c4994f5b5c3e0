#include "tests/e2e/soak_report.h"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <iterator>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/check.h"
#include "tools/agent/monitor/process_use.h"
#include "tools/cli/run/belief_instant.h"

namespace cachalot::tools {
namespace {

constexpr const char* kTitles[] = {"memory, MiB", "descriptors", "threads",
                                   "longest time without a grant, s"};
// The log grows until it is compacted, and connections come and go.
constexpr double kGrowthMax[] = {12, 12, 0};

}  // namespace

void SoakReport::Look(const std::vector<pid_t>& agents) {
  Values most = {
      sim::RealInstant::FromNanoseconds(BeliefInstant::Now().boottime)};
  const auto note = [&most](Series series, auto value) {
    most.of[series] = std::max(most.of[series], static_cast<double>(value));
  };
  for (const pid_t agent : agents) {
    const ProcessUse use = ReadProcessUse(agent);
    note(kMemory, static_cast<double>(use.resident_bytes.value()) / (1 << 20));
    note(kDescriptors, use.open_files.value());
    note(kThreads, std::distance(std::filesystem::directory_iterator(
                                     absl::StrCat("/proc/", agent, "/task")),
                                 {}));
  }
  looks_.push_back(most);
}

std::vector<std::string> SoakReport::FindLeaks() const {
  const size_t third = (looks_.size() - long_lives_from_) / 3;
  std::vector<std::string> leaks;
  for (const Series series : {kMemory, kDescriptors, kThreads}) {
    double before = INFINITY;
    double after = INFINITY;
    for (size_t i = looks_.size() - third; i < looks_.size(); ++i) {
      before = std::min(before, looks_[i - third].of[series]);
      after = std::min(after, looks_[i].of[series]);
    }
    if (after <= before + kGrowthMax[series]) continue;
    leaks.push_back(
        absl::StrCat(kTitles[series], ": from ", before, " to ", after));
  }
  return leaks;
}

absl::Duration SoakReport::AddGaps(const sim::History& history) {
  std::vector<sim::RealInstant> grants;
  for (const sim::Operation& operation : history) {
    if (operation.Grants()) grants.push_back(operation.returned);
  }
  absl::c_sort(grants);
  absl::Duration longest;
  size_t next = 1;
  for (Values& look : looks_) {
    absl::Duration gap;
    for (; next < grants.size() && grants[next] <= look.at; ++next) {
      gap = std::max(gap, grants[next] - grants[next - 1]);
    }
    look.of[kGap] = absl::ToDoubleSeconds(gap);
    longest = std::max(longest, gap);
  }
  return longest;
}

std::string SoakReport::ToSvg() const {
  CHECK(looks_.size() >= 2);
  constexpr int kWidth = 900;
  constexpr int kHeight = 100;  // of one graph
  const absl::Duration whole = looks_.back().at - looks_.front().at;
  const auto x = [&](const Values& look) {
    return kWidth * absl::FDivDuration(look.at - looks_.front().at, whole);
  };
  std::string svg = absl::StrFormat(
      "<svg xmlns='http://www.w3.org/2000/svg' viewBox='-50 0 970 620' "
      "font-family='sans-serif' font-size='13' style='background:#fff'>\n"
      "<text y='605'>%.0f s of faults; in the shaded part agents are "
      "restarted, too</text>\n",
      absl::ToDoubleSeconds(whole));
  for (size_t series = 0; series < kSeries; ++series) {
    double top = 1;
    for (const Values& look : looks_) {
      top = std::max(top, std::ceil(look.of[series] * 1.1));
    }
    absl::StrAppendFormat(
        &svg,
        "<g transform='translate(0 %d)'><text y='-8'>%s</text>"
        "<text x='-6' y='10' text-anchor='end'>%.0f</text><text x='-6' y='%d' "
        "text-anchor='end'>0</text>"
        "<rect width='%.1f' height='%d' fill='#eee'/><rect width='%d' "
        "height='%d' fill='none' stroke='#999'/>"
        "<polyline fill='none' stroke='#0b5cad' points='",
        30 + 150 * series, kTitles[series], top, kHeight,
        x(looks_[std::min(long_lives_from_, looks_.size() - 1)]), kHeight,
        kWidth, kHeight);
    for (const Values& look : looks_) {
      absl::StrAppendFormat(&svg, "%.1f,%.1f ", x(look),
                            kHeight * (1 - look.of[series] / top));
    }
    svg += "'/></g>\n";
  }
  return svg + "</svg>\n";
}

}  // namespace cachalot::tools
