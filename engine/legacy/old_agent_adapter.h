#ifndef ENGINE_LEGACY_OLD_AGENT_ADAPTER_H_
#define ENGINE_LEGACY_OLD_AGENT_ADAPTER_H_

#include <map>
#include <string>

#include "engine/holder/lease_holder.h"
#include "engine/legacy/old_agent_link.h"

namespace cachalot {

// Lets a LeaseHolder use agents of 0.9.x. Its driver calls these methods in
// place of the holder's, and carries out the holder's output after each
// OnTime(). Connections to current agents pass through. A copyable value.
class OldAgentAdapter {
 public:
  void OnReply(FastInstant now, LinkId link, AgentReply&& reply,
               LeaseHolder& holder);
  void OnDisconnected(FastInstant now, LinkId link, std::string problem,
                      LeaseHolder& holder);
  void OnTime(FastInstant now, LeaseHolder& holder);
  FastInstant NextDeadline(const LeaseHolder& holder) const;

 private:
  std::map<LinkId, OldAgentLink> links_;
};

}  // namespace cachalot

#endif  // ENGINE_LEGACY_OLD_AGENT_ADAPTER_H_
