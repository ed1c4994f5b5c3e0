#include "io/api/credentials.h"

#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"
#include "io/os/quiet_thread.h"
#include "io/secure/certificates.h"
#include "io/secure/key_ring.h"
#include "io/secure/openssl_check.h"

namespace cachalot {
namespace {

// A working name service answers within these times, so that no client is
// denied between the reading of a rule and that answer. A change of the files
// is noticed within two seconds, and must apply within three.
constexpr absl::Duration kAccountTimeoutAtStart = absl::Seconds(1);
constexpr absl::Duration kAccountTimeoutAtReload = absl::Milliseconds(500);

// Whoever reads the key can be a member, which no access rule binds.
absl::Status RequireHiddenFrom(std::optional<gid_t> group,
                               const std::string& key) {
  struct stat info = {};
  if (stat(key.c_str(), &info) != 0 || info.st_gid != group ||
      (info.st_mode & S_IRGRP) == 0) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the group of the local socket can read this member's key, and so pose "
      "as a member: run `chown ",
      geteuid(), " ", Escape(key), "; chmod 600 ", Escape(key), "`"));
}

}  // namespace

CredentialFiles::~CredentialFiles() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  has_stopped_.notify_all();
  thread_.join();
}

absl::StatusOr<Credentials> CredentialFiles::Load() {
  if (!paths_.key_file.empty() && !paths_.certificates.empty()) {
    return absl::InvalidArgumentError(
        "a shared key (--key-file) and certificates (--cert) are mutually "
        "exclusive: use one of them");
  }
  Credentials credentials = Read({}, kAccountTimeoutAtStart);
  if (!problem().ok()) return problem();
  return credentials;
}

Credentials CredentialFiles::Read(Groups groups,
                                  absl::Duration lookup_timeout) {
  Credentials credentials;
  if (groups.security) {
    security_.seen = security_.read = security_.Stamp();
    security_.problem = ReadSecurity(credentials);
  }
  if (groups.access) {
    access_.seen = access_.read = access_.Stamp();
    access_.problem = ReadRules(credentials, lookup_timeout);
  }
  return credentials;
}

absl::Status CredentialFiles::ReadRules(Credentials& credentials,
                                        absl::Duration lookup_timeout) {
  if (paths_.access_file.empty()) return absl::OkStatus();
  absl::StatusOr<AccessRules> rules =
      AccessRules::Load(paths_.access_file, /*find=*/nullptr);
  if (!rules.ok()) return rules.status();
  if (watches_) accounts_.Refresh(rules->ListAccounts(), lookup_timeout);
  ApplyAccounts(*rules);
  credentials.rules = rules_ =
      std::make_shared<const AccessRules>(*std::move(rules));
  return absl::OkStatus();
}

absl::Status CredentialFiles::ReadSecurity(Credentials& credentials) {
  absl::Status hidden = RequireHiddenFrom(paths_.socket_group, paths_.key_file);
  hidden.Update(
      RequireHiddenFrom(paths_.socket_group, paths_.certificates.key));
  if (!hidden.ok()) return hidden;
  if (!paths_.key_file.empty()) {
    absl::StatusOr<KeyRing> ring = KeyRing::Load(paths_.key_file);
    if (!ring.ok()) return ring.status();
    if (absl::Status usable = CheckTlsPolicy(); !usable.ok()) return usable;
    credentials.members = std::make_shared<StreamSecurity>(*std::move(ring));
  }
  if (paths_.certificates.empty()) return absl::OkStatus();
  const auto loaded =
      Certificates::Load(paths_.certificates, CertificateRole::kMember);
  if (!loaded.ok()) return loaded.status();
  const std::string& name = (*loaded)->own().name;
  if (name_.empty()) name_ = name;
  if (name != name_) {
    return absl::InvalidArgumentError(
        absl::StrCat("the certificate ", paths_.certificates.cert, " is for ",
                     Escape(name), ", but this member is ", Escape(name_)));
  }
  credentials.members =
      std::make_shared<StreamSecurity>(*loaded, StreamUse::kMembers);
  credentials.clients =
      std::make_shared<StreamSecurity>(*loaded, StreamUse::kClients);
  return absl::OkStatus();
}

absl::Status CredentialFiles::Start(Use use, std::shared_ptr<Logger> log,
                                    bool watches) {
  use_ = std::move(use);
  log_ = std::move(log);
  watches_ = watches;
  if (!watches && rules_ != nullptr) LookUpNames();
  if (!watches || !has_files()) return absl::OkStatus();
  absl::StatusOr<std::thread> thread = StartQuietThread([this] { Watch(); });
  if (!thread.ok()) return thread.status();
  thread_ = *std::move(thread);
  return absl::OkStatus();
}

absl::Status CredentialFiles::Reload() {
  const std::lock_guard lock(mutex_);
  if (!has_files()) {
    return absl::FailedPreconditionError(
        "this member has no key file, certificate or access file");
  }
  return ReadAgain({}, /*is_retry=*/false);
}

absl::Status CredentialFiles::ReadAgain(Groups groups, bool is_retry) {
  Credentials credentials = Read(groups, kAccountTimeoutAtReload);
  absl::Status status = problem();
  use_(std::move(credentials), status);
  if (status.ok()) {
    LogTo(log_.get(), LogEvent::kKeysRead, [] {
      return LogText{"reloaded the keys, certificates and access rules"};
    });
  } else if (!is_retry) {
    LogTo(log_.get(), LogEvent::kKeysUnreadable, [&] {
      return WithReason(
          "keeping the previous keys, certificates and access rules: ",
          status.message());
    });
  }
  return status;
}

void CredentialFiles::LookUpNames() {
  auto rules = std::make_shared<AccessRules>(*rules_);
  if (!ApplyAccounts(*rules)) return;
  rules_ = std::move(rules);
  use_({.rules = rules_}, problem());
}

bool CredentialFiles::ApplyAccounts(AccessRules& rules) const {
  return rules.LookUpNames(
      [this](const std::string& account) {
        return watches_ ? accounts_.Find(account) : LookUpAccount(account);
      },
      rules_.get());
}

// stat(2) follows links, which Kubernetes exchanges, and inotify(7) does not.
std::string CredentialFiles::Group::Stamp() const {
  std::string stamp;
  for (const std::string& path : paths) {
    if (path.empty()) continue;
    struct stat info = {};
    stat(path.c_str(), &info);
    absl::StrAppend(&stamp, info.st_ino, " ", info.st_size, " ",
                    info.st_ctim.tv_sec, " ", info.st_ctim.tv_nsec, "\n");
  }
  return stamp;
}

bool CredentialFiles::Group::Look() {
  const std::string before = std::exchange(seen, Stamp());
  return seen == before;
}

void CredentialFiles::Watch() {
  // A certificate may become valid.
  constexpr int kLooksPerRetry = 30;
  constexpr int kLooksPerLookUp = 10;
  constexpr int kUnsettledLooksMax = 5;
  int64_t settled_at = 0;
  std::unique_lock lock(mutex_);
  for (int64_t look = 1; !has_stopped_.wait_for(
           lock, std::chrono::seconds(1), [this] { return is_stopping_; });
       ++look) {
    // Somebody may still be writing the others.
    const Groups settled = {security_.Look(), access_.Look()};
    if (settled.security && settled.access) settled_at = look;
    if ((look - settled_at) % kLooksPerRetry == kUnsettledLooksMax) {
      LogTo(log_.get(), LogEvent::kKeysUnreadable, [&] {
        return WithReason(settled.security
                              ? "keeping the previous access rules: "
                              : "keeping the previous keys, certificates and "
                                "revocation list: ",
                          "the files keep changing; leave them alone for two "
                          "seconds, or send SIGHUP");
      });
    }
    const bool has_news =
        (settled.security && security_.seen != security_.read) ||
        (settled.access && access_.seen != access_.read);
    if (has_news || (!problem().ok() && look % kLooksPerRetry == 0)) {
      ReadAgain(settled, /*is_retry=*/!has_news).IgnoreError();
    } else if (rules_ != nullptr) {
      if (look % kLooksPerLookUp == 0)
        accounts_.Refresh(rules_->ListAccounts(), absl::ZeroDuration());
      LookUpNames();
    }
  }
}

}  // namespace cachalot
