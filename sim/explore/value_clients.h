#ifndef SIM_EXPLORE_VALUE_CLIENTS_H_
#define SIM_EXPLORE_VALUE_CLIENTS_H_

#include <cstdint>
#include <optional>

#include "absl/container/btree_map.h"
#include "engine/types/action.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/kept_values.h"
#include "sim/explore/durable_judge.h"
#include "sim/explore/machine.h"

namespace cachalot::sim {

// The number that ValueClients have written into `values`; 0 if there is none.
uint64_t FindWrittenNumber(const KeptValues& values);

// The clients of a DurableWorld, which read and write one value and tell the
// judge. Each machine has one, which forgets its call when it begins another.
class ValueClients {
 public:
  enum class Call : uint8_t {
    kRead,
    kWrite,  // acquires the lock, writes the next number, and releases the lock
    kHold,   // acquires a lock without a value, and keeps it
  };

  // Each returns the next request of the machine's client.
  RequestSubmitted Begin(const Machine& machine, Call call,
                         const DurableJudge& judge);
  std::optional<RequestSubmitted> Hear(const Machine& machine,
                                       const AnswerRequest& answer,
                                       DurableJudge& judge);

  bool IsWaiting(HostId host) const { return calls_.contains(host); }
  void Forget(HostId host) { calls_.erase(host); }

 private:
  struct OpenCall {
    Call call = Call::kRead;
    RequestId request;
    ClusterId cluster;
    FencingToken token;  // of a write, once it holds the lock
    uint64_t value = 0;  // that is written, or the least that may be read
  };

  RequestId NextRequest() { return RequestId(++requests_); }

  absl::btree_map<HostId, OpenCall> calls_;
  uint64_t requests_ = 0;
  uint64_t values_ = 0;
};

}  // namespace cachalot::sim

#endif  // SIM_EXPLORE_VALUE_CLIENTS_H_
