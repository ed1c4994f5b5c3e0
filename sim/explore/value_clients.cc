#include "sim/explore/value_clients.h"

#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/types/request.h"

namespace cachalot::sim {
namespace {

constexpr char kValueKey[] = "offset";
constexpr char kHeldKey[] = "job";

uint64_t NumberIn(const std::string& value) {
  uint64_t number = 0;
  CHECK(value.empty() || absl::SimpleAtoi(value, &number)) << value;
  return number;
}

}  // namespace

uint64_t FindWrittenNumber(const KeptValues& values) {
  for (const auto& [key, value] : values) {
    if (key == kValueKey) return NumberIn(value);
  }
  return 0;
}

RequestSubmitted ValueClients::Begin(const Machine& machine, Call call,
                                     const DurableJudge& judge) {
  const ClusterId cluster = machine.node().identity().cluster;
  const RequestId request = NextRequest();
  calls_[machine.id()] = {.call = call,
                          .request = request,
                          .cluster = cluster,
                          .value = judge.FindFloor(cluster)};
  if (call == Call::kRead) return {request, GetRequest{.key = kValueKey}};
  const bool holds = call == Call::kHold;
  return {request,
          AcquireRequest{.key = holds ? kHeldKey : kValueKey,
                         .ttl = holds ? absl::Minutes(10) : absl::Seconds(2),
                         .wait = absl::Seconds(1)}};
}

std::optional<RequestSubmitted> ValueClients::Hear(const Machine& machine,
                                                   const AnswerRequest& answer,
                                                   DurableJudge& judge) {
  const auto found = calls_.find(machine.id());
  if (found == calls_.end() || found->second.request != answer.request) {
    return std::nullopt;
  }
  OpenCall open = found->second;
  calls_.erase(found);
  if (answer.answer.outcome != Outcome::kOk || open.call == Call::kHold ||
      open.cluster != machine.node().identity().cluster) {
    return std::nullopt;
  }
  if (open.call == Call::kRead) {
    const auto& values = answer.answer.values;
    judge.NoteRead(machine.id(), open.cluster, open.value,
                   values.empty() ? 0 : NumberIn(values.front()));
    return std::nullopt;
  }
  if (!open.token.IsNone()) {
    judge.NoteWritten(open.cluster, open.value);
    return RequestSubmitted{NextRequest(),
                            ReleaseRequest{kValueKey, open.token}};
  }
  // The number is drawn under the lock, so the value only rises.
  open.token = answer.answer.token;
  open.value = ++values_;
  open.request = NextRequest();
  calls_[machine.id()] = open;
  judge.NoteWriteSent(open.cluster, open.value);
  return RequestSubmitted{
      open.request, SetValueRequest{kValueKey, open.token,
                                    absl::StrCat(open.value), /*stays=*/true}};
}

}  // namespace cachalot::sim
