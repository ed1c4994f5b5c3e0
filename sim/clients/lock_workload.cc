#include "sim/clients/lock_workload.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/client/client.h"
#include "engine/node/node.h"

namespace cachalot::sim {
namespace {

constexpr int64_t SlotNanoseconds() { return 10'000'000; }

constexpr absl::Duration SlotLength() {
  return absl::Nanoseconds(SlotNanoseconds());
}

uint64_t SlotNumber(RealInstant now) {
  return static_cast<uint64_t>(now.nanoseconds() / SlotNanoseconds());
}

// The rate per slot of something that happens once per `mean`.
Rate OncePer(absl::Duration mean) {
  const int64_t ppm = 1000000 * SlotNanoseconds() /
                      absl::ToInt64Nanoseconds(std::max(mean, SlotLength()));
  return {static_cast<uint32_t>(ppm)};
}

// The token that belongs to the operation after this answer.
FencingToken TokenOf(const Operation& operation, const std::string& key,
                     const Answer& answer) {
  switch (operation.kind) {
    case OperationKind::kTry:
    case OperationKind::kLock:
    case OperationKind::kRevoke:
      return answer.token;
    case OperationKind::kList: {
      const bool is_held = !answer.locks.empty() && answer.locks[0].key == key;
      return is_held ? answer.locks[0].token : FencingToken();
    }
    case OperationKind::kRenew:
    case OperationKind::kRelease:
    case OperationKind::kWithdraw:
    case OperationKind::kLost:
      break;
  }
  return operation.token;
}

}  // namespace

// --- Processes ---------------------------------------------------------------

void LockWorkload::Started(const World& world, HostId host) {
  resources_.Started(host);
  const uint64_t process = resources_.process(host);
  seen_[host] = Seen();
  for (uint64_t i = 0; i < options_.clients_per_host; ++i) {
    const uint64_t stream = (host.value() * 1000 + process) * 100 + i;
    const ClientKey key(host, i);
    clients_.insert_or_assign(
        key,
        Client{.name = absl::StrCat(HostName(host), ".", process, "/", i),
               .stream = stream,
               .chance = Chance(choices_, "client", host.value() * 100 + i)});
  }
  PlanSlot(host, world.now());
}

void LockWorkload::Stepped(const World& world, HostId host, const Event&,
                           const Actions&) {
  const Node& node = *world.node(host);
  Seen& seen = seen_[host];
  if (seen.cluster != node.identity().cluster) {
    const ClusterId before =
        std::exchange(seen.cluster, node.identity().cluster);
    NoteCluster(host, before, seen.cluster);
    // An outside client may be the first to use this cluster.
    if (!outside_.empty()) LockName("", seen.cluster);
  }
  const FastInstant end = node.client().session_belief_end();
  if (seen.session_belief_end == end) return;
  seen.session_belief_end = end;
  ForEachClient(host, [&](const ClientKey&, Client& client) {
    for (Held& held : client.held) NoteBelief(world, host, held);
  });
}

// The cluster must not expire a dead client's lock before its belief would have
// ended.
void LockWorkload::Stopping(const World&, HostId host) {
  ForEachClient(host, [this](const ClientKey&, Client& client) {
    for (const Held& held : client.held) {
      RecordLoss(client, held, held.believes_until, RealInstant::Never(),
                 LossReason::kNone);
    }
  });
  for (uint64_t i = 0; i < options_.clients_per_host; ++i) {
    const auto found = clients_.find({host, i});
    if (found == clients_.end()) continue;
    open_.erase(found->second.request);
    clients_.erase(found);
  }
}

std::vector<FencingToken> LockWorkload::Client::Tokens() const {
  std::vector<FencingToken> tokens;
  for (const Held& lock : held) tokens.push_back(lock.token);
  std::sort(tokens.begin(), tokens.end());
  return tokens;
}

template <typename Visitor>
void LockWorkload::ForEachClient(HostId host, Visitor visit) {
  const auto begin = clients_.lower_bound({host, 0});
  const auto end = clients_.lower_bound({host.Next(), 0});
  for (auto it = begin; it != end; ++it) visit(it->first, it->second);
}

// --- What clients do ---------------------------------------------------------

RealInstant LockWorkload::NextDue() const {
  return std::min(agenda_.NextDue(), resources_.NextDue());
}

void LockWorkload::RunNext(World& world) {
  if (resources_.NextDue() < agenda_.NextDue()) {
    RunResource(world);
  } else {
    std::visit([&](const auto& due) { Handle(world, due); },
               agenda_.TakeNext());
  }
}

// All clients of a machine share its slots.
void LockWorkload::Handle(World& world, const Slot& slot) {
  if (IsGone(slot.host, slot.process)) return;
  PlanSlot(slot.host, world.now());
  if (world.IsPaused(slot.host)) return;
  const uint64_t number = SlotNumber(world.now());
  ForEachClient(slot.host, [&](const ClientKey& key, Client& client) {
    client.chance.BeginItem(number);
    if (!Decides(client)) return;
    const absl::Duration after = client.chance.Between(
        absl::ZeroDuration(), SlotLength() - absl::Nanoseconds(1));
    agenda_.Add(world.now() + after, Due{key, slot.process, RequestId()});
  });
}

void LockWorkload::Handle(World& world, const Write& write) {
  const auto [host, process] = write.process;
  if (!IsGone(host, process) && !world.IsPaused(host))
    world.Submit(host, write.request);
}

// Whether the client acts in this slot, if it can.
bool LockWorkload::Decides(Client& client) {
  switch (client.state) {
    case State::kIdle:
      return !is_stopped_ && client.chance.Happens(OncePer(options_.think));
    case State::kHolding:
      return is_stopped_ || client.chance.Happens(OncePer(options_.hold));
    case State::kAsking:
    case State::kAbandoning:
    case State::kReleasing:
      return false;  // until it is told something
  }
  return false;
}

void LockWorkload::PlanSlot(HostId host, RealInstant now) {
  const int64_t next = (now.nanoseconds() / SlotNanoseconds() + 1);
  agenda_.Add(RealInstant::FromNanoseconds(next * SlotNanoseconds()),
              Slot{host, resources_.process(host)});
}

bool LockWorkload::IsGone(HostId host, uint64_t process) const {
  return resources_.process(host) != process ||
         !clients_.contains(ClientKey(host, 0));
}

void LockWorkload::Handle(World& world, const Due& due) {
  const auto [host, number] = due.client;
  if (IsGone(host, due.process)) return;
  Client& client = clients_.at(due.client);
  if (due.withdrawn != RequestId()) {
    if (world.IsPaused(host)) {
      agenda_.Add(world.now() + SlotLength(), due);
    } else if (client.state == State::kAsking &&
               client.request == due.withdrawn) {
      Withdraw(world, due.client, client);
    }
    return;
  }
  if (world.IsPaused(host)) return;
  if (client.watching == RequestId() && UsesExtra(client)) {
    Watch(world, host, client);
  }
  if (client.state == State::kIdle) {
    BeginOperation(world, due.client, client);
  } else if (client.state == State::kHolding) {
    RenewOrRelease(world, due.client, client);
  }
}

void LockWorkload::BeginOperation(World& world, const ClientKey& key,
                                  Client& client) {
  if (is_stopped_) return;
  if (client.chance.Happens(options_.lists)) {
    LookUp(world, key, client);
  } else {
    Acquire(world, key, client);
  }
}

void LockWorkload::LookUp(World& world, const ClientKey& key, Client& client) {
  client.key = DrawKey(client);
  if (UsesRarity(client)) {
    world.Submit(key.first, ListWaitersRequest{.key = client.key});
    world.Submit(key.first, ListMembersRequest());
    world.Submit(key.first, GetRequest{.key = client.key, .with_events = true});
  }
  if (client.chance.Happens(options_.revokes)) {
    Ask(world, key, client, {.kind = OperationKind::kRevoke},
        RevokeRequest{.key = client.key,
                      .reason = absl::StrCat("wanted by ", client.name)});
    return;
  }
  ListLocksRequest request;
  request.prefix = client.key;
  request.limit = 1;
  Ask(world, key, client, {.kind = OperationKind::kList}, std::move(request));
}

void LockWorkload::Acquire(World& world, const ClientKey& key, Client& client) {
  AcquireRequest request;
  client.key = DrawKey(client);
  request.key = client.key;
  request.ttl = client.chance.Draw(options_.ttl);
  if (client.chance.Happens(options_.waits)) {
    request.wait = client.chance.Draw(options_.wait);
  }
  const absl::Duration wait = request.wait;
  request.demand = DrawDemand(client.chance, client.key);
  request.holding = client.Tokens();
  DrawExtras(client, request);
  client.also = request.also;
  Operation asked = {.kind = wait > absl::ZeroDuration() ? OperationKind::kLock
                                                         : OperationKind::kTry,
                     .demand = request.demand,
                     .holding = request.holding};
  Ask(world, key, client, std::move(asked), std::move(request));
  RecordOtherKeys(client, seen_[key.first].cluster);
  if (client.chance.Happens(options_.withdraws)) {
    const RealInstant at =
        world.now() + client.chance.Between(absl::ZeroDuration(), wait);
    agenda_.Add(at, Due{key, resources_.process(key.first), client.request});
  }
}

std::string LockWorkload::DrawKey(Client& client) const {
  return absl::StrCat("key-", client.chance.Below(options_.keys));
}

bool LockWorkload::UsesExtra(Client& client) const {
  return !is_stopped_ && options_.extras != Rate::Never() &&
         client.chance.Happens(options_.extras);
}

bool LockWorkload::UsesRarity(Client& client) const {
  return options_.rarities != Rate::Never() &&
         client.chance.Happens(options_.rarities);
}

void LockWorkload::DrawExtras(Client& client, AcquireRequest& request) {
  request.is_cached =
      request.demand.IsPlain() && request.holding.empty() && UsesExtra(client);
  if (request.is_cached) return;
  if (UsesExtra(client)) {
    request.owner = client.name;  // so it may take the lock again at once
    request.delay =
        client.chance.Between(absl::ZeroDuration(), absl::Seconds(1));
  }
  for (int i = 0; i < 2 && UsesExtra(client); ++i) {
    const std::string key = DrawKey(client);
    const bool is_named = key == request.key ||
                          (!request.also.empty() && key == request.also[0].key);
    if (!is_named)
      request.also.push_back({key, DrawDemand(client.chance, key)});
  }
}

// The judge checks the answers (sim/checkers/lock_stories.h).
void LockWorkload::Watch(World& world, HostId host, Client& client) {
  WatchRequest& watch = client.watch;
  if (watch.key.empty() || client.chance.Happens(Rate::Percent(20))) {
    const std::string key = DrawKey(client);
    watch.is_prefix = client.chance.Happens(Rate::Percent(50));
    watch.key = watch.is_prefix ? "key-" : key;
    client.watching = world.Submit(host, GetRequest{.key = key});
    return;
  }
  watch.wait = client.chance.Draw(options_.wait);
  client.watching = world.Submit(host, watch);
  if (UsesRarity(client)) world.Withdraw(host, client.watching);
}

// A history has one key for each operation. To the other locks of a request its
// client is one who asked and was never answered.
void LockWorkload::RecordOtherKeys(const Client& client, ClusterId cluster) {
  for (const KeyDemand& other : client.also) {
    Operation asked = history_[client.operation];
    asked.key = LockName(other.key, cluster);
    asked.demand = other.demand;
    history_.push_back(std::move(asked));
  }
}

Demand LockWorkload::DrawDemand(Chance& chance, const std::string& key) const {
  if (options_.shares == Rate::Never()) return {};
  const bool has_permits = key == absl::StrCat("key-", options_.keys - 1);
  if (has_permits) {
    constexpr uint16_t kPermits = 3;
    // As during a deployment that changes the number.
    const bool has_more =
        options_.mixes_permits && chance.Happens(Rate::Percent(10));
    return {.permits = has_more ? uint16_t{kPermits + 1} : kPermits,
            .takes = static_cast<uint16_t>(
                chance.Between(uint64_t{1}, uint64_t{kPermits}))};
  }
  if (!chance.Happens(options_.shares)) return {};
  return {.mode = static_cast<LockMode>(chance.Below(kLockModes))};
}

// The next operation of a client that holds a lock.
void LockWorkload::RenewOrRelease(World& world, const ClientKey& key,
                                  Client& client) {
  if (!is_stopped_ && options_.shares != Rate::Never()) {
    if (client.held.size() < 3 &&
        client.chance.Happens(options_.asks_for_more)) {
      return Acquire(world, key, client);
    }
    std::swap(client.held.back(),
              client.held[client.chance.Below(client.held.size())]);
  }
  const Held& held = client.held.back();
  if (UsesExtra(client)) {
    // Not waited for: it races with what the client does next.
    const bool erases = client.chance.Happens(Rate::Percent(10));
    world.Submit(
        key.first,
        SetValueRequest{held.key, held.token,
                        erases ? "" : absl::StrCat("v", history_.size()),
                        client.chance.Happens(Rate::Percent(70))});
    RealInstant at = world.now();
    for (uint64_t i = 0; i < options_.more_writes; ++i) {
      at = at + client.chance.Between(absl::ZeroDuration(), SlotLength());
      agenda_.Add(at, Write{{key.first, resources_.process(key.first)},
                            {held.key, held.token,
                             absl::StrCat("v", history_.size(), ".", i)}});
    }
  }
  Operation operation = {
      .kind = OperationKind::kRenew, .key = held.lock, .token = held.token};
  if (!is_stopped_ && client.chance.Happens(options_.renews)) {
    Ask(world, key, client, std::move(operation),
        RenewRequest{held.key, held.token, client.chance.Draw(options_.ttl)});
    return;
  }
  if (!is_stopped_ && client.chance.Happens(options_.abandons)) {
    client.state = State::kAbandoning;
    return;
  }
  operation.kind = OperationKind::kRelease;
  ReleaseRequest release = {held.key, held.token};
  if (UsesExtra(client)) {
    release.heir = HostName(HostId(1 + client.chance.Below(seen_.size())));
    if (UsesRarity(client)) release.heir += ".1/0";  // a client's name
  }
  Ask(world, key, client, std::move(operation), std::move(release));
  client.state = State::kReleasing;
}

void LockWorkload::Withdraw(World& world, const ClientKey& key,
                            const Client& client) {
  world.Withdraw(key.first, client.request);
  history_.push_back(Operation{.client = client.name,
                               .kind = OperationKind::kWithdraw,
                               .key = history_[client.operation].key,
                               .called = world.now(),
                               .returned = world.now(),
                               .outcome = Outcome::kOk});
}

void LockWorkload::Ask(World& world, const ClientKey& key, Client& client,
                       Operation operation, Request request) {
  client.state = State::kAsking;
  client.request = world.Submit(key.first, std::move(request));
  open_[client.request] = key;
  operation.client = client.name;
  operation.called = world.now();
  if (operation.key.empty()) {
    operation.key = LockName(client.key, seen_[key.first].cluster);
  }
  client.operation = history_.size();  // LockName() may have added some
  history_.push_back(std::move(operation));
}

// --- Clients outside the nodes -----------------------------------------------

KeyDemand LockWorkload::DrawKeyDemand(Chance& chance) const {
  const std::string key = absl::StrCat("key-", chance.Below(options_.keys));
  return {key, DrawDemand(chance, key)};
}

void LockWorkload::NoteOutsideAcquire(RealInstant now,
                                      const AcquireRequest& request) {
  std::vector<KeyDemand> keys = request.also;
  keys.push_back({request.key, request.demand});
  for (const KeyDemand& wanted : keys) {
    const auto is_alike = [&](const Operation& other) {
      return other.key == wanted.key && other.demand == wanted.demand &&
             other.holding.empty() == request.holding.empty();
    };
    if (std::any_of(outside_.begin(), outside_.end(), is_alike)) continue;
    outside_.push_back({.client = "outside",
                        .kind = OperationKind::kLock,
                        .key = wanted.key,
                        .called = now,
                        .demand = wanted.demand,
                        .holding = request.holding});
    for (const ClusterId cluster : clusters_) {
      RecordOutside(cluster, outside_.back());
    }
  }
}

void LockWorkload::RecordOutside(ClusterId cluster, Operation operation) {
  operation.key = LockName(operation.key, cluster);
  history_.push_back(std::move(operation));
}

// --- What they are told ------------------------------------------------------

void LockWorkload::Learn(const World& world, const Notice& notice) {
  const HostId host = notice.host;
  if (const auto* answer = std::get_if<AnswerRequest>(&notice.what)) {
    HearAnswer(world, *answer);
    ForEachClient(host, [answer](const ClientKey&, Client& client) {
      if (client.watching != answer->request) return;
      client.watching = RequestId();
      if (answer->answer.outcome != Outcome::kOk) return;
      client.watch.from = answer->answer.news.next;
    });
  }
  if (const auto* change = std::get_if<NotifyHolder>(&notice.what)) {
    if (change->belief == Belief::kLost || change->reason != LossReason::kNone)
      HearLoss(world, host, *change);
  }
}

void LockWorkload::HearAnswer(const World& world, const AnswerRequest& answer) {
  const auto found = open_.find(answer.request);
  if (found == open_.end()) return;
  const ClientKey key = found->second;
  open_.erase(found);
  Client& client = clients_.at(key);
  Operation& operation = history_[client.operation];
  operation.returned = world.now();
  operation.outcome = answer.answer.outcome;
  operation.token = TokenOf(operation, client.key, answer.answer);
  // Nobody holds the lock that is in the way, or that is another one.
  const std::optional<LockInfo>& holder = answer.answer.holder;
  const bool has_extras = options_.extras != Rate::Never() || !outside_.empty();
  if (operation.outcome == Outcome::kHeld && has_extras &&
      (!holder.has_value() || holder->key != client.key)) {
    operation.outcome = Outcome::kRefused;
  }
  // A revoked lock cannot be renewed, but stays with its holder. The notice of
  // the revocation may follow in the same step.
  if (operation.kind == OperationKind::kRenew &&
      operation.outcome == Outcome::kNotHeld) {
    const auto known = world.node(key.first)->client().Find(operation.token);
    const bool is_suspect =
        known.has_value() && known->belief == Belief::kSuspect;
    for (const Held& held : client.held) {
      if (held.token == operation.token && (held.is_revoked || is_suspect))
        operation.outcome = Outcome::kRefused;
    }
  }
  if (operation.Grants() || operation.kind == OperationKind::kRenew) {
    Hold(world, key, client);
  }
  client.state = client.held.empty() ? State::kIdle : State::kHolding;
}

// After a grant, or after any answer to a renewal.
void LockWorkload::Hold(const World& world, const ClientKey& key,
                        Client& client) {
  const Operation& operation = history_[client.operation];
  if (operation.Grants()) {
    const bool has_used = std::any_of(
        client.held.begin(), client.held.end(), [&](const Held& other) {
          return other.is_used && other.lock == operation.key;
        });
    client.held.push_back({.request = client.request,
                           .key = client.key,
                           .lock = operation.key,
                           .token = operation.token,
                           .is_used = operation.demand.IsPlain() && !has_used,
                           .believes_until = world.read_at()});
  }
  // It may have been lost while it was renewed.
  const auto held = std::find_if(
      client.held.begin(), client.held.end(),
      [&](const Held& lock) { return lock.token == operation.token; });
  if (held == client.held.end()) return;
  NoteBelief(world, key.first, *held);
  // A refused renewal does not change the lease.
  if (operation.outcome == Outcome::kOk && held->is_used) {
    resources_.Use(world.now(), Holder{.host = key.first,
                                       .process = resources_.process(key.first),
                                       .stream = client.stream,
                                       .client = client.name,
                                       .lock = held->lock,
                                       .token = held->token});
  }
}

void LockWorkload::HearLoss(const World& world, HostId host,
                            const NotifyHolder& notice) {
  ForEachClient(host, [&](const ClientKey&, Client& client) {
    const auto held = std::find_if(
        client.held.begin(), client.held.end(),
        [&](const Held& lock) { return lock.request == notice.request; });
    if (held == client.held.end()) return;
    if (notice.belief != Belief::kLost) {
      held->is_revoked = true;
      return;
    }
    if (notice.reason == LossReason::kReleased) {
      // The history has the release already. The Custodian takes it also after
      // an expiry that the node has yet to report.
      if (held->believes_until < world.now())
        RecordLoss(client, *held, held->believes_until, world.now(),
                   LossReason::kExpired);
    } else {
      // A revoked lock is still granted to its holder until the holder gives it
      // back, which it does when it hears of the revocation.
      RecordLoss(client, *held, std::min(held->believes_until, world.now()),
                 world.now(),
                 notice.text.empty() ? notice.reason : LossReason::kReleased);
    }
    client.held.erase(held);
    if (client.held.empty() && (client.state == State::kHolding ||
                                client.state == State::kAbandoning)) {
      client.state = State::kIdle;
    }
  });
}

void LockWorkload::RecordLoss(const Client& client, const Held& held,
                              RealInstant called, RealInstant returned,
                              LossReason reason) {
  history_.push_back(Operation{.client = client.name,
                               .kind = OperationKind::kLost,
                               .key = held.lock,
                               .called = called,
                               .returned = returned,
                               .loss = reason,
                               .token = held.token});
}

// --- What they know ----------------------------------------------------------

// Computes the end of the belief from the current clock rate. If the rate
// changes later, the cluster must still have kept the lease that long, because
// any clock within the bound might have been the holder's. A belief that has
// ended when the answer is told is ignored: it was valid when the node read its
// clocks, and nobody saw when it ended.
void LockWorkload::NoteBelief(const World& world, HostId host, Held& held) {
  const auto believed = world.node(host)->client().Find(held.token);
  if (!believed.has_value()) return;
  const RealInstant until =
      world.clock(host).fast.When(believed->belief_end.nanoseconds());
  if (until > world.now()) held.believes_until = until;
}

// The node has moved to another cluster. An open acquire may have been granted
// in the old one, and it is asked for again in the new one.
void LockWorkload::NoteCluster(HostId host, ClusterId before,
                               ClusterId cluster) {
  ForEachClient(host, [&](const ClientKey&, Client& client) {
    if (client.state != State::kAsking) return;
    const Operation open = history_[client.operation];
    if (open.kind == OperationKind::kRenew) return;
    // Until it joins another, only the old cluster can have answered.
    if (!cluster.IsNone())
      history_[client.operation].key = LockName(client.key, cluster);
    if (open.IsAcquire()) RecordOtherKeys(client, cluster);
    if (before.IsNone() || !open.IsAcquire()) return;
    history_.push_back(open);
  });
}

std::string LockWorkload::LockName(const std::string& key, ClusterId cluster) {
  if (cluster.IsNone()) return key;
  auto found = std::find(clusters_.begin(), clusters_.end(), cluster);
  if (found == clusters_.end()) {
    clusters_.push_back(cluster);
    for (const Operation& asked : outside_) RecordOutside(cluster, asked);
    found = std::prev(clusters_.end());
  }
  if (found == clusters_.begin()) return key;
  return absl::StrCat(key, "@", found - clusters_.begin() + 1);
}

void LockWorkload::RunResource(World& world) {
  const std::optional<Holder> refused = resources_.RunNext(world);
  Complaint complaint = resources_.damage();
  if (!complaint.has_value() && refused.has_value() &&
      options_.rules.leases_hold && Believes(world, *refused)) {
    complaint =
        absl::StrCat("a holder was refused: what ", refused->lock,
                     " protects turned away ", refused->client, " under ",
                     refused->token.ToString(), ", who believes in its lock");
  }
  if (complaint.has_value()) judge_.Complain(world, HostId(1), *complaint);
}

bool LockWorkload::Believes(const World& world, const Holder& holder) const {
  for (auto it = clients_.lower_bound({holder.host, 0});
       it != clients_.end() && it->first.first == holder.host; ++it) {
    const Client& client = it->second;
    if (client.name != holder.client) continue;
    for (const Held& held : client.held) {
      if (held.token != holder.token) continue;
      return client.state != State::kReleasing &&
             world.now() < held.believes_until;
    }
  }
  return false;
}

Complaint LockWorkload::Check() const {
  Complaint complaint = resources_.CheckTotals();
  if (complaint.has_value()) return complaint;
  return CheckHistory(history_, options_.rules);
}

}  // namespace cachalot::sim
