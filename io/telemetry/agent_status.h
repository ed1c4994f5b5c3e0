#ifndef IO_TELEMETRY_AGENT_STATUS_H_
#define IO_TELEMETRY_AGENT_STATUS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/action.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "engine/types/survival.h"
#include "io/telemetry/measures.h"
#include "io/telemetry/save_times.h"

namespace cachalot {

// AnnounceStanding, for those outside the engine.
using Standing = AnnounceStanding;

// "ready: locks can be taken", or what is missing for that.
inline absl::string_view StandingInWords(const Standing& standing) {
  if (standing.was_kicked) return "kicked out of the cluster, leaving";
  if (!standing.joined) return "looking for the cluster";
  if (!standing.has_leader) return "joined, looking for the leader";
  if (!standing.has_session) return "the leader is known, opening a session";
  return "ready: locks can be taken";
}

// What one node remembers after its end.
struct MemoryStatus {
  std::string state_dir;  // where; empty: it remembers nothing
  ClusterId cluster;      // it founds no other; none: it may found one
  bool has_left = false;  // that cluster
  // So many of its voters have yet to be started again before it is certain
  // that the cluster is lost, and another may be founded. 0: not known.
  uint64_t awaited_voters = 0;
};

// The order without which a member with a data directory does not continue.
struct OrderStatus {
  // "none", "init", "recovery", "source", "dissolution" or "end_of_restore".
  std::string kind;
  std::string command;  // such as "cachalot init"; empty if none is awaited
  std::string text;     // what was found and what to do; empty likewise
};

// Where one node stands, at one moment. For people and monitors.
struct AgentStatus {
  NodeId id;
  std::string name;
  Address address;
  ClusterId cluster;  // none: has none
  std::string cluster_name;
  FencingToken token_base;  // above it are all tokens of the cluster
  Standing standing;
  // It was told to leave: no lock can be taken through it any more.
  bool is_leaving = false;
  MemberRole role = MemberRole::kMember;
  Term term;
  NodeId leader;  // none: not known
  LogIndex commit;
  LogIndex applied;
  uint64_t members_alive = 0;
  MemoryStatus memory;
  // Where it asks for a cluster, or for other parts of its own.
  std::vector<Address> seeds;
  // For how long the cluster grants no lock yet, as far as this node knows:
  // holders of an earlier one may still believe in theirs.
  absl::Duration quarantine;
  // No session of its cluster is longer, as far as this node knows.
  absl::Duration session_ttl_max;
  Survival survival;
  Outage outage;       // why no leader is known
  uint64_t locks = 0;  // in this node's copy of the table
  uint64_t elections_won = 0;
  uint64_t snapshots_sent = 0;
  uint64_t snapshots_installed = 0;
  // What was dropped: bytes that are no message, messages of others.
  uint64_t undecodable = 0;
  uint64_t other_version = 0;
  uint64_t other_cluster = 0;
  uint64_t other_name = 0;  // of a cluster of another name
  uint64_t misaddressed = 0;
  uint64_t impersonations = 0;  // under the id, name or session of another
  uint64_t unasked = 0;         // answers to nothing that was asked
  uint64_t streams_malformed = 0;
  uint64_t without_key = 0;  // datagrams and streams
  // What strangers said beyond what is answered: lists in datagrams, messages
  // of nodes without a cluster, numbers that no node has, addresses that mean
  // this machine elsewhere.
  uint64_t strangers_refused = 0;
  uint64_t members_refused = 0;  // facts about members: implausible, too many
  uint64_t streams_closed = 0;   // of others: too many, stalled, unfinished
  uint64_t streams_refused = 0;  // no descriptor was left
  uint64_t links_stuck = 0;      // opened anew: not acknowledged by who spoke
  uint64_t frames_received = 0;
  uint64_t datagrams_received = 0;
  // The longest that the member's thread was away from its sockets.
  absl::Duration longest_turn;
  // The most CPU time that it took meanwhile.
  absl::Duration busiest_turn;
  SaveTimes saves;
  uint64_t local_malformed = 0;  // connections to the local socket, closed
  // What is wrong at present, a sentence each.
  std::vector<std::string> problems;
  std::vector<LimitUse> limits;
  Measures measures;
  // No token that was granted so far is above it.
  FencingToken token_bound;
  absl::Duration token_lead;  // how far tokens are ahead of the wall clock
  std::string zone;           // empty: it names none
  // For how long the cluster has answered no request of this node, if that is
  // much longer than usual. Otherwise zero.
  absl::Duration stalled;
  absl::Duration election_timeout;  // in force
  absl::Duration round_trip;  // from this voter to a quorum; zero: unknown
  std::string release;
  UpgradeStatus upgrade;
  // The files with values that no running cluster is known to have.
  std::vector<std::string> orphaned_values;
  uint32_t other_clusters = 0;  // Node::ListDissolutionTargets()
  uint32_t duplicates = 0;      // Diagnosis::duplicates
  OrderStatus awaited_order;
  // The cluster stays closed until a restore is complete, so `quarantine` is
  // only a lower bound.
  bool awaits_values = false;
};

// Whether locks can be taken through that node.
inline bool IsReady(const AgentStatus& status) {
  const Standing& standing = status.standing;
  return standing.joined && standing.has_leader && standing.has_session &&
         !status.is_leaving && status.stalled == absl::ZeroDuration();
}

inline absl::string_view StandingInWords(const AgentStatus& status) {
  const Standing& standing = status.standing;
  if (status.stalled > absl::ZeroDuration() && standing.has_leader &&
      standing.has_session && !standing.was_kicked && !status.is_leaving) {
    return "stalled: the cluster answers no request";
  }
  return status.is_leaving && !status.standing.was_kicked
             ? "leaving: no lock can be taken any more"
             : StandingInWords(status.standing);
}

}  // namespace cachalot

#endif  // IO_TELEMETRY_AGENT_STATUS_H_
