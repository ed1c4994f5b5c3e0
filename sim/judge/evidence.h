#ifndef SIM_JUDGE_EVIDENCE_H_
#define SIM_JUDGE_EVIDENCE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "engine/locks/lock_table.h"
#include "engine/node/node.h"
#include "engine/types/demand.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/checkers/belief_checkers.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/complaint.h"
#include "sim/checkers/departure.h"
#include "sim/checkers/election_checkers.h"
#include "sim/checkers/endings.h"
#include "sim/checkers/grant_order.h"
#include "sim/checkers/kicked.h"
#include "sim/checkers/lock_stories.h"
#include "sim/checkers/promises.h"
#include "sim/checkers/session_lengths.h"
#include "sim/checkers/shared_renewals.h"
#include "sim/checkers/vote_rules.h"
#include "sim/judge/caller_judge.h"
#include "sim/judge/departure_judge.h"
#include "sim/judge/durability_judge.h"
#include "sim/judge/log_judge.h"
#include "sim/judge/majority_judge.h"
#include "sim/model/lock_model.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// A broken property.
struct Violation {
  std::string sentence;
  HostId host;
  uint64_t step = 0;
  RealInstant at;
};

struct JudgeOptions {
  int64_t rate_bound_ppm = 1000;
  // If false, cluster time may run fast and beliefs may overlap: only tokens
  // protect what is locked. All other properties are judged.
  bool clocks_in_bound = true;
  // True if no process forgets that it was in a cluster: then there is one at a
  // time.
  bool one_birth = false;
  // True if several clusters may exist for a while: tokens rise within each of
  // them, and for a process that was in both.
  bool clusters_apart = false;
  // Fingerprints of whole tables are costly: one in so many entries.
  uint64_t tables_every = 8;
  // So are the nodes' own invariants: one in so many steps.
  uint64_t invariants_every = 64;
  // So is decoding: of the frames that are no promises, one in so many.
  uint64_t frames_every = 16;
};

// What a client outside the nodes believes of a grant.
struct HolderBelief {
  std::string who;
  ClusterId cluster;
  FencingToken token;
  std::vector<KeyDemand> keys;
  std::vector<FencingToken> holding;  // when it asked for the lock
  RealInstant until;
};

struct PortableCounters {
  uint64_t beliefs = 0;    // grants that holders believed in
  uint64_t moves = 0;      // to another session
  uint64_t adoptions = 0;  // of these, from a session that was over
  uint64_t shared = 0;     // extensions of a grant by a shared lease
  uint64_t replaced = 0;   // waiters, by a retry
  uint64_t refusals = 0;   // of moves

  friend bool operator==(const PortableCounters&,
                         const PortableCounters&) = default;
};

// How often each thing was judged: a property that never had anything to judge
// was not tested.
struct JudgeCounters {
  uint64_t steps = 0;
  uint64_t processes = 0;  // started
  uint64_t elections = 0;
  uint64_t votes = 0;     // granted, as sent
  uint64_t frames = 0;    // sent
  uint64_t promises = 0;  // votes, accepted appends and snapshots
  uint64_t entries = 0;   // committed, for the first time
  uint64_t configuration_changes = 0;
  uint64_t snapshots = 0;       // installed
  uint64_t snapshot_parts = 0;  // received, more to come
  uint64_t refusals = 0;        // by leaders that had too much to do
  uint64_t sessions_opened = 0;
  uint64_t sessions_closed = 0;
  uint64_t sessions_expired = 0;
  uint64_t waits = 0;               // acquires that were queued
  uint64_t grants = 0;              // in the table
  uint64_t grants_after_wait = 0;   // of these, to requests that had waited
  uint64_t grants_told = 0;         // to callers
  uint64_t shared_grants_told = 0;  // of these, of locks not for one alone
  uint64_t reads_told = 0;          // lists of locks
  uint64_t several_keys_told = 0;   // grants of more than one
  uint64_t values_told = 0;         // with grants
  uint64_t events_told = 0;         // to watches
  uint64_t recalls_told = 0;        // of cached locks
  uint64_t releases = 0;
  uint64_t lock_expiries = 0;
  uint64_t withdrawals = 0;  // of grants
  uint64_t suspicions = 0;   // a holder was told that its lease runs out
  uint64_t losses = 0;
  uint64_t losses_by_expiry = 0;
  uint64_t losses_by_revocation = 0;
  uint64_t beliefs = 0;          // compared, when they may have grown
  uint64_t dissolutions = 0;     // nodes that gave up their cluster
  uint64_t merges = 0;           // clusters that ended for another one
  uint64_t departures = 0;       // nodes that left
  uint64_t late_departures = 0;  // of these, after leave_timeout
  uint64_t majorities_lost = 0;  // reports
  PortableCounters portable;

  friend bool operator==(const JudgeCounters&, const JudgeCounters&) = default;
};

// How a node ended, and on which machine.
struct NodeEnding {
  Fate fate = Fate::kUnknown;
  HostId host;
};

// What is known of one cluster.
struct ClusterRecord {
  explicit ClusterRecord(const JudgeOptions& options);

  OneLeaderPerTerm leaders;
  CommittedLog log;
  ConfigurationChain configurations;
  std::map<std::pair<LogIndex, Term>, Configuration> appended;
  KickedStayOut kicked;
  SessionLengths session_lengths;
  ClusterTimeIsSlow time;
  // After log.last(): by the engine, by its rules, and by the replies.
  LockTable table;
  LockModel model;
  GrantOrder grants;
  EqualTables tables;
  LeaseEnds leases;
  Promises promises;
  // By token. Beliefs that are over may be missing.
  absl::btree_map<FencingToken, HolderBelief> holders;
  absl::btree_set<FencingToken> portable_told;  // by any node
  ReadsAreRecent reads;
  LockStories stories;
};

// What is known of one process under one id.
struct MemberRecord {
  NodeId node;
  ClusterId cluster;  // none until it has one
  NeverFalls term = NeverFalls("the term");
  NeverFalls incarnation = NeverFalls("the incarnation");
  VoteStays vote;
  NewsSupersedes news;
  std::optional<RealInstant> led_at;  // by its last reading with a leader
  bool is_outdated = false;  // it has the id from an old copy of a disk
  LogJudge log;
};

// Adds what lasts when the process takes another id.
struct ProcessRecord : MemberRecord {
  DurabilityJudge durability;
  CallerJudge callers;
  DepartureJudge departure;
  MajorityJudge majority;
};

// What the parts of the judge know of the whole run. A copyable value.
struct Evidence {
  explicit Evidence(const JudgeOptions& judged_by);

  // Adds a record if the cluster is new.
  ClusterRecord& ClusterOf(const Node& node);
  void Complain(const World& world, HostId host, std::string sentence);

  JudgeOptions options;
  JudgeCounters counters;
  std::vector<Violation> violations;
  std::vector<ClusterId> cluster_order;
  std::map<ClusterId, ClusterRecord> clusters;
  std::map<HostId, ProcessRecord> processes;
  std::map<NodeId, SavedLog> saved;  // as far as the nodes were told
  std::map<NodeId, NodeEnding> endings;
  Endings cluster_endings;
  SharedRenewals shared_renewals;
  Votes votes;
  VoteRules vote_rules;
  TokensRise observed_tokens;
  // By member and key: the last step in which a lock table queued an acquire,
  // or refused it as held.
  std::map<std::pair<NodeId, std::string>, uint64_t> conflicts;
};

// One step of one node, while it is being judged.
struct JudgedStep {
  void Fail(const std::string& sentence) const {
    evidence.Complain(world, host, sentence);
  }
  void Check(const Complaint& complaint) const {
    if (complaint.has_value()) Fail(*complaint);
  }

  Evidence& evidence;
  const World& world;
  HostId host;
  const Node& node;
  const Event& event;
  ProcessRecord& process;
  ClusterId cluster;                       // before the step
  bool dissolved = false;                  // in it
  std::vector<const Snapshot*> snapshots;  // that it ordered to be saved
  // The keys that it granted; whether any belief may have grown.
  std::vector<std::string> granted;
  bool beliefs_grew = false;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_EVIDENCE_H_
