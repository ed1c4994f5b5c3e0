#include "io/api/preparation.h"

#include <sys/random.h>

#include <cerrno>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "io/discovery/host_port.h"
#include "io/discovery/local_network.h"
#include "io/discovery/resolver.h"
#include "io/local/path.h"
#include "io/os/escape.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

absl::StatusOr<uint64_t> DrawSeed() {
  uint64_t seed = 0;
  if (getrandom(&seed, sizeof(seed), 0) != sizeof(seed)) {
    return SystemError("getrandom", errno);
  }
  return seed;
}

// What people would otherwise be told in the words of the engine.
absl::Status CheckFounding(const CoordinatorOptions& options) {
  if (options.on_majority_loss == OnMajorityLoss::kRecover &&
      options.founders.size() < 2) {
    return absl::InvalidArgumentError(
        "automatic recovery from a quorum loss requires several named "
        "founders: set --founders, or use --on-majority-loss wait");
  }
  if (!options.seeds.empty() || options.bootstrap_expect > 0 ||
      options.bootstrap || options.force_bootstrap ||
      !options.founders.empty()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("no seeds: give the address of a member, or this process's "
                   "own address (\"",
                   options.bind, "\") to bootstrap a cluster"));
}

// Gives the member the name in its certificate, if it has one.
absl::Status TakeName(const std::string& certified,
                      CoordinatorOptions& options) {
  if (options.name.empty()) options.name = certified;
  if (certified.empty() || options.name == certified) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the certificate ", options.certificates.cert, " is for ",
      Escape(certified), ", but --name is ", Escape(options.name)));
}

// Turns `bootstrap_expect` into `founders`. Counting whoever turns up would let
// two groups found two clusters, so the seeds must say who the founders are.
absl::Status NameExpectedFounders(const Address& own,
                                  const SeedAddresses& seeds,
                                  CoordinatorOptions& options) {
  const int expected = options.bootstrap_expect.value_or(0);
  if (expected == 0 || (expected == 1 && options.founders.empty()))
    return absl::OkStatus();
  std::set<std::string> names;
  if (options.name.empty()) {
    names.insert(own.ToString());
    for (const Address& seed : seeds.others) names.insert(seed.ToString());
  } else {
    for (const std::string& seed : options.seeds) {
      names.insert(ParseHostPort(seed).value_or(HostPort()).host);
    }
    if (!names.contains(options.name)) names.clear();
  }
  if (std::ssize(names) != expected || !options.founders.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--bootstrap-expect ", expected,
        " does not identify the founders; instead, give each of them a --name "
        "and the same list, as in --founders n1,n2,n3"));
  }
  options.founders.assign(names.begin(), names.end());
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Preparation> Prepare(CoordinatorOptions& options) {
  const absl::Status can_begin = CheckFounding(options);
  if (!can_begin.ok()) return can_begin;
  if (options.lookup == nullptr) options.lookup = LookUpHost;
  const absl::StatusOr<BindAddress> bind =
      ResolveBind(options.bind, options.lookup);
  if (!bind.ok()) return bind.status();
  CredentialFiles::Paths paths = {options.key_file, options.certificates,
                                  options.access_file};
  if (!options.local_socket_group.empty()) {
    const absl::StatusOr<gid_t> group = FindGroup(options.local_socket_group);
    if (!group.ok()) return group.status();
    paths.socket_group = *group;
  }
  auto files = std::make_unique<CredentialFiles>(std::move(paths));
  absl::StatusOr<Credentials> credentials = files->Load();
  if (!credentials.ok()) return credentials.status();
  const bool is_named = !options.name.empty();
  const absl::Status named = TakeName(files->name(), options);
  if (!named.ok()) return named;
  const absl::StatusOr<uint64_t> seed = DrawSeed();
  if (!seed.ok()) return seed.status();
  absl::StatusOr<std::unique_ptr<SeedWatch>> seeds = SeedWatch::Create(
      options.seeds, options.lookup, options.seed_timing, *seed);
  if (!seeds.ok()) return seeds.status();
  absl::StatusOr<Endpoints> endpoints = ResolveEndpoints(
      *bind, options.advertise, (*seeds)->first(), options.lookup);
  if (!endpoints.ok()) return endpoints.status();
  SeedAddresses sorted =
      SortSeeds((*seeds)->first(), endpoints->own(), SystemNetwork());
  const absl::Status expected =
      NameExpectedFounders(endpoints->advertise, sorted, options);
  if (!expected.ok()) return expected;
  const absl::StatusOr<MemberDefaults> defaults = ApplyMemberDefaults(
      {*endpoints, sorted.is_self_only, is_named, StatePlaces::OfThisUser()},
      options);
  if (!defaults.ok()) return defaults.status();
  return Preparation{.files = std::move(files),
                     .credentials = *std::move(credentials),
                     .seed = *seed,
                     .seeds = *std::move(seeds),
                     .endpoints = *std::move(endpoints),
                     .sorted_seeds = std::move(sorted),
                     .defaults = *defaults};
}

}  // namespace cachalot
