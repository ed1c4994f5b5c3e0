#include <algorithm>
#include <cstddef>
#include <iterator>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/consensus/quorum.h"
#include "engine/locks/token_counter.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"

// What a node remembers of its cluster, and how those who have lost their logs
// prove with it that the cluster is lost (engine/birth/README.md, B6 to B9);
// and when most founders need no such proof (B14).

namespace cachalot {
namespace {

// How far the memory is ahead of the last token, so that it is seldom saved. At
// least half of it is for grants that are under way when the power fails.
constexpr uint64_t kTokensAhead = TokenCounter::kStep << 18;
// Members come and go more often than their addresses need to be saved.
constexpr absl::Duration PeersInterval() { return absl::Seconds(5); }
// How often and how many other members are asked for their former votes.
constexpr absl::Duration VotesInterval() { return absl::Seconds(2); }
constexpr size_t kVotesAskedMax = 32;

}  // namespace

// --- Memory ------------------------------------------------------------------

// Keeps `memory_` up to date, and has it saved. A node remembers a cluster once
// something is committed in it: before, nothing can have been granted (B4). So
// the save that acknowledges the first entry from which a grant may follow has
// the memory with it.
void Node::NoteMemory() {
  if (core_.phase == Phase::kLeft) return;
  const bool takes_part =
      !core_.identity.cluster.IsNone() &&
      (core_.consensus.commit() > LogIndex() || core_.client.has_session() ||
       core_.consensus.log().HasMoreThanOpenings());
  bool has_news = false;
  if (takes_part && (memory_.cluster != core_.identity.cluster ||
                     !memory_.remembers_cluster() || memory_.has_no_votes())) {
    memory_.GoTo(core_.identity.cluster);
    has_news = true;
  }
  // Once it acknowledges entries a leader may make it a voter, and it may end
  // before it hears so.
  const bool may_get_vote =
      !takes_part && core_.consensus.last_index() > LogIndex();
  if (may_get_vote && memory_.NoteId(core_.identity.cluster, core_.id())) {
    has_news = true;
  }
  if (NoteVotes()) has_news = true;
  if (!core_.options.memory.has_value()) return;
  if (core_.client.has_session() &&
      memory_.tokens_told_to != core_.identity.cluster) {
    memory_.tokens_told_to = core_.identity.cluster;
    has_news = true;
  }
  if (NoteTokens()) has_news = true;
  if (takes_part && peers_have_changed_ &&
      (has_news || next_peers_ <= core_.now.slow)) {
    peers_have_changed_ = false;
    next_peers_ = core_.now.slow + PeersInterval();
    std::vector<Address> peers = PeersToRemember();
    if (!peers.empty() && peers != memory_.peers) {
      memory_.peers = std::move(peers);
      has_news = true;
    }
  }
  if (!has_news) return;
  memory_is_saved_ = false;
  core_.consensus.RequestSave();
}

// Keeps the memory ahead of the tokens that this node hears of. True if it has
// to be saved.
bool Node::NoteTokens() {
  const uint64_t remembered = memory_.tokens_seen.number();
  const uint64_t heard =
      std::max(core_.table().last_token(), core_.client.tokens_seen()).number();
  const bool is_ahead = heard == 0 || heard + kTokensAhead / 2 <= remembered;
  const bool is_enough = is_ahead && tokens_seen_.number() <= remembered;
  if (is_enough || remembered >= limits::kTokenFloorMax) return false;
  memory_.tokens_seen = FencingToken(
      std::min(std::max(heard + kTokensAhead, tokens_seen_.number()),
               limits::kTokenFloorMax));
  return true;
}

// Brings the record of this node's votes up to date (B8). True if that has to
// be saved before the node acknowledges what is in its log. An earlier process
// may have seen a later term: what it has acknowledged counts.
bool Node::NoteVotes() {
  if (core_.identity.cluster.IsNone() ||
      memory_.cluster != core_.identity.cluster) {
    return false;
  }
  const bool has_new_id = memory_.votes.AddId(core_.id());
  const Configuration& configuration = core_.consensus.configuration();
  if (!configuration.voters.empty()) {
    memory_.session_ttl_max = configuration.session_ttl_max;
  }
  VotingRecord& votes = memory_.votes;
  const Log& log = core_.consensus.log();
  const bool is_known =
      !votes.voters.empty() &&
      std::tuple(log.last_term(), log.configuration_index()) <=
          std::tuple(votes.last_term, votes.configured_at);
  if (is_known || !configuration.Contains(core_.id())) return has_new_id;
  votes.last_term = log.last_term();
  votes.configured_at = log.configuration_index();
  votes.voters = IdsOf(configuration.voters);
  votes.outgoing = IdsOf(configuration.outgoing);
  if (is_founder_) votes.founders = HashFounders(FounderNames());
  return true;
}

// Voters first: they stay. And this node, so that a copy of its memory on
// another machine finds it.
std::vector<Address> Node::PeersToRemember() const {
  std::vector<Address> peers = {core_.options.address};
  for (const bool voters : {true, false}) {
    for (const auto& [id, fact] : core_.membership.others()) {
      if (peers.size() == limits::kSeedsMax) break;
      if (fact.state <= MemberState::kSuspect &&
          core_.consensus.IsVoter(id) == voters) {
        peers.push_back(fact.address);
      }
    }
  }
  std::sort(peers.begin(), peers.end());
  peers.erase(std::unique(peers.begin(), peers.end()), peers.end());
  return peers;
}

// The node leaves its cluster. If it has the only vote the cluster ends with
// it; if no session is open, all its locks are free, and another may be founded
// at any time.
void Node::RememberLeaving() {
  if (!core_.options.memory.has_value() || core_.identity.cluster.IsNone()) {
    return;
  }
  if (core_.ended.has_value()) {
    RememberSuccessor(*core_.ended);
    // A disk may have its id: the next process is to go there, too.
    if (identity_saved_) memory_.given_up_id = core_.id();
    core_.consensus.RequestSave();
    return;
  }
  // A disk may have this id, also of one that has joined and taken no part yet:
  // its memory is of an earlier cluster, or of none.
  memory_.has_left = true;
  memory_.votes.AddId(core_.id());
  if (memory_.cluster == core_.identity.cluster) {
    const bool ends = core_.consensus.leads() &&
                      core_.consensus.HasAppliedAll() &&
                      core_.table().session_count() == 0 && core_.HasOnlyVote();
    // Before the quarantine is over there may be holders of the cluster before:
    // the next one has to wait for them, too.
    const bool is_free =
        core_.consensus.TimeAt(core_.now.slow) >= core_.table().opens_at();
    memory_.is_over = ends && is_free;
    memory_.is_lost = ends && !is_free;
  }
  memory_is_saved_ = false;
  core_.consensus.RequestSave();
}

// --- Copied directories ------------------------------------------------------

// Without a memory nobody counts the starts.
void Node::RestoreWitness(const SavedState& saved) {
  if (!core_.options.memory.has_value()) return;
  const uint64_t process = Witness::ProcessNumber(
      memory_.starts, Random(core_.options.seed, "process").Next());
  witness_ = Witness(process, core_.consensus.promised(), saved.witnessed);
  const Configuration& configuration = core_.consensus.configuration();
  std::vector<Voter> others;
  absl::c_set_union(configuration.voters, configuration.outgoing,
                    std::back_inserter(others));
  std::erase_if(others,
                [this](const Voter& voter) { return voter.id == core_.id(); });
  witness_.Await(std::move(others));
}

// In the first step: with many locks that is long after Create() read the
// clock.
void Node::AskWitnesses() {
  for (const Voter& voter : witness_.TakeUnasked(
           core_.now.slow, core_.options.consensus.election_timeout)) {
    core_.membership.Ask(voter.id, voter.address, core_.out);
  }
}

// A directory that was copied, or restored from a backup, brings an id back
// without all that was promised under it (D5).
bool Node::IsOfLatestProcess(const Envelope& envelope, const Origin& origin) {
  const auto is_member = [this](NodeId id) {
    return core_.consensus.IsVoter(id) ||
           core_.membership.others().contains(id);
  };
  switch (witness_.Hear(envelope, is_member)) {
    case Witness::Verdict::kCurrent:
      return true;
    case Witness::Verdict::kSenderIsOutdated:
      ++core_.stats.misaddressed;
      // The envelope of the answer tells it.
      admission_.AnswerStranger(core_, envelope.from, origin,
                                PushPull{.is_reply = true});
      break;
    case Witness::Verdict::kReceiverIsOutdated:
      GiveUpOldId(origin);
      break;
  }
  return false;
}

// To the others the node has crashed for good. It proves nothing about its
// votes: a later process may give them yet.
void Node::GiveUpOldId(const Origin& origin) {
  memory_.ForgetVotes();
  StartOver(ClusterDissolved::Reason::kOldState, ClusterId(),
            origin.SourceListener());
  if (!core_.options.memory.has_value()) return;
  memory_.has_given_up = true;
  memory_is_saved_ = false;
  core_.consensus.RequestSave();
}

// --- Lost clusters -----------------------------------------------------------

// This node may have agreed to a birth. It remembers so before it says so: the
// others may begin that cluster without its knowledge, and cannot do without
// its vote if they lose others (B8).
void Node::SayOnceRemembered(Outbox birth) {
  const ClusterId cluster = birth_.agreed_to();
  const bool is_new =
      !cluster.IsNone() &&
      memory_.AgreeToBirth(cluster, core_.id(), HashFounders(FounderNames()));
  if (is_new && core_.options.memory.has_value()) {
    memory_is_saved_ = false;
    core_.consensus.RequestSave();
  }
  for (Outgoing& outgoing : birth.sends) {
    outgoing.after = core_.consensus.PendingSave();
    core_.out.Send(std::move(outgoing));
  }
}

// `cluster` is the one that this node looks for, or the one that it is in.
LossProof Node::MakeLossProof(ClusterId cluster) const {
  // Its earlier processes, and those that it was before it started over.
  std::vector<NodeId> ended;
  const VotingRecord* const votes = memory_.FindVotes(cluster);
  if (votes != nullptr) ended = votes->ids;
  std::erase(ended, core_.id());
  // A member has not ended itself.
  std::vector<std::string> founders;
  if (core_.phase == Phase::kSeeking) founders = FounderNames();
  return LossProof(cluster, std::move(ended), core_.options.name,
                   std::move(founders));
}

// Whether the cluster that this node looks for is lost (B8).
void Node::CheckLoss() {
  if (!memory_.remembers_cluster()) return;
  if (!loss_proof_.IsComplete(memory_.votes)) return;
  // Those who have told their votes may found nothing, and so not be asked.
  tokens_seen_ = std::max(tokens_seen_, loss_proof_.tokens_seen());
  NoteEnd(memory_.cluster, /*is_lost=*/true);
}

// A member of the cluster that this node has been in knows no leader. It may
// have to learn that too many voters have ended, or that a founder is here.
void Node::TellVotes(const Envelope& envelope, const Origin& origin) {
  const VotingRecord* const past = FindPastVotes(envelope.cluster);
  const bool may_count = envelope.cluster == memory_.cluster ||
                         past != nullptr || !core_.options.founders.empty();
  if (!may_count || to_seek_.has_value()) return;
  PushPull votes = core_.membership.IntroduceSelf();
  votes.is_reply = true;  // to be noted, not answered
  // Not what a person has said of that cluster: it has members, which may find
  // a leader yet.
  if (past != nullptr) {
    votes.sought = envelope.cluster;
    votes.votes = *past;
  }
  core_.out.Send({.to = envelope.from,
                  .address = origin.source,
                  .channel = Outgoing::Channel::kSameStream,
                  .message = std::move(votes)});
}

// What this node knows of its votes in a cluster where it never votes again.
// nullptr: nothing, or it still may.
const VotingRecord* Node::FindPastVotes(ClusterId cluster) const {
  const VotingRecord* const votes = memory_.FindVotes(cluster);
  const bool has_ended = votes != nullptr && !votes->ids.empty() &&
                         !absl::c_linear_search(votes->ids, core_.id());
  return has_ended ? votes : nullptr;
}

// Adds what this node knows of a cluster in which it was before. False:
// nothing.
bool Node::TellPast(ClusterId cluster, PushPull& introduction) const {
  const PastCluster* const past = memory_.FindPast(cluster);
  if (past == nullptr) return false;
  if (past->is_over || past->is_lost) {
    introduction.ended = cluster;
    // It may be true of the cluster that this node remembers.
    introduction.is_lost |= past->is_lost;
  }
  if (const VotingRecord* const votes = FindPastVotes(cluster)) {
    introduction.sought = cluster;
    introduction.votes = *votes;
  }
  return true;
}

// The sender, which has no cluster, looks for one in which this node was
// before. While it looks for that one, no founder can do without it.
void Node::AnswerSeeker(const Envelope& envelope, const PushPull& list,
                        const Origin& origin) {
  if (list.is_reply || to_seek_.has_value()) return;
  PushPull votes = core_.membership.IntroduceSelf();
  votes.is_reply = true;  // to be noted, not answered
  if (!TellPast(list.sought, votes)) return;
  core_.out.Send({.to = envelope.from,
                  .address = origin.source,
                  .channel = Outgoing::Channel::kSameStream,
                  .message = std::move(votes)});
}

// What this member knows of the votes in its cluster, with the ids under which
// it votes no more, and of tokens (B7). To be noted, not answered.
PushPull Node::FormerVotes() const {
  PushPull former = {
      .is_reply = true,
      .token_base =
          std::min(FindTokensSeen(), FencingToken(limits::kTokenFloorMax)),
      .is_led = monitor_.introduced_as_led(),
      .sought = core_.identity.cluster};
  const VotingRecord* const known = memory_.FindVotes(core_.identity.cluster);
  if (known != nullptr) former.votes = *known;
  std::erase(former.votes.ids, core_.id());
  return former;
}

// FormerVotes(), if they may count for one that has told what it knows itself.
// A process may not know that it had a vote.
std::optional<PushPull> Node::AnswerVotes(const PushPull& told) const {
  if (core_.phase != Phase::kMember || told.sought != core_.identity.cluster) {
    return std::nullopt;
  }
  PushPull former = FormerVotes();
  const auto has_voted = [&told](const NodeId& id) {
    return absl::c_linear_search(told.votes.voters, id) ||
           absl::c_linear_search(told.votes.outgoing, id);
  };
  const VotingRecord& votes = former.votes;
  const bool counts =
      !votes.ids.empty() &&
      (!votes.voters.empty() || absl::c_any_of(votes.ids, has_voted));
  if (!counts) return std::nullopt;
  return former;
}

// The next processes of voters that have ended may be members again: then
// nobody looks for this cluster, and it has no leader. So a member that has
// lost its majority asks the others whether they have voted before.
void Node::AskForFormerVotes() {
  // It was reported in an earlier step. One without a vote may not know who
  // votes, but that nobody leads.
  const std::optional<SlowInstant> lost = monitor_.majority().lost_since();
  const bool has_lost = lost.has_value()
                            ? *lost != core_.now.slow
                            : core_.MayRecover() && !monitor_.MayBeLed(core_);
  if (!has_lost || next_votes_asked_ > core_.now.slow ||
      core_.phase != Phase::kMember) {
    return;
  }
  next_votes_asked_ = core_.now.slow + VotesInterval();
  const PushPull own = FormerVotes();
  PushPull question = own;
  question.is_reply = false;
  const auto& others = core_.membership.others();
  absl::btree_set<NodeId> asked;
  // Founders that may recover have to hear of each other again and again (B14).
  for (const auto& [id, fact] : others) {
    if (!core_.MayRecover()) break;
    if (absl::c_linear_search(core_.options.founders, fact.name)) {
      asked.insert(id);
    }
  }
  // The others in turn: there may be many.
  auto next = others.upper_bound(votes_asked_of_);
  for (size_t i = 0; i < std::min(others.size(), kVotesAskedMax); ++i, ++next) {
    if (next == others.end()) next = others.begin();
    votes_asked_of_ = next->first;
    asked.insert(next->first);
  }
  for (const NodeId& id : asked) {
    if (others.at(id).state > MemberState::kSuspect) continue;
    core_.out.Send({.to = id, .message = question});
  }
  // Itself, too.
  NoteFormerVoter(core_.id(), own);
}

// A process that was in this cluster has lost its log. If so many voters have
// that those whom this node knows elect no leader any more, it gives up the
// cluster. To the others that is a crash, which is safe at any time; and it
// completes the proof that the cluster is lost.
void Node::NoteFormerVoter(NodeId from, const PushPull& list) {
  if (core_.phase != Phase::kMember) return;
  loss_proof_.Observe(from, /*name=*/"", list);
  // A person may have said so at another node, and be wrong: a short election
  // is no loss. Without the log a node does not know who votes.
  const bool has_no_leader = monitor_.majority().is_watching()
                                 ? monitor_.majority().lost_since().has_value()
                                 : !monitor_.MayBeLed(core_);
  const bool has_ended = list.ended == core_.identity.cluster && has_no_leader;
  // Not by what it remembers of its votes: if it came back and has none, others
  // vote by now.
  const bool is_hopeless =
      loss_proof_.IsHopeless(core_.consensus.configuration());
  if (!has_ended && !is_hopeless) return;
  if (!core_.leader().IsNone() || memory_.cluster != core_.identity.cluster) {
    return;
  }
  StartOver(ClusterDissolved::Reason::kVotersLost, ClusterId(), Address());
  if (has_ended) NoteEnd(memory_.cluster, list.is_lost);
  GiveWayToFounder(from, list);
}

// --- Without a person --------------------------------------------------------

// Another process has told this one that it has no leader.
void Node::HearSurvivor(NodeId from, const PushPull& list) {
  if (list.is_led) return;
  // One without a cluster introduces itself.
  const MemberFact* const seeker = list.Find(from);
  if (seeker != nullptr) {
    survivors_.Hear(core_.now.slow, seeker->name, Survivors::State::kSeeks);
    return;
  }
  const auto member = core_.membership.others().find(from);
  if (member == core_.membership.others().end()) return;
  survivors_.Hear(core_.now.slow, member->second.name, Survivors::State::kLost);
}

// Most founders may replace a cluster that has lost its majority (B14).
void Node::RecoverWithoutOrder() {
  if (!core_.MayRecover()) return;
  Survivors::State state = Survivors::State::kFine;
  if (core_.phase == Phase::kSeeking) {
    // Unless it was told to, or has not yet saved that it gave its votes up.
    // One that remembers nothing has to hear that there was a cluster.
    const bool was_one = !memory_.cluster.IsNone() || birth_.hears_of_loss();
    const bool seeks =
        was_one && lost_by_order_.IsNone() && !to_seek_.has_value();
    if (seeks) state = Survivors::State::kSeeks;
  } else if (FindRecovery() == Recovery::kPossible) {
    state = Survivors::State::kLost;
  }
  if (!survivors_.Update(core_.now.slow, state)) return;
  if (state == Survivors::State::kLost) {
    StartOver(ClusterDissolved::Reason::kRecovers, ClusterId(), Address());
    return;
  }
  if (memory_.remembers_cluster()) {
    // Nobody has proven it: others may have been granted locks meanwhile.
    tokens_seen_ = AboveUnheard(FindTokensSeen());
    NoteEnd(memory_.cluster, /*is_lost=*/true);
  }
  birth_.BeginWithMost();
}

}  // namespace cachalot
