#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "engine/types/limits.h"
#include "sim/calm/episodes.h"

namespace cachalot::sim {
namespace {

std::string Filler(size_t bytes) {
  std::string text(bytes, 'x');
  return text;
}

AcquireRequest LargestAcquire() {
  AcquireRequest request = {
      .key = Filler(limits::kKeyBytesMax),
      .ttl = limits::TtlMax(),
      .owner = Filler(limits::kOwnerBytesMax),
      .delay = limits::DelayMax(),
      .client = SharedBytes(Filler(limits::kClientBytesMax + 1))};  // is cut
  for (size_t i = 1; i < limits::kKeysPerClaimMax; ++i)
    request.also.push_back({Filler(i)});
  return request;
}

// A word that the refusal must have, and a change to LargestAcquire().
using Excess = std::pair<const char*, void (*)(AcquireRequest&)>;
std::vector<Excess> ListExcesses() {
  return {
      {"key has", [](auto& it) { it.key += 'x'; }},
      {"key has", [](auto& it) { it.key.clear(); }},
      {"key has", [](auto& it) { it.also[0].key.clear(); }},
      {"ttl", [](auto& it) { it.ttl += absl::Nanoseconds(1); }},
      {"ttl", [](auto& it) { it.ttl = limits::TtlMin() / 2; }},
      {"wait", [](auto& it) { it.wait = -absl::Seconds(1); }},
      {"owner", [](auto& it) { it.owner += 'x'; }},
      {"delay is", [](auto& it) { it.delay += absl::Nanoseconds(1); }},
      {"delay is", [](auto& it) { it.delay = -it.delay; }},
      {"keys", [](auto& it) { it.also.push_back({"one more"}); }},
      {"twice", [](auto& it) { it.also[0].key = it.key; }},
      {"twice", [](auto& it) { it.also[0] = it.also[1]; }},
      {"`permits`", [](auto& it) { it.demand.takes = 1; }},
      {"1 to 2", [](auto& it) { it.also[0].demand.permits = 2; }},
      {"in mode", [](auto& it) { it.demand = {LockMode::kShared, 2, 1}; }},
      {"holds", [](auto& it) { it.holding.resize(limits::kHoldingMax + 1); }},
      {"single", [](auto& it) { it.is_cached = true; }},

  };
}

}  // namespace

void TryRequestLimits(Stage& stage) {
  const Caller caller = stage.AddCaller();
  const auto refuse = [&](const char* word, Request request) {
    stage.DemandText(stage.Ask(caller, std::move(request), Outcome::kInvalid),
                     word);
  };
  for (const auto& [word, exceed] : ListExcesses()) {
    AcquireRequest request = LargestAcquire();
    exceed(request);
    refuse(word, std::move(request));
  }
  const std::string key = LargestAcquire().key;
  const AcquireRequest unowned = {.key = key,
                                  .ttl = limits::TtlMax(),
                                  .releases_itself = true,
                                  .portable = {.attempt = 1}};
  stage.DemandText(
      stage.Expect(stage.SubmitToNode(caller.host, unowned), Outcome::kInvalid),
      "needs a holder");
  const std::string too_long = key + 'x';
  const FencingToken token = stage.Ask(caller, LargestAcquire()).token;
  refuse("ttl", RenewRequest{key, token, absl::Milliseconds(1)});
  refuse("value has",
         SetValueRequest{key, token, Filler(limits::kValueBytesMax + 1)});
  refuse("number",
         SetValueRequest{key, token, "", false, limits::kWriteNumberMax + 1});
  refuse("key has", GetRequest{too_long});
  refuse("prefix", WatchRequest{too_long, true});
  refuse("prefix", ListLocksRequest{.prefix = too_long});
  refuse("after", ListLocksRequest{.after = too_long});
  refuse("key has", RevokeRequest{too_long, token, "why"});
  refuse("reason", RevokeRequest{key, token, ""});
  refuse("reason",
         RevokeRequest{key, token, Filler(limits::kReasonBytesMax + 1)});
  refuse("successor",
         ReleaseRequest{key, token, Filler(limits::kNameBytesMax + 1)});
  refuse("at most",
         RaiseTokensRequest{FencingToken(limits::kRaisedTokenMax + 1)});

  stage.Ask(caller, RenewRequest{key, token, limits::TtlMin()});
  stage.Ask(caller,
            SetValueRequest{key, token, Filler(limits::kValueBytesMax)});
  stage.Ask(caller, ListLocksRequest{key, key});
  stage.Ask(caller, RevokeRequest{key, token, Filler(limits::kReasonBytesMax)});
  stage.Ask(caller, ReleaseRequest{key, token, Filler(limits::kNameBytesMax)});
}

}  // namespace cachalot::sim
