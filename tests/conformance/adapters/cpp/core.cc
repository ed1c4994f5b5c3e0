// A LeaseHolder speaks the agent's binary protocol, so this adapter translates
// its requests into those of /v1/stream, and the responses back.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iostream>
#include <map>
#include <string>
#include <utility>

#include "tests/conformance/adapters/cpp/adapter.h"
#include "tools/base/json_text.h"

namespace cachalot::conformance {
namespace {

using tools::Json;

double ToMs(FastInstant instant) {
  return absl::ToDoubleMilliseconds(instant - FastInstant());
}

const char* RouteOf(const LocalRequest& request) {
  switch (request.operation) {
    case LocalOperation::kStatus:
      return "hello";
    case LocalOperation::kAcquire:
      return "acquire";
    case LocalOperation::kRenew:
      return "renew";
    case LocalOperation::kRenewMany:
      return "renew-many";
    case LocalOperation::kCheck:
      return "check";
    case LocalOperation::kAwaitNotices:
      return "notices";
    case LocalOperation::kRelease:
      return request.token.IsNone() ? "cancel" : "release";
    default:
      return "other";
  }
}

Json NameLock(const std::string& key, absl::Duration ttl) {
  Json lock = {{"key", key}};
  if (ttl > absl::ZeroDuration()) lock["ttl"] = absl::ToDoubleSeconds(ttl);
  return lock;
}

Json BodyOf(const LocalRequest& request) {
  Json body = NameLock(request.lock.key, request.lock.ttl);
  body["secret"] = request.secret;
  body["idempotency_key"] = request.idempotency_key;
  body["lost"] = request.is_lost;
  for (const LeaseRequest& lease : request.leases) {
    body["locks"].push_back(NameLock(lease.key, lease.ttl));
  }
  return body;
}

LeaseReport ToReport(const Json& lock) {
  return {.key = lock.value("key", ""),
          .token = FencingToken(std::stoull(lock.value("token", "0"))),
          .outcome = Outcome::kOk,
          .belief = absl::Milliseconds(lock.value("valid_ms", 0)),
          .loss = lock.contains("must_release") ? LossReason::kRevoked
                                                : LossReason::kNone};
}

AgentReply ToReply(uint64_t id, const Json& body) {
  const LeaseReport lock = ToReport(body);
  AgentReply reply = {.id = id,
                      .answer = {.outcome = lock.outcome, .token = lock.token},
                      .belief = lock.belief,
                      .loss = lock.loss,
                      .is_portable = body.value("portable", false)};
  for (const Json& each : body.value("locks", body.value("notices", Json()))) {
    reply.leases.push_back(ToReport(each));
  }
  if (body.contains("ready")) {
    const std::hash<std::string> hash;
    reply.greeting.Make() = {.version = kAgentProtocolVersion,
                             .member = NodeId{0, hash(body["id"])},
                             .member_name = body["name"],
                             .cluster = ClusterId{0, hash(body["cluster"])},
                             .cluster_name = body["cluster_name"],
                             .has_leader = body["ready"],
                             .has_session = body["ready"],
                             .caller = body["caller"]};
  }
  return reply;
}

class CoreAdapter {
 public:
  explicit CoreAdapter(HolderRole role)
      : holder_({.agents = 2, .role = role, .secret = 7, .salt = 1}),
        is_library_(role == HolderRole::kLibrary) {}

  Json Step(const Json& input) {
    now_ = FastInstant() + absl::Milliseconds(input.value("now_ms", 0.0));
    Take(input);
    RenewAsApplication();
    holder_.OnTime(now_);
    Json output = {{"sends", CarryOut(std::exchange(holder_.output(), {}))},
                   {"links", Json::array()},
                   {"locks", Json::object()}};
    for (const auto& [link, agent] : links_) {
      output["links"].push_back({{"link", link.value()}, {"agent", agent}});
    }
    FastInstant wake = holder_.NextDeadline();
    for (const auto& [key, lock] : locks_) {
      if (lock.token.IsNone()) continue;
      if (is_library_ && !lock.must_stop) wake = std::min(wake, lock.renew_at);
      output["locks"][key] = {{"valid_until_ms", ToMs(lock.valid_until)},
                              {"stop", lock.must_stop}};
    }
    output["wake_ms"] =
        wake == FastInstant::Never() ? Json() : Json(ToMs(wake));
    return output;
  }

 private:
  struct Lock {
    RequestId request;
    absl::Duration ttl;
    FencingToken token;
    FastInstant valid_until;
    FastInstant renew_at = FastInstant::Never();
    RequestId renewal;
    bool must_stop = false;
  };

  RequestId Submit(Request body) {
    holder_.Submit(now_, RequestId(++requests_), std::move(body));
    return RequestId(requests_);
  }

  void Take(const Json& input) {
    const std::string event = input["event"];
    const std::string key = input.value("key", "");
    const LinkId link(input.value("link", uint64_t{0}));
    if (event == "acquire") {
      const auto ttl = absl::Milliseconds(input.value("ttl_ms", 0));
      const auto wait = absl::Milliseconds(input.value("wait_ms", 0));
      locks_[key] = {
          Submit(AcquireRequest{.key = key, .ttl = ttl, .wait = wait}), ttl};
    } else if (event == "release") {
      const Lock lock = locks_.extract(key).mapped();
      holder_.Withdraw(now_, lock.request);
      if (!lock.token.IsNone()) Submit(ReleaseRequest{key, lock.token});
    } else if (event == "connected") {
      holder_.OnConnected(now_, link, {});
    } else if (event == "closed") {
      links_.erase(link);
      holder_.OnDisconnected(now_, link, "closed");
    } else if (event == "reply") {
      holder_.OnReply(now_, link, ToReply(input["id"], input["body"]));
    }
  }

  // With LockOptions::renew, the library's Custodian does this.
  void RenewAsApplication() {
    for (auto& [key, lock] : locks_) {
      if (!is_library_ || lock.must_stop) continue;
      if (lock.renew_at <= now_) {
        lock.renewal = Submit(RenewRequest{key, lock.token, lock.ttl});
        lock.renew_at = now_ + lock.ttl / 3;
      }
    }
  }

  // Returns the requests.
  Json CarryOut(const HolderOutput& output) {
    for (const auto& [request, answer] : output.answers) {
      for (auto& [key, lock] : locks_) {
        if (lock.renewal == request && answer.outcome != Outcome::kOk) {
          lock.renew_at = now_ + lock.ttl / 12;
        }
        if (lock.request != request || answer.outcome != Outcome::kOk) continue;
        lock.token = answer.token;
        lock.valid_until = answer.lease_end;
        lock.renew_at = now_ + lock.ttl / 3;
      }
    }
    for (const LeaseNotice& notice : output.notices) {
      const auto lock = locks_.find(notice.change.key);
      if (lock == locks_.end()) continue;
      lock->second.valid_until = notice.change.lease_end;
      lock->second.must_stop |= notice.change.reason != LossReason::kNone;
    }
    Json sends = Json::array();
    for (const auto& [link, request] : output.sends) {
      sends.push_back({{"link", link.value()},
                       {"id", request.id},
                       {"route", RouteOf(request)},
                       {"body", BodyOf(request)}});
    }
    for (const LinkId link : output.closes) links_.erase(link);
    for (const OpenLink& open : output.opens) links_[open.link] = open.agent;
    return sends;
  }

  LeaseHolder holder_;
  bool is_library_;
  FastInstant now_;
  uint64_t requests_ = 0;
  std::map<LinkId, size_t> links_;
  std::map<std::string, Lock> locks_;
};

}  // namespace

void ServeCore(HolderRole role) {
  CoreAdapter adapter(role);
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << tools::ToLine(adapter.Step(Json::parse(line))) << std::endl;
  }
}

}  // namespace cachalot::conformance
