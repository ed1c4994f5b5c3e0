#include "engine/agent/agent_outbox.h"

#include <type_traits>
#include <utility>
#include <variant>

#include "engine/agent/replies.h"
#include "engine/base/in_place.h"

namespace cachalot {

template <typename Make>
void AgentOutbox::Emplace(Make make) {
  actions_.emplace_back(std::in_place_type<std::invoke_result_t<Make>>,
                        InPlace(make));
}

void AgentOutbox::Submit(RequestId request, Request&& body) {
  Emplace([&] { return RequestSubmitted{request, std::move(body)}; });
}

void AgentOutbox::Notify(NotifyHolder&& notice) {
  Emplace([&] { return TellEmbedder{std::move(notice)}; });
}

void AgentOutbox::Notify(RenewalDue due) {
  Emplace([&] { return TellEmbedder{due}; });
}

void AgentOutbox::Send(const ReplyTo& to, AgentReply&& reply) {
  if (to.connection == ConnectionId()) return;
  if (to.connection == kEmbedder) return Send(to, std::move(reply.answer));
  if (to.batch != 0) return AddToBatch(to, std::move(reply));
  reply.id = to.id;
  Emplace([&] { return SendReply{to.connection, std::move(reply)}; });
}

void AgentOutbox::Send(const ReplyTo& to, Answer&& answer) {
  if (to.connection == ConnectionId()) return;
  if (to.connection == kEmbedder) {
    const InPlace answered(
        [&] { return AnswerRequest{RequestId(to.id), std::move(answer)}; });
    return Emplace([&] {
      return TellEmbedder{
          EmbedderEvent(std::in_place_type<AnswerRequest>, answered)};
    });
  }
  if (to.batch != 0) return AddToBatch(to, {.answer = std::move(answer)});
  Emplace([&] {
    return SendReply{to.connection, {.id = to.id, .answer = std::move(answer)}};
  });
}

void AgentOutbox::Refuse(const ReplyTo& to, Outcome outcome, std::string text) {
  Send(to, Answer{.outcome = outcome, .text = std::move(text)});
}

uint64_t AgentOutbox::BeginBatch(const std::vector<LeaseRequest>& leases) {
  Batch& batch = batches_[++last_batch_];
  batch.missing = leases.size();
  batch.reports.reserve(leases.size());
  for (const LeaseRequest& lease : leases)
    batch.reports.push_back({.token = lease.token});
  return last_batch_;
}

void AgentOutbox::AddToBatch(const ReplyTo& to, AgentReply&& reply) {
  const auto batch = batches_.find(to.batch);
  LeaseReport& report = batch->second.reports[to.place];
  const FencingToken token = report.token;
  report = ToLeaseReport(std::move(reply));
  report.token = token;
  if (--batch->second.missing > 0) return;
  Add(SendReply{to.connection,
                {.id = to.id,
                 .answer = {.outcome = Outcome::kOk},
                 .leases = std::move(batch->second.reports)}});
  batches_.erase(batch);
}

}  // namespace cachalot
