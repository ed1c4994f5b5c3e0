#include "io/driver/driver.h"

#include <errno.h>
#include <pthread.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/base/check.h"
#include "engine/base/in_place.h"
#include "engine/base/overloaded.h"
#include "io/os/quiet_thread.h"
#include "io/secure/certificates.h"

namespace cachalot {
namespace {

constexpr int kSavesPerTurnMax = 4;
constexpr size_t kSpareActionsMax = 1024;

// A disk that has not answered for so long is told of, and again after each
// interval.
constexpr absl::Duration kDiskSlow = absl::Seconds(10);
constexpr absl::Duration kDiskSlowRepeat = absl::Minutes(1);
constexpr char kDiskDoesNotAnswer[] =
    "the disk of the state directory is not responding";

}  // namespace

absl::StatusOr<std::unique_ptr<Driver>> Driver::Create(DriverOptions options) {
  std::unique_ptr<Driver> driver(new Driver());
  absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  driver->loop_ = *std::move(loop);
  if (options.busy_poll) driver->loop_->AllowPolling();
  driver->tasks_.emplace(driver->loop_.get());
  driver->has_thread_ = options.has_thread;
  driver->log_ = std::move(options.log);
  options.transport.log = driver->log_.get();
  driver->refusals_.emplace(driver->log_.get());
  absl::StatusOr<std::unique_ptr<Transport>> transport = Transport::Create(
      options.transport, driver->loop_.get(), &driver->clock_, driver.get());
  if (!transport.ok()) return transport.status();
  driver->transport_ = *std::move(transport);

  Address& address = options.node.address;
  if (address.port == 0) address.port = driver->transport_->address().port;
  if (options.node.name.empty()) options.node.name = address.ToString();
  if (driver->log_ != nullptr) {
    driver->log_observer_ = std::make_unique<LogObserver>(
        driver->log_.get(), options.node.observer);
    options.node.observer = driver->log_observer_.get();
  }
  driver->peer_watch_.emplace(driver->log_.get(), options.node.observer,
                              &driver->now_);
  options.node.observer = &driver->meter_.emplace(&*driver->peer_watch_);
  driver->recorder_ = std::move(options.recorder);
  driver->now_ = driver->clock_.Read();
  absl::StatusOr<Node> node =
      Node::Create(std::move(options.node), driver->now_,
                   std::move(options.saved), std::move(options.restore));
  if (!node.ok()) return node.status();
  driver->node_ = *std::move(node);
  driver->voter_names_ = VoterNames(*driver->node_);
  if (driver->log_observer_ != nullptr) {
    driver->log_observer_->set_voter_names(driver->voter_names_);
    driver->log_observer_->set_node(&*driver->node_);
  }
  driver->peer_watch_->set_node(&*driver->node_);
  driver->keeps_log_ = options.keeps_log;
  driver->saved_at_ = options.saved_at;
  driver->value_files_ = std::move(options.value_files);
  driver->save_writer_ = std::move(options.save_writer);
  if (driver->save_writer_ != nullptr) {
    driver->save_writer_->set_on_saved([driver = driver.get()](SaveId save) {
      driver->Post([driver, save] { driver->saves_.Complete(save); });
    });
  }
  return driver;
}

Driver::~Driver() {
  if (tasks_.has_value()) Stop();
}

absl::Status Driver::Start() {
  CHECK(delegate_ != nullptr);
  if (!has_thread_) {
    thread_id_.store(std::this_thread::get_id());
    loop_->Wake();
    return absl::OkStatus();
  }
  absl::StatusOr<std::thread> thread = StartQuietThread([this] { Run(); });
  if (!thread.ok()) return thread.status();
  thread_ = *std::move(thread);
  pthread_setname_np(thread_.native_handle(), "cachalot");
  return absl::OkStatus();
}

void Driver::Stop() {
  if (!has_thread_) return StopWithoutThread();
  tasks_->BeginStop(/*is_running=*/thread_.joinable());
  if (!thread_.joinable()) return;
  CHECK(!IsOnThread()) << "a driver cannot be stopped from its own thread";
  thread_.join();
  StopWriters();
}

void Driver::ReleaseResources() {
  save_writer_.reset();
  value_files_.reset();
  transport_.reset();
}

void Driver::StopWithoutThread() {
  CHECK(!is_processing_) << "a driver cannot be stopped from its own callback";
  if (fork_guard_.IsForked()) return;
  const bool has_started = thread_id_.load() != std::thread::id();
  if (!tasks_->BeginStop(has_started) || !has_started) return;
  is_processing_ = true;
  tasks_->Run(fork_guard_);
  TakeTurn();
  is_processing_ = false;
  StopWriters();
}

void Driver::StopWriters() {
  recorder_.reset();
  if (save_writer_ == nullptr || save_writer_->Stop(kLastSaveMax)) return;
  LogTo(log_.get(), LogEvent::kMemoryUnsaved, [] {
    const std::string reason =
        "this member stopped before the last change to its metadata was saved";
    return LogText{reason, {{"reason", reason}}};
  });
}

void Driver::Process() {
  CHECK(!has_thread_);
  CHECK(!is_processing_) << "Process() was called from a callback";
  if (fork_guard_.IsForked()) return;
  is_processing_ = true;
  thread_id_.store(std::this_thread::get_id());
  loop_->Wait(absl::ZeroDuration());
  tasks_->Run(fork_guard_);
  TakeTurn();
  is_processing_ = false;
  // A callback forked, and this is the child.
  if (fork_guard_.IsForked()) return;
  loop_->WakeAfter(PrepareToWait());
}

// Within a turn the loop is awake, and looks at the queue before it sleeps.
bool Driver::Post(Task task) {
  const bool is_in_turn = IsOnThread() && (has_thread_ || is_processing_);
  return tasks_->Post(std::move(task), /*may_be_asleep=*/!is_in_turn);
}

bool Driver::IsOnThread() const {
  return thread_id_.load() == std::this_thread::get_id();
}

void Driver::Learn(Event&& event) { learnt_.push_back(std::move(event)); }

void Driver::Submit(RequestId request, Request&& body) {
  const InPlace made([&] {
    return RequestSubmitted{request, std::move(body)};
  });
  learnt_.emplace_back(std::in_place_type<RequestSubmitted>, made);
}

void Driver::Run() {
  thread_id_.store(std::this_thread::get_id());
  bool is_running = true;
  while (is_running) {
    // What has arrived comes before what is due: after a long gap the sockets
    // may hold what keeps a timer from firing (engine/consensus/README.md,
    // rule 20).
    loop_->Wait(PrepareToWait());
    is_running = tasks_->Run(fork_guard_);
    TakeTurn();
    // A callback forked, and this is the child.
    if (fork_guard_.IsForked()) return;
  }
}

absl::Duration Driver::PrepareToWait() {
  const Now now = clock_.Read();
  if (!learnt_.empty() || saves_.has_done() || !tasks_->MaySleep()) {
    return absl::ZeroDuration();
  }
  const FastInstant transport_deadline = transport_->NextDeadline();
  absl::Duration wait = node_->NextDeadline().Until(now);
  if (transport_deadline != FastInstant::Never()) {
    wait = std::min(wait, transport_deadline - now.fast);
  }
  const FastInstant delegate_deadline = delegate_->NextDeadline();
  if (delegate_deadline != FastInstant::Never()) {
    wait = std::min(wait, delegate_deadline - now.fast);
  }
  return std::max(wait, absl::ZeroDuration());
}

void Driver::TakeTurn() {
  if (fork_guard_.IsForked()) return;
  now_ = clock_.Read();
  if (const int64_t wall = absl::GetCurrentTimeNanos();
      !node_->KnowsWallClock(now_, wall)) {
    Step(WallClockRead{wall});
  }
  CheckDisk();
  StepLearnt();
  if (fork_guard_.IsForked()) return;
  if (node_->NextDeadline().IsDue(now_)) Step(TimeAdvanced{});
  transport_->OnTime(now_.fast);
  if (has_stepped_ || saves_.has_done()) EndTurn();
  if (fork_guard_.IsForked()) return;
  WatchDisk();
  if (log_observer_ != nullptr) log_observer_->Look(now_.fast);
  peer_watch_->Look();
  delegate_->OnTurnEnded(now_);
}

void Driver::StepLearnt() {
  stepping_.swap(learnt_);
  for (const Event& event : stepping_) Step(event);
  stepping_.clear();
}

// What is saved at once may lead to the next order, a thousand times if as many
// locks expire: the others have their turn between them.
void Driver::EndTurn() {
  int rounds = 0;
  do {
    if (const std::optional<SaveId> save = saves_.Take()) {
      Step(StateSaved{*save});
    }
    Step(TurnEnded{});
    // The followers' answers take longest, so their entries leave first.
    if (node_->consensus().leads() && !fork_guard_.IsForked())
      transport_->Flush();
  } while (saves_.has_done() && ++rounds < kSavesPerTurnMax);
  if (fork_guard_.IsForked()) return;
  transport_->Flush();
  has_stepped_ = false;
}

void Driver::Step(const Event& event) {
  has_stepped_ = true;
  Actions actions =
      recorder() == nullptr
          ? node_->Step(now_, event, std::move(spare_actions_))
          : recorder_->Step(*node_, now_, event, std::move(spare_actions_));
  meter_->Stepped(*node_, event, actions);
  for (Action& action : actions) Perform(std::move(action));
  actions.clear();
  if (actions.capacity() <= kSpareActionsMax)
    spare_actions_ = std::move(actions);
}

void Driver::Perform(Action&& action) {
  // The descriptors of a child are its parent's: nothing may be sent.
  if (fork_guard_.IsForked()) return;
  std::visit(
      Overloaded{
          [this](SendDatagram& send) {
            transport_->SendDatagram(send.to, send.bytes);
          },
          [this](SendFrame& send) {
            transport_->SendFrame(send.to, std::move(send.bytes));
          },
          [this](AnswerFrame& answer) {
            transport_->AnswerFrame(answer.to, std::move(answer.bytes));
          },
          [this](SaveState& order) { Save(std::move(order)); },
          [this](AnswerRequest& answer) {
            delegate_->OnAnswer(answer.request, std::move(answer.answer));
          },
          [this](NotifyHolder& notice) { delegate_->OnHolderNotified(notice); },
          [this](AnnounceStanding& standing) {
            delegate_->OnStanding(standing);
          },
          [this](LeaveCompleted&) { delegate_->OnLeft(); },
          [this](LeaveRefused& refused) { delegate_->OnLeaveRefused(refused); },
          [this](AnnounceSession& session) { delegate_->OnSession(session); },
      },
      action);
}

void Driver::Save(SaveState&& order) {
  StateChange& change = order.change;
  const bool waits =
      save_writer_ != nullptr && (keeps_log_ || change.memory.has_value());
  saves_.Add(now_.fast, order.save, waits);
  if (!waits) return;
  if (!keeps_log_)
    change = StateChange{.memory = std::move(change.memory),
                         .restore = std::move(change.restore),
                         .orphans = std::move(change.orphans)};
  save_writer_->Save(order.save, std::move(change));
}

void Driver::WatchDisk() {
  const std::optional<FastInstant> since = saves_.waiting_since();
  if (!since.has_value()) {
    told_of_disk_.reset();
    return;
  }
  const absl::Duration waited = now_.fast - *since;
  if (waited < kDiskSlow || !save_writer_->problem().ok()) return;
  if (told_of_disk_.has_value() &&
      now_.fast - *told_of_disk_ < kDiskSlowRepeat) {
    return;
  }
  told_of_disk_ = now_.fast;
  LogTo(log_.get(), LogEvent::kMemoryUnsaved, [&] {
    const std::string reason = kDiskDoesNotAnswer;
    return LogText{
        absl::StrCat(reason, ", for ", absl::ToInt64Seconds(waited), " s now"),
        {{"reason", reason},
         {"unsaved_ms", absl::ToInt64Milliseconds(waited)}}};
  });
}

void Driver::CheckDisk() {
  if (save_writer_ == nullptr) return;
  disk_problem_ = save_writer_->problem();
  if (disk_problem_.ok() && told_of_disk_.has_value())
    disk_problem_ = absl::UnavailableError(kDiskDoesNotAnswer);
  const bool has_problem = !disk_problem_.ok();
  if (node_->has_disk_problem() != has_problem) Step(DiskChecked{has_problem});
}

std::vector<std::string> Driver::UnclaimedValues() const {
  if (value_files_ == nullptr) return {};
  return value_files_->unclaimed();
}

std::vector<std::string> Driver::Problems() const {
  std::vector<std::string> problems = peer_watch_->Problems();
  for (const Address& peer : transport_->FindNarrowPaths()) {
    problems.push_back(DescribeNarrowPath(peer));
  }
  for (const std::string& path : UnclaimedValues())
    problems.push_back(ValueFiles::Describe(path));
  const absl::Status disk = DiskProblem();
  if (!disk.ok()) problems.emplace_back(disk.message());
  if (!files_problem_.ok()) problems.emplace_back(files_problem_.message());
  if (recorder_ != nullptr) problems.push_back(recorder_->problem());
  std::erase(problems, "");
  const Certificates* const certificates = transport_->certificates();
  if (certificates != nullptr && certificates->own().warn_from <= absl::Now()) {
    problems.push_back(absl::StrCat(
        "the certificate of this member expires at ",
        absl::FormatTime(certificates->own().end, absl::UTCTimeZone()),
        ": replace its files"));
  }
  return problems;
}

void Driver::UseSecurity(std::shared_ptr<const StreamSecurity> security,
                         absl::Status problem) {
  if (security != nullptr) transport_->UseSecurity(std::move(security));
  files_problem_ = std::move(problem);
}

Measures Driver::measures() const {
  Measures measures = meter_->measures();
  if (const Certificates* const certificates = transport_->certificates()) {
    measures.certificate_end = absl::ToUnixSeconds(certificates->own().end);
    measures.certificate_warning =
        absl::ToUnixSeconds(certificates->own().warn_from);
  }
  return measures;
}

SaveTimes Driver::save_times() const {
  return save_writer_ == nullptr ? SaveTimes() : save_writer_->times();
}

void Driver::OnBytesRead() { now_ = clock_.Read(); }

void Driver::OnDatagram(DatagramReceived datagram) {
  const Address from = datagram.from;
  const NodeStats before = node_->stats();
  Step(std::move(datagram));
  TellRefusals(from, before);
}

bool Driver::OnFrame(FrameReceived frame) {
  const Address from = frame.from;
  const NodeStats before = node_->stats();
  Step(std::move(frame));
  TellRefusals(from, before);
  return node_->stats().admitted > before.admitted;
}

void Driver::TellRefusals(const Address& from, const NodeStats& before) {
  struct Reason {
    uint64_t NodeStats::*counter;
    const char* text;
    // Correct members cause it, too, while they start or restart.
    bool may_be_race = false;
  };
  static constexpr Reason kReasons[] = {
      {&NodeStats::undecodable, "malformed, or exceeds a limit"},
      {&NodeStats::other_version, "from another protocol version"},
      {&NodeStats::other_cluster, "from another cluster"},
      {&NodeStats::other_name, "from a cluster with another name"},
      {&NodeStats::misaddressed, "for another node", true},
      {&NodeStats::impersonations, "impersonating another node"},
      {&NodeStats::unasked, "an unsolicited response", true},
      {&NodeStats::lists_in_datagrams, "a member list in a datagram"},
      {&NodeStats::strangers, "from a node without a cluster", true},
      {&NodeStats::implausible, "implausible values"},
  };
  if (!Logs(log_.get(), LogEvent::kStrangerRefused)) return;
  const NodeStats& now = node_->stats();
  for (const Reason& reason : kReasons) {
    if (now.*reason.counter == before.*reason.counter) continue;
    if (reason.may_be_race && transport_->is_secure()) continue;
    refusals_->WriteOncePerHost(
        now_.fast, LogEvent::kStrangerRefused, from, [&] {
          return LogText{absl::StrCat("refused a message from ",
                                      from.ToString(), ": ", reason.text),
                         {{"reason", std::string(reason.text)}}};
        });
  }
}

// Streams break in the midst of a turn, while its frames are written: the node
// hears of it in the next.
void Driver::OnLinkUp(const Address& peer) {
  peer_watch_->OnConnected(peer);
  Learn(LinkChanged{.peer = peer, .up = true});
}

void Driver::OnLinkBroken(const Address& peer, int connect_error) {
  if (connect_error != 0) peer_watch_->OnConnectFailed(peer, connect_error);
  Learn(LinkChanged{.peer = peer, .is_refused = connect_error == ECONNREFUSED});
}

}  // namespace cachalot
