#include "engine/lifecycle/cluster_stake.h"

#include <bit>
#include <cstddef>
#include <cstdint>

#include "absl/algorithm/container.h"

namespace cachalot {
namespace {

// Members without a disk follow any leader, so they say nothing about a cluster
// that has disks. A member with a disk counts while it is down, too.
bool HasSecondMember(const NodeCore& core) {
  const auto& members = core.membership.others();
  const bool keeps_log = core.options.keeps_log;
  if (keeps_log && members.empty() && core.options.memory.has_value()) {
    const Memory& stored = *core.options.memory;
    return stored.cluster == core.identity.cluster && stored.peers.size() > 1;
  }
  return absl::c_any_of(members, [&](const auto& member) {
    const auto& [id, fact] = member;
    if (!keeps_log) return fact.state <= MemberState::kSuspect;
    return fact.state != MemberState::kLeft && core.FindProfile(id).keeps_log;
  });
}

// A margin of wide steps is half a minute of the clock, and must not put the
// tokens of the host ahead of it (engine/birth/README.md, B7).
uint64_t FindMarginStep(const NodeCore& core) {
  constexpr uint64_t kMinute = 60'000'000'000;
  const bool has_room = core.table().last_token().number() + kMinute <
                        core.WallClock(core.now.fast);
  return has_room ? core.table().token_step() : TokenCounter::kDenseStep;
}

bool IsDurable(const NodeCore& core) {
  const auto keeps_log = [&core](const Voter& voter) {
    return core.FindProfile(voter.id).keeps_log;
  };
  return absl::c_any_of(core.consensus.configuration().voters, keeps_log);
}

// A value that stays is counted as a lock.
bool HasSomethingToLose(const NodeCore& core, const LockTable& table) {
  const Configuration& configuration = core.consensus.configuration();
  return configuration.voters.size() > 1 || configuration.IsJoint() ||
         table.lock_count() > 0 ||
         table.restore().closed_until != ClusterTime();
}

ClusterUse::Stake FindStake(const NodeCore& core) {
  using enum ClusterUse::Stake;
  if (core.options.on_split == OnSplit::kMerge) return kRanked;
  return IsProtected(core) ? kProtected : kNothing;
}

}  // namespace

bool HasStoredLog(const NodeCore& core) {
  return core.options.keeps_log && (core.consensus.commit() > LogIndex() ||
                                    core.consensus.log().HasMoreThanOpenings());
}

bool MayBeProtected(const NodeCore& core) {
  return core.options.on_split == OnSplit::kProtect && IsDurable(core);
}

bool IsProtected(const NodeCore& core) {
  return core.options.on_split == OnSplit::kAlarm ||
         (MayBeProtected(core) && HasSomethingToLose(core, core.table()));
}

bool WillBeProtected(const NodeCore& core) {
  return IsProtected(core) ||
         (MayBeProtected(core) &&
          HasSomethingToLose(core, core.replica.TableAtEndOf(core.consensus)));
}

Merge::Standing FindStanding(const NodeCore& core) {
  const bool is_used = core.table().lock_count() > 0;
  size_t voters = core.consensus.configuration().voters.size();
  if (voters == 1) voters = HasSecondMember(core) ? 2 : is_used ? 1 : 0;
  // Coarse, so that it rarely changes between a question and its answer.
  const uint64_t seconds =
      core.consensus.TimeAt(core.now.slow).nanoseconds() / 1'000'000'000;
  return {.cluster = core.identity.cluster,
          .voters = voters,
          .welcome = core.table().succession().welcome,
          .last_token = core.table().last_token(),
          .token_step = FindMarginStep(core),
          .use = {is_used, static_cast<uint8_t>(1 + std::bit_width(seconds)),
                  FindStake(core)}};
}

}  // namespace cachalot
