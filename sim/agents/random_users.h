#ifndef SIM_AGENTS_RANDOM_USERS_H_
#define SIM_AGENTS_RANDOM_USERS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/time/time.h"
#include "sim/agents/client_world.h"
#include "sim/agents/protocol_user.h"
#include "sim/clients/lock_workload.h"
#include "sim/clients/workload.h"
#include "sim/world/agenda.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

struct UserOptions {
  std::vector<ApplicationOptions> applications;
  absl::Duration pause = absl::Milliseconds(300);  // mean, between two actions
  Delay ttl = {absl::Seconds(1), absl::Seconds(10)};
  Rate mishaps;  // of a connection, per message
  // Each of these is per action.
  Rate releases = Rate::Percent(15);
  Rate long_leases;  // per acquire, on a key that is never used again
  Rate dies;         // and starts again as another holder
  Rate pauses;
  Rate intrudes;  // names another application's grant
  Rate revokes;
  Rate floods;  // asks for more locks than its agent takes
  size_t protocol_users = 0;
};

// Uses the applications of a ClientWorld at random. They contend for the keys
// of the workload and for keys of their own.
class RandomUsers : public Workload {
 public:
  // The pointers outlive this object.
  RandomUsers(const UserOptions& options, ChoiceSource* choices,
              const World* world, Judge* judge, ClientWorld* clients,
              const LockWorkload* workload);

  RealInstant NextDue() const override { return turns_.NextDue(); }
  void RunNext(World& world) override;
  // From now on they release their locks and acquire none.
  void Stop(World& /*world*/) override { is_stopped_ = true; }
  // After Stop(): whether each ProtocolUser has had all its answers.
  bool has_answers() const { return finished_ == protocol_users_.size(); }

 private:
  struct User {
    ApplicationId id;
    Chance chance;
  };

  void Act(const World& world, size_t number);
  bool Misbehave(const World& world, size_t number);
  void Acquire(const World& world, Application& application, Chance& chance);
  void Intrude(const World& world, Application& application,
               const HolderBelief& grant, Chance& chance);

  UserOptions options_;
  ClientWorld* clients_;
  const LockWorkload* workload_;
  Chance mishaps_;
  bool is_stopped_ = false;
  uint64_t last_key_ = 0;
  std::vector<User> users_;
  ProtocolUser::Shared shared_;
  std::deque<ProtocolUser> protocol_users_;
  size_t finished_ = 0;   // of these
  Agenda<size_t> turns_;  // of `users_`, and then of `protocol_users_`
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_RANDOM_USERS_H_
