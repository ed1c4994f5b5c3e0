#include "sim/run/draw_options.h"

#include <algorithm>
#include <vector>

#include "absl/time/time.h"

namespace cachalot::sim {

Rate DrawRate(Chance& chance, Rate max) {
  if (chance.Happens(Rate::Percent(40))) return Rate::Never();
  return Rate{static_cast<uint32_t>(chance.Between(uint64_t{0}, max.ppm))};
}

NetworkOptions DrawNetwork(Chance chance) {
  NetworkOptions options;
  const absl::Duration min =
      chance.Between(absl::Microseconds(20), absl::Milliseconds(3));
  options.delay = {
      min, min + chance.Between(absl::Microseconds(10), absl::Milliseconds(15)),
      DrawRate(chance, Rate::Percent(3)),
      chance.Between(absl::Milliseconds(20), absl::Milliseconds(600))};
  options.loss = DrawRate(chance, Rate::Percent(20));
  options.duplication = DrawRate(chance, Rate::Percent(20));
  options.corruption = DrawRate(chance, Rate::Percent(3));
  options.frame_corruption = DrawRate(chance, Rate{2000});
  options.reset = DrawRate(chance, Rate{2000});
  if (chance.Happens(Rate::Percent(30))) {
    options.distance_max =
        chance.Between(absl::Milliseconds(1), absl::Milliseconds(30));
  }
  options.give_up_min =
      chance.Between(absl::Milliseconds(50), absl::Milliseconds(500));
  options.give_up_max =
      options.give_up_min +
      chance.Between(absl::Milliseconds(10), absl::Seconds(4));
  options.straggling = DrawRate(chance, Rate::Percent(100));
  // 1 and 10 Mbit/s.
  if (chance.Happens(Rate::Percent(15))) {
    options.bytes_per_second =
        chance.Pick(std::vector<uint64_t>{125000, 1250000});
  }
  return options;
}

WorldOptions DrawWorld(ChoiceSource* choices) {
  Chance chance(choices, "plan-world");
  WorldOptions options;
  options.network = DrawNetwork(Chance(choices, "plan-network"));
  options.network.datagrams_pass_cuts =
      Chance(choices, "plan-firewalls").Happens(Rate::Percent(10));
  options.network.answers_return =
      Chance(choices, "plan-answers").Happens(Rate::Percent(30));
  options.scheduling = {
      absl::Microseconds(1),
      chance.Between(absl::Microseconds(10), absl::Milliseconds(2)),
      DrawRate(chance, Rate::Percent(1)), absl::Milliseconds(50)};
  options.short_turn = DrawRate(chance, Rate::Percent(50));
  options.stale_turn = DrawRate(chance, Rate{5000});
  options.staleness.max =
      chance.Between(absl::Milliseconds(1), absl::Milliseconds(800));
  return options;
}

MembershipOptions DrawMembership(Chance chance) {
  MembershipOptions options;
  options.probe_interval =
      chance.Between(absl::Milliseconds(200), absl::Milliseconds(800));
  options.probe_timeout =
      options.probe_interval *
      static_cast<int64_t>(chance.Between(uint64_t{15}, uint64_t{40})) / 100;
  options.indirect_probes = static_cast<int>(chance.Below(4));
  options.pause_tolerance =
      chance.Between(absl::Milliseconds(200), absl::Milliseconds(1200));
  options.gossip_interval =
      chance.Between(absl::Milliseconds(50), absl::Milliseconds(200));
  options.push_pull_interval =
      chance.Between(absl::Seconds(2), absl::Seconds(15));
  options.join_retry_max = absl::Seconds(2);
  options.reconnect_interval =
      chance.Between(absl::Milliseconds(500), absl::Seconds(2));
  return options;
}

Portions DrawPortions(Chance chance) {
  Portions portions;
  if (!chance.Happens(Rate::Percent(25))) return portions;
  const auto draw = [&chance](uint32_t& field, std::vector<uint64_t> less) {
    less.insert(less.begin(), field);
    field = static_cast<uint32_t>(chance.Pick(less));
  };
  draw(portions.entry_bytes, {1000, 200});
  draw(portions.append_entries, {20, 5});
  draw(portions.append_bytes, {2000, 500});
  draw(portions.snapshot_chunk_bytes, {4096, 512});
  draw(portions.uncommitted_bytes, {16384, 2048});
  draw(portions.proposals_per_turn, {4, 1});
  draw(portions.expiries_per_entry, {2, 1});
  draw(portions.locks_per_slice, {4, 1});
  draw(portions.frees_per_entry, {2, 1});
  draw(portions.lock_bytes, {2000, 600});
  draw(portions.commands_per_turn, {4, 1});
  draw(portions.events_kept, {16, 2});
  draw(portions.deferred_entries, {3, 1});
  draw(portions.many_sessions, {3, 1});
  return portions;
}

ConsensusOptions DrawConsensus(Chance chance) {
  ConsensusOptions options;
  options.heartbeat_interval =
      chance.Between(absl::Milliseconds(30), absl::Milliseconds(120));
  options.election_timeout =
      options.heartbeat_interval *
      static_cast<int64_t>(chance.Between(uint64_t{4}, uint64_t{8}));
  options.appends_in_flight_max =
      static_cast<int>(chance.Pick(std::vector<uint64_t>{64, 16, 4, 1}));
  options.compact_after_entries =
      chance.Pick(std::vector<uint64_t>{16384, 512, 64, 16, 4});
  options.compact_keep_entries =
      chance.Below(options.compact_after_entries / 2 + 1);
  options.voters_max =
      static_cast<int>(chance.Pick(std::vector<uint64_t>{5, 3, 7, 1}));
  options.replace_voter_after =
      chance.Between(absl::Seconds(1), absl::Seconds(5));
  options.replace_disk_voter_after = 2 * options.replace_voter_after;
  options.promote_after =
      chance.Between(absl::Milliseconds(100), absl::Seconds(1));
  return options;
}

LeaseOptions DrawLease(Chance chance) {
  LeaseOptions options;
  options.session_ttl = chance.Between(absl::Seconds(1), absl::Seconds(8));
  options.rate_bound_ppm =
      chance.Pick(std::vector<int64_t>{1000, 0, 100, 10000, 100000});
  options.slack = chance.Between(absl::ZeroDuration(), absl::Milliseconds(5));
  options.retry_min =
      chance.Between(absl::Milliseconds(30), absl::Milliseconds(300));
  options.request_timeout =
      chance.Between(absl::Milliseconds(500), absl::Seconds(5));
  return options;
}

int64_t DrawErrorLimit(Chance& chance, int64_t bound) {
  if (chance.Happens(Rate::Percent(70))) return bound;
  return chance.Pick(std::vector<int64_t>{bound, 20000, 100000});
}

ClockPair DrawClock(Chance chance, int64_t bound, bool in_bound) {
  const int64_t day = absl::ToInt64Nanoseconds(absl::Hours(24));
  const int64_t limit = in_bound ? bound : kOutOfBoundPpm;
  const int64_t slow_offset = chance.Between(int64_t{0}, day);
  const int64_t slow_rate =
      chance.Around0(-DrawErrorLimit(chance, limit), limit);
  const int64_t fast_offset = chance.Between(int64_t{0}, day);
  const int64_t fast_rate =
      chance.Around0(-limit, DrawErrorLimit(chance, limit));
  return {Clock(slow_offset, slow_rate), Clock(fast_offset, fast_rate)};
}

}  // namespace cachalot::sim
