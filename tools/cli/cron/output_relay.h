#ifndef TOOLS_CLI_CRON_OUTPUT_RELAY_H_
#define TOOLS_CLI_CRON_OUTPUT_RELAY_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "io/os/forked_child.h"
#include "io/os/socket.h"
#include "tools/cli/cron/job_command.h"
#include "tools/cli/cron/job_mail.h"

namespace cachalot::tools {

// Pipes for the output of one run, and the process that copies them to the
// runner's streams and into a mail. That process is no part of the run, so it
// may block without harm to the lock.
class OutputRelay {
 public:
  // `command` outlives it.
  OutputRelay(const std::string& job, const JobCommand& command, bool mails);

  // Creates a pipe for each stream that the run cannot simply inherit. Errors:
  // those of SystemError().
  absl::Status Open();
  bool is_needed() const { return !pipes_.empty(); }
  // In the process that becomes the command: makes the pipes its streams.
  void Attach() const;
  void Close() { pipes_.clear(); }

  // In a new process: copies until all writers have gone, and waits until the
  // mailer has exited. SIGCHLD, which `signal_fd` reads, tells it that the run
  // has ended, so that leftovers do not delay the mail.
  void Run(int signal_fd);
  // After Run(): waits for the processes that the mailer has left to deliver
  // its queue, which may take days.
  static void AwaitDeliveries();

 private:
  struct Pipe {
    std::vector<int> streams;  // that it replaces; they are one file
    FileDescriptor reader;
    FileDescriptor writer;
    std::string unfinished;  // line
  };

  void Copy(Pipe& pipe);
  void WriteLabelled(Pipe& pipe, absl::string_view output) const;
  void SendMail();

  const std::string label_;
  const JobCommand& command_;
  std::optional<JobMail> mail_;
  std::vector<Pipe> pipes_;
  std::vector<ForkedChild> senders_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_OUTPUT_RELAY_H_
