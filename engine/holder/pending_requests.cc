#include "engine/holder/pending_requests.h"

#include <algorithm>
#include <utility>

namespace cachalot {

uint64_t PendingRequests::Send(const AgentChooser::Link& link,
                               ClientRequest&& request, Sent&& sent,
                               HolderOutput& out) {
  const uint64_t id = request.id = ++last_id_;
  sent.link = link.id;
  sent.token = request.token();
  const GrantTerms* batch_terms = nullptr;
  if (const auto* const acquire = request.as<AcquireLock>()) {
    sent.kind = Sent::Kind::kAcquire;
    sent.ttl = acquire->lock.ttl;
    sent.key = acquire->lock.key;
    ++acquires_sent_;
  } else if (const auto* const check = request.as<GrantRequest::Check>()) {
    batch_terms = &check->terms;
  } else if (const auto* const renew = request.as<GrantRequest::Renew>()) {
    sent.ttl = renew->terms.ttl;
    if (renew->shared == nullptr) {
      sent.kind = Sent::Kind::kRenewal;
      sent.renewing = 1;
      batch_terms = &renew->terms;
    } else {
      sent.kind = Sent::Kind::kSharedRenewal;
      sent.renewal = renew->shared->number;
      sent.renewing = renew->shared->attach.size();
    }
  }
  renewing_ += sent.renewing;
  sent.acquires = acquires_sent_;
  ++counts_[static_cast<size_t>(sent.purpose)];
  sent_.TryEmplace(id, std::move(sent));
  // The renewal of another process's lock does not bind it.
  if (batch_terms != nullptr &&
      batch_terms->binding == GrantTerms::Binding::kConnection) {
    Gather(link.id, request, *batch_terms, out);
  } else {
    out.sends.push_back({link.id, std::move(request)});
  }
  return id;
}

void PendingRequests::Gather(LinkId link, ClientRequest& request,
                             const GrantTerms& terms, HolderOutput& out) {
  if (gathered_.link != link) Flush(out);
  if (gathered_.ids.empty()) {
    gathered_.link = link;
    // These are the same in all requests of a holder on one link.
    gathered_request_ = {.secret = request.secret,
                         .what = RenewBatch{.terms = terms},
                         .is_portable = true,
                         .first_caller = std::move(request.first_caller)};
  }
  gathered_.ids.push_back(request.id);
  GrantRequest& grant = *request.as<GrantRequest>();
  gathered_request_.as<RenewBatch>()->leases.push_back(
      {std::move(grant.key), grant.token, terms.ttl});
  if (gathered_.ids.size() == kLeasesPerRequestMax) Flush(out);
}

void PendingRequests::SendOnly(LinkId link, ClientRequest&& request,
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
  if (sent.has_value()) {
    --counts_[static_cast<size_t>(sent->purpose)];
    renewing_ -= sent->renewing;
    acquires_passed_ = std::max(acquires_passed_, sent->acquires);
  }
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
