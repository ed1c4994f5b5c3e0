#include "io/telemetry/survival_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "io/os/escape.h"

namespace cachalot {
namespace {

constexpr absl::string_view kQuorumLost = "quorum lost";

// An operator knows a machine by its name or address, and not by its id.
std::string NameOfVoter(const auto& voter, bool may_use_address = true) {
  if (!voter.name.empty()) return Escape(voter.name);
  return may_use_address && !voter.address.IsNone() ? voter.address.ToString()
                                                    : voter.id.ToShortString();
}

std::string NamesOf(const Survival& survival, auto is_wanted) {
  std::string names;
  for (const Survival::Voter& voter : survival.voters) {
    if (!std::invoke(is_wanted, voter)) continue;
    if (!names.empty()) names += ", ";
    names += NameOfVoter(voter);
  }
  return names;
}

// Elections take less, unless something is wrong.
constexpr absl::Duration LongestElection() { return absl::Seconds(10); }

// Names of so many are written out.
constexpr size_t kMissingNamedMax = 5;

std::string Roughly(absl::Duration duration) {
  return absl::FormatDuration(absl::Trunc(duration, absl::Milliseconds(100)));
}

std::string ListMissing(const Outage& outage, bool with_details) {
  std::string text;
  size_t named = 0;
  for (const MissingVoter& voter : outage.missing) {
    if (!text.empty()) text += ", ";
    if (named++ == kMissingNamedMax) {
      absl::StrAppend(&text, outage.missing.size() - kMissingNamedMax, " more");
      break;
    }
    text += NameOfVoter(voter, !with_details);
    if (!with_details) continue;
    absl::StrAppend(&text, " (", voter.address.ToString(), ", silent for ",
                    Roughly(voter.silent), ")");
  }
  return text;
}

}  // namespace

absl::string_view OutageKindName(Outage::Kind kind) {
  switch (kind) {
    case Outage::Kind::kNone:
      return "none";
    case Outage::Kind::kNoLeaderYet:
      return "no_leader_yet";
    case Outage::Kind::kElecting:
      return "electing";
    case Outage::Kind::kMajorityLost:
      return "majority_lost";
  }
  return "";
}

std::string DescribeOutage(const Outage& outage) {
  switch (outage.kind) {
    case Outage::Kind::kNone:
      return "";
    case Outage::Kind::kNoLeaderYet:
      return "no leader is known yet: this member has just bootstrapped or "
             "joined its cluster";
    case Outage::Kind::kElecting:
      return absl::StrCat(
          "there has been no leader for ", Roughly(outage.leaderless), ": ",
          outage.leaderless < LongestElection()
              ? "the voters are electing one"
              : "the voters cannot elect one, or this member cannot reach "
                "them; run `cachalot status` on a voter");
    case Outage::Kind::kMajorityLost:
      break;
  }
  return absl::StrCat(
      kQuorumLost, " for ", Roughly(outage.leaderless), ": no answer from ",
      ListMissing(outage, /*with_details=*/false), ". ",
      outage.hears_nobody ? "Check this member's network, restart" : "Restart",
      outage.missing.size() == 1 ? " that voter" : " them",
      ", or see `cachalot recover`");
}

std::string WithoutQuorumDetails(absl::string_view text) {
  const size_t begin = text.find(absl::StrCat(kQuorumLost, " for "));
  if (begin == absl::string_view::npos) return std::string(text);
  return absl::StrCat(text.substr(0, begin), kQuorumLost);
}

std::string DescribeMissingVoters(const Outage& outage) {
  return ListMissing(outage, /*with_details=*/true);
}

std::string DescribeZones(const Survival& survival) {
  std::string text;
  for (const Survival::Zone& zone : survival.zones) {
    absl::StrAppend(
        &text, text.empty() ? "" : "; ", Escape(zone.name), ": ", zone.voters,
        zone.voters == 1 ? " vote" : " votes",
        zone.is_loss_tolerated ? ", loss tolerated" : ", loss NOT tolerated");
  }
  return text;
}

std::string DescribeMissingZone(const Survival& survival,
                                const std::string& leader_zone) {
  std::string known;
  for (const Survival::Zone& zone : survival.zones) {
    if (zone.name == leader_zone) return "";
    absl::StrAppend(&known, known.empty() ? "" : ", ", Escape(zone.name));
  }
  if (leader_zone.empty() || known.empty() ||
      survival.zones.size() >= Survival::kZonesMax) {
    return "";
  }
  return absl::StrCat("no member is in the zone \"", Escape(leader_zone),
                      "\" of --leader-zone: correct it, or start a member "
                      "there; the zones are ",
                      known);
}

std::string DescribeDurability(const Survival& survival) {
  const std::string lacking = NamesOf(survival, &Survival::Voter::lacks_log);
  if (lacking.empty()) return "";
  return absl::StrCat(
      "locks and values may not survive a power failure, because these voters "
      "have no data directory: ",
      lacking, ". Run three agents with --data-dir");
}

std::string DescribeDiskProblems(const Survival& survival, NodeId reporter) {
  const std::string others = NamesOf(survival, [&](const auto& voter) {
    return voter.has_disk_problem && voter.id != reporter;
  });
  if (others.empty()) return "";
  return absl::StrCat(
      "the failure tolerance omits voters whose disk is full or failing: ",
      others, ". Run `cachalot status` there for the cause");
}

std::string DescribeSurvival(const Survival& survival, NodeId reporter) {
  if (survival.voters.empty()) return "no voters are known yet";
  const size_t count = survival.voters.size();
  const uint64_t counted = survival.counted_count();
  const bool omits_running_voter =
      absl::c_any_of(survival.voters, [&](const Survival::Voter& voter) {
        return voter.has_disk_problem ||
               (!reporter.IsNone() && voter.id == reporter && !voter.is_alive);
      });
  const std::string shortage = absl::StrCat(
      counted, " of ", count, count == 1 ? " voter" : " voters",
      counted == 1 ? " is " : " are ",
      omits_running_voter ? "counted; not counted: " : "alive; missing: ",
      NamesOf(survival, std::not_fn(&Survival::Voter::is_counted)));
  if (!survival.has_majority) return "no quorum: " + shortage;
  const std::string tolerance = absl::StrCat(
      "tolerates ", survival.deaths,
      survival.deaths == 1 ? " more failure: " : " more failures: ");
  if (counted < count) return tolerance + shortage;
  return absl::StrCat(tolerance,
                      count == 1 ? "the only voter is " : "the voters are ",
                      NamesOf(survival, &Survival::Voter::is_counted));
}

std::string DescribeSplit(const SplitFound& split) {
  const std::string other = split.address.ToString();
  const std::string both =
      absl::StrCat("two clusters have this name, and both grant locks: ",
                   split.ours.ToShortString(), " here and ",
                   split.other.ToShortString(), " at ", other);
  constexpr char kRemedy[] =
      "`cachalot dissolve` at a member of the one that is to end";
  if (split.merges)
    return absl::StrCat(
        both, "; one dissolves automatically. If neither does, run ", kRemedy);
  return absl::StrCat(both, "; neither dissolves automatically. Run ", kRemedy);
}

std::string DescribeDuplicate(const Address& address) {
  return absl::StrCat(
      "two processes have one identity: this member or the one at ",
      address.ToString(),
      " runs from a copy of a data directory, and both may grant locks. Stop "
      "the copy, and empty its directory and that of any member that has "
      "followed it, before you restart the original");
}

std::string DescribeRemainingVoters(size_t voters) {
  if (voters == 0) return "0 voters remain, so the cluster has ended";
  return absl::StrCat(
      voters, voters == 1 ? " voter remains" : " voters remain",
      voters < 3 ? ", so the cluster tolerates no failure; three members would"
                 : "");
}

}  // namespace cachalot
