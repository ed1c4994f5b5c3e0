#include "tests/engine/locks/command_generator.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/types/limits.h"
#include "engine/types/shared_lease.h"

namespace cachalot {
namespace {

constexpr uint64_t kNodes = 4;
constexpr uint64_t kKeys = 4;

}  // namespace

std::vector<LockCommand> CommandGenerator::NextEntry() {
  std::vector<LockCommand> commands(random_.Below(6));
  std::generate(commands.begin(), commands.end(), [this] { return Next(); });
  return commands;
}

void CommandGenerator::Learn(absl::Span<const Reply> replies) {
  for (const Reply& reply : replies) {
    if (reply.kind == Reply::Kind::kSessionGone) ForgetSession(reply.session);
    if (reply.kind != Reply::Kind::kAnswered) continue;
    if (reply.token.IsNone()) continue;
    const auto asked = std::find_if(
        history_.rbegin(), history_.rend(), [&](const LockCommand& command) {
          const auto* acquire = std::get_if<Acquire>(&command);
          return acquire != nullptr && acquire->session == reply.session &&
                 acquire->sequence == reply.sequence;
        });
    if (asked == history_.rend()) continue;
    const auto& acquire = std::get<Acquire>(*asked);
    grants_.push_back(
        {reply.session, reply.token, acquire.key, acquire.portable});
  }
}

void CommandGenerator::ForgetSession(const SessionId& session) {
  if (random_.Chance(1, 8)) return;  // the reply was lost
  std::erase_if(clients_, [&session](const Client& client) {
    return client.session == session;
  });
}

LockCommand CommandGenerator::Next() {
  // A retry, a duplicate on the way, or one that was late by any time.
  if (!history_.empty() && random_.Chance(1, 5)) {
    const uint64_t back = random_.Chance(1, 4)
                              ? history_.size()
                              : std::min<uint64_t>(8, history_.size());
    return history_[history_.size() - 1 - random_.Below(back)];
  }
  history_.push_back(Fresh());
  return history_.back();
}

LockCommand CommandGenerator::Fresh() {
  if (clients_.empty()) return MakeOpen();
  if (shares_leases_ && random_.Chance(1, 2))
    return random_.Chance(1, 2) ? MakeSharedAcquire() : MakeSharedRenewal();
  // Seldom: nothing has an effect after it.
  if (random_.Chance(1, 1000)) {
    return EndCluster{.successor = {.high = 1, .low = 1},
                      .number = random_.Below(8)};
  }
  if (random_.Chance(1, 200)) {
    return RestoreValues{.source = random_.Below(3),
                         .first = static_cast<uint32_t>(random_.Below(3)),
                         .total = 2,
                         .values = {{"restored", "value"}},
                         .needs_quarantine = random_.Chance(1, 3)};
  }
  switch (random_.Below(35)) {
    case 0:
    case 1:
      return MakeOpen();
    case 2:
    case 3:
    case 4:
      return MakeKeepAlive();
    case 5:
      return CloseSession{.session = AnyClient().session};
    case 6:
    case 7:
    case 8:
      return MakeExpire();
    case 9:
      return BeginTerm{
          .grace = random_.Between(absl::ZeroDuration(), absl::Seconds(4)),
          .token_base = FencingToken(random_.Below(uint64_t{1} << 40)),
          .frees_per_entry = static_cast<uint32_t>(1 + random_.Below(4)),
          .lock_bytes_max = random_.Chance(1, 4)
                                ? static_cast<uint32_t>(1 + random_.Below(600))
                                : limits::kLockBytesMax};
    case 10:
    case 11:
      return MakeRenew();
    case 12:
    case 13:
    case 14:
    case 15:
      return MakeRelease();
    case 16:
    case 17:
      return MakeWithdraw();
    case 18:
    case 19:
      return MakeRevoke();
    case 20:
      return WelcomeCluster{
          .number = random_.Below(8),
          .token_floor = FencingToken(random_.Below(uint64_t{1} << 41))};
    case 21:
    case 22:
      return MakeSetValue();
    case 23:
    case 24:
      return MakeMove();
    case 25:
      return MakeWithdraw();
    default:
      return MakeAcquire();
  }
}

LockCommand CommandGenerator::MakeOpen() {
  Client client;
  client.session.node = NodeId{0, 1 + random_.Below(kNodes)};
  // Mostly the node's next number; a lower one may be open, or over.
  uint64_t& last = last_session_[client.session.node];
  client.session.number =
      random_.Chance(1, 4) ? random_.Below(last + 2) : last + 1;
  last = std::max(last, client.session.number);
  clients_.push_back(client);
  if (clients_.size() > 8) clients_.erase(clients_.begin());
  return OpenSession{
      .session = client.session,
      .ttl = AnyTtl(),
      .name = absl::StrCat("node", client.session.node.low),
      .token_floor = FencingToken(
          random_.Chance(1, 8) ? random_.Below(uint64_t{1} << 41) : 0)};
}

LockCommand CommandGenerator::MakeKeepAlive() {
  Client& client = AnyClient();
  return KeepAlive{.session = client.session,
                   .renewal = ++client.last_renewal,
                   .first_outstanding = FirstOutstanding(client)};
}

LockCommand CommandGenerator::MakeAcquire() {
  Client& client = AnyClient();
  Acquire acquire{.session = client.session,
                  .sequence = NumberFor(client),
                  .first_outstanding = FirstOutstanding(client),
                  .key = AnyKey(),
                  .ttl = AnyTtl(),
                  .waits = random_.Chance(2, 3),
                  .owner = absl::StrCat("owner", random_.Below(3))};
  acquire.demand = AnyDemandOf(acquire.key);
  acquire.holding = AnyHoldingOf(client);
  acquire.is_fair = random_.Chance(2, 3);
  acquire.keeps_place = random_.Chance(1, 2);
  acquire.is_resizable = random_.Chance(1, 2);
  if (acquire.is_fair && random_.Chance(1, 2))
    acquire.client = SharedBytes("ann@db1 pid 7");
  const bool is_plain = acquire.demand.IsPlain() && acquire.holding.empty();
  acquire.is_cached = random_.Chance(1, is_plain ? 4 : 100);
  if (acquire.is_cached && !random_.Chance(1, 20)) return acquire;
  if (random_.Chance(1, 4)) {
    acquire.portable = {
        .holder = random_.Chance(1, 30) ? 0 : 1 + random_.Below(2),
        .attempt = random_.Below(3)};
  }
  while (random_.Chance(1, 4)) {
    const std::string key = AnyKey();
    acquire.also.push_back({key, AnyDemandOf(key)});
  }
  if (random_.Chance(1, 5)) {
    acquire.delay_ms = static_cast<uint16_t>(
        random_.Chance(1, 30) ? 60001 : random_.Below(3000));
  }
  return acquire;
}

LockCommand CommandGenerator::MakeMove() {
  auto acquire = std::get<Acquire>(MakeAcquire());
  if (random_.Chance(1, 2)) {
    Granted grant = AnyGrant();
    for (int i = 0; i < 3 && !grant.portable.is_set(); ++i) grant = AnyGrant();
    acquire.key = grant.key;
    acquire.portable = {
        .holder = random_.Chance(1, 8) ? 3 : grant.portable.holder,
        .resumes = grant.token};
    if (random_.Chance(1, 4)) {
      acquire.portable.former_holder =
          std::exchange(acquire.portable.holder, 1 + random_.Below(3));
    }
    return acquire;
  }
  for (auto asked = history_.rbegin(); asked != history_.rend(); ++asked) {
    const auto* earlier = std::get_if<Acquire>(&*asked);
    if (earlier == nullptr || earlier->portable.attempt == 0) continue;
    if (random_.Chance(1, 2)) {
      Acquire copy = *earlier;
      copy.session = acquire.session;
      copy.sequence = acquire.sequence;
      copy.first_outstanding = acquire.first_outstanding;
      return copy;
    }
    acquire.key = earlier->key;
    acquire.portable = earlier->portable;
    break;
  }
  return acquire;
}

LockCommand CommandGenerator::MakeSetValue() {
  const Granted grant = AnyGrant();
  Client& client = AnyClientFor(grant);
  const size_t bytes =
      random_.Chance(1, 40) ? limits::kValueBytesMax + 1 : random_.Below(8);
  return SetValue{.session = client.session,
                  .sequence = NumberFor(client),
                  .first_outstanding = FirstOutstanding(client),
                  .key = random_.Chance(1, 6) ? AnyKey() : grant.key,
                  .token = grant.token,
                  .value = SharedBytes(std::string(bytes, 'v')),
                  .stays = random_.Chance(1, 2),
                  .number = random_.Chance(1, 2) ? random_.Below(6) : 0,
                  .is_per_holder = random_.Chance(1, 2),
                  .keeps_staying = random_.Chance(1, 2)};
}

std::vector<FencingToken> CommandGenerator::AnyHoldingOf(const Client& client) {
  std::vector<FencingToken> holding;
  if (!random_.Chance(1, 6)) return holding;
  const size_t most = 1 + random_.Below(3);
  for (auto grant = grants_.rbegin();
       grant != grants_.rend() && holding.size() < most; ++grant) {
    const bool is_its = grant->session == client.session;
    if (is_its != random_.Chance(1, 60)) holding.push_back(grant->token);
  }
  if (!random_.Chance(1, 60)) std::sort(holding.begin(), holding.end());
  return holding;
}

// Some keys have permits, the others modes; mostly.
Demand CommandGenerator::AnyDemandOf(const std::string& key) {
  const bool has_permits =
      (!key.empty() && key.back() >= '3') != random_.Chance(1, 20);
  if (has_permits) {
    return {.permits = static_cast<uint16_t>(random_.Chance(1, 20) ? 2 : 3),
            .takes = static_cast<uint16_t>(
                random_.Chance(1, 60) ? 4 : 1 + random_.Below(3) / 2)};
  }
  if (random_.Chance(1, 2)) return {};
  if (random_.Chance(1, 2)) return {.mode = LockMode::kShared};
  return {.mode = static_cast<LockMode>(
              random_.Below(random_.Chance(1, 60) ? 8 : kLockModes))};
}

LockCommand CommandGenerator::MakeRenew() {
  const Granted grant = AnyGrant();
  Client& client = AnyClientFor(grant);
  return Renew{.session = client.session,
               .sequence = NumberFor(client),
               .first_outstanding = FirstOutstanding(client),
               .key = grant.key,
               .token = grant.token,
               .ttl = AnyTtl()};
}

LockCommand CommandGenerator::MakeSharedAcquire() {
  Client& client = AnyClientFor(AnyGrant());
  Acquire acquire{.session = client.session,
                  .sequence = NumberFor(client),
                  .first_outstanding = FirstOutstanding(client),
                  .key = AnyKey(),
                  .ttl = absl::Seconds(6)};
  acquire.portable.holder = random_.Chance(1, 10) ? 2 : 1;
  if (random_.Chance(1, 3)) {
    acquire.key = absl::StrCat(kAnchorPrefix, random_.Below(3),
                               random_.Chance(1, 3) ? " a/" : " ");
  } else if (random_.Chance(1, 4)) {
    acquire.also.push_back({AnyKey(), {}});
  }
  return acquire;
}

LockCommand CommandGenerator::MakeSharedRenewal() {
  Granted anchor = AnyGrant();
  for (int i = 0; i < 8 && !IsAnchor(anchor.key); ++i) anchor = AnyGrant();
  Client& client = AnyClientFor(anchor);
  Renew renew{.session = client.session,
              .sequence = NumberFor(client),
              .first_outstanding = FirstOutstanding(client),
              .key = anchor.key,
              .token = anchor.token,
              .ttl = random_.Chance(1, 4) ? AnyTtl() : absl::Seconds(6)};
  SharedRenewal& shared = renew.shared.Make();
  shared.number = ++last_shared_renewal_;
  shared.is_partial = random_.Chance(1, 10);
  while (random_.Chance(3, 4)) shared.attach.push_back(AnyGrant().token);
  while (random_.Chance(1, 3)) shared.detach.push_back(AnyGrant().token);
  return renew;
}

LockCommand CommandGenerator::MakeRelease() {
  const Granted grant = AnyGrant();
  const uint64_t holder =
      random_.Chance(1, 4) ? random_.Below(3) / 2 : grant.portable.holder;
  Client& client =
      holder != 0 && random_.Chance(1, 2) ? AnyClient() : AnyClientFor(grant);
  const char* const heirs[] = {"", "", "node1", "node2", "owner0", "owner1"};
  return Release{.session = client.session,
                 .sequence = NumberFor(client),
                 .first_outstanding = FirstOutstanding(client),
                 .key = grant.key,
                 .token = grant.token,
                 .heir = heirs[random_.Below(std::size(heirs))],
                 .is_lost = random_.Chance(1, 5),
                 .holder = holder,
                 .needs_custody = random_.Chance(1, 6),
                 .attempt = random_.Chance(1, 6) ? grant.portable.attempt : 0};
}

LockCommand CommandGenerator::MakeWithdraw() {
  Client& client = AnyClient();
  Withdraw withdraw{
      .session = client.session,
      .sequence = NumberFor(client),
      .first_outstanding = FirstOutstanding(client),
      .key = AnyKey(),
      .acquire = Sequence(random_.Below(client.last_sequence + 4))};
  if (random_.Chance(1, 12)) {
    withdraw.former_session = client.session.number - random_.Below(2);
  }
  // Mostly of something that was really asked.
  for (auto asked = history_.rbegin(); asked != history_.rend(); ++asked) {
    const auto* acquire = std::get_if<Acquire>(&*asked);
    if (acquire == nullptr || acquire->session != client.session) continue;
    if (random_.Chance(1, 3)) continue;
    withdraw.key = acquire->key;
    withdraw.acquire = acquire->sequence;
    break;
  }
  return withdraw;
}

LockCommand CommandGenerator::MakeExpire() {
  Expire expire;
  for (uint64_t i = random_.Below(3); i > 0; --i) {
    const Client& client = AnyClient();
    expire.sessions.push_back(
        {client.session,
         client.last_renewal - random_.Below(client.last_renewal + 1) / 2});
  }
  for (uint64_t i = random_.Below(3); i > 0; --i) {
    const Granted grant = AnyGrant();
    expire.locks.push_back(
        {grant.key, random_.Chance(1, 8) ? FencingToken() : grant.token});
  }
  return expire;
}

LockCommand CommandGenerator::MakeRevoke() {
  Client& client = AnyClient();
  Revoke revoke{.session = client.session,
                .sequence = NumberFor(client),
                .first_outstanding = FirstOutstanding(client),
                .key = AnyKey(),
                .reason = absl::StrCat("reason ", random_.Below(3)),
                .ends_within = absl::Seconds(random_.Below(3))};
  if (random_.Chance(1, 2)) {
    const Granted grant = AnyGrant();
    revoke.key = grant.key;
    // Or that of a use, if it is cached.
    revoke.token = FencingToken(grant.token.number() + random_.Below(4) / 3);
  }
  if (random_.Chance(1, 60)) revoke.reason.clear();
  return revoke;
}

CommandGenerator::Client& CommandGenerator::AnyClient() {
  return clients_[random_.Below(clients_.size())];
}

CommandGenerator::Client& CommandGenerator::AnyClientFor(const Granted& grant) {
  if (random_.Chance(1, 8)) return AnyClient();
  for (Client& client : clients_) {
    if (client.session == grant.session) return client;
  }
  return AnyClient();
}

Sequence CommandGenerator::NumberFor(Client& client) {
  if (random_.Chance(1, 50)) {
    return Sequence(client.first_outstanding + limits::kRequestsPerSessionMax);
  }
  // Numbers that are passed over may still be used: they arrive out of order.
  if (random_.Chance(1, 6))
    return Sequence(random_.Below(client.last_sequence + 2));
  client.last_sequence += random_.Chance(1, 6) ? 2 : 1;
  return Sequence(client.last_sequence);
}

Sequence CommandGenerator::FirstOutstanding(Client& client) {
  if (random_.Chance(1, 4)) {
    client.first_outstanding = std::max(
        client.first_outstanding, random_.Below(client.last_sequence + 2));
  }
  return Sequence(client.first_outstanding);
}

std::string CommandGenerator::AnyKey() {
  if (random_.Chance(1, 60)) return "";
  const char* const folder = random_.Chance(1, 2) ? "a/" : "b/";
  return absl::StrCat(folder, random_.Below(kKeys));
}

absl::Duration CommandGenerator::AnyTtl() {
  if (random_.Chance(1, 60)) return absl::ZeroDuration();
  return random_.Between(limits::TtlMin(), absl::Seconds(8));
}

CommandGenerator::Granted CommandGenerator::AnyGrant() {
  if (grants_.empty()) return {};
  const uint64_t back = std::min<uint64_t>(6, grants_.size());
  return grants_[grants_.size() - 1 - random_.Below(back)];
}

}  // namespace cachalot
