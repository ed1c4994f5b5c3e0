#ifndef IO_TELEMETRY_MEASURES_H_
#define IO_TELEMETRY_MEASURES_H_

#include <array>
#include <cstdint>

namespace cachalot {

// How many durations there were of which length.
struct DurationCounts {
  // The upper ends of the classes; a last class has none.
  static constexpr std::array<int64_t, 16> kMicroseconds = {
      100,       250,        500,        1000,       2500,      5000,
      10'000,    25'000,     100'000,    250'000,    1'000'000, 2'500'000,
      5'000'000, 10'000'000, 30'000'000, 300'000'000};

  std::array<int64_t, kMicroseconds.size() + 1> counts = {};
  int64_t sum_microseconds = 0;
};

// What a member has measured since its start. tools/docs/monitoring.md says
// more.
struct Measures {
  DurationCounts grants;   // from a caller's request, with its wait
  DurationCounts commits;  // of samples of the entries that it has proposed
  DurationCounts slack;    // what was left of its session when that was renewed
  std::array<int64_t, 3> elections = {};         // by ElectionStarted::Reason
  std::array<int64_t, 5> leaderships_lost = {};  // by LeadershipLost::Reason
  int64_t suspicions = 0;
  int64_t stalls = 0;
  int64_t locks_lost = 0;
  int64_t denied = 0;           // requests, by the access rules
  int64_t clients_refused = 0;  // for their certificates, or when full
  // These are of the present moment.
  int64_t waiting = 0;  // requests for locks
  int64_t clients = 0;  // connections, of this machine and of others
  // How much faster its clock runs than the leader's, in parts per million.
  int64_t clock_drift_ppm = 0;
  int64_t certificate_end = 0;  // in seconds since 1970; 0: it has none
  int64_t revocations = 0;      // that its callers have ordered
  // From when it warns of certificate_end.
  int64_t certificate_warning = 0;

  // Calls `visit` with each number. The local protocol has them in this order,
  // so new ones go to the end.
  template <typename Visit>
  void VisitNumbers(const Visit& visit) {
    for (DurationCounts* durations : {&grants, &commits, &slack}) {
      for (int64_t& count : durations->counts) visit(count);
      visit(durations->sum_microseconds);
    }
    for (int64_t& count : elections) visit(count);
    for (int64_t& count : leaderships_lost) visit(count);
    for (int64_t* number :
         {&suspicions, &stalls, &locks_lost, &denied, &clients_refused,
          &waiting, &clients, &clock_drift_ppm, &certificate_end, &revocations,
          &certificate_warning}) {
      visit(*number);
    }
  }
};

}  // namespace cachalot

#endif  // IO_TELEMETRY_MEASURES_H_
