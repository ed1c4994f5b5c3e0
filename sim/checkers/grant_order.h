#ifndef SIM_CHECKERS_GRANT_ORDER_H_
#define SIM_CHECKERS_GRANT_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "engine/types/portable.h"
#include "sim/checkers/complaint.h"
#include "sim/checkers/demands.h"

namespace cachalot::sim {

// Who holds what and who waits, by the requests and replies of the sessions
// alone. What must hold of any lock service:
//  - nobody is granted a lock that another holds, unless their demands can be
//    met together;
//  - the session that asked first, by the order of the log, is granted first;
//    but whoever has the lock already comes before those who do not, unless
//    its claim is fair and it is in the way of none of them, and so may the
//    heir of a release and whoever has asked for a delay;
//  - a request for several locks is granted all of them or none;
//  - who caches a lock is told in the entry in which another is made to wait;
//  - no wake-up is lost: no entry leaves a lock with somebody waiting who could
//    have it, except what sessions held that have ended with more than one
//    entry frees, and where it has granted as many locks as it may, or the lock
//    may be delayed: there is no time here;
//  - a request is granted once, and a retry is told the same token;
//  - tokens rise from grant to grant over all locks;
//  - a session that is over owns nothing but portable grants, waits for nothing
//    and stays over;
//  - a grant moves only by a request of its holder that names its token or its
//    attempt, and an attempt has one grant at a time;
//  - a shared lease takes only its holder's grants, and no revoked one.
class GrantOrder {
 public:
  // In the order of the log: the commands of an entry and the replies to them.
  Complaint ObserveEntry(const std::vector<LockCommand>& commands,
                         const std::vector<Reply>& replies);

 private:
  using RequestKey = std::pair<SessionId, Sequence>;

  // What a request asked for.
  struct Asked {
    enum class Kind : uint8_t { kAcquire, kRelease, kWithdraw, kRenewShared };
    Kind kind = Kind::kAcquire;
    std::string key;
    std::map<std::string, Demand> demands;  // of an acquire, by key
    std::vector<FencingToken> holding;      // of an acquire
    FencingToken token;                     // of a release
    RequestKey acquire;                     // of a withdrawal
    FencingToken grant;                    // of an acquire, once it was granted
    bool has_delay = false;                // of an acquire
    bool is_cached = false;                // of an acquire
    bool has_heir = false;                 // of a release
    bool is_fair = false;                  // of an acquire: its latest copy
    absl::btree_set<std::string> in_turn;  // the queues that it has not passed
    Portable portable;                     // of an acquire
    std::vector<FencingToken> attach;      // to the anchor `token`
  };

  struct Holder {
    RequestKey request;
    Demand demand;
    bool is_cached = false;
  };

  struct PortableGrant {
    Asked asked;  // by the request that it was granted to
    bool has_moved = false;
  };

  struct Lock {
    std::map<FencingToken, Holder> holders;
    // Of sessions that have ended, and may not be free yet: of the entry at
    // hand, and of earlier ones.
    std::vector<Demand> left_now;
    std::vector<Demand> left;
    std::deque<RequestKey> queue;
    // An entry had done enough before it could serve the first who waits: a
    // later one will.
    bool is_unserved = false;
    // A request for several locks has waited here: there may be a queue
    // though no grant has just ended.
    bool was_kept = false;
    absl::btree_set<NodeId> delayers;  // who have held it with a delay

    // What everybody has of it.
    std::vector<Part> Held() const;
  };

  struct Session {
    bool is_over = false;
    absl::btree_set<std::string> keys;  // that it holds, waits for, or did
  };

  void ObserveCommand(const LockCommand& command);
  Complaint ObserveReply(const Reply& reply);
  Complaint ObserveAnswer(const Reply& reply);
  void ObserveQueued(const Reply& reply);
  Complaint ObserveGrant(const RequestKey& request, Asked& asked,
                         const FencingToken& token);
  Complaint ObserveMove(const RequestKey& request, const Asked& asked);
  Complaint ObserveSharedRenewal(const Asked& asked, const Reply& reply);
  Complaint AddPortable(const Asked& asked);
  // The session has been told that it has lost the grant.
  void ObserveTaken(const Reply& reply);
  Complaint AddHolder(const RequestKey& request, const Asked& asked,
                      const std::string& key);
  void Free(const std::string& key, FencingToken token);
  void LeaveQueues(const RequestKey& request);
  // Whether the request's session has the lock already, in another way.
  bool HasAlready(const Lock& lock, const RequestKey& request) const;
  // Whether a new request must wait behind the others all the same.
  bool KeepsTurn(const std::string& key, const RequestKey& request) const;
  // Whether a waiter stands before those that do not have the lock.
  bool HasPassed(const std::string& key, const RequestKey& request) const;
  // Whether it keeps a grant of the lock that it must give up.
  bool KeepsRevoked(const Lock& lock, const Asked& asked) const;
  // Whether the request may be served before all who wait.
  bool MayPass(const std::string& key, const RequestKey& request) const;
  // Whether nothing keeps a request that waits from this one of its locks.
  bool CouldHave(const std::string& key, const RequestKey& request) const;
  void EndSession(const SessionId& id);
  // Looks at the locks that the entry touched.
  Complaint CheckWakeUps();

  std::map<RequestKey, Asked> asked_;
  std::map<std::string, Lock> locks_;
  std::map<SessionId, Session> sessions_;
  std::map<FencingToken, PortableGrant> portable_;  // while they last
  FencingToken last_token_;
  // A request for permits has lacked Acquire::is_resizable, so a waiter may
  // have to outwait the holders that state another size.
  bool has_fixed_sizes_ = false;
  // How many locks of ended sessions an entry frees, as the last BeginTerm
  // says; and how many requests the sessions had that this one has ended.
  size_t frees_per_entry_ = limits::kFreesPerEntryMax;
  size_t requests_ended_ = 0;
  size_t done_ = 0;  // how many locks this entry has granted, and revoked
  absl::btree_set<std::string> touched_;  // by the entry at hand
  absl::btree_set<FencingToken> revoked_;
  FencingToken heir_;  // the token that the last hand-over has announced
  absl::btree_set<FencingToken> unrecalled_;  // in the entry at hand
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_GRANT_ORDER_H_
