#ifndef IO_DRIVER_ENGINE_DRIVER_H_
#define IO_DRIVER_ENGINE_DRIVER_H_

#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/types/action.h"
#include "engine/types/backup.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/options.h"
#include "io/os/event_loop.h"
#include "io/telemetry/agent_status.h"
#include "io/telemetry/log.h"

namespace cachalot {

class StepRecorder;

// What LockService needs of whatever runs the engine. It exposes no Node, so a
// connection to an agent could implement it too.
class EngineDriver {
 public:
  // Who may still be working under a lock of this process.
  enum class Holders : uint8_t { kNone, kWithHandles, kWithoutHandle };

  // Called on the driver's thread, within a turn. Must not block.
  class Delegate {
   public:
    virtual ~Delegate() = default;
    virtual void OnAnswer(RequestId request, Answer&& answer) = 0;
    virtual void OnHolderNotified(const NotifyHolder& notice) = 0;
    virtual void OnSession(const AnnounceSession& session) = 0;
    virtual void OnStanding(const AnnounceStanding& standing) = 0;
    virtual void OnLeft() = 0;
    virtual void OnLeaveRefused(const LeaveRefused& refused) = 0;
    // Called at the end of each turn. `now` is a reading of this turn.
    virtual void OnTurnEnded(const Now& now) = 0;
    // When the delegate wants a turn, whatever else happens; Never() if it does
    // not. Asked after each turn.
    virtual FastInstant NextDeadline() const = 0;
    // Asked when the driver stops.
    virtual Holders FindHolders() const { return Holders::kNone; }
  };
  using Task = absl::AnyInvocable<void()>;

  virtual ~EngineDriver() = default;

  // To be called once, before Start(). `delegate` is not owned and outlives the
  // driver.
  virtual void SetDelegate(Delegate* delegate) = 0;
  // Errors: ResourceExhausted (no thread could be started).
  virtual absl::Status Start() = 0;
  // Runs what was posted and ends the thread. Not on the driver's thread.
  virtual void Stop() = 0;
  // Closes its ports and unlocks its directories, because a HeldLock may keep
  // the driver for much longer. After Stop(). Afterwards only Stop() and the
  // methods for any thread may be called.
  virtual void ReleaseResources() {}

  // --- Any thread -----------------------------------------------------------

  // Runs `task` on the driver's thread, soon, in order. False, and `task` never
  // runs, once Stop() has begun to return.
  virtual bool Post(Task task) = 0;
  virtual bool IsOnThread() const = 0;
  virtual Now ReadClock() = 0;

  // --- The driver's thread, or before Start() or after Stop() ---------------

  // Hands `event` to the node within this turn or the next.
  virtual void Learn(Event&& event) = 0;
  // The same for the most frequent one, which a driver may do with fewer moves.
  virtual void Submit(RequestId request, Request&& body) {
    Learn(RequestSubmitted{request, std::move(body)});
  }

  virtual const NodeOptions& options() const = 0;
  // Answers a GetRequest, ListLocksRequest or ListMembersRequest from this
  // member's own state, which may lag.
  virtual Answer ReadLocally(const Request& request) = 0;
  // Without the standing, which the delegate is told.
  virtual AgentStatus Status() = 0;
  // Adds why no leader is known to the text of what was not done for that.
  virtual void AddOutage(Answer& answer) const = 0;
  // For a cluster whose majority will never come back (engine/birth/README.md,
  // B13). Answer::text says what is lost, and what becomes of the members; only
  // if `is_confirmed` is it done. Answer::remaining: after so long the new
  // cluster grants locks. kRefused, with the reason, while nothing is known to
  // be lost.
  virtual Answer Recover(bool is_confirmed) = 0;
  // Orders the end of this cluster in favour of the other one whose id begins
  // with `into`, if `is_confirmed`. Answer::text says what is lost. The order
  // lapses after Answer::remaining. kRefused unless exactly one cluster fits.
  virtual Answer Dissolve(absl::string_view /*into*/, bool /*is_confirmed*/) {
    return {.outcome = Outcome::kRefused,
            .text = "only a member can dissolve its cluster"};
  }
  // Gives InitOrdered if the node awaits it, and says how far the first
  // bootstrap is. kOk: the cluster exists or is being bootstrapped, with
  // Answer::more until it is ready. kUnavailable: founders are missing.
  // kRefused: this member is no founder, or knows of an earlier cluster.
  virtual Answer Init() {
    return {.outcome = Outcome::kRefused,
            .text = "only a member can initialize a cluster"};
  }
  // Node::FindLeaveObstacle().
  virtual std::string FindLeaveObstacle() const = 0;
  // A backup from this member's own state. Without `with_values` it is quick.
  // Answer::text says how old the values may be. kUnavailable if the member
  // knows no cluster, or has no copy of the values.
  virtual Answer MakeBackup(bool with_values, Backup& backup) = 0;
  virtual EventLoop* loop() = 0;
  virtual Logger* log() const = 0;  // may be null
  // What others see as the embedder's client. Empty: the user, the program and
  // the id of this process.
  virtual std::string embedder_name() const { return ""; }
  // Null while nothing may be recorded.
  virtual StepRecorder* recorder() { return nullptr; }
};

}  // namespace cachalot

#endif  // IO_DRIVER_ENGINE_DRIVER_H_
