#ifndef SIM_AGENTS_PROTOCOL_USER_H_
#define SIM_AGENTS_PROTOCOL_USER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/agent/protocol.h"
#include "sim/agents/client_world.h"
#include "sim/judge/judge.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

// A program that speaks the agent's protocol itself, and draws each operation
// and option at random. It counts on every promise, passes its locks to other
// such programs, and tries whatever a ticket might allow.
class ProtocolUser {
 public:
  // One acquire with its retries, or one adopted lock.
  struct Claim {
    LocalRequest request;  // with the holder's secret
    std::map<FencingToken, HolderBelief> grants;
    bool is_given_up = false;  // a request that may end it was sent
  };
  struct Ticket {
    LocalRequest request;  // of the claim, with the ticket's secret
    HolderBelief grant;
    uint64_t adopter = 0;  // the secret that has replaced the ticket's
  };
  // What all users of a world have in common.
  struct Shared {
    const World& world;
    Judge& judge;
    ClientWorld& clients;
    std::vector<Ticket> tickets;
    std::vector<HolderBelief> grants;  // all so far that a secret protects
    uint64_t last_number = 0;
  };

  // `shared` outlives this object.
  ProtocolUser(Shared* shared, Chance chance)
      : shared_(*shared), chance_(chance) {}
  ProtocolUser(const ProtocolUser&) = delete;
  ProtocolUser& operator=(const ProtocolUser&) = delete;

  void Act();
  // Exits unless it awaits an answer, and returns whether it has.
  bool Finish();

 private:
  struct Open {
    LocalRequest request;
    RealInstant sent_at;
    size_t subject = 0;  // in `claims_`, or in Shared::tickets for an adoption
    bool is_adoption = false;
  };

  bool Toss(uint32_t percent = 50) {
    return chance_.Happens(Rate::Percent(percent));
  }
  uint64_t NewSecret() { return (uint64_t{1} << 60) + ++shared_.last_number; }
  void Connect();
  void Die();
  void Send(LocalRequest request, size_t subject = 0, bool is_adoption = false);
  KeyDemand DrawKey();
  void Acquire();
  void Use(size_t number);
  SharedRenewal DrawSharedRenewal();
  void UseTicket();
  void Read();
  void GiveUp(Claim& claim);
  void OnReply(const Replied& replied);
  void OnAdopted(const Open& open, const AgentReply& reply);
  void Believe(Claim& claim, FencingToken token, RealInstant until);
  void Complain(const std::string& complaint);

  Shared& shared_;
  Chance chance_;
  ConnectionId connection_;  // none: it does not run
  HostId host_;
  bool is_restricted_ = false;  // it runs as kRestrictedPrincipal
  uint64_t secret_ = 0;
  uint64_t last_id_ = 0;
  std::map<uint64_t, Open> open_;
  std::vector<Claim> claims_;
  EventCursor cursor_;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_PROTOCOL_USER_H_
