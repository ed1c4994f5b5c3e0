#ifndef SIM_AGENTS_CLIENT_WORLD_H_
#define SIM_AGENTS_CLIENT_WORLD_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/agent/shares.h"
#include "sim/agents/agent.h"
#include "sim/agents/application.h"
#include "sim/agents/connections.h"
#include "sim/agents/mishap.h"
#include "sim/agents/request_uses.h"
#include "sim/checkers/true_answers.h"
#include "sim/clients/workload.h"
#include "sim/world/world.h"

namespace cachalot::sim {

struct ClientWorldOptions {
  bool has_agents = false;     // members accept connections
  bool has_embedders = false;  // each agent's process runs an EmbeddedProgram
  AgentLimits limits;
  Delay latency = {absl::Microseconds(20), absl::Milliseconds(2)};
  std::string embedder_name;  // CustodianOptions::embedder
};

// What lies outside the nodes: a Custodian in each process,
// applications, and the connections between them. It is to be the gateway of
// its world.
class ClientWorld : public Workload, public Gateway {
 public:
  // Decides on each message. A mishap of a process is its own to carry out.
  using Misfortune = std::function<Mishap(const Connections::Ends&)>;

  // The pointers outlive this object. `workload` may be null.
  ClientWorld(const ClientWorldOptions& options, ChoiceSource* choices,
              Judge* judge, LockWorkload* workload);
  ~ClientWorld() override;

  void Started(const World& world, HostId host) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;
  void Stopping(const World& world, HostId host) override;
  bool DefersLeave(const World& world, HostId host,
                   const LeaveRequested& how) override;

  // Its node may not have heard of it yet.
  bool IsLeaving(HostId host) const;
  // An agent would wait before it leaves, if only for a dead application.
  bool HasPromises(const World& world) const;

  RealInstant NextDue() const override;
  void RunNext(World& world) override;

  // The ids of these requests differ from those of the nodes.
  RequestId Submit(const World& world, HostId host, Request&& body) override;
  void Withdraw(const World& world, HostId host, RequestId request) override;
  void TakeNotices(std::vector<Notice>& notices) override;
  // It gets each notice at once, within the step that causes it.
  void set_embedded_listener(Application::Listener listener) {
    embedded_listener_ = std::move(listener);
  }

  ApplicationId Launch(const ApplicationOptions& options);
  void Kill(const World& world, ApplicationId id);
  // Null if it is dead.
  Application* Find(ApplicationId id);
  // On all its connections.
  void Inflict(const World& world, ApplicationId id, Mishap mishap);
  void set_misfortune(Misfortune misfortune) {
    misfortune_ = std::move(misfortune);
  }
  // A connection of a process without a holder. It sets the application of
  // `ends`. Requests go through Send(), and replies to `on_reply`.
  ConnectionId Connect(const World& world, Connections::Ends ends,
                       ClientIdentity identity,
                       std::function<void(Replied&&)> on_reply);
  void Send(const World& world, ConnectionId id, Side to, Arrival&& what);
  Connections& connections() { return connections_; }
  const RequestUses& uses() const { return uses_; }
  uint64_t connection_count() const { return identities_.size(); }
  // REQUIRES: an agent runs there.
  const Custodian& custodian(HostId host) const {
    return agents_.at(host).custodian();
  }

  // No more mishaps or long delays, and the embedders finish.
  void Stop(World& world) override;
  // At the end of a run: completes the history.
  void Finish(const World& world) override;

  // What applications have left open, or left held against their will. For
  // people; empty if there is nothing.
  std::string FindLeftover(const World& world, bool with_late_copies) const;

 private:
  struct Process {
    Application application;
    // Its open links, with their entries in its list of agents.
    std::map<LinkId, std::pair<ConnectionId, size_t>> links;
  };

  void Deliver(const World& world, Connections::Delivery&& delivery);
  bool Listens(const World& world, HostId host) const;
  void Accept(const World& world, ConnectionId id);
  void SendReplies(const World& world, HostId host, Agent& agent);
  void RunApplication(const World& world, ApplicationId id, Process& process);
  void CheckWrites(const World& world, HostId host);

  ClientWorldOptions options_;
  Judge* judge_;
  LockWorkload* workload_;
  TrueAnswers answers_;
  ChoiceSource* choices_;
  Chance chance_;
  Misfortune misfortune_;
  Connections connections_;
  std::map<HostId, Agent> agents_;
  std::map<ApplicationId, Process> processes_;
  // By connection, with the name for the access rules.
  std::vector<std::pair<ClientIdentity, std::string>> identities_;
  std::map<ConnectionId, std::function<void(Replied&&)>> bare_connections_;
  RequestUses uses_;
  ApplicationId last_application_;
  RequestId last_embedded_ = EmbeddedCaller::kIdsAbove;
  std::vector<Notice> notices_;
  Application::Listener embedded_listener_;
  uint64_t entries_checked_ = 0;
  // Turns since time last advanced.
  RealInstant last_turn_;
  uint64_t turns_ = 0;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_CLIENT_WORLD_H_
