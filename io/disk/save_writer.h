#ifndef IO_DISK_SAVE_WRITER_H_
#define IO_DISK_SAVE_WRITER_H_

#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "io/os/fork_guard.h"
#include "io/telemetry/log.h"
#include "io/telemetry/save_times.h"

namespace cachalot {

// Writes what a node orders to save on a thread of its own, so that the
// driver's thread never waits for a disk. What was ordered while it wrote goes
// into the next write, all of it at once. A memory replaces the one before it.
//
// A write that fails is tried again for as long as the writer lives, less and
// less often; the log says so at once, then now and then, and when it is over.
// One that does not return is told of by the driver, which knows what it waits
// for.
//
// In a child of fork() nothing is ever written: its calls have no effect.
class SaveWriter {
 public:
  struct Options {
    // Makes these changes, in their order, and returns OK once they are on
    // stable storage, with all earlier ones. After an error it is called again,
    // with new changes only, maybe none. Called on the writer's thread, one
    // call at a time; may take any time. It owns what it needs, since a call
    // may outlive the writer: see Stop().
    std::function<absl::Status(absl::Span<const StateChange>)> write;
    std::shared_ptr<Logger> log;  // may be null
    // If set, a write that returns DataLoss is the last one, and this is called
    // with its status, as the function of set_on_saved() is.
    std::function<void(const absl::Status&)> on_failed_sync;
    // A write that failed is tried again after this, doubled each time.
    absl::Duration retry_min = absl::Milliseconds(100);
    absl::Duration retry_max = absl::Seconds(10);
    // How often the log repeats that nothing can be saved.
    absl::Duration repeat = absl::Minutes(1);
    // After so long without a save, `write` is called without changes, so that
    // it can look after its files. Its result is ignored: nothing waits for it.
    absl::Duration idle_write = absl::Hours(24);
    // If set, it is called between writes, at most once in `idle_write`, on the
    // writer's thread. An error predicts that a later write fails: problem()
    // reports it, but no write is held back.
    std::function<absl::Status()> check_room;
  };

  // Errors: ResourceExhausted (no thread).
  static absl::StatusOr<std::unique_ptr<SaveWriter>> Create(Options options);
  // Stop(), without a bound, unless it was called before.
  ~SaveWriter();
  SaveWriter(const SaveWriter&) = delete;
  SaveWriter& operator=(const SaveWriter&) = delete;

  // Called on the writer's thread after each write, with the last save that it
  // has done: all before it are done, too. Not called any more when
  // Stop() has returned. Must not block. To be set before the first Save().
  void set_on_saved(std::function<void(SaveId)> on_saved);

  // Hands over what to write. Never waits. `save` is above that of earlier
  // calls. Without effect after Stop().
  void Save(SaveId save, StateChange change);

  // Why the latest try or Options::check_room failed; OK if neither did.
  absl::Status problem() const;
  SaveTimes times() const;

  // Tries once more to write what is pending, and ends. If that takes longer
  // than `patience`, it is left to itself. False unless all is written.
  bool Stop(absl::Duration patience);

 private:
  struct State;

  explicit SaveWriter(std::shared_ptr<State> state)
      : state_(std::move(state)) {}

  const ForkGuard fork_guard_;
  const std::shared_ptr<State> state_;
};

}  // namespace cachalot

#endif  // IO_DISK_SAVE_WRITER_H_
