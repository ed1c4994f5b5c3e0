#ifndef ENGINE_CORE_VOTER_CLOCKS_H_
#define ENGINE_CORE_VOTER_CLOCKS_H_

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/saved_state.h"

namespace cachalot {

// The wall clocks of the voters, as the leader knows them. Only schedulers use
// them, to check their own clock (engine/jobs/README.md, J4). No lease depends
// on them. All clocks are nanoseconds since 1970.
class VoterClocks {
 public:
  // How often a voter reports its clock to one leader.
  static constexpr absl::Duration kInterval = absl::Seconds(1);
  // For so long, the leader's fast clock stands in for a silent voter's clock.
  static constexpr absl::Duration kAgeMax = absl::Minutes(10);

  // Whether the next AppendReply to `leader` must have this node's clock.
  bool TakeDueReport(FastInstant now, NodeId leader);

  // Keeps only the reports of `voters`.
  void Hear(FastInstant now, NodeId from, uint64_t clock,
            absl::Span<const Voter> voters);
  // What the clocks of the other `voters` show now, as far as they are known.
  std::vector<int64_t> Read(FastInstant now,
                            absl::Span<const Voter> voters) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Report {
    NodeId voter;
    FastInstant heard_at;
    uint64_t clock = 0;
  };

  NodeId reported_to_;
  FastInstant reported_at_;
  std::vector<Report> reports_;  // one for each voter at most
};

}  // namespace cachalot

#endif  // ENGINE_CORE_VOTER_CLOCKS_H_
