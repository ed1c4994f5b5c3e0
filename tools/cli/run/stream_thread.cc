#include "tools/cli/run/stream_thread.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "io/os/quiet_thread.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

struct StreamThread::Queue {
  void Run() {
    std::unique_lock lock(mutex);
    while (true) {
      has_changed.wait(lock, [this] { return is_closed || !tasks.empty(); });
      if (tasks.empty()) return;
      const std::function<void()> task = std::move(tasks.front());
      lock.unlock();
      task();
      lock.lock();
      tasks.pop_front();
      has_changed.notify_all();
    }
  }

  std::mutex mutex;
  std::condition_variable has_changed;
  std::deque<std::function<void()>> tasks;  // the first one may be running
  bool is_closed = false;
};

StreamThread::StreamThread() : queue_(std::make_shared<Queue>()) {}

StreamThread::~StreamThread() {
  const std::lock_guard lock(queue_->mutex);
  queue_->is_closed = true;
  queue_->has_changed.notify_all();
}

void StreamThread::Post(std::function<void()> task) {
  {
    const std::lock_guard lock(queue_->mutex);
    if (queue_->tasks.size() == kTasksMax) return;
    queue_->tasks.push_back(std::move(task));
  }
  queue_->has_changed.notify_all();
  if (has_thread_) return;
  absl::StatusOr<std::thread> thread =
      StartQuietThread([queue = queue_] { queue->Run(); });
  has_thread_ = thread.ok();
  if (has_thread_) thread->detach();
}

void StreamThread::Say(absl::string_view text, bool waits) {
  std::string line = absl::StrCat(kProgram, ": ", text);
  line.resize(std::min<size_t>(line.size(), PIPE_BUF - 1));
  Post([line = line + '\n', waits] {
    pollfd fd = {.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    if (poll(&fd, 1, waits ? -1 : 0) <= 0 || fd.revents != POLLOUT) return;
    static_cast<void>(write(STDERR_FILENO, line.data(), line.size()) < 0);
  });
}

void StreamThread::Flush(absl::Duration patience) {
  std::unique_lock lock(queue_->mutex);
  queue_->has_changed.wait_for(lock, absl::ToChronoNanoseconds(patience),
                               [this] { return queue_->tasks.empty(); });
}

}  // namespace cachalot::tools
