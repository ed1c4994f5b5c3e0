#include "sim/explore/durable_judge.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "engine/node/node.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {
namespace {

std::pair<Term, LogIndex> EndOfLog(const SavedState& saved) {
  Term term = saved.snapshot.has_value() ? saved.snapshot->term : Term();
  if (!saved.entries.empty()) term = saved.entries.back().term;
  return {term, LogIndex(saved.first.value() + saved.entries.size() - 1)};
}

Identity LogOf(const DataDirectory& directory) {
  return directory.HasLog() ? directory.saved.identity : Identity();
}

}  // namespace

DurableCounts& DurableCounts::operator+=(const DurableCounts& other) {
  writes += other.writes;
  reads += other.reads;
  orders += other.orders;
  bootstraps += other.bootstraps;
  ended_logs += other.ended_logs;
  reverted_quorums += other.reverted_quorums;
  return *this;
}

// --- What the operator does --------------------------------------------------

void DurableJudge::NoteSuccessorOrdered(const Machine& machine,
                                        std::optional<uint64_t> source) {
  ++counts_.orders;
  if (source.has_value()) {
    sources_.insert(*source);
    source_hosts_.insert(machine.id());
  } else {
    is_source_known_ = false;
  }
  clusters_[machine.directory().cluster()].may_end = true;
  clusters_[machine.disk().identity.cluster].may_end = true;
  if (!machine.is_up()) return;
  clusters_[machine.node().identity().cluster].may_end = true;
  for (const ClusterId& heard : processes_[machine.id()].knowledge.heard) {
    clusters_[heard].may_end = true;
  }
}

void DurableJudge::NoteDeclaredLost(ClusterId cluster) {
  clusters_[cluster].may_end = true;
}

void DurableJudge::NoteDissolveOrdered(const Machine& machine) {
  ++counts_.orders;
  clusters_[machine.node().identity().cluster].may_end = true;
  is_source_known_ = false;
}

void DurableJudge::NoteLeaveOrdered(const Machine& machine) {
  ++counts_.orders;
  processes_[machine.id()].is_leaving = true;
  leavers_.insert(machine.node().id());
}

void DurableJudge::NoteInitOrdered(HostId host) { initialized_.insert(host); }

// Members that lag are as harmful as old copies, if they vote with one.
void DurableJudge::NoteDirectoryChanged(absl::Span<const Machine> machines,
                                        HostId host, bool is_old_copy) {
  if (!sources_.empty()) is_source_known_ = false;
  const Identity log = LogOf(machines[host.value() - 1].directory());
  if (log.cluster.IsNone()) return;
  Cluster& cluster = clusters_[log.cluster];
  if (is_old_copy) {
    old_copies_.insert(log.node);
    cluster.has_old_copy = true;
  }
  if (!cluster.has_old_copy || cluster.has_reverted_quorum) return;
  absl::btree_set<NodeId> behind;
  std::vector<Configuration> configurations;
  for (const Machine& machine : machines) {
    const SavedState& saved = machine.disk();
    if (LogOf(machine.directory()).cluster != log.cluster ||
        EndOfLog(saved) >= cluster.latest) {
      continue;
    }
    behind.insert(saved.identity.node);
    configurations.push_back(LastConfiguration(saved));
  }
  if (!CanCommit(behind, configurations)) return;
  cluster.has_reverted_quorum = true;
  ++counts_.reverted_quorums;
}

// --- What the machines do ----------------------------------------------------

void DurableJudge::NoteStart(const Machine& machine, bool awaits_init) {
  processes_[machine.id()] = {.knowledge = {.awaits_init = awaits_init},
                              .log = LogOf(machine.directory())};
}

// Only an introduction counts, because a datagram may be forged.
void DurableJudge::NoteArrival(const Machine& machine, const Packet& packet) {
  if (!packet.is_frame || !machine.node().identity().cluster.IsNone()) return;
  const absl::StatusOr<Envelope> envelope = Decode(packet.bytes);
  if (!envelope.ok()) return;
  const auto* const introduction = std::get_if<PushPull>(&envelope->message);
  if (introduction == nullptr) return;
  // A sender that says so has heard that its cluster has ended.
  const ClusterId sought =
      introduction->ended.IsNone() ? introduction->sought : ClusterId();
  const ClusterId heard =
      envelope->cluster.IsNone() ? sought : envelope->cluster;
  if (MustContinue(heard)) {
    processes_[machine.id()].knowledge.heard.insert(heard);
  }
}

void DurableJudge::Watch(const Machine& machine) {
  if (machine.is_up()) {
    WatchKnowledge(machine);
    WatchCommits(machine);
  }
  WatchLog(machine);
}

void DurableJudge::WatchKnowledge(const Machine& machine) {
  const Node& node = machine.node();
  FounderKnowledge& knowledge = processes_[machine.id()].knowledge;
  const ClusterId own = node.identity().cluster;
  const Memory& memory = node.memory();
  if (own.IsNone() || own != memory.cluster) {
    knowledge.remembered = memory.cluster;
    // The directory keeps an order, also in its copies.
    knowledge.has_order =
        node.options().force_bootstrap ||
        ((memory.is_lost || memory.is_over) && !MustContinue(memory.cluster));
    for (const PastCluster& agreed : memory.past) {
      clusters_[agreed.cluster].founders.try_emplace(machine.id(), knowledge);
    }
  }
  if (own.IsNone()) return;
  clusters_[own].founders.try_emplace(machine.id(), knowledge);
  if (own == memory.cluster) knowledge.heard.clear();
}

void DurableJudge::WatchCommits(const Machine& machine) {
  const Node& node = machine.node();
  const Consensus& consensus = node.consensus();
  if (consensus.commit() == LogIndex()) return;
  const ClusterId id = node.identity().cluster;
  if (!clusters_[id].exists) JudgeBootstrap(node);
  participants_.insert(node.id());
  initialized_.erase(machine.id());
  Cluster& cluster = clusters_[id];
  if (consensus.leads() && consensus.HasAppliedAll() &&
      consensus.commit() > cluster.commit) {
    cluster.commit = consensus.commit();
    cluster.configuration = consensus.configuration();
    for (const Voter& voter : cluster.configuration.voters) {
      cluster.voters_ever.insert(voter.id);
    }
    cluster.has_stake = cluster.configuration.voters.size() > 1 ||
                        node.table().lock_count() > 0;
  }
  const std::optional<EndCluster>& end = node.table().succession().end;
  if (!end.has_value()) return;
  if (MustContinue(id) && cluster.has_stake) {
    Complain(
        verdict::kMerged,
        Say("cluster ", id, " has ended for cluster ", end->successor,
            " without an order; voters: ", cluster.configuration.voters.size(),
            ", locks and values: ", node.table().lock_count()));
  }
  cluster.may_end = true;
}

// A cluster ends by an order when its last voter leaves, or all voters
// together.
void DurableJudge::WatchLeaver(const DataDirectory& directory) {
  const std::optional<Memory>& memory = directory.saved.memory;
  if (!memory.has_value() || !memory->has_left) return;
  Cluster& cluster = clusters_[memory->cluster];
  const auto leaves = [this](const Voter& voter) {
    return leavers_.contains(voter.id);
  };
  if (memory->remembers_cluster() &&
      !absl::c_all_of(cluster.configuration.voters, leaves)) {
    return;
  }
  cluster.may_end = true;
  is_source_known_ = false;
}

void DurableJudge::WatchLog(const Machine& machine) {
  Process& process = processes_[machine.id()];
  const DataDirectory& directory = machine.directory();
  if (process.is_leaving) WatchLeaver(directory);
  const Identity log = LogOf(directory);
  if (!log.cluster.IsNone()) {
    auto& latest = clusters_[log.cluster].latest;
    latest = std::max(latest, EndOfLog(directory.saved));
  }
  const Identity before = std::exchange(process.log, log);
  if (before.node != log.node && participants_.contains(before.node)) {
    JudgeEndOfLog(machine.id(), before);
  }
}

void DurableJudge::JudgeBootstrap(const Node& node) {
  ++counts_.bootstraps;
  const ClusterId born = node.identity().cluster;
  absl::btree_map<HostId, FounderKnowledge> founders;
  for (const auto& [host, knowledge] : clusters_[born].founders) {
    for (const Voter& voter : node.consensus().configuration().voters) {
      if (voter.address == HostAddress(host)) founders[host] = knowledge;
    }
  }
  bool has_order = false;
  bool has_source = false;
  bool needs_init = true;
  for (const auto& [host, knowledge] : founders) {
    has_order |= knowledge.has_order;
    has_source |= knowledge.has_order && source_hosts_.contains(host);
    needs_init &= knowledge.awaits_init && knowledge.remembered.IsNone() &&
                  !initialized_.contains(host);
  }
  Cluster& cluster = clusters_[born];
  cluster.exists = true;
  cluster.has_source = has_source;
  cluster.may_end |= has_standing_orders_;
  if (has_order) return;
  for (const auto& [host, knowledge] : founders) {
    JudgeFounder(born, host, knowledge);
  }
  if (needs_init) {
    Complain(verdict::kNoInit,
             Say("cluster ", born,
                 " was bootstrapped from blank directories without init"));
  }
}

void DurableJudge::JudgeFounder(ClusterId born, HostId host,
                                const FounderKnowledge& knowledge) {
  const auto judge = [&](const char* rule, const char* verb, ClusterId known) {
    if (known == born || !MustContinue(known)) return;
    Complain(rule, Say("cluster ", born,
                       " was bootstrapped without an order, although its "
                       "founder ",
                       HostName(host), verb, " cluster ", known));
  };
  judge(verdict::kRemembered, " remembered", knowledge.remembered);
  for (const ClusterId& heard : knowledge.heard) {
    judge(verdict::kHeard, " had heard of", heard);
  }
}

void DurableJudge::JudgeEndOfLog(HostId host, const Identity& log) {
  ++counts_.ended_logs;
  if (!MustContinue(log.cluster) || leavers_.contains(log.node)) return;
  Cluster& cluster = clusters_[log.cluster];
  // The cluster has continued with a later log of an old copy's member.
  const bool is_replaced = old_copies_.contains(log.node) ||
                           (cluster.voters_ever.contains(log.node) &&
                            !cluster.configuration.Contains(log.node));
  if (is_replaced) return;
  if (!cluster.has_stake) {
    cluster.may_end = true;
    return;
  }
  Complain(verdict::kLogEnded,
           Say(HostName(host), " has given up its log of cluster ", log.cluster,
               " without an order, and that cluster has not replaced it"));
}

bool DurableJudge::MustContinue(ClusterId cluster) const {
  const auto found = clusters_.find(cluster);
  return found != clusters_.end() && found->second.exists &&
         !found->second.may_end && !found->second.has_reverted_quorum;
}

// --- What the clients see ----------------------------------------------------

void DurableJudge::NoteWriteSent(ClusterId cluster, uint64_t value) {
  clusters_[cluster].sent.insert(value);
}

void DurableJudge::NoteWritten(ClusterId cluster, uint64_t value) {
  ++counts_.writes;
  uint64_t& floor = clusters_[cluster].floor;
  floor = std::max(floor, value);
}

uint64_t DurableJudge::FindFloor(ClusterId cluster) const {
  const auto found = clusters_.find(cluster);
  return found == clusters_.end() ? 0 : found->second.floor;
}

void DurableJudge::NoteRead(HostId host, ClusterId cluster, uint64_t floor,
                            uint64_t value) {
  Cluster& read = clusters_[cluster];
  if (read.has_reverted_quorum) return;
  ++counts_.reads;
  const std::string what = Say(HostName(host), " has read ",
                               value == 0 ? "no value" : Say("value ", value),
                               " in cluster ", cluster);
  if (value < floor) {
    Complain(verdict::kOlderValue,
             Say(what, ", which had acknowledged value ", floor));
  }
  if (read.has_source && is_source_known_ && !read.sent.contains(value) &&
      !sources_.contains(value)) {
    Complain(verdict::kOtherSource,
             Say(what, ", unlike each source that was ordered"));
  }
  read.floor = std::max(read.floor, value);
}

void DurableJudge::Complain(absl::string_view rule, std::string sentence) {
  if (!violation_.has_value()) violation_ = {rule, std::move(sentence)};
}

}  // namespace cachalot::sim
