#include "sim/agents/describe_arrival.h"

#include <variant>

#include "engine/base/overloaded.h"
#include "sim/agents/request_uses.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

namespace {

// The ids of a holder begin above that of its greetings.
uint64_t ShortId(uint64_t id) { return id % 1'000'000; }

std::string DescribeRequest(const LocalRequest& request) {
  std::string text =
      Say("#", ShortId(request.id), " ", NameOperation(request.operation), " ",
          request.lock.key, " ", request.value);
  if (!request.token.IsNone()) text += Say(" token ", request.token);
  text += DescribeOptions(request);
  for (const LeaseRequest& lease : request.leases) {
    text += Say("; ", lease.key, " ", lease.token, " for ", lease.ttl);
  }
  return text;
}

std::string DescribeReply(const AgentReply& reply) {
  std::string text = Say("#", ShortId(reply.id), " ", reply.answer.outcome, " ",
                         reply.answer.text);
  if (!reply.answer.token.IsNone()) text += Say(" token ", reply.answer.token);
  if (reply.belief > absl::ZeroDuration()) text += Say(" for ", reply.belief);
  if (reply.greeting != nullptr && !reply.greeting->is_ready()) {
    text += "but not ready";
  }
  for (const LeaseReport& lease : reply.leases) {
    text += Say("; ", lease.token, " ", lease.outcome, " for ", lease.belief,
                " ", lease.text);
  }
  return text;
}

}  // namespace

std::string DescribeArrival(const Arrival& arrival) {
  return std::visit(
      Overloaded{
          [](const Opened&) -> std::string { return "opened"; },
          [](const Closed&) -> std::string { return "closed"; },
          [](const Died&) -> std::string { return "died"; },
          [](const LocalRequest& request) { return DescribeRequest(request); },
          [](const Replied& replied) { return DescribeReply(replied.reply); }},
      arrival);
}

}  // namespace cachalot::sim
