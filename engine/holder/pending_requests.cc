#include "engine/holder/pending_requests.h"

#include <utility>

namespace cachalot {

uint64_t PendingRequests::Send(const AgentChooser::Link& link,
                               LocalRequest&& request, Sent&& sent,
                               HolderOutput& out) {
  const uint64_t id = ++last_id_;
  sent.link = link.id;
  sent.operation = request.operation;
  sent.ttl = request.lock.ttl;
  if (request.operation == LocalOperation::kAcquire)
    sent.key = request.lock.key;
  if (request.shared != nullptr) sent.renewal = request.shared->number;
  ++counts_[static_cast<size_t>(sent.purpose)];
  sent_.TryEmplace(id, std::move(sent));
  // The renewal of another process's lock does not bind it.
  const bool is_batched = request.release_on_disconnect &&
                          (request.operation == LocalOperation::kRenew ||
                           request.operation == LocalOperation::kCheck);
  if (!is_batched) {
    request.id = id;
    out.sends.push_back({link.id, std::move(request)});
    return id;
  }
  if (gathered_.link != link.id) Flush(out);
  if (gathered_.ids.empty()) {
    gathered_.link = link.id;
    // These are the same in all requests of a holder on one link.
    gathered_request_ = {.operation = LocalOperation::kRenewMany,
                         .release_on_disconnect = request.release_on_disconnect,
                         .keep_renewed = request.keep_renewed,
                         .secret = request.secret,
                         .is_portable = true,
                         .first_caller = std::move(request.first_caller)};
  }
  gathered_.ids.push_back(id);
  gathered_request_.leases.push_back(
      {std::move(request.lock.key), request.token, request.lock.ttl});
  if (gathered_.ids.size() == kLeasesPerRequestMax) Flush(out);
  return id;
}

void PendingRequests::SendOnly(LinkId link, LocalRequest&& request,
                               HolderOutput& out) {
  request.id = ++last_id_;
  out.sends.push_back({link, std::move(request)});
}

void PendingRequests::Flush(HolderOutput& out) {
  if (gathered_.ids.empty()) return;
  SendOnly(gathered_.link, std::move(gathered_request_), out);
  batches_.emplace(last_id_, std::exchange(gathered_, {}));
}

std::optional<PendingRequests::Sent> PendingRequests::Take(uint64_t id) {
  std::optional<Sent> sent = sent_.Take(id);
  if (sent.has_value()) --counts_[static_cast<size_t>(sent->purpose)];
  return sent;
}

std::vector<uint64_t> PendingRequests::TakeBatch(uint64_t id) {
  auto batch = batches_.extract(id);
  return batch.empty() ? std::vector<uint64_t>()
                       : std::move(batch.mapped().ids);
}

void PendingRequests::Forget(LinkId link) {
  std::vector<uint64_t> ids;
  for (const auto& [id, sent] : sent_) {
    if (sent.link == link) ids.push_back(id);
  }
  for (const uint64_t id : ids) Take(id);
  std::erase_if(batches_, [link](const auto& batch) {
    return batch.second.link == link;
  });
  if (gathered_.link == link) gathered_ = {};
}

}  // namespace cachalot
