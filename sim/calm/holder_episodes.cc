#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/calm/episodes.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"

namespace cachalot::sim {
namespace {

// A pause before the next connection, and one before a request is repeated.
constexpr absl::Duration kReconnectMax = absl::Milliseconds(150);
// The same with the longest pause between two connections.
constexpr absl::Duration kRedialMax = absl::Milliseconds(550);

// Counts the messages of one client and its agents while it exists, and
// inflicts a mishap on some of them.
class Tap {
 public:
  Tap(Stage& stage, const Caller& client, Mishap mishap = Mishap::kNone,
      uint64_t first = 1, uint64_t last = UINT64_MAX)
      : clients_(stage.clients()), connections_(clients_.connection_count()) {
    clients_.set_misfortune([=, this](const Connections::Ends& ends) {
      if (ends.application != client.application) return Mishap::kNone;
      ++messages_;
      return first <= messages_ && messages_ <= last ? mishap : Mishap::kNone;
    });
  }
  Tap(const Tap&) = delete;
  Tap& operator=(const Tap&) = delete;
  ~Tap() { clients_.set_misfortune(nullptr); }

  uint64_t messages() const { return messages_; }
  uint64_t connections() const {
    return clients_.connection_count() - connections_;
  }

 private:
  ClientWorld& clients_;
  uint64_t connections_;
  uint64_t messages_ = 0;
};

Caller AddRemoteClient(Stage& stage, size_t agents,
                       HolderRole role = HolderRole::kLibrary) {
  std::vector<HostId> hosts = stage.ListHosts();
  hosts.resize(agents);
  return stage.AddClient(
      {.role = role, .agents = hosts, .has_one_name = stage.Toss()});
}

void DemandUndisturbed(Stage& stage, const Taken& held) {
  stage.Demand(stage.LastNotice(held.call).belief == Belief::kHeld &&
                   stage.HolderOf(held.key).token == held.token(),
               "the client keeps its lock");
}

void CountAClientsMessages(Stage& stage) {
  const Caller client = AddRemoteClient(stage, 2);
  std::vector<Taken> held;
  for (const char* key : {"a", "b", "c"}) {
    const Tap tap(stage, client);
    held.push_back(Take(stage, client, {stage.Key(key), kEpisodeTtl}));
    // The first lock needs a connection, a greeting and a listener.
    stage.DemandCount("messages for a lock", tap.messages(), 2,
                      held.size() == 1 ? 6 : 2);
  }
  const Tap tap(stage, client);
  for (const Taken& taken : held)
    stage.Submit(client, RenewRequest{taken.key, taken.token(), kEpisodeTtl});
  stage.Wait(absl::Milliseconds(2500));
  stage.DemandCount("messages for a batch and two greetings", tap.messages(), 6,
                    6);
  for (const Taken& taken : held) Free(stage, taken);
  stage.Wait(absl::Milliseconds(1500));
  stage.DemandCount("messages after three releases", tap.messages(), 12, 12);
}

// The lock, a wait and a watch follow the client to its second agent.
void FailOverAClient(Stage& stage) {
  for (const Mishap mishap : {Mishap::kBreak, Mishap::kSilence}) {
    const Caller client = AddRemoteClient(stage, 2);
    const Taken held =
        Take(stage, client, {stage.Key("own"), absl::Seconds(4)});
    const Taken other = Take(stage, stage.Key());
    const Stage::Call waiter = stage.ExpectWait(stage.Submit(
        client, AcquireRequest{other.key, kEpisodeTtl, kEpisodeTtl}));
    const Stage::Call later = Enqueue(stage);
    WatchRequest watch = {.key = held.key, .wait = kEpisodeTtl};
    watch.from = stage.Ask(client, watch).news.next;
    const Stage::Call watcher = stage.ExpectWait(stage.Submit(client, watch));
    const Tap tap(stage, client);
    stage.clients().Inflict(stage.world(), client.application, mishap);
    // A silent agent is greeted after an eighth of the lease, and has as long
    // to answer.
    stage.Expect(
        stage.Submit(client, SetValueRequest{held.key, held.token(), "moved"}),
        Outcome::kOk,
        kReconnectMax + absl::Seconds(mishap == Mishap::kBreak ? 0 : 1));
    stage.Expect(watcher, Outcome::kOk);
    stage.DemandCount("new connections", tap.connections(), 1, 1);
    DemandUndisturbed(stage, held);
    const LockInfo moved = stage.HolderOf(held.key);
    stage.Demand(moved.holder_name != HostName(client.host) &&
                     moved.lease_remaining < absl::Seconds(4) - Stage::kPrompt,
                 "the lock has moved with the rest of its lease");
    Free(stage, other);
    Free(stage, Inherit(stage, waiter));
    Free(stage, Inherit(stage, later));
    stage.Ask(other.caller(), RevokeRequest{held.key, held.token(), "why"});
    stage.Await("the new agent notifies the client", Stage::kPrompt,
                [&] { return stage.LastNotice(held.call).text == "why"; });
    Free(stage, held);
  }
}

// The connection breaks with the request, or with its reply.
void LoseEachKindOfMessage(Stage& stage) {
  const Caller client = AddRemoteClient(stage, 1 + stage.chance().Below(2));
  for (const uint64_t lost : {1U, 2U}) {
    const std::string key = stage.Key(absl::StrCat(lost));
    const auto ask = [&](const Request& request,
                         Outcome outcome = Outcome::kOk) {
      stage.Wait(kReconnectMax);
      const Tap tap(stage, client, Mishap::kBreak, lost, lost);
      return stage.Expect(stage.Submit(client, request), outcome,
                          kReconnectMax);
    };
    const FencingToken token = ask(AcquireRequest{key, kEpisodeTtl}).token;
    ask(AcquireRequest{key, kEpisodeTtl}, Outcome::kHeld);
    ask(RenewRequest{key, token, kEpisodeTtl});
    ask(SetValueRequest{key, token, "once"});
    stage.DemandCount(
        "events of a grant and a write",
        ask(GetRequest{.key = key, .with_events = true}).news.events.size(), 2,
        2);
    ask(RevokeRequest{.key = stage.Key("free"), .reason = "why"},
        Outcome::kUnknown);
    ask(ReleaseRequest{key, token});
    stage.AwaitFree(key);
  }
}

// The client reaches no agent for longer than its requests may take.
void CutOffAClient(Stage& stage) {
  const size_t agents = 1 + stage.chance().Below(2);
  const Caller client = AddRemoteClient(stage, agents);
  const Taken brief =
      Take(stage, client, {stage.Key("brief"), absl::Seconds(2)});
  const Taken released =
      Take(stage, client, {stage.Key("released"), kEpisodeTtl});
  const Taken kept = Take(stage, client, {stage.Key("kept"), kEpisodeTtl});
  {
    const Tap tap(stage, client, Mishap::kBreak, 2);
    const Stage::Call granted = stage.ExpectWait(
        stage.Submit(client, AcquireRequest{stage.Key(), kEpisodeTtl}));
    const Stage::Call unsent =
        stage.Submit(client, AcquireRequest{stage.Key("unsent"), kEpisodeTtl});
    const Stage::Call release =
        stage.Submit(client, ReleaseRequest{released.key, released.token()});
    stage.ExpectWait(unsent, kRequestTimeout - Stage::kPrompt / 2);
    stage.DemandText(stage.Expect(unsent, Outcome::kUnavailable), "closed");
    stage.Expect(granted, Outcome::kUnknown);
    stage.Expect(release, Outcome::kUnknown);
    stage.Demand(stage.LastNotice(brief.call).reason == LossReason::kExpired,
                 "the client's own clock ends a lease");
    stage.DemandCount("attempts to connect", tap.connections(), 14 * agents,
                      16 * agents);
  }
  stage.AwaitFree(released.key, kRedialMax);
  stage.AwaitFree(stage.Key());
  DemandUndisturbed(stage, kept);
  Free(stage, kept);
}

// It must end in time, although nothing that it sends arrives.
void CloseASilentClient(Stage& stage) {
  const Caller client = AddRemoteClient(stage, 1);
  const Taken first = Take(stage, client, {stage.Key("a"), kEpisodeTtl});
  const Taken second = Take(stage, client, {stage.Key("b"), kEpisodeTtl});
  const Tap tap(stage, client, Mishap::kSilence);
  const Stage::Call write =
      stage.Submit(client, SetValueRequest{second.key, second.token(), "x"});
  const Stage::Call release =
      stage.Submit(client, ReleaseRequest{first.key, first.token()});
  stage.Close(client);
  stage.ExpectWait(write, kRequestTimeout - Stage::kPrompt);
  stage.Expect(release, Outcome::kUnknown, 2 * Stage::kPrompt);
  stage.DemandText(
      stage.Expect(write, Outcome::kUnknown, absl::Seconds(1) + Stage::kPrompt),
      "no answer");
  stage.DemandCount("attempts to connect", tap.connections(), 3, 4);
  ScriptedClient heir(
      stage, client.host,
      {.secret = client.application.value(), .first_caller = kCertificateName});
  for (const Taken& taken : {first, second})
    heir.Ask(About(LocalOperation::kRelease, taken.key, taken.token()));
}

// The supervisor of a job continues with a copy of its holder.
void TakeOverAJob(Stage& stage) {
  const Caller job = AddRemoteClient(stage, 2, HolderRole::kJob);
  const Taken held = Take(stage, job, {stage.Key(), absl::Milliseconds(800)});
  stage.clients().Inflict(stage.world(), job.application,
                          Mishap::kAgentSeesClose);
  stage.clients().Find(job.application)->TakeOver(stage.world());
  const Tap tap(stage, job);
  stage.Await("the lock has moved", Stage::kPrompt, [&] {
    return stage.HolderOf(held.key).holder_name != HostName(job.host);
  });
  stage.Wait(absl::Seconds(1));
  DemandUndisturbed(stage, held);
  // A connection, five renewals and ten greetings.
  stage.DemandCount("messages of a job", tap.messages(), 28, 38);
  // The lock of a remote job that is stopped lasts for one more lease.
  stage.clients()
      .Find(job.application)
      ->Pause(stage.world().now() + absl::Seconds(1));
  stage.ExpectHeld(held.key, absl::Milliseconds(550));
  stage.AwaitFree(held.key, absl::Milliseconds(250) + 2 * Stage::kPrompt);
  stage.Wait(absl::Milliseconds(450));  // until the job resumes
}

void ReleaseThroughAnotherProcess(Stage& stage) {
  for (const HolderRole role : {HolderRole::kLibrary, HolderRole::kScript}) {
    const HostId host = stage.ListHosts().front();
    const Caller client =
        stage.AddClient({.role = role, .agents = {host}, .home = host});
    const Taken held = Take(stage, client, {stage.Key(), kEpisodeTtl});
    stage.Demand(held.grant.is_portable, "the lock is portable");
    const bool is_script = role == HolderRole::kScript;
    if (is_script) stage.clients().Kill(stage.world(), client.application);
    ScriptedClient(stage, host, {is_script ? 0 : client.application.value()})
        .Ask(About(LocalOperation::kRelease, held.key, held.token()));
    stage.Wait(Stage::kPrompt);
    stage.Demand(
        is_script || stage.LastNotice(held.call).belief == Belief::kLost,
        "the holder is notified");
  }
}

// A command has the token of a lock that only one agent knows.
void SearchForALock(Stage& stage) {
  const std::vector<HostId> hosts = stage.ListHosts();
  const std::string key = stage.Key();
  const FencingToken token =
      ScriptedClient(stage, hosts[2]).Ask(MakeAcquire(key)).answer.token;
  const auto search = [&](const std::vector<HostId>& agents,
                          GrantRequest request, Outcome outcome,
                          uint64_t connections) {
    const Caller command = stage.AddClient(
        {.role = HolderRole::kScript, .agents = agents, .home = hosts[2]});
    const Tap tap(stage, command);
    const RequestId id =
        stage.clients()
            .Find(command.application)
            ->Search(stage.world(), {.what = std::move(request)},
                     kRequestTimeout);
    stage.Expect({command, id}, outcome,
                 connections == 1 ? Stage::kPrompt : kRedialMax);
    stage.DemandCount("connections of a search", tap.connections(), connections,
                      3 * connections - 2);
  };
  const GrantRequest::Renew renew = {{.ttl = 2 * kEpisodeTtl}};
  search({hosts[0]}, {key, token, "", renew}, Outcome::kNotHeld, 1);
  search({hosts[0], hosts[1]}, {key, token, "", renew}, Outcome::kNotHeld, 2);
  search(hosts, {key, {}, "script", renew}, Outcome::kNotHeld, 1);
  search({hosts[2]}, {key, {}, "script", GrantRequest::Write{"found"}},
         Outcome::kOk, 1);
  search(hosts, {key, token, "", renew}, Outcome::kOk, 3);
  stage.Demand(
      stage.HolderOf(key).lease_remaining > kEpisodeTtl &&
          stage.Inspect(key).values == std::vector<std::string>{"found"},
      "the lock is renewed and written");
  search(hosts, {key, token, "", GrantRequest::Release()}, Outcome::kOk, 3);
}

// The commands that follow `lock` may each reach another agent.
void UseAScriptsLockEverywhere(Stage& stage) {
  const std::vector<HostId> hosts = stage.ListHosts();
  const auto add_command = [&](HostId agent) {
    return stage.AddClient(
        {.role = HolderRole::kScript, .agents = {agent}, .home = agent});
  };
  const Taken held =
      Take(stage, add_command(hosts[0]), {stage.Key(), kEpisodeTtl});
  stage.clients().Kill(stage.world(), held.caller().application);
  const auto act = [&](HostId agent, auto what) {
    const Caller command = add_command(agent);
    const RequestId id =
        stage.clients()
            .Find(command.application)
            ->Search(stage.world(),
                     {.what = GrantRequest{held.key, held.token(), "", what}},
                     kRequestTimeout);
    stage.Expect({command, id}, Outcome::kOk, 4 * Stage::kPrompt);
  };
  act(hosts[1], GrantRequest::Renew{{.ttl = 3 * kEpisodeTtl}});
  act(hosts[2], GrantRequest::Write{"moved"});
  stage.Demand(
      stage.HolderOf(held.key).lease_remaining > kEpisodeTtl &&
          stage.Inspect(held.key).values == std::vector<std::string>{"moved"},
      "the lock is renewed and written");
  act(hosts[1], GrantRequest::Release());
}

}  // namespace

std::vector<Episode> ListHolderEpisodes() {
  return {{"client's cost", CountAClientsMessages},
          {"client's failover", FailOverAClient},
          {"lost messages", LoseEachKindOfMessage},
          {"no agent", CutOffAClient},
          {"silent close", CloseASilentClient},
          {"takeover", TakeOverAJob},
          {"foreign release", ReleaseThroughAnotherProcess},
          {"search", SearchForALock},
          {"script's lock", UseAScriptsLockEverywhere}};
}

}  // namespace cachalot::sim
