#ifndef TESTS_ENGINE_JOBS_JOB_RIG_H_
#define TESTS_ENGINE_JOBS_JOB_RIG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/jobs/job_status.h"
#include "engine/jobs/scheduler.h"

namespace cachalot {

// Schedulers in virtual time, beside a table of locks that answers at once and
// lets no lease expire.
class JobRig {
 public:
  struct Host {
    explicit Host(const std::string& host) : name(host), scheduler(host) {}

    std::string name;
    Scheduler scheduler;
    absl::Duration clock_error;
    std::vector<std::string> messages;
    std::vector<std::string> traces;
    std::vector<EndProcesses::Cause> ends;
  };
  struct Run {
    StartRun order;
    Host* host = nullptr;
    absl::Duration start;  // since second zero
  };
  struct Fault {
    Outcome outcome = Outcome::kUnavailable;
    bool takes_effect = false;
  };

  static absl::Time AtSecond(int64_t second) {
    return absl::FromUnixSeconds(1'800'000'000 + second);
  }

  Host& AddHost(std::vector<JobOptions> jobs,
                absl::Duration clock_error = absl::ZeroDuration());
  JobTime TimeAt(const Host& host) const;
  void RunUntil(double second);
  void EndRun(Run& run, int exit_code, bool leaves_processes = false);
  // The seconds of the ticks that have started.
  std::vector<int64_t> Ticks() const;

  std::string& Value(const std::string& key) { return locks_[key].value; }
  JobStatus Status() { return JobStatus::Parse(Value("cron/job#status")); }
  void ChangeStatus(const std::function<void(JobStatus&)>& change);
  // Empty if it is free.
  std::string HolderOf(const std::string& key);
  void Revoke(const std::string& key);

  std::deque<Run> runs;
  // Of each voter's clock. Empty: the leader reports none, as that of 0.13.0.
  std::vector<absl::Duration> voter_errors;
  // Nothing: a run lasts until EndRun().
  std::optional<int> exit_code = 0;
  std::function<std::optional<Fault>(const Request&)> fault;
  std::vector<std::pair<absl::Duration, Request>> requests;  // with their times

 private:
  struct Caller {
    Host* host = nullptr;
    RequestId request;
    std::string owner;
  };
  struct Lock {
    FencingToken token;
    Caller holder;
    std::deque<Caller> waiters;
    std::string value;
  };

  bool CarryOut(Host& host);
  void Serve(Host& host, RequestId request, const Request& body);
  Answer Apply(const Request& body);
  void Grant(Lock& lock, const std::string& heir);
  void Withdraw(Host& host, RequestId request);
  void Store(const std::string& key, const std::string& value);
  Answer EventsFrom(size_t first) const;
  void Reply(const Caller& caller, Answer answer);

  absl::Duration now_ = absl::Seconds(1);
  std::deque<Host> hosts_;
  std::map<std::string, Lock> locks_;
  std::vector<Caller> watches_;  // each gets the events of all keys
  std::deque<std::pair<Caller, Answer>> answers_;
  std::vector<LockEvent> events_;
  uint64_t last_token_ = 0;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_JOBS_JOB_RIG_H_
