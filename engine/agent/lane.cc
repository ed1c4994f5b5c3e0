#include "engine/agent/lane.h"

namespace cachalot {

std::optional<RequestSubmitted> Lane::OpenNext() {
  if (open_.used() >= open_.capacity()) return std::nullopt;
  auto next = queues_.upper_bound(last_served_);
  for (size_t left = queues_.size(); left > 0; --left, ++next) {
    if (next == queues_.end()) next = queues_.begin();
    auto& [caller, queue] = *next;
    if (!open_.Admits(caller)) continue;
    last_served_ = caller;
    open_.Take(caller);
    std::optional<RequestSubmitted> request = std::move(queue.front());
    queue.pop_front();
    if (queue.empty()) queues_.erase(next);
    return request;
  }
  return std::nullopt;
}

}  // namespace cachalot
