#include "sim/calm/calm_trial.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "engine/types/options.h"
#include "sim/calm/episodes.h"
#include "sim/calm/views.h"
#include "sim/judge/placement.h"

namespace cachalot::sim {
namespace {

void AwaitBootstrap(Stage& stage) {
  stage.Wait(NodeOptions().birth_delay);
  for (const HostId host : stage.ListHosts()) {
    stage.Await("a new member is ready", absl::Seconds(1), [&] {
      return stage.world().node(host)->client().has_session();
    });
  }
}

// A learner is promoted after a second, and displaces a voter after three.
void AwaitSettledVotes(Stage& stage) {
  const Judge& judge = stage.judge();
  stage.Wait(absl::Seconds(4));
  if (!stage.Demand(!judge.clusters().empty(), "a cluster has formed")) return;
  stage.AwaitNone("the votes are placed", absl::Seconds(1),
                  [&](const World& world) {
                    return FindMisplacedVote(
                        world, judge.configuration(judge.clusters().back()));
                  });
}

}  // namespace

std::vector<HostOptions> DrawCalmHosts(Chance& chance) {
  const uint64_t count = chance.Pick(std::vector<uint64_t>{3, 3, 4, 5, 6});
  const bool has_disks = chance.Happens(Rate::Percent(50));
  const bool has_zones = chance.Happens(Rate::Percent(30));
  std::vector<HostOptions> hosts;
  for (const HostId id : HostRange(count)) {
    HostOptions& host = hosts.emplace_back();
    host.keeps_memory = host.node.is_agent = true;
    host.keeps_disk = host.node.keeps_log = has_disks;
    if (has_disks)
      host.save_delay = {absl::Microseconds(100), absl::Microseconds(500)};
    if (has_zones) host.node.zone = absl::StrCat("zone-", id.value() % 3);
    host.node.bootstrap = id == HostId(1);
    for (const HostId other : HostRange(count)) {
      if (other != id) host.node.seeds.push_back(HostAddress(other));
    }
  }
  return hosts;
}

void RunCalmTrial(Stage& stage) {
  std::vector<Episode> episodes = ListLockEpisodes();
  for (const Episode& episode : ListOperatorEpisodes())
    episodes.push_back(episode);
  stage.chance().Shuffle(episodes);
  episodes.insert(episodes.begin(), Episode{"bootstrap", AwaitBootstrap});
  uint64_t processes = 0;
  for (const Episode& episode : episodes) {
    if (stage.has_failed()) return;
    stage.BeginEpisode(episode.name);
    episode.run(stage);
    stage.EndEpisode();
    if (processes != stage.judge().counters().processes)
      AwaitSettledVotes(stage);
    processes = stage.judge().counters().processes;
    stage.AwaitNone("every view is true", absl::Seconds(2), FindFalseView);
    stage.AwaitNone("nothing is left", absl::Milliseconds(250), FindResidue);
  }
}

}  // namespace cachalot::sim
