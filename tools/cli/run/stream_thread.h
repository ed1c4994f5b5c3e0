#ifndef TOOLS_CLI_RUN_STREAM_THREAD_H_
#define TOOLS_CLI_RUN_STREAM_THREAD_H_

#include <cstddef>
#include <functional>
#include <memory>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace cachalot::tools {

// Writes and closes inherited descriptors on a thread of its own. Both can
// block for ever, for example on a network file system, and a watchdog must
// not.
class StreamThread {
 public:
  StreamThread();
  ~StreamThread();
  StreamThread(const StreamThread&) = delete;
  StreamThread& operator=(const StreamThread&) = delete;

  // Tasks run in order. The first starts the thread; if that fails, the next
  // one tries again. A task is dropped while kTasksMax are waiting.
  void Post(std::function<void()> task);
  // A line on standard error. It is dropped if that is a pipe or terminal
  // without room, unless it `waits`, and with it all later tasks.
  void Say(absl::string_view text, bool waits = false);
  // Waits until all tasks are done, for at most `patience`.
  void Flush(absl::Duration patience);

 private:
  static constexpr size_t kTasksMax = 10000;

  struct Queue;

  // Shared with the thread, which may outlive this object.
  const std::shared_ptr<Queue> queue_;
  bool has_thread_ = false;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_STREAM_THREAD_H_
