#include "io/disk/save_writer.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "io/os/quiet_thread.h"
#include "io/telemetry/log_event.h"

namespace cachalot {
namespace {

using SteadyTime = std::chrono::steady_clock::time_point;

SteadyTime SteadyNow() { return std::chrono::steady_clock::now(); }

bool HasOnlyMemory(const StateChange& change) {
  return !change.identity.has_value() && !change.snapshot.has_value() &&
         change.entries.empty() && !change.term.has_value() &&
         change.parts.empty() && change.witnessed.empty() &&
         change.restore == nullptr;
}

absl::Duration Since(SteadyTime time) {
  return absl::FromChrono(SteadyNow() - time);
}

}  // namespace

// Shared with the thread, which may outlive the writer.
struct SaveWriter::State {
  struct Job {
    SaveId save;                       // the last that it has
    std::vector<StateChange> changes;  // those that no write was given yet
  };
  // A run of tries that failed.
  struct Trouble {
    SteadyTime since = SteadyNow();
    std::optional<SteadyTime> told_at;
    int64_t failures = 0;
    absl::Duration wait;  // until the next try
  };

  explicit State(Options given) : options(std::move(given)) {}

  void Run();
  void CheckRoomIfDue();
  void TellSaved(const Trouble& ended) const;
  // Logs at most once in Options::repeat.
  void TellUnsaved(Trouble& lasting, const absl::Status& cause,
                   absl::string_view effect) const;
  void NoteWritten(SaveId save, absl::Duration took);
  void NoteFailed(const absl::Status& status);
  void GiveUp(const absl::Status& status);

  const Options options;
  std::thread thread;                   // of the writer
  std::optional<Trouble> trouble;       // of the thread
  SteadyTime checked_at = SteadyNow();  // of the thread
  // Of the thread: Options::check_room fails, although writes succeed.
  std::optional<Trouble> shortage;

  // Held during the calls, so that Stop() can end them.
  std::mutex callback_mutex;
  std::function<void(SaveId)> on_saved;  // guarded by callback_mutex
  bool may_call = true;                  // guarded by callback_mutex

  // The standard library's, because a timed wait of Abseil's goes by the wall
  // clock. It guards what follows.
  std::mutex mutex;
  std::condition_variable has_changed;
  std::optional<Job> pending;  // not written yet, though it may be under way
  absl::Status problem;
  absl::Status room;  // the last result of Options::check_room
  SaveTimes times;
  bool is_stopping = false;
  bool has_ended = false;
};

void SaveWriter::State::Run() {
  for (;;) {
    CheckRoomIfDue();
    std::unique_lock<std::mutex> lock(mutex);
    if (trouble.has_value()) {
      has_changed.wait_for(lock, absl::ToChronoNanoseconds(trouble->wait),
                           [this] { return is_stopping; });
    } else if (!has_changed.wait_for(
                   lock, absl::ToChronoNanoseconds(options.idle_write),
                   [this] { return pending.has_value() || is_stopping; })) {
      lock.unlock();
      options.write({}).IgnoreError();
      continue;
    }
    const bool is_last_try = is_stopping;
    if (!pending.has_value()) break;
    const Job job = {.save = pending->save,
                     .changes = std::exchange(pending->changes, {})};
    lock.unlock();
    const SteadyTime begun = SteadyNow();
    const absl::Status status = options.write(job.changes);
    if (status.ok()) {
      NoteWritten(job.save, Since(begun));
    } else if (absl::IsDataLoss(status) && options.on_failed_sync != nullptr) {
      GiveUp(status);
      break;
    } else {
      NoteFailed(status);
    }
    if (is_last_try && !status.ok()) break;
  }
  const std::lock_guard<std::mutex> lock(mutex);
  has_ended = true;
  has_changed.notify_all();
}

void SaveWriter::State::CheckRoomIfDue() {
  if (options.check_room == nullptr || trouble.has_value() ||
      Since(checked_at) < options.idle_write) {
    return;
  }
  checked_at = SteadyNow();
  absl::Status status = options.check_room();
  if (status.ok() && shortage.has_value()) {
    TellSaved(*shortage);
    shortage.reset();
  } else if (!status.ok()) {
    if (!shortage.has_value()) shortage = Trouble();
    ++shortage->failures;
    TellUnsaved(*shortage, status,
                "This member continues for now, but may fail at the next "
                "election; free some space");
  }
  const std::lock_guard<std::mutex> lock(mutex);
  room = std::move(status);
}

void SaveWriter::State::TellSaved(const Trouble& ended) const {
  LogTo(options.log.get(), LogEvent::kMemorySaved, [&] {
    return LogText{
        absl::StrCat("saving to disk works again, after ", ended.failures,
                     " failures"),
        {{"failures", ended.failures},
         {"unsaved_ms", absl::ToInt64Milliseconds(Since(ended.since))}}};
  });
}

void SaveWriter::State::TellUnsaved(Trouble& lasting, const absl::Status& cause,
                                    absl::string_view effect) const {
  if (lasting.told_at.has_value() && Since(*lasting.told_at) < options.repeat)
    return;
  lasting.told_at = SteadyNow();
  const std::string reason(cause.message());
  LogTo(options.log.get(), LogEvent::kMemoryUnsaved, [&] {
    return LogText{
        absl::StrCat(reason, ". ", effect),
        {{"reason", reason},
         {"failures", lasting.failures},
         {"unsaved_ms", absl::ToInt64Milliseconds(Since(lasting.since))}}};
  });
}

void SaveWriter::State::NoteWritten(SaveId save, absl::Duration took) {
  if (trouble.has_value()) {
    TellSaved(*trouble);
    trouble.reset();
  }
  {
    const std::lock_guard<std::mutex> lock(mutex);
    if (pending->save == save) pending.reset();
    problem = absl::OkStatus();
    ++times.saves;
    times.total += took;
    times.longest = std::max(times.longest, took);
  }
  const std::lock_guard<std::mutex> lock(callback_mutex);
  if (may_call && on_saved != nullptr) on_saved(save);
}

void SaveWriter::State::NoteFailed(const absl::Status& status) {
  const bool is_first = !trouble.has_value();
  if (is_first) trouble = Trouble();
  ++trouble->failures;
  trouble->wait = is_first ? options.retry_min
                           : std::min(2 * trouble->wait, options.retry_max);
  shortage.reset();
  {
    const std::lock_guard<std::mutex> lock(mutex);
    problem = status;
    room = absl::OkStatus();  // it must not outlast this problem
  }
  TellUnsaved(*trouble, status,
              "Retrying; until then, this member acknowledges nothing that "
              "must be saved");
}

void SaveWriter::State::GiveUp(const absl::Status& status) {
  {
    const std::lock_guard<std::mutex> lock(mutex);
    problem = status;
    is_stopping = true;
  }
  const std::lock_guard<std::mutex> lock(callback_mutex);
  if (may_call) options.on_failed_sync(status);
}

absl::StatusOr<std::unique_ptr<SaveWriter>> SaveWriter::Create(
    Options options) {
  auto state = std::make_shared<State>(std::move(options));
  absl::StatusOr<std::thread> thread =
      StartQuietThread([state] { state->Run(); });
  if (!thread.ok()) return thread.status();
  state->thread = *std::move(thread);
  pthread_setname_np(state->thread.native_handle(), "cachalot-disk");
  return std::unique_ptr<SaveWriter>(new SaveWriter(std::move(state)));
}

SaveWriter::~SaveWriter() { Stop(absl::InfiniteDuration()); }

void SaveWriter::set_on_saved(std::function<void(SaveId)> on_saved) {
  const std::lock_guard<std::mutex> lock(state_->callback_mutex);
  state_->on_saved = std::move(on_saved);
}

void SaveWriter::Save(SaveId save, StateChange change) {
  if (fork_guard_.IsForked()) return;
  std::unique_lock<std::mutex> lock(state_->mutex);
  if (state_->is_stopping) return;
  if (!state_->pending.has_value()) state_->pending.emplace();
  state_->pending->save = save;
  std::vector<StateChange>& changes = state_->pending->changes;
  const bool replaces = change.memory.has_value() && HasOnlyMemory(change) &&
                        !changes.empty() && HasOnlyMemory(changes.back());
  if (replaces) changes.pop_back();
  changes.push_back(std::move(change));
  // Or the thread would wake only to wait for the mutex.
  lock.unlock();
  state_->has_changed.notify_all();
}

absl::Status SaveWriter::problem() const {
  if (fork_guard_.IsForked()) return absl::OkStatus();
  const std::lock_guard<std::mutex> lock(state_->mutex);
  return state_->problem.ok() ? state_->room : state_->problem;
}

SaveTimes SaveWriter::times() const {
  if (fork_guard_.IsForked()) return {};
  const std::lock_guard<std::mutex> lock(state_->mutex);
  return state_->times;
}

bool SaveWriter::Stop(absl::Duration patience) {
  if (fork_guard_.IsForked()) return false;
  std::unique_lock<std::mutex> lock(state_->mutex);
  if (!state_->thread.joinable()) {
    return state_->has_ended && !state_->pending.has_value();
  }
  state_->is_stopping = true;
  state_->has_changed.notify_all();
  const auto has_ended = [this] { return state_->has_ended; };
  if (patience == absl::InfiniteDuration()) {
    state_->has_changed.wait(lock, has_ended);
  } else {
    state_->has_changed.wait_for(lock, absl::ToChronoNanoseconds(patience),
                                 has_ended);
  }
  const bool ended = state_->has_ended;
  const bool is_saved = ended && !state_->pending.has_value();
  lock.unlock();
  if (ended) {
    state_->thread.join();
  } else {
    state_->thread.detach();
  }
  const std::lock_guard<std::mutex> callback_lock(state_->callback_mutex);
  state_->may_call = false;
  return is_saved;
}

}  // namespace cachalot
