#ifndef IO_API_MEMBER_DEFAULTS_H_
#define IO_API_MEMBER_DEFAULTS_H_

#include "absl/status/statusor.h"
#include "io/api/coordinator_options.h"
#include "io/api/state_place.h"
#include "io/discovery/endpoints.h"

namespace cachalot {

// What the defaults of a member depend on, besides its options.
struct MemberSite {
  Endpoints endpoints;
  bool is_own_seed = false;  // all its seeds lead to the member itself
  bool is_named = false;     // by its options, and not only by a certificate
  StatePlaces places;
};

// What ApplyMemberDefaults() has chosen that no option can express.
struct MemberDefaults {
  bool has_default_directory = false;
  bool may_vanish = false;  // as in NodeOptions
  bool uses_user_key = false;
};

// Decides where the member keeps its log, whether it votes, whether it awaits
// `init`, and how it authenticates (tools/docs/storage.md and security.md). It
// completes `options` accordingly, and changes nothing on the machine.
// Errors: InvalidArgument, which names the option that is missing.
absl::StatusOr<MemberDefaults> ApplyMemberDefaults(const MemberSite& site,
                                                   CoordinatorOptions& options);

}  // namespace cachalot

#endif  // IO_API_MEMBER_DEFAULTS_H_
