#ifndef IO_SECURE_OPENSSL_CHECK_H_
#define IO_SECURE_OPENSSL_CHECK_H_

#include "absl/status/status.h"

namespace cachalot {

// Whether OpenSSL has random numbers and the algorithms that Cachalot always
// needs. Its configuration can take them away, as by asking for a provider that
// is not installed. Elsewhere their absence fails a CHECK, so call this first.
// Errors: InvalidArgument, which names the configuration file.
absl::Status CheckOpenSsl();

}  // namespace cachalot

#endif  // IO_SECURE_OPENSSL_CHECK_H_
