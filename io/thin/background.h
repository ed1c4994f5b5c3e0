#ifndef IO_THIN_BACKGROUND_H_
#define IO_THIN_BACKGROUND_H_

#include <unistd.h>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "io/os/quiet_thread.h"
#include "io/os/wait_deadline.h"

namespace cachalot {

// Work that may block, such as a lookup or a read of a file, in a thread that
// nobody waits for. A holder must go on while it hangs.
template <typename Result>
class Background {
 public:
  // Does nothing while earlier work is under way. That is given up after a
  // while, because it may hang, and in a child of fork(), which lacks its
  // thread.
  void Start(std::function<Result()> work) {
    if (result_.valid() && !patience_.has_passed() && process_ == getpid())
      return;
    const auto promise = std::make_shared<std::promise<Result>>();
    std::future<Result> result = promise->get_future();
    absl::StatusOr<std::thread> thread = StartQuietThread(
        [promise, work = std::move(work)] { promise->set_value(work()); });
    if (!thread.ok()) return;
    thread->detach();
    result_ = std::move(result);
    process_ = getpid();
    patience_ = WaitDeadline::After(absl::Seconds(30));
  }

  // Nothing unless work has ended within `wait`, or since the last call.
  std::optional<Result> Take(absl::Duration wait = absl::ZeroDuration()) {
    if (!result_.valid() || result_.wait_for(absl::ToChronoMilliseconds(
                                wait)) != std::future_status::ready) {
      return std::nullopt;
    }
    return result_.get();
  }

 private:
  std::future<Result> result_;
  pid_t process_ = 0;  // that has the thread
  WaitDeadline patience_ = WaitDeadline::Never();
};

}  // namespace cachalot

#endif  // IO_THIN_BACKGROUND_H_
