#ifndef TOOLS_CLI_SECURE_AUTHORITY_H_
#define TOOLS_CLI_SECURE_AUTHORITY_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "io/secure/certificate_files.h"
#include "io/secure/certificates.h"

namespace cachalot::tools {

// A small certificate authority in one directory: ca.pem and ca.key, crl.pem,
// issued.pem with all that it has signed, and NAME.pem and NAME.key of each.
// Keys are ECDSA with P-256.
//
// Errors of all: InvalidArgument, and those of the files.
class Authority {
 public:
  struct Validity {
    absl::Duration length = absl::Hours(365 * 24);
    // It is valid from an hour before, for clocks that are behind.
    absl::Time from = absl::Now();
  };

  struct Issued {
    std::string serial;  // hexadecimal, as `openssl x509 -serial` prints it
    absl::Time from;     // Validity::from
    absl::Time end;
    bool is_revoked = false;
  };

  explicit Authority(std::string directory)
      : directory_(std::move(directory)) {}

  // Makes the directory, too. Never replaces an authority.
  absl::Status Create(const Validity& validity) const;
  // Replaces the files of that name; the earlier certificate stays valid.
  // `hosts` are DNS names or IP addresses, under which HTTPS clients reach a
  // member. A member's own name is one, too, if it has such a form.
  absl::Status Issue(const std::string& name, CertificateRole role,
                     const Validity& validity,
                     const std::vector<std::string>& hosts = {}) const;
  // The certificates of `name`, the oldest first; at least one.
  absl::StatusOr<std::vector<Issued>> List(const std::string& name) const;
  // Revokes the certificates of `name` that have these Issued::serial, or all
  // of them if `serials` is empty.
  absl::Status Revoke(const std::string& name,
                      const std::vector<std::string>& serials = {}) const;

  CertificateFiles FilesOf(const std::string& name) const;

 private:
  std::string directory_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_SECURE_AUTHORITY_H_
