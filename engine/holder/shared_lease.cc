#include "engine/holder/shared_lease.h"

namespace cachalot {

void Attachments::Detach(FencingToken token) {
  attach_sent_.erase(token);
  detach_.insert(token);
}

SharedRenewal Attachments::Send(absl::FunctionRef<bool(FencingToken)> accept) {
  while (!detach_.empty() && detach_sent_.size() < detach_max_)
    detach_sent_.insert(detach_.extract(detach_.begin()));
  while (detach_.empty() && !offered_.empty() &&
         attach_sent_.size() < attach_max_) {
    const FencingToken token = offered_.extract(offered_.begin()).value();
    if (accept(token)) attach_sent_.insert(token);
  }
  SharedRenewal renewal = {.number = ++number_,
                           .detach = {detach_sent_.begin(), detach_sent_.end()},
                           .is_partial = !detach_.empty()};
  if (!renewal.is_partial)
    renewal.attach.assign(attach_sent_.begin(), attach_sent_.end());
  return renewal;
}

std::vector<FencingToken> Attachments::Confirm() {
  std::vector<FencingToken> listed(attach_sent_.begin(), attach_sent_.end());
  attach_sent_.clear();
  detach_sent_.clear();
  return listed;
}

}  // namespace cachalot
