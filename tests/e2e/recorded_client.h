#ifndef TESTS_E2E_RECORDED_CLIENT_H_
#define TESTS_E2E_RECORDED_CLIENT_H_

#include <atomic>
#include <cstdint>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/types/ids.h"
#include "sim/clients/history.h"
#include "sim/world/instant.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/client/command_lock.h"

namespace cachalot::tools {

// A program on a thread of its own. It takes locks through an agent's socket,
// believes in them as `cachalot run` does, and records what it saw, for the
// simulator's checkers. It outlives the agent, and goes on with the next one.
class RecordedClient {
 public:
  struct Options {
    std::string name;
    ClientOptions agent;
    std::vector<std::string> keys;
    uint64_t seed = 0;
  };
  explicit RecordedClient(Options options);

  // How many locks it was granted so far. Thread-safe.
  int grants() const { return grants_.load(); }
  // Ends it. What it saw, by CLOCK_BOOTTIME. To be called once.
  sim::History Stop();

 private:
  void Run(const std::stop_token& stop);
  // Takes a lock, holds it for a while, and gives it up in one of several ways.
  void Visit();
  // None if it is refused.
  FencingToken Acquire(CommandLock& lock, const std::string& key);

  const Options options_;
  Random random_;
  int visits_ = 0;
  std::string name_;  // another one for each visit
  sim::History history_;
  std::atomic<int> grants_ = 0;
  std::jthread thread_;
};

}  // namespace cachalot::tools

#endif  // TESTS_E2E_RECORDED_CLIENT_H_
