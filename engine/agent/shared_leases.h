#ifndef ENGINE_AGENT_SHARED_LEASES_H_
#define ENGINE_AGENT_SHARED_LEASES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "engine/agent/agent_core.h"
#include "engine/agent/custody.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"

namespace cachalot {

// One shared lease, from a renewal through this agent until the lease has run
// out or its anchor has gone.
struct AgentLease {
  FencingToken anchor;
  absl::btree_set<FencingToken> locks;  // the grants that are kAttached to it

  // Of the last renewal that was answered, and of the last that has extended
  // `locks`. They replace these fields of each Custody.
  uint64_t renewal = 0;  // SharedRenewal::number
  FastInstant lease_end;
  FastInstant confirmed_at;

  // Other agents have attached grants that are not in `locks` yet. Those up to
  // `listed` have been read from the lock table.
  bool is_incomplete = false;
  FencingToken listed;
  RequestId page;  // the read that is open
  // These have left the lease while `page` is open, which may still show them.
  absl::btree_set<FencingToken> departed;

  // The rest is set when it ends.
  ConnectionId bound_to;  // of the anchor
  // What has become of `locks`. Nothing: each lasts by itself.
  std::optional<NotifyHolder> fate;
};

// What has become of a grant that the node does not have, in the words that the
// node would use. The pointer is one of the CustodyTable.
struct GrantNews {
  Custody* custody = nullptr;
  NotifyHolder notice;
};

// Keeps the custody of grants on shared leases, which the node does not have
// (README.md, A8). A renewal changes only its AgentLease, however many grants
// that lease has. This class never ends or revokes a grant: it returns the news
// to the GrantKeeper. Between steps:
//
// - A grant is kAttached exactly if it is in `locks` of its Custody::lease.
// - Each lease has either an anchor, or has ended. One that has ended pins the
//   connection of its anchor.
class SharedLeases {
 public:
  // The lease of an anchor or of an attached grant, or null.
  const AgentLease* Of(const Custody& custody) const;
  // Whether the grant, or its anchor, is bound to a program that is still
  // there.
  bool HasLiveBinding(const AgentCore& core, const Custody& custody) const;
  // Calls `visit` for the locks that a renewal of this grant renews: those that
  // are attached if it is an anchor, and otherwise the grant itself.
  void VisitLocks(const AgentCore& core, const Custody& custody,
                  absl::FunctionRef<void(const Custody&)> visit) const;

  // --- A shared renewal, in this order ---------------------------------------

  // Returns the renewal without the grants that may not be attached.
  static SharedRenewal Prepare(AgentCore& core, ClientRenewal& renewal);
  // Returns the revocations that the lock table has reported.
  std::vector<NotifyHolder> TakeReport(AgentCore& core, FastInstant asked_at,
                                       const ClientRenewal& renewal,
                                       const Answer& answer);
  static AgentReply MakeReply(AgentCore& core, FastInstant asked_at,
                              const ClientRenewal& renewal,
                              const Answer& answer, Custody& anchor);

  // --- Joining and leaving a lease -------------------------------------------

  // REQUIRES: the node does not have `lock`, and `anchor` has a lease.
  void Attach(AgentCore& core, Custody& lock, const Custody& anchor);
  // `lock` keeps the end and the binding that the lease has given it.
  // REQUIRES: it is attached.
  void Detach(AgentCore& core, Custody& lock);
  // The agent is about to forget this grant, which may be of any kind.
  void Forget(AgentCore& core, Custody& custody);
  // The grants stay attached until SettleEnded() reaches them. `fate` is
  // AgentLease::fate.
  void End(AgentCore& core, Custody& anchor, std::optional<NotifyHolder> fate);

  // The lock table reports that a grant has left its lease.
  std::optional<GrantNews> OnDeparture(AgentCore& core,
                                       const NotifyHolder& notice);
  // Takes the answer to a call with NodeCall::takes_back.
  std::optional<GrantNews> OnTakenBack(AgentCore& core, RequestId request,
                                       const NodeCall& call,
                                       const Answer& answer);
  // Takes the answer to a ListAttachedCall, and asks for the next page. Returns
  // the grants that the caller must add, if they are new, and attach.
  std::vector<Custody> TakePage(AgentCore& core, RequestId request,
                                FencingToken anchor_token, Answer&& answer);

  // Each of these two handles up to `room` grants, and lowers `room`. It
  // returns early when it has news, and is then to be called again.
  std::optional<GrantNews> SettleEnded(AgentCore& core, size_t& room);
  std::optional<GrantNews> SettleExpired(AgentCore& core, size_t& room);

  bool has_ended() const { return !ended_.empty(); }
  size_t CountEnded(ConnectionId bound_to) const;
  void CheckInvariants(const CustodyTable& grants) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // Null unless the agent has this anchor, and the anchor has a lease.
  AgentLease* FindByAnchor(const AgentCore& core, FencingToken anchor);
  ConnectionId BindingOf(const AgentCore& core, const Custody& custody) const;
  void Unlink(AgentCore& core, Custody& lock);
  void NoteDeparture(AgentCore& core, const Custody& anchor,
                     FencingToken token);
  void Extend(AgentCore& core, FastInstant asked_at,
              const ClientRenewal& renewal, const SharedReport& report);
  void ListAttached(AgentCore& core, const Custody& anchor);

  // By Custody::lease, since an anchor can return while its last lease ends.
  std::map<uint64_t, AgentLease> leases_;
  std::deque<uint64_t> ended_;
  uint64_t last_number_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_SHARED_LEASES_H_
