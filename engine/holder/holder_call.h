#ifndef ENGINE_HOLDER_HOLDER_CALL_H_
#define ENGINE_HOLDER_HOLDER_CALL_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/protocol.h"
#include "engine/base/boxed.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// A request of a LeaseHolder until it has been answered, or a release until it
// is done.
struct HolderCall {
  struct Acquire {
    AcquireRequest lock;
    std::string idempotency_key;         // a script's has none
    FencingToken granted;                // and not yet confirmed
    std::vector<FencingToken> given_up;  // grants of its earlier copies
  };
  struct Cancel {
    Acquire acquire;
  };
  struct Release {
    ReleaseRequest body;
    bool is_portable = false;
  };
  struct Write {
    SetValueRequest body;
    bool is_portable = false;
  };
  // Names a lock that another process has acquired. It is sent as it is.
  struct Foreign {
    Boxed<LocalRequest> body;
  };
  // Any other Request concerns no lock of the holder.
  using What = std::variant<Acquire, Cancel, Release, Write, RenewRequest,
                            Foreign, Request>;

  What what;
  FastInstant wait_end;  // of an acquire or a watch
  // When the application is answered at the latest; Never(): it is not.
  FastInstant answer_by = FastInstant::Never();
  // Of a release or cancellation: when the lease has ended anyway.
  FastInstant give_up_at = FastInstant::Never();
  FastInstant due = FastInstant::Never();  // its timer
  uint64_t sent_as = 0;  // to the present agent; zero: it is to be sent
  int retries = 0;
  bool was_sent = false;
  bool was_refused = false;  // a copy was, by an agent that has to undo it
  bool is_in_doubt = false;  // a copy may have had an effect
  std::string refusal;       // why the last copy has failed

  // Null if it is of another kind.
  template <typename Kind>
  Kind* as() {
    return std::get_if<Kind>(&what);
  }
  template <typename Kind>
  const Kind* as() const {
    return std::get_if<Kind>(&what);
  }

  // For how long the agent may withhold its answer.
  absl::Duration wait() const;
  bool is_withdrawable() const;  // an acquire or a watch
  bool is_clean_up() const {
    return as<Release>() != nullptr || as<Cancel>() != nullptr;
  }
  bool awaits_confirmation() const {
    return as<Acquire>() != nullptr && !as<Acquire>()->granted.IsNone();
  }
  // Whether each copy would have an effect of its own, unless it has a number.
  bool is_one_off() const;
  bool is_repeatable() const {
    return as<Write>() != nullptr ? as<Write>()->body.number != 0
                                  : !is_one_off();
  }
  bool has_effect() const { return as<Request>() == nullptr || is_one_off(); }
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_HOLDER_CALL_H_
