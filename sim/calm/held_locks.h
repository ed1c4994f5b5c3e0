#ifndef SIM_CALM_HELD_LOCKS_H_
#define SIM_CALM_HELD_LOCKS_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/custodian.h"
#include "sim/calm/script.h"
#include "sim/calm/stage.h"

namespace cachalot::sim {

// How a process has come to hold its locks.
struct HoldingWay {
  bool is_adopted = false;   // from tickets
  bool is_attached = false;  // to a shared lease
  bool is_moved = false;     // to another agent, with that lease
};

// A local process with a lifeline, and the locks that it holds in one way.
class HeldLocks {
 public:
  static constexpr size_t kCount = 6;
  static constexpr char kOwner[] = "holder";

  HeldLocks(Stage& stage, const HoldingWay& way, absl::Duration ttl);

  // Its agent, and the others.
  HostId host() const { return hosts_.front(); }
  const std::vector<HostId>& hosts() const { return hosts_; }
  const Custodian& agent() const { return stage_.clients().custodian(host()); }
  ScriptedClient& client() { return connections_.back(); }
  // By token.
  const std::map<FencingToken, std::string>& locks() const { return locks_; }

  // Demands that all locks are renewed, alone if they have left the lease.
  void Renew();
  void Release(FencingToken token);
  void ReleaseAnchor();
  void ReleaseAll();

 private:
  void Connect();
  LocalRequest Bound(LocalRequest request) const;
  void Adopt();

  Stage& stage_;
  absl::Duration ttl_;
  std::vector<HostId> hosts_;
  uint64_t secret_;
  std::list<ScriptedClient> connections_;  // the last is in use
  std::map<FencingToken, std::string> locks_;
  std::vector<FencingToken> alone_;
  std::string anchor_key_;
  FencingToken anchor_;
  SharedRenewal next_;
};

}  // namespace cachalot::sim

#endif  // SIM_CALM_HELD_LOCKS_H_
