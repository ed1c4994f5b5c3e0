#include "sim/clients/roaming_clients.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/types/demand.h"
#include "sim/clients/history.h"

// What roaming clients do.

namespace cachalot::sim {
namespace {

constexpr size_t kGrantsPerClientMax = 3;

}  // namespace

RoamingClients::RoamingClients(const RoamingOptions& options,
                               ChoiceSource* choices, Workload* workload,
                               Judge* judge)
    : options_(options),
      workload_(workload),
      judge_(judge),
      latency_(choices, "roaming-latency") {
  for (const Clock& clock : options.clocks) {
    turns_.Add(RealInstant() + options.pause, clients_.size());
    clients_.push_back({.clock = clock,
                        .chance = Chance(choices, "roaming", clients_.size()),
                        .holder = ++last_number_});
  }
}

RealInstant RoamingClients::NextDue() const {
  return std::min(turns_.NextDue(), news_.NextDue());
}

void RoamingClients::RunNext(World& world) {
  if (news_.NextDue() <= turns_.NextDue()) return Hear(world, news_.TakeNext());
  const size_t number = turns_.TakeNext();
  Client& client = clients_[number];
  client.chance.BeginItem();
  // The minimal choice is the longest pause.
  const absl::Duration early =
      std::min(client.chance.Between(absl::ZeroDuration(), 2 * options_.pause),
               2 * options_.pause - absl::Milliseconds(1));
  Act(world, number);
  if (is_stopped_ && client.held.empty()) return;
  turns_.Add(world.now() + 2 * options_.pause - early, number);
}

void RoamingClients::Finish() {
  for (Client& client : clients_) Die(client);
}

// Release 0.9.0 has no portable grants.
bool RoamingClients::Serves(const World& world, HostId host) {
  return world.node(host) != nullptr && !world.IsOld(host);
}

// When no member follows its grants any more, a holder mostly waits until its
// belief is nearly over. By then the session that had custody has often ended.
bool RoamingClients::Lingers(const World& world, size_t number) {
  Client& client = clients_[number];
  if (is_stopped_ || client.held.empty()) return false;
  for (const auto& [host, calls] : calls_) {
    for (const auto& [request, call] : calls) {
      if (call.client == number && call.is_granted) return false;
    }
  }
  const RealInstant until = client.held.front().belief.until;
  return world.now() + absl::Milliseconds(700) < until &&
         !client.chance.Happens(Rate::Percent(2));
}

void RoamingClients::Act(World& world, size_t number) {
  Client& client = clients_[number];
  Chance& chance = client.chance;
  if (Lingers(world, number)) return;
  if (chance.Happens(options_.roams) || !Serves(world, client.member)) {
    const HostId next(1 + chance.Below(world.host_count()));
    if (Serves(world, next)) client.member = next;
  }
  if (!Serves(world, client.member)) return;
  for (size_t place = client.held.size(); place-- > 0;) {
    const HolderBelief belief = client.held[place].belief;
    if (belief.until > world.now() && !is_stopped_) continue;
    GiveUp(world, client, place);
    Release(world, client, belief.keys[0].key, belief.token);
  }
  if (is_stopped_) return client.attempt.reset();
  if (chance.Happens(options_.dies)) return Die(client);
  if (chance.Happens(options_.intrudes)) return Intrude(world, number);
  if (!client.held.empty() && !chance.Happens(Rate::Percent(25))) {
    return Use(world, number, chance.Below(client.held.size()));
  }
  const size_t grants_max = workload_->shares() ? kGrantsPerClientMax : 1;
  if (!client.attempt.has_value() && client.held.size() < grants_max) {
    BeginAttempt(world, client);
    return Retry(world, number);
  }
  // Each retry goes to the end of the queue.
  if (client.attempt.has_value() && chance.Happens(Rate::Percent(40))) {
    Retry(world, number);
  }
}

void RoamingClients::BeginAttempt(const World& world, Client& client) {
  Chance& chance = client.chance;
  // Some worlds keep the keys of the workload so busy that few retries win.
  const KeyDemand first =
      chance.Happens(Rate::Percent(client.holder % 2 == 0 ? 90 : 30))
          ? KeyDemand{absl::StrCat("spare-", chance.Below(8))}
          : workload_->DrawKeyDemand(chance);
  AcquireRequest request = {.key = first.key, .ttl = chance.Draw(options_.ttl)};
  request.demand = first.demand;
  request.releases_itself = true;
  request.portable = {.holder = client.holder, .attempt = ++last_number_};
  if (chance.Happens(Rate::Percent(70))) {
    request.wait = chance.Between(absl::Milliseconds(10), absl::Seconds(5));
  }
  if (chance.Happens(Rate::Percent(25))) {
    KeyDemand other = workload_->DrawKeyDemand(chance);
    if (other.key != request.key) request.also.push_back(std::move(other));
  }
  for (const Held& held : client.held) {
    request.holding.push_back(held.belief.token);
  }
  std::sort(request.holding.begin(), request.holding.end());
  workload_->NoteOutsideAcquire(world.now(), request);
  client.attempt = {std::move(request), world.now()};
}

void RoamingClients::Retry(World& world, size_t number) {
  Client& client = clients_[number];
  // What it keeps meanwhile must be in the custody of the same member.
  for (const Held& held : client.held) {
    if (held.custodian == client.member) continue;
    Resume(world, number, held.belief, client.holder);
  }
  Ask(world, number, client.attempt->request);
  // A grant that comes later is released.
  if (client.chance.Happens(Rate::Percent(5))) client.attempt.reset();
}

void RoamingClients::Use(World& world, size_t number, size_t place) {
  Client& client = clients_[number];
  Chance& chance = client.chance;
  const HolderBelief belief = client.held[place].belief;
  const std::string& key = belief.keys[0].key;
  if (chance.Happens(options_.releases)) {
    GiveUp(world, client, place);
    return Release(world, client, key, belief.token);
  }
  const HostId custodian = client.held[place].custodian;
  if (Serves(world, custodian) && chance.Happens(Rate::Percent(30))) {
    // It races with the move or the renewal below.
    world.Submit(custodian,
                 SetValueRequest{chance.Pick(belief.keys).key, belief.token,
                                 absl::StrCat("r", ++last_number_),
                                 chance.Happens(Rate::Percent(50))});
  }
  if (custodian != client.member || chance.Happens(Rate::Percent(20))) {
    return Resume(world, number, belief, client.holder);
  }
  world.Submit(custodian,
               RenewRequest{key, belief.token, chance.Draw(options_.ttl)});
}

void RoamingClients::Resume(World& world, size_t number,
                            const HolderBelief& grant, uint64_t holder) {
  AcquireRequest request = {.key = grant.keys[0].key,
                            .ttl = clients_[number].chance.Draw(options_.ttl)};
  request.releases_itself = true;
  request.portable = {.holder = holder, .resumes = grant.token};
  Ask(world, number, request);
}

// Tries to move or release a grant that it knows only the token of.
void RoamingClients::Intrude(World& world, size_t number) {
  Client& client = clients_[number];
  const Client& victim = client.chance.Pick(clients_);
  if (victim.held.empty()) return;
  const HolderBelief& grant = victim.held.front().belief;
  const uint64_t wrong = ++last_number_;
  if (client.chance.Happens(Rate::Percent(50))) {
    return Resume(world, number, grant, wrong);
  }
  ReleaseRequest release = {.key = grant.keys[0].key, .token = grant.token};
  if (!client.chance.Happens(Rate::Percent(30))) release.holder = wrong;
  world.Submit(client.member, std::move(release));
}

// Nobody learns of it, so its grants must last as long as it would have
// believed.
void RoamingClients::Die(Client& client) {
  for (const Held& held : client.held) RecordEnd(held.belief);
  client.held.clear();
  client.given_up.clear();
  client.attempt.reset();
  client.holder = ++last_number_;
}

void RoamingClients::Ask(World& world, size_t number,
                         const AcquireRequest& request) {
  const HostId member = clients_[number].member;
  calls_[member][world.Submit(member, request)] = {
      .client = number, .key = request.key, .portable = request.portable};
}

void RoamingClients::Release(World& world, Client& client,
                             const std::string& key, FencingToken token) {
  client.given_up.insert(token);
  if (!Serves(world, client.member)) return;
  ReleaseRequest release = {.key = key, .token = token};
  release.holder = client.holder;
  world.Submit(client.member, std::move(release));
}

void RoamingClients::GiveUp(const World& world, Client& client, size_t place) {
  HolderBelief belief = std::move(client.held[place].belief);
  client.held.erase(client.held.begin() + static_cast<ptrdiff_t>(place));
  client.given_up.insert(belief.token);
  belief.until = std::min(belief.until, world.now());
  judge_->NoteHolderBelief(world, client.member, belief);
  RecordEnd(belief);
}

void RoamingClients::RecordEnd(const HolderBelief& belief) {
  workload_->RecordOutside(belief.cluster, {.client = belief.who,
                                            .kind = OperationKind::kLost,
                                            .key = belief.keys[0].key,
                                            .called = belief.until,
                                            .token = belief.token});
}

}  // namespace cachalot::sim
