#ifndef IO_API_USER_KEY_H_
#define IO_API_USER_KEY_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/secure/key_ring.h"
#include "io/telemetry/log.h"

// The key with which the members of one user authenticate each other on
// loopback, unless they are given a key or certificates.
namespace cachalot {

// "cachalot/.key" in $XDG_STATE_HOME, or else in .local/state of the user's
// home. Empty if the user has no home.
std::string FindUserKeyPath();

// Reads the key at `path`, which it creates if it is missing. If that is
// impossible, it tells `log`, and returns a key that only this process has.
// Errors: those of CheckUserKey().
absl::StatusOr<KeyRing> LoadUserKey(const std::string& path, Logger* log);

// Changes nothing. A missing key is no error.
// Errors: FailedPrecondition (another user owns it or may use it), and those of
// KeyRing::Load() and CheckTlsPolicy().
absl::Status CheckUserKey(const std::string& path);

}  // namespace cachalot

#endif  // IO_API_USER_KEY_H_
