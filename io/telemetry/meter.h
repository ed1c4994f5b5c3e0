#ifndef IO_TELEMETRY_METER_H_
#define IO_TELEMETRY_METER_H_

#include <cstdint>
#include <optional>
#include <set>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/chunked_map.h"
#include "engine/node/node.h"
#include "engine/types/action.h"
#include "engine/types/event.h"
#include "engine/types/observer.h"
#include "io/telemetry/measures.h"

namespace cachalot {

// How much faster this machine's clock runs than the leader's. Each entry has
// the leader's time, and arrives a little later. The least of these lags in
// half a minute is free of queues; it grows or falls with the drift.
class DriftMeter {
 public:
  // An entry of `term` with `time` is the last one at `now`.
  void Note(SlowInstant now, Term term, ClusterTime time);
  // 0 in the first minute of a term.
  int64_t ppm() const { return ppm_; }

 private:
  struct Lag {
    SlowInstant at;
    absl::Duration length;
  };

  Term term_;
  SlowInstant period_end_;
  std::optional<Lag> least_;    // of this period
  std::optional<Lag> earlier_;  // of an earlier one
  int64_t ppm_ = 0;
};

// Takes the Measures that a node's steps show. Of the driver's thread.
class Meter : public Observer {
 public:
  // `next` is told everything as well; it is not owned, and may be null.
  explicit Meter(Observer* next) : next_(next) {}

  bool WantsNotes() const override {
    return next_ != nullptr && next_->WantsNotes();
  }
  void Note(absl::string_view decision) override { next_->Note(decision); }
  void Observe(const Observation& observation) override;

  // After each step.
  void Stepped(const Node& node, const Event& event, const Actions& actions);
  const Measures& measures() const { return measures_; }

 private:
  struct Proposed {
    Term term;
    LogIndex index;
    FastInstant at;
  };

  void NoteAction(FastInstant now, const Action& action);
  void NoteLog(const Now& now, const Consensus& consensus);

  Observer* const next_;
  Measures measures_;
  ChunkedMap<RequestId, FastInstant> asked_;  // acquires without an answer
  std::set<RequestId> revoking_;              // revocations without one
  AnnounceSession session_;
  std::optional<Proposed> proposed_;  // one entry at a time is timed
  LogIndex last_index_;
  DriftMeter drift_;
};

}  // namespace cachalot

#endif  // IO_TELEMETRY_METER_H_
