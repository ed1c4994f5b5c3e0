#ifndef ENGINE_HOLDER_LEASE_HOLDER_H_
#define ENGINE_HOLDER_LEASE_HOLDER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/agent/protocol.h"
#include "engine/base/chunked_map.h"
#include "engine/base/recycling_map.h"
#include "engine/holder/agent_chooser.h"
#include "engine/holder/deferred_acquires.h"
#include "engine/holder/holder_call.h"
#include "engine/holder/holder_output.h"
#include "engine/holder/lease.h"
#include "engine/holder/lease_sharing.h"
#include "engine/holder/pending_requests.h"
#include "engine/holder/stranded_locks.h"
#include "engine/types/request.h"

namespace cachalot {

// Who keeps the locks of a holder alive.
enum class HolderRole : uint8_t {
  // The application renews them. They end with its process.
  kLibrary,
  // The holder renews them often, so that nearly a whole lease is left when an
  // outage begins. The agent renews them too, for a job that outlives the
  // holder's process.
  kJob,
  // They outlast the holder, which acquires them for a script, or acts for a
  // script that has them.
  kScript,
};

struct HolderOptions {
  size_t agents = 1;  // in the list
  HolderRole role = HolderRole::kLibrary;
  absl::Duration request_timeout = absl::Seconds(5);
  // How much later than its own deadline an agent's answer may come.
  absl::Duration answer_margin = absl::Seconds(1);
  uint64_t secret = 0;  // ClientRequest::secret; random, or zero for none
  uint64_t salt = 0;    // random; makes the idempotency keys
  SharingOptions sharing;
};

// The client's side of the contract with the agents
// (tests/conformance/contract.md): it answers each request of its application
// once, repeats what an agent has left open, keeps its locks valid at any
// agent, and releases them only when the application has stopped using them.
// README.md has its rules.
//
// It does no I/O and reads no clock. After each batch of events, the driver
// calls OnTime() and carries out output(). `now` must have been read before
// that. A copyable value.
class LeaseHolder final : private LeaseSharing::Holder {
 public:
  // How often a HolderRole::kJob renews.
  static constexpr absl::Duration kJobRenewalInterval = absl::Milliseconds(500);

  explicit LeaseHolder(const HolderOptions& options)
      : options_(options),
        chooser_(options.agents),
        sharing_(options.sharing) {}

  // --- The application -------------------------------------------------------

  // A ReleaseRequest says that the application has stopped using the lock.
  // REQUIRES: `request` is new, and below 2^63.
  void Submit(FastInstant now, RequestId request, Request&& body);
  // A renewal, release or write for a lock that another process has acquired.
  // No refusal is retried: see LockSearch.
  void SubmitForeign(FastInstant now, RequestId request, ClientRequest body);
  // Leaves the agent in use, and uses its member no more until ForgetPassed().
  void PassOver(FastInstant now);
  void ForgetPassed() { chooser_.ForgetPassed(); }
  void Withdraw(FastInstant now, RequestId request);
  // The application has stopped using all locks. Refuses what is open or comes
  // later.
  void Close(FastInstant now, LossReason reason);
  // This is a copy of a holder that has ended, and that knew its locks to be
  // valid until `valid_until`. It goes on with new connections.
  void TakeOver(FastInstant now, FastInstant valid_until);

  // --- Connections -----------------------------------------------------------

  void OnConnected(FastInstant now, LinkId link, LinkFacts facts);
  void OnReply(FastInstant now, LinkId link, AgentReply&& reply);
  void OnDisconnected(FastInstant now, LinkId link, std::string problem);

  void OnTime(FastInstant now);
  FastInstant NextDeadline() const;
  HolderOutput& output() { return out_; }

  // --- Views -----------------------------------------------------------------

  const AgentChooser& chooser() const { return chooser_; }
  // Null unless the application holds it.
  const Lease* Find(FencingToken token) const;
  const RecyclingMap<FencingToken, Lease>& leases() const { return leases_; }
  // It holds nothing, and has nothing to ask or to clean up.
  bool is_idle() const {
    return calls_.empty() && leases_.empty() && give_backs_.empty() &&
           pending_.count(Purpose::kCall) == 0;
  }

  // Recounts the timers and counters. Slow.
  void CheckInvariants() const;

 private:
  using Call = HolderCall;
  using Link = AgentChooser::Link;
  using Purpose = PendingRequests::Purpose;
  using Sent = PendingRequests::Sent;
  using Timers = ChunkedMap<std::pair<FastInstant, RequestId>, std::monostate>;

  // Calls: lease_holder.cc.
  GrantTerms Terms(absl::Duration ttl) const;
  ClientRequest MakeAcquire(AcquireRequest&& lock,
                            std::string idempotency_key) const;
  void Release(FastInstant now, RequestId number, ReleaseRequest&& body,
               Lease& lease);
  Call& Begin(FastInstant now, RequestId number, ClientRequest&& request);
  RequestId BeginOwn(FastInstant now, ClientRequest&& request,
                     FastInstant until);
  void Sign(const Link& link, ClientRequest& request) const;
  void SendCall(FastInstant now, RequestId number, Call& call);
  void SendCopy(FastInstant now, const Link& link, RequestId number,
                Call& call);
  void SendDeferred(FastInstant now, const Link& link);
  DeferredAcquires::Load MeasureLoad() const;
  bool AwaitsRenewal(const Call& call) const;
  bool MayWrite(RequestId number, Call& call);
  void ResumeCall(FastInstant now, RequestId number);
  void OnCallDue(FastInstant now, RequestId number);
  void OnCallReply(FastInstant now, const Sent& sent, AgentReply&& reply);
  bool Retry(FastInstant now, const Sent& sent, Call& call,
             const Answer& answer);
  // True if the acquire goes on at the next agent (README.md, H7).
  bool SearchOn(FastInstant now, RequestId number, Call& call,
                const Answer& answer);
  void Finish(FastInstant now, RequestId number, Answer&& answer);
  void SendGiveBacks(FastInstant now);
  void Dispatch(FastInstant now, uint64_t id, AgentReply&& reply);
  void FollowChooser(FastInstant now, size_t closes_before);
  AgentChooser::Needs FindNeeds(FastInstant now) const;
  static bool IsOwn(RequestId number);
  static void SetTimer(Timers& timers, RequestId number, FastInstant& due,
                       FastInstant at);

  // Leases: lease_holder_leases.cc.
  Lease* FindLease(FencingToken token) override;
  void OnGranted(FastInstant now, const Sent& sent, bool is_awaited,
                 AgentReply&& reply);
  void OnLateGrant(FastInstant now, const Sent& sent, const AgentReply& reply);
  void HandOut(FastInstant now, Lease& lease, const Sent& sent,
               absl::Duration promise, Answer&& answer);
  // Takes in the reply to a renewal or a check.
  void OnLeaseReply(FastInstant now, Lease& lease, const Sent& sent,
                    const AgentReply& reply);
  void OnNews(FastInstant now, Lease& lease, const AgentReply& news);
  void Extend(FastInstant now, Lease& lease, const Sent& sent,
              absl::Duration promise) override;
  FastInstant NextAsk(FastInstant now, const Lease& lease,
                      const Sent& sent) const;
  void Stop(FastInstant now, Lease& lease, const AgentReply& why,
            bool is_gone) override;
  void Review(FastInstant now, Lease& lease) override;
  void SetTimer(Lease& lease, FastInstant due);
  void AskAt(Lease& lease, FastInstant at) override;
  void SendUpkeep(FastInstant now, const Link& link);
  void Ask(FastInstant now, const Link& link, Lease& lease);
  void SendForLease(FastInstant now, const Link& link, const Lease& lease,
                    GrantRequest&& body);
  void Notify(const Lease& lease, bool has_moved = false);
  // Ends its validity, and tells the application.
  void Lose(FastInstant now, Lease& lease, LossReason reason);
  void GiveUp(FastInstant now, Lease& lease, LossReason reason) override;
  OwedRelease ReleaseOf(FastInstant now, const Lease& lease) const;
  // Keeps the holder with the only member that can release `lease`, if any.
  void StayForRelease(FastInstant now, const Lease& lease);
  void OnClusterChanged(FastInstant now, ClusterId former);
  // The call needs the agent to have the lock. Ends no lease.
  void NoteUse(FastInstant now, FencingToken token, RequestId call);
  const std::string* FindScope(absl::string_view key) const override;
  bool IsOpen(RequestId call) const override { return calls_.contains(call); }
  std::pair<RequestId, FastInstant> AcquireAnchor(
      FastInstant now, absl::Duration ttl, const std::string& scope) override;
  void OnAnchorReply(FastInstant now, Lease& anchor, const Sent& sent,
                     AgentReply&& reply);

  HolderOptions options_;
  bool is_closed_ = false;
  AgentChooser chooser_;
  LinkId link_;            // that `calls_` and `leases_` are set up for
  FastInstant listen_at_;  // when AwaitNotices is sent; Never(): one is open
  PendingRequests pending_;

  RecyclingMap<RequestId, Call> calls_;
  Timers call_timers_;
  DeferredAcquires deferred_;  // none without a connection
  uint64_t own_calls_ = 0;
  size_t own_calls_open_ = 0;
  std::deque<OwedRelease> give_backs_;  // they wait for their turn
  StrandedLocks stranded_;
  uint64_t last_write_ = 0;
  RequestId searching_;  // the acquire for which agents have been passed over

  RecyclingMap<FencingToken, Lease> leases_;
  ChunkedMap<std::pair<FastInstant, FencingToken>, std::monostate>
      lease_timers_;
  std::deque<FencingToken> askers_;  // in the order of their turns
  // The leases and releases that cannot move, and the member that has them.
  size_t immovable_leases_ = 0;
  size_t immovable_releases_ = 0;
  NodeId immovable_at_;
  FastInstant stay_until_;  // for those releases
  absl::Duration span_min_ = absl::InfiniteDuration();
  FastInstant stalled_since_ = FastInstant::Never();

  LeaseSharing sharing_;

  HolderOutput out_;
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_LEASE_HOLDER_H_
