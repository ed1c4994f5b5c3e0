#include "sim/clients/relay.h"

#include <cstdint>
#include <variant>

#include "absl/time/time.h"
#include "engine/types/action.h"

namespace cachalot::sim {
namespace {

constexpr char kRelayKey[] = "the-baton";
constexpr uint64_t kRelayHolder = UINT64_MAX;

}  // namespace

void Relay::Advance(World& world) {
  if (is_done()) return;
  if (world.node(next()) == nullptr) {
    open_ = RequestId();
    return;
  }
  if (open_ != RequestId()) return;
  AcquireRequest request = {.key = kRelayKey, .ttl = absl::Seconds(5)};
  request.portable = {.holder = kRelayHolder, .attempt = 1, .resumes = token_};
  open_ = world.Submit(next(), std::move(request));
}

void Relay::Hear(World& world, const Notice& notice) {
  const auto* const told = std::get_if<AnswerRequest>(&notice.what);
  if (told == nullptr || told->request != open_) return;
  open_ = RequestId();
  const Answer& answer = told->answer;
  if (answer.outcome == Outcome::kNotHeld) token_ = FencingToken();
  if (answer.outcome != Outcome::kOk) return;
  ReleaseRequest release = {.key = kRelayKey, .token = answer.token};
  if (answer.is_portable) {
    token_ = answer.token;
    release.holder = kRelayHolder;
    if (++next_ < members_.size()) return;
  }
  if (world.node(notice.host) != nullptr) world.Submit(notice.host, release);
}

}  // namespace cachalot::sim
