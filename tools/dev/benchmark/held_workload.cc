#include "tools/dev/benchmark/held_workload.h"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <ctime>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "engine/types/request.h"
#include "io/api/coordinator.h"
#include "io/telemetry/agent_status.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration FillPatience() { return absl::Minutes(2); }
// Unanswered at a time, as many as a busy program would have.
constexpr int kInFlightMax = 256;

using Members = std::vector<std::unique_ptr<Coordinator>>;

// One member holds no more (limits::kLocksPerSessionMax).
constexpr int kLocksPerMember = 250'000;

absl::StatusOr<Members> StartMembers(int count, const std::string& folder) {
  Members members;
  for (int i = 0; i < count; ++i) {
    CoordinatorOptions options;
    if (!folder.empty()) options.data_dir = absl::StrCat(folder, "/", i);
    options.bind = "127.0.0.1:0";
    options.seeds = {members.empty() ? options.bind
                                     : members[0]->address().ToString()};
    options.bootstrap = members.empty();
    options.vote = VotePolicy::kPrefer;
    options.insecure = true;
    options.birth_delay = absl::Milliseconds(20);
    absl::StatusOr<std::unique_ptr<Coordinator>> member =
        Coordinator::Create(std::move(options));
    if (!member.ok()) return member.status();
    members.push_back(*std::move(member));
    const absl::Status connected = members.back()->Connect(FillPatience());
    if (!connected.ok()) return connected;
  }
  return members;
}

// Many locks of one member.
class Holder {
 public:
  // Those with the numbers from `first` on, below `end`, as many as it may.
  Holder(Coordinator* member, int first, int end, bool renews)
      : member_(member),
        first_(static_cast<size_t>(first)),
        renews_(renews),
        locks_(static_cast<size_t>(std::min(kLocksPerMember, end - first))) {}

  absl::Status TakeAll() {
    for (size_t i = 0; i < locks_.size(); ++i) {
      const absl::MutexLock lock(&mutex_);
      mutex_.Await(absl::Condition(this, &Holder::HasRoom));
      if (!status_.ok()) break;
      ++in_flight_;
      Take(i);
    }
    const absl::MutexLock lock(&mutex_);
    mutex_.Await(absl::Condition(this, &Holder::IsIdle));
    return status_;
  }

  int CountHeld() const {
    return static_cast<int>(
        std::count_if(locks_.begin(), locks_.end(), [](const auto& lock) {
          return lock.has_value() && lock->remaining() > absl::ZeroDuration();
        }));
  }

  uint64_t lost() const { return lost_.load(); }

  // Gives all of them up at once.
  void DropAll() { locks_.clear(); }

 private:
  bool HasRoom() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return in_flight_ < kInFlightMax;
  }
  bool IsIdle() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return in_flight_ == 0;
  }

  void Take(size_t i) {
    LockOptions options;
    options.renew = renews_;
    options.on_change = [this](const LockChange& change) {
      if (change.belief == Belief::kLost) ++lost_;
    };
    const absl::Duration ttl = renews_ ? absl::Seconds(30) : absl::Hours(1);
    member_->LockAsync(absl::StrCat("held/", first_ + i), ttl,
                       std::move(options),
                       [this, i](absl::StatusOr<HeldLock> lock) {
                         const absl::MutexLock guard(&mutex_);
                         --in_flight_;
                         status_.Update(lock.status());
                         if (lock.ok()) locks_[i] = *std::move(lock);
                       });
  }

  Coordinator* const member_;
  const size_t first_;
  const bool renews_;
  std::atomic<uint64_t> lost_{0};
  absl::Mutex mutex_;
  int in_flight_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::optional<HeldLock>> locks_;
};

absl::Duration Largest(const Members& members,
                       absl::Duration AgentStatus::*figure) {
  absl::Duration largest;
  for (const std::unique_ptr<Coordinator>& member : members) {
    largest = std::max(largest, (*member->GetStatus()).*figure);
  }
  return largest;
}

}  // namespace

absl::StatusOr<HeldFigures> MeasureHeld(const HeldPlan& plan) {
  const int holders = (plan.locks + kLocksPerMember - 1) / kLocksPerMember;
  absl::StatusOr<Members> members = StartMembers(2 + holders, plan.folder);
  if (!members.ok()) return members.status();
  HeldFigures figures;
  {
    // The last ones: they do not lead, unless the others failed.
    std::vector<std::unique_ptr<Holder>> all;
    const absl::Time begun = absl::Now();
    for (int i = 0; i < holders; ++i) {
      all.push_back(std::make_unique<Holder>(
          (*members)[static_cast<size_t>(2 + i)].get(), i * kLocksPerMember,
          plan.locks, plan.renews));
      const absl::Status taken = all.back()->TakeAll();
      if (!taken.ok()) return taken;
    }
    figures.taking = absl::Now() - begun;
    absl::SleepFor(plan.duration);
    for (const std::unique_ptr<Holder>& holder : all) {
      figures.held += holder->CountHeld();
      figures.lost += holder->lost();
    }
    figures.longest_stall = Largest(*members, &AgentStatus::longest_turn);
    figures.holders_stall = members->back()->GetStatus()->longest_turn;
    for (const std::unique_ptr<Holder>& holder : all) holder->DropAll();
    const absl::Time patience = absl::Now() + FillPatience();
    while (members->front()->GetStatus()->locks > 0) {
      if (absl::Now() > patience) {
        return absl::DeadlineExceededError("the locks do not come free");
      }
      absl::SleepFor(absl::Milliseconds(50));
    }
    figures.release_stall = Largest(*members, &AgentStatus::longest_turn);
    figures.busiest_turn = Largest(*members, &AgentStatus::busiest_turn);
  }
  return figures;
}

absl::StatusOr<PairFigures> MeasureCached(int clients,
                                          absl::Duration duration) {
  using Clock = std::chrono::steady_clock;
  const absl::StatusOr<Members> members = StartMembers(3, "");
  if (!members.ok()) return members.status();
  const std::clock_t cpu_before = std::clock();
  const auto end = Clock::now() + absl::ToChronoNanoseconds(duration);
  const auto run = [&](size_t client) -> absl::StatusOr<Histogram> {
    Coordinator& member = *(*members)[client % members->size()];
    const std::string key = absl::StrCat("cached/", client);
    Histogram latencies;
    for (auto now = Clock::now(); now < end;) {
      const absl::Status pair =
          absl::StatusOr<HeldLock>(member.Lock(key, absl::Seconds(30), {.cache = true})).status();
      if (!pair.ok()) return pair;
      const auto before = std::exchange(now, Clock::now());
      latencies.Record(absl::FromChrono(now - before));
    }
    return latencies;
  };
  std::vector<std::future<absl::StatusOr<Histogram>>> threads;
  for (int i = 0; i < clients; ++i) {
    threads.push_back(std::async(std::launch::async, run, threads.size()));
  }
  PairFigures figures;
  for (auto& thread : threads) {
    const absl::StatusOr<Histogram> latencies = thread.get();
    if (!latencies.ok()) return latencies.status();
    figures.latencies.Merge(*latencies);
  }
  figures.cores = static_cast<double>(std::clock() - cpu_before) /
                  CLOCKS_PER_SEC / absl::ToDoubleSeconds(duration);
  rusage usage = {};
  getrusage(RUSAGE_SELF, &usage);
  figures.largest_mib = static_cast<double>(usage.ru_maxrss) / 1024;
  return figures;
}

absl::Status FillTable(const std::string& seed, int locks) {
  for (int first = 0; first < locks; first += kLocksPerMember) {
    CoordinatorOptions options;
    options.bind = "127.0.0.1:0";
    options.seeds = {seed};
    options.insecure = true;
    options.lease.session_ttl = absl::Hours(1);
    absl::StatusOr<std::unique_ptr<Coordinator>> member =
        Coordinator::Create(std::move(options));
    if (!member.ok()) return member.status();
    Holder holder(member->get(), first, locks, /*renews=*/false);
    absl::Status status = (*member)->Connect(FillPatience());
    if (status.ok()) status = holder.TakeAll();
    member->reset();  // before the holder, which would release them
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace cachalot::tools
