#include "engine/jobs/schedule_clock.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace cachalot {
namespace {

constexpr absl::Duration kComparisonInterval = absl::Minutes(1);
// So that a clock that has been corrected soon counts again.
constexpr absl::Duration kDisagreementInterval = absl::Seconds(5);
// An older answer would excuse too large an error.
constexpr absl::Duration kComparisonDelayMax = absl::Seconds(5);

absl::Time AsWallTime(FastInstant fast) {
  return absl::FromUnixNanos(fast.nanoseconds());
}

// What the voters' clocks have shown at some moment of the last `delay`.
struct VoterTimes {
  VoterTimes(absl::Span<const int64_t> clocks, absl::Duration age)
      : delay(age) {
    for (const int64_t clock : clocks)
      times.push_back(absl::FromUnixNanos(clock));
    std::ranges::sort(times);
    // One wrong clock among three or more cannot be the median.
    is_majority =
        times.size() > 2 ||
        (times.size() == 2 && times[1] - times[0] <= ScheduleClock::kTolerance);
    if (is_majority) times = {times[(times.size() - 1) / 2]};
  }

  bool Agrees(absl::Time voter, absl::Time now,
              absl::Duration tolerance = ScheduleClock::kTolerance) const {
    return voter - tolerance <= now && now <= voter + delay + tolerance;
  }
  bool AllAgree(absl::Time now, absl::Duration tolerance) const {
    return std::ranges::all_of(
        times, [&](absl::Time voter) { return Agrees(voter, now, tolerance); });
  }
  bool AnyAgrees(absl::Time now) const {
    return std::ranges::any_of(
        times, [&](absl::Time voter) { return Agrees(voter, now); });
  }

  absl::Duration delay;
  std::vector<absl::Time> times;  // the earliest first
  bool is_majority = false;       // then `times` has only its time
};

}  // namespace

JobTime ScheduleClock::Correct(const JobTime& host) {
  const absl::Duration offset = host.wall - AsWallTime(host.fast);
  const absl::Duration former =
      std::exchange(host_offset_, offset).value_or(offset);
  if (absl::AbsDuration(offset - former) > kTolerance) {
    offset_ = offset_.value_or(former);
    due_ = host.fast;
  }
  return {host.fast, AsWallTime(host.fast) + offset_.value_or(offset), trust_};
}

std::string ScheduleClock::Compare(const JobTime& host, FastInstant asked_at,
                                   absl::Span<const int64_t> voter_clocks) {
  const absl::Time used = Correct(host).wall;
  const VoterTimes voters(voter_clocks, host.fast - asked_at);
  if (voters.delay > kComparisonDelayMax) return "";
  const auto follow_earliest_voter = [&] {
    if (!offset_.has_value() || !voters.Agrees(voters.times.front(), used))
      offset_ = voters.times.front() - AsWallTime(host.fast);
  };
  const Verdict former = verdict_;
  const bool is_close = voters.AllAgree(host.wall, kClockErrorMax);
  const bool is_host_steady = absl::AbsDuration(host.wall - used) <= kTolerance;
  trust_ = JobTime::Trust::kAccepted;
  if (voters.AllAgree(host.wall, kTolerance)) {
    verdict_ = Verdict::kAgreed;
    offset_.reset();
    is_confirmed_ = !voters.times.empty();
  } else if (voters.is_majority) {
    verdict_ = Verdict::kHostIsWrong;
    follow_earliest_voter();
    is_confirmed_ = true;
  } else if (is_confirmed_ && !is_close &&
             (is_host_steady || voters.AnyAgrees(used))) {
    // A clock has been set since, and the fast clock shows which.
    verdict_ = is_host_steady ? Verdict::kVoterIsWrong : Verdict::kHostIsWrong;
  } else {
    verdict_ = Verdict::kUndecided;
    host.wall < voters.times.front() ? offset_.reset()
                                     : follow_earliest_voter();
    is_confirmed_ = false;
    if (!is_close) trust_ = JobTime::Trust::kDisputed;
  }
  due_ = host.fast + (verdict_ == Verdict::kAgreed ? kComparisonInterval
                                                   : kDisagreementInterval);
  if (verdict_ == former) return "";
  if (verdict_ == Verdict::kAgreed)
    return "the clock of this host agrees with the cluster's again";
  return Explain(std::ranges::max(
      {host.wall - voters.times.front(), host.wall - voters.times.back()}, {},
      [](absl::Duration lead) { return absl::AbsDuration(lead); }));
}

std::string ScheduleClock::Explain(absl::Duration host_lead) const {
  const absl::Duration rounded = absl::Trunc(
      absl::AbsDuration(host_lead) + absl::Milliseconds(500), absl::Seconds(1));
  return absl::StrCat(
      "warning: the clock of this host is ", absl::FormatDuration(rounded),
      host_lead > absl::ZeroDuration() ? " ahead of " : " behind ",
      verdict_ == Verdict::kHostIsWrong
          ? "the cluster's, so jobs follow the cluster's clock"
      : verdict_ == Verdict::kVoterIsWrong
          ? "that of a voter, which has been set, so jobs follow this host's"
          : "that of a voter, so jobs follow the earlier of the two",
      "; synchronize the clocks");
}

}  // namespace cachalot
