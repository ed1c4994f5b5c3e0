// Writes pages for page_test.py to look at:
//
//   failing.html    a client believes in its lock for too long, because clocks
//   run
//                   far beyond the bound
//   hostile.html    keys that contain markup, or are not UTF-8
//   contested.html  two clients believe in one lock
//   noted.html      two minutes with thousands of notes, two of them failures
//
//   write_runs FOLDER

#include <fstream>
#include <iostream>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/types/request.h"
#include "sim/faults/nemesis.h"
#include "sim/report/heading.h"
#include "sim/report/page/page.h"
#include "sim/report/record.h"
#include "sim/report/recorder.h"
#include "sim/run/plan.h"
#include "sim/run/runner.h"
#include "sim/world/choices.h"
#include "sim/world/clock.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

constexpr uint64_t kSeedsMax = 200;

// The fast clocks, which holders use, run too slowly.
void BreakClockBound(Plan* plan) {
  plan->judge.clocks_in_bound = true;
  NemesisOptions& nemesis = plan->nemesis;
  nemesis.weights[static_cast<size_t>(Fault::kClockRates)] = 20;
  nemesis.slow_clocks_jump = false;
  nemesis.slow_ppm_min = 0;
  nemesis.slow_ppm_max = 0;
  nemesis.fast_ppm_min = -500000;
  nemesis.fast_ppm_max = 0;
}

Recording RecordFailure() {
  for (uint64_t seed = 1; seed <= kSeedsMax; ++seed) {
    ChoiceSource choices(seed);
    Plan plan = Plan::Draw(&choices);
    BreakClockBound(&plan);
    Recorder recorder;
    const RunResult result = RunPlan(plan, &choices, {.watchers = {&recorder}});
    if (!result.failed()) continue;
    if (!absl::StrContains(result.violation->sentence, "believe")) continue;
    if (result.violation->at < RealInstant() + absl::Seconds(2)) continue;
    Recording recording = recorder.Take();
    recording.heading = HeadingOf(plan, result);
    return recording;
  }
  CHECK(false) << "no seed up to " << kSeedsMax << " broke anything";
  return {};
}

AcquireRequest Wish(std::string key) {
  AcquireRequest wish;
  wish.key = std::move(key);
  wish.ttl = absl::Seconds(5);
  wish.wait = absl::Seconds(5);
  return wish;
}

Recording RecordHostileKeys() {
  ChoiceSource choices(1);
  World world(WorldOptions(), &choices);
  Recorder recorder;
  world.AddWatcher(&recorder, /*listens=*/true);
  HostOptions options;
  options.node.bootstrap = true;
  const HostId host = world.AddHost(options);
  world.Start(host);
  world.SubmitToNode(host,
                     Wish("</script><script>document.title='broken'</script>"));
  world.SubmitToNode(host,
                     Wish("<img src=x onerror=\"document.title='broken'\">"));
  world.SubmitToNode(host, Wish("\xff\xfe{{script}}\xe2\x80\xa8\"'\\&lt;"));
  world.Annotate(host, "<b>forgiven</b>", /*is_failure=*/true);
  while (world.NextDue() < RealInstant() + absl::Seconds(3)) world.RunNext();
  Recording recording = recorder.Take();
  recording.heading.title = "<b>Hostile</b>";
  recording.heading.plan = "one machine, keys that are markup";
  return recording;
}

Recording RecordTwoHolders() {
  const RealInstant begin;
  const RealInstant middle = begin + absl::Milliseconds(500);
  Recording recording;
  recording.host_count = 2;
  recording.end = begin + absl::Seconds(1);
  recording.steps.push_back({begin, HostId(1)});
  recording.beliefs.push_back({{begin, recording.end}, "door", HostId(1), "1"});
  recording.beliefs.push_back(
      {{middle, recording.end}, "door", HostId(2), "2"});
  return recording;
}

void RunUntil(World& world, absl::Duration time) {
  while (world.NextDue() <= RealInstant() + time) world.RunNext();
  world.PassTime(RealInstant() + time);
}

Recording RecordNotes() {
  ChoiceSource choices(1);
  World world(WorldOptions(), &choices);
  Recorder recorder;
  world.AddWatcher(&recorder, /*listens=*/true);
  for (uint64_t i = 1; i <= 3; ++i) {
    HostOptions options;
    options.node.bootstrap = i == 1;
    if (i != 1) options.node.seeds = {HostAddress(HostId(1))};
    world.Start(world.AddHost(options));
  }
  for (uint64_t tick = 1; tick <= 6000; ++tick) {
    RunUntil(world, absl::Milliseconds(20 * tick));
    const HostId host(tick % 3 + 1);
    world.Annotate(host, absl::StrCat("read ", tick));
    if (tick % 250 == 0) world.SubmitToNode(HostId(1), Wish("counter"));
    if (tick == 2400) world.Pause(HostId(3));
    if (tick == 2850) world.Resume(HostId(3));
    if (tick == 2900) world.Annotate(HostId(), "<img src=x> is <b>checked</b>");
    if (tick == 3000 || tick == 5000) {
      world.Annotate(HostId(2), absl::StrCat("update ", tick, " is lost"),
                     /*is_failure=*/true);
    }
  }
  Recording recording = recorder.Take();
  recording.heading.title = "A counter";
  recording.heading.verdict = RunVerdict::kFailed;
  recording.heading.sentence = "n2: update 3000 is lost";
  return recording;
}

void Write(const std::string& path, const Recording& recording) {
  std::ofstream file(path, std::ios::binary);
  WritePage(recording, file);
  CHECK(file.good()) << "cannot write " << path;
}

void WriteAll(const std::string& folder) {
  Write(absl::StrCat(folder, "/failing.html"), RecordFailure());
  Write(absl::StrCat(folder, "/hostile.html"), RecordHostileKeys());
  Write(absl::StrCat(folder, "/contested.html"), RecordTwoHolders());
  Write(absl::StrCat(folder, "/noted.html"), RecordNotes());
}

}  // namespace
}  // namespace cachalot::sim

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: write_runs FOLDER\n";
    return 2;
  }
  cachalot::sim::WriteAll(argv[1]);
  return 0;
}
