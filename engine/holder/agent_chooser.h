#ifndef ENGINE_HOLDER_AGENT_CHOOSER_H_
#define ENGINE_HOLDER_AGENT_CHOOSER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/protocol.h"
#include "engine/holder/cluster_pin.h"
#include "engine/holder/holder_output.h"
#include "engine/types/instant.h"

namespace cachalot {

// What the driver knows of a connection.
struct LinkFacts {
  size_t addresses = 1;  // that its entry in the list names
  std::string caller;    // Greeting::caller, as the client expects it
  bool is_name = false;  // its entry may name other addresses later
};

// Chooses the connection on which a holder sends its requests. It looks for
// another while that one is silent or of no use, and keeps it until it has
// found a better one (README.md, H5).
class AgentChooser {
 public:
  // ClientRequest::id of its greetings. The holder's other ids are higher.
  static constexpr uint64_t kGreetingId = uint64_t{1} << 62;
  static constexpr size_t kLinksPerAgentMax = 3;

  struct Link {
    LinkId id;
    size_t agent = 0;
    LinkFacts facts;
    std::optional<Greeting> greeting;  // the latest
    FastInstant opened_at;
    FastInstant heard_at;
    FastInstant greeted_at;  // when the last greeting was sent
    bool awaits_greeting = false;
    // Since when its agent is not ready; Never(): it is.
    FastInstant unready_since = FastInstant::Never();

    NodeId member() const {
      return greeting.has_value() ? greeting->member : NodeId();
    }
  };

  // What the holder depends on.
  struct Needs {
    bool is_busy = false;  // it holds locks, or awaits answers
    bool has_grants = false;
    NodeId member;  // that has locks which cannot move
    absl::Duration span = absl::InfiniteDuration();  // the shortest promise
    // Since when no renewal has succeeded although one was sent.
    FastInstant stalled_since = FastInstant::Never();
  };

  // REQUIRES: `agents` is not zero.
  explicit AgentChooser(size_t agents) : problems_(agents) {}

  void OnConnected(FastInstant now, LinkId id, LinkFacts facts,
                   HolderOutput& out);
  void OnDisconnected(FastInstant now, LinkId id, std::string problem);
  void OnGreeting(FastInstant now, LinkId id, const AgentReply& reply,
                  const Needs& needs, HolderOutput& out);
  // Any other reply has come.
  void NoteHeard(FastInstant now, LinkId id, bool is_leaving);
  // An agent has granted an acquire that asked for this lease.
  void NoteGrant(FastInstant now, absl::Duration ttl);
  void OnTime(FastInstant now, const Needs& needs, HolderOutput& out);
  FastInstant NextDeadline() const { return next_deadline_; }
  // Forgets all connections without closing them.
  void Abandon();
  // See LeaseHolder.
  void PassOver(FastInstant now, HolderOutput& out);
  void ForgetPassed() { passed_.clear(); }

  // Null if there is none.
  const Link* active() const { return Find(active_); }
  const Link* Find(LinkId id) const;
  // None until an agent in use has named one.
  ClusterId cluster() const { return pin_.cluster(); }
  // Its agent has yet to join a cluster, which may not be the holder's.
  bool MayBeForeign(const Link& link) const {
    return pin_.is_known() && link.greeting.has_value() &&
           link.greeting->cluster.IsNone();
  }
  // ClientRequest::first_caller for `link`.
  std::string FirstCaller(const Link& link) const;
  // Whether each agent has been tried, and none is in use.
  bool is_unreachable() const {
    return active_ == LinkId() &&
           failures_ >= problems_.size() * tries_per_agent_ &&
           std::ranges::none_of(problems_, [](const std::string& problem) {
             return problem.empty();
           });
  }
  // Whether the agent in use is ready, or the others have been tried.
  bool has_settled() const {
    return active() != nullptr &&
           (active()->unready_since == FastInstant::Never() ||
            !has_alternatives() || failures_ + 1 >= problems_.size());
  }
  bool has_alternatives() const;
  // Why no agent is used, for people.
  std::string problem() const;

 private:
  absl::Duration Patience(const Needs& needs) const;
  FastInstant SilentAt(const Link& link, const Needs& needs) const;
  // From when on another connection is looked for.
  FastInstant FailingAt(const Needs& needs) const;
  FastInstant NextGreeting(const Link& link, const Needs& needs) const;
  std::string FindObjection(FastInstant now, const Link& link,
                            const Needs& needs) const;
  void Greet(FastInstant now, Link& link, HolderOutput& out);
  void Dial(FastInstant now, HolderOutput& out);
  void Activate(Link& link, HolderOutput& out);
  void NoteFailure(FastInstant now, size_t agent, std::string problem);
  void Dismiss(LinkId id, HolderOutput& out);
  void DismissOthers(HolderOutput& out);

  std::map<LinkId, Link> links_;
  LinkId last_link_;
  LinkId active_;
  NodeId last_member_;          // of `active_`, also after its end
  std::vector<NodeId> passed_;  // members that lack the lock that is sought
  // The list entry and name of `last_member_`. A restart without state changes
  // only its id.
  std::pair<size_t, std::string> last_entry_;
  ClusterPin pin_;
  // When the first leases end that were granted before the cluster was known.
  FastInstant unpinned_leases_end_;
  // LinkFacts::caller and Greeting::caller of the first agent that was used.
  std::optional<std::pair<std::string, std::string>> first_caller_;
  absl::Duration round_trip_;

  size_t next_agent_ = 0;
  FastInstant dial_at_;
  size_t failures_ = 0;         // since an agent was chosen
  size_t tries_per_agent_ = 1;  // as many as it has addresses
  int abandoned_ = 0;           // attempts that took too long, since then
  std::vector<std::string> problems_;  // by agent
  FastInstant next_deadline_;
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_AGENT_CHOOSER_H_
