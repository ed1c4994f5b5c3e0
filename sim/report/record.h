#ifndef SIM_REPORT_RECORD_H_
#define SIM_REPORT_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "engine/client/client.h"
#include "engine/types/action.h"
#include "engine/types/address.h"
#include "engine/types/demand.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"

namespace cachalot {
class Node;
}  // namespace cachalot

namespace cachalot::sim {

// From `begin` until `end`; `end` is Never() while it lasts.
struct RealSpan {
  RealInstant begin;
  RealInstant end = RealInstant::Never();
};

enum class MessageFamily : uint8_t {
  kMembership,
  kConsensus,
  kClient,
  kNoise,  // does not decode
};

const char* MessageFamilyName(MessageFamily family);

// A message from one node to another.
struct RecordedMessage {
  HostId from;
  HostId to;
  bool is_datagram = false;
  MessageFamily family = MessageFamily::kNoise;
  std::string kind;  // "VoteRequest"
  std::string text;  // "VoteRequest term 2, log ends at 3/1"
  size_t sent = 0;   // index of the step that sent it
  // Indices of the steps that received it: none if it was lost, several if it
  // was duplicated.
  std::vector<size_t> taken;
};

// One action of a step: a text, or the index of a message.
struct RecordedAction {
  std::string text;
  std::optional<size_t> message;
};

// One event and how the node handled it.
struct RecordedStep {
  RealInstant at;
  HostId host;
  // The event: a text, or the index of a message. Neither for TimeAdvanced and
  // TurnEnded.
  std::string event;
  std::optional<size_t> message;
  std::vector<std::string> decisions;  // with their reasons
  std::vector<RecordedAction> actions;
};

// The role of a process in its cluster. The machine is down between such spans.
struct RoleSpan {
  RealSpan span;
  HostId host;
  // "leader", "follower", ...; "member" if it has no vote, "seeking" if it has
  // no cluster.
  std::string role;
  Term term;
};

struct PauseSpan {
  RealSpan span;
  HostId host;
};

// A time in which the set of cut links did not change.
struct CutSpan {
  RealSpan span;
  std::string text;                              // "partition: n1@0 n2@1"
  std::vector<std::pair<HostId, HostId>> links;  // from, to
};

// The holder of a lock in the agreed lock table, as seen on the node that
// applied each entry first.
struct HoldSpan {
  RealSpan span;
  std::string key;
  size_t cluster = 0;  // in the order in which clusters appeared
  HostId holder;
  std::string token;
  Demand demand;
};

// A machine that believes that it holds a lock, in real time, paused or not.
struct BeliefRecord {
  RealSpan span;
  std::string key;
  HostId holder;
  std::string token;
  bool is_suspect = false;  // the lease is running out
  std::string ended_by;  // why it ended; empty if the next record continues it
  // Nothing if the request is older than the recording.
  std::optional<Demand> demand = Demand();
  std::vector<std::string> holding;  // see AcquireRequest::holding
  // The machine only keeps the grant for a holder that may have moved on.
  bool is_portable = false;
  size_t cluster = 0;  // as in HoldSpan
};

// An acquire request from its submission to its answer.
struct WaitSpan {
  RealSpan span;
  std::string key;
  HostId host;
  RequestId request;
  std::string outcome;
};

// Something that was done to a machine, such as a crash; to the whole world, if
// `host` is HostId().
struct InterventionRecord {
  RealInstant at;
  HostId host;
  std::string text;
};

// What the program on a machine said; what the test said, if `host` is
// HostId(). See World::Annotate().
struct NoteRecord {
  RealInstant at;
  HostId host;
  std::string text;
  bool is_failure = false;
};

enum class RunVerdict : uint8_t { kPassed, kExcused, kFailed };

// The summary at the top of the page.
struct Heading {
  std::string title;  // "seed 7"
  std::string plan;   // Plan::Describe()
  RunVerdict verdict = RunVerdict::kPassed;
  std::string sentence;  // the violation or the excuse
  std::optional<size_t> failed_step;
  // "events", "12773"
  std::vector<std::pair<std::string, std::string>> figures;
  // Why leases may overlap in this run, such as "clocks do not keep their
  // bound". Empty: they must not.
  std::string overlap_excuse;
};

// A run as plain data, from which pages (page/page.h) and traces (perfetto.h)
// are made. Each list is in the order in which its items began. Spans that are
// open at the end of the run end with it, except beliefs: they end when their
// holder would stop believing.
struct Recording {
  Heading heading;
  size_t host_count = 0;
  RealInstant end;
  std::vector<RecordedStep> steps;
  std::vector<RecordedMessage> messages;
  std::vector<RoleSpan> roles;
  std::vector<PauseSpan> pauses;
  std::vector<CutSpan> cuts;
  std::vector<HoldSpan> holds;
  std::vector<BeliefRecord> beliefs;
  std::vector<WaitSpan> waits;
  std::vector<InterventionRecord> interventions;
  std::vector<NoteRecord> notes;
  // The short ids of nodes in decisions ("32b7d302"), and where each ran.
  std::vector<std::pair<std::string, HostId>> names;
};

// The machines of a run at one moment: simulated ones, or real ones whose steps
// are replayed.
class Scene {
 public:
  using Cuts = absl::btree_set<std::pair<Address, Address>>;

  virtual ~Scene() = default;

  virtual RealInstant now() const = 0;
  virtual size_t host_count() const = 0;
  virtual const Node* node(HostId host) const = 0;
  // HostId() if nobody is there.
  virtual HostId HostAt(const Address& address) const = 0;
  virtual std::string NameOf(const Address& address) const = 0;
  // When the fast clock of `host` shows `instant`.
  virtual RealInstant When(HostId host, FastInstant instant) const = 0;
  virtual bool IsPaused(HostId) const { return false; }
  virtual Cuts cuts() const { return {}; }
};

// Makes a Recording. Slow, and keeps everything: for one run, not for a
// campaign. It is called as a Watcher is (sim/world/world.h).
//
// Messages have no ids, so received messages are matched with sent ones by
// their bytes. Equal datagrams are assumed to arrive in the order of sending.
class RecordBuilder {
 public:
  void Started(const Scene& scene, HostId host);
  void Stopping(const Scene& scene, HostId host);
  void Stepping(const Scene& scene, HostId host, const Event& event);
  void Stepped(const Scene& scene, HostId host, const Event& event,
               const Actions& actions);
  void Noted(absl::string_view decision);
  void Intervened(const Scene& scene, HostId host, absl::string_view what);
  void Annotated(const Scene& scene, HostId host, absl::string_view text,
                 bool is_failure);

  // What was recorded so far; a step that has not returned is the last. The
  // caller sets the heading.
  Recording Take();

 private:
  using Link = std::pair<HostId, HostId>;
  // Equal datagrams on one link.
  struct Flight {
    std::deque<size_t> open;  // not received yet
    std::optional<size_t> last_taken;
  };
  // A frame that was sent and not received yet. Frames of a link arrive in
  // order.
  struct Frame {
    uint64_t hash;
    size_t message;
  };
  struct Process {
    std::optional<size_t> role;
    std::optional<size_t> pause;
    // Those that wait or hold.
    std::map<RequestId, AcquireRequest> acquires;
    // One for each key of the grant.
    absl::btree_map<RequestId, std::vector<size_t>> beliefs;
    absl::btree_map<RequestId, size_t> waits;
  };
  // Key, token and holder: a grant may have several keys, and may move.
  using Hold = std::tuple<std::string, FencingToken, NodeId>;
  struct Cluster {
    size_t number = 0;
    LogIndex applied;
    std::map<Hold, size_t> holds;
  };

  // Cuts and pauses change without a call of the watcher.
  void UpdateCutsAndPauses(const Scene& scene, absl::string_view why);
  void UpdateCuts(const Scene& scene, absl::string_view why);
  void UpdatePause(const Scene& scene, HostId host);
  void NoteRole(const Scene& scene, HostId host);
  void NoteHolds(const Scene& scene, HostId host);
  void NoteBeliefs(const Scene& scene, HostId host, const Actions& actions);
  void NoteBelief(const Scene& scene, HostId host, const Client::Held& held);
  // One for each key of the grant, from now on.
  std::vector<BeliefRecord> BeliefsIn(const Scene& scene, HostId host,
                                      const Client::Held& held) const;
  void EndBeliefs(const Scene& scene, const std::vector<size_t>& beliefs,
                  absl::string_view ended_by);
  void NoteWaits(const Scene& scene, HostId host, const Event& event,
                 const Actions& actions);
  void NoteAction(const Scene& scene, HostId host, const Action& action);

  void NoteArrival(const Scene& scene, const Event& event);
  std::optional<size_t> Match(const Link& link, bool is_datagram,
                              const std::string& bytes);
  std::optional<size_t> MatchFrame(const Link& link, uint64_t hash);
  std::optional<size_t> MatchDatagram(const Link& link, uint64_t hash);
  // Nothing if nobody listens at `to`.
  std::optional<size_t> NoteSent(const Scene& scene, HostId from,
                                 const Address& to, bool is_datagram,
                                 const std::string& bytes);

  RecordedStep& step() { return recording_.steps.back(); }

  Recording recording_;
  bool is_stepping_ = false;
  std::map<HostId, Process> processes_;
  std::map<ClusterId, Cluster> clusters_;
  std::map<NodeId, HostId> hosts_of_;
  Scene::Cuts cuts_;
  std::map<Link, std::deque<Frame>> frames_;
  std::map<std::pair<Link, uint64_t>, Flight> datagrams_;
};

}  // namespace cachalot::sim

#endif  // SIM_REPORT_RECORD_H_
