#ifndef IO_RECIPES_COORDINATOR_REQUESTS_H_
#define IO_RECIPES_COORDINATOR_REQUESTS_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/action.h"
#include "engine/types/request.h"
#include "io/api/coordinator.h"
#include "io/os/clock.h"

namespace cachalot {

// Carries out the requests of a Scheduler with the public calls of a
// Coordinator. For one thread, except Wake(). Its destructor releases all
// locks.
class CoordinatorRequests {
 public:
  using Event = std::variant<AnswerRequest, NotifyHolder>;

  // The pointers outlive it. Answers are timed by `clock`.
  CoordinatorRequests(Coordinator* coordinator, Clock* clock);
  ~CoordinatorRequests();
  CoordinatorRequests(const CoordinatorRequests&) = delete;
  CoordinatorRequests& operator=(const CoordinatorRequests&) = delete;

  void Submit(RequestId request, Request&& body);
  void Withdraw(RequestId request);
  // Until there are events, Wake() is called, or `timeout` has passed. A lock
  // is reported as lost as soon as it is in danger.
  std::vector<Event> Wait(absl::Duration timeout);
  void Wake();
  // Null unless it is held.
  const HeldLock* Find(FencingToken token) const;

 private:
  struct Arrival;
  struct Mailbox;
  struct Held {
    explicit Held(HeldLock held) : lock(std::move(held)) {}

    HeldLock lock;
    std::optional<std::stop_callback<std::function<void()>>> on_danger;
  };

  void ActOnLock(RequestId request, Request&& body);
  void Keep(HeldLock lock);

  Coordinator& coordinator_;
  Clock& clock_;
  // Callbacks may come after the destructor.
  const std::shared_ptr<Mailbox> mailbox_;
  std::map<RequestId, std::stop_source> waits_;
  std::map<FencingToken, Held> held_;
};

}  // namespace cachalot

#endif  // IO_RECIPES_COORDINATOR_REQUESTS_H_
