#ifndef SIM_AGENTS_EMBEDDED_PROGRAM_H_
#define SIM_AGENTS_EMBEDDED_PROGRAM_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "engine/agent/agent_action.h"
#include "sim/agents/step_agent.h"
#include "sim/judge/judge.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The program that embeds a member, as the client kEmbedder of its Custodian.
// It contends with those of the other members, and works under a lock until the
// end of the validity that it has read, even after it was told to stop.
class EmbeddedProgram {
 public:
  // `judge` outlives this object.
  EmbeddedProgram(const World& world, HostId host, Chance chance, Judge* judge,
                  StepAgent step)
      : host_(host),
        chance_(chance),
        judge_(judge),
        step_(std::move(step)),
        due_(world.now()) {}

  RealInstant due() const { return due_; }
  void Act(const World& world);
  void Hear(const World& world, const EmbedderEvent& event);
  void OnSession(const AnnounceSession& session) {
    session_end_ = session.belief_end;
  }
  // Its validities are instants of the node's fast clock, as those of a
  // HeldLock are. So a change of that clock moves their real ends, either way.
  void FollowClock(const World& world);
  // The validity of this lock has ended by the node's own clock or knowledge.
  void EndUse(const World& world, FencingToken token);
  void Exit(const World& world);
  // From now on it releases its locks and acquires none.
  void Stop() { is_stopped_ = true; }
  bool is_idle() const { return held_.empty() && open_.empty(); }

 private:
  struct Held {
    HolderBelief belief;
    FastInstant lease_end;
    std::optional<FastInstant> used_until;  // as last read, until its use ends
    bool has_progress = false;
    bool must_stop = false;
  };

  void Acquire(const World& world);
  void Use(const World& world, FencingToken token, Held& held);
  template <typename What>
  void Submit(const World& world, What what);
  void On(const World& world, const AnswerRequest& answered);
  void On(const World& world, const NotifyHolder& notice);
  void On(const World& world, const RenewalDue& due);

  HostId host_;
  Chance chance_;
  Judge* judge_;
  StepAgent step_;
  RealInstant due_;
  bool is_stopped_ = false;
  FastInstant session_end_;
  RequestId last_request_;
  // Unanswered requests; an acquire has its key.
  std::map<RequestId, std::string> open_;
  std::map<FencingToken, Held> held_;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_EMBEDDED_PROGRAM_H_
