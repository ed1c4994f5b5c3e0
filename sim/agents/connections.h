#ifndef SIM_AGENTS_CONNECTIONS_H_
#define SIM_AGENTS_CONNECTIONS_H_

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "engine/agent/custody.h"
#include "engine/agent/protocol.h"
#include "engine/holder/holder_output.h"
#include "sim/agents/mishap.h"
#include "sim/world/agenda.h"
#include "sim/world/chance.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// A client's name for the access rules. All applications run as one user, and
// have one certificate for the agents of other machines.
inline constexpr char kUserName[] = "user:app";
inline constexpr char kCertificateName[] = "cert:app";
inline constexpr char kRestrictedName[] = "user:restricted";

using ApplicationId = StrongId<struct ApplicationKind>;

// What arrives at one end of a connection.
struct Opened {};
struct Closed {};
struct Died {};  // the lifeline has hung up
struct Replied {
  AgentReply reply;
  ClusterId cluster;  // of the agent; only for the judge
};
using Arrival = std::variant<Opened, Closed, Died, LocalRequest, Replied>;

enum class Side : uint8_t { kClient, kAgent };

// The streams between clients and agents. Each direction keeps its order.
class Connections {
 public:
  struct Ends {
    ApplicationId application;
    LinkId link;
    HostId host;
    bool is_direct = false;  // a Unix socket without a proxy
    // Without one, the agent learns of a death but not of life.
    bool has_lifeline = false;
  };
  struct Delivery {
    ConnectionId connection;
    Side to = Side::kAgent;
    Arrival what;
  };

  Connections(const Delay& latency, ChoiceSource* choices)
      : latency_(latency), chance_(choices, "connections") {}
  void set_latency(const Delay& latency) { latency_ = latency; }

  ConnectionId Open(RealInstant now, const Ends& ends);
  void Send(RealInstant now, ConnectionId id, Side to, Arrival what);
  // The process at `side` closes its end.
  void Close(RealInstant now, ConnectionId id, Side side);
  // `to` is the direction that stalls.
  void Inflict(RealInstant now, ConnectionId id, Side to, Mishap mishap);
  // Returns whether an agent gets proof of it.
  bool NoteDeath(RealInstant now, ApplicationId application);
  // Unless `is_noticed`, remote clients are left waiting.
  void NoteAgentStopped(RealInstant now, HostId host, bool is_noticed);

  RealInstant NextDue() const { return agenda_.NextDue(); }
  // Nothing if its end was closed meanwhile.
  std::optional<Delivery> TakeNext();

  // Both ends are open, and all that is sent arrives.
  bool IsIntact(ConnectionId id) const;
  const Ends& ends(ConnectionId id) const { return At(id).ends; }

 private:
  struct End {
    bool is_open = true;
    bool is_cut_off = false;  // what is sent to it from now on is lost
    RealInstant last;         // arrival
  };
  struct Connection {
    Ends ends;
    End client;
    End agent;
    bool has_agent = true;  // the process that has accepted it runs

    End& at(Side side) { return side == Side::kClient ? client : agent; }
  };

  Connection& At(ConnectionId id) { return connections_[id.value() - 1]; }
  const Connection& At(ConnectionId id) const {
    return connections_[id.value() - 1];
  }
  void Plan(RealInstant from, ConnectionId id, Side to, Arrival what);
  void CutOff(RealInstant now, ConnectionId id, Side side, bool is_told);

  Delay latency_;
  Chance chance_;
  std::vector<Connection> connections_;
  Agenda<Delivery> agenda_;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_CONNECTIONS_H_
