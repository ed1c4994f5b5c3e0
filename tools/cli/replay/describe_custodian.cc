#include "tools/cli/replay/describe_custodian.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/overloaded.h"
#include "sim/world/describe.h"

namespace cachalot::tools {
namespace {

using sim::Describer;

std::string NameClient(ConnectionId id) {
  return id == kEmbedder ? "this process" : absl::StrCat("client ", id.value());
}

// The ids of a holder begin at 2^62.
uint64_t ShortId(uint64_t id) { return id % (uint64_t{1} << 61); }

std::string DescribeRequest(const ClientRequest& request) {
  constexpr const char* kOfGrant[] = {"renew ",   "check ",
                                      "release ", "write ",
                                      "detach ",  "await the loss of "};
  static_assert(std::size(kOfGrant) ==
                std::variant_size_v<decltype(GrantRequest::what)>);
  return std::visit(
      Overloaded{
          [](const AcquireLock& what) {
            return Describer::Describe(Request(what.lock));
          },
          [](const CancelAcquire& what) {
            return "cancel the acquire of " + what.key;
          },
          [&](const GrantRequest& what) {
            return absl::StrCat(kOfGrant[what.what.index()], what.key, " ",
                                what.token.ToString());
          },
          [](const PassLock& what) {
            return absl::StrCat("pass ", what.key, " ", what.token.ToString());
          },
          [](const RenewBatch& what) {
            std::string text = "renew";
            for (const LeaseRequest& lease : what.leases)
              absl::StrAppend(&text, " ", lease.token.ToString());
            return text;
          },
          [](const AwaitNotices&) { return std::string("await notices"); },
          [](const WithdrawWait& what) {
            return absl::StrCat("withdraw #", ShortId(what.id));
          },
          [](const WatchRequest& what) {
            return Describer::Describe(Request(what));
          },
          [](const VerifyToken& what) {
            return absl::StrCat("verify ", what.key, " ",
                                what.token.ToString());
          },
          [](const DriverRequest&) { return std::string("ask the driver"); },
          [](const ClusterRequest& what) {
            return Describer::Describe(what.body);
          }},
      request.what);
}

std::string DescribeValidity(absl::Duration time) {
  return time == absl::ZeroDuration()
             ? ""
             : ", valid for " + absl::FormatDuration(time);
}

}  // namespace

std::string DescribeAgentEvent(const AgentEvent& event) {
  return std::visit(
      Overloaded{[](const ClientConnected& what) {
                   return absl::StrCat(NameClient(what.connection),
                                       " connects: ", what.description.view());
                 },
                 [](const RequestReceived& what) {
                   if (what.request.is_greeting) return std::string();
                   return absl::StrCat(NameClient(what.connection), " asks #",
                                       ShortId(what.request.id), ": ",
                                       DescribeRequest(what.request));
                 },
                 [](const ClientDisconnected& what) {
                   return NameClient(what.connection) + " disconnects";
                 },
                 [](const ClientDied& what) {
                   return NameClient(what.connection) + " has exited";
                 },
                 [](const auto&) { return std::string(); }},
      event);
}

std::vector<std::string> DescribeReplies(const AgentActions& actions) {
  std::vector<std::string> lines;
  for (const AgentAction& action : actions) {
    const auto* const send = std::get_if<SendReply>(&action);
    if (send == nullptr) continue;
    const auto& [connection, reply] = *send;
    std::string& line = lines.emplace_back(absl::StrCat(
        NameClient(connection), " gets #", ShortId(reply.id), ": ",
        Describer::Describe(reply.answer), DescribeValidity(reply.belief)));
    for (const LeaseReport& lease : reply.leases) {
      absl::StrAppend(&line, "; ", lease.token.ToString(), " ",
                      OutcomeName(lease.outcome),
                      DescribeValidity(lease.belief));
    }
  }
  return lines;
}

}  // namespace cachalot::tools
