#ifndef ENGINE_HOLDER_LOCK_SEARCH_H_
#define ENGINE_HOLDER_LOCK_SEARCH_H_

#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/holder/lease_holder.h"

namespace cachalot {

// Renews, releases or writes a lock that another process has acquired. Any
// agent serves the lock of a script. For another lock, the search lets its
// holder pass from agent to agent (README.md, H7).
class LockSearch {
 public:
  // A request with a secret is that of a job. Its lock may be on its way to
  // another agent, so the search is repeated. The holder's requests are all its
  // own.
  LockSearch(FastInstant now, ClientRequest request, absl::Duration timeout,
             LeaseHolder& holder);

  void OnAnswer(Answer&& answer) { answer_ = std::move(answer); }
  // To be called after each turn of the holder. Returns the result, once.
  std::optional<Answer> Advance(FastInstant now, LeaseHolder& holder);
  FastInstant NextDeadline() const;

 private:
  std::optional<Answer> Consider(FastInstant now, Answer&& answer,
                                 LeaseHolder& holder);
  void Submit(FastInstant now, const ClientRequest& request,
              LeaseHolder& holder);

  ClientRequest request_;
  FastInstant end_;
  RequestId number_;
  FastInstant ask_at_ = FastInstant::Never();
  std::optional<Answer> answer_;   // not yet considered
  std::optional<Answer> refusal_;  // of an agent that lacks the lock
  bool is_moving_ = false;
  bool is_fetching_ = false;  // a renewal brings the lock here for its write
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_LOCK_SEARCH_H_
