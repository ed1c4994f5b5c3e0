#include "sim/calm/stage.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/calm/views.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

Stage::Stage(Simulation& simulation, ClientWorld& clients, Chance chance)
    : simulation_(simulation),
      world_(simulation.world()),
      judge_(simulation.judge()),
      clients_(clients),
      chance_(chance) {}

Stage::~Stage() = default;

void Stage::Observed(const World&, HostId host,
                     const Observation& observation) {
  reports_[host].push_back(observation);
}

std::vector<HostId> Stage::ListHosts() {
  std::vector<HostId> hosts;
  for (const HostId host : world_.hosts()) {
    if (world_.node(host) != nullptr) hosts.push_back(host);
  }
  chance_.Shuffle(hosts);
  return hosts;
}

std::vector<HostId> Stage::ListFollowers() {
  std::vector<HostId> hosts = ListHosts();
  std::erase(hosts, FindSoleLeader(world_));
  return hosts;
}

void Stage::Note(const Notice& notice, ApplicationId application) {
  if (const auto* answer = std::get_if<AnswerRequest>(&notice.what))
    answers_[{application, answer->request}] = answer->answer;
  if (const auto* change = std::get_if<NotifyHolder>(&notice.what))
    notices_[{application, change->request}] = *change;
}

void Stage::Stepped(const World& world, HostId host, const Event&,
                    const Actions& actions) {
  if (const Complaint repeated = repetitions_.Check(world, host, actions))
    Demand(false, Say(HostName(host), " does not repeat ", *repeated));
}

void Stage::BeginEpisode(absl::string_view name) {
  episode_ = absl::StrCat(name, " ", ++episodes_);
  world_.NoteIntervention("episode: " + episode_);
  simulation_.set_subject(absl::StrCat("calm episode \"", episode_, "\""));
  reports_.clear();
}

void Stage::EndEpisode() {
  for (const ApplicationId id : std::exchange(applications_, {})) {
    if (clients_.Find(id) == nullptr) continue;
    Await("a client has finished", kPrompt,
          [&] { return clients_.Find(id)->is_idle(); });
    clients_.Kill(world_, id);
  }
}

std::string Stage::Key(absl::string_view suffix) const {
  return absl::StrCat(episode_, "/", suffix);
}

Caller Stage::AddCaller() {
  return Toss() ? AddClient(HolderRole::kLibrary) : Caller{ListHosts().front()};
}

Caller Stage::AddClient(HolderRole role) {
  const HostId host = ListHosts().front();
  return AddClient(
      {.role = role, .agents = {host}, .home = Toss() ? HostId() : host});
}

Caller Stage::AddClient(const ApplicationOptions& options) {
  const ApplicationId id = clients_.Launch(options);
  clients_.Find(id)->set_listener(
      [this, id](const Notice& notice) { Note(notice, id); });
  applications_.push_back(id);
  return {options.agents.front(), id};
}

Stage::Call Stage::Submit(const Caller& caller, Request request) {
  if (has_failed()) return {caller};
  if (!caller.is_embedded())
    return {
        caller,
        clients_.Find(caller.application)->Submit(world_, std::move(request))};
  return {caller, world_.Submit(caller.host, std::move(request))};
}

Stage::Call Stage::SubmitToNode(HostId host, Request request) {
  if (has_failed()) return {{host}};
  return {{host}, world_.SubmitToNode(host, std::move(request))};
}

void Stage::Withdraw(const Call& call) {
  if (has_failed()) return;
  if (call.caller.is_embedded())
    return world_.Withdraw(call.caller.host, call.request);
  clients_.Find(call.caller.application)->Withdraw(world_, call.request);
}

void Stage::Close(const Caller& client) {
  clients_.Find(client.application)->Close(world_);
}

Answer Stage::Expect(const Call& call, Outcome outcome, absl::Duration within) {
  const std::string claim =
      Say("request ", call.request, " at ", HostName(call.caller.host),
          " is answered \"", outcome, "\"");
  if (!Await(claim, within, [&] { return answers_.contains(IdOf(call)); }))
    return {};
  const Answer& answer = answers_.at(IdOf(call));
  Demand(answer.outcome == outcome,
         Say(claim, ", and not \"", answer.outcome, ": ", answer.text, "\""));
  return answer;
}

Stage::Call Stage::ExpectWait(const Call& call, absl::Duration time) {
  Wait(time);
  Demand(!answers_.contains(IdOf(call)),
         Say("request ", call.request, " waits for ", time));
  return call;
}

NotifyHolder Stage::LastNotice(const Call& call) const {
  const auto found = notices_.find(IdOf(call));
  return found == notices_.end() ? NotifyHolder{.belief = Belief::kHeld}
                                 : found->second;
}

Answer Stage::Inspect(const std::string& key) const {
  const LockTable& table = judge_.table(judge_.clusters().back());
  return table.Get({.key = key}, table.time());
}

LockInfo Stage::HolderOf(const std::string& key) const {
  const std::vector<LockInfo> locks = Inspect(key).locks;
  return locks.empty() ? LockInfo() : locks.front();
}

void Stage::ExpectHeld(const std::string& key, absl::Duration time) {
  const FencingToken token = HolderOf(key).token;
  Wait(time);
  Demand(!token.IsNone() && HolderOf(key).token == token,
         Say(key, " stays held for ", time));
}

void Stage::AwaitFree(const std::string& key, absl::Duration within) {
  Await(key + " is free", within, [&] { return HolderOf(key).token.IsNone(); });
}

void Stage::AwaitWaiters(const std::string& key, size_t count,
                         absl::Duration within) {
  Await(Say(key, " has ", count, " waiters"), within,
        [&] { return Inspect(key).waiters.size() == count; });
}

void Stage::DemandCount(absl::string_view what, uint64_t count, uint64_t min,
                        uint64_t max) {
  Demand(min <= count && count <= max,
         Say("there are ", min, " to ", max, " ", what, ", and not ", count));
}

bool Stage::Await(absl::string_view claim, absl::Duration within,
                  absl::FunctionRef<bool()> is_true) {
  return simulation_.Await(claim, {within, std::min(within / 20, kPrompt)},
                           is_true);
}

void Stage::AwaitNone(absl::string_view claim, absl::Duration within,
                      absl::FunctionRef<std::string(const World&)> find) {
  simulation_.AwaitNone(claim, {within, within / 50},
                        [&] { return find(world_); });
}

void Stage::DemandText(const Answer& answer, absl::string_view part) {
  Demand(absl::StrContains(answer.text, part),
         absl::StrCat("\"", answer.text, "\" mentions \"", part, "\""));
}

}  // namespace cachalot::sim
