#include "io/telemetry/diagnosis_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "io/telemetry/survival_text.h"

namespace cachalot {
namespace {

constexpr absl::Duration kSlowSave = absl::Seconds(1);
constexpr absl::Duration kLongRoundTrip = absl::Seconds(1);
// A few failures in a row cause fewer.
constexpr uint64_t kManyElections = 6;

std::string InMilliseconds(absl::Duration time) {
  return absl::FormatDuration(absl::Ceil(time, absl::Milliseconds(1)));
}

std::string ListNames(const std::vector<std::string>& names) {
  constexpr size_t kListedMax = 5;
  const size_t listed = std::min(names.size(), kListedMax);
  return absl::StrCat(
      absl::StrJoin(names.data(), names.data() + listed, ", "),
      listed == names.size()
          ? ""
          : absl::StrCat(" and ", names.size() - listed, " more"));
}

// When no measurement explains it.
std::string GuessCauseOfStall(const Diagnosis& diagnosis,
                              const Outage& outage) {
  if (outage.kind != Outage::Kind::kNone) {
    return "no leader is known; check the links between the voters, and their "
           "disks";
  }
  if (diagnosis.leader.empty()) {
    return "this leader commits nothing; check the voters' disks, and the "
           "packet size of the links to them";
  }
  return absl::StrCat("the leader ", diagnosis.leader,
                      " commits nothing; run `cachalot status` there");
}

}  // namespace

std::vector<std::string> DescribeDiagnosis(const Diagnosis& diagnosis,
                                           const Outage& outage) {
  std::vector<std::string> problems;
  if (!diagnosis.newcomer.IsNone()) {
    problems.push_back(absl::StrCat(
        "this member does not join the unrelated cluster at ",
        diagnosis.newcomer.ToString(),
        ", because its data belongs to another: start that one's voters. If "
        "they are gone, run `cachalot dissolve` here"));
  }
  for (const Address& address : diagnosis.duplicates)
    problems.push_back(DescribeDuplicate(address));
  if (!diagnosis.namesakes.empty()) {
    problems.push_back(absl::StrCat(
        "the agent at ", diagnosis.namesakes.front().ToString(),
        " has the same name as this one. If one is a clone, run `cachalot "
        "leave` there; otherwise give it another --name"));
  }
  if (outage.kind == Outage::Kind::kMajorityLost) return problems;
  const bool is_stalled = diagnosis.stalled > absl::ZeroDuration();
  if (!diagnosis.relay.empty()) {
    problems.push_back(
        absl::StrCat("the link to the leader ", diagnosis.leader,
                     " is cut, so requests go through ", diagnosis.relay,
                     ": check the network and firewalls between the two"));
  } else if (is_stalled && !diagnosis.reaches_leader) {
    problems.push_back(
        absl::StrCat("the leader ", diagnosis.leader,
                     " answers neither directly nor through another member: "
                     "check that it runs, and the links to it"));
  }
  if (diagnosis.save_time >= kSlowSave) {
    problems.push_back(
        absl::StrCat("saving to this member's disk takes ",
                     InMilliseconds(diagnosis.save_time),
                     ": unless that disk is full, move the member's directory "
                     "to a faster or less busy disk"));
  }
  if (!diagnosis.slow_voters.empty()) {
    problems.push_back(absl::StrCat(
        "these voters answer but take more than 2s to store entries: ",
        ListNames(diagnosis.slow_voters),
        "; check their sync times and free space"));
  }
  if (diagnosis.recent_elections >= (is_stalled ? 2 : kManyElections)) {
    problems.push_back(
        absl::StrCat("there were ", diagnosis.recent_elections,
                     " elections in the last minute: check the voters for "
                     "packet loss, pauses and restarts"));
  }
  if (diagnosis.round_trip >= kLongRoundTrip) {
    problems.push_back(absl::StrCat("a round trip to a quorum takes ",
                                    InMilliseconds(diagnosis.round_trip),
                                    ": check the network for congestion"));
  }
  if (is_stalled) {
    problems.insert(
        problems.begin(),
        absl::StrCat("the cluster has answered no request for ",
                     absl::FormatDuration(
                         absl::Trunc(diagnosis.stalled, absl::Seconds(1))),
                     problems.empty()
                         ? ": " + GuessCauseOfStall(diagnosis, outage)
                         : ""));
  }
  if (!diagnosis.relayed.empty()) {
    problems.push_back(absl::StrCat(
        "these members reach this leader only through another: ",
        ListNames(diagnosis.relayed), "; check the links to them"));
  }
  return problems;
}

}  // namespace cachalot
