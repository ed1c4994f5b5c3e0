#include "engine/core/voter_health.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/time/time.h"
#include "engine/consensus/quorum.h"

namespace cachalot {
namespace {

// A learner displaces a healthy voter after so many times promote_after, so
// that a member in a crash loop does not take a vote at each start.
constexpr int kSteadyFactor = 3;

// As far as their addresses show.
bool IsOnOneMachine(const NodeCore& core) {
  const auto& members = core.membership.others();
  return std::ranges::all_of(members, [&](const auto& m) {
    return m.second.state > MemberState::kSuspect ||
           core.IsOfThisMachine(m.second.address);
  });
}

// Whether the member is the next process of a voter: it has that voter's
// address or, as a founder, its name.
bool ReplacesVoter(const NodeCore& core, const MemberFact& fact) {
  const auto& members = core.membership.others();
  return absl::c_any_of(
      core.consensus.configuration().voters, [&](const Voter& voter) {
        if (core.AddressOf(voter.id) == fact.address) return true;
        const auto known = members.find(voter.id);
        return core.FindProfile(fact.id).is_founder && known != members.end() &&
               known->second.name == fact.name && !core.Answers(voter.id);
      });
}

// After a stall, the leader's patience with a voter can outlast the failure
// detector. A later answer outweighs the member list (R10).
bool HasFailedSinceAnswer(const NodeCore& core, NodeId voter) {
  const SlowInstant failed = core.membership.GoneSince(voter);
  return failed != SlowInstant::Never() &&
         core.consensus.LastAnswer(voter) < failed;
}

// A leader judges its own disk as it judges those of its followers (rule 27).
bool LeadsWithoutSaving(const NodeCore& core) {
  const Consensus& consensus = core.consensus;
  return consensus.leads() && consensus.saved() < consensus.last_save() &&
         consensus.SaveTime(core.now.slow) >= consensus.SavePatience();
}

// A voter tells the leader, and the leader tells the others: they may not have
// heard the voter lately.
bool HasDiskProblem(const NodeCore& core, NodeId voter) {
  if (voter == core.id()) return core.profile.has_disk_problem;
  const NodeId leader = core.consensus.leader();
  if (!leader.IsNone() && leader != core.id())
    return std::ranges::contains(core.roster.DiskProblemsBy(leader), voter);
  // The member list decides whether the voter runs, because a voter that cannot
  // save a new term answers no Append of that term.
  const auto member = core.membership.others().find(voter);
  return member != core.membership.others().end() &&
         member->second.state == MemberState::kAlive &&
         core.FindProfile(voter).has_disk_problem;
}

// Members of one kind are eligible for a vote under the same conditions. A zone
// needs its copies of the log, whoever of that kind ranks higher elsewhere.
int KindOf(Profile profile) {
  profile.is_agent |=
      profile.is_preferred || (profile.keeps_log && !profile.may_vanish);
  profile.keeps_log &= profile.is_agent || profile.is_founder;
  profile.is_preferred = false;
  return RankOf(profile);
}

// Voters whose zone is not known may be in any.
std::vector<Survival::Zone> FindZones(
    const NodeCore& core, const std::vector<Survival::Voter>& voters) {
  absl::btree_set<std::string> names;
  const auto add = [&names](const std::string& zone) {
    if (!zone.empty() && names.size() < Survival::kZonesMax) names.insert(zone);
  };
  for (const Survival::Voter& voter : voters) add(voter.zone);
  add(core.options.zone);
  for (const auto& [id, fact] : core.membership.others()) {
    const Profile* const profile = core.roster.Find(id);
    if (profile != nullptr && fact.state <= MemberState::kSuspect)
      add(profile->zone);
  }
  std::vector<Survival::Zone> zones;
  for (const std::string& name : names) {
    const auto remains = [&](NodeId id) {
      return absl::c_any_of(voters, [&](const Survival::Voter& voter) {
        return voter.id == id && voter.is_counted() && !voter.zone.empty() &&
               voter.zone != name;
      });
    };
    zones.push_back(
        {.name = name,
         .voters = static_cast<uint64_t>(absl::c_count_if(
             voters, [&](const auto& voter) { return voter.zone == name; })),
         .is_loss_tolerated =
             HasQuorum(core.consensus.configuration(), remains)});
  }
  return zones;
}

}  // namespace

std::vector<Voter> ChooseLearners(NodeCore& core) {
  struct Candidate {
    int kind;          // the opposite of KindOf()
    size_t place;      // how many members of its zone come before it
    int demerit;       // the opposite of its rank
    bool is_newcomer;  // not a learner now
    SlowInstant since;
    Voter voter;
    // NOLINTNEXTLINE(modernize-use-nullptr): it means the 0 of `<=>`.
    auto operator<=>(const Candidate&) const = default;
  };
  std::vector<Candidate> candidates;
  const bool is_on_one_machine = IsOnOneMachine(core);
  for (const auto& [id, fact] : core.membership.others()) {
    const bool may_learn =
        fact.state <= MemberState::kSuspect && !core.consensus.IsVoter(id) &&
        !core.consensus.configuration().HasKicked(id) &&
        core.membership.ProvenSince(id) != SlowInstant::Never();
    if (!may_learn) continue;
    // As a voter it could not be reached from other machines.
    if (fact.address.IsLoopback() && !is_on_one_machine) continue;
    const Profile profile = core.FindProfile(id);
    if ((core.consensus.configuration().features & ~profile.features) != 0) {
      continue;
    }
    const SlowInstant answered = core.consensus.LastAnswer(id);
    const bool learns = answered != SlowInstant::Never();
    // A learner that does not answer appends is replaced by another member.
    const bool is_mute =
        learns && core.now.slow - answered >=
                      std::max(core.options.consensus.replace_voter_after,
                               4 * core.consensus.AnswerPatience(id));
    if (is_mute) core.membership.Demote(core.now.slow, id);
    const bool is_ranked = !is_mute && core.roster.Find(id) != nullptr;
    candidates.push_back({.kind = is_ranked ? -KindOf(profile) : 0,
                          .place = 0,
                          .demerit = is_ranked ? -RankOf(profile) : 0,
                          .is_newcomer = !learns || is_mute,
                          .since = core.membership.ProvenSince(id),
                          .voter = {.id = id, .address = fact.address}});
  }
  const size_t count = std::min<size_t>(
      candidates.size(), core.options.consensus.portions.learners);
  if (count < candidates.size()) {
    // The zones take turns (R14).
    absl::c_sort(candidates);
    absl::btree_map<std::string, size_t> copies;
    std::vector<Profile> voters;
    for (const Voter& voter : core.consensus.configuration().voters) {
      if (core.Answers(voter.id)) voters.push_back(core.FindProfile(voter.id));
    }
    for (Candidate& candidate : candidates) {
      const std::string zone = core.FindProfile(candidate.voter.id).zone;
      // It does not wait behind a voter that it is to displace.
      const auto ahead = absl::c_count_if(voters, [&](const Profile& voter) {
        return voter.zone == zone && RankOf(voter) >= -candidate.demerit;
      });
      candidate.place = static_cast<size_t>(ahead) + copies[zone]++;
    }
    absl::c_sort(candidates);
  }
  std::vector<Voter> learners;
  learners.reserve(count);
  for (size_t i = 0; i < count; ++i) learners.push_back(candidates[i].voter);
  std::sort(learners.begin(), learners.end());
  return learners;
}

std::vector<VoterHealth> JudgeVoters(const NodeCore& core, NodeId kicked) {
  using State = VoterHealth::State;
  const auto& members = core.membership.others();
  const auto address_is_taken = [&](const Voter& voter) {
    const Address address = core.AddressOf(voter.id).value_or(voter.address);
    return std::ranges::any_of(members, [&](const auto& m) {
      return m.second.address == address && m.first != voter.id &&
             m.second.state == MemberState::kAlive &&
             core.membership.ProvenSince(m.first) != SlowInstant::Never();
    });
  };
  const ConsensusOptions& options = core.options.consensus;
  // Answers and saves take their time, whatever the options say.
  const absl::Duration save_patience = core.consensus.SavePatience();
  const absl::Duration slow_saves = save_patience > Replicator::SaveStallMin()
                                        ? save_patience
                                        : absl::ZeroDuration();
  const auto patience = [&](NodeId id) {
    const Profile profile = core.FindProfile(id);
    return std::max({4 * core.consensus.AnswerPatience(id), slow_saves,
                     profile.keeps_log && !profile.may_vanish
                         ? options.replace_disk_voter_after
                         : options.replace_voter_after});
  };
  // Stricter than what a voter loses its vote for, or it could win it back.
  const auto saves = [&](NodeId id) {
    return core.now.slow - core.consensus.LastKept(id) <
           std::min(patience(id), save_patience);
  };
  std::vector<VoterHealth> health;
  bool vote_is_free = false;  // one of these will not come back
  for (const Voter& voter : core.consensus.configuration().voters) {
    VoterHealth& judged = health.emplace_back();
    judged.voter = voter;
    judged.is_leader = voter.id == core.id();
    judged.profile = core.FindProfile(voter.id);
    if (core.consensus.IsLeaving(voter.id) || voter.id == kicked) {
      judged.state = State::kLeaving;
      vote_is_free = true;
      continue;
    }
    if (judged.is_leader) continue;
    const auto member = members.find(voter.id);
    const bool is_silent = !core.AnsweredLately(voter.id);
    // Its process may live: with a disk that hangs, or behind a firewall.
    const absl::Duration useless =
        core.now.slow - core.consensus.LastSaved(voter.id);
    // Its port belongs to another process: it will not come back.
    const bool is_replaced = is_silent && address_is_taken(voter);
    // It left without permission, at the end of its leave_timeout, and never
    // comes back.
    const bool has_left = member != members.end() &&
                          member->second.state == MemberState::kLeft &&
                          is_silent;
    vote_is_free = vote_is_free || has_left || is_replaced;
    if (has_left) {
      judged.state = State::kLeaving;
    } else if (is_replaced || useless >= patience(voter.id)) {
      judged.state = State::kCrashed;
    } else if (!core.Answers(voter.id) ||
               HasFailedSinceAnswer(core, voter.id)) {
      judged.state = State::kSilent;
    }
  }
  for (const auto& [id, fact] : members) {
    if (core.consensus.IsVoter(id) || fact.state != MemberState::kAlive) {
      continue;
    }
    const SlowInstant since = core.consensus.CloseSince(id);
    // promote_after keeps members that come and go from becoming voters. When a
    // vote is free anyway, a learner that has caught up and answers now is
    // better than none, and it is safe: it has the log. In a rolling restart
    // the next voter is often killed before promote_after has passed.
    const bool is_ready =
        since != SlowInstant::Never() && core.AnsweredLately(id) && saves(id) &&
        (vote_is_free ||
         core.now.slow - since >= core.options.consensus.promote_after) &&
        !core.consensus.IsLeaving(id) &&
        !core.consensus.configuration().HasKicked(id);
    if (!is_ready) continue;
    health.push_back({.voter = {.id = id, .address = fact.address},
                      .state = State::kReady,
                      .profile = core.FindProfile(id),
                      .is_steady = core.now.slow - since >=
                                   kSteadyFactor * options.promote_after,
                      .may_lack_log = core.roster.HasVoted(id) ||
                                      ReplacesVoter(core, fact)});
  }
  return health;
}

Survival FindSurvival(const NodeCore& core) {
  Survival survival;
  const Configuration& configuration = core.consensus.configuration();
  const auto add = [&](const Voter& voter) {
    for (const Survival::Voter& known : survival.voters) {
      if (known.id == voter.id) return;
    }
    Survival::Voter& added = survival.voters.emplace_back();
    added.id = voter.id;
    added.is_outgoing = !std::ranges::contains(configuration.voters, voter);
    added.zone = core.FindProfile(voter.id).zone;
    added.address = core.AddressOf(voter.id).value_or(voter.address);
    added.has_disk_problem = HasDiskProblem(core, voter.id);
    if (voter.id == core.id()) {
      added.name = core.options.name;
      added.is_alive = !LeadsWithoutSaving(core);
      return;
    }
    const auto member = core.membership.others().find(voter.id);
    const bool is_known = member != core.membership.others().end();
    if (is_known) added.name = member->second.name;
    if (core.consensus.leads()) {
      // One whose disk hangs answers, and saves nothing.
      added.is_alive = core.AnsweredLately(voter.id) &&
                       core.now.slow - core.consensus.LastSaved(voter.id) <
                           core.consensus.SavePatience();
    } else if (!core.membership.isolated()) {
      // While this node is isolated its member list is old.
      added.is_alive =
          voter.id == core.consensus.leader() ||
          (is_known && member->second.state == MemberState::kAlive);
    }
  };
  for (const Voter& voter : configuration.voters) add(voter);
  for (const Voter& voter : configuration.outgoing) add(voter);
  // Only the leader sees that a voter saves nothing.
  for (Survival::Voter& voter : survival.voters) {
    voter.is_alive &=
        core.consensus.leads() ||
        !std::ranges::contains(core.roster.FailingBy(core.consensus.leader()),
                               voter.id);
  }
  std::ranges::sort(survival.voters, {}, &Survival::Voter::id);
  const auto keeps_log = [&](const Survival::Voter& voter) {
    return core.FindProfile(voter.id).keeps_log;
  };
  if (core.options.keeps_log || absl::c_any_of(survival.voters, keeps_log)) {
    for (Survival::Voter& voter : survival.voters) {
      const bool is_known =
          voter.id == core.id() || core.roster.Find(voter.id) != nullptr;
      voter.lacks_log = is_known && !keeps_log(voter);
    }
  }
  const auto is_alive = [&survival](NodeId id) {
    return absl::c_any_of(survival.voters, [id](const auto& voter) {
      return voter.id == id && voter.is_alive;
    });
  };
  if (!survival.voters.empty())
    survival.zones = FindZones(core, survival.voters);
  survival.has_majority = HasQuorum(configuration, is_alive);
  const auto is_counted = [&survival](NodeId id) {
    return absl::c_any_of(survival.voters, [id](const auto& voter) {
      return voter.id == id && voter.is_counted();
    });
  };
  if (!HasQuorum(configuration, is_counted)) return survival;
  // The worst case: all deaths hit the list that survives fewer of them.
  const auto spare = [&is_counted](const std::vector<Voter>& voters) {
    const auto counted = absl::c_count_if(
        voters, [&](const Voter& voter) { return is_counted(voter.id); });
    return static_cast<uint64_t>(counted) - MajorityOf(voters.size());
  };
  survival.deaths = spare(configuration.voters);
  if (configuration.IsJoint()) {
    survival.deaths = std::min(survival.deaths, spare(configuration.outgoing));
  }
  return survival;
}

}  // namespace cachalot
