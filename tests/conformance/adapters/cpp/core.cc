#include <algorithm>
#include <cstdint>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/types/limits.h"
#include "tests/conformance/adapters/cpp/adapter.h"
#include "tests/conformance/adapters/cpp/wire.h"
#include "tools/base/json_text.h"

namespace cachalot::conformance {
namespace {

using tools::Json;

double ToMs(FastInstant instant) {
  return absl::ToDoubleMilliseconds(instant - FastInstant());
}

std::string NameOf(Outcome outcome) {
  using enum Outcome;
  const bool is_named = outcome == kOk || outcome == kHeld ||
                        outcome == kTimedOut || outcome == kNotHeld ||
                        outcome == kUnknown;
  return is_named ? absl::StrCat(OutcomeName(outcome)) : "refused";
}

class CoreAdapter {
 public:
  CoreAdapter(HolderRole role, size_t agents)
      : holder_({.agents = agents,
                 .role = role,
                 .request_timeout = absl::Seconds(10),
                 .secret = 7,
                 .salt = 1}),
        is_library_(role == HolderRole::kLibrary) {}

  Json Step(const Json& input) {
    const double now_ms = input["now_ms"];
    const bool is_woken =
        wake_ != FastInstant::Never() && now_ms == ToMs(wake_);
    now_ = std::max(
        now_, is_woken ? wake_ : FastInstant() + absl::Milliseconds(now_ms));
    output_ = {{"client", is_library_ ? "C++" : "commands"},
               {"sends", Json::array()},
               {"results", Json::array()},
               {"links", Json::array()},
               {"locks", Json::object()}};
    for (const Json& event : input["events"]) {
      Take(event);
      CarryOut();
    }
    RenewAsApplication();
    holder_.OnTime(now_);
    CarryOut();
    Describe();
    return std::move(output_);
  }

 private:
  struct Lock {
    RequestId request;
    absl::Duration ttl;
    FencingToken token;
    FastInstant valid_until;
    FastInstant renew_at = FastInstant::Never();
    bool must_stop = false;
  };
  // A call of the suite, or else a renewal.
  struct Asked {
    std::optional<int> call;
    std::string key;
  };

  RequestId Submit(Asked asked, Request body) {
    const RequestId request(++requests_);
    asked_[request] = std::move(asked);
    holder_.Submit(now_, request, std::move(body));
    return request;
  }

  void Take(const Json& event) {
    const std::string kind = event["event"];
    const LinkId link(event.value("link", uint64_t{0}));
    if (kind == "connected") {
      const bool is_local = event["local"];
      holder_.OnConnected(now_, link,
                          {.addresses = event["addresses"],
                           .caller = is_local ? "user:app" : "cert:app"});
    } else if (kind == "closed") {
      links_.erase(link);
      holder_.OnDisconnected(now_, link, event["text"]);
    } else if (kind == "reply") {
      AgentReply reply = FromStreamResponse(event["id"], event["body"]);
      // Only an HTTP proxy would say that of a read.
      if (reads_.erase(reply.id) > 0 &&
          reply.answer.outcome == Outcome::kUnknown)
        reply.answer.outcome = Outcome::kUnavailable;
      holder_.OnReply(now_, link, std::move(reply));
    } else if (kind != "start") {
      TakeCall(kind, event);
    }
  }

  void TakeCall(const std::string& kind, const Json& event) {
    const std::string key = event["key"];
    const Asked asked = {event["call"].get<int>(), key};
    if (kind == "acquire") {
      AcquireRequest acquire = {
          .key = key, .ttl = absl::Milliseconds(event.value("ttl_ms", 0))};
      acquire.wait = event["wait_ms"].is_null()
                         ? limits::WaitMax()
                         : absl::Milliseconds(event.value("wait_ms", 0));
      if (event.contains("holding"))
        acquire.holding = {locks_.at(event["holding"]).token};
      locks_[key] = {Submit(asked, acquire), acquire.ttl};
    } else if (kind == "release") {
      const Lock lock = locks_.extract(key).mapped();
      holder_.Withdraw(now_, lock.request);
      if (!lock.token.IsNone())
        Submit(asked, ReleaseRequest{key, lock.token, event.value("heir", "")});
    } else if (kind == "write" && locks_.at(key).must_stop) {
      // As a HeldLock does.
      output_["results"].push_back(
          {{"call", *asked.call}, {"outcome", "not-held"}});
    } else if (kind == "write") {
      Submit(asked, SetValueRequest{key, locks_.at(key).token, event["value"]});
    } else if (kind == "get") {
      Submit(asked, GetRequest{.key = key});
    } else if (kind == "revoke") {
      Submit(asked, RevokeRequest{.key = key, .reason = "conformance"});
    } else if (kind == "watch") {
      watch_ = Submit(asked, WatchRequest{.key = key, .wait = absl::Hours(1)});
    } else {
      holder_.Withdraw(now_, watch_);
    }
  }

  // With LockOptions::renew, the library's Custodian does this.
  void RenewAsApplication() {
    for (auto& [key, lock] : locks_) {
      if (!is_library_ || lock.must_stop || lock.renew_at > now_) continue;
      lock.renew_at = FastInstant::Never();
      Submit({.key = key},
             RenewRequest{key, lock.token, lock.ttl, /*is_routine=*/true});
    }
  }

  void OnAnswer(RequestId request, const Answer& answer) {
    const Asked asked = asked_.extract(request).mapped();
    const bool is_ok = answer.outcome == Outcome::kOk;
    if (asked.call.has_value()) {
      output_["results"].push_back({{"call", *asked.call},
                                    {"outcome", NameOf(answer.outcome)},
                                    {"text", answer.text}});
    }
    const auto found = locks_.find(asked.key);
    if (found == locks_.end()) return;
    Lock& lock = found->second;
    if (!asked.call.has_value())
      lock.renew_at = now_ + lock.ttl / (is_ok ? 4 : 16);
    if (lock.request != request || !is_ok) return;
    lock.token = answer.token;
    lock.valid_until = answer.lease_end;
    lock.renew_at = now_ + std::min(lock.ttl, lock.valid_until - now_) / 4;
  }

  void CarryOut() {
    const HolderOutput output = std::exchange(holder_.output(), {});
    for (const auto& [request, answer] : output.answers)
      OnAnswer(request, answer);
    for (const LeaseNotice& notice : output.notices) {
      const auto lock = locks_.find(notice.change.key);
      if (lock == locks_.end()) continue;
      lock->second.valid_until = notice.change.lease_end;
      lock->second.must_stop |= notice.change.reason != LossReason::kNone;
    }
    for (const auto& [link, typed] : output.sends) {
      const LocalRequest request = ToLocalRequest(ClientRequest(typed));
      if (request.operation == LocalOperation::kGet) reads_.insert(request.id);
      output_["sends"].emplace_back(ToStreamRequest(request))["link"] =
          link.value();
    }
    for (const LinkId link : output.closes) links_.erase(link);
    for (const OpenLink& open : output.opens) links_[open.link] = open.agent;
  }

  void Describe() {
    for (const auto& [link, agent] : links_) {
      output_["links"].push_back({{"link", link.value()}, {"agent", agent}});
    }
    wake_ = holder_.NextDeadline();
    for (const auto& [key, lock] : locks_) {
      if (lock.token.IsNone()) continue;
      if (is_library_ && !lock.must_stop)
        wake_ = std::min(wake_, lock.renew_at);
      output_["locks"][key] = {{"token", absl::StrCat(lock.token.number())},
                               {"valid_until_ms", ToMs(lock.valid_until)},
                               {"stop", lock.must_stop}};
    }
    output_["wake_ms"] =
        wake_ == FastInstant::Never() ? Json() : Json(ToMs(wake_));
  }

  LeaseHolder holder_;
  bool is_library_;
  FastInstant now_;
  FastInstant wake_ = FastInstant::Never();
  uint64_t requests_ = 0;
  RequestId watch_;
  std::set<uint64_t> reads_;
  std::map<RequestId, Asked> asked_;
  std::map<LinkId, size_t> links_;
  std::map<std::string, Lock> locks_;
  Json output_;
};

}  // namespace

void ServeCore(HolderRole role) {
  std::optional<CoreAdapter> adapter;
  for (std::string line; std::getline(std::cin, line);) {
    const Json input = Json::parse(line);
    for (const Json& event : input["events"]) {
      if (event["event"] == "start") adapter.emplace(role, event["agents"]);
    }
    if (!adapter.has_value()) return;
    std::cout << tools::ToLine(adapter->Step(input)) << std::endl;
  }
}

}  // namespace cachalot::conformance
