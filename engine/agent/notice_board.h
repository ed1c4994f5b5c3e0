#ifndef ENGINE_AGENT_NOTICE_BOARD_H_
#define ENGINE_AGENT_NOTICE_BOARD_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "engine/agent/agent_outbox.h"
#include "engine/agent/custody.h"
#include "engine/agent/protocol.h"
#include "engine/agent/replies.h"
#include "engine/types/instant.h"

namespace cachalot {

// Whose notices a kAwaitNotices gets.
struct Audience {
  uint64_t holder = 0;      // of a client with a secret
  ConnectionId connection;  // of any other

  static Audience Of(uint64_t secret, uint64_t holder,
                     ConnectionId connection) {
    return secret != 0 && holder != 0 ? Audience{holder, ConnectionId()}
                                      : Audience{0, connection};
  }
  // NOLINTNEXTLINE(modernize-use-nullptr): it mistakes the comparison with 0
  friend auto operator<=>(const Audience&, const Audience&) = default;
};

// The requests that wait for news of locks: one kAwaitNotices for all locks of
// a holder, or a kAwaitLoss or kAwaitRevocation for one lock. Safety does not
// depend on a notice, so one that nobody fetches is dropped.
class NoticeBoard {
 public:
  // Answers an earlier listener of the same audience.
  void Listen(const Audience& audience, const ReplyTo& to, FastInstant until,
              AgentOutbox& outbox);
  // Delivered by OnTime(), so that one reply has many.
  void Post(FastInstant now, const Custody& custody, const AgentReply& news);
  void Post(FastInstant now, const Audience& audience, LeaseReport notice);

  void Watch(FencingToken token, const ReplyTo& to, bool awaits_revocation);
  // Removes the watchers of a lock that has ended, or those that await its
  // revocation.
  std::vector<ReplyTo> TakeWatchers(FencingToken token, bool has_ended);
  bool IsWatching(ConnectionId connection) const;
  bool IsListening(ConnectionId connection) const;
  bool IsListening(const Audience& audience) const {
    return listeners_.contains(audience);
  }

  void OnDisconnected(ConnectionId connection);
  void OnTime(FastInstant now, AgentOutbox& outbox);
  FastInstant NextDeadline() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Listener {
    ReplyTo to;
    FastInstant until;
  };
  struct Watcher {
    ReplyTo to;
    bool awaits_revocation = false;
  };
  using NoticeKey = std::pair<Audience, uint64_t>;

  void Deliver(const Audience& audience, AgentOutbox& outbox);
  void Remove(const Audience& audience);

  absl::btree_map<Audience, Listener> listeners_;
  absl::btree_set<std::pair<FastInstant, Audience>> listener_ends_;
  absl::btree_set<std::pair<ConnectionId, Audience>> listening_;
  absl::btree_set<Audience> has_news_;
  absl::btree_map<NoticeKey, LeaseReport> notices_;
  std::deque<std::pair<FastInstant, NoticeKey>> notice_ends_;
  uint64_t last_notice_ = 0;

  absl::btree_map<FencingToken, std::vector<Watcher>> watchers_;
  absl::btree_set<std::pair<ConnectionId, FencingToken>> watching_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_NOTICE_BOARD_H_
