#ifndef SIM_AGENTS_APPLICATION_H_
#define SIM_AGENTS_APPLICATION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"
#include "engine/holder/lease_holder.h"
#include "engine/holder/lock_search.h"
#include "sim/agents/connections.h"
#include "sim/checkers/true_answers.h"
#include "sim/clients/lock_workload.h"
#include "sim/judge/judge.h"
#include "sim/world/clock.h"
#include "sim/world/world.h"

namespace cachalot::sim {

struct ApplicationOptions {
  Clock clock = Clock(0, 0);
  HolderRole role = HolderRole::kLibrary;
  std::vector<HostId> agents;
  bool has_one_name = false;  // for all of `agents`
  HostId home;                // whose agent it reaches through a Unix socket
  bool has_proxy = false;     // in front of that socket
  // How long it works on after it was told to stop, within its validity.
  absl::Duration stops_within;
  uint64_t caller = 0;  // zero: it has a share of its own
  SharingOptions sharing;

  bool shares_early() const {
    return sharing.share_from < SharingOptions().share_from;
  }
};

// One process that uses locks through the real LeaseHolder. It works under a
// lock until the last instant that it was told, and tells the judges of that.
class Application {
 public:
  // Not owned. They outlive the application.
  struct Witnesses {
    Judge* judge = nullptr;
    TrueAnswers* answers = nullptr;
    LockWorkload* workload = nullptr;  // null: no history is kept
  };

  struct Held {
    HolderBelief belief;
    RequestId request;
    absl::Duration ttl;
    RealInstant renew_at = RealInstant::Never();
    RealInstant stop_at = RealInstant::Never();
  };

  // Code with timers that runs in the application's process.
  class Program {
   public:
    virtual ~Program() = default;
    // May call Submit() and Withdraw().
    virtual void RunTurn() = 0;
    virtual RealInstant due() const = 0;
  };

  Application(ApplicationId id, ApplicationOptions options,
              const Witnesses& witnesses);

  // --- What the program does. REQUIRES: it is not paused ---------------------

  RequestId Acquire(const World& world, AcquireRequest request);
  void Withdraw(const World& world, RequestId request);
  void Write(const World& world, FencingToken token, const std::string& key);
  void Release(const World& world, FencingToken token);
  void Revoke(const World& world, const std::string& key);
  // Releases all locks, and withdraws all acquires.
  void Quit(const World& world);
  // Sends `request` past its holder, with its own secret.
  void SendRaw(const World& world, LocalRequest request);
  // Any request. Its result goes to the listener, which is to keep its locks.
  RequestId Submit(const World& world, Request&& body);
  // As a command does with the token of another process. REQUIRES: it is the
  // only request of this application.
  RequestId Search(const World& world, ClientRequest request,
                   absl::Duration timeout);
  void Close(const World& world);
  // A copy of its holder continues without the connections.
  void TakeOver(const World& world);
  using Listener = std::function<void(const Notice&)>;
  void set_listener(Listener listener) { listener_ = std::move(listener); }
  // Not owned. Its next turn is due at once.
  void Run(const World& world, Program* program);

  // --- Its driver ------------------------------------------------------------

  void Receive(const World& world, LinkId link, HostId host, Arrival&& what);
  void Pause(RealInstant until);
  // Unless its death `is_proven`, its locks must last as if it worked on.
  void Die(const World& world, bool is_proven);
  RealInstant due() const { return due_; }
  // Leaves the sends, closes and opens of output() to the caller.
  void RunTurn(const World& world);
  HolderOutput& output() { return holder_.output(); }
  HostId Resolve(size_t agent);

  // --- Views -----------------------------------------------------------------

  const ApplicationOptions& options() const { return options_; }
  bool IsPaused(const World& world) const {
    return paused_until_ > world.now();
  }
  const std::map<FencingToken, Held>& held() const { return held_; }
  std::vector<RequestId> ListAcquires() const;
  bool is_acquiring() const { return !acquires_.empty(); }
  bool has_unanswered() const { return unanswered_ > 0; }
  bool is_idle() const { return holder_.is_idle(); }
  // It was told to stop using a lock.
  bool is_stopping() const {
    return absl::c_any_of(held_, [](const auto& held) {
      return held.second.stop_at != RealInstant::Never();
    });
  }
  uint64_t grants() const { return grants_; }
  // Locks that it did not release of its own accord.
  uint64_t losses() const { return losses_; }
  const Answer& last_refusal() const { return last_refusal_; }

 private:
  struct Acquiring {
    AcquireRequest request;
    RealInstant began;
    bool can_be_cancelled = false;  // it has heard from a cluster
  };
  struct Incoming {
    LinkId link;
    HostId host;
    Arrival what;
  };

  FastInstant Read(const World& world) const;
  RealInstant When(FastInstant instant) const;
  std::string Label(RequestId request) const;
  void Handle(const World& world, Incoming&& incoming);
  void Hear(const World& world);
  void OnAnswer(const World& world, const AnswerRequest& answered);
  void Believe(const World& world, RequestId number, const Acquiring& acquiring,
               const Answer& answer);
  void OnNotice(const World& world, const NotifyHolder& notice);
  void EndBelief(const World& world, Held& held, RealInstant at);
  void NoteCancellations();
  void NoteSharedRenewals();
  void RunTimers(const World& world);
  void AdvanceSearch(const World& world);

  ApplicationId id_;
  ApplicationOptions options_;
  Witnesses witnesses_;
  Listener listener_;
  Program* program_ = nullptr;
  LeaseHolder holder_;
  std::optional<LockSearch> search_;
  std::vector<Incoming> inbox_;
  RealInstant due_;
  RealInstant paused_until_;
  size_t next_address_ = 0;
  // Of the last reply.
  HostId host_ = HostId(1);
  ClusterId cluster_;

  RequestId last_request_;
  size_t unanswered_ = 0;
  std::map<RequestId, Acquiring> acquires_;
  std::map<RequestId, std::string> writes_;  // their values
  std::map<FencingToken, Held> held_;
  uint64_t grants_ = 0;
  uint64_t losses_ = 0;
  Answer last_refusal_;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_APPLICATION_H_
