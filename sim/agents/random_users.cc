#include "sim/agents/random_users.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"

namespace cachalot::sim {

namespace {

constexpr size_t kGrantsPerUserMax = 3;
constexpr size_t kFloodSize = 24;

const Application::Held& PickHeld(const Application& application,
                                  Chance& chance) {
  const auto& held = application.held();
  return std::next(held.begin(),
                   static_cast<ptrdiff_t>(chance.Below(held.size())))
      ->second;
}

}  // namespace

RandomUsers::RandomUsers(const UserOptions& options, ChoiceSource* choices,
                         const World* world, Judge* judge, ClientWorld* clients,
                         const LockWorkload* workload)
    : options_(options),
      clients_(clients),
      workload_(workload),
      mishaps_(choices, "mishaps"),
      shared_{*world, *judge, *clients} {
  for (const ApplicationOptions& application : options.applications) {
    turns_.Add(RealInstant() + options.pause, users_.size());
    users_.push_back({clients_->Launch(application),
                      Chance(choices, "user", users_.size())});
  }
  for (size_t i = 0; i < options.protocol_users; ++i) {
    protocol_users_.emplace_back(&shared_, Chance(choices, "protocol-user", i));
    turns_.Add(RealInstant() + options.pause * static_cast<int64_t>(i + 1) / 3,
               users_.size() + i);
  }
  clients_->set_misfortune([this](const Connections::Ends&) {
    mishaps_.BeginItem();
    if (!mishaps_.Happens(options_.mishaps)) return Mishap::kNone;
    return static_cast<Mishap>(
        1 + mishaps_.Below(static_cast<uint64_t>(kLastConnectionMishap)));
  });
}

void RandomUsers::RunNext(World& world) {
  const size_t number = turns_.TakeNext();
  if (number >= users_.size()) {
    ProtocolUser& user = protocol_users_[number - users_.size()];
    if (!is_stopped_) {
      user.Act();
    } else if (user.Finish()) {
      ++finished_;
      return;
    }
    return turns_.Add(world.now() + options_.pause, number);
  }
  Chance& chance = users_[number].chance;
  chance.BeginItem();
  // The minimal choice is the longest pause.
  const absl::Duration early =
      std::min(chance.Between(absl::ZeroDuration(), 2 * options_.pause),
               2 * options_.pause - absl::Milliseconds(1));
  Application& application = *clients_->Find(users_[number].id);
  if (application.IsPaused(world)) {
    // It acts at a later turn.
  } else if (!is_stopped_) {
    Act(world, number);
  } else if (application.held().empty() && !application.is_acquiring()) {
    return;
  } else {
    application.Quit(world);
  }
  turns_.Add(world.now() + 2 * options_.pause - early, number);
}

void RandomUsers::Act(const World& world, size_t number) {
  if (Misbehave(world, number)) return;
  Chance& chance = users_[number].chance;
  chance.BeginItem();
  Application& application = *clients_->Find(users_[number].id);
  const size_t held = application.held().size();
  if (held > kGrantsPerUserMax && chance.Happens(Rate::Percent(10))) {
    return application.Quit(world);
  }
  if (held > 0 && !chance.Happens(Rate::Percent(25))) {
    const HolderBelief& belief = PickHeld(application, chance).belief;
    if (chance.Happens(options_.releases)) {
      application.Release(world, FencingToken(belief.token));
    } else if (chance.Happens(Rate::Percent(30))) {
      application.Write(world, belief.token, chance.Pick(belief.keys).key);
    }
  } else if (application.is_acquiring()) {
    if (!chance.Happens(Rate::Percent(3))) return;
    application.Withdraw(world, chance.Pick(application.ListAcquires()));
  } else if (held < (workload_->shares() ? kGrantsPerUserMax : 1)) {
    Acquire(world, application, chance);
  }
}

bool RandomUsers::Misbehave(const World& world, size_t number) {
  User& user = users_[number];
  Chance& chance = user.chance;
  Application& application = *clients_->Find(user.id);
  const Application& other = *clients_->Find(chance.Pick(users_).id);
  const bool has_victim = &other != &application && !other.held().empty();
  if (chance.Happens(options_.dies)) {
    clients_->Kill(world, user.id);
    user.id = clients_->Launch(options_.applications[number]);
  } else if (chance.Happens(options_.pauses)) {
    application.Pause(world.now() +
                      chance.Between(absl::Milliseconds(10), absl::Seconds(8)));
  } else if (has_victim && chance.Happens(options_.intrudes)) {
    Intrude(world, application, PickHeld(other, chance).belief, chance);
  } else if (has_victim && chance.Happens(options_.revokes)) {
    application.Revoke(world, PickHeld(other, chance).belief.keys[0].key);
  } else if (number == 0 && !application.is_acquiring() &&
             application.held().size() < kFloodSize &&
             chance.Happens(options_.floods)) {
    for (size_t i = 0; i < kFloodSize; ++i) {
      application.Acquire(world, {.key = absl::StrCat("flood-", ++last_key_),
                                  .ttl = options_.ttl.max});
    }
  } else {
    return false;
  }
  return true;
}

void RandomUsers::Acquire(const World& world, Application& application,
                          Chance& chance) {
  chance.BeginItem();
  AcquireRequest request = {.ttl = chance.Draw(options_.ttl)};
  if (application.options().shares_early()) request.ttl = options_.ttl.min;
  // Some worlds keep the keys of the workload so busy that few acquires win.
  if (chance.Happens(Rate::Percent(50))) {
    request.key = absl::StrCat("spare-", chance.Below(4));
  } else if (chance.Happens(options_.long_leases)) {
    // No expiry hides it if this lock is left behind.
    request.key = absl::StrCat("long-", ++last_key_);
    request.ttl = absl::Hours(1);
  } else {
    KeyDemand first = workload_->DrawKeyDemand(chance);
    request.key = std::move(first.key);
    request.demand = first.demand;
  }
  if (chance.Happens(Rate::Percent(70))) {
    request.wait = chance.Between(absl::Milliseconds(10), absl::Seconds(5));
  }
  chance.BeginItem();
  if (request.ttl < absl::Hours(1) && chance.Happens(Rate::Percent(25))) {
    KeyDemand other = workload_->DrawKeyDemand(chance);
    if (other.key != request.key) request.also.push_back(std::move(other));
  }
  for (const auto& [token, held] : application.held()) {
    request.holding.push_back(token);
  }
  application.Acquire(world, std::move(request));
}

// It knows the token, as anybody can, and runs as the same user.
void RandomUsers::Intrude(const World& world, Application& application,
                          const HolderBelief& grant, Chance& chance) {
  using enum LocalOperation;
  application.SendRaw(
      world, {.operation = chance.Pick(std::vector{kRelease, kRenew, kCheck}),
              .lock = {.key = grant.keys[0].key, .ttl = absl::Seconds(1)},
              .token = grant.token,
              .release_on_disconnect = chance.Happens(Rate::Percent(50)),
              .is_portable = chance.Happens(Rate::Percent(50))});
}

}  // namespace cachalot::sim
