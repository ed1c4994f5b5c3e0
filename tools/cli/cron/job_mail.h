#ifndef TOOLS_CLI_CRON_JOB_MAIL_H_
#define TOOLS_CLI_CRON_JOB_MAIL_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "tools/cli/cron/job_command.h"

namespace cachalot::tools {

// The addresses of a list with commas. Empty if it has anything that a mailer
// could take for more than an address.
std::vector<std::string> ParseAddresses(absl::string_view list);

// The output of a run, on its way to the addresses of MAILTO.
class JobMail {
 public:
  static constexpr size_t kBodyBytesMax = size_t{1} << 20;

  static bool IsWanted(const JobCommand& command);

  // `job` outlives it.
  explicit JobMail(const Crontab::Job& job) : job_(job) {}

  void Append(absl::string_view output);
  bool is_empty() const { return body_.empty(); }
  // Runs the mailer as the job's user, and waits for it for up to a minute.
  // REQUIRES: SIGCHLD is blocked.
  absl::Status Send() const;

 private:
  int BecomeMailer(const std::string& mailer) const;

  const Crontab::Job& job_;
  std::string body_;
  uint64_t omitted_ = 0;  // bytes
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_JOB_MAIL_H_
