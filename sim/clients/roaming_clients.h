#ifndef SIM_CLIENTS_ROAMING_CLIENTS_H_
#define SIM_CLIENTS_ROAMING_CLIENTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/action.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/world/agenda.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/clock.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

struct RoamingOptions {
  // The fast clock of each client. Empty: there are no such clients.
  std::vector<Clock> clocks;
  absl::Duration pause = absl::Milliseconds(300);  // mean, between two actions
  Delay ttl = {absl::Seconds(1), absl::Seconds(10)};
  // From a member to a client. Answers overtake each other.
  Delay latency = {absl::Microseconds(20), absl::Milliseconds(5)};
  // Each of these is per action.
  Rate roams = Rate::Percent(30);  // turns to another member first
  Rate releases = Rate::Percent(15);
  Rate dies = Rate::Percent(2);      // and starts again as another holder
  Rate intrudes = Rate::Percent(5);  // names another client's grant
};

// Clients that live outside the nodes, hold portable grants, and move between
// members (engine/client/README.md, "Portable grants"). They contend for the
// keys of the workload. A client never waits for an answer: it retries while
// earlier copies are under way. It believes as long as the rules allow, and
// tells the judge and the workload's history of that.
class RoamingClients : public Watcher {
 public:
  // The pointers are not owned and outlive the clients.
  RoamingClients(const RoamingOptions& options, ChoiceSource* choices,
                 Workload* workload, Judge* judge);

  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;
  void Stopping(const World& world, HostId host) override;

  RealInstant NextDue() const;
  void RunNext(World& world);

  // From now on clients release their grants and acquire none.
  void Stop() { is_stopped_ = true; }
  // At the end of a run: completes the history.
  void Finish();

 private:
  struct Held {
    HolderBelief belief;
    HostId custodian;  // as far as the client knows
  };

  // An acquire with all its retries.
  struct Attempt {
    AcquireRequest request;
    RealInstant began;
  };

  struct Client {
    Clock clock;
    Chance chance;
    uint64_t holder = 0;
    HostId member = HostId(1);
    std::optional<Attempt> attempt;
    std::vector<Held> held;
    // Grants in which it never believes again, whatever a member promises.
    std::set<FencingToken> given_up;
  };

  // A copy of an acquire or a move. After a grant it stands for the custody.
  struct Call {
    size_t client = 0;
    std::string key;
    Portable portable;
    bool is_granted = false;
    FastInstant promised;  // on the member's clock
  };

  // What a member tells a client.
  struct News {
    enum class Kind : uint8_t { kPromise, kOrdinaryGrant, kRefusal, kRevoked };
    Kind kind = Kind::kPromise;
    Call call;
    HostId host;
    ClusterId cluster;
    FencingToken token;
    FastInstant until;  // of a promise, on the client's clock
  };

  // What clients do: roaming_clients.cc.
  bool Lingers(const World& world, size_t number);
  void Act(World& world, size_t number);
  void BeginAttempt(const World& world, Client& client);
  void Retry(World& world, size_t number);
  void Use(World& world, size_t number, size_t place);
  void Resume(World& world, size_t number, const HolderBelief& grant,
              uint64_t holder);
  void Intrude(World& world, size_t number);
  void Die(Client& client);
  void Ask(World& world, size_t number, const AcquireRequest& request);
  void Release(World& world, Client& client, const std::string& key,
               FencingToken token);
  // Ends belief now, unless it has ended already.
  void GiveUp(const World& world, Client& client, size_t place);
  void RecordEnd(const HolderBelief& belief);
  static bool Serves(const World& world, HostId host);

  // What they are told: roaming_clients_news.cc.
  void OnAnswer(const World& world, HostId host, const AnswerRequest& answer);
  void OnNotice(const World& world, HostId host, const NotifyHolder& notice);
  void Promise(const World& world, HostId host, RequestId request, Call& call);
  void Send(const World& world, HostId host, News news);
  void Hear(World& world, const News& news);
  void HearPromise(World& world, Client& client, const News& news);
  void Believe(const World& world, Client& client, const News& news);

  RoamingOptions options_;
  Workload* workload_;
  Judge* judge_;
  Chance latency_;
  bool is_stopped_ = false;
  uint64_t last_number_ = 0;  // of holders, attempts and values
  std::vector<Client> clients_;
  std::map<HostId, std::map<RequestId, Call>> calls_;
  Agenda<size_t> turns_;
  Agenda<News> news_;
};

}  // namespace cachalot::sim

#endif  // SIM_CLIENTS_ROAMING_CLIENTS_H_
