// What it costs the lock table to apply a command, with many locks held.

#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "benchmark/benchmark.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "engine/locks/lock_history.h"
#include "engine/locks/lock_table.h"
#include "engine/locks/lock_table_decoder.h"
#include "engine/types/cluster_time.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "io/api/coordinator.h"

namespace cachalot {
namespace {

constexpr size_t kLocksPerSlice = 1024;  // Portions::locks_per_slice

std::string KeyOf(uint64_t number) {
  return absl::StrCat("service/shard-", number);
}

// A table and the clients that keep it busy.
class Busy {
 public:
  explicit Busy(uint64_t locks, uint64_t sessions = 64)
      : locks_(locks), sequences_(sessions + 1) {
    for (uint64_t s = 1; s <= sessions; ++s) {
      Apply({OpenSession{.session = {NodeId{0, s}, 1},
                         .ttl = absl::Seconds(10),
                         .name = absl::StrCat("node", s)}});
    }
    for (uint64_t i = 0; i < locks; ++i) Apply({MakeAcquire(KeyOf(2 * i))});
  }

  // A key between those that are held.
  std::string FreeKey() { return KeyOf(2 * random_.Below(locks_) + 1); }

  Acquire MakeAcquire(std::string key) {
    return MakeAcquire(std::move(key),
                       1 + random_.Below(sequences_.size() - 1));
  }
  Acquire MakeAcquire(std::string key, uint64_t session) {
    const Sequence sequence(++sequences_[session]);
    return {.session = {NodeId{0, session}, 1},
            .sequence = sequence,
            .first_outstanding = sequence,
            .key = std::move(key),
            .ttl = absl::Seconds(10),
            .owner = "bench"};
  }

  Release MakeRelease(const Acquire& acquire, const FencingToken& token) {
    const Sequence sequence(++sequences_[acquire.session.node.low]);
    return {.session = acquire.session,
            .sequence = sequence,
            .first_outstanding = sequence,
            .key = acquire.key,
            .token = token};
  }

  void KeepAlive() {
    std::vector<LockCommand> commands;
    for (uint64_t s = 1; s < sequences_.size(); ++s) {
      commands.push_back(cachalot::KeepAlive{.session = {NodeId{0, s}, 1},
                                             .renewal = ++sequences_[s]});
    }
    Apply(commands);
  }

  std::vector<Reply> Apply(const std::vector<LockCommand>& commands) {
    index_ = index_.Next();
    time_ = time_ + absl::Microseconds(10);
    return table_.Apply(index_, time_, commands, &history_);
  }

  // What is due when all sessions have ended, as much as one entry takes.
  Expire DueMuchLater() {
    time_ = time_ + absl::Minutes(1);
    return table_.Due(time_, Portions().expiries_per_entry);
  }

  const LockTable& table() const { return table_; }

 private:
  uint64_t locks_;
  Random random_{1};
  LockTable table_;
  LockHistory history_{Portions().events_kept};
  LogIndex index_;
  ClusterTime time_;
  std::vector<uint64_t> sequences_;  // of each session, from 1
};

// Batches of 64 as one entry, all of them acquired and then all released: the
// items are such pairs.
template <typename MakeAcquire>
void ApplyPairs(benchmark::State& state, Busy& busy, MakeAcquire make) {
  constexpr size_t kBatch = 64;
  for (auto unused : state) {
    state.PauseTiming();
    std::vector<LockCommand> acquires;
    for (size_t i = 0; i < kBatch; ++i) {
      acquires.push_back(make());
    }
    state.ResumeTiming();
    const std::vector<Reply> grants = busy.Apply(acquires);
    state.PauseTiming();
    std::vector<LockCommand> releases;
    for (size_t i = 0; i < kBatch; ++i) {
      releases.push_back(
          busy.MakeRelease(std::get<Acquire>(acquires[i]), grants[i].token));
    }
    state.ResumeTiming();
    benchmark::DoNotOptimize(busy.Apply(releases));
  }
  state.SetItemsProcessed(state.iterations() * static_cast<int64_t>(kBatch));
}

void BM_ApplyAcquireRelease(benchmark::State& state) {
  Busy busy(static_cast<uint64_t>(state.range(0)));
  ApplyPairs(state, busy, [&] { return busy.MakeAcquire(busy.FreeKey()); });
}
BENCHMARK(BM_ApplyAcquireRelease)->Arg(1000)->Arg(100000)->Arg(1000000);

// Of one lock that so many hold besides.
void BM_ApplyShared(benchmark::State& state) {
  Busy busy(1000);
  const auto read = [&] {
    Acquire acquire = busy.MakeAcquire("shared");
    acquire.demand.mode = LockMode::kShared;
    return acquire;
  };
  for (int64_t i = 0; i < state.range(0); ++i) busy.Apply({read()});
  ApplyPairs(state, busy, read);
}
BENCHMARK(BM_ApplyShared)->Arg(1)->Arg(1000)->Arg(100000);

void BM_MultiKey(benchmark::State& state) {
  Busy busy(1000);
  uint64_t count = 0;
  const auto key = [&] { return KeyOf(++count % 1024 * 2 + 1); };
  ApplyPairs(state, busy, [&] {
    Acquire acquire = busy.MakeAcquire(key());
    for (int64_t i = 1; i < state.range(0); ++i) {
      acquire.also.push_back({key()});
    }
    return acquire;
  });
}
BENCHMARK(BM_MultiKey)->Arg(1)->Arg(2)->Arg(4)->Arg(16);

size_t BytesInUse() { return mallinfo2().uordblks + mallinfo2().hblkhd; }

void BM_ApplyKeepAliveBatch(benchmark::State& state) {
  const size_t before = BytesInUse();
  Busy busy(1, static_cast<uint64_t>(state.range(0)));
  state.counters["bytes_per_session"] =
      static_cast<double>(BytesInUse() - before) /
      static_cast<double>(state.range(0));
  for (auto unused : state) busy.KeepAlive();
  state.SetItemsProcessed(state.iterations() * state.range(0));
}
BENCHMARK(BM_ApplyKeepAliveBatch)->Arg(1000)->Arg(100000);

// Lock() and Release() of the embedder's API, beside the member's thread. With
// each 65,535th the cluster is asked for new tokens.
void BM_CachedReacquire(benchmark::State& state) {
  const auto member =
      Coordinator::Create({.bind = "127.0.0.1:0",
                           .seeds = {"127.0.0.1:0"},
                           .bootstrap = true,
                           .birth_delay = absl::Milliseconds(20)})
          .value();
  CHECK(member->Connect(absl::Seconds(30)).ok());
  const std::string key = KeyOf(1);
  for (auto unused : state) {
    CHECK(member->Lock(key, absl::Seconds(30), {.cache = true})
              .value()
              .Release()
              .ok());
  }
}
BENCHMARK(BM_CachedReacquire)->UseRealTime();

// Of so many clients each has a lock and waits for that of the next. The last
// one asks for the first's, and is refused.
void BM_DeadlockCheck(benchmark::State& state) {
  const auto depth = static_cast<uint64_t>(state.range(0));
  Busy busy(1000);
  std::vector<FencingToken> tokens;
  for (uint64_t i = 0; i < depth; ++i) {
    tokens.push_back(
        busy.Apply({busy.MakeAcquire(absl::StrCat(i), 1 + i)})[0].token);
  }
  const auto ask = [&](uint64_t client) {
    Acquire acquire =
        busy.MakeAcquire(absl::StrCat((client + 1) % depth), 1 + client);
    acquire.waits = true;
    acquire.holding = {tokens[client]};
    return acquire;
  };
  for (uint64_t i = 0; i + 1 < depth; ++i) busy.Apply({ask(i)});
  for (auto unused : state) {
    const std::vector<Reply> replies = busy.Apply({ask(depth - 1)});
    CHECK(replies[0].outcome == Outcome::kDeadlock);
  }
}
BENCHMARK(BM_DeadlockCheck)->Arg(2)->Arg(8)->Arg(64);

// How much memory the table takes on each node that has a copy.
void BM_Hold(benchmark::State& state) {
  const auto locks = static_cast<uint64_t>(state.range(0));
  size_t bytes = 0;
  for (auto unused : state) {
    const size_t before = BytesInUse();
    const Busy busy(locks);
    bytes = BytesInUse() - before;
  }
  state.counters["bytes_per_lock"] =
      static_cast<double>(bytes) / static_cast<double>(locks);
}
BENCHMARK(BM_Hold)->Arg(1000000)->Unit(benchmark::kMillisecond);

// The longest of what is measured: how long a node answers nobody.
class Longest {
 public:
  template <typename Work>
  auto Measure(const Work& work) {
    const auto begun = std::chrono::steady_clock::now();
    auto result = work();
    const std::chrono::duration<double, std::milli> took =
        std::chrono::steady_clock::now() - begun;
    milliseconds_ = std::max(milliseconds_, took.count());
    return result;
  }
  double milliseconds() const { return milliseconds_; }

 private:
  double milliseconds_ = 0;
};

// As a node does it for a snapshot: in slices.
void BM_Encode(benchmark::State& state) {
  LockTable table = Busy(static_cast<uint64_t>(state.range(0))).table();
  Longest longest;
  size_t bytes = 0;
  for (auto unused : state) {
    longest.Measure([&] {
      table.StartEncoding();
      return true;
    });
    while (table.is_encoding()) {
      const std::optional<absl::Cord> encoded =
          longest.Measure([&] { return table.EncodeMore(kLocksPerSlice); });
      if (encoded.has_value()) bytes = encoded->size();
    }
  }
  state.counters["bytes"] = static_cast<double>(bytes);
  state.counters["longest_ms"] = longest.milliseconds();
}
BENCHMARK(BM_Encode)->Arg(1000)->Arg(100000)->Arg(1000000)->Unit(
    benchmark::kMillisecond);

void BM_Decode(benchmark::State& state) {
  LockTable table = Busy(static_cast<uint64_t>(state.range(0))).table();
  table.StartEncoding();
  std::optional<absl::Cord> bytes;
  while (!bytes.has_value()) bytes = table.EncodeMore(kLocksPerSlice);
  Longest longest;
  for (auto unused : state) {
    LockTableDecoder decoder(*bytes);
    while (*longest.Measure([&] { return decoder.DecodeMore(); })) {
    }
  }
  state.counters["longest_ms"] = longest.milliseconds();
}
BENCHMARK(BM_Decode)->Arg(1000)->Arg(100000)->Arg(1000000)->Unit(
    benchmark::kMillisecond);

// The session of a node that held many locks ends.
void BM_EndSession(benchmark::State& state) {
  Longest longest;
  for (auto unused : state) {
    state.PauseTiming();
    Busy busy(static_cast<uint64_t>(state.range(0)), /*sessions=*/1);
    busy.Apply({BeginTerm{.frees_per_entry = Portions().frees_per_entry}});
    state.ResumeTiming();
    longest.Measure([&] {
      return busy.Apply({CloseSession{.session = {NodeId{0, 1}, 1}}});
    });
    state.PauseTiming();
    { const Busy gone = std::move(busy); }
    state.ResumeTiming();
  }
  state.counters["longest_ms"] = longest.milliseconds();
}
BENCHMARK(BM_EndSession)
    ->Arg(1000)
    ->Arg(1 << 18)
    ->Unit(benchmark::kMillisecond);

// So many sessions end at once, with as many locks.
void BM_ExpireBatch(benchmark::State& state) {
  const auto count = static_cast<uint64_t>(state.range(0));
  Busy busy(count, count);
  Longest longest;
  for (auto unused : state) {
    while (busy.table().session_count() > 0) {
      longest.Measure([&] { return busy.Apply({busy.DueMuchLater()}); });
    }
  }
  state.counters["longest_ms"] = longest.milliseconds();
}
BENCHMARK(BM_ExpireBatch)
    ->Arg(1000)
    ->Arg(100000)
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);

// All sessions get more time.
void BM_BeginTerm(benchmark::State& state) {
  Busy busy(1, static_cast<uint64_t>(state.range(0)));
  for (auto unused : state) {
    busy.Apply({BeginTerm{.grace = absl::Seconds(10)}});
    state.PauseTiming();
    busy.KeepAlive();
    state.ResumeTiming();
  }
}
BENCHMARK(BM_BeginTerm)->Arg(1000)->Arg(65536)->Unit(benchmark::kMillisecond);

// What a follower does with its old table when a snapshot has come.
void BM_Destroy(benchmark::State& state) {
  const LockTable table = Busy(static_cast<uint64_t>(state.range(0))).table();
  Longest longest;
  for (auto unused : state) {
    state.PauseTiming();
    std::optional<LockTable> copy = table;
    state.ResumeTiming();
    while (
        !longest.Measure([&] { return copy->DestroyMore(kLocksPerSlice); })) {
    }
    longest.Measure([&] {
      copy.reset();
      return true;
    });
  }
  state.counters["longest_ms"] = longest.milliseconds();
}
BENCHMARK(BM_Destroy)->Arg(1000)->Arg(1000000)->Unit(benchmark::kMillisecond);

void BM_Copy(benchmark::State& state) {
  const Busy busy(static_cast<uint64_t>(state.range(0)));
  for (auto unused : state) {
    benchmark::DoNotOptimize(LockTable(busy.table()));
  }
}
BENCHMARK(BM_Copy)->Arg(10)->Arg(1000)->Arg(100000);

}  // namespace
}  // namespace cachalot
