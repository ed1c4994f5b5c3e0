#include "engine/holder/shared_lease.h"

#include <cstddef>

namespace cachalot {
namespace {

// Moves at most `count` tokens, and returns them.
std::vector<FencingToken> MoveSome(absl::btree_set<FencingToken>& from,
                                   absl::btree_set<FencingToken>& to,
                                   size_t count) {
  auto end = from.begin();
  for (; count > 0 && end != from.end(); --count) ++end;
  std::vector<FencingToken> moved(from.begin(), end);
  to.insert(from.begin(), end);
  from.erase(from.begin(), end);
  return moved;
}

}  // namespace

void Attachments::Detach(FencingToken token) {
  attach_.erase(token);
  attach_sent_.erase(token);
  detach_.insert(token);
}

SharedRenewal Attachments::Send() {
  attach_.merge(attach_sent_);
  detach_.merge(detach_sent_);
  attach_sent_.clear();
  detach_sent_.clear();
  SharedRenewal renewal = {.number = ++number_};
  renewal.detach = MoveSome(detach_, detach_sent_, SharedRenewal::kDetachMax);
  renewal.is_partial = !detach_.empty();
  if (!renewal.is_partial)
    renewal.attach = MoveSome(attach_, attach_sent_, SharedRenewal::kAttachMax);
  return renewal;
}

std::vector<FencingToken> Attachments::Confirm(bool is_renewed) {
  detach_sent_.clear();
  if (!is_renewed) return {};
  std::vector<FencingToken> attached(attach_sent_.begin(), attach_sent_.end());
  attach_sent_.clear();
  return attached;
}

}  // namespace cachalot
