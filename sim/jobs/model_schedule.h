#ifndef SIM_JOBS_MODEL_SCHEDULE_H_
#define SIM_JOBS_MODEL_SCHEDULE_H_

#include <array>
#include <cstdint>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

// A random schedule of five fields, whose ticks follow from crontab(5) alone.
// It is drawn as sets of numbers and then spelled, so it parses nothing.
class ModelSchedule {
 public:
  explicit ModelSchedule(Chance& chance);

  const std::string& text() const { return text_; }
  // It has a fixed offset, because loading the rules of a zone would be I/O.
  absl::TimeZone zone() const { return zone_; }
  absl::Time After(absl::Time time) const;

 private:
  std::array<std::set<int64_t>, 5> fields_;
  bool is_either_day_ = true;
  std::string text_;
  absl::TimeZone zone_;
};

}  // namespace cachalot::sim

#endif  // SIM_JOBS_MODEL_SCHEDULE_H_
