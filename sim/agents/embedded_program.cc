#include "sim/agents/embedded_program.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/node/node.h"

namespace cachalot::sim {

namespace {

constexpr Delay kPause = {absl::Milliseconds(20), absl::Milliseconds(600)};
constexpr Delay kTtl = {absl::Milliseconds(500), absl::Seconds(8)};

std::string DrawKey(Chance& chance) {
  return absl::StrCat("embedded-", chance.Below(2));
}

}  // namespace

template <typename What>
void EmbeddedProgram::Submit(const World& world, What what) {
  last_request_ = last_request_.Next();
  open_[last_request_];
  step_(world.Read(host_),
        RequestReceived{
            kEmbedder, {.id = last_request_.value(), .what = std::move(what)}});
}

void EmbeddedProgram::Act(const World& world) {
  chance_.BeginItem();
  // The minimal choice is the longest pause.
  due_ = world.now() + kPause.max -
         chance_.Between(absl::ZeroDuration(), kPause.max - kPause.min);
  if (!held_.empty()) {
    Use(world, held_.begin()->first, held_.begin()->second);
  } else if (is_stopped_) {
    if (open_.empty()) due_ = RealInstant::Never();
  } else if (open_.empty()) {
    Acquire(world);
  } else if (chance_.Happens(Rate::Percent(10))) {
    Submit(world, WithdrawWait{open_.begin()->first.value()});
  } else if (chance_.Happens(Rate::Percent(15))) {
    Submit(world, ClusterRequest{RevokeRequest{.key = DrawKey(chance_),
                                               .reason = "simulated"}});
  }
}

void EmbeddedProgram::Acquire(const World& world) {
  AcquireRequest lock = {.key = DrawKey(chance_), .ttl = chance_.Draw(kTtl)};
  if (chance_.Happens(Rate::Percent(80))) lock.wait = chance_.Draw(kTtl);
  const auto max_hold = chance_.Pick(std::vector<std::optional<absl::Duration>>{
      std::nullopt, absl::InfiniteDuration(), lock.ttl * 3 / 2});
  last_request_ = last_request_.Next();
  open_[last_request_] = lock.key;
  step_(world.Read(host_),
        RequestReceived{kEmbedder, EmbeddedAcquire(last_request_,
                                                   std::move(lock), max_hold)});
}

void EmbeddedProgram::Use(const World& world, FencingToken token, Held& held) {
  if (!held.must_stop) {
    held.used_until = std::min(held.lease_end, session_end_);
    FollowClock(world);
  }
  held.has_progress |= !chance_.Happens(Rate::Percent(30));
  const std::string key = held.belief.keys[0].key;
  if (is_stopped_ || chance_.Happens(Rate::Percent(8))) {
    EndUse(world, token);
    Submit(world, GrantRequest{key, token, "", GrantRequest::Release()});
  } else if (chance_.Happens(Rate::Percent(10))) {
    Submit(world,
           GrantRequest{key, token, "",
                        GrantRequest::Renew{{.ttl = chance_.Draw(kTtl)}}});
  }
}

void EmbeddedProgram::FollowClock(const World& world) {
  for (auto& [token, held] : held_) {
    if (!held.used_until.has_value()) continue;
    const RealInstant until =
        world.clock(host_).fast.When(held.used_until->nanoseconds());
    if (std::exchange(held.belief.until, until) != until)
      judge_->NoteHolderBelief(world, host_, held.belief);
  }
}

void EmbeddedProgram::EndUse(const World& world, FencingToken token) {
  const auto found = held_.find(token);
  if (found == held_.end() || !found->second.used_until.has_value()) return;
  found->second.used_until.reset();
  HolderBelief& belief = found->second.belief;
  belief.until = std::min(belief.until, world.now());
  judge_->NoteHolderBelief(world, host_, belief);
}

void EmbeddedProgram::Exit(const World& world) {
  for (const auto& [token, held] : held_) EndUse(world, token);
}

void EmbeddedProgram::Hear(const World& world, const EmbedderEvent& event) {
  std::visit([&](const auto& what) { On(world, what); }, event);
}

void EmbeddedProgram::On(const World& world, const AnswerRequest& answered) {
  const auto key = open_.extract(answered.request);
  if (key.empty()) {
    return judge_->Complain(world, host_, "the embedder is answered twice");
  }
  const Answer& answer = answered.answer;
  if (answer.outcome != Outcome::kOk) return;
  if (key.mapped().empty()) {
    const auto renewed = held_.find(answer.token);
    if (renewed == held_.end()) return;
    renewed->second.lease_end =
        std::max(renewed->second.lease_end, answer.lease_end);
    return;
  }
  held_[answer.token] = {
      .belief = {.who = absl::StrCat("the embedder of ", HostName(host_)),
                 .cluster = world.node(host_)->identity().cluster,
                 .token = answer.token,
                 .keys = {{key.mapped()}}},
      .lease_end = answer.lease_end};
}

void EmbeddedProgram::On(const World& world, const NotifyHolder& notice) {
  Held& held = held_.at(notice.token);
  if (notice.belief == Belief::kLost) {
    // A holder that was told to stop before counts on what it has read.
    if (!held.must_stop) EndUse(world, notice.token);
    held_.erase(notice.token);
    return;
  }
  held.lease_end = std::max(held.lease_end, notice.lease_end);
  held.must_stop |= notice.reason != LossReason::kNone;
}

void EmbeddedProgram::On(const World& world, const RenewalDue& due) {
  const auto held = held_.find(due.token);
  step_(world.Read(host_),
        ProgressReported{due.token,
                         std::exchange(held->second.has_progress, false)});
}

}  // namespace cachalot::sim
