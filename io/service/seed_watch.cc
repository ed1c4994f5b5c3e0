#include "io/service/seed_watch.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/types/event.h"
#include "io/os/escape.h"
#include "io/telemetry/log_event.h"

namespace cachalot {
namespace {

std::string Join(const std::vector<Address>& addresses) {
  return absl::StrJoin(addresses, " ", absl::StreamFormatter());
}

}  // namespace

absl::StatusOr<std::unique_ptr<SeedWatch>> SeedWatch::Create(
    const std::vector<std::string>& texts, HostLookup lookup,
    const SeedTiming& timing, uint64_t random_seed) {
  const absl::StatusOr<std::vector<HostPort>> names = ParseSeeds(texts);
  if (!names.ok()) return names.status();
  std::unique_ptr<SeedWatch> watch(new SeedWatch());
  watch->resolver_.emplace(*names, std::move(lookup), timing, random_seed);
  const absl::Status started = watch->resolver_->Start();
  if (!started.ok()) return started;
  watch->first_ = watch->resolver_->WaitForFirstAnswers();
  const absl::MutexLock lock(&watch->mutex_);
  watch->latest_ = watch->first_;
  return watch;
}

SeedWatch::~SeedWatch() = default;

void SeedWatch::Serve(Target target) {
  target_ = std::move(target);
  node_seeds_ = target_.seeds;
  has_seen_others_ = !node_seeds_.empty();
  absl::c_sort(node_seeds_);
  // Numbers never change.
  if (!resolver_->has_names()) return;
  resolver_->Watch(
      [this](const std::vector<SeedLookup>& seeds) { Take(seeds); });
}

std::string SeedWatch::Describe() const {
  const absl::MutexLock lock(&mutex_);
  return absl::StrJoin(
      latest_, ", ", [](std::string* text, const SeedLookup& seed) {
        absl::StrAppend(text, seed.name.text);
        if (!seed.error.ok()) {
          absl::StrAppend(text, " (", seed.error.message(), ")");
        } else if (!seed.name.literal.has_value()) {
          absl::StrAppend(text, " (", Join(seed.addresses), ")");
        }
      });
}

// --- The resolver's thread ---------------------------------------------------

void SeedWatch::Take(const std::vector<SeedLookup>& seeds) {
  {
    const absl::MutexLock lock(&mutex_);
    latest_ = seeds;
  }
  for (const SeedLookup& seed : seeds) Log(seed);
  // Asks the kernel what is ours, which the driver's thread need not wait for.
  SeedAddresses sorted = SortSeeds(seeds, target_.own, SystemNetwork());
  if (!sorted.others.empty()) has_seen_others_ = true;
  SeedProblems problems = {.always = FindProblems(seeds, sorted),
                           .without_cluster = FindLoneliness(sorted)};
  const bool founds =
      sorted.is_self_only && !has_seen_others_ && target_.may_found;
  target_.service->Post([this, others = std::move(sorted.others), founds,
                         problems = std::move(problems)]() mutable {
    TellNode(others, founds, std::move(problems));
  });
}

void SeedWatch::Log(const SeedLookup& seed) {
  if (seed.name.literal.has_value() || !seed.is_answered) return;
  Told& told = told_[seed.name.text];
  std::string error(seed.error.message());
  if (error != told.error) {
    told.error = error;
    if (!error.empty()) {
      LogTo(target_.log, LogEvent::kSeedUnresolved, [&] {
        return LogText{
            absl::StrCat(
                "seed ", Escape(error), "; retrying; last known: ",
                seed.addresses.empty() ? "nothing" : Join(seed.addresses)),
            {{"seed", seed.name.text}, {"reason", error}}};
      });
    }
  }
  std::vector<Address> addresses = seed.addresses;
  absl::c_sort(addresses);  // name services like to turn the list
  if (addresses == told.addresses) return;
  told.addresses = std::move(addresses);
  LogTo(target_.log, LogEvent::kAddressChanged, [&] {
    return LogText{
        absl::StrCat("seed ", seed.name.text, " resolves to ",
                     Join(seed.addresses)),
        {{"host", seed.name.host}, {"addresses", Join(seed.addresses)}}};
  });
}

std::vector<std::string> SeedWatch::FindProblems(
    const std::vector<SeedLookup>& seeds, const SeedAddresses& sorted) const {
  std::vector<std::string> problems;
  for (const SeedLookup& seed : seeds) {
    if (!seed.error.ok()) {
      problems.push_back(absl::StrCat(
          "seed ", seed.error.message(), "; ",
          seed.addresses.empty()
              ? "retrying"
              : absl::StrCat("still using ", Join(seed.addresses))));
    }
  }
  if (sorted.left_out > 0) {
    problems.push_back(absl::StrCat(
        "the seeds have ", sorted.others.size() + sorted.left_out,
        " addresses, of which ", sorted.left_out, " are not used"));
  }
  return problems;
}

// Why a node without a cluster will not have one; empty: it may.
std::string SeedWatch::FindLoneliness(const SeedAddresses& sorted) const {
  if (!sorted.is_self_only) return "";
  if (target_.remembers_cluster) {
    return "the seeds resolve only to this member, which belongs to an "
           "existing cluster and will not bootstrap another: add a member of "
           "that cluster to the seeds";
  }
  if (!target_.is_founder && !target_.may_found) {
    return "the seeds resolve only to this member, which is not configured to "
           "bootstrap a cluster: add another member to the seeds";
  }
  // The cluster of those others may live where it is not found.
  if (has_seen_others_ && !target_.is_founder) {
    return "the seeds now resolve only to this member, but included others "
           "before: add another member to the seeds, or restart this one to "
           "bootstrap a cluster";
  }
  return "";
}

// --- The driver's thread -----------------------------------------------------

void SeedWatch::TellNode(const std::vector<Address>& seeds, bool founds,
                         SeedProblems problems) {
  std::vector<Address> ordered = seeds;
  absl::c_sort(ordered);
  const bool is_told = founds && !is_told_to_found_;
  if (ordered != node_seeds_ || is_told) {
    node_seeds_ = std::move(ordered);
    is_told_to_found_ = is_told_to_found_ || is_told;
    target_.service->driver().Learn(
        SeedsResolved{.seeds = seeds, .is_self_only = is_told});
  }
  target_.service->SetSeedProblems(std::move(problems));
  ChoosePace(seeds);
}

void SeedWatch::ChoosePace(const std::vector<Address>& seeds) {
  using Pace = SeedResolver::Pace;
  const AgentStatus status = target_.service->Status();
  const bool has_cluster = !status.leader.IsNone();
  const bool is_alone = status.members_alive <= 1;
  const std::vector<MemberInfo> members =
      target_.service->driver().ReadLocally(ListMembersRequest{}).members;
  const bool has_all = absl::c_all_of(seeds, [&](const Address& seed) {
    return absl::c_any_of(members, [&](const MemberInfo& member) {
      return member.address == seed && member.state == MemberState::kAlive;
    });
  });
  // One that is alone may be the half of a cluster that others do not find.
  resolver_->SetPace(!has_cluster           ? Pace::kSeeking
                     : has_all && !is_alone ? Pace::kSettled
                                            : Pace::kMissing);
}

}  // namespace cachalot
