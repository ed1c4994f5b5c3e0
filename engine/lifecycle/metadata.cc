#include "engine/lifecycle/metadata.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/locks/token_counter.h"

namespace cachalot {
namespace {

// How many grants the memory is ahead of the last token, so that it is seldom
// saved. At least half are for grants that are under way when the power fails.
constexpr uint64_t kGrantsSavedAhead = uint64_t{1} << 18;
// Members come and go more often than their addresses need to be saved.
constexpr absl::Duration PeersInterval() { return absl::Seconds(5); }

// With wide steps that is 17 s of the clock. A restart would put the tokens
// there, so the memory passes the clock only by as much as dense steps need.
uint64_t TokensAhead(const NodeCore& core, const TokenClock& clock,
                     uint64_t heard) {
  const uint64_t step = core.table().token_step();
  return std::clamp(clock.wall - std::min(heard, clock.wall),
                    kGrantsSavedAhead * TokenCounter::kDenseStep,
                    kGrantsSavedAhead * step);
}

void RecallPredecessors(const Memory& memory, NodeCore& core) {
  for (const PastCluster& before : memory.past) {
    if (!before.is_replaced()) continue;
    const std::vector<NodeId>& ids = memory.FindVotes(before.cluster)->ids;
    // A stale copy has forgotten its votes, but not the id of its original.
    core.AddPredecessor(
        {before.cluster, ids.empty() ? memory.given_up_id : ids.back()});
  }
}

// Only a founder passes on what it knows, because a member that joins may come
// from an unrelated cluster (B17). Only a founder's identity has a quarantine.
void InheritPredecessors(const Memory& memory, NodeCore& core) {
  if (!memory.is_lost || core.identity.quarantine == absl::ZeroDuration())
    return;
  RecallPredecessors(memory, core);
  if (core.predecessors.empty()) return;
  for (const auto& [id, fact] : core.membership.others()) {
    if (fact.state <= MemberState::kSuspect) core.IntroduceTo(fact.address);
  }
}

}  // namespace

Metadata::Metadata(const NodeCore& core)
    : memory_(core.options.memory.value_or(Memory())),
      tokens_seen_(memory_.tokens_seen) {}

void Metadata::Save(NodeCore& core) {
  if (!core.options.memory.has_value()) return;
  memory_is_saved_ = false;
  core.consensus.RequestSave();
}

void Metadata::AddTo(const NodeCore& core, StateChange& change) {
  if (!core.identity.cluster.IsNone() &&
      !std::exchange(identity_saved_, true)) {
    change.identity = core.identity;
  }
  if (!std::exchange(memory_is_saved_, true)) change.memory = memory_;
}

// Keeps `memory_` up to date, and has it saved. A node remembers a cluster once
// something is committed in it: before, nothing can have been granted (B4). So
// the save that acknowledges the first entry from which a grant may follow has
// the memory with it.
void Metadata::NoteMemory(NodeCore& core, uint64_t founders) {
  if (core.phase == Phase::kLeft) return;
  const bool takes_part =
      !core.identity.cluster.IsNone() &&
      (core.consensus.commit() > LogIndex() || core.client.has_session() ||
       core.consensus.log().HasMoreThanOpenings());
  bool has_news = false;
  if (takes_part && (memory_.cluster != core.identity.cluster ||
                     !memory_.remembers_cluster() || memory_.has_no_votes())) {
    InheritPredecessors(memory_, core);
    memory_.GoTo(core.identity.cluster);
    has_news = true;
  }
  if (memory_.cluster == core.identity.cluster) {
    RecallPredecessors(memory_, core);
    for (const Predecessor& lost : core.predecessors)
      has_news |= memory_.NoteReplaced(lost.cluster);
  }
  // Once it acknowledges entries a leader may make it a voter, and it may end
  // before it hears so.
  const bool may_get_vote =
      !takes_part && core.consensus.last_index() > LogIndex();
  if (may_get_vote && memory_.NoteId(core.identity.cluster, core.id())) {
    has_news = true;
  }
  if (NoteVotes(core, founders)) has_news = true;
  if (NoteLongestBelief(core)) has_news = true;
  if (NoteTokenLead(core)) has_news = true;
  core.token_lead = memory_.token_lead;
  if (!core.options.memory.has_value()) return;
  if (core.client.has_session() &&
      memory_.tokens_told_to != core.identity.cluster) {
    memory_.tokens_told_to = core.identity.cluster;
    has_news = true;
  }
  if (NoteTokens(core)) has_news = true;
  if (takes_part && peers_have_changed_ &&
      (has_news || next_peers_ <= core.now.slow)) {
    peers_have_changed_ = false;
    next_peers_ = core.now.slow + PeersInterval();
    std::vector<Address> peers = PeersToRemember(core);
    if (peers != memory_.peers) {
      memory_.peers = std::move(peers);
      has_news = true;
    }
  }
  if (has_news) Save(core);
}

// Keeps the memory ahead of the tokens that this node hears of. True if it has
// to be saved.
bool Metadata::NoteTokens(const NodeCore& core) {
  const uint64_t remembered = memory_.tokens_seen.number();
  const uint64_t heard =
      std::max(core.table().last_token(), core.client.tokens_seen()).number();
  const uint64_t ahead = TokensAhead(core, Clock(core), heard);
  const bool is_ahead = heard == 0 || heard + ahead / 2 <= remembered;
  const bool is_enough = is_ahead && tokens_seen_.number() <= remembered;
  if (is_enough || remembered >= limits::kTokenFloorMax) return false;
  memory_.tokens_seen = FencingToken(std::min(
      std::max(heard + ahead, tokens_seen_.number()), limits::kTokenFloorMax));
  return true;
}

// Brings the record of this node's votes up to date (B8). True if that has to
// be saved before the node acknowledges what is in its log. An earlier process
// may have seen a later term: what it has acknowledged counts.
bool Metadata::NoteVotes(const NodeCore& core, uint64_t founders) {
  if (core.identity.cluster.IsNone() ||
      memory_.cluster != core.identity.cluster) {
    return false;
  }
  const bool has_new_id = memory_.votes.AddId(core.id());
  const Configuration& configuration = core.consensus.configuration();
  VotingRecord& votes = memory_.votes;
  const Log& log = core.consensus.log();
  const bool is_known =
      !votes.voters.empty() &&
      std::tuple(log.last_term(), log.configuration_index()) <=
          std::tuple(votes.last_term, votes.configured_at);
  if (is_known || !configuration.Contains(core.id())) return has_new_id;
  votes.last_term = log.last_term();
  votes.configured_at = log.configuration_index();
  votes.voters = IdsOf(configuration.voters);
  votes.outgoing = IdsOf(configuration.outgoing);
  if (founders != 0) votes.founders = founders;
  return true;
}

// Keeps the quarantine of a successor up to date (B5). True if it has become
// longer, which has to be saved.
bool Metadata::NoteLongestBelief(const NodeCore& core) {
  if (core.identity.cluster.IsNone() ||
      memory_.cluster != core.identity.cluster) {
    return false;
  }
  const absl::Duration before = memory_.session_ttl_max;
  RaiseQuarantine(core.consensus.configuration().session_ttl_max);
  return memory_.session_ttl_max > before;
}

// Voters first: they stay. Failed members only if they can return with a log.
// And this node, so that a copy of its memory on another machine finds it.
std::vector<Address> Metadata::PeersToRemember(const NodeCore& core) const {
  std::vector<Address> peers = {core.options.address};
  for (const bool voters : {true, false}) {
    for (const auto& [id, fact] : core.membership.others()) {
      if (peers.size() == limits::kSeedsMax) break;
      const bool may_return = fact.state == MemberState::kFailed &&
                              core.FindProfile(id).keeps_log &&
                              !core.consensus.configuration().HasKicked(id);
      if ((fact.state <= MemberState::kSuspect || may_return) &&
          core.consensus.IsVoter(id) == voters) {
        peers.push_back(fact.address);
      }
    }
  }
  std::sort(peers.begin(), peers.end());
  peers.erase(std::unique(peers.begin(), peers.end()), peers.end());
  return peers;
}

SlowInstant Metadata::NextDeadline(const NodeCore& core) const {
  // Without a cluster they are remembered as soon as there is one.
  return peers_have_changed_ && next_peers_ > core.now.slow
             ? next_peers_
             : SlowInstant::Never();
}

void Metadata::AddRememberedSeeds(NodeCore& core) {
  std::vector<Address>& seeds = core.options.seeds;
  for (const Address& peer : memory_.peers) {
    if (seeds.size() == limits::kSeedsMax) return;
    const bool is_known =
        peer == core.options.address || std::ranges::contains(seeds, peer);
    if (!is_known) seeds.push_back(peer);
  }
}

void Metadata::RememberLeaving(NodeCore& core) {
  if (!core.options.memory.has_value() || core.identity.cluster.IsNone()) {
    return;
  }
  if (core.ended.has_value()) {
    RememberSuccessor(core, *core.ended);
    // A disk may have its id: the next process is to go there, too.
    if (identity_saved_) memory_.given_up_id = core.id();
    core.consensus.RequestSave();
    return;
  }
  // A disk may have this id, also of one that has joined and taken no part yet:
  // its memory is of an earlier cluster, or of none.
  memory_.has_left = true;
  memory_.votes.AddId(core.id());
  if (memory_.cluster == core.identity.cluster) {
    // Members in memory prove the loss of a cluster that had sessions left.
    const bool is_unused = core.table().session_count() == 0;
    const bool ends = core.consensus.leads() &&
                      core.consensus.HasAppliedAll() && core.HasOnlyVote() &&
                      (is_unused || core.options.keeps_log);
    // Before the quarantine is over there may be holders of the cluster before:
    // the next one has to wait for them, and for holders of portable grants.
    const bool is_free =
        is_unused && !core.table().has_portable_grants() &&
        core.consensus.TimeAt(core.now.slow) >= core.table().opens_at();
    memory_.is_over = ends && is_free;
    memory_.is_lost = ends && !is_free;
    if (memory_.is_lost && core.options.keeps_log) memory_.DeclareLost();
  }
  Save(core);
}

void Metadata::RememberSuccessor(const NodeCore& core,
                                 const ClusterEnded& ended) {
  if (!core.options.memory.has_value()) return;
  memory_.GoTo(ended.successor);
  memory_.tokens_told_to = ClusterId();
  if (!ended.address.IsNone()) {
    if (memory_.peers.size() == limits::kSeedsMax) memory_.peers.pop_back();
    memory_.peers.push_back(ended.address);
  }
  memory_is_saved_ = false;
}

void Metadata::GiveUpIdentity(const NodeCore& core,
                              const QuorumMonitor& monitor) {
  tokens_seen_ = FindTokensSeen(core, monitor);
  if (identity_saved_) memory_.given_up_id = core.id();
  identity_saved_ = false;
}

void Metadata::JoinSession(NodeCore& core) {
  const bool is_told = memory_.tokens_told_to == core.identity.cluster;
  core.client.Join(core.now.fast, is_told ? FencingToken() : TokenFloor());
  if (is_told || memory_.tokens_told_to.IsNone()) return;
  // Should it go back to the last one, that has to hear of this one's tokens.
  memory_.tokens_told_to = ClusterId();
  Save(core);
}

absl::Duration Metadata::FindSessionTtlMax(const NodeCore& core) const {
  return std::max(core.options.lease.session_ttl, memory_.session_ttl_max);
}

// No token of the cluster that is given up is above it: this node has heard of
// them with the entries of the log or, without it, with each keep-alive.
FencingToken Metadata::FindTokensSeen(const NodeCore& core,
                                      const QuorumMonitor& monitor) const {
  const FencingToken heard = std::max(
      {tokens_seen_, core.table().last_token(), core.client.tokens_seen()});
  // A cluster that has ended grants nothing more.
  if (core.ended.has_value()) {
    return std::max(heard, core.ended->last_token);
  }
  const bool may_have_granted =
      monitor.last_led().has_value() || monitor.was_told_of_leader();
  // Who was the only voter has granted all of them itself.
  const bool was_alone = core.HasOnlyVote() && core.consensus.HasAppliedAll();
  return !may_have_granted || was_alone ? heard : Clock(core).Bound(heard);
}

TokenClock Metadata::Clock(const NodeCore& core) const {
  return {.wall = core.WallClock(core.now.fast), .lead = memory_.token_lead};
}

// True if the lead has changed.
bool Metadata::NoteTokenLead(const NodeCore& core) {
  const FencingToken heard =
      std::max(core.table().last_token(), core.client.tokens_seen());
  const uint64_t lead = Clock(core).LeadAfterHearing(
      heard, core.now.fast < core.client.session_belief_end());
  return std::exchange(memory_.token_lead, lead) != lead;
}

void Metadata::HearTokenClock(NodeCore& core, FencingToken clock) {
  if (core.identity.cluster.IsNone()) return;
  const uint64_t before = memory_.token_lead;
  memory_.token_lead =
      Clock(core).LeadAfterHearing(clock, /*is_current=*/false);
  // The sender may not know yet that the wall clock has passed the tokens.
  NoteTokenLead(core);
  if (memory_.token_lead != before) Save(core);
}

FencingToken Metadata::FindTokenBound(const NodeCore& core) const {
  const TokenClock clock = Clock(core);
  const FencingToken heard = std::max(
      {tokens_seen_, core.table().last_token(), core.client.tokens_seen()});
  return std::clamp(clock.Bound(heard), FencingToken(clock.wall),
                    FencingToken(limits::kTokenFloorMax));
}

void Metadata::AssumeUnknownGrants(const NodeCore& core) {
  RaiseQuarantine(core.options.validity_max);
  memory_.token_lead = Clock(core).LeadAfterReading(tokens_seen_);
  tokens_seen_ = FindTokenBound(core);
}

Memory Metadata::ForBackup(const NodeCore& core) const {
  Memory backup = {
      .cluster = core.identity.cluster.IsNone() ? memory_.cluster
                                                : core.identity.cluster,
      .session_ttl_max =
          std::max(FindSessionTtlMax(core), core.options.validity_max),
      .tokens_seen = FindTokenBound(core),
      .token_lead = memory_.token_lead,
      .is_lost = true};
  for (const Predecessor& lost : core.predecessors)
    backup.NoteReplaced(lost.cluster);
  return backup;
}

const VotingRecord* Metadata::FindPastVotes(const NodeCore& core,
                                            ClusterId cluster) const {
  const VotingRecord* const votes = memory_.FindVotes(cluster);
  const bool has_ended = votes != nullptr && !votes->ids.empty() &&
                         !std::ranges::contains(votes->ids, core.id());
  return has_ended ? votes : nullptr;
}

bool Metadata::TellPast(const NodeCore& core, ClusterId cluster,
                        PushPull& introduction) const {
  const PastCluster* const past = memory_.FindPast(cluster);
  if (past == nullptr) return false;
  if (past->is_over || past->is_lost) {
    introduction.ended = cluster;
    // It may be true of the cluster that this node remembers.
    introduction.is_lost |= past->is_lost;
  }
  if (const VotingRecord* const votes = FindPastVotes(core, cluster)) {
    introduction.sought = cluster;
    introduction.votes = *votes;
  }
  return true;
}

PushPull Metadata::FormerVotes(const NodeCore& core,
                               const QuorumMonitor& monitor) const {
  PushPull former = {
      .is_reply = true,
      .token_base = std::min(FindTokensSeen(core, monitor),
                             FencingToken(limits::kTokenFloorMax)),
      .is_led = monitor.introduced_as_led(),
      .sought = core.identity.cluster,
      .session_ttl_max = FindSessionTtlMax(core)};
  const VotingRecord* const known = memory_.FindVotes(core.identity.cluster);
  if (known != nullptr) former.votes = *known;
  std::erase(former.votes.ids, core.id());
  return former;
}

std::optional<PushPull> Metadata::AnswerVotes(const NodeCore& core,
                                              const QuorumMonitor& monitor,
                                              const PushPull& told) const {
  if (core.phase != Phase::kMember || told.sought != core.identity.cluster) {
    return std::nullopt;
  }
  PushPull former = FormerVotes(core, monitor);
  const auto has_voted = [&told](const NodeId& id) {
    return std::ranges::contains(told.votes.voters, id) ||
           std::ranges::contains(told.votes.outgoing, id);
  };
  const VotingRecord& votes = former.votes;
  const bool counts =
      !votes.ids.empty() &&
      (!votes.voters.empty() || absl::c_any_of(votes.ids, has_voted));
  if (!counts) return std::nullopt;
  return former;
}

}  // namespace cachalot
