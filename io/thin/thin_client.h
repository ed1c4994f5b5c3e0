#ifndef IO_THIN_THIN_CLIENT_H_
#define IO_THIN_THIN_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/node_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/action.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"
#include "io/local/protocol.h"

namespace cachalot {

// The requests and grants of a process that takes its locks through agents. It
// answers each request once, repeats what an agent left open at the next one,
// and moves its locks there. Does no I/O and reads no clock. One thread.
class ThinClient {
 public:
  // None of these calls the client back.
  class Output {
   public:
    virtual ~Output() = default;
    // Sends to the agent at `place`. Returns the id of the reply.
    virtual uint64_t Send(size_t place, const LocalRequest& request) = 0;
    virtual void OnAnswer(RequestId request, Answer&& answer) = 0;
    virtual void OnHolderNotified(const NotifyHolder& notice) = 0;
  };

  // `salt` is random. `out` is not owned and outlives the client.
  ThinClient(absl::Duration request_timeout, uint64_t salt, Output* out)
      : request_timeout_(request_timeout), salt_(salt), out_(out) {}

  void Submit(FastInstant now, RequestId request, Request body);
  void Withdraw(RequestId request);
  // Loses and releases all locks, and refuses what is open or comes later.
  void Close(FastInstant now, LossReason reason);

  // Requests go to the agent at `place` from here on; unset: to none, because
  // of `problem`.
  void Use(FastInstant now, std::optional<size_t> place,
           std::string problem = {});
  // The connection to `place` has ended. REQUIRES: it is not in use.
  void OnDisconnected(FastInstant now, size_t place);
  void OnReply(FastInstant now, size_t place, LocalReply&& reply);
  void OnTime(FastInstant now);
  FastInstant NextDeadline() const;

  bool is_idle() const { return calls_.empty() && grants_.empty(); }

 private:
  // A request until its caller is answered. The client's own releases have
  // numbers above all of the callers'.
  struct Call {
    LocalRequest request;
    FastInstant wait_end;  // of an acquire or a watch
    FastInstant answer_by;
    FastInstant due;       // its place in call_times_
    uint64_t sent_as = 0;  // to the present agent; zero: it is to be sent
    bool was_sent = false;
  };
  // Under the number of its acquire.
  struct Grant {
    std::string key;
    FencingToken token;
    bool is_portable = false;
    // Not handed out yet, because too little of its lease is known to be left.
    std::optional<Answer> unconfirmed;
    absl::Duration ttl;
    absl::Duration span;    // the longest promise
    FastInstant lease_end;  // that its holder has asked for
    FastInstant belief_end;
    Belief belief = Belief::kHeld;
    size_t place = 0;  // of the agent that made the last promise
    bool must_move = false;
    bool is_asking = false;  // a kCheck or kRenew of its own is open
    bool is_listening = false;
    FastInstant ask_at;
    FastInstant due;  // its place in grant_times_
  };
  // A request that an agent has not answered.
  struct Sent {
    LocalOperation operation = LocalOperation::kStatus;
    RequestId number;  // of the Call, or of the Grant if `is_upkeep`
    bool is_upkeep = false;
    FastInstant at;
    absl::Duration ttl;
    std::string key;  // of an acquire
  };

  void Begin(FastInstant now, RequestId number, LocalRequest&& request);
  void Schedule(RequestId number, Call& call, FastInstant due);
  void SendCall(FastInstant now, RequestId number, Call& call);
  void OnCallDue(FastInstant now, RequestId number);
  void OnCallReply(FastInstant now, const Sent& sent, LocalReply&& reply);
  void Finish(RequestId number, Answer&& answer);
  void GiveBack(FastInstant now, std::string key, FencingToken token,
                bool is_lost);

  void OnGranted(FastInstant now, size_t place, const Sent& sent,
                 LocalReply&& reply);
  void OnUpkeepReply(FastInstant now, const Sent& sent,
                     const LocalReply& reply);
  // Takes in the promise of a reply that is kOk.
  void Extend(FastInstant now, RequestId number, const Sent& sent,
              absl::Duration promise);
  // Compares the grant with `now`, tells its holder, and asks what is due.
  void Tend(FastInstant now, RequestId number);
  void Ask(FastInstant now, RequestId number, Grant& grant);
  void SendUpkeep(FastInstant now, RequestId number,
                  const LocalRequest& request);
  void Lose(FastInstant now, RequestId number, LossReason reason,
            absl::string_view text = {});
  // Loses and releases it.
  void GiveUp(FastInstant now, RequestId number, LossReason reason,
              absl::string_view text = {});
  // Null unless `token` is believed in.
  Grant* FindGrant(FencingToken token);
  bool AwaitsMove(const LocalRequest& request);

  const absl::Duration request_timeout_;
  const uint64_t salt_;
  Output* const out_;
  std::optional<size_t> place_;
  std::string problem_;
  bool is_closed_ = false;
  uint64_t own_calls_ = 0;
  absl::node_hash_map<RequestId, Call> calls_;
  absl::node_hash_map<RequestId, Grant> grants_;
  absl::btree_map<FencingToken, RequestId> by_token_;
  absl::btree_set<std::pair<FastInstant, RequestId>> call_times_;
  absl::btree_set<std::pair<FastInstant, RequestId>> grant_times_;
  absl::btree_map<std::pair<size_t, uint64_t>, Sent> sent_;  // by place and id
};

}  // namespace cachalot

#endif  // IO_THIN_THIN_CLIENT_H_
