#ifndef SIM_CALM_STAGE_H_
#define SIM_CALM_STAGE_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/request.h"
#include "sim/agents/client_world.h"
#include "sim/calm/repetitions.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// A program that embeds the member at `host`, or is a client of its agent.
struct Caller {
  HostId host;
  ApplicationId application;

  bool is_embedded() const { return application == ApplicationId(); }
};

// Runs the episodes of a calm world as sequential code. After the first
// violation it does nothing, and returns empty answers.
class Stage : public Workload {
 public:
  // The time that a result may take. Every retry comes later, so none can make
  // up for a message that was not sent.
  static constexpr absl::Duration kPrompt = absl::Milliseconds(20);

  struct Call {
    Caller caller;
    RequestId request;
  };

  // The references outlive this object.
  Stage(Simulation& simulation, ClientWorld& clients, Chance chance);
  ~Stage() override;

  World& world() { return world_; }
  const Judge& judge() const { return judge_; }
  ClientWorld& clients() { return clients_; }
  Chance& chance() { return chance_; }
  bool Toss() { return chance_.Happens(Rate::Percent(50)); }
  bool has_failed() const { return simulation_.has_failed(); }
  // The machines that run, in random order.
  std::vector<HostId> ListHosts();

  // The same without the leader.
  std::vector<HostId> ListFollowers();

  void Hear(World& /*world*/, const Notice& notice) override { Note(notice); }
  void Observed(const World&, HostId host,
                const Observation& observation) override;
  void Stepped(const World& world, HostId host, const Event&,
               const Actions& actions) override;
  // What the machine has reported in this episode.
  template <typename Report>
  std::vector<Report> ListReports(HostId host) {
    std::vector<Report> found;
    for (const Observation& observation : reports_[host]) {
      if (const auto* report = std::get_if<Report>(&observation))
        found.push_back(*report);
    }
    return found;
  }
  // Demands that it has reported exactly one.
  template <typename Report>
  Report ExpectReport(HostId host, const char* subject) {
    const std::vector<Report> found = ListReports<Report>(host);
    return Demand(found.size() == 1,
                  HostName(host) + " reports once " + subject)
               ? found.front()
               : Report();
  }

  void BeginEpisode(absl::string_view name);
  // Demands that its clients have nothing left to do, and ends them.
  void EndEpisode();
  // A key that no other episode has.
  std::string Key(absl::string_view suffix = "") const;
  Caller AddCaller();
  Caller AddClient(HolderRole role);
  Caller AddClient(const ApplicationOptions& options);

  Call Submit(const Caller& caller, Request request);
  // Past the Custodian, for what that never sends.
  Call SubmitToNode(HostId host, Request request);
  void Withdraw(const Call& call);
  void Close(const Caller& client);
  Answer Expect(const Call& call, Outcome outcome,
                absl::Duration within = kPrompt);
  Answer Ask(const Caller& caller, Request request,
             Outcome outcome = Outcome::kOk) {
    return Expect(Submit(caller, std::move(request)), outcome);
  }
  // Demands that the call has no answer for so long, and returns it.
  Call ExpectWait(const Call& call, absl::Duration time = kPrompt);
  // The last notice about the grant of this call; kHeld if there is none.
  NotifyHolder LastNotice(const Call& call) const;

  // The committed state of a lock in the latest cluster.
  Answer Inspect(const std::string& key) const;
  // The first holder; one without a token if there is none.
  LockInfo HolderOf(const std::string& key) const;
  // Demands that the lock is held now, and under the same token after `time`.
  void ExpectHeld(const std::string& key, absl::Duration time = kPrompt);
  void AwaitFree(const std::string& key, absl::Duration within = kPrompt);
  void AwaitWaiters(const std::string& key, size_t count,
                    absl::Duration within = kPrompt);

  void Wait(absl::Duration time) { simulation_.Wait(time); }
  // `claim` says what must be true. Both return whether the run goes on.
  bool Demand(bool is_true, absl::string_view claim) {
    return simulation_.Demand(is_true, claim);
  }
  bool Await(absl::string_view claim, absl::Duration within,
             absl::FunctionRef<bool()> is_true);

  // Until `find` returns nothing. Otherwise the complaint has its last result.
  void AwaitNone(absl::string_view claim, absl::Duration within,
                 absl::FunctionRef<std::string(const World&)> find);
  void DemandText(const Answer& answer, absl::string_view part);
  void DemandCount(absl::string_view what, uint64_t count, uint64_t min,
                   uint64_t max);

 private:
  using CallId = std::pair<ApplicationId, RequestId>;
  static CallId IdOf(const Call& call) {
    return {call.caller.application, call.request};
  }

  void Note(const Notice& notice, ApplicationId application = ApplicationId());

  Simulation& simulation_;
  World& world_;
  Judge& judge_;
  ClientWorld& clients_;
  Chance chance_;
  std::string episode_;
  uint64_t episodes_ = 0;
  std::vector<ApplicationId> applications_;
  std::map<CallId, Answer> answers_;
  std::map<CallId, NotifyHolder> notices_;
  std::map<HostId, std::vector<Observation>> reports_;
  Repetitions repetitions_;
};

struct Episode {
  const char* name;
  void (*run)(Stage&);
};

}  // namespace cachalot::sim

#endif  // SIM_CALM_STAGE_H_
