#ifndef SIM_CLIENTS_EMBEDDED_CRON_H_
#define SIM_CLIENTS_EMBEDDED_CRON_H_

#include <map>
#include <optional>
#include <set>

#include "absl/time/time.h"
#include "engine/jobs/scheduler.h"
#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// RunCron() with MissedTicks::kRunAll, in one process at a time: the real
// Scheduler, whose runs take no time. It judges that no tick runs twice,
// whatever becomes of the cluster.
class EmbeddedCron {
 public:
  // `judge` outlives this object.
  explicit EmbeddedCron(Judge* judge) : judge_(*judge) {}

  // Starts at `host` unless it runs already, and fires its timers.
  void Turn(World& world, HostId host);
  void Hear(World& world, const Notice& notice);
  void Stop(World& world);
  void NoteExit(HostId host);

 private:
  JobTime Now(const World& world) const;
  void CarryOut(World& world);

  Judge& judge_;
  HostId host_;
  std::optional<Scheduler> scheduler_;
  std::map<RequestId, RequestId> requests_;  // the scheduler's, by the world's
  std::set<absl::Time> ticks_;
};

}  // namespace cachalot::sim

#endif  // SIM_CLIENTS_EMBEDDED_CRON_H_
