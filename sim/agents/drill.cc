#include "sim/agents/drill.h"

#include "absl/strings/str_cat.h"

namespace cachalot::sim {

namespace {

constexpr char kDrillKey[] = "drill";
constexpr absl::Duration kDrillTtl = absl::Seconds(4);
constexpr absl::Duration kDrillPatience = absl::Seconds(2);
constexpr int kGreedyLocks = 40;

Simulation::Bound Within(absl::Duration time) { return {time, time / 50}; }

}  // namespace

Complaint Drill::Run(absl::Duration hop) {
  const Ending ending = chance_.Pick(
      std::vector{Ending::kRelease, Ending::kDeath, Ending::kRevocation});
  Flood();
  Complaint complaint = Hold(ending);
  if (!complaint.has_value()) complaint = Queue();
  if (!complaint.has_value()) complaint = PassOn(ending, hop);
  // A lock may be granted before its acquire is withdrawn.
  for (int round = 0; round < 2; ++round) {
    for (const ApplicationId id : launched_) {
      if (clients_.Find(id) != nullptr) At(id).Quit(world_);
    }
    simulation_.Wait(absl::Milliseconds(200));
  }
  return complaint;
}

ApplicationId Drill::Launch(const ApplicationOptions& options) {
  return launched_.emplace_back(clients_.Launch(options));
}

void Drill::Flood() {
  const ApplicationId greedy = Launch({.agents = {hosts_.front()}});
  for (int i = 0; i < kGreedyLocks; ++i) {
    At(greedy).Acquire(world_,
                       {.key = absl::StrCat("greedy-", i), .ttl = kDrillTtl});
  }
  simulation_.WaitUntil(Within(kDrillPatience),
                        [&] { return !At(greedy).is_acquiring(); });
}

Complaint Drill::Hold(Ending ending) {
  const bool is_job = chance_.Happens(Rate::Percent(50));
  const bool is_direct = ending == Ending::kDeath;
  holder_ = Launch(
      {.role = is_job ? HolderRole::kJob : HolderRole::kLibrary,
       .agents = hosts_,
       .has_one_name = chance_.Happens(Rate::Percent(30)),
       .home = is_direct ? hosts_.front() : HostId(),
       .stops_within = absl::Hours(1),
       .sharing = {.share_from = chance_.Pick(std::vector<size_t>{16, 1})}});
  Application& holder = At(holder_);
  holder.Acquire(world_, {.key = kDrillKey,
                          .ttl = ending == Ending::kRevocation ? absl::Hours(1)
                                                               : kDrillTtl});
  simulation_.WaitUntil(Within(kDrillPatience),
                        [&] { return !holder.is_acquiring(); });
  if (holder.held().empty()) {
    return Say("a quiet client gets no lock beside a greedy one: ",
               holder.last_refusal().outcome, ", ", holder.last_refusal().text);
  }
  if (is_direct) return std::nullopt;
  using enum Mishap;
  const Mishap mishap = chance_.Pick(
      std::vector{kBreak, kAgentSeesClose, kClientSeesClose, kSilence});
  clients_.Inflict(world_, holder_, mishap);
  simulation_.Wait(kDrillTtl + absl::Seconds(1));
  if (holder.losses() == 0) return std::nullopt;
  return Say("a holder that can reach its agents loses its lock after a ",
             MishapName(mishap));
}

Complaint Drill::Queue() {
  for (ApplicationId* const waiter : {&first_, &second_}) {
    *waiter = Launch({.agents = hosts_});
    At(*waiter).Acquire(
        world_, {.key = kDrillKey, .ttl = kDrillTtl, .wait = absl::Hours(1)});
    simulation_.Wait(absl::Milliseconds(300));
    if (!At(*waiter).is_acquiring()) {
      return Say("a quiet client cannot wait beside a greedy one: ",
                 At(*waiter).last_refusal().text);
    }
  }
  using enum Mishap;
  clients_.Inflict(
      world_, first_,
      chance_.Pick(std::vector{kBreak, kClientSeesClose, kSilence}));
  simulation_.Wait(absl::Seconds(3));
  return std::nullopt;
}

Complaint Drill::PassOn(Ending ending, absl::Duration hop) {
  Application& holder = At(holder_);
  if (holder.losses() > 0) return "a holder loses its lock without a cause";
  const HolderBelief grant = holder.held().begin()->second.belief;
  // The release may cross the network four times.
  absl::Duration time = absl::Milliseconds(50) + 4 * hop;
  const char* cause = "release";
  if (ending == Ending::kRelease) {
    holder.Quit(world_);
  } else if (ending == Ending::kDeath) {
    clients_.Kill(world_, holder_);
    cause = "death";
  } else {
    At(second_).Revoke(world_, kDrillKey);
    simulation_.Wait(absl::Milliseconds(200));
    if (!holder.is_stopping()) return "a holder is not told of a revocation";
    // It neither releases the lock nor lets its holder do so.
    holder.Pause(world_.now() + limits::ValidityMax() + kDrillPatience);
    time = limits::ValidityMax() + kDrillPatience;
    cause = "revocation";
  }
  const bool has_ended = simulation_.WaitUntil(Within(time), [&] {
    const LockTable& table = simulation_.judge().table(grant.cluster);
    return table.Get({kDrillKey, grant.token}, table.time()).locks.empty();
  });
  if (ending == Ending::kRevocation) clients_.Kill(world_, holder_);
  if (!has_ended) {
    return Say("a lock is not free ", absl::FormatDuration(time),
               " after its holder's ", cause);
  }
  simulation_.WaitUntil(Within(absl::Seconds(1)), [&] {
    return At(first_).grants() + At(second_).grants() > 0;
  });
  if (At(second_).grants() > 0)
    return "a waiter that reconnects loses its place";
  if (At(first_).grants() == 0) return "a waiter does not get a free lock";
  return std::nullopt;
}

}  // namespace cachalot::sim
