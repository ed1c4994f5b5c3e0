#ifndef TOOLS_DEV_BENCHMARK_REDLOCK_H_
#define TOOLS_DEV_BENCHMARK_REDLOCK_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/types/address.h"
#include "tools/base/child_process.h"
#include "tools/dev/benchmark/pair_workload.h"

namespace cachalot::tools {

// The name and version of the server that StartRedis() runs: Valkey if it is in
// $PATH, or else Redis. Errors: those of AskVersion().
absl::StatusOr<std::string> DescribeRedis();

// That server on a port of loopback, without snapshots, and with more
// `flags`. Errors: NotFound (no redis-server), Unavailable (it did not start).
absl::StatusOr<ChildProcess> StartRedis(int port,
                                        const std::vector<std::string>& flags);

// Three such servers on loopback, and clients that use them as
// Redlock does. The servers end when this is destroyed.
class Redlock {
 public:
  enum class Log {
    kNone,
    kInMemory,  // an append-only file in /dev/shm, synced before each answer
  };

  // Errors: those of StartRedis() and of mkdtemp().
  static absl::StatusOr<Redlock> Start(Log log);

  // A client sends SET NX PX to all servers and has the lock when two agree. It
  // releases it with a script that compares and deletes, and is done when two
  // have answered. A refused client undoes its attempt and tries again after 1
  // to 3 ms. Of `options`, only `wanted` (kOwn or kOne), `clients`, `duration`
  // and `warm_up` count. With kOne, `waits` has only the grants that went to
  // another client than the one before.
  // Errors: Unavailable (a server failed or is silent).
  absl::StatusOr<PairFigures> MeasurePairs(const PairOptions& options) const;

  const std::vector<ChildProcess>& servers() const { return servers_; }

 private:
  struct RemoveFolder {
    void operator()(const std::string* path) const;
  };

  Redlock() = default;

  std::unique_ptr<const std::string, RemoveFolder> folder_;  // of the logs
  std::vector<ChildProcess> servers_;
  std::vector<Address> addresses_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_REDLOCK_H_
