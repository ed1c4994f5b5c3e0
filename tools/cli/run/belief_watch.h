#ifndef TOOLS_CLI_RUN_BELIEF_WATCH_H_
#define TOOLS_CLI_RUN_BELIEF_WATCH_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/local/agents.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/lock_commands.h"

namespace cachalot::tools {

// A moment on the two clocks by which a holder measures: CLOCK_BOOTTIME, which
// counts suspend, and CLOCK_MONOTONIC_RAW, which NTP does not slew. It is
// reached as soon as either clock has reached its part, so that a clock which
// is slow cannot prolong belief. All processes of a machine share it.
struct BeliefInstant {
  int64_t boottime = 0;  // nanoseconds
  int64_t raw = 0;

  static BeliefInstant Now();
  // Zero or less: it is reached.
  absl::Duration Until() const;
  friend BeliefInstant operator+(BeliefInstant instant, absl::Duration d) {
    return {.boottime = instant.boottime + absl::ToInt64Nanoseconds(d),
            .raw = instant.raw + absl::ToInt64Nanoseconds(d)};
  }
};

// Follows one lock for a process that acts under it: asks the agent, again and
// again, for how long it may be believed in, and waits for word of its loss.
// Never blocks: an agent that is stopped, dead or cut off is silence, and
// belief ends by this machine's clocks. A portable lock is then moved to the
// restarted agent or to the next one, and renewed by the watch from there on.
class BeliefWatch {
 public:
  struct Loss {
    LossReason reason = LossReason::kNone;
    std::string text;  // for people
  };

  // Belief lasts until `end` at least. `place` and `renewal`: as in TakenLock.
  BeliefWatch(const ClientOptions& options, std::string key, FencingToken token,
              BeliefInstant end, absl::Duration span, size_t place = 0,
              std::optional<LocalRequest> renewal = std::nullopt);

  // Waits until an agent has confirmed the lock. Errors: see
  // StartBeliefWatch().
  absl::Status Begin(absl::Duration timeout, const LocalClient* taker);
  // Asks what is due and takes in what has come. To be called when fd() is
  // readable and when UntilTurn() has passed.
  void Turn();
  // To poll for input; -1: not connected.
  int fd() const {
    const Line& line = lines_[place_];
    return line.client == nullptr ? -1 : line.client->fd();
  }
  absl::Duration UntilTurn() const;
  // Sends `release` through `taker`, or through any agent if the lock is
  // portable. Errors: those of LocalClient::Call().
  absl::StatusOr<LocalReply> Release(LocalClient& taker, LocalRequest release,
                                     absl::Duration timeout);
  bool is_portable() const { return renewal_.has_value(); }

  // Until when nobody else can hold the lock. Counted from before the agent was
  // asked, and less what clocks may differ by, so that a slow answer only
  // shortens it. Moves forward while all is well, and back with a revocation.
  BeliefInstant end() const { return end_; }
  // The longest that an answer gave: about as long as a lease.
  absl::Duration span() const { return span_; }
  // What the agent said of its loss. From then on nothing more is asked.
  const std::optional<Loss>& loss() const { return loss_; }
  // The lock is held yet, but must be released before end(): an administrator
  // takes it, or the agent leaves. Only of a lock that was taken with
  // LocalRequest::releases_itself.
  const std::optional<Loss>& revocation() const { return revocation_; }

 private:
  // A connection on which the watch, and nobody else, is told that the lock
  // ends. The agent closes none that is to be told something. The watch closes
  // none while it believes, because the lock may hang on it.
  struct Line {
    std::unique_ptr<LocalClient> client;  // null: to be connected
    uint64_t loss_request = 0;            // zero: not asked
    uint64_t revocation_request = 0;
    uint64_t question = 0;  // that waits for its answer; zero: none
    bool asks_renewal = false;
    BeliefInstant asked_at;
  };

  Line& line() { return lines_[place_]; }
  absl::Status Connect(absl::Duration timeout);
  void Listen();
  void Ask();
  void Take(const LocalReply& reply);
  void TakeRevocation(const LocalReply& reply);
  // The lock is to be renewed soon: at the present agent, or at the next.
  void Move(bool to_next);
  // Whether the present agent is silent, or cannot keep the lock renewed.
  bool IsFailing() const;
  // How often to ask, or to look for the agent.
  absl::Duration Interval() const;

  const Agents agents_;
  const std::string key_;
  const FencingToken token_;
  const std::optional<LocalRequest> renewal_;
  BeliefInstant end_;
  absl::Duration span_;
  std::optional<Loss> loss_;
  std::optional<Loss> revocation_;
  std::vector<Line> lines_;  // one for each agent
  size_t place_;
  BeliefInstant arrived_at_ = BeliefInstant::Now();  // at `place_`
  // Unset while the agent renews the lock.
  std::optional<BeliefInstant> next_renewal_;
  BeliefInstant next_turn_ = BeliefInstant::Now();
};

// On a connection of its own, so that nobody else's can take its place later.
// Asks once, and waits for the answer.
// Errors: Unavailable (no connection, or no answer in time), FailedPrecondition
// (lost).
absl::StatusOr<std::unique_ptr<BeliefWatch>> StartBeliefWatch(
    const ClientOptions& options, const std::string& key, FencingToken token,
    const TakenLock& taken = {});

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_BELIEF_WATCH_H_
