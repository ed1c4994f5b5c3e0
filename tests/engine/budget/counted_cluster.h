#ifndef TESTS_ENGINE_BUDGET_COUNTED_CLUSTER_H_
#define TESTS_ENGINE_BUDGET_COUNTED_CLUSTER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/node/node.h"

namespace cachalot {

// Three voters that take turns every 20 us. It counts what happens within
// Node::Step(), so the counts are the same on every machine.
class CountedCluster {
 public:
  // Of all three members together, for one lock and its release.
  struct Costs {
    double allocations = 0;
    double messages = 0;
    double bytes = 0;
  };

  // Runs until all three vote.
  CountedCluster();

  // In each round, `clients` acquire a lock each and then release it. They use
  // the members in turn, and the first uses the leader.
  Costs RunPairs(size_t clients, size_t rounds);

 private:
  struct Member {
    Node node;
    std::vector<Event> inbox;
    Actions spare;
  };

  void TakeTurns();
  void Step(Member& member, const Event& event);
  // Returns the tokens of the answers, in the order of the requests.
  std::vector<FencingToken> Ask(std::vector<Request> requests);

  Now now_;
  std::vector<Member> members_;
  uint64_t last_request_ = 0;
  std::vector<AnswerRequest> answers_;
  Costs total_;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_BUDGET_COUNTED_CLUSTER_H_
