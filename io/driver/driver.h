#ifndef IO_DRIVER_DRIVER_H_
#define IO_DRIVER_DRIVER_H_

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/action.h"
#include "engine/types/event.h"
#include "engine/types/instant.h"
#include "engine/types/options.h"
#include "engine/types/saved_state.h"
#include "io/disk/save_queue.h"
#include "io/disk/save_writer.h"
#include "io/disk/value_files.h"
#include "io/driver/node_driver.h"
#include "io/driver/task_queue.h"
#include "io/net/peer_watch.h"
#include "io/net/transport.h"
#include "io/os/clock.h"
#include "io/os/event_loop.h"
#include "io/os/fork_guard.h"
#include "io/record/step_recorder.h"
#include "io/telemetry/log.h"
#include "io/telemetry/log_observer.h"
#include "io/telemetry/meter.h"
#include "io/telemetry/save_times.h"

namespace cachalot {

struct DriverOptions {
  // `address` may lack its port and `name` may be empty: the port that was
  // bound and the address take their places.
  NodeOptions node;
  TransportOptions transport;
  // Where to tell what happens; null: nobody listens. The driver hands it to
  // its transport.
  std::shared_ptr<Logger> log;
  // What an earlier process of this node has saved. Unset: it is a new one.
  std::optional<SavedState> saved;
  std::optional<absl::Time> saved_at;             // when it last wrote that
  Boxed<Backup> restore;                          // see Node::Create()
  std::shared_ptr<const ValueFiles> value_files;  // may be null
  // Writes what the node orders to save. Null: nothing is kept, and counts as
  // saved at once.
  std::unique_ptr<SaveWriter> save_writer;
  // Whether it writes all. If not, it writes memories, and all other orders
  // count as saved at once.
  bool keeps_log = false;
  std::unique_ptr<StepRecorder> recorder;  // null: nothing is recorded
  // Whether Start() starts a thread. If not, an embedder's own event loop
  // watches fd() and calls Process().
  bool has_thread = true;
  bool busy_poll = false;  // see BusyPolling
};

// Runs one node on this machine, in a thread or in an embedder's event loop.
//
// A turn: everything that has arrived is read and handed to the node, each
// batch with a look at the clocks taken after its bytes were read; then the
// node is told that the turn has ended; then what it sent is written, one write
// for each peer. What goes to a disk does so on a thread of its own: all orders
// to save if the node keeps its log, else memories only; the others are
// answered at once, or after one of those.
class Driver : public NodeDriver, private Transport::Receiver {
 public:
  // How long Stop() waits for a disk.
  static constexpr absl::Duration kLastSaveMax = absl::Seconds(2);

  // Binds the sockets and makes the node; nothing runs yet.
  // Errors: those of Transport::Create() and of Node::Create().
  static absl::StatusOr<std::unique_ptr<Driver>> Create(DriverOptions options);
  // Stops, if that has not been done.
  ~Driver() override;

  void SetDelegate(Delegate* delegate) override { delegate_ = delegate; }
  absl::Status Start() override;
  // Writes what the last tasks led to, too, as far as the kernel takes it, and
  // a memory that is not saved yet, for up to kLastSaveMax.
  // Without a thread: not within Process().
  void Stop() override;
  void ReleaseResources() override;

  // Without a thread, after Start(), which counts the calling thread as the
  // driver's:

  // Readable when Process() has something to do.
  int fd() const { return loop_->fd(); }
  // One turn. Never blocks; what is left over keeps fd() readable.
  // Always on one thread, and not within a callback.
  void Process();

  bool Post(Task task) override;
  bool IsOnThread() const override;
  // Transport::UseSecurity(), unless it is null. `problem`: what is wrong with
  // the files, for Problems(). On the driver's thread.
  void UseSecurity(std::shared_ptr<const StreamSecurity> security,
                   absl::Status problem);
  Now ReadClock() override { return clock_.Read(); }

  void Learn(Event&& event) override;
  void Submit(RequestId request, Request&& body) override;
  const Node& node() const override { return *node_; }
  const TransportStats& transport_stats() const override {
    return transport_->stats();
  }
  std::vector<std::string> Problems() const override;
  absl::Status DiskProblem() const override { return disk_problem_; }
  std::vector<std::string> UnclaimedValues() const override;
  SaveTimes save_times() const override;
  std::optional<absl::Time> saved_at() const override { return saved_at_; }
  Measures measures() const override;
  StepRecorder* recorder() override {
    return fork_guard_.IsForked() ? nullptr : recorder_.get();
  }
  EventLoop* loop() override { return loop_.get(); }
  Logger* log() const override { return log_.get(); }

 private:
  Driver() = default;

  void Run();
  void StopWithoutThread();
  void TakeTurn();
  // How long the loop may sleep. From here on a Post() wakes it.
  absl::Duration PrepareToWait();
  void StepLearnt();
  void EndTurn();
  void Step(const Event& event);
  void Perform(Action&& action);
  void Save(SaveState&& order);
  // Tells that the disk does not answer.
  void WatchDisk();
  // Updates DiskProblem(), and tells the node of a change.
  void CheckDisk();
  void StopWriters();

  // Tells what the node has refused of `from` since `before`.
  void TellRefusals(const Address& from, const NodeStats& before);

  void OnBytesRead() override;
  void OnDatagram(DatagramReceived datagram) override;
  bool OnFrame(FrameReceived frame) override;
  void OnLinkUp(const Address& peer) override;
  void OnLinkBroken(const Address& peer, int connect_error) override;

  Delegate* delegate_ = nullptr;
  bool has_thread_ = true;                     // constant after Create()
  std::shared_ptr<Logger> log_;                // may be null
  std::unique_ptr<LogObserver> log_observer_;  // null without a log
  std::optional<PeerWatch> peer_watch_;        // set by Create()
  std::optional<Meter> meter_;                 // set by Create()
  const ForkGuard fork_guard_;
  Clock clock_;
  std::unique_ptr<EventLoop> loop_;
  std::optional<TaskQueue> tasks_;  // set by Create()
  std::unique_ptr<Transport> transport_;
  std::optional<Node> node_;  // set by Create()
  std::thread thread_;
  std::atomic<std::thread::id> thread_id_{};

  // Of the driver's thread.
  std::optional<RateLimitedLog> refusals_;  // set by Create()
  Now now_;
  std::unique_ptr<StepRecorder> recorder_;  // may be null
  absl::Status files_problem_;
  std::vector<Event> learnt_;
  std::vector<Event> stepping_;  // kept for its memory
  Actions spare_actions_;        // the same
  SaveQueue saves_;
  std::optional<FastInstant> told_of_disk_;  // of the save that waits now
  absl::Status disk_problem_;
  bool has_stepped_ = false;    // in this turn
  bool is_processing_ = false;  // within Process()

  bool keeps_log_ = false;                         // constant after Create()
  std::optional<absl::Time> saved_at_;             // the same
  std::shared_ptr<const ValueFiles> value_files_;  // the same; may be null
  std::unique_ptr<SaveWriter> save_writer_;        // may be null; calls Post()
};

}  // namespace cachalot

#endif  // IO_DRIVER_DRIVER_H_
