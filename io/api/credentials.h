#ifndef IO_API_CREDENTIALS_H_
#define IO_API_CREDENTIALS_H_

#include <sys/types.h>

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "io/local/access_rules.h"
#include "io/local/account_cache.h"
#include "io/secure/certificate_files.h"
#include "io/secure/secure_stream.h"
#include "io/telemetry/log.h"

namespace cachalot {

// Whom a member trusts. A part is null if there is no file for it, or, after a
// reload, if its files cannot be used.
struct Credentials {
  std::shared_ptr<const StreamSecurity> members;
  std::shared_ptr<const StreamSecurity> clients;
  std::shared_ptr<const AccessRules> rules;
};

// Reads them from their files, and again when these have changed.
class CredentialFiles {
 public:
  // As in CoordinatorOptions.
  struct Paths {
    std::string key_file;
    CertificateFiles certificates;
    std::string access_file;
    // Its users must not be able to read the member's key.
    std::optional<gid_t> socket_group;
  };
  // Gets what was read again, and why a part of it cannot be used.
  using Use = std::function<void(Credentials, absl::Status)>;

  explicit CredentialFiles(Paths paths) : paths_(std::move(paths)) {}
  ~CredentialFiles();

  // The first time. Errors: InvalidArgument (both a key file and certificates),
  // and those of KeyRing, Certificates and AccessRules.
  absl::StatusOr<Credentials> Load();
  // The name in the certificate; empty without one.
  const std::string& name() const { return name_; }

  // After Load(). If it `watches`, a thread looks at the files each second.
  // Otherwise nothing would apply a late answer of the name service, so this
  // call and Reload() wait for it.
  // `log` may be null. Errors: ResourceExhausted (no thread).
  absl::Status Start(Use use, std::shared_ptr<Logger> log, bool watches);
  // After Start(), on any thread.
  // Errors: those of Load(); FailedPrecondition (there are no files).
  absl::Status Reload();

 private:
  // Files that are read together. One group does not wait for the other.
  struct Group {
    // Returns whether no file has changed since the last look.
    bool Look();
    // Changes when one of the files does; empty if there are none.
    std::string Stamp() const;

    std::vector<std::string> paths;
    std::string seen;      // the stamp at the last look
    std::string read;      // the stamp of what was read last
    absl::Status problem;  // of that
  };
  struct Groups {
    bool security = true;
    bool access = true;
  };

  Credentials Read(Groups groups, absl::Duration lookup_timeout);
  absl::Status ReadRules(Credentials& credentials,
                         absl::Duration lookup_timeout);
  absl::Status ReadSecurity(Credentials& credentials);
  // With the mutex. `is_retry`: a failure is no news.
  absl::Status ReadAgain(Groups groups, bool is_retry);
  // With the mutex. Users and groups come and go while the file stays.
  void LookUpNames();
  bool ApplyAccounts(AccessRules& rules) const;
  bool has_files() const {
    return !security_.read.empty() || !access_.read.empty();
  }
  absl::Status problem() const {
    return security_.problem.ok() ? access_.problem : security_.problem;
  }
  void Watch();

  const Paths paths_;
  std::string name_;
  Use use_;
  std::shared_ptr<Logger> log_;
  std::thread thread_;
  AccountCache accounts_;
  bool watches_ = true;

  std::mutex mutex_;  // guards the rest
  std::condition_variable has_stopped_;
  bool is_stopping_ = false;
  Group security_ = {{paths_.key_file, paths_.certificates.cert,
                      paths_.certificates.key, paths_.certificates.ca,
                      paths_.certificates.crl}};
  Group access_ = {{paths_.access_file}};
  std::shared_ptr<const AccessRules> rules_;  // those in force; may be null
};

}  // namespace cachalot

#endif  // IO_API_CREDENTIALS_H_
