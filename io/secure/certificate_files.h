#ifndef IO_SECURE_CERTIFICATE_FILES_H_
#define IO_SECURE_CERTIFICATE_FILES_H_

#include <string>

namespace cachalot {

// Paths of files in PEM; `cachalot cert` makes a set. tools/docs/security.md
// says what a certificate of another maker needs.
struct CertificateFiles {
  std::string cert;  // of this process, and then those between it and `ca`
  std::string key;   // its private key, without a password
  std::string ca;    // the authorities whose certificates are trusted
  std::string crl;   // their revocation lists; empty: none

  bool empty() const {
    return cert.empty() && key.empty() && ca.empty() && crl.empty();
  }
};

}  // namespace cachalot

#endif  // IO_SECURE_CERTIFICATE_FILES_H_
