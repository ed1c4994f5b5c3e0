#include "engine/consensus/voters.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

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

// How far a member's log can be relied on after a shutdown, from the least.
enum class Storage : uint8_t { kMemory, kMayVanish, kLasting };

Storage StorageOf(const Profile& profile) {
  if (!profile.keeps_log) return Storage::kMemory;
  return profile.may_vanish ? Storage::kMayVanish : Storage::kLasting;
}

// Whether the process outlives a deployment of the applications.
bool IsLongLived(const Profile& profile) {
  return StorageOf(profile) == Storage::kLasting || profile.is_agent ||
         profile.is_founder || profile.is_preferred;
}

// Which members may vote. A lesser kind of member is kept out if no voter is of
// that kind, or if the better kind can tolerate a failure by itself.
class Eligibility {
 public:
  Eligibility(const std::vector<Voter>& present,
              const std::vector<VoterHealth>& health, int voters_max)
      : present_(present) {
    const auto enough = static_cast<size_t>(std::min(3, voters_max));
    std::vector<Storage> lasting;  // of the healthy long-lived members
    bool has_founder = false;
    bool agent_votes = false;
    bool application_votes = false;
    for (const VoterHealth& h : health) {
      const Profile& profile = h.profile;
      const bool lasts = IsLongLived(profile);
      if (IsAmong(present, h)) {
        least_of_voters_ = std::min(least_of_voters_, StorageOf(profile));
        agent_votes |= profile.is_agent || profile.is_founder;
        application_votes |= !lasts;
      }
      if (profile.declines || (h.state != State::kPresent && !h.is_steady)) {
        continue;
      }
      if (lasts) lasting.push_back(StorageOf(profile));
      has_founder |= profile.is_founder;
    }
    has_enough_lasting_ = lasting.size() >= enough;
    std::ranges::sort(lasting);
    if (has_enough_lasting_) plentiful_ = lasting[lasting.size() - enough];
    bars_applications_ = has_founder || (agent_votes && !application_votes);
  }

  bool Allows(const VoterHealth& h) const {
    const Profile& profile = h.profile;
    const Storage storage = StorageOf(profile);
    if (profile.declines || storage < plentiful_) return false;
    if (storage < least_of_voters_ && !h.may_lack_log) return false;
    if (IsLongLived(profile)) return true;
    // A replica with a log would take a new vote along when it is scaled away.
    if (profile.keeps_log && !IsAmong(present_, h) && !h.may_lack_log)
      return false;
    return !has_enough_lasting_ && !bars_applications_;
  }

 private:
  const std::vector<Voter>& present_;
  Storage least_of_voters_ = Storage::kLasting;
  // The best storage that enough candidates have to tolerate a failure.
  Storage plentiful_ = Storage::kMemory;
  bool has_enough_lasting_ = false;
  bool bars_applications_ = false;
};

using Members = std::vector<const VoterHealth*>;

size_t CountInZone(const Members& members, const std::string& zone) {
  return static_cast<size_t>(absl::c_count_if(
      members, [&](const auto* h) { return h->profile.zone == zone; }));
}

// The largest number of voters among `candidates`, at most `size_max`, of which
// no named zone needs a majority; zero if there is no such number.
size_t FindSpreadSize(const Members& candidates, size_t size_max) {
  for (size_t size = size_max; size >= 3; size -= 2) {
    Members usable;
    for (const VoterHealth* h : candidates) {
      const std::string& zone = h->profile.zone;
      if (zone.empty() || CountInZone(usable, zone) < size / 2)
        usable.push_back(h);
    }
    if (usable.size() >= size) return size;
  }
  return 0;
}

// How badly voters are placed; less is better. Crashed ones are in no zone.
struct Imbalance {
  bool depends_on_zone = false;  // the others are no quorum without it
  bool lacks_leader_zone = true;
  size_t pairs = 0;  // of voters in one zone; compares lists of one size
};

Imbalance FindImbalance(const std::vector<Voter>& voters,
                        const std::vector<VoterHealth>& health) {
  Members alive;
  for (const VoterHealth& h : health) {
    if (IsAmong(voters, h) && h.state != State::kCrashed) alive.push_back(&h);
  }
  Imbalance imbalance;
  for (const VoterHealth* h : alive) {
    const size_t in_zone = CountInZone(alive, h->profile.zone);
    imbalance.pairs += in_zone - 1;
    imbalance.depends_on_zone |=
        !h->profile.zone.empty() &&
        alive.size() - in_zone < MajorityOf(voters.size());
    imbalance.lacks_leader_zone &= !h->profile.is_in_leader_zone;
  }
  return imbalance;
}

// Whether `chosen` is placed so much better that healthy voters give way (R14).
// Only steady learners displace them, which damps a zone that comes and goes.
bool IsBetterPlaced(const std::vector<Voter>& chosen,
                    const std::vector<Voter>& present,
                    const std::vector<VoterHealth>& health) {
  const bool has_unsteady = absl::c_any_of(health, [&](const VoterHealth& h) {
    return IsAmong(chosen, h) && !IsAmong(present, h) && !h.is_steady;
  });
  const bool is_too_few = chosen.size() < std::min<size_t>(3, present.size());
  if (has_unsteady || is_too_few) return false;
  const Imbalance before = FindImbalance(present, health);
  const Imbalance after = FindImbalance(chosen, health);
  if (before.depends_on_zone != after.depends_on_zone)
    return before.depends_on_zone;
  return chosen.size() == present.size() &&
         std::tie(after.lacks_leader_zone, after.pairs) <
             std::tie(before.lacks_leader_zone, before.pairs);
}

// The best of the allowed members, sorted by id; empty if none can vote.
std::vector<Voter> ChooseAmong(
    const std::vector<Voter>& present, const std::vector<VoterHealth>& health,
    int voters_max, absl::FunctionRef<bool(const VoterHealth&)> is_allowed) {
  Members candidates;
  for (const VoterHealth& h : health) {
    const bool can_vote = IsAmong(present, h) ? h.state == State::kPresent ||
                                                    h.state == State::kSilent
                                              : h.state == State::kReady;
    if (can_vote && is_allowed(h)) candidates.push_back(&h);
  }
  const size_t size_max = LargestOddUpTo(
      std::min(candidates.size(), static_cast<size_t>(voters_max)));
  // A vote that must move now is not left with a voter that may be dead.
  const auto has = [&](State state) {
    return absl::c_any_of(health,
                          [state](const auto& h) { return h.state == state; });
  };
  const size_t spread_size = has(State::kLeaving) && has(State::kSilent)
                                 ? 0
                                 : FindSpreadSize(candidates, size_max);
  Members taken;
  const auto merit = [&](const VoterHealth* h) {
    const Profile& profile = h->profile;
    const bool votes = h->state == State::kPresent;
    const size_t neighbours = CountInZone(taken, profile.zone);
    const bool fits = spread_size == 0 || profile.zone.empty() ||
                      neighbours < spread_size / 2;
    return std::tuple(fits, h->state != State::kSilent, votes || h->is_steady,
                      taken.size() - neighbours,
                      profile.is_in_leader_zone && neighbours == 0,
                      RankOf(profile), votes, h->is_leader);
  };
  std::vector<Voter> chosen;
  while (chosen.size() < (spread_size == 0 ? size_max : spread_size)) {
    const auto best = absl::c_max_element(
        candidates,
        [&](const auto* a, const auto* b) { return merit(a) < merit(b); });
    taken.push_back(*best);
    chosen.push_back((*best)->voter);
    candidates.erase(best);
  }
  std::sort(chosen.begin(), chosen.end());
  return chosen;
}

}  // namespace

int RankOf(const Profile& profile) {
  if (profile.declines) return 0;
  const int kind = profile.is_agent || profile.is_founder ? 3 : 1;
  const int storage = 8 * std::to_underlying(StorageOf(profile));
  return storage + (profile.is_preferred ? 4 : 0) + kind;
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
  if (IsBetterPlaced(chosen, present, health)) return chosen;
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
