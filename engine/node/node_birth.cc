#include <algorithm>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/node/node.h"
#include "engine/node/roster.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// How a node comes to have a cluster: it founds one, joins one, or gives up its
// own for another. Two clusters never have the same id. Nodes that remember
// nothing cannot exclude that two clusters exist for a while; their tokens
// differ then, and rise when one is given up.

namespace cachalot {
namespace {

// A node that has heard nothing of its cluster for this long gives it up and
// starts over under another id. A founder soon knows whether its cluster has a
// leader; an existing cluster may be without one for a while.
constexpr absl::Duration FounderPatience() { return absl::Seconds(3); }
constexpr absl::Duration JoinerPatience() { return absl::Seconds(30); }
constexpr absl::Duration FounderAskInterval() { return absl::Seconds(1); }

std::string DissolutionInWords(ClusterDissolved::Reason reason,
                               ClusterId other) {
  switch (reason) {
    case ClusterDissolved::Reason::kNobodyLeads:
      return "nobody leads this cluster";
    case ClusterDissolved::Reason::kOtherHasLeader:
      return absl::StrCat("cluster ", other.ToShortString(), " has a leader");
    case ClusterDissolved::Reason::kVotersLost:
      return "its voters have lost their logs";
    case ClusterDissolved::Reason::kAgreed:
      return absl::StrCat("this cluster has ended for ", other.ToShortString());
    case ClusterDissolved::Reason::kOrdered:
      return "an administrator says that its voters are gone";
    case ClusterDissolved::Reason::kRecovers:
      return "its majority is lost, and most founders are here";
    case ClusterDissolved::Reason::kOldState:
      return "a later process has promised more under this id";
  }
  return "";
}

// The first entry of each term.
std::string OpeningPayload(const NodeOptions& options,
                           const Identity& identity) {
  const absl::Duration grace =
      options.consensus.election_timeout + 2 * (options.lease.session_ttl / 3);
  return EncodeCommands(
      {BeginTerm{.grace = grace,
                 .token_base = identity.token_base,
                 .quarantine = identity.quarantine,
                 .frees_per_entry = options.consensus.portions.frees_per_entry,
                 .lock_bytes_max = options.consensus.portions.lock_bytes}});
}

}  // namespace

// A node without a cluster has answered to our id: what it says of itself is
// its own.
void Node::MeetFounder(const Envelope& envelope, const PushPull& list) {
  const MemberFact* const fact = list.Find(envelope.from);
  if (fact == nullptr || fact->address != envelope.from_address) return;
  NoteEnd(list.ended, list.is_lost);
  loss_proof_.Observe(fact->id, fact->name, list);
  HearSurvivor(fact->id, list);
  // The network may have kept what it said when it lived.
  const auto member = core_.membership.others().find(fact->id);
  const bool has_failed = member != core_.membership.others().end() &&
                          member->second.state >= MemberState::kFailed;
  // One that founds by order does so without the others.
  if (!has_failed && lost_by_order_.IsNone()) {
    birth_.Meet(fact->id, fact->address, fact->name, list);
  }
  GiveWayToFounder(fact->id, list);
}

bool Node::AdmitFromOtherCluster(const Envelope& envelope,
                                 const Origin& origin) {
  const auto* list = std::get_if<PushPull>(&envelope.message);
  if (core_.phase != Phase::kSeeking ||
      resolver_.HasSeenEnd(envelope.cluster)) {
    return false;
  }
  const Birth::Founding* const birth = birth_.FindBinding(envelope.cluster);
  if (birth != nullptr && envelope.to == core_.id()) {
    AdoptBirth(*birth);
    return true;
  }
  if (list == nullptr || envelope.to != core_.id()) {
    // From a member that does not know us: it looks for other members, or for a
    // process that listened here before. Its cluster may let us join: ask
    // before founding another one.
    admission_.AskToJoin(core_, origin);
    return false;
  }
  if (list->token_base.number() > limits::kTokenFloorMax) {
    ++core_.stats.implausible;
    return false;
  }
  // It has been told ours, and answers with its own.
  if (list->sought == envelope.cluster) {
    loss_proof_.Observe(envelope.from, /*name=*/"", *list);
    return false;
  }
  // It has begun without this founder, which has agreed to that: without its
  // vote there may be no majority. A later birth may count on it by now.
  const VotingRecord* const votes =
      metadata_.memory().FindVotes(envelope.cluster);
  const ClusterId agreed_to = birth_.agreed_to();
  const bool has_vote = votes != nullptr &&
                        absl::c_linear_search(votes->ids, core_.id()) &&
                        (agreed_to.IsNone() || agreed_to == envelope.cluster);
  if (has_vote && !list->is_led && envelope.cluster != lost_by_order_) {
    AdoptBirth({.cluster = envelope.cluster,
                .token_base = list->token_base,
                .quarantine = metadata_.FindSessionTtlMax(core_)});
    return true;
  }
  // A cluster that never had a leader, or lost it for good, would keep us from
  // one that has.
  if (!list->is_led || envelope.cluster == lost_by_order_) {
    TellVotes(envelope, origin);
    return false;
  }
  Adopt(envelope.cluster, list->token_base);
  monitor_.NoteToldOfLeader(core_.now.slow);
  EnterCluster(JoinerPatience());
  metadata_.JoinSession(core_);
  return true;
}

// The inviter has founded the cluster to which this node is bound.
void Node::AdoptBirth(const Birth::Founding& founding) {
  core_.identity.quarantine = founding.quarantine;
  Adopt(founding.cluster, founding.token_base);
  EnterCluster(FounderPatience());
  founders_ = HashFounders(FounderNames());
  metadata_.JoinSession(core_);
}

void Node::Adopt(ClusterId cluster, FencingToken token_base) {
  CHECK(core_.identity.cluster.IsNone());
  core_.Note(
      [&] { return absl::StrCat("join cluster ", cluster.ToShortString()); });
  core_.identity.cluster = cluster;
  core_.identity.token_base = token_base;
  metadata_.RaiseTokens(token_base);
  core_.Observe([&] { return ClusterJoined{cluster, token_base}; });
}

void Node::EnterCluster(absl::Duration patience) {
  core_.phase = Phase::kMember;
  lost_by_order_ = ClusterId();
  birth_ = Birth();
  loss_proof_ = MakeLossProof(core_.identity.cluster);
  // If nothing is heard of this cluster by then, the node may look for another.
  // This is safe: to the others it is a crash.
  unbind_at_ = core_.now.slow + patience;
  core_.membership.Introduce({.token_base = core_.identity.token_base});
  core_.consensus.SetOpening(OpeningPayload(core_.options, core_.identity));
}

// For a node that restarts from its disk. The founding of its cluster may have
// failed, so it waits for a sign of it as one that joins does. Until it had
// time to hear a leader it takes it that there is one.
void Node::ComeBackToCluster() {
  monitor_.NoteToldOfLeader(core_.now.slow);
  EnterCluster(JoinerPatience());
}

absl::Duration Node::Patience() const {
  return founders_ != 0 ? FounderPatience() : JoinerPatience();
}

// A sign of life of the cluster postpones GiveUpDeadBirth(), or rules it out.
void Node::NoteProgress() {
  const bool knows_leader = !core_.leader().IsNone();
  const bool takes_part = core_.consensus.commit() > LogIndex() ||
                          (founders_ == 0 && core_.client.has_session());
  if (takes_part) {
    unbind_at_ = SlowInstant::Never();
  } else if (knows_leader) {
    unbind_at_ = core_.now.slow + Patience();
  }
}

// --- Births ------------------------------------------------------------------

bool Node::FoundsAlone() const {
  if (!lost_by_order_.IsNone()) return true;
  if (core_.options.founders.empty()) {
    return core_.options.bootstrap || core_.options.force_bootstrap ||
           core_.options.is_own_seed;
  }
  return core_.options.founders.size() == 1 &&
         core_.options.founders[0] == core_.options.name;
}

// This node knows that nobody holds a lock in a cluster of this name that it
// has been in.
bool Node::IsFirst() const {
  return (core_.options.bootstrap || core_.options.memory.has_value()) &&
         (metadata_.memory().cluster.IsNone() || metadata_.memory().is_over);
}

// With whom this node founds a cluster; none if it founds nothing. Sorted.
std::vector<std::string> Node::FounderNames() const {
  if (FoundsAlone()) return {core_.options.name};
  return core_.options.founders;
}

// A founder that may have forgotten a cluster listens for it first. So does one
// that founds alone: with nobody else to agree, it may have been told wrong.
absl::Duration Node::ListeningTime() const {
  return !FoundsAlone() && IsFirst() ? absl::ZeroDuration()
                                     : core_.options.birth_delay;
}

// REQUIRES: no cluster.
Birth Node::MakeBirth(absl::Duration listening) {
  if (core_.options.memory.has_value() &&
      metadata_.memory().remembers_cluster()) {
    return Birth();
  }
  return Birth(FounderNames(),
               {.id = core_.id(),
                .name = core_.options.name,
                .address = core_.options.address,
                .is_first = IsFirst(),
                .knows_loss = metadata_.memory().is_lost,
                .session_ttl_max = metadata_.FindSessionTtlMax(core_),
                .tokens_seen = metadata_.TokenFloor(),
                .token_base = FencingToken(core_.options.token_base),
                .may_begin_with_most = core_.MayRecover()},
               std::max(core_.now.slow + listening, founds_not_before_),
               Random(core_.random.Next(), "birth"), core_.options.observer);
}

// This node has started over. If it has voted, and a disk may have its log,
// that must not come back: it is saved before anybody may rely on it. Until
// then the node founds nothing and says nothing of its votes.
void Node::GiveUpVotes(absl::Duration listening) {
  const bool may_be_relied_on =
      (metadata_.memory().remembers_cluster() || !lost_by_order_.IsNone()) &&
      !metadata_.memory().votes.ids.empty();
  if (!core_.options.memory.has_value() ||
      (!may_be_relied_on && metadata_.memory().given_up_id.IsNone())) {
    BeginToSeek(listening);
    return;
  }
  to_seek_ = listening;
  birth_ = Birth();
  loss_proof_ = LossProof();
  core_.membership.Introduce({.token_base = metadata_.TokenFloor()});
  if (may_be_relied_on) metadata_.mutable_memory().has_given_up = true;
  metadata_.Save(core_);
}

// REQUIRES: no cluster.
void Node::BeginToSeek(absl::Duration listening) {
  to_seek_.reset();
  loss_proof_ = MakeLossProof(metadata_.memory().remembers_cluster()
                                  ? metadata_.memory().cluster
                                  : ClusterId());
  birth_ = MakeBirth(listening);
  IntroduceSeeker();
}

// What a node without a cluster says of itself to others.
void Node::IntroduceSeeker() {
  Membership::Introduction introduction = {
      .token_base = metadata_.TokenFloor(),
      .founders = lost_by_order_.IsNone() ? core_.options.founders
                                          : std::vector<std::string>(),
      .is_first = IsFirst(),
      .session_ttl_max = metadata_.FindSessionTtlMax(core_),
      .founds_by_order = !lost_by_order_.IsNone()};
  if (metadata_.memory().remembers_cluster()) {
    introduction.sought = metadata_.memory().cluster;
    introduction.votes = metadata_.memory().votes;
  } else {
    introduction.ended = metadata_.memory().cluster;
    introduction.is_lost = metadata_.memory().is_lost;
    // Others may look for one of these. Who does, and asks, is answered.
    const VotingRecord* const past =
        metadata_.memory().past.empty()
            ? nullptr
            : metadata_.FindPastVotes(core_,
                                      metadata_.memory().past.back().cluster);
    if (past != nullptr) {
      introduction.sought = metadata_.memory().past.back().cluster;
      introduction.votes = *past;
    }
  }
  core_.membership.Introduce(introduction);
}

// `ended` is over, or lost. If that is the cluster that this node remembers, it
// has nothing to look for any more: all that were in one cluster may found
// another, whoever left last, and whoever has proven the loss.
void Node::NoteEnd(ClusterId ended, bool is_lost) {
  if (core_.phase != Phase::kSeeking ||
      !metadata_.memory().remembers_cluster() ||
      ended != metadata_.memory().cluster) {
    return;
  }
  core_.Note([&] {
    return absl::StrCat("cluster ", ended.ToShortString(),
                        is_lost ? " is lost" : " is over",
                        " -> another may be founded");
  });
  core_.Observe(
      [&] { return SearchEnded{.cluster = ended, .is_lost = is_lost}; });
  metadata_.mutable_memory().is_over = !is_lost;
  metadata_.mutable_memory().is_lost = is_lost;
  metadata_.Save(core_);
  if (to_seek_.has_value()) {
    // Not before it has saved that it gave its votes up.
    to_seek_ = ListeningTime();
    return;
  }
  BeginToSeek(ListeningTime());
}

// The names of the seeds did not resolve when this node started. A node that
// has met another, or has ever been in a cluster, may merely be cut off from
// the others, so it does not found one but goes on looking.
void Node::FoundAfterAll() {
  const bool has_met_nobody = core_.phase == Phase::kSeeking &&
                              !metadata_.memory().remembers_cluster() &&
                              core_.membership.others().empty();
  const bool is_settled = FoundsAlone() || !core_.options.founders.empty();
  if (is_settled || !has_met_nobody) return;
  if (core_.profile.declines) return;
  core_.Note([&] { return "the seeds lead to this node alone -> a founder"; });
  core_.options.is_own_seed = true;
  birth_ = MakeBirth(ListeningTime());
  core_.profile = ProfileOf(core_.options);
}

// Founds a cluster if this node was told to (engine/README.md, D4).
void Node::FireBirth() {
  GiveUpDeadBirth();
  if (core_.phase != Phase::kSeeking) return;
  if (to_seek_.has_value()) {
    const bool is_saved =
        metadata_.is_saved() &&
        core_.consensus.saved() == core_.consensus.last_save();
    if (!is_saved) return;
    BeginToSeek(*to_seek_);
  }
  CheckLoss();
  AskMissingFounders();
  Outbox birth;
  birth_.FireTimers(core_.now.slow, birth);
  SayOnceRemembered(std::move(birth));
  std::optional<Birth::Founding> founding = birth_.TakeFounding();
  if (founding.has_value()) FoundCluster(*std::move(founding));
}

// Gossip tells of founders that have not introduced themselves, or whose
// introduction was lost.
void Node::AskMissingFounders() {
  if (next_founder_ask_ > core_.now.slow || !birth_.takes_part()) return;
  next_founder_ask_ = core_.now.slow + FounderAskInterval();
  for (const auto& [id, fact] : core_.membership.others()) {
    if (fact.state != MemberState::kAlive) continue;
    if (!birth_.MissesFounder(id, fact.name)) continue;
    core_.out.Send({.to = id,
                    .address = fact.address,
                    .message = core_.membership.WholeList()});
  }
}

// Gives up a cluster that has no leader, if this node knows of no commit and
// has helped to make use of none (B4).
void Node::GiveUpDeadBirth() {
  if (unbind_at_ > core_.now.slow) return;
  unbind_at_ = SlowInstant::Never();
  if (core_.phase != Phase::kMember) return;
  if (!core_.leader().IsNone()) {
    unbind_at_ = core_.now.slow + Patience();
    return;
  }
  // A voter that restarted from its disk has forgotten what was committed, but
  // remembers that something was.
  const bool has_forgotten =
      founders_ == 0 && metadata_.memory().cluster == core_.identity.cluster &&
      core_.consensus.configuration().Contains(core_.id());
  const bool has_nothing = core_.consensus.commit() == LogIndex() &&
                           !core_.consensus.log().HasMoreThanOpenings();
  if (has_forgotten || !has_nothing) return;
  StartOver(ClusterDissolved::Reason::kNobodyLeads, ClusterId(), Address());
}

// All founders are bound to this birth.
void Node::FoundCluster(Birth::Founding founding) {
  core_.identity.cluster = founding.cluster;
  core_.identity.token_base = founding.token_base;
  core_.identity.quarantine = founding.quarantine;
  metadata_.RaiseTokens(core_.identity.token_base);
  core_.Note([&] {
    return absl::StrCat("found cluster ",
                        core_.identity.cluster.ToShortString(), " with ",
                        founding.voters.size(), " voters");
  });
  core_.Observe([&] {
    ClusterFounded founded{.cluster = core_.identity.cluster,
                           .token_base = core_.identity.token_base,
                           .quarantine = core_.identity.quarantine};
    for (const Voter& voter : founding.voters) {
      founded.voters.push_back(voter.id);
    }
    return founded;
  });
  EnterCluster(FounderPatience());
  founders_ = HashFounders(FounderNames());
  core_.consensus.Found(core_.now.slow,
                        {.voters = std::move(founding.voters),
                         .session_ttl_max = founding.session_ttl_max},
                        core_.out);
  metadata_.JoinSession(core_);
}

// --- By order ----------------------------------------------------------------

Recovery Node::FindRecovery() const {
  if (core_.phase == Phase::kSeeking) {
    if (metadata_.memory().cluster.IsNone()) return Recovery::kNothingLost;
    // They would have a second cluster beside this node's own.
    return birth_.is_bound() ? Recovery::kFounding : Recovery::kPossible;
  }
  if (core_.phase != Phase::kMember) return Recovery::kLeaving;
  if (!core_.leader().IsNone()) return Recovery::kHasLeader;
  if (monitor_.majority().lost_since().has_value()) return Recovery::kPossible;
  // A member without the log does not know who votes, but that nobody leads it.
  const bool knows_voters = monitor_.majority().is_watching();
  return knows_voters || monitor_.MayBeLed(core_) ? Recovery::kMayElect
                                                  : Recovery::kPossible;
}

// What this node remembers, with or without its log, may come back no more: its
// votes are given up before others rely on it.
void Node::Handle(const RecoveryOrdered&) {
  if (FindRecovery() != Recovery::kPossible) return;
  if (core_.phase == Phase::kSeeking && !lost_by_order_.IsNone())
    return;  // again
  core_.Note(
      [] { return "told that its cluster is lost -> found another alone"; });
  lost_by_order_ = core_.phase == Phase::kMember ? core_.identity.cluster
                                                 : metadata_.memory().cluster;
  // A member that never took part remembers it from now on, so that it does not
  // take its own cluster for the first.
  metadata_.mutable_memory().GoTo(lost_by_order_);
  metadata_.mutable_memory().is_lost = true;
  // It may have been down while others went on, and nobody is asked.
  metadata_.SkipUnheardTokens(core_, monitor_);
  if (core_.phase == Phase::kMember) {
    StartOver(ClusterDissolved::Reason::kOrdered, ClusterId(), Address());
  } else {
    core_.Observe([&] {
      return SearchEnded{.cluster = metadata_.memory().cluster,
                         .is_lost = true};
    });
    GiveUpVotes(ListeningTime());
  }
}

// An administrator has told that node to found a cluster. If this one would
// also found one alone, it waits for it; of two that were told, one waits.
void Node::GiveWayToFounder(NodeId from, const PushPull& list) {
  if (!list.founds_by_order || core_.phase != Phase::kSeeking) return;
  if (!lost_by_order_.IsNone() && core_.id() < from) return;
  founds_not_before_ = core_.now.slow + JoinerPatience();
  birth_.Defer(founds_not_before_);
}

// --- Two clusters ------------------------------------------------------------

// Forgets the cluster and takes another id: no process speaks under an id whose
// promises it has forgotten (engine/README.md, D1).
void Node::StartOver(ClusterDissolved::Reason reason, ClusterId other,
                     const Address& hint) {
  core_.Observe([&] {
    return ClusterDissolved{core_.identity.cluster, reason, other};
  });
  core_.Note([&] {
    return absl::StrCat(DissolutionInWords(reason, other),
                        " -> start over under another name");
  });
  // What it has said in this step it said under its old id. What promises
  // something that is not saved yet is never said.
  sender_.Emit(core_, witness_, actions_);
  std::vector<Address> seeds = core_.options.seeds;
  if (!hint.IsNone()) seeds.push_back(hint);
  for (const auto& [id, fact] : core_.membership.others()) {
    if (fact.state <= MemberState::kSuspect &&
        seeds.size() < limits::kSeedsMax) {
      seeds.push_back(fact.address);
    }
  }
  std::sort(seeds.begin(), seeds.end());
  seeds.erase(std::unique(seeds.begin(), seeds.end()), seeds.end());
  metadata_.GiveUpIdentity(core_, monitor_);
  core_.identity = Identity{.node = DrawId(core_.options, core_.random)};
  founders_ = 0;
  const bool leaves = core_.phase == Phase::kLeaving;
  core_.phase = leaves ? Phase::kLeaving : Phase::kSeeking;
  core_.membership =
      Membership(core_.options.membership, core_.id(), core_.options.address,
                 core_.options.name, std::move(seeds),
                 Random(core_.random.Next(), "membership"), core_.now.slow,
                 core_.options.observer);
  const SaveId last_save = core_.consensus.last_save();
  core_.consensus = Consensus(core_.options.consensus, core_.id(),
                              Random(core_.random.Next(), "consensus"),
                              core_.now.slow, core_.options.observer);
  core_.consensus.NumberSavesFrom(last_save);
  witness_.StartOver();
  core_.replica.Clear(core_.now.slow);
  core_.client.Dissolve(core_.now.fast, core_.id());
  monitor_ = QuorumMonitor(core_.options.consensus);
  sender_ = Sender(core_.options);
  router_ = RequestRouter(core_.now.slow);
  read_queue_ = ReadQueue();
  admin_ = AdminRequests();
  departure_.StartOver();
  duties_ = LeaderDuties(core_.now.slow);
  core_.served_by = NodeId();
  unbind_at_ = SlowInstant::Never();
  resolver_ = SplitResolver(resolver_.ends_seen());
  core_.ended.reset();
  // The cluster that this one is given up for is there to be joined, though its
  // answer may take longer than `birth_delay`. Otherwise a founder would found
  // again and again, whatever else it learns of its old cluster.
  if (!other.IsNone()) {
    founds_not_before_ =
        std::max(founds_not_before_, core_.now.slow + JoinerPatience());
  }
  GiveUpVotes(ListeningTime());
  if (leaves) birth_ = Birth();
  admission_.StartOver(core_.now.slow);
}

// Starts over and looks for the cluster for which this one has ended.
void Node::GoOver() {
  const ClusterEnded ended = *core_.ended;
  resolver_.RememberEnd(core_.identity.cluster);
  metadata_.RememberSuccessor(core_, ended);
  StartOver(ClusterDissolved::Reason::kAgreed, ended.successor, ended.address);
  if (!metadata_.is_saved()) core_.consensus.RequestSave();
}

}  // namespace cachalot
