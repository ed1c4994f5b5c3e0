#include "sim/agents/client_world.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "absl/algorithm/container.h"
#include "engine/node/node.h"
#include "sim/agents/describe_arrival.h"

namespace cachalot::sim {

namespace {

constexpr uint64_t kTurnsAtOnceMax = 10'000;
constexpr int kConnectionsPerAgentMax = 3;  // rule 5 of the contract

}  // namespace

ClientWorld::ClientWorld(const ClientWorldOptions& options,
                         ChoiceSource* choices, Judge* judge,
                         LockWorkload* workload)
    : options_(options),
      judge_(judge),
      workload_(workload),
      choices_(choices),
      chance_(choices, "agents"),
      connections_(options.latency, choices) {}

ClientWorld::~ClientWorld() = default;

// --- Agents ------------------------------------------------------------------

bool ClientWorld::Listens(const World& world, HostId host) const {
  return options_.has_agents && world.node(host) != nullptr;
}

void ClientWorld::Started(const World& world, HostId host) {
  agents_.try_emplace(
      host, host,
      CustodianOptions{.lease = world.node(host)->options().lease,
                       .limits = options_.limits,
                       .salt = (host.value() << 56) + (world.steps() << 24),
                       .embedder = SharedBytes(options_.embedder_name)},
      judge_);
  if (options_.has_embedders && Listens(world, host)) {
    agents_.at(host).Embed(world, Chance(choices_, "embedder", host.value()));
  }
}

void ClientWorld::Stepped(const World& world, HostId host, const Event& event,
                          const Actions& actions) {
  if (actions.empty() && !std::holds_alternative<TurnEnded>(event)) return;
  const auto agent = agents_.find(host);
  if (agent == agents_.end()) return;
  agent->second.Stepped(world, actions);
  SendReplies(world, host, agent->second);
  const uint64_t entries = judge_->counters().entries;
  if (options_.has_agents &&
      std::exchange(entries_checked_, entries) != entries) {
    CheckWrites(world, host);
  }
}

void ClientWorld::CheckWrites(const World& world, HostId host) {
  for (const ClusterId cluster : judge_->clusters()) {
    const Complaint complaint =
        answers_.CheckValues(cluster, judge_->table(cluster), world.now());
    if (complaint.has_value()) judge_->Complain(world, host, *complaint);
  }
}

void ClientWorld::Stopping(const World& world, HostId host) {
  const auto agent = agents_.find(host);
  if (agent == agents_.end()) return;
  if (auto& embedder = agent->second.embedder()) embedder->Exit(world);
  agents_.erase(agent);
  chance_.BeginItem();
  connections_.NoteAgentStopped(world.now(), host,
                                !chance_.Happens(Rate::Percent(30)));
}

// A process that is stopped by a signal hands its clients' locks over.
bool ClientWorld::DefersLeave(const World& world, HostId host,
                              const LeaveRequested& how) {
  const auto agent = agents_.find(host);
  if (agent == agents_.end()) return false;
  chance_.BeginItem();
  agent->second.BeginLeave(
      world, how,
      how.comes_back || (how.is_forced && chance_.Happens(Rate::Percent(50))));
  return true;
}

bool ClientWorld::IsLeaving(HostId host) const {
  const auto agent = agents_.find(host);
  return agent != agents_.end() && agent->second.is_leaving();
}

bool ClientWorld::HasPromises(const World& world) const {
  return absl::c_any_of(agents_, [&world](const auto& agent) {
    return agent.second.promised_until() > world.Read(agent.first).slow;
  });
}

RequestId ClientWorld::Submit(const World& world, HostId host, Request&& body) {
  last_embedded_ = last_embedded_.Next();
  agents_.at(host).Call(world).Submit(world.Read(host), last_embedded_,
                                      std::move(body));
  return last_embedded_;
}

void ClientWorld::Withdraw(const World& world, HostId host, RequestId request) {
  agents_.at(host).Call(world).Withdraw(world.Read(host), request);
}

void ClientWorld::TakeNotices(std::vector<Notice>& notices) {
  for (Notice& notice : notices_) notices.push_back(std::move(notice));
  notices_.clear();
}

void ClientWorld::SendReplies(const World& world, HostId host, Agent& agent) {
  if (!agent.has_output()) return;
  for (Notice& notice : std::exchange(agent.notices(), {})) {
    if (workload_ != nullptr) workload_->Learn(world, notice);
    if (embedded_listener_) embedded_listener_(notice);
    notices_.push_back(std::move(notice));
  }
  for (auto& [connection, reply] : std::exchange(agent.replies(), {})) {
    Send(world, connection, Side::kClient,
         Replied{std::move(reply), world.node(host)->identity().cluster});
  }
  for (const ConnectionId id : std::exchange(agent.closes(), {}))
    connections_.Close(world.now(), id, Side::kAgent);
}

// --- Applications ------------------------------------------------------------

ApplicationId ClientWorld::Launch(const ApplicationOptions& options) {
  last_application_ = last_application_.Next();
  processes_.emplace(last_application_,
                     Process{Application(last_application_, options,
                                         {judge_, &answers_, workload_})});
  return last_application_;
}

ConnectionId ClientWorld::Connect(const World& world, Connections::Ends ends,
                                  ClientIdentity identity,
                                  std::function<void(Replied&&)> on_reply) {
  ends.application = last_application_ = last_application_.Next();
  identity.caller = last_application_.value();
  identity.process = identity.is_remote() ? 0 : identity.caller;
  identities_.emplace_back(identity, identity.principal == kRestrictedPrincipal
                                         ? kRestrictedName
                                         : kUserName);
  const ConnectionId id = connections_.Open(world.now(), ends);
  bare_connections_[id] = std::move(on_reply);
  return id;
}

Application* ClientWorld::Find(ApplicationId id) {
  const auto found = processes_.find(id);
  return found == processes_.end() ? nullptr : &found->second.application;
}

void ClientWorld::Kill(const World& world, ApplicationId id) {
  Find(id)->Die(world, connections_.NoteDeath(world.now(), id));
  processes_.erase(id);
}

void ClientWorld::Finish(const World& world) {
  while (!processes_.empty()) Kill(world, processes_.begin()->first);
}

void ClientWorld::Inflict(const World& world, ApplicationId id, Mishap mishap) {
  for (const auto& [link, open] : processes_.at(id).links) {
    connections_.Inflict(world.now(), open.first, Side::kAgent, mishap);
  }
}

void ClientWorld::Stop(World& /*world*/) {
  options_.has_embedders = false;
  for (auto& [host, agent] : agents_) {
    if (auto& embedder = agent.embedder()) embedder->Stop();
  }
  misfortune_ = nullptr;
  connections_.set_latency(ClientWorldOptions().latency);
}

void ClientWorld::RunApplication(const World& world, ApplicationId id,
                                 Process& process) {
  Application& application = process.application;
  application.RunTurn(world);
  HolderOutput& out = application.output();
  for (auto& [link, request] : std::exchange(out.sends, {})) {
    const auto open = process.links.find(link);
    if (open == process.links.end()) continue;
    Send(world, open->second.first, Side::kAgent,
         ToLocalRequest(std::move(request)));
  }
  for (const LinkId link : std::exchange(out.closes, {})) {
    const auto open = process.links.extract(link);
    if (open.empty()) continue;
    connections_.Close(world.now(), open.mapped().first, Side::kClient);
  }
  for (const OpenLink& open : std::exchange(out.opens, {})) {
    const ApplicationOptions& options = application.options();
    const HostId host = application.Resolve(open.agent);
    const bool is_local = host == options.home;
    const bool is_direct = is_local && !options.has_proxy;
    process.links[open.link] = {
        connections_.Open(world.now(), {id, open.link, host, is_direct,
                                        /*has_lifeline=*/is_direct}),
        open.agent};
    identities_.emplace_back(
        ClientIdentity{
            .principal = 1,
            .process = is_local ? id.value() : 0,
            .machine = is_local ? 0 : id.value(),
            .caller = options.caller != 0 ? options.caller : id.value()},
        is_local ? kUserName : kCertificateName);
    const auto count = absl::c_count_if(process.links, [&](const auto& other) {
      return other.second.second == open.agent;
    });
    if (count > kConnectionsPerAgentMax) {
      judge_->Complain(world, host,
                       Say("holder ", id, " has ", count, " connections here"));
    }
  }
}

// --- Connections and time ----------------------------------------------------

void ClientWorld::Send(const World& world, ConnectionId id, Side to,
                       Arrival&& what) {
  const Mishap mishap =
      misfortune_ ? misfortune_(connections_.ends(id)) : Mishap::kNone;
  const bool is_here =
      mishap != Mishap::kNone && mishap <= kLastConnectionMishap;
  if (is_here) connections_.Inflict(world.now(), id, to, mishap);
  connections_.Send(world.now(), id, to, std::move(what));
}

// The kernel accepts a connection, also for a process that is paused.
void ClientWorld::Accept(const World& world, ConnectionId id) {
  const Connections::Ends& ends = connections_.ends(id);
  if (!Listens(world, ends.host)) {
    return connections_.NoteAgentStopped(world.now(), ends.host,
                                         /*is_noticed=*/true);
  }
  const auto& [identity, name] = identities_[id.value() - 1];
  agents_.at(ends.host).Receive(
      world, {id, Opened{}, identity, name, ends.has_lifeline, ends.is_direct});
  Send(world, id, Side::kClient, Opened{});
}

void ClientWorld::Deliver(const World& world,
                          Connections::Delivery&& delivery) {
  const ConnectionId id = delivery.connection;
  const Connections::Ends& ends = connections_.ends(id);
  if (delivery.to == Side::kClient && bare_connections_.contains(id)) {
    if (auto* const replied = std::get_if<Replied>(&delivery.what))
      bare_connections_.at(id)(std::move(*replied));
  } else if (delivery.to == Side::kClient) {
    Process& process = processes_.at(ends.application);
    if (std::holds_alternative<Closed>(delivery.what)) {
      connections_.Close(world.now(), id, Side::kClient);
      process.links.erase(ends.link);
    }
    process.application.Receive(world, ends.link, ends.host,
                                std::move(delivery.what));
  } else if (std::holds_alternative<Opened>(delivery.what)) {
    Accept(world, id);
  } else {
    if (const auto* const request = std::get_if<LocalRequest>(&delivery.what))
      uses_.Note(*request, ends.is_direct);
    agents_.at(ends.host).Receive(world, {id, std::move(delivery.what)});
  }
}

RealInstant ClientWorld::NextDue() const {
  RealInstant next = connections_.NextDue();
  for (const auto& [host, agent] : agents_) next = std::min(next, agent.due());
  for (const auto& [id, process] : processes_) {
    next = std::min(next, process.application.due());
  }
  return next;
}

void ClientWorld::RunNext(World& world) {
  const RealInstant now = world.now();
  turns_ = std::exchange(last_turn_, now) == now ? turns_ + 1 : 0;
  if (turns_ == kTurnsAtOnceMax) {
    return judge_->Complain(world, HostId(1), "an agent or a holder spins");
  }
  if (connections_.NextDue() <= now) {
    std::optional<Connections::Delivery> delivery = connections_.TakeNext();
    if (!delivery.has_value()) return;
    if (world.trace().is_on()) {
      const Connections::Ends& ends = connections_.ends(delivery->connection);
      world.trace().Line(
          now,
          Say(HostName(ends.host), delivery->to == Side::kAgent ? " <" : " >"),
          Say("holder ", ends.application, ", link ", ends.link, ": ",
              DescribeArrival(delivery->what)));
    }
    return Deliver(world, *std::move(delivery));
  }
  for (auto& [host, agent] : agents_) {
    if (agent.due() > now) continue;
    agent.RunTurn(world);
    return SendReplies(world, host, agent);
  }
  for (auto& [id, process] : processes_) {
    if (process.application.due() <= now) {
      return RunApplication(world, id, process);
    }
  }
}

std::string ClientWorld::FindLeftover(const World& world,
                                      bool with_late_copies) const {
  for (const auto& [id, process] : processes_) {
    const Application& application = process.application;
    if (application.has_unanswered() || !application.held().empty()) {
      return Say("holder ", id, " has not finished");
    }
  }
  for (const auto& [host, agent] : agents_) {
    const auto& embedder = agent.embedder();
    if (embedder.has_value() && !embedder->is_idle()) {
      return Say("the embedder of ", HostName(host), " has not finished");
    }
  }
  for (const auto& [host, agent] : agents_) {
    const ClusterId cluster = world.node(host)->identity().cluster;
    if (cluster.IsNone()) continue;
    return answers_
        .CheckReleased(cluster, judge_->table(cluster), with_late_copies)
        .value_or("");
  }
  return "";
}

}  // namespace cachalot::sim
