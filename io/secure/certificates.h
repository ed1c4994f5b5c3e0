#ifndef IO_SECURE_CERTIFICATES_H_
#define IO_SECURE_CERTIFICATES_H_

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "io/secure/certificate_files.h"
#include "io/secure/pem.h"

namespace cachalot {

// A member's certificate is also good for a client.
enum class CertificateRole { kMember, kClient };

// What a certificate has proved, or why it proves nothing.
struct Certified {
  std::string name;      // its common name: 1..limits::kNameBytesMax bytes
  absl::Time end;        // the earliest of its chain
  absl::Time warn_from;  // from then on people are told to renew it
  int error = 0;         // X509_V_ERR_..., of which TLS tells the other side
  std::string problem;   // with `error`: "has expired ..."
};

// Without a common name, its first DNS name. Empty if it has several common
// names, or one that no member may have.
std::string CommonNameOf(const X509* certificate);
// NodeOptions::id_mark of the member of this name. Not 0.
uint64_t IdMarkOf(absl::string_view name);

// The certificate of this process, and whom it trusts. Thread-safe.
class Certificates {
 public:
  // Errors, which name the file: those of io/secure/pem.h; InvalidArgument (the
  // files do not belong together, or Verify() would refuse the certificate,
  // unless it only lacks the authority of a client's).
  static absl::StatusOr<std::shared_ptr<const Certificates>> Load(
      const CertificateFiles& files, CertificateRole role);

  const Certified& own() const { return own_; }
  // Our own certificate comes first.
  const std::vector<Owned<X509>>& chain() const { return chain_; }
  EVP_PKEY* key() const { return key_.get(); }

  // Path validation (RFC 5280, 6) at `now`. `others` may be null.
  Certified Verify(X509* certificate, STACK_OF(X509) * others,
                   CertificateRole role, absl::Time now) const;
  // False if OpenSSL finds the key too weak; not after Load() has succeeded.
  [[nodiscard]] bool ShowIn(SSL_CTX* context) const;

 private:
  Certificates() = default;

  absl::Status LoadTrust(const CertificateFiles& files);
  absl::Status LoadOwn(const CertificateFiles& files, CertificateRole role);
  bool IsRevoked(const STACK_OF(X509) * chain) const;

  const Owned<X509_STORE> trusted_{X509_STORE_new()};
  std::vector<Owned<X509_CRL>> lists_;
  std::vector<Owned<X509>> chain_;  // our own first
  Owned<EVP_PKEY> key_;
  Certified own_;
};

}  // namespace cachalot

#endif  // IO_SECURE_CERTIFICATES_H_
