// Who may use a lock that was acquired through an agent, and how it ends.

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/types/limits.h"
#include "sim/calm/episodes.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kJobTtl = absl::Milliseconds(400);

LocalRequest ByOwner(LocalOperation operation, const std::string& key,
                     const char* owner) {
  LocalRequest request = About(operation, key, FencingToken());
  request.lock.owner = owner;
  return request;
}

// Each command of a shell script is a process of its own.
void NameALockByItsOwner(Stage& stage) {
  using enum LocalOperation;
  const std::vector<HostId> hosts = stage.ListHosts();
  const std::string key = stage.Key();
  const FencingToken token =
      ScriptedClient(stage, hosts[0]).Ask(MakeAcquire(key)).answer.token;
  stage.ExpectHeld(key);
  ScriptedClient next(stage, hosts[0]);
  next.ExpectRefusal(ByOwner(kRenew, key, ""), Outcome::kInvalid,
                     "token or the owner");
  next.ExpectRefusal(ByOwner(kRelease, key, "other"), Outcome::kNotHeld,
                     "by owner \"script\"");
  next.Ask(ByOwner(kRenew, key, "script"));
  next.Ask(ByOwner(kSetValue, key, "script"));
  next.Ask(ByOwner(kVerify, key, "script"), Outcome::kInvalid);
  stage.Demand(next.Ask(About(kVerify, key, token)).answer.locks.size() == 1,
               "the token is verified");
  for (const LocalOperation operation : {kRenew, kCheck, kSetValue, kRelease}) {
    next.Ask(About(operation, stage.Key("other"), token), Outcome::kNotHeld);
    ScriptedClient(stage, hosts[1])
        .ExpectRefusal(About(operation, key, token), Outcome::kNotHeld,
                       "this agent");
  }
  ScriptedClient(stage, hosts[1], {.secret = 1})
      .Ask(About(kCheck, key, token), Outcome::kNotHeld);
  ScriptedClient(stage, hosts[0], {.secret = 1})
      .Ask(ByOwner(kRelease, key, ""), Outcome::kInvalid);
  next.Ask(About(kKeep, key, token), Outcome::kNotHeld);
  LocalRequest release = ByOwner(kRelease, key, "script");
  release.member.assign(limits::kNameBytesMax + 1, 'x');
  next.Ask(release, Outcome::kInvalid);
  release.member.clear();
  next.Ask(release);
  next.Ask(release, Outcome::kNotHeld);
}

void KeepClientsApart(Stage& stage) {
  using enum LocalOperation;
  const HostId host = stage.ListHosts().front();
  const std::string key = stage.Key();
  ScriptedClient remote(stage, host, {.machine = 1});
  ScriptedClient replica(stage, host, {.machine = 2});
  ScriptedClient local(stage, host);
  FencingToken token = remote.Ask(MakeAcquire(key)).answer.token;
  local.Ask(About(kRelease, key, token), Outcome::kNotHeld);
  local.ExpectRefusal(ByOwner(kRelease, key, "script"), Outcome::kNotHeld,
                      "by this client");
  LocalRequest nested = MakeAcquire(key);
  nested.lock.holding = {token};
  local.ExpectRefusal(nested, Outcome::kNotHeld, "by this client");
  replica.ExpectRefusal(ByOwner(kRelease, key, "script"), Outcome::kNotHeld,
                        "another machine");
  replica.Ask(About(kRelease, key, token));
  remote.ExpectRefusal(nested, Outcome::kNotHeld, "by this client");

  const uint64_t secret = MakeSecret(stage);
  token =
      ScriptedClient(stage, host, {secret}).Ask(MakeAcquire(key)).answer.token;
  local.ExpectRefusal(About(kRelease, key, token), Outcome::kNotHeld,
                      "--force");
  LocalRequest request = About(kRenew, key, token);
  request.secret = secret;
  remote.Ask(request, Outcome::kNotHeld);
  request.release_on_disconnect = true;
  ScriptedClient(stage, host, {secret + 1}).Ask(request, Outcome::kNotHeld);
  ScriptedClient(stage, host, {secret + 1, 1})
      .Ask(About(kCheck, key, token), Outcome::kNotHeld);
  ScriptedClient(stage, host, {secret, 1}).Ask(About(kRelease, key, token));
}

FencingToken StartJob(ScriptedClient& job, const std::string& key) {
  LocalRequest request = MakeAcquire(key);
  request.lock.ttl = kJobTtl;
  request.release_on_disconnect = request.keep_renewed = true;
  return job.Ask(request).answer.token;
}

void RenewForAJob(Stage& stage) {
  using enum LocalOperation;
  const HostId host = stage.ListHosts().front();
  const std::string key = stage.Key();
  for (const LocalOperation sign_of_life : {kCheck, kAwaitLoss}) {
    ScriptedClient job(stage, host, {.has_lifeline = true});
    job.Send(About(sign_of_life, key, StartJob(job, key)));
    stage.Demand(!job.IsIdle(), "a job needs its connection");
    job.Close();
    const uint64_t entries = stage.judge().counters().entries;
    stage.ExpectHeld(key, 2 * kJobTtl);
    stage.DemandCount("entries in two leases",
                      stage.judge().counters().entries - entries, 5,
                      9 + stage.world().host_count());
    job.Die();
    stage.AwaitFree(key);
  }
  // A job that is stopped never reads its grant.
  ScriptedClient job(stage, host);
  StartJob(job, key);
  stage.AwaitFree(key, kJobTtl + Stage::kPrompt);

  const FencingToken token = StartJob(job, key);
  job.Ask(About(kCheck, key, token));
  job.Ask(About(kKeep, key, token));
  job.Die();
  stage.ExpectHeld(key, kJobTtl / 2);
  ScriptedClient watcher(stage, host);
  const AgentReply loss = watcher.Expect(
      watcher.Send(About(kAwaitLoss, key, token)), Outcome::kNotHeld, kJobTtl);
  stage.Demand(loss.loss == LossReason::kExpired, "a detached lock expires");
}

// The connection stays open, as a proxy keeps it after its client has gone.
void FallSilent(Stage& stage) {
  const std::string key = stage.Key();
  ScriptedClient job(stage, stage.ListHosts().front(), {.machine = 1});
  const LocalRequest check =
      About(LocalOperation::kCheck, key, StartJob(job, key));
  for (int i = 0; i < 8; ++i) {
    job.Ask(check);
    stage.ExpectHeld(key, kJobTtl / 4);
  }
  stage.AwaitFree(key, kJobTtl + Stage::kPrompt);
}

void ReconnectAJob(Stage& stage) {
  const HostId host = stage.ListHosts().front();
  const std::string key = stage.Key();
  for (const bool returns : {true, false}) {
    ScriptedClient job(stage, host);
    const LocalRequest check =
        About(LocalOperation::kCheck, key, StartJob(job, key));
    const absl::Duration promise = job.Ask(check).belief;
    ScriptedClient(stage, host).Ask(check);  // its death is not the job's
    job.Close();
    stage.ExpectHeld(key, promise / 2);
    if (returns) {
      ScriptedClient again(stage, host);
      again.Ask(check);
      stage.ExpectHeld(key, 2 * kJobTtl);
    } else {
      stage.ExpectHeld(key, promise / 2 - Stage::kPrompt);
    }
    stage.AwaitFree(key, 2 * Stage::kPrompt);
  }
}

void RevokeFromAScript(Stage& stage) {
  using enum LocalOperation;
  const std::string key = stage.Key();
  const HostId host = stage.ListHosts().front();
  ScriptedClient holder(stage, host);
  const RevokeRequest revoke = {.key = key, .reason = "it hangs"};
  LocalRequest request = MakeAcquire(key);
  holder.Ask(request);
  stage.Ask(stage.AddCaller(), revoke);
  stage.AwaitFree(key);  // no time was confirmed

  request.release_on_disconnect = request.lock.releases_itself = true;
  const FencingToken token = holder.Ask(request).answer.token;
  ScriptedClient watcher(stage, host);
  const uint64_t loss =
      watcher.ExpectWait(watcher.Send(About(kAwaitLoss, key, token)));
  stage.Demand(!watcher.IsIdle(), "a watcher needs its connection");
  const LocalRequest listen = About(kAwaitRevocation, key, token);
  const uint64_t early = holder.ExpectWait(holder.Send(listen));
  stage.Ask(stage.AddCaller(), revoke);
  const auto has_reason = [&](const AgentReply& reply) {
    stage.Demand(
        reply.loss == LossReason::kRevoked && reply.loss_text == revoke.reason,
        "the reply has the reason");
    stage.DemandText(reply.answer, revoke.reason);
    return reply.belief;
  };
  has_reason(holder.Expect(early));
  has_reason(holder.Ask(About(kRenew, key, token), Outcome::kNotHeld));
  has_reason(holder.Ask(About(kKeep, key, token), Outcome::kNotHeld));
  stage.ExpectHeld(key, absl::Seconds(1));
  const absl::Duration left = has_reason(holder.Ask(listen));
  stage.Demand(left > absl::Seconds(2) && left <= absl::Seconds(3),
               "the holder has four seconds to stop");
  if (stage.has_failed()) return;
  watcher.ExpectWait(loss, left - Stage::kPrompt);
  has_reason(watcher.Expect(loss, Outcome::kNotHeld, 2 * Stage::kPrompt));
  stage.AwaitFree(key);
  stage.Demand(watcher.IsIdle() && holder.IsIdle(), "the connections are idle");
}

void MoveByRenewing(Stage& stage) {
  using enum LocalOperation;
  const std::vector<HostId> hosts = stage.ListHosts();
  const std::string key = stage.Key();
  const uint64_t secret = MakeSecret(stage);
  ScriptedClient first(stage, hosts[0], {secret});
  ScriptedClient second(stage, hosts[1], {secret});
  const FencingToken token = first.Ask(MakeAcquire(key)).answer.token;
  LocalRequest renew = About(kRenew, key, token);
  for (const LocalOperation operation : {kCheck, kSetValue, kAwaitLoss})
    second.ExpectRefusal(About(operation, key, token), Outcome::kUnavailable,
                         "renew it here");
  ScriptedClient(stage, hosts[1], {secret + 1}).Ask(renew, Outcome::kNotHeld);
  renew.lock.ttl = absl::ZeroDuration();
  renew.release_on_disconnect = true;
  for (int i = 0; i < 2; ++i) {
    const AgentReply moved = second.Ask(renew);
    stage.Demand(moved.is_portable && moved.belief > kEpisodeTtl * 0.99 &&
                     stage.HolderOf(key).holder_name == HostName(hosts[1]),
                 "a renewal without a ttl has that of the grant");
  }
  const LeaseReport notice = first.ExpectNotice(Outcome::kUnavailable);
  stage.Demand(notice.key == key && notice.token == token,
               "the notice names the lock");
  second.Close();
  stage.ExpectHeld(key);
  ScriptedClient third(stage, hosts[1], {secret});
  third.Ask(About(kCheck, key, token), Outcome::kUnavailable);
  renew.release_on_disconnect = stage.Toss();
  third.Ask(renew);
  second.Die();
  stage.ExpectHeld(key);
  if (!renew.release_on_disconnect) first.Ask(About(kRelease, key, token));
  third.Die();
  stage.AwaitFree(key);
}

// A helper takes the lock again with `holding`, and numbers its own writes.
void WriteBesideAHelper(Stage& stage) {
  using enum LocalOperation;
  const HostId host = stage.ListHosts().front();
  const std::string key = stage.Key();
  const uint64_t secret = MakeSecret(stage);
  ScriptedClient holder(stage, host, {secret});
  ScriptedClient helper(stage, host, {secret + 1});
  LocalRequest again = MakeAcquire(key);
  const FencingToken outer = holder.Ask(again).answer.token;
  again.lock.holding = {outer};
  const FencingToken inner = helper.Ask(again).answer.token;
  const auto write = [&](ScriptedClient& client, FencingToken token,
                         uint64_t number) {
    LocalRequest request = About(kSetValue, key, token);
    request.value = absl::StrCat(number);
    request.write_number = number;
    client.Ask(request);
    return holder.Ask(About(kGet, key, {})).answer.values ==
           std::vector{request.value};
  };
  stage.Demand(write(helper, inner, 5) && write(holder, outer, 1),
               "an acknowledged write is stored");
  stage.Demand(!write(helper, inner, 5), "a repeated write has no effect");
  helper.Ask(About(kRelease, key, inner));
  holder.Ask(About(kRelease, key, outer));
}

// Two processes at two agents use one ticket of a shared lock.
void PassALock(Stage& stage) {
  using enum LocalOperation;
  const std::vector<HostId> hosts = stage.ListHosts();
  const std::string key = stage.Key();
  const uint64_t secret = MakeSecret(stage);
  ScriptedClient sender(stage, hosts.front(), {secret});
  LocalRequest request = MakeAcquire(key);
  request.lock.demand = {.mode = LockMode::kShared};
  const FencingToken token = sender.Ask(request).answer.token;
  request = About(kRenew, key, token);
  request.new_secret = secret + 1;
  sender.Ask(request);
  sender.Ask(request);  // a retry
  sender.Ask(About(kRelease, key, token), Outcome::kNotHeld);

  ScriptedClient first(stage, hosts.back(), {secret + 1, 1});
  ScriptedClient second(stage, hosts.front(), {secret + 1});
  request.new_secret = secret + 2;
  first.Ask(request);
  request.new_secret = secret + 3;
  second.Ask(request, Outcome::kNotHeld);
  ScriptedClient(stage, hosts.front(), {secret + 2})
      .Ask(About(kRelease, key, token));
}

// These change nothing in a cluster that is upgraded and in service.
void GiveOrders(Stage& stage) {
  using enum LocalOperation;
  const HostId host = stage.ListHosts().front();
  for (const uint64_t machine : {0U, 1U}) {
    ScriptedClient administrator(stage, host, {.machine = machine});
    for (const LocalOperation order :
         {kRaiseTokens, kEndQuarantine, kFinalizeUpgrade})
      administrator.Expect(
          administrator.Send({.operation = order, .token = FencingToken(1)}),
          Outcome::kOk, kHandoverMax);
  }
}

void RenewInABatch(Stage& stage) {
  const std::string key = stage.Key();
  ScriptedClient holder(stage, stage.ListHosts().front(), {MakeSecret(stage)});
  LocalRequest request = MakeAcquire(key);
  request.lock.ttl = absl::Hours(25);
  request.keep_renewed = true;
  holder.Ask(request, Outcome::kInvalid);
  request.lock.ttl = absl::Hours(1);
  const FencingToken job = holder.Ask(request).answer.token;
  stage.Demand(stage.HolderOf(key).lease_remaining <= limits::ValidityMax(),
               "a job's lease is at most a minute");
  holder.Ask(About(LocalOperation::kRelease, key, job));

  request = MakeAcquire(key);
  request.lock.ttl = absl::Seconds(1);
  const FencingToken token = holder.Ask(request).answer.token;
  request = {.operation = LocalOperation::kRenewMany};
  holder.Ask(request);
  request.leases = {{key, token},
                    {key, token, absl::Seconds(3)},
                    {key, token, kEpisodeTtl, "denied"},
                    {key, job}};
  const std::vector<LeaseReport> reports = holder.Ask(request).leases;
  stage.Demand(
      reports.size() == 4 && reports[0].token == token &&
          absl::Ceil(reports[0].belief, absl::Seconds(1)) == absl::Seconds(1) &&
          absl::Ceil(reports[1].belief, absl::Seconds(1)) == absl::Seconds(3) &&
          reports[2].text == "denied" &&
          reports[3].outcome == Outcome::kNotHeld,
      "each lock of a batch has its own result");
  holder.Ask(About(LocalOperation::kRelease, key, token));
}

}  // namespace

std::vector<Episode> ListScriptEpisodes() {
  return {{"owner", NameALockByItsOwner},
          {"strangers", KeepClientsApart},
          {"agent's renewal", RenewForAJob},
          {"silent job", FallSilent},
          {"reconnection", ReconnectAJob},
          {"revoked script", RevokeFromAScript},
          {"move", MoveByRenewing},
          {"helper's writes", WriteBesideAHelper},
          {"ticket", PassALock},
          {"orders", GiveOrders},
          {"batch", RenewInABatch}};
}

}  // namespace cachalot::sim
