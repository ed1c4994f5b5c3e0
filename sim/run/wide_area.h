#ifndef SIM_RUN_WIDE_AREA_H_
#define SIM_RUN_WIDE_AREA_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "sim/clients/probes.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Sets the round trip between the machines of different zones.
void PlaceApart(World& world, absl::Duration round_trip);

// Puts durable agents with the default options through one gray failure, and
// demands placement, progress, and that there is no needless election.
class WideAreaTrial : public Workload {
 public:
  enum class Kind : uint8_t {
    kDistance,    // `delay` is the round trip everywhere; then the leader fails
    kSlowDisks,   // `delay` is the time of every save
    kLossyLinks,  // as kDistance, with 5 % loss and a bare quorum
    kZoneLoss,    // each zone in turn, after an outage of `delay`
    kCutLink,     // between the leader and one member
    kFarLeader,   // `delay` is the round trip of the leader's links
    kSlowLeader,  // `delay` is the longest wait for each of the leader's turns
    kLeaderZone,  // `delay` is the round trip between the zones
  };
  struct Options {
    Kind kind = Kind::kDistance;
    absl::Duration delay;
    uint64_t machines = 3;  // at least 3, in three zones
    // kDistance and kSlowDisks: the cluster is bootstrapped under the fault.
    // kCutLink: only the direction towards the leader is cut.
    bool is_variant = false;
    uint64_t learners = limits::kLearnersMax;

    std::string Describe() const;
  };

  static Options Draw(Chance& chance);
  static std::vector<HostOptions> MakeHosts(const Options& options);

  // To be made before the machines start. `simulation` outlives the trial.
  WideAreaTrial(const Options& options, Simulation* simulation);

  // Complains to the judge, and leaves no fault behind.
  void Start(Simulation& simulation) override;
  void Hear(World& world, const Notice& notice) override {
    probes_.Hear(world, notice);
  }

 private:
  struct Demands {
    absl::Duration gap_max;
    uint64_t terms_max = 0;
    bool keeps_jobs = true;
  };

  void RunDistance();
  void RunSlowDisks();
  void RunLossyLinks();
  void RunZoneLoss();
  void RunCutLink();
  void RunSlowLeader();
  void RunLeaderZone();

  // The probes run during these waits.
  void Wait(absl::Duration time);
  // `describe` says what is still wrong, or nothing.
  void ProbeUntil(absl::Duration time,
                  absl::FunctionRef<std::string()> describe);
  void AwaitService(absl::Duration time);
  // Of the machines that are not cut off, for the next `time`.
  void Demand(absl::string_view when, absl::Duration time,
              const Demands& demands);

  void SetRoundTrips(const std::set<HostId>& hosts, absl::Duration trip);
  void SetSaveTimes(absl::Duration time);
  // An empty set ends it.
  void CutOff(std::set<HostId> hosts);
  std::set<HostId> AllHosts() const;
  std::set<HostId> HostsIn(const std::string& zone) const;
  HostId FindLeader() const;
  uint64_t FindTerm() const;

  const Options options_;
  Simulation& simulation_;
  World& world_;
  Probes probes_;
  std::set<HostId> cut_off_;
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_WIDE_AREA_H_
