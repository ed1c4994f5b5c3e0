#ifndef SIM_JUDGE_TRUE_REPORTS_H_
#define SIM_JUDGE_TRUE_REPORTS_H_

#include <cstdint>
#include <map>
#include <vector>

#include "engine/node/node.h"
#include "sim/checkers/complaint.h"
#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The log and the metrics of a member are made of its observations and
// announcements. An operator who has read them all must know its state.
class TrueReports : public Watcher {
 public:
  // `judge` outlives this object.
  explicit TrueReports(Judge* judge) : judge_(*judge) {}

  void Started(const World& world, HostId host) override;
  void Observed(const World& world, HostId host,
                const Observation& observation) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;

 private:
  // What a process has reported under its present id.
  struct Reported {
    ClusterId cluster;
    Term stood_in;
    Term led_in;  // none after it has stepped down
    LeaderFollowed followed;
    VotersChanged voters;
    std::map<NodeId, MemberState> members;
    bool is_isolated = false;
    SessionId session;
  };
  struct Process {
    Reported reported;
    AnnounceStanding standing;
    uint64_t steps = 0;
  };

  static const char* FindFalseRole(const Process& process, const Node& node);
  static const char* FindFalseMember(const Reported& reported,
                                     const Node& node);

  Judge& judge_;
  std::map<HostId, Process> processes_;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_TRUE_REPORTS_H_
