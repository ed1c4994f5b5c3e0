#ifndef ENGINE_REQUESTS_REQUEST_ROUTER_H_
#define ENGINE_REQUESTS_REQUEST_ROUTER_H_

#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "engine/core/node_core.h"
#include "engine/requests/leader_path.h"
#include "engine/requests/pending_commands.h"

namespace cachalot {

// How requests reach the leader, and how the answers come back. Both are
// gathered within a turn and sent when it ends.
class RequestRouter {
 public:
  explicit RequestRouter(SlowInstant now) : next_guess_(now) {}

  // The leader or, if Consensus knows none, a guess at it. May be none.
  NodeId FindTarget(const NodeCore& core) const;
  // Guesses again if that is due, and tells the client where to send.
  void UpdateLeader(NodeCore& core);
  // A member has failed or left.
  void NoteGone(SlowInstant now, NodeId id) {
    if (id == leader_guess_) next_guess_ = now;
  }
  SlowInstant NextDeadline(const NodeCore& core) const;
  const LeaderPath& path() const { return path_; }
  // Since when this node's commands have had no reply; never if none waits.
  SlowInstant unanswered_since() const { return unanswered_since_; }

  // Moves from the commands of this node's client.
  void Submit(const NodeCore& core, std::vector<LockCommand>& own);
  // REQUIRES: this node does not lead.
  void ForwardRead(Read read);
  void OnReplies(NodeCore& core, NodeId from, const Replies& replies,
                 bool is_relayed);
  // True if the leader says that this node was kicked.
  bool OnRedirect(NodeCore& core, NodeId from, const Redirect& redirect,
                  bool is_relayed);

  // REQUIRES: this node leads.
  void Propose(LockCommand command);
  // Takes the commands of another member, and leaves its reads to the caller.
  // False if the sender was redirected instead.
  bool OnForward(NodeCore& core, NodeId from, Forward& forward);
  // Routes what the lock table has answered.
  void Deliver(NodeCore& core, std::vector<Reply> replies);

  // At the end of a turn: before and after Consensus::Flush().
  void FlushRequests(NodeCore& core);
  void FlushReplies(NodeCore& core);
  bool NeedsFlush(const NodeCore& core) const;
  // Just before a heartbeat, so that it carries them.
  void FlushKeepAlives(NodeCore& core);

 private:
  friend struct FieldAccess;  // engine/record/README.md

  bool MayAnswer(const NodeCore& core, NodeId from) const;
  void Follow(NodeCore& core, NodeId from, const Redirect& redirect);
  void FlushForward(NodeCore& core);
  void NoteAsked(const NodeCore& core, NodeId leader);
  void DropCommandsOfKicked(const NodeCore& core);
  void AdmitLongSessions(NodeCore& core);
  bool WaitsForHeartbeat(const NodeCore& core) const;
  void ProposeAll(NodeCore& core);
  void FlushProposals(NodeCore& core);

  // Whom to ask while consensus knows no leader. One that answers is kept
  // until it is silent for too long.
  NodeId leader_guess_;
  // When another one is drawn.
  SlowInstant next_guess_;
  // Nodes to which requests were sent, the latest first; at most kAskedMax.
  // Answers from others are dropped.
  std::vector<NodeId> asked_;
  LeaderPath path_;
  SlowInstant unanswered_since_ = SlowInstant::Never();

  // What the leader proposes, what goes to the leader, and what it answers.
  std::vector<LockCommand> proposals_;
  Forward forward_;
  absl::btree_map<NodeId, Replies> replies_;
  PendingCommands pending_;
};

}  // namespace cachalot

#endif  // ENGINE_REQUESTS_REQUEST_ROUTER_H_
