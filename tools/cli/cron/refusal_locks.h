#ifndef TOOLS_CLI_CRON_REFUSAL_LOCKS_H_
#define TOOLS_CLI_CRON_REFUSAL_LOCKS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/jobs/job_lease.h"
#include "engine/jobs/job_port.h"

namespace cachalot::tools {

// Tells the cluster which crontab files this runner has refused, by holding one
// lock for each (see RefusedFile). A lock ends with its holder, so no alert
// outlasts the runner. It does no I/O and reads no clock.
class RefusalLocks {
 public:
  // Further files are only in the log.
  static constexpr size_t kFilesMax = 100;

  explicit RefusalLocks(std::string host) : host_(std::move(host)) {}

  // Replaces the set of files.
  void Set(const std::vector<std::string>& paths);
  // False if the answer is to a request of a Scheduler.
  bool OnAnswer(const JobTime& now, RequestId request, const Answer& answer);
  void OnNotice(const NotifyHolder& notice);
  // Adds its requests, withdrawals and messages to those of a Scheduler. The
  // `job` of a message is the path of a file.
  void Advance(const JobTime& now, SchedulerOutput& out);
  FastInstant NextDeadline() const;

 private:
  struct Entry {
    std::string path;
    bool is_wanted = true;
    bool has_warned = false;
    RequestId acquire;  // that is open
    FastInstant acquire_at;
    std::optional<JobLease> lease;
  };

  void AdvanceEntry(const JobTime& now, const std::string& key, Entry& entry);

  std::string host_;
  JobPort port_;
  std::map<std::string, Entry> entries_;  // by key
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_REFUSAL_LOCKS_H_
