#ifndef SIM_CALM_SCRIPT_H_
#define SIM_CALM_SCRIPT_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/time/time.h"
#include "engine/agent/protocol.h"
#include "sim/calm/stage.h"

namespace cachalot::sim {

// A process that speaks the agent's protocol on one connection, without a
// LeaseHolder. It dies with this object.
class ScriptedClient {
 public:
  struct Options {
    uint64_t secret = 0;   // if not zero, its requests are portable
    uint64_t machine = 0;  // if not zero, it connects with a certificate
    bool has_lifeline = false;
    std::string first_caller;  // of the client whose secret it has
  };

  ScriptedClient(Stage& stage, HostId host, const Options& options);
  ScriptedClient(Stage& stage, HostId host)
      : ScriptedClient(stage, host, Options()) {}
  ScriptedClient(const ScriptedClient&) = delete;
  ScriptedClient& operator=(const ScriptedClient&) = delete;
  ~ScriptedClient() { Die(); }

  // Returns the request's id, which is a new one unless it is set.
  uint64_t Send(LocalRequest request);
  // Consumes the reply.
  AgentReply Expect(uint64_t id, Outcome outcome = Outcome::kOk,
                    absl::Duration within = Stage::kPrompt);
  AgentReply Ask(const LocalRequest& request, Outcome outcome = Outcome::kOk) {
    return Expect(Send(request), outcome);
  }
  void ExpectRefusal(const LocalRequest& request, Outcome outcome,
                     const char* words) {
    stage_.DemandText(Ask(request, outcome).answer, words);
  }
  // Demands that there is no reply for so long, and returns `id`.
  uint64_t ExpectWait(uint64_t id, absl::Duration time = Stage::kPrompt);
  // Demands exactly one notice, and returns it.
  LeaseReport ExpectNotice(Outcome outcome,
                           absl::Duration within = Stage::kPrompt);
  // Makes its agent leave, and greets it until the time to move has passed.
  void StayThroughALeave();

  // Whether the agent would close its connection to make room.
  bool IsIdle() const;
  bool IsConnected() const;
  void Close();
  void Die();

 private:
  Stage& stage_;
  HostId host_;
  uint64_t secret_;
  std::string first_caller_;
  ConnectionId connection_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, AgentReply> replies_;
};

// An acquire that waits, of a lock that lasts until its release.
LocalRequest MakeAcquire(const std::string& key,
                         const std::string& idempotency_key = "");
// A request about a grant. A renewal asks for kEpisodeTtl.
LocalRequest About(LocalOperation operation, const std::string& key,
                   FencingToken token);
LocalRequest MakeListener(absl::Duration wait);
// One that no application and no earlier episode has.
uint64_t MakeSecret(Stage& stage);

}  // namespace cachalot::sim

#endif  // SIM_CALM_SCRIPT_H_
