#include "io/record/step_recorder.h"

#include <errno.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/record/checkpoint.h"
#include "engine/record/steps.h"
#include "io/os/forked_child.h"
#include "io/os/quiet_thread.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "io/record/segment.h"

namespace cachalot {
namespace {

// Each block wakes the writer, which costs the node more than its bytes do.
constexpr size_t kBlockBytesMax = size_t{2} << 20;
constexpr size_t kQueueBytesMax = size_t{32} << 20;
// The steps of a turn are handed over together, to take the mutex once.
constexpr size_t kBatchBytesMax = size_t{64} << 10;
// So much of the last steps is lost with kill -9.
constexpr auto kWriteInterval = std::chrono::milliseconds(200);
constexpr auto kLastWriteMax = std::chrono::seconds(2);
// Doubles with each failure.
constexpr absl::Duration kRestartDelayMin = absl::Seconds(1);
constexpr absl::Duration kRestartDelayMax = absl::Minutes(1);

std::atomic<bool> may_fork = false;

}  // namespace

// The queue between the driver's thread and the disk, and the thread behind it.
class StepRecorder::Writer {
 public:
  Writer(const RecordOptions& options, std::shared_ptr<Logger> log)
      : directory_(options.directory),
        block_bytes_(std::min(kBlockBytesMax, options.bytes_max / 8)),
        log_(std::move(log)),
        ring_(options) {}

  // Before Run().
  absl::Status Open() {
    const absl::StatusOr<uint64_t> last = ring_.Open();
    segment_ = last.value_or(0);
    return last.status();
  }

  // From now on a CHECK that fails calls Finish().
  static void FinishAtFailedCheck(const std::shared_ptr<Writer>& writer);

  void Include(const Custodian* custodian) { custodian_ = custodian; }
  // Returns where to append the step's input. Only a step of the `node` can
  // begin a segment.
  std::string& BeginStep(const Node* node, const Now& now);
  void EndStep(uint64_t hash, bool ends_turn);
  std::string problem() {
    const std::lock_guard lock(mutex_);
    return problem_;
  }
  // Has all written, a step that has not ended too. False if that takes long.
  // `has_batch`: no other thread is taking steps.
  bool Finish(bool has_batch);
  void Run();

 private:
  struct Block {
    uint64_t segment = 0;
    std::string bytes;
  };

  struct Checkpoint {
    BlockHead head;
    std::string state;
  };

  // These are called with the mutex.
  void HandOverBatch();
  void BeginSegment(const Node& node, uint64_t step);
  bool awaits_checkpoint() const {
    return child_.has_value() || checkpoint_.has_value();
  }
  void CloseBlock();
  void Fail(const absl::Status& why);

  // These let go of it while they wait for the disk.
  void WriteBlock(std::unique_lock<std::mutex>& lock);
  void CompleteCheckpoint(std::unique_lock<std::mutex>& lock);
  void Retry(std::unique_lock<std::mutex>& lock);

  const std::string directory_;
  const size_t block_bytes_;
  const std::shared_ptr<Logger> log_;
  const pid_t process_ = getpid();
  // Of the driver's thread.
  const Custodian* custodian_ = nullptr;
  uint64_t seed_ = 0;  // BlockHead::process
  std::string batch_;
  uint64_t batch_steps_ = 0;
  int64_t wall_offset_ = 0;  // of the batch
  std::atomic<std::thread::id> driver_thread_;

  std::mutex mutex_;  // guards the next group
  std::condition_variable has_changed_;
  uint64_t segment_ = 0;
  uint64_t steps_ = 0;
  std::string open_;  // the block that is being filled
  std::deque<Block> queue_;
  size_t queued_bytes_ = 0;
  std::string spare_;  // a block that was written, for its memory
  std::optional<ForkedChild> child_;      // writes the state of segment_
  std::optional<Checkpoint> checkpoint_;  // that state, if no child writes it
  bool is_recording_ = false;
  std::atomic<bool> wants_segment_ = true;  // also read without the mutex
  bool is_finishing_ = false;
  bool has_finished_ = false;
  std::string problem_;
  WaitDeadline retry_ = WaitDeadline::Never();
  absl::Duration pause_ = kRestartDelayMin;

  Ring ring_;  // of the writer's thread
};

void StepRecorder::Writer::FinishAtFailedCheck(
    const std::shared_ptr<Writer>& writer) {
  static auto& mutex = *new std::timed_mutex;
  static auto& all = *new std::vector<std::weak_ptr<Writer>>;
  const std::lock_guard lock(mutex);
  std::erase_if(all, [](const auto& each) { return each.expired(); });
  all.push_back(writer);
  SetCheckHook([] {
    if (!mutex.try_lock_for(kLastWriteMax)) return;
    for (const std::weak_ptr<Writer>& weak : all) {
      const std::shared_ptr<Writer> each = weak.lock();
      if (each == nullptr || each->process_ != getpid()) continue;
      each->Finish(each->driver_thread_ == std::this_thread::get_id());
      std::fprintf(
          stderr,
          "The steps that led here: cachalot replay %s --last 1m --trace\n",
          each->directory_.c_str());
    }
  });
}

std::string& StepRecorder::Writer::BeginStep(const Node* node, const Now& now) {
  if (node != nullptr && wants_segment_) {
    const std::lock_guard lock(mutex_);
    HandOverBatch();
    if (wants_segment_ && !is_finishing_) BeginSegment(*node, steps_);
  }
  if (batch_steps_++ == 0) {
    wall_offset_ = absl::GetCurrentTimeNanos() - now.fast.nanoseconds();
    driver_thread_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  }
  return batch_;
}

void StepRecorder::Writer::EndStep(uint64_t hash, bool ends_turn) {
  AppendResult(hash, batch_);
  if (!ends_turn && batch_.size() < kBatchBytesMax) return;
  const std::lock_guard lock(mutex_);
  HandOverBatch();
}

void StepRecorder::Writer::HandOverBatch() {
  if (is_recording_ && !is_finishing_ && !batch_.empty()) {
    if (open_.empty()) {
      open_ += BlockHead{seed_, steps_, wall_offset_}.Encode();
    }
    open_ += batch_;
    if (open_.size() >= block_bytes_) CloseBlock();
  }
  steps_ += std::exchange(batch_steps_, 0);
  batch_.clear();
}

void StepRecorder::Writer::BeginSegment(const Node& node, uint64_t step) {
  CloseBlock();
  wants_segment_ = false;
  seed_ = node.options().seed;
  const BlockHead head = {seed_, step};
  if (may_fork) {
    absl::StatusOr<ForkedChild> child = ForkedChild::Start([&]() -> int {
      ring_.WriteStateAndExit(segment_ + 1, head, node, custodian_);
    });
    if (!child.ok()) return Fail(child.status());
    child_ = *std::move(child);
  } else {
    checkpoint_ = {head, EncodeCheckpoint(node, custodian_)};
  }
  ++segment_;
  is_recording_ = true;
}

void StepRecorder::Writer::CloseBlock() {
  if (open_.empty()) return;
  if (queued_bytes_ > kQueueBytesMax ||
      open_.size() > BlockReader::kBlockBytesMax) {
    return Fail(absl::UnavailableError(
        "steps arrive faster than the disk can write them"));
  }
  queued_bytes_ += open_.size();
  queue_.push_back({segment_, std::exchange(open_, std::move(spare_))});
  open_.clear();
  has_changed_.notify_all();
}

void StepRecorder::Writer::Fail(const absl::Status& why) {
  is_recording_ = wants_segment_ = false;
  open_ = std::string();
  retry_ = WaitDeadline::After(pause_);
  const bool is_news = problem_.empty();
  problem_ = absl::StrCat("recording to ", directory_,
                          " is suspended: ", why.message());
  if (!is_news) return;
  LogTo(log_.get(), LogEvent::kRecordFailed,
        [&] { return WithReason("", problem_); });
}

bool StepRecorder::Writer::Finish(bool has_batch) {
  std::unique_lock lock(mutex_);
  if (has_batch) HandOverBatch();
  is_finishing_ = true;
  CloseBlock();
  has_changed_.notify_all();
  return has_changed_.wait_for(lock, kLastWriteMax,
                               [this] { return has_finished_; });
}

void StepRecorder::Writer::Run() {
  // It keeps its share of a busy processor, but does not interrupt the node
  // when it is woken (sched(7)).
  const sched_param none = {};
  sched_setscheduler(0, SCHED_BATCH, &none);
  std::unique_lock lock(mutex_);
  while (!is_finishing_ || !queue_.empty() || awaits_checkpoint()) {
    if (queue_.empty() && has_changed_.wait_for(lock, kWriteInterval) ==
                              std::cv_status::timeout) {
      CloseBlock();
    }
    if (!queue_.empty()) WriteBlock(lock);
    if (awaits_checkpoint()) CompleteCheckpoint(lock);
    if (awaits_checkpoint() || wants_segment_) continue;
    if (is_recording_ && ring_.IsWriting(segment_)) {
      problem_.clear();
      pause_ = kRestartDelayMin;
      wants_segment_ = ring_.IsSegmentFull();
    } else if (!is_recording_ && queue_.empty() && retry_.has_passed()) {
      Retry(lock);
    }
  }
  has_finished_ = true;
  has_changed_.notify_all();
}

void StepRecorder::Writer::WriteBlock(std::unique_lock<std::mutex>& lock) {
  Block block = std::move(queue_.front());
  queue_.pop_front();
  lock.unlock();
  const absl::Status status = ring_.Append(block.segment, block.bytes);
  lock.lock();
  if (!status.ok() && block.segment == segment_) Fail(status);
  queued_bytes_ -= block.bytes.size();
  spare_ = std::move(block.bytes);
}

void StepRecorder::Writer::CompleteCheckpoint(
    std::unique_lock<std::mutex>& lock) {
  if (child_.has_value() && !child_->Poll().has_value()) return;
  const uint64_t segment = segment_;
  const std::optional<Checkpoint> own = std::exchange(checkpoint_, {});
  lock.unlock();
  if (own.has_value()) ring_.WriteState(segment, own->head, own->state);
  const absl::Status status = ring_.CheckState(segment);
  lock.lock();
  child_.reset();
  if (!status.ok()) Fail(status);
}

void StepRecorder::Writer::Retry(std::unique_lock<std::mutex>& lock) {
  pause_ = std::min(2 * pause_, kRestartDelayMax);
  lock.unlock();
  const absl::StatusOr<uint64_t> last = ring_.Open();
  const absl::Status status = last.ok() ? ring_.MakeRoom() : last.status();
  lock.lock();
  if (!status.ok()) return Fail(status);

  segment_ = std::max(segment_, *last);
  wants_segment_ = true;
}

absl::Status StepRecorder::CheckSize(uint64_t bytes_max) {
  if (bytes_max >= uint64_t{1} << 20) return absl::OkStatus();
  return absl::InvalidArgumentError("--record-size must be at least 1 MiB");
}

absl::StatusOr<std::unique_ptr<StepRecorder>> StepRecorder::Create(
    RecordOptions options, std::shared_ptr<Logger> log) {
  if (absl::Status size = CheckSize(options.bytes_max); !size.ok()) return size;
  const auto writer = std::make_shared<Writer>(options, std::move(log));
  const absl::Status opened = writer->Open();
  if (!opened.ok()) return opened;
  absl::StatusOr<std::thread> thread =
      StartQuietThread([writer] { writer->Run(); });
  if (!thread.ok()) return thread.status();
  Writer::FinishAtFailedCheck(writer);
  std::unique_ptr<StepRecorder> recorder(new StepRecorder());
  recorder->writer_ = writer;
  recorder->thread_ = *std::move(thread);
  return recorder;
}

void StepRecorder::AllowFork() { may_fork = true; }

StepRecorder::~StepRecorder() {
  if (writer_->Finish(/*has_batch=*/true)) {
    thread_.join();
  } else {
    thread_.detach();
  }
}

Actions StepRecorder::Step(Node& node, const Now& now, const Event& event,
                           Actions spare) {
  AppendEvent(now, event, writer_->BeginStep(&node, now));
  Actions actions = node.Step(now, event, std::move(spare));
  writer_->EndStep(HashActions(actions),
                   std::holds_alternative<TurnEnded>(event));
  return actions;
}

void StepRecorder::Include(const Custodian* custodian) {
  writer_->Include(custodian);
}

AgentActions StepRecorder::Step(Custodian& custodian, const Now& now,
                                AgentEvent&& event, AgentActions spare) {
  custodian.Seal(event);
  AppendAgentEvent(now, event, writer_->BeginStep(nullptr, now));
  AgentActions actions =
      custodian.Step(now, std::move(event), std::move(spare));
  writer_->EndStep(HashAgentActions(actions), /*ends_turn=*/false);
  return actions;
}

std::string StepRecorder::problem() const { return writer_->problem(); }

}  // namespace cachalot
