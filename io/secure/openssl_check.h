#ifndef IO_SECURE_OPENSSL_CHECK_H_
#define IO_SECURE_OPENSSL_CHECK_H_

#include <openssl/types.h>

#include "absl/status/status.h"

namespace cachalot {

// Whether OpenSSL has random numbers and the algorithms that Cachalot always
// needs. Its configuration can take them away, as by asking for a provider that
// is not installed. Elsewhere their absence fails a CHECK, so call this first.
// Errors: InvalidArgument, which names the configuration file.
absl::Status CheckOpenSsl();

// CheckOpenSsl(), and whether the configuration allows TLS 1.3.
absl::Status CheckTlsPolicy();

// Whether the configuration lets `context`, which has a certificate, complete a
// handshake of TLS 1.3 with itself. Errors: as CheckOpenSsl().
absl::Status CheckHandshake(SSL_CTX* context);

}  // namespace cachalot

#endif  // IO_SECURE_OPENSSL_CHECK_H_
