#ifndef IO_API_PREPARATION_H_
#define IO_API_PREPARATION_H_

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "io/api/coordinator_options.h"
#include "io/api/credentials.h"
#include "io/api/member_defaults.h"
#include "io/discovery/endpoints.h"
#include "io/discovery/seeds.h"
#include "io/service/seed_watch.h"

namespace cachalot {

// What a member reads and resolves before it opens a directory or a port.
struct Preparation {
  std::unique_ptr<CredentialFiles> files;
  Credentials credentials;
  uint64_t seed = 0;  // random
  std::unique_ptr<SeedWatch> seeds;
  Endpoints endpoints;
  SeedAddresses sorted_seeds;
  MemberDefaults defaults;
};

// Completes the name, the founders, the lookup and the defaults of `options`.
// It changes nothing on the machine. Errors: those of Coordinator::Create().
absl::StatusOr<Preparation> Prepare(CoordinatorOptions& options);

}  // namespace cachalot

#endif  // IO_API_PREPARATION_H_
