#ifndef TOOLS_CLI_CRON_JOB_MAIL_H_
#define TOOLS_CLI_CRON_JOB_MAIL_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "tools/cli/cron/job_command.h"
#include "tools/cli/cron/mail_message.h"

namespace cachalot::tools {

// The output of a run, on its way to the addresses of MAILTO.
class JobMail {
 public:
  // Longer output loses its middle.
  static constexpr size_t kBodyBytesMax = size_t{1} << 20;

  static bool IsWanted(const JobCommand& command);

  // `job` outlives it.
  explicit JobMail(const Crontab::Job& job) : job_(job) {}

  void Append(absl::string_view output) { output_.Append(output); }
  bool is_empty() const { return output_.is_empty(); }
  // Runs the mailer as the job's user, and waits for it for up to a minute.
  // An error has what the mailer has printed.
  // REQUIRES: SIGCHLD is blocked.
  absl::Status Send() const;

 private:
  int BecomeMailer(const std::string& mailer, int report) const;

  const Crontab::Job& job_;
  OutputExcerpt output_{kBodyBytesMax / 2};
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_JOB_MAIL_H_
