#include "io/api/member_defaults.h"

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "io/disk/state_dir.h"

namespace cachalot {
namespace {

bool IsOnLoopback(const Endpoints& endpoints) {
  return endpoints.bind.IsLoopback() && endpoints.advertise.IsLoopback();
}

bool IsToBootstrap(const MemberSite& site, const CoordinatorOptions& options) {
  if (!options.founders.empty()) {
    return std::ranges::contains(options.founders,
                                 options.name.empty()
                                     ? site.endpoints.advertise.ToString()
                                     : options.name);
  }
  return options.bootstrap || options.force_bootstrap ||
         (options.bootstrap_expect.has_value() ? options.bootstrap_expect == 1
                                               : site.is_own_seed);
}

// An embedded member goes by its address, so that it finds neither the cluster
// of an agent that had its port, nor that of a namesake.
absl::StatusOr<std::string> FindDefaultDirectory(
    const MemberSite& site, const CoordinatorOptions& options) {
  const Address& bind = site.endpoints.bind;
  const bool goes_by_name = options.is_agent && site.is_named;
  if (bind.port == 0 && !goes_by_name)
    return absl::NotFoundError("port 0 has no default directory");
  if (!options.is_agent && !IsOnLoopback(site.endpoints)) {
    return absl::NotFoundError(
        "an embedded member has a default directory only on loopback");
  }
  std::string name = goes_by_name ? options.name : "";
  if (!options.is_agent) name = bind.ToString();
  std::string path = site.places.DirectoryOf(options.cluster, name, bind.port);
  if (path.empty()) return absl::NotFoundError("this user has no home");
  if (absl::Status usable = StateDir::CheckWritable(path); !usable.ok())
    return usable;
  return path;
}

// For a member whose options choose no storage. Returns whether it has got its
// default directory.
absl::StatusOr<bool> ChooseStorage(const MemberSite& site, bool is_founder,
                                   CoordinatorOptions& options) {
  const absl::StatusOr<std::string> path = FindDefaultDirectory(site, options);
  const bool has_any_port = site.endpoints.bind.port == 0;
  const bool is_in_test = !path.ok() && has_any_port &&
                          IsOnLoopback(site.endpoints) &&
                          (options.bootstrap || !is_founder);
  if (is_in_test) return false;
  const bool wants_vote =
      is_founder || options.vote == VotePolicy::kPrefer ||
      (options.is_agent && options.vote == VotePolicy::kAuto);
  if (path.ok() && (wants_vote || options.is_agent)) {
    options.data_dir = *path;
    return true;
  }
  if (!wants_vote) {
    options.vote = VotePolicy::kNever;
    return false;
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "this member is to ", is_founder ? "bootstrap a cluster" : "vote",
      ", but has no place for its log, because ", path.status().message(),
      ": set data_dir (--data-dir) to a directory that outlasts the process"));
}

}  // namespace

absl::StatusOr<MemberDefaults> ApplyMemberDefaults(
    const MemberSite& site, CoordinatorOptions& options) {
  MemberDefaults chosen;
  chosen.uses_user_key = options.key_file.empty() &&
                         options.certificates.empty() && !options.insecure;
  if (chosen.uses_user_key && !site.endpoints.bind.IsLoopback()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "anyone who can reach ", options.bind,
        " could join the cluster and take its locks: give all members the same "
        "key_file (--key-file; see `cachalot key`) or each a certificate "
        "(--cert), or set insecure (--insecure) if only members can reach this "
        "network"));
  }
  if (options.in_memory && !options.data_dir.empty()) {
    return absl::InvalidArgumentError(
        "in_memory and data_dir are mutually exclusive: omit one of them");
  }
  const bool is_founder = IsToBootstrap(site, options);
  if (options.data_dir.empty() && options.state_dir.empty() &&
      !options.in_memory) {
    const absl::StatusOr<bool> is_default =
        ChooseStorage(site, is_founder, options);
    if (!is_default.ok()) return is_default.status();
    chosen.has_default_directory = *is_default;
  }
  const bool is_replica =
      !options.is_agent && !is_founder && options.vote != VotePolicy::kPrefer;
  chosen.may_vanish = chosen.has_default_directory || is_replica;

  // No other machine can take the cluster of such a founder for its own.
  const bool is_local_cluster =
      IsOnLoopback(site.endpoints) && options.founders.size() <= 1;
  if (!options.await_init.has_value()) {
    options.await_init = !options.data_dir.empty() && !is_local_cluster &&
                         !options.bootstrap && !options.force_bootstrap;
  }
  if (chosen.has_default_directory && !options.is_agent && is_founder) {
    // The directory tells the first start from the later ones.
    options.bootstrap = false;
    if (options.founders.empty()) options.bootstrap_expect = 1;
    // Whoever has the user's key and this seed is in a cluster that the
    // directory names, so there is no other to look for.
    if (is_local_cluster && chosen.uses_user_key)
      options.birth_delay = absl::ZeroDuration();
  }
  return chosen;
}

}  // namespace cachalot
