#ifndef ENGINE_AGENT_GRANT_TERMS_H_
#define ENGINE_AGENT_GRANT_TERMS_H_

#include <cstdint>

#include "absl/time/time.h"
#include "engine/base/strong_id.h"

namespace cachalot {

using ConnectionId = StrongId<struct ConnectionKind>;

// The program that embeds the member is a client on this connection, which
// never closes.
inline constexpr ConnectionId kEmbedder{uint64_t{1} << 63};

// Who is at the other end of a connection, as the driver has established it.
// The numbers are only compared.
struct ClientIdentity {
  uint64_t principal = 0;  // the user, or the name in the certificate
  uint64_t process = 0;    // zero: unknown
  uint64_t machine = 0;    // zero: this one
  uint64_t caller = 0;     // whose share it uses: a process or a certificate
  // It is on kEmbedder, and reads the node's own validity instead of asking for
  // promises.
  bool is_embedder = false;

  bool is_remote() const { return machine != 0; }
};

// Whose a grant is, and how long it lasts.
struct GrantTerms {
  // The cluster decides this. A client asks for kPortable with `holder`.
  enum class Scope : uint8_t {
    kSession,   // the grant ends with the session of its member
    kPortable,  // it can move to another member
  };
  enum class Binding : uint8_t {
    kNone,        // it lasts until its release, or the end of its lease
    kConnection,  // it also ends when the client on a connection has gone
  };
  enum class Renewer : uint8_t {
    kHolder,
    kMember,  // the Custodian renews it, while its holder is alive
  };

  ClientIdentity client;
  absl::Duration ttl;
  // No renewal by the member lasts longer than this after the grant.
  absl::Duration max_hold = absl::InfiniteDuration();
  uint64_t secret = 0;
  uint64_t holder = 0;   // Portable::holder, or zero
  uint64_t attempt = 0;  // zero unless the client has sent an idempotency key
  uint8_t keys = 1;
  Scope scope = Scope::kSession;
  Binding binding = Binding::kNone;
  Renewer renewer = Renewer::kHolder;
  // The holder is notified of a revocation, and may use the lock until then.
  bool hears_revocation = false;
  // The embedder may answer RenewalDue without progress.
  bool must_progress = false;

  bool is_portable() const { return scope == Scope::kPortable; }
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_GRANT_TERMS_H_
