#include "engine/jobs/host_choice.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "engine/base/checksum.h"

namespace cachalot {

// Rendezvous hashing: all runners rank the candidates alike, and differently
// for each job and tick. The order of the queue would move all jobs together.
std::string ChooseSuccessor(const JobOptions& job, const JobRun& run,
                            bool has_failed_here, const Answer& lock) {
  const bool spreads = job.policy.spreads_over_hosts && run.attempt == 1;
  if (!job.policy.moves() || (!has_failed_here && !spreads)) return "";
  const auto rank = [&](const std::string& owner, const std::string& member) {
    return Checksum(absl::StrCat(job.name, "\n", absl::ToUnixMillis(run.tick),
                                 "\n", run.attempt, "\n", owner, "\n", member));
  };
  const LockInfo& self = lock.locks.front();
  uint64_t best = has_failed_here ? 0 : rank(self.owner, self.holder_name);
  std::string successor;
  for (const WaiterInfo& standby : lock.waiters) {
    const bool has_same_owner = standby.owner == self.owner;
    // A standby without an owner would keep the job.
    if (standby.owner.empty() ||
        (has_same_owner && standby.name == self.holder_name) ||
        rank(standby.owner, standby.name) < best) {
      continue;
    }
    best = rank(standby.owner, standby.name);
    successor = has_same_owner ? standby.name : standby.owner;
  }
  return successor;
}

}  // namespace cachalot
