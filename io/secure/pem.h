#ifndef IO_SECURE_PEM_H_
#define IO_SECURE_PEM_H_

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace cachalot {

struct FreeOpenSsl {
  void operator()(BIO* bytes) const { BIO_free(bytes); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(X509_CRL* list) const { X509_CRL_free(list); }
  void operator()(X509_STORE* store) const { X509_STORE_free(store); }
  void operator()(X509_STORE_CTX* check) const { X509_STORE_CTX_free(check); }
};
template <typename Object>
using Owned = std::unique_ptr<Object, FreeOpenSsl>;

// Files in PEM (RFC 7468). A list has at least one item.
// Errors: those of ReadSmallFile(); InvalidArgument (damaged, written in part,
// of another kind, or a key under a password).
absl::StatusOr<std::vector<Owned<X509>>> ReadCertificates(
    const std::string& path);
absl::StatusOr<std::vector<Owned<X509_CRL>>> ReadRevocations(
    const std::string& path);
absl::StatusOr<Owned<EVP_PKEY>> ReadPrivateKey(const std::string& path);

}  // namespace cachalot

#endif  // IO_SECURE_PEM_H_
