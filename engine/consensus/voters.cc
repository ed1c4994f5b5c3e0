#include "engine/consensus/voters.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "engine/consensus/quorum.h"

namespace cachalot {
namespace {

using State = VoterHealth::State;

size_t LargestOddUpTo(size_t n) { return n % 2 == 1 || n == 0 ? n : n - 1; }

// How many of `alive` voters out of `all` may still be lost.
size_t LossesSurvived(size_t alive, size_t all) {
  const size_t needed = MajorityOf(all);
  return alive < needed ? 0 : alive - needed;
}

bool IsAmong(const std::vector<Voter>& voters, const VoterHealth& h) {
  return absl::c_any_of(voters,
                        [&h](const Voter& v) { return v.id == h.voter.id; });
}

// Whether the process outlives a deployment of the applications.
bool IsLongLived(const Profile& profile) {
  return profile.keeps_log || profile.is_agent || profile.is_founder;
}

// Which members may vote. A lesser kind of member is kept out if no voter is of
// that kind, or if the better kind can tolerate a failure by itself.
class Eligibility {
 public:
  Eligibility(const std::vector<Voter>& present,
              const std::vector<VoterHealth>& health, int voters_max) {
    const int enough = std::min(3, voters_max);
    int durable = 0;
    int lasting = 0;
    bool has_founder = false;
    bool agent_votes = false;
    bool application_votes = false;
    for (const VoterHealth& h : health) {
      const Profile& profile = h.profile;
      const bool lasts = IsLongLived(profile) || profile.is_preferred;
      if (IsAmong(present, h)) {
        is_on_disks_ &= profile.keeps_log;
        agent_votes |= profile.is_agent || profile.is_founder;
        application_votes |= !lasts;
      }
      if (profile.declines || (h.state != State::kPresent && !h.is_steady)) {
        continue;
      }
      durable += profile.keeps_log ? 1 : 0;
      lasting += lasts ? 1 : 0;
      has_founder |= profile.is_founder;
    }
    has_enough_durable_ = durable >= enough;
    has_enough_lasting_ = lasting >= enough;
    bars_applications_ = has_founder || (agent_votes && !application_votes);
  }

  bool Allows(const VoterHealth& h) const {
    const Profile& profile = h.profile;
    if (profile.declines) return false;
    if (profile.keeps_log) return true;
    if (has_enough_durable_ || (is_on_disks_ && !h.may_lack_log)) return false;
    if (IsLongLived(profile) || profile.is_preferred) return true;
    return !has_enough_lasting_ &&
           !(bars_applications_ && profile.is_announced);
  }

 private:
  bool is_on_disks_ = true;
  bool has_enough_durable_ = false;
  bool has_enough_lasting_ = false;
  bool bars_applications_ = false;
};

// The best of the allowed members, sorted by id; empty if none can vote.
std::vector<Voter> ChooseAmong(
    const std::vector<Voter>& present, const std::vector<VoterHealth>& health,
    int voters_max, absl::FunctionRef<bool(const VoterHealth&)> is_allowed) {
  std::vector<const VoterHealth*> candidates;
  for (const VoterHealth& h : health) {
    const bool can_vote = IsAmong(present, h) ? h.state == State::kPresent ||
                                                    h.state == State::kSilent
                                              : h.state == State::kReady;
    if (can_vote && is_allowed(h)) candidates.push_back(&h);
  }
  const auto merit = [](const VoterHealth* h) {
    const bool votes = h->state == State::kPresent;
    return std::tuple(h->state != State::kSilent, votes || h->is_steady,
                      RankOf(h->profile), votes, h->is_leader);
  };
  absl::c_stable_sort(candidates, [&](const auto* a, const auto* b) {
    return merit(a) > merit(b);
  });
  candidates.resize(LargestOddUpTo(
      std::min(candidates.size(), static_cast<size_t>(voters_max))));
  std::vector<Voter> chosen;
  for (const VoterHealth* h : candidates) chosen.push_back(h->voter);
  std::sort(chosen.begin(), chosen.end());
  return chosen;
}

}  // namespace

int RankOf(const Profile& profile) {
  if (profile.declines) return 0;
  // A member of 0.9.0 may be an agent.
  const int kind = profile.is_agent || profile.is_founder ? 3
                   : profile.is_announced                 ? 1
                                                          : 2;
  return (profile.keeps_log ? 8 : 0) + (profile.is_preferred ? 4 : 0) + kind;
}

std::optional<std::vector<Voter>> ChooseVoters(
    const std::vector<Voter>& present, const std::vector<VoterHealth>& health,
    int voters_max) {
  const auto voters_that_are = [&](State state) {
    return static_cast<size_t>(absl::c_count_if(health, [&](const auto& h) {
      return h.state == state && IsAmong(present, h);
    }));
  };
  const bool someone_leaves = voters_that_are(State::kLeaving) > 0;
  const Eligibility eligibility(present, health, voters_max);
  std::vector<Voter> chosen =
      ChooseAmong(present, health, voters_max,
                  [&](const VoterHealth& h) { return eligibility.Allows(h); });
  if (chosen.empty() && someone_leaves) {
    // Otherwise the cluster would end with the voter that leaves.
    chosen = ChooseAmong(present, health, voters_max, [](const VoterHealth& h) {
      return !h.profile.declines;
    });
  }
  if (chosen.empty() || chosen == present) return std::nullopt;
  if (someone_leaves) return chosen;
  const size_t silent = voters_that_are(State::kSilent);
  const size_t before =
      LossesSurvived(voters_that_are(State::kPresent) + silent, present.size());
  const size_t after = LossesSurvived(chosen.size(), chosen.size());
  if (after > before) return chosen;
  if (silent > 0) return std::nullopt;
  const auto is_displaced = [&](const VoterHealth& voter) {
    if (voter.state != State::kPresent || IsAmong(chosen, voter)) return false;
    if (!eligibility.Allows(voter)) return true;
    return after == before && absl::c_any_of(health, [&](const auto& h) {
             return h.is_steady && IsAmong(chosen, h) &&
                    RankOf(h.profile) > RankOf(voter.profile);
           });
  };
  if (absl::c_any_of(health, is_displaced)) return chosen;
  return std::nullopt;
}

}  // namespace cachalot
