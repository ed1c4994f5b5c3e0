#include "tools/cli/cron/output_relay.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/cron/account.h"
#include "tools/cli/run/job_process.h"

namespace cachalot::tools {
namespace {

// A longer line is divided, because the journal would do so without a label.
constexpr size_t kLabelledBytesMax = 32768;

// What a closed or full stream refuses is dropped.
void WriteToStream(int stream, absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = write(stream, bytes.data(), bytes.size());
    if (count >= 0) {
      bytes.remove_prefix(static_cast<size_t>(count));
    } else if (errno == EAGAIN) {
      pollfd room = {.fd = stream, .events = POLLOUT, .revents = 0};
      poll(&room, 1, -1);
    } else {
      return;
    }
  }
}

}  // namespace

OutputRelay::OutputRelay(const std::string& job, const JobCommand& command,
                         bool mails)
    : label_(Escape(job) + ": "), command_(command) {
  if (mails && command.line.has_value()) mail_.emplace(*command.line);
}

absl::Status OutputRelay::Open() {
  struct stat former = {};
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) {
    struct stat info = {};
    fstat(stream, &info);
    // A script cannot open a socket as /dev/stderr, and would truncate a file
    // that has the output of other jobs.
    const bool needs_pipe =
        command_.is_isolated() || command_.labels_output || mail_.has_value() ||
        S_ISSOCK(info.st_mode) ||
        (S_ISREG(info.st_mode) && command_.line.has_value());
    if (!needs_pipe) continue;
    // One pipe for one file keeps the order of the lines.
    if (pipes_.empty() || info.st_dev != former.st_dev ||
        info.st_ino != former.st_ino) {
      std::array<int, 2> ends = {-1, -1};
      if (pipe2(ends.data(), O_CLOEXEC) != 0) return SystemError("pipe", errno);
      fcntl(ends[0], F_SETFL, O_NONBLOCK);
      pipes_.push_back({{}, FileDescriptor(ends[0]), FileDescriptor(ends[1])});
    }
    pipes_.back().streams.push_back(stream);
    former = info;
  }
  return absl::OkStatus();
}

void OutputRelay::Attach() const {
  for (const Pipe& pipe : pipes_) {
    for (const int stream : pipe.streams) dup2(pipe.writer.get(), stream);
    if (!command_.line.has_value() || command_.line->user.empty()) continue;
    // Only its owner can open it as /dev/stderr.
    const absl::StatusOr<Account> user = Account::Find(command_.line->user);
    if (user.ok())
      static_cast<void>(fchown(pipe.writer.get(), user->uid, user->gid) < 0);
  }
}

void OutputRelay::Run(int signal_fd) {
  setsid();
  BlockAllSignals();
  prctl(PR_SET_NAME, "cachalot-output");
  // A mailer may deliver from a process that it leaves behind.
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::vector<int> kept = {signal_fd};
  for (Pipe& pipe : pipes_) {
    pipe.writer.Close();
    kept.push_back(pipe.reader.get());
  }
  CloseAllBut(std::move(kept));
  RedirectToNull(STDIN_FILENO);
  while (!pipes_.empty()) {
    std::vector<pollfd> fds = {ForInput(signal_fd)};
    for (const Pipe& pipe : pipes_) fds.push_back(ForInput(pipe.reader.get()));
    poll(fds.data(), fds.size(), -1);
    for (Pipe& pipe : pipes_) Copy(pipe);
    std::erase_if(pipes_,
                  [](const Pipe& pipe) { return !pipe.reader.is_open(); });
    if (fds[0].revents == 0) continue;
    signal_fd = -1;
    SendMail();
  }
  SendMail();
  for (ForkedChild& sender : senders_) sender.Wait();
}

void OutputRelay::AwaitDeliveries() {
  while (wait(nullptr) > 0) {
  }
}

// Takes all that the pipe has.
void OutputRelay::Copy(Pipe& pipe) {
  int available = 0;
  ioctl(pipe.reader.get(), FIONREAD, &available);
  std::string output(static_cast<size_t>(std::max(available, PIPE_BUF)), '\0');
  const ssize_t count = read(pipe.reader.get(), output.data(), output.size());
  if (count < 0 && errno == EAGAIN) return;
  if (count <= 0) {
    if (!pipe.unfinished.empty()) WriteLabelled(pipe, "\n");
    return pipe.reader.Close();
  }
  output.resize(static_cast<size_t>(count));
  if (mail_.has_value()) mail_->Append(output);
  if (command_.labels_output) return WriteLabelled(pipe, output);
  WriteToStream(pipe.streams.front(), output);
}

// Other runs write to the same stream, so each write has whole lines, and is
// atomic if they allow that.
void OutputRelay::WriteLabelled(Pipe& pipe, absl::string_view output) const {
  absl::StrAppend(&pipe.unfinished, output);
  absl::string_view rest = pipe.unfinished;
  std::string lines;
  while (true) {
    const size_t end = std::min(rest.find('\n'), kLabelledBytesMax);
    if (end >= rest.size()) break;
    if (lines.size() + label_.size() + end >= PIPE_BUF)
      WriteToStream(pipe.streams.front(), std::exchange(lines, {}));
    absl::StrAppend(&lines, label_, rest.substr(0, end), "\n");
    rest.remove_prefix(rest[end] == '\n' ? end + 1 : end);
  }
  WriteToStream(pipe.streams.front(), lines);
  pipe.unfinished.erase(0, pipe.unfinished.size() - rest.size());
}

// In a child, because leftovers may go on writing.
void OutputRelay::SendMail() {
  if (!mail_.has_value() || mail_->is_empty()) return;
  const auto report = [this](const absl::Status& sent) {
    if (!sent.ok())
      Complain(
          absl::StrCat(label_, "cannot mail the output: ", sent.message()));
    return 0;
  };
  absl::StatusOr<ForkedChild> sender =
      ForkedChild::Start([&] { return report(mail_->Send()); });
  report(sender.status());
  if (sender.ok()) senders_.push_back(*std::move(sender));
  mail_.emplace(*command_.line);
}

}  // namespace cachalot::tools
