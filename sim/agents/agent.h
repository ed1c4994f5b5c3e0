#ifndef SIM_AGENTS_AGENT_H_
#define SIM_AGENTS_AGENT_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/agent/custodian.h"
#include "sim/agents/connections.h"
#include "sim/agents/embedded_caller.h"
#include "sim/agents/embedded_program.h"
#include "sim/audit/agent_audit.h"
#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The access rules of each agent allow this principal only keys with this
// prefix, and any other principal everything.
inline constexpr uint64_t kRestrictedPrincipal = 3;
inline constexpr char kUnrestrictedPrefix[] = "open-";

// Drives the Custodian of one process, as io/local does with sockets.
class Agent {
 public:
  struct Incoming {
    ConnectionId connection;
    Arrival what;
    // Of Opened.
    ClientIdentity identity;
    std::string name;
    bool has_lifeline = false;
    bool is_direct = false;
  };

  // `judge` outlives this object.
  Agent(HostId host, const CustodianOptions& options, Judge* judge);
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  void Embed(const World& world, Chance chance);
  // Nothing if the process has no program of its own.
  std::optional<EmbeddedProgram>& embedder() { return embedder_; }
  const std::optional<EmbeddedProgram>& embedder() const { return embedder_; }

  // For the workloads. They share the connection kEmbedder with embedder().
  EmbeddedCaller& Call(const World& world);
  // What that caller was told. To be moved from, and cleared.
  std::vector<Notice>& notices() { return notices_; }

  void Receive(const World& world, Incoming&& incoming);
  void Stepped(const World& world, const Actions& actions);
  // The node leaves once the holders have had their time.
  void BeginLeave(const World& world, const LeaveRequested& how,
                  bool hands_over);

  bool is_leaving() const { return custodian_.leave().has_begun(); }
  // Until then a client may count on a lock that ends with this member.
  SlowInstant promised_until() const {
    return custodian_.grants().session_promised_until();
  }
  const Custodian& custodian() const { return custodian_; }
  RealInstant due() const { return due_; }
  void RunTurn(World& world);
  bool has_output() {
    return !notices_.empty() || !replies().empty() || !closes_.empty();
  }
  // To be moved from, and cleared.
  std::vector<SendReply>& replies() { return replies_; }
  std::vector<ConnectionId>& closes() { return closes_; }

 private:
  // Keeps each action for the moment at which a real process carries it out.
  void Step(const Now& now, AgentEvent&& event);
  void Handle(const World& world, const Now& now, Incoming&& incoming,
              bool has_hung_up);
  void Accept(const Now& now, const Incoming& incoming);
  void Close(const Now& now, ConnectionId id);
  void Greet(const World& world);
  void Submit(World& world);
  void DeliverToEmbedder(const World& world);
  RealInstant FindDue(const World& world) const;
  void TellPromises(const World& world);
  void ReportAudit(const World& world);

  HostId host_;
  Judge* judge_;
  Custodian custodian_;
  AgentAudit audit_{{kRestrictedName, kUnrestrictedPrefix}};
  size_t remote_max_;  // with the spare ones
  const StepAgent step_ = [this](const Now& now, AgentEvent&& event) {
    Step(now, std::move(event));
  };
  AgentActions spare_;
  std::vector<RequestSubmitted> submissions_;
  std::vector<RequestId> withdrawals_;
  std::vector<LeaveRequested> leaves_;
  std::vector<SendReply> replies_;
  std::vector<SendGreeting> greetings_;
  std::vector<EmbedderEvent> undelivered_;
  std::optional<EmbeddedProgram> embedder_;
  EmbeddedCaller caller_{host_, step_};
  std::vector<Notice> notices_;
  std::vector<Incoming> inbox_;
  RealInstant due_ = RealInstant::Never();
  uint64_t turns_ = 0;
  bool has_had_clients_ = false;  // only they have portable grants
  bool has_work_ = false;
  AnnounceStanding standing_;
  // Of the last session. The node may be in another cluster already, but the
  // agent keeps the detached grants of this one until its next session (A8).
  ClusterId cluster_;
  // The custodian's number of each of the world's requests, until its answer or
  // the end of its grant; and the reverse, until its answer.
  std::map<RequestId, RequestId> own_numbers_;
  std::map<RequestId, RequestId> world_numbers_;
  std::set<ConnectionId> remote_;  // that are open
  std::vector<ConnectionId> closes_;
  std::set<ConnectionId> closed_;  // and not yet forgotten by the custodian
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_AGENT_H_
