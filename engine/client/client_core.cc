#include "engine/client/client_core.h"

#include <utility>

#include "engine/base/in_place.h"

namespace cachalot {

// A copy that is sent while the reply is on its way only adds to the load that
// delays the reply (Jacobson and Karels 1988).
absl::Duration ClientCore::FirstRetry() const {
  return std::clamp(round_trip + round_trip, options.retry_min,
                    options.retry_max);
}

void ClientCore::NoteRoundTrip(absl::Duration sample) {
  // In nanoseconds, because dividing a Duration takes 128 bits, and so does
  // converting a negative one.
  const int64_t estimate = absl::ToInt64Nanoseconds(round_trip);
  round_trip +=
      absl::Nanoseconds((absl::ToInt64Nanoseconds(sample) - estimate) / 8);
}

Answer& ClientCore::Respond(RequestId request, Outcome outcome,
                            std::string text) {
  const InPlace made([&] {
    return AnswerRequest{request,
                         {.outcome = outcome, .text = std::move(text)}};
  });
  return output.answers.emplace_back(made).answer;
}

void ClientCore::RespondLeaving(RequestId request, bool may_take_effect) {
  if (may_take_effect) {
    Respond(request, Outcome::kUnknown,
            "this member left the cluster before the answer arrived; the "
            "request may have taken effect");
  } else {
    Respond(request, Outcome::kLeaving, "this member is leaving the cluster");
  }
}

}  // namespace cachalot
