#ifndef SIM_JUDGE_EXACT_LEASES_H_
#define SIM_JUDGE_EXACT_LEASES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "engine/node/node.h"
#include "sim/checkers/complaint.h"
#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Judges, to the nanosecond, what a node tells its callers about their leases.
// LeaseEnds only sees a validity that exceeds every margin.
//
//  - A validity has the length of the proof, and begins at a clock reading
//    between the request and its answer. A renewal never shortens it.
//  - The caller knows the end that its node uses.
//  - A lock is suspect exactly if it is revoked, or in the last third of its
//    lease or of its session.
class ExactLeases : public Watcher {
 public:
  // `judge` outlives this object.
  explicit ExactLeases(Judge* judge) : judge_(*judge) {}

  void Started(const World& world, HostId host) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;

 private:
  struct Asked {
    FastInstant at;
    absl::Duration ttl;
    std::optional<FencingToken> renewed;
  };
  struct Lease {
    RequestId request;
    FastInstant end;
    // Unknown after a renewal has taken effect later than its answer.
    std::optional<absl::Duration> ttl;
    Belief belief = Belief::kHeld;
    bool is_revoked = false;
  };
  struct Process {
    Complaint Hear(const AnswerRequest& answered);
    Complaint Hear(const AnnounceSession& announced);
    Complaint Hear(const NotifyHolder& notice);
    Complaint Compare(const Node& node) const;
    absl::Duration ValidityOf(absl::Duration ttl) const;
    bool BeginsAtAReading(FastInstant end, absl::Duration ttl) const;

    LeaseOptions options;
    std::vector<FastInstant> readings;  // of all its steps
    std::map<RequestId, Asked> asked;
    std::map<FencingToken, Lease> leases;
    AnnounceSession session;
    absl::Duration session_ttl;
  };

  Judge& judge_;
  std::map<HostId, Process> processes_;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_EXACT_LEASES_H_
