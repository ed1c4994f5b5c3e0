#ifndef TOOLS_AGENT_MONITOR_METRICS_TEXT_H_
#define TOOLS_AGENT_MONITOR_METRICS_TEXT_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace cachalot::tools {

// Writes Prometheus's text format, version 0.0.4.
class MetricsText {
 public:
  // Names with values, which may be any bytes.
  using Labels = std::vector<std::pair<absl::string_view, std::string>>;

  // Prometheus has only doubles, and counts time in seconds.
  static double ToSample(absl::Duration time) {
    return absl::ToDoubleSeconds(time);
  }
  static double ToSample(absl::Time time) {
    return ToSample(time - absl::UnixEpoch());
  }
  static double ToSample(auto number) { return static_cast<double>(number); }

  void Gauge(absl::string_view name, absl::string_view help, auto value) {
    Begin(name, help, "gauge");
    Add({}, value);
  }
  void Counter(absl::string_view name, absl::string_view help, auto value) {
    Begin(name, help, "counter");
    Add({}, value);
  }

  // Begins a metric, whose samples follow.
  void Begin(absl::string_view name, absl::string_view help,
             absl::string_view type);
  // `suffix` follows the name, in the samples of a histogram.
  void Add(const Labels& labels, auto value, absl::string_view suffix = "") {
    AddSample(labels, ToSample(value), suffix);
  }

  // The shortest decimal form that reads back as `number`.
  static std::string Format(double number);

  const std::string& text() const { return text_; }

 private:
  void AddSample(const Labels& labels, double value, absl::string_view suffix);

  std::string name_;
  std::string text_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_METRICS_TEXT_H_
