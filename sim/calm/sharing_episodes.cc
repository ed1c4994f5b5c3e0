#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/shared_lease.h"
#include "sim/agents/mishap.h"
#include "sim/calm/episodes.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kSharedTtl = absl::Milliseconds(1200);
// An application offers a lock with its next renewal, and the lease takes it
// with its own.
constexpr absl::Duration kAttachMax = absl::Milliseconds(750);

std::vector<LockInfo> ListCommitted(Stage& stage,
                                    const ListLocksRequest& request) {
  const LockTable& table = stage.judge().table(stage.judge().clusters().back());
  bool has_more = false;
  return table.List(request, table.time(), &has_more);
}

std::vector<LockInfo> ListAnchors(Stage& stage) {
  return ListCommitted(stage, {.prefix = absl::StrCat(kAnchorPrefix)});
}

size_t CountAttached(Stage& stage) {
  size_t count = 0;
  for (const LockInfo& anchor : ListAnchors(stage))
    count +=
        ListCommitted(stage, {.prefix = anchor.key, .anchor = anchor.token})
            .size();
  return count;
}

// Does not rise with the entry that expires the empty lease of an earlier
// episode.
uint64_t CountEntriesAndSessions(Stage& stage) {
  const LockTable& table = stage.judge().table(stage.judge().clusters().back());
  return stage.judge().counters().entries + table.ListLimits({}).front().used;
}

bool AwaitAttached(Stage& stage, size_t locks, size_t leases,
                   absl::Duration within = kAttachMax) {
  return stage.Await(Say(locks, " locks share ", leases, " leases"), within,
                     [&] {
                       return CountAttached(stage) == locks &&
                              ListAnchors(stage).size() == leases;
                     });
}

// --- A real holder -----------------------------------------------------------

// Its locks are more than two renewals can list.
struct SharingHolder {
  static constexpr size_t kLocks = 7;

  explicit SharingHolder(Stage* of)
      : stage(*of),
        caller(stage.AddClient(
            {.agents = stage.ListHosts(),
             .sharing = {.share_from = 3, .attach_max = 2, .detach_max = 2}})),
        application(*stage.clients().Find(caller.application)) {}

  void Acquire(size_t count, absl::Duration ttl = kSharedTtl) {
    for (size_t i = 0; i < count; ++i)
      application.Acquire(stage.world(),
                          {stage.Key(absl::StrCat(++keys)), ttl});
  }
  LockInfo First() { return stage.HolderOf(stage.Key("1")); }
  void Quit(uint64_t losses) {
    stage.DemandCount("lost locks", application.losses(), losses, losses);
    application.Quit(stage.world());
    AwaitAttached(stage, 0, 0, 2 * Stage::kPrompt);
  }

  Stage& stage;
  Caller caller;
  Application& application;
  int keys = 0;
};

void ShareLeases(Stage& stage) {
  SharingHolder holder(&stage);
  holder.Acquire(2);
  stage.Wait(kSharedTtl / 2);
  stage.Demand(ListAnchors(stage).empty(), "few locks need no shared lease");
  holder.Acquire(SharingHolder::kLocks - 2);
  AwaitAttached(stage, SharingHolder::kLocks, 1);
  const uint64_t entries = CountEntriesAndSessions(stage);
  stage.Wait(kSharedTtl * 3 / 2);
  stage.DemandCount("entries for six renewals and the keep-alives",
                    CountEntriesAndSessions(stage) - entries, 5,
                    9 + stage.world().host_count());
  holder.Acquire(3, kSharedTtl + absl::Milliseconds(1));
  holder.Acquire(SharingHolder::kLocks);
  if (!AwaitAttached(stage, 2 * SharingHolder::kLocks + 3, 2)) return;
  const LockInfo first = holder.First();
  stage.Ask(holder.caller, SetValueRequest{first.key, first.token, "written"});
  AwaitAttached(stage, 2 * SharingHolder::kLocks + 3, 2, kSharedTtl);
  stage.Ask({stage.ListHosts().front()},
            RevokeRequest{first.key, first.token, "simulated"});
  stage.AwaitFree(first.key, 2 * Stage::kPrompt);
  while (holder.application.held().size() > 1)
    holder.application.Release(stage.world(),
                               holder.application.held().begin()->first);
  stage.Wait(kSharedTtl);
  AwaitAttached(stage, 1, 1);
  holder.Quit(/*losses=*/1);
}

void DisturbASharedLease(Stage& stage) {
  SharingHolder holder(&stage);
  holder.Acquire(SharingHolder::kLocks);
  const uint64_t entries = stage.judge().counters().entries;
  // After a stall the replies to renewals come late, and out of order.
  for (const Mishap mishap :
       {Mishap::kBreak, Mishap::kStall, Mishap::kClientSeesClose}) {
    AwaitAttached(stage, SharingHolder::kLocks, 1);
    stage.clients().Inflict(stage.world(), holder.caller.application, mishap);
    stage.Wait(kSharedTtl);
  }
  // Only the agent that has the anchor hears of its revocation, so no stalled
  // renewal may be left to move it.
  stage.Wait(kStallMax - kSharedTtl / 2);
  stage.DemandCount("entries", stage.judge().counters().entries - entries, 1,
                    150);
  if (!AwaitAttached(stage, SharingHolder::kLocks, 1)) return;
  const LockInfo anchor = ListAnchors(stage).front();
  const bool is_revoked = stage.Toss();
  if (is_revoked) {
    stage.Ask({stage.ListHosts().front()},
              RevokeRequest{anchor.key, anchor.token, "simulated"});
    stage.AwaitFree(anchor.key, 3 * Stage::kPrompt);
  } else {
    ScriptedClient(stage, stage.ListHosts().front(),
                   {.secret = holder.caller.application.value(),
                    .first_caller = kCertificateName})
        .Ask(About(LocalOperation::kRelease, anchor.key, anchor.token));
    stage.Wait(kSharedTtl * 3 / 2);
  }
  holder.Quit(is_revoked ? SharingHolder::kLocks : 0);
}

// --- A script ----------------------------------------------------------------

// The scope of its lease is the episode's keys.
class SharingScript {
 public:
  explicit SharingScript(Stage* stage)
      : stage_(*stage),
        host_(stage->ListHosts().front()),
        secret_(MakeSecret(*stage)),
        client_(*stage, host_, {secret_}),
        anchor_(
            Acquire(absl::StrCat(kAnchorPrefix, secret_, " ", stage->Key()))) {}

  LockInfo Acquire(const std::string& key, absl::Duration ttl = kSharedTtl) {
    LocalRequest request = MakeAcquire(key);
    request.lock.ttl = ttl;
    request.lock.owner = absl::StrCat(++acquires_);  // each has a small limit
    return {.key = key, .token = client_.Ask(request).answer.token};
  }
  LocalRequest Renewal(const SharedRenewal& renewal) const {
    LocalRequest request =
        About(LocalOperation::kRenewShared, anchor_.key, anchor_.token);
    request.lock.ttl = kSharedTtl;
    request.shared.Make() = renewal;
    return request;
  }
  // Demands that exactly these locks are reported.
  AgentReply Renew(const SharedRenewal& renewal,
                   const std::set<FencingToken>& missing = {}) {
    AgentReply reply = client_.Ask(Renewal(renewal));
    std::set<FencingToken> reported;
    for (const LeaseReport& report : reply.leases)
      reported.insert(report.token);
    stage_.Demand(reported == missing,
                  Say("renewal ", renewal.number, " reports ", missing.size(),
                      " locks, and not ", reported.size()));
    return reply;
  }
  AgentReply Ask(LocalOperation operation, const LockInfo& lock,
                 Outcome outcome = Outcome::kOk) {
    return client_.Ask(About(operation, lock.key, lock.token), outcome);
  }
  void End(const std::vector<LockInfo>& locks) {
    for (const LockInfo& lock : locks) Ask(LocalOperation::kRelease, lock);
    Ask(LocalOperation::kRelease, anchor_);
  }

  ScriptedClient& client() { return client_; }
  HostId host() const { return host_; }
  uint64_t secret() const { return secret_; }
  const Custodian& agent() const { return stage_.clients().custodian(host_); }

 private:
  Stage& stage_;
  HostId host_;
  uint64_t secret_;
  int acquires_ = 0;
  ScriptedClient client_;
  LockInfo anchor_;
};

void ReorderSharedRenewals(Stage& stage) {
  SharingScript script(&stage);
  const LockInfo kept = script.Acquire(stage.Key("kept"));
  const LockInfo dropped = script.Acquire(stage.Key("dropped"));
  const int64_t lost = script.agent().locks_lost();
  script.Renew({.number = 2, .attach = {kept.token, dropped.token}});
  script.Renew({.number = 3, .attach = {kept.token}});
  stage.Demand(script.Renew({.number = 1, .detach = {kept.token}}).belief ==
                       absl::ZeroDuration() &&
                   CountAttached(stage) == 2,
               "an overtaken renewal has no effect");
  stage.Wait(kSharedTtl / 2);
  script.Renew({.number = 4});
  stage.Wait(kSharedTtl / 4);
  stage.Demand(
      script.Renew({.number = 5, .detach = {dropped.token}, .is_partial = true})
                  .belief == absl::ZeroDuration() &&
          CountAttached(stage) == 1,
      "a partial renewal only detaches");
  stage.ExpectHeld(dropped.key, kSharedTtl / 2);
  script.Renew({.number = 6});
  stage.Demand(script.agent().locks_lost() == lost,
               "a detached lock keeps the rest of the lease");
  stage.AwaitFree(dropped.key, kSharedTtl / 3);
  stage.Demand(script.agent().locks_lost() == lost + 1,
               "only the detached lock expires");
  script.End({kept});
}

void AttachWhatCannotShare(Stage& stage) {
  SharingScript script(&stage);
  ScriptedClient stranger(stage, script.host(), {script.secret() + 1});
  const LockInfo foreign = {
      .key = stage.Key("foreign"),
      .token = stranger.Ask(MakeAcquire(stage.Key("foreign"))).answer.token};
  const LockInfo outside = script.Acquire("outside " + stage.Key());
  const LockInfo longer = script.Acquire(stage.Key("longer"), kEpisodeTtl);
  const LockInfo revoked = script.Acquire(stage.Key("revoked"));
  const std::vector<FencingToken> refused = {foreign.token, outside.token,
                                             longer.token};
  script.Renew({.number = 1, .attach = refused},
               {refused.begin(), refused.end()});
  script.Renew({.number = 2, .attach = {revoked.token}, .detach = refused});
  stage.Demand(CountAttached(stage) == 1, "only a fitting lock is attached");
  stage.Ask({script.host()},
            RevokeRequest{revoked.key, revoked.token, "simulated"});
  for (const LeaseReport& report :
       script.Renew({.number = 3, .attach = {revoked.token}}, {revoked.token})
           .leases)
    stage.Demand(
        report.loss == LossReason::kRevoked && report.loss_text == "simulated",
        "the report has the revocation");
  script.Ask(LocalOperation::kSetValue, revoked, Outcome::kNotHeld);
  stranger.Ask(About(LocalOperation::kSetValue, foreign.key, foreign.token));
  stranger.Ask(About(LocalOperation::kRelease, foreign.key, foreign.token));
  script.End({outside, longer, revoked});
}

// Each of these requests needs the lock back at the agent first.
void UseAnAttachedLock(Stage& stage) {
  SharingScript script(&stage);
  ScriptedClient& client = script.client();
  const LockInfo lock = script.Acquire(stage.Key("attached"));
  const Taken other = Take(stage, stage.Key());
  LocalRequest nested = MakeAcquire(other.key);
  nested.lock.holding = {lock.token};
  script.Renew({.number = 1, .attach = {lock.token}});
  const uint64_t withdrawn = client.Send(nested);
  client.Send({.operation = LocalOperation::kWithdraw, .withdrawn = withdrawn});
  client.Expect(withdrawn, Outcome::kWithdrawn);
  script.Renew({.number = 2}, {lock.token});
  script.Renew({.number = 3, .attach = {lock.token}});
  nested.lock.wait = absl::ZeroDuration();
  client.Ask(nested, Outcome::kHeld);
  script.Renew({.number = 4, .attach = {lock.token}});
  nested.lock.wait = kEpisodeTtl;
  const uint64_t waiter = client.Send(nested);
  script.Renew({.number = 5, .attach = {lock.token}}, {lock.token});
  client.ExpectWait(waiter);
  Free(stage, other);
  script.End(
      {{.key = other.key, .token = client.Expect(waiter).answer.token}, lock});
}

// The new agent lists the attached locks while they change.
void ChangeAMovingLease(Stage& stage) {
  SharingScript script(&stage);
  std::vector<LockInfo> locks;
  SharedRenewal all = {.number = 1};
  for (int i = 0; i < 7; ++i)
    all.attach.push_back(
        locks.emplace_back(script.Acquire(stage.Key(absl::StrCat(i)))).token);
  script.Renew(all);
  stage.chance().Shuffle(locks);
  std::vector<HostId> hosts = stage.ListHosts();
  std::erase(hosts, script.host());
  ScriptedClient moved(stage, hosts[0], {script.secret()});
  moved.Ask(script.Renewal({.number = 2}));
  moved.Send(script.Renewal({.number = 3, .detach = {locks[0].token}}));
  for (size_t i = 0; i < 2; ++i)
    moved.Send(About(LocalOperation::kRelease, locks[i].key, locks[i].token));
  moved.Send(About(LocalOperation::kRenew, locks[2].key, locks[2].token));
  stage.Wait(2 * Stage::kPrompt);
  locks.erase(locks.begin(), locks.begin() + 2);
  stage.DemandCount(
      "locks at the new agent",
      stage.clients().custodian(hosts[0]).ListLimits().front().used,
      locks.size(), locks.size());
  stage.DemandCount("grants at the former agent", script.agent().grant_count(),
                    0, 0);
  script.End(locks);
}

}  // namespace

std::vector<Episode> ListSharingEpisodes() {
  return {{"shared leases", ShareLeases},
          {"disturbed lease", DisturbASharedLease},
          {"reordered renewals", ReorderSharedRenewals},
          {"refused attachments", AttachWhatCannotShare},
          {"use of an attached lock", UseAnAttachedLock},
          {"moving lease", ChangeAMovingLease}};
}

}  // namespace cachalot::sim
