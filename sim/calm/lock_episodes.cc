#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/client/client.h"
#include "sim/calm/episodes.h"
#include "sim/calm/steps.h"

namespace cachalot::sim {
namespace {

constexpr Demand kSharing = {.mode = LockMode::kShared};

void DemandHolder(Stage& stage, const Answer& answer, const Taken& held) {
  const LockInfo shown = answer.holder.value_or(LockInfo());
  stage.Demand(shown.key == held.key && shown.token == held.token() &&
                   shown.owner == "holder" &&
                   shown.holder_name == HostName(held.caller().host) &&
                   shown.remaining > absl::Seconds(1),
               "the answer names the holder");
}

void HoldAndRenew(Stage& stage) {
  const Taken held = Take(stage, stage.Key());
  const Caller other = stage.AddCaller();
  const Answer refusal =
      stage.Ask(other, AcquireRequest{held.key, kEpisodeTtl}, Outcome::kHeld);
  DemandHolder(stage, refusal, held);
  stage.Demand(refusal.token == held.token() && refusal.text.empty(),
               "a plain refusal has only the holder");

  const RenewRequest renew = {held.key, held.token(), 2 * kEpisodeTtl};
  const Answer renewed = stage.Ask(held.caller(), renew);
  stage.Demand(renewed.token == held.token() &&
                   renewed.lease_end > held.grant.lease_end + kEpisodeTtl / 2,
               "a renewal lengthens the validity");
  const GetRequest verify = {held.key, held.token()};
  const std::vector<LockInfo> locks = stage.Ask(other, verify).locks;
  stage.Demand(locks.size() == 1 && locks[0].lease_remaining > kEpisodeTtl,
               "the cluster has the renewal");

  stage.Ask(held.caller(), ReleaseRequest{stage.Key("other"), held.token()},
            Outcome::kNotHeld);
  stage.Withdraw(held.call);  // too late to have an effect
  stage.Demand(stage.LastNotice(held.call).belief == Belief::kHeld,
               "the lock is held");
  Free(stage, held);
  stage.Demand(stage.LastNotice(held.call).reason == LossReason::kReleased,
               "the release is reported");
  stage.Ask(held.caller(), renew, Outcome::kNotHeld);
  stage.Ask(held.caller(), SetValueRequest{held.key, held.token(), "late"},
            Outcome::kNotHeld);
  const Answer verdict = stage.Ask(
      other, verify, other.is_embedded() ? Outcome::kOk : Outcome::kNotHeld);
  stage.Demand(verdict.locks.empty(), "a released token is not verified");
}

void QueueAndHandOver(Stage& stage) {
  const Taken held = Take(stage, stage.Key());
  const Stage::Call first = Enqueue(stage, "first");
  const Stage::Call second = Enqueue(stage, "second");
  const Stage::Call third = Enqueue(stage, "third");
  const Answer page =
      stage.Ask(stage.AddCaller(), ListWaitersRequest{held.key, 1, 1});
  DemandHolder(stage, page, held);
  stage.Demand(page.more && page.waiters.size() == 1 &&
                   page.waiters[0].owner == "second",
               "the page has the second waiter");

  stage.Withdraw(first);
  stage.Expect(first, Outcome::kWithdrawn);
  stage.Wait(Stage::kPrompt);
  stage.Demand(
      stage.Ask(stage.AddCaller(), GetRequest{held.key}).waiters.size() == 2,
      "a withdrawn request has left the queue");
  const Answer passed =
      stage.Ask(held.caller(), ReleaseRequest{held.key, held.token(), "third"});
  const Taken successor = Inherit(stage, third);
  stage.Demand(passed.token == successor.token(),
               "a hand-over returns the successor's token");
  Free(stage, successor);
  Free(stage, Inherit(stage, second));
}

void WaitInVain(Stage& stage) {
  const Taken held = Take(stage, stage.Key());
  const absl::Duration wait =
      stage.chance().Between(2 * Stage::kPrompt, absl::Milliseconds(500));
  const Stage::Call call = stage.Submit(
      stage.AddCaller(), AcquireRequest{held.key, kEpisodeTtl, wait});
  stage.ExpectWait(call, wait - absl::Milliseconds(1));
  const Answer answer = stage.Expect(call, Outcome::kTimedOut);
  DemandHolder(stage, answer, held);
  stage.Demand(answer.holder.value_or(LockInfo()).lease_remaining <=
                   kEpisodeTtl - wait + Stage::kPrompt,
               "the holder's lease is shown as of now");
  Free(stage, held);
}

void WriteValues(Stage& stage) {
  const Taken writer = Take(stage, stage.Key());
  const bool stays = stage.Toss();
  const std::vector<std::string> written = {"new"};
  stage.Ask(writer.caller(),
            SetValueRequest{writer.key, writer.token(), "old", stays});
  stage.Ask(writer.caller(),
            SetValueRequest{writer.key, writer.token(), "new"});
  const Answer read = stage.Ask(
      stage.AddCaller(), GetRequest{.key = writer.key, .with_events = true});
  const std::vector<LockEvent>& events = read.news.events;
  stage.Demand(read.values == written && events.size() == 3 &&
                   events.back().text == "new",
               "a read has the value and its history");
  Free(stage, writer);

  const Taken reader =
      Take(stage, stage.AddCaller(),
           {.key = writer.key, .ttl = kEpisodeTtl, .demand = kSharing});
  stage.Demand(
      stays ? reader.grant.values == written : reader.grant.values.empty(),
      "only a persistent value outlasts its lock");
  stage.Ask(reader.caller(), SetValueRequest{reader.key, reader.token(), "x"},
            Outcome::kInvalid);
  Free(stage, reader);
  const Taken eraser = Take(stage, writer.key);
  stage.Ask(eraser.caller(),
            SetValueRequest{eraser.key, eraser.token(), "", true});
  Free(stage, eraser);
}

void WatchLocks(Stage& stage) {
  const Caller watcher = stage.AddCaller();
  const bool is_prefix = stage.Toss();
  WatchRequest watch = {.key = stage.Key(is_prefix ? "a" : "ab"),
                        .is_prefix = is_prefix,
                        .wait = kEpisodeTtl};
  const LockEvents start = stage.Ask(watcher, watch).news;
  stage.Demand(start.missed, "a watch without a cursor has missed events");
  watch.from = start.next;
  Stage::Call call = stage.ExpectWait(stage.Submit(watcher, watch));
  Free(stage, Take(stage, stage.Key(is_prefix ? "b" : "abc")));
  stage.ExpectWait(call, stage.chance().Between(Stage::kPrompt,
                                                2 * limits::WatchRoundMax()));
  const Taken held = Take(stage, stage.Key("ab"));
  const LockEvents news = stage.Expect(call, Outcome::kOk).news;
  stage.Demand(news.events.size() == 1 && news.events[0].token == held.token(),
               "the watch has the grant");

  watch.from = news.next;
  watch.wait = 3 * Stage::kPrompt;
  call = stage.ExpectWait(stage.Submit(watcher, watch), watch.wait);
  stage.Demand(stage.Expect(call, Outcome::kOk).news.events.empty(),
               "a quiet watch ends without events");
  call = stage.ExpectWait(stage.Submit(watcher, watch));
  stage.Withdraw(call);
  stage.Expect(call, Outcome::kWithdrawn);
  Free(stage, held);
}

void RevokeFromHolder(Stage& stage) {
  const Caller admin = stage.AddCaller();
  const RevokeRequest revoke = {.key = stage.Key(), .reason = "it hangs"};
  stage.DemandText(stage.Ask(admin, revoke, Outcome::kNotHeld), "holds");
  const Taken held = Take(stage, stage.Key());
  const Stage::Call waiter = Enqueue(stage);
  const Answer answer = stage.Ask(admin, revoke);
  DemandHolder(stage, answer, held);
  stage.Demand(
      answer.token == held.token() &&
          answer.holder.value_or(LockInfo()).revoke_reason == revoke.reason,
      "the answer shows the revocation");
  stage.Await("the holder is told why to stop", Stage::kPrompt, [&] {
    const NotifyHolder notice = stage.LastNotice(held.call);
    return notice.belief == Belief::kSuspect &&
           notice.reason == LossReason::kRevoked &&
           notice.text == revoke.reason;
  });
  stage.Ask(held.caller(), RenewRequest{held.key, held.token(), kEpisodeTtl},
            Outcome::kNotHeld);
  stage.ExpectWait(waiter);
  Free(stage, held);
  Free(stage, Inherit(stage, waiter));
}

void ExpireWithDelay(Stage& stage) {
  constexpr absl::Duration kTtl = absl::Milliseconds(600);
  const absl::Duration delay = stage.Toss() ? kTtl / 2 : absl::ZeroDuration();
  const RealInstant end = stage.world().now() + kTtl;
  const auto until = [&](RealInstant at) { return at - stage.world().now(); };
  const Taken held = Take(stage, stage.AddCaller(),
                          {.key = stage.Key(), .ttl = kTtl, .delay = delay});
  const Stage::Call waiter = Enqueue(stage);
  stage.ExpectWait(waiter, until(end - kTtl / 2));
  stage.Demand(stage.LastNotice(held.call).belief == Belief::kHeld,
               "half a lease is no cause for a warning");
  stage.ExpectWait(waiter, until(end - Stage::kPrompt));
  stage.Demand(stage.LastNotice(held.call).belief == Belief::kSuspect,
               "the holder is warned");
  stage.Wait(2 * Stage::kPrompt);
  const NotifyHolder loss = stage.LastNotice(held.call);
  stage.Demand(
      loss.belief == Belief::kLost && loss.reason == LossReason::kExpired,
      "the holder is told of the expiry");
  if (delay > absl::ZeroDuration()) {
    const Answer refusal =
        stage.Ask(stage.AddCaller(), AcquireRequest{held.key, kEpisodeTtl},
                  Outcome::kHeld);
    stage.Demand(!refusal.holder.has_value(), "a delayed lock has no holder");
    stage.DemandText(refusal, "delay");
    stage.ExpectWait(waiter, until(end + delay - Stage::kPrompt));
  }
  Free(stage, Inherit(stage, waiter, 2 * Stage::kPrompt));
}

void ListInPages(Stage& stage) {
  const AcquireRequest shared = {
      .key = stage.Key("ab"), .ttl = kEpisodeTtl, .demand = kSharing};
  const std::vector<Taken> held = {
      Take(stage, stage.Key("aa")), Take(stage, stage.AddCaller(), shared),
      Take(stage, stage.AddCaller(), shared), Take(stage, stage.Key("ac")),
      Take(stage, stage.Key("b"))};
  const Caller reader = stage.AddCaller();
  ListLocksRequest request = {.prefix = stage.Key("a"), .limit = 1};
  for (size_t i = 0; i < 4; ++i) {
    const Answer page = stage.Ask(reader, request);
    stage.Demand(page.locks.size() == 1 &&
                     page.locks[0].token == held[i].token() &&
                     page.more == (i < 3),
                 "the pages list each holder once");
    request.after = held[i].key;
    request.after_token = i == 0 ? FencingToken() : held[i].token();
  }
  // More than a member sends to the leader at a time.
  std::vector<Stage::Call> calls(Client::kListsAtATime + 1);
  for (Stage::Call& call : calls)
    call = stage.Submit(reader, ListLocksRequest{stage.Key()});
  for (const Stage::Call& call : calls)
    stage.Demand(stage.Expect(call, Outcome::kOk).locks.size() == held.size(),
                 "the list is whole");
  for (const Taken& taken : held) Free(stage, taken);
}

void WaitForSeveralKeys(Stage& stage) {
  const Taken held = Take(stage, stage.Key("busy"));
  AcquireRequest both = {
      .key = stage.Key(), .ttl = kEpisodeTtl, .also = {{held.key}}};
  const Answer refusal = stage.Ask(stage.AddCaller(), both, Outcome::kHeld);
  DemandHolder(stage, refusal, held);
  stage.DemandText(refusal, held.key + " is not available");
  both.wait = kEpisodeTtl;
  const Stage::Call waiter =
      stage.ExpectWait(stage.Submit(stage.AddCaller(), both));
  const Caller other = stage.AddCaller();
  const std::vector<WaiterInfo> queue =
      stage.Ask(other, GetRequest{both.key}).waiters;
  stage.Demand(queue.size() == 1 && queue[0].waits_for == held.key,
               "the waiter is shown with its obstacle");
  stage.DemandText(
      stage.Ask(other, AcquireRequest{both.key, kEpisodeTtl}, Outcome::kHeld),
      "reserved");
  Free(stage, held);
  const Taken all = Inherit(stage, waiter);
  stage.Ask(all.caller(), SetValueRequest{held.key, all.token(), "second key"});
  Free(stage, all);
}

void RefuseADeadlock(Stage& stage) {
  const Taken one = Take(stage, stage.Key("one"));
  const Taken two = Take(stage, stage.Key("two"));
  const auto ask = [&](const Taken& own, const Taken& wanted) {
    return stage.Submit(own.caller(),
                        AcquireRequest{.key = wanted.key,
                                       .ttl = kEpisodeTtl,
                                       .wait = kEpisodeTtl,
                                       .holding = {own.token(), own.token()}});
  };
  const Stage::Call waiter = stage.ExpectWait(ask(one, two));
  const std::vector<LockInfo> locks =
      stage.Ask(stage.AddCaller(), GetRequest{one.key}).locks;
  stage.Demand(locks.size() == 1 && locks[0].waits_for == two.key,
               "the holder is shown with what it waits for");
  const Answer refusal = stage.Expect(ask(two, one), Outcome::kDeadlock);
  DemandHolder(stage, refusal, one);
  stage.DemandText(
      refusal,
      absl::StrCat(one.key, " is held by ", HostName(one.caller().host),
                   " for holder, who waits for ", two.key, "; ", two.key,
                   " is held by this caller"));
  Free(stage, one);
  stage.DemandText(stage.Expect(waiter, Outcome::kNotHeld), "holding");
  Free(stage, two);
}

void SharePermits(Stage& stage) {
  const auto permits = [&](uint16_t takes, uint16_t of) {
    return AcquireRequest{.key = stage.Key(),
                          .ttl = kEpisodeTtl,
                          .demand = {.permits = of, .takes = takes}};
  };
  const Taken most = Take(stage, stage.AddCaller(), permits(2, 3));
  const Caller other = stage.AddCaller();
  stage.Ask(other, permits(2, 3), Outcome::kHeld);
  stage.DemandText(stage.Ask(other, permits(0, 0), Outcome::kInvalid),
                   cachalot::Describe(permits(2, 3).demand));
  stage.Ask(other, permits(1, 2), Outcome::kHeld);
  Free(stage, Take(stage, other, permits(2, 4)));
  Free(stage, Take(stage, other, permits(1, 3)));
  Free(stage, most);
}

void RecallACachedLock(Stage& stage) {
  const Taken cached =
      Take(stage, {stage.ListHosts().front()},
           {.key = stage.Key(), .ttl = kEpisodeTtl, .is_cached = true});
  const Stage::Call call = stage.ExpectWait(
      stage.Submit(stage.AddCaller(), AcquireRequest{cached.key, kEpisodeTtl}));
  stage.Demand(stage.LastNotice(cached.call).is_wanted, "the lock is recalled");
  if (stage.Toss()) {
    const Answer refusal = stage.Expect(call, Outcome::kHeld, absl::Seconds(1));
    stage.Demand(refusal.token == cached.token(), "the refusal has the token");
    stage.DemandText(refusal, "cached");
    return Free(stage, cached);
  }
  Free(stage, cached);
  Free(stage, Inherit(stage, call));
}

// The lock of a job is renewed without a request of the application.
void RunAJobAndClose(Stage& stage) {
  const Caller job = stage.AddClient(HolderRole::kJob);
  const Taken held = Take(stage, job, {stage.Key(), absl::Milliseconds(500)});
  const Stage::Call waiter = stage.ExpectWait(Enqueue(stage), absl::Seconds(1));
  stage.Demand(stage.LastNotice(held.call).belief == Belief::kHeld,
               "a job keeps its lock");
  const Stage::Call own = stage.ExpectWait(
      stage.Submit(job, AcquireRequest{held.key, kEpisodeTtl, kEpisodeTtl}));
  stage.Close(job);
  stage.Expect(own, Outcome::kLeaving);
  stage.Demand(stage.LastNotice(held.call).reason == LossReason::kClosed,
               "the close is reported");
  stage.Ask(job, AcquireRequest{held.key, kEpisodeTtl}, Outcome::kLeaving);
  Free(stage, Inherit(stage, waiter));
}

// A release that its holder does not want starts the lock's delay.
void LoseWithDelay(Stage& stage) {
  constexpr absl::Duration kDelay = absl::Milliseconds(200);
  for (const bool is_lost : {true, false}) {
    const Taken held =
        Take(stage, stage.AddCaller(),
             {.key = stage.Key(), .ttl = kEpisodeTtl, .delay = kDelay});
    const Stage::Call waiter = Enqueue(stage);
    stage.Ask(held.caller(),
              ReleaseRequest{held.key, held.token(), "", is_lost});
    if (is_lost) stage.ExpectWait(waiter, kDelay - Stage::kPrompt);
    Free(stage, Inherit(stage, waiter, 2 * Stage::kPrompt));
  }
}

void ReadLocally(Stage& stage) {
  const Taken held = Take(stage, stage.Key());
  stage.Ask(held.caller(), SetValueRequest{held.key, held.token(), "four"});
  stage.Wait(2 * kOneHeartbeat + Stage::kPrompt);
  for (const HostId host : stage.ListHosts()) {
    const Node& node = *stage.world().node(host);
    for (const Answer& answer : {node.LocalLock({held.key}, node.now()),
                                 node.LocalLocks({held.key}, node.now())}) {
      stage.Demand(answer.locks.size() == 1 && answer.locks[0].has_value &&
                       answer.locks[0].token == held.token(),
                   "each member's copy has the lock");
    }
    std::map<std::string, uint64_t> used;
    for (const LimitUse& use : node.ListLimits()) used[use.name] = use.used;
    stage.Demand(used["locks"] == 1 && used["value_bytes"] == 4 &&
                     used.contains("watches") &&
                     used.contains("member_watches"),
                 "each member shows the use of its limits");
  }
  Free(stage, held);
}

void RaiseTheTokens(Stage& stage) {
  const Taken before = Take(stage, stage.Key());
  Free(stage, before);
  const FencingToken floor(before.token().number() + 1'000'000);
  // A member notices the result of such a request with its next timer.
  stage.Expect(stage.Submit(stage.AddCaller(), RaiseTokensRequest{floor}),
               Outcome::kOk, LeaseOptions().retry_min + Stage::kPrompt);
  const Taken after = Take(stage, stage.Key());
  stage.Demand(after.token() > floor, "the tokens have risen");
  Free(stage, after);
}

}  // namespace

std::vector<Episode> ListLockEpisodes() {
  return {{"renewal", HoldAndRenew},
          {"queue", QueueAndHandOver},
          {"timeout", WaitInVain},
          {"values", WriteValues},
          {"watch", WatchLocks},
          {"revocation", RevokeFromHolder},
          {"expiry", ExpireWithDelay},
          {"pages", ListInPages},
          {"several keys", WaitForSeveralKeys},
          {"deadlock", RefuseADeadlock},
          {"semaphore", SharePermits},
          {"cache", RecallACachedLock},
          {"job", RunAJobAndClose},
          {"delay", LoseWithDelay},
          {"local reads", ReadLocally},
          {"raise", RaiseTheTokens},
          {"limits", TryRequestLimits}};
}

}  // namespace cachalot::sim
