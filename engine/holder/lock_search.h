#ifndef ENGINE_HOLDER_LOCK_SEARCH_H_
#define ENGINE_HOLDER_LOCK_SEARCH_H_

#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/holder/lease_holder.h"

namespace cachalot {

// Renews, releases or writes a lock that another process has acquired. Only the
// agent that has the lock can do that, so the search lets its holder pass from
// agent to agent (README.md, H7).
class LockSearch {
 public:
  // With ClientRequest::is_portable, the lock may be on its way to another
  // agent, and the search is repeated. The holder's requests are all its own.
  LockSearch(FastInstant now, ClientRequest request, absl::Duration timeout,
             LeaseHolder& holder);

  void OnAnswer(Answer&& answer) { answer_ = std::move(answer); }
  // To be called after each turn of the holder. Returns the result, once.
  std::optional<Answer> Advance(FastInstant now, LeaseHolder& holder);
  FastInstant NextDeadline() const;

 private:
  std::optional<Answer> Consider(FastInstant now, Answer&& answer,
                                 LeaseHolder& holder);

  ClientRequest request_;
  FastInstant end_;
  RequestId number_;
  FastInstant ask_at_ = FastInstant::Never();
  std::optional<Answer> answer_;   // not yet considered
  std::optional<Answer> refusal_;  // of an agent that lacks the lock
  bool is_moving_ = false;
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_LOCK_SEARCH_H_
