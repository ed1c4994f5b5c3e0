#include "engine/lifecycle/bootstrap.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "engine/core/roster.h"
#include "engine/locks/token_counter.h"
#include "engine/membership/membership.h"
#include "engine/types/limits.h"
#include "engine/types/options.h"
#include "engine/wire/codec.h"

namespace cachalot {
namespace {

// A node that has heard nothing of its cluster for this long gives it up and
// starts over under another id. A founder soon knows whether its cluster has a
// leader; an existing cluster may be without one for a while.
constexpr absl::Duration FounderPatience() { return absl::Seconds(3); }
constexpr absl::Duration JoinerPatience() { return absl::Seconds(30); }
constexpr int kSavesPerElection = 6;
constexpr absl::Duration FounderAskInterval() { return absl::Seconds(1); }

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

// For Configuration::validity_max. After a restart, a founder without a memory
// quarantines the successor for its own session only (B5).
absl::Duration ValidityLimit(const NodeOptions& options) {
  const bool forgets = !options.memory.has_value() &&
                       (options.is_own_seed || !options.founders.empty());
  const absl::Duration limit =
      forgets ? std::min(options.lease.session_ttl, options.validity_max)
              : options.validity_max;
  return limit < limits::ValidityMax() ? limit : absl::ZeroDuration();
}

// Whether only a restored backup says that its cluster is lost. That is no
// evidence: the cluster may be about to resume with later values (B9).
bool IsLossAssumed(const Memory& memory) {
  const bool is_declared = memory.FindPast(memory.cluster) != nullptr;
  return memory.is_lost && memory.votes.ids.empty() && !is_declared;
}

// A blank founder must not forget with a restart that a peer has reported a
// cluster. It is stored as a past one without votes or flags.
void RememberReport(NodeCore& core, Metadata& metadata, ClusterId reported) {
  Memory& memory = metadata.mutable_memory();
  if (reported.IsNone() || !memory.cluster.IsNone() ||
      memory.FindPast(reported) != nullptr)
    return;
  if (memory.past.size() == Memory::kPastMax)
    memory.past.erase(memory.past.begin());
  memory.past.push_back({.cluster = reported});
  metadata.Save(core);
}

}  // namespace

// This node knows that nobody holds a lock in a cluster of this name that it
// has been in.
bool Bootstrap::IsFirst(const NodeCore& core, const Metadata& metadata) const {
  return (core.options.bootstrap || core.options.memory.has_value()) &&
         (metadata.memory().cluster.IsNone() || metadata.memory().is_over);
}

bool Bootstrap::FoundsAlone(const NodeCore& core) const {
  if (!lost_by_order_.IsNone()) return true;
  if (core.options.founders.empty()) {
    return core.options.bootstrap || core.options.force_bootstrap ||
           core.options.is_own_seed;
  }
  return core.options.founders.size() == 1 &&
         core.options.founders[0] == core.options.name;
}

// With whom this node founds a cluster; none if it founds nothing. Sorted.
std::vector<std::string> Bootstrap::FounderNames(const NodeCore& core) const {
  if (FoundsAlone(core)) return {core.options.name};
  return core.options.founders;
}

absl::Duration Bootstrap::ListeningTime(const NodeCore& core,
                                        const Metadata& metadata) const {
  const bool may_lack_volume = core.options.keeps_log &&
                               !core.options.bootstrap &&
                               metadata.memory().cluster.IsNone();
  return !FoundsAlone(core) && IsFirst(core, metadata) && !may_lack_volume
             ? absl::ZeroDuration()
             : core.options.birth_delay;
}

// REQUIRES: no cluster.
Birth Bootstrap::MakeBirth(NodeCore& core, const Metadata& metadata,
                           absl::Duration listening) {
  if (core.options.memory.has_value() &&
      metadata.memory().remembers_cluster()) {
    return Birth();
  }
  return Birth(FounderNames(core),
               {.id = core.id(),
                .name = core.options.name,
                .address = core.options.address,
                .is_first = IsFirst(core, metadata),
                .knows_loss = metadata.memory().is_lost,
                .session_ttl_max = FindQuarantine(core, metadata),
                .tokens_seen = metadata.TokenFloor(),
                .token_base = FencingToken(core.options.token_base),
                .may_begin_with_most = core.MayRecover(),
                .knows_predecessor = KnowsPredecessor(metadata)},
               std::max(core.now.slow + listening, founds_not_before_),
               Random(core.random.Next(), "birth"), core.options.observer);
}

void Bootstrap::BeginToSeek(NodeCore& core, const Metadata& metadata,
                            absl::Duration listening) {
  to_seek_.reset();
  loss_proof_ = MakeLossProof(core, metadata,
                              metadata.memory().remembers_cluster()
                                  ? metadata.memory().cluster
                                  : ClusterId());
  birth_ = MakeBirth(core, metadata, listening);
  IntroduceSeeker(core, metadata);
}

void Bootstrap::SeekAgain(NodeCore& core, Metadata& metadata, ClusterId other) {
  founders_ = 0;
  unbind_at_ = SlowInstant::Never();
  // The cluster that this one is given up for is there to be joined, though its
  // answer may take longer than `birth_delay`. Otherwise a founder would found
  // again and again, whatever else it learns of its old cluster.
  if (!other.IsNone()) {
    founds_not_before_ =
        std::max(founds_not_before_, core.now.slow + JoinerPatience());
  }
  GiveUpVotes(core, metadata, ListeningTime(core, metadata));
  if (core.phase == Phase::kLeaving) Stop();
}

// This node has started over. If it has voted, and a disk may have its log,
// that must not come back: it is saved before anybody may rely on it. Until
// then the node founds nothing and says nothing of its votes.
void Bootstrap::GiveUpVotes(NodeCore& core, Metadata& metadata,
                            absl::Duration listening) {
  const bool may_be_relied_on =
      (metadata.memory().remembers_cluster() || !lost_by_order_.IsNone()) &&
      !metadata.memory().votes.ids.empty();
  if (!core.options.memory.has_value() ||
      (!may_be_relied_on && metadata.memory().given_up_id.IsNone())) {
    BeginToSeek(core, metadata, listening);
    return;
  }
  to_seek_ = listening;
  birth_ = Birth();
  loss_proof_ = LossProof();
  core.membership.Introduce({.token_base = metadata.TokenFloor()});
  if (may_be_relied_on) metadata.mutable_memory().has_given_up = true;
  metadata.Save(core);
}

// Empty metadata looks like a first start, until a member of `cluster` shows
// that it is none (B5). An abandoned bootstrap has granted nothing.
void Bootstrap::NotePredecessor(NodeCore& core, const Metadata& metadata,
                                ClusterId cluster) {
  if (core.phase != Phase::kSeeking || has_heard_of_cluster_ ||
      cluster.IsNone() || !metadata.memory().cluster.IsNone() ||
      metadata.memory().FindVotes(cluster) != nullptr)
    return;
  has_heard_of_cluster_ = true;
  birth_.NotePredecessor(FindQuarantine(core, metadata));
  if (!to_seek_.has_value()) IntroduceSeeker(core, metadata);
}

// Once this node has taken part in a cluster, its metadata knows better.
bool Bootstrap::KnowsPredecessor(const Metadata& metadata) const {
  return has_heard_of_cluster_ && metadata.memory().cluster.IsNone();
}

// What this founder needs if its cluster is not the first.
absl::Duration Bootstrap::FindQuarantine(const NodeCore& core,
                                         const Metadata& metadata) const {
  const absl::Duration known = metadata.FindSessionTtlMax(core);
  if (!KnowsPredecessor(metadata)) return known;
  const absl::Duration limit = ValidityLimit(core.options);
  return std::max(
      known, limit == absl::ZeroDuration() ? limits::ValidityMax() : limit);
}

// What a node without a cluster says of itself to others.
void Bootstrap::IntroduceSeeker(NodeCore& core, const Metadata& metadata) {
  Membership::Introduction introduction = {
      .token_base = metadata.TokenFloor(),
      .founders = lost_by_order_.IsNone() ? core.options.founders
                                          : std::vector<std::string>(),
      .is_first = IsFirst(core, metadata),
      .session_ttl_max = FindQuarantine(core, metadata),
      .founds_by_order = !lost_by_order_.IsNone(),
      .knows_predecessor = KnowsPredecessor(metadata)};
  if (metadata.memory().remembers_cluster()) {
    introduction.sought = metadata.memory().cluster;
    introduction.votes = metadata.memory().votes;
  } else {
    if (!IsLossAssumed(metadata.memory()))
      introduction.ended = metadata.memory().cluster;
    introduction.is_lost = metadata.memory().is_lost;
    // Others may look for one of these. Who does, and asks, is answered.
    const std::vector<PastCluster>& past = metadata.memory().past;
    const auto joined = std::find_if(
        past.rbegin(), past.rend(),
        [](const PastCluster& before) { return !before.votes.ids.empty(); });
    if (joined != past.rend()) {
      const ClusterId last = joined->cluster;
      if (const VotingRecord* const votes =
              metadata.FindPastVotes(core, last)) {
        introduction.sought = last;
        introduction.votes = *votes;
      }
    }
  }
  core.membership.Introduce(introduction);
}

// `cluster` is the one that this node looks for, or the one that it is in.
LossProof Bootstrap::MakeLossProof(const NodeCore& core,
                                   const Metadata& metadata,
                                   ClusterId cluster) const {
  // A durable cluster is lost only if an order says so.
  if (core.options.keeps_log) return LossProof();
  // Its earlier processes, and those that it was before it started over.
  std::vector<NodeId> ended;
  const VotingRecord* const votes = metadata.memory().FindVotes(cluster);
  if (votes != nullptr) ended = votes->ids;
  std::erase(ended, core.id());
  // A member has not ended itself.
  std::vector<std::string> founders;
  if (core.phase == Phase::kSeeking) founders = FounderNames(core);
  return LossProof(cluster, std::move(ended), core.options.name,
                   std::move(founders));
}

bool Bootstrap::MeetFounder(NodeCore& core, Metadata& metadata,
                            const Envelope& envelope, const PushPull& list) {
  const MemberFact* const fact = list.Find(envelope.from);
  if (fact == nullptr || fact->address != envelope.from_address) return false;
  NotePredecessor(core, metadata, list.sought);
  if (list.is_lost) metadata.RaiseQuarantine(list.session_ttl_max);
  if (!core.options.keeps_log ||
      Mandate::FindReportedOrder(core, list) != Situation::Order::kNone) {
    NoteEnd(core, metadata, list.ended, list.is_lost);
  }
  loss_proof_.Observe(fact->id, fact->name, list, metadata.memory().votes);
  // The network may have kept what it said when it lived.
  const auto member = core.membership.others().find(fact->id);
  const bool has_failed = member != core.membership.others().end() &&
                          member->second.state >= MemberState::kFailed;
  // One that founds by order does so without the others.
  if (!has_failed && lost_by_order_.IsNone()) {
    birth_.Meet(fact->id, fact->address, fact->name, list);
    mandate_.Meet(core, metadata.memory(), *fact, list);
  }
  GiveWayToFounder(core, fact->id, list);
  return true;
}

void Bootstrap::Forget(NodeId member) {
  birth_.Forget(member);
  mandate_.Forget(member);
}

void Bootstrap::Initialize(NodeCore& core, const Metadata& metadata) {
  // A founder that awaits no order still passes it on to those that do.
  const AwaitedOrder::Kind awaited = FindAwaitedOrder(core, metadata).kind;
  const bool passes_on = awaited == AwaitedOrder::Kind::kNone &&
                         !core.options.await_init && core.options.keeps_log &&
                         birth_.takes_part() && !FoundsAlone(core);
  if (awaited != AwaitedOrder::Kind::kInit && !passes_on) return;
  core.Note([] { return "told that this is the first start -> bootstrap"; });
  mandate_.Initialize();
  next_founder_ask_ = core.now.slow;
}

void Bootstrap::ApplyMandate(NodeCore& core, const Metadata& metadata) {
  const Decision decision =
      mandate_.Decide(core, metadata.memory(), !lost_by_order_.IsNone());
  const bool gives_way = FoundsAlone(core) && mandate_.HasRival();
  birth_.Permit(decision == Decision::kBootstrapAlone ||
                    (decision == Decision::kBootstrap && !gives_way),
                mandate_.ChooseSource(core).source);
  core.claim = mandate_.MakeClaim(core, metadata.memory());
  core.claim.is_sole_founder = FoundsAlone(core) && birth_.takes_part();
}

// A process that only joins needs no order until it has had a cluster.
AwaitedOrder Bootstrap::FindAwaitedOrder(const NodeCore& core,
                                         const Metadata& metadata) const {
  if (core.phase != Phase::kSeeking || !lost_by_order_.IsNone() ||
      (!birth_.takes_part() && !metadata.memory().remembers_cluster()))
    return {};
  return mandate_.FindAwaitedOrder(core, metadata.memory());
}

ClusterId Bootstrap::FindLostCluster(const NodeCore& core,
                                     const Metadata& metadata) const {
  const AwaitedOrder awaited = FindAwaitedOrder(core, metadata);
  return awaited.cluster.IsNone() ? metadata.memory().cluster : awaited.cluster;
}

void Bootstrap::GiveWayToFounder(const NodeCore& core, NodeId from,
                                 const PushPull& list) {
  if (!list.founds_by_order || core.phase != Phase::kSeeking) return;
  if (!lost_by_order_.IsNone() && core.id() < from) return;
  founds_not_before_ = core.now.slow + JoinerPatience();
  birth_.Defer(founds_not_before_);
}

void Bootstrap::AnswerSeeker(NodeCore& core, const Metadata& metadata,
                             const Envelope& envelope, const PushPull& list,
                             const Origin& origin) {
  if (list.is_reply || to_seek_.has_value()) return;
  // The seeker would take the end of its old cluster for an order to replace
  // the present one.
  if (core.options.keeps_log && metadata.memory().remembers_cluster()) return;
  PushPull votes = core.membership.IntroduceSelf();
  votes.is_reply = true;  // to be noted, not answered
  if (!metadata.TellPast(core, list.sought, votes)) return;
  SendBack(core, envelope.from, origin, std::move(votes));
}

// A member of the cluster that this node has been in knows no leader. It may
// have to learn that too many voters have ended, or that a founder is here.
void Bootstrap::TellVotes(NodeCore& core, const Metadata& metadata,
                          const Envelope& envelope, const Origin& origin) {
  const VotingRecord* const past =
      metadata.FindPastVotes(core, envelope.cluster);
  const bool may_count = envelope.cluster == metadata.memory().cluster ||
                         past != nullptr || !core.options.founders.empty();
  if (!may_count || to_seek_.has_value()) return;
  PushPull votes = core.membership.IntroduceSelf();
  votes.is_reply = true;  // to be noted, not answered
  // Not what a person has said of that cluster: it has members, which may find
  // a leader yet.
  if (past != nullptr) {
    votes.sought = envelope.cluster;
    votes.votes = *past;
  }
  SendBack(core, envelope.from, origin, std::move(votes));
}

// Whether the cluster that this node looks for is lost (B8).
void Bootstrap::CheckLoss(NodeCore& core, Metadata& metadata) {
  if (!metadata.memory().remembers_cluster()) return;
  if (!loss_proof_.IsComplete(metadata.memory().votes)) return;
  // Those who have told their votes may found nothing, and so not be asked.
  metadata.RaiseTokens(loss_proof_.tokens_seen());
  metadata.RaiseQuarantine(loss_proof_.quarantine());
  // Founders with empty directories have ended, but do not know what they did.
  if (loss_proof_.Find(metadata.memory().votes).missing > 0)
    metadata.AssumeUnknownGrants(core);
  NoteEnd(core, metadata, metadata.memory().cluster, /*is_lost=*/true);
}

void Bootstrap::NoteEnd(NodeCore& core, Metadata& metadata, ClusterId ended,
                        bool is_lost) {
  if (core.phase != Phase::kSeeking || !metadata.memory().remembers_cluster() ||
      ended != metadata.memory().cluster) {
    return;
  }
  core.Note([&] {
    return absl::StrCat("cluster ", ended.ToShortString(),
                        is_lost ? " is lost" : " is over",
                        " -> another may be founded");
  });
  core.Observe(
      [&] { return SearchEnded{.cluster = ended, .is_lost = is_lost}; });
  metadata.mutable_memory().is_over = !is_lost;
  metadata.mutable_memory().is_lost = is_lost;
  // The successor sends for the old members, whichever founders it has (B17).
  if (is_lost && core.options.keeps_log)
    metadata.mutable_memory().DeclareLost();
  metadata.Save(core);
  if (to_seek_.has_value()) {
    // Not before it has saved that it gave its votes up.
    to_seek_ = ListeningTime(core, metadata);
    return;
  }
  BeginToSeek(core, metadata, ListeningTime(core, metadata));
}

void Bootstrap::FoundAfterAll(NodeCore& core, const Metadata& metadata) {
  const bool has_met_nobody = core.phase == Phase::kSeeking &&
                              !metadata.memory().remembers_cluster() &&
                              core.membership.others().empty();
  const bool is_settled = FoundsAlone(core) || !core.options.founders.empty();
  if (is_settled || !has_met_nobody) return;
  if (core.profile.declines) return;
  core.Note([&] { return "the seeds lead to this node alone -> a founder"; });
  core.options.is_own_seed = true;
  birth_ = MakeBirth(core, metadata, ListeningTime(core, metadata));
  core.profile = ProfileOf(core.options);
}

// What this node remembers, with or without its log, may come back no more: its
// votes are given up before others rely on it.
bool Bootstrap::FoundByOrder(NodeCore& core, Metadata& metadata) {
  if (core.phase == Phase::kSeeking && !lost_by_order_.IsNone())
    return false;  // again
  core.Note(
      [] { return "told that its cluster is lost -> found another alone"; });
  lost_by_order_ = core.phase == Phase::kMember
                       ? core.identity.cluster
                       : FindLostCluster(core, metadata);
  mandate_.ForgetPeers();
  // A member that never took part remembers it from now on, so that it does not
  // take its own cluster for the first.
  metadata.mutable_memory().GoTo(lost_by_order_);
  metadata.mutable_memory().DeclareLost();
  // It may have been down while others went on, and nobody is asked.
  metadata.AssumeUnknownGrants(core);
  if (core.phase == Phase::kMember) return true;
  core.Observe([&] {
    return SearchEnded{.cluster = metadata.memory().cluster, .is_lost = true};
  });
  GiveUpVotes(core, metadata, ListeningTime(core, metadata));
  return false;
}

void Bootstrap::OnInvitation(NodeCore& core, Metadata& metadata, NodeId from,
                             const BirthInvitation& invitation) {
  ApplyMandate(core, metadata);
  Outbox birth;
  birth_.Receive(core.now.slow, from, invitation, birth);
  SayOnceRemembered(core, metadata, std::move(birth));
}

// This node may have agreed to a birth. It remembers so before it says so: the
// others may begin that cluster without its knowledge, and cannot do without
// its vote if they lose others (B8).
void Bootstrap::SayOnceRemembered(NodeCore& core, Metadata& metadata,
                                  Outbox birth) {
  const ClusterId cluster = birth_.agreed_to();
  const bool is_new = !cluster.IsNone() &&
                      metadata.mutable_memory().AgreeToBirth(
                          cluster, core.id(), HashFounders(FounderNames(core)));
  if (is_new) {
    agreed_source_ = birth_.agreed_source();
    metadata.Save(core);
  }
  for (Outgoing& outgoing : birth.sends) {
    outgoing.after = core.consensus.PendingSave();
    core.out.Send(std::move(outgoing));
  }
}

void Bootstrap::FireBirth(NodeCore& core, Metadata& metadata) {
  if (metadata.memory().remembers_cluster()) mandate_.ForgetEvidence();
  if (core.phase != Phase::kSeeking) return;
  if (to_seek_.has_value()) {
    const bool is_saved = metadata.is_saved() &&
                          core.consensus.saved() == core.consensus.last_save();
    if (!is_saved) return;
    BeginToSeek(core, metadata, *to_seek_);
  }
  CheckLoss(core, metadata);
  ApplyMandate(core, metadata);
  if (birth_.takes_part())
    RememberReport(core, metadata, core.claim.earlier_cluster);
  AskMissingFounders(core);
  Outbox birth;
  birth_.FireTimers(core.now.slow, birth);
  SayOnceRemembered(core, metadata, std::move(birth));
  std::optional<Birth::Founding> founding = birth_.TakeFounding();
  if (founding.has_value()) FoundCluster(core, metadata, *std::move(founding));
}

// Gossip tells of founders that have not introduced themselves, or whose
// introduction was lost. An order changes the claim of a durable founder, so
// those keep introducing themselves.
void Bootstrap::AskMissingFounders(NodeCore& core) {
  if (next_founder_ask_ > core.now.slow || !birth_.takes_part()) return;
  next_founder_ask_ = core.now.slow + FounderAskInterval();
  for (const auto& [id, fact] : core.membership.others()) {
    if (fact.state != MemberState::kAlive) continue;
    const bool shares_orders =
        core.options.keeps_log &&
        (FoundsAlone(core)
             ? core.claim.is_initialized || mandate_.HasRival()
             : std::ranges::contains(core.options.founders, fact.name));
    if (!shares_orders && !birth_.MissesFounder(id, fact.name)) continue;
    core.out.Send({.to = id,
                   .address = fact.address,
                   .message = core.membership.WholeList()});
  }
}

// All founders are bound to this birth.
void Bootstrap::FoundCluster(NodeCore& core, Metadata& metadata,
                             Birth::Founding founding) {
  core.identity.cluster = founding.cluster;
  core.identity.token_base = founding.token_base;
  core.identity.quarantine = founding.quarantine;
  metadata.RaiseTokens(core.identity.token_base);
  core.Note([&] {
    return absl::StrCat("found cluster ", core.identity.cluster.ToShortString(),
                        " with ", founding.voters.size(), " voters");
  });
  core.Observe([&] {
    return ClusterFounded{.cluster = core.identity.cluster,
                          .token_base = core.identity.token_base,
                          .quarantine = core.identity.quarantine,
                          .voters = IdsOf(founding.voters)};
  });
  EnterCluster(core, metadata, FounderPatience());
  founders_ = HashFounders(FounderNames(core));
  // A predecessor may have granted locks while the founders waited (B7).
  Identity opening = core.identity;
  TokenCounter tokens = TokenCounter::At(opening.token_base);
  tokens.RaiseAbove(metadata.FindTokenBound(core));
  opening.token_base = tokens.last();
  core.consensus.SetOpening(OpeningPayload(core.options, opening));
  core.consensus.Found(core.now.slow,
                       {.voters = std::move(founding.voters),
                        .session_ttl_max = founding.session_ttl_max,
                        .validity_max = ValidityLimit(core.options),
                        .is_new = true},
                       core.out);
  metadata.JoinSession(core);
}

bool Bootstrap::AdmitFromOtherCluster(NodeCore& core, Metadata& metadata,
                                      QuorumMonitor& monitor,
                                      Admission& admission,
                                      const Envelope& envelope,
                                      const Origin& origin) {
  const auto* list = std::get_if<PushPull>(&envelope.message);
  if (core.phase != Phase::kSeeking) return false;
  const Birth::Founding* const birth = birth_.FindBinding(envelope.cluster);
  if (birth != nullptr && envelope.to == core.id()) {
    AdoptBirth(core, metadata, *birth);
    return true;
  }
  NotePredecessor(core, metadata, envelope.cluster);
  mandate_.HearOfCluster(metadata.memory(), envelope.cluster, origin.claimed);
  if (list == nullptr || envelope.to != core.id()) {
    // From a member that does not know us: it looks for other members, or for a
    // process that listened here before. Its cluster may let us join: ask
    // before founding another one.
    admission.AskToJoin(core, origin);
    return false;
  }
  if (list->token_base.number() > limits::kTokenFloorMax) {
    ++core.stats.implausible;
    return false;
  }
  // It has been told ours, and answers with its own.
  if (list->sought == envelope.cluster) {
    loss_proof_.Observe(envelope.from, /*name=*/"", *list,
                        metadata.memory().votes);
    return false;
  }
  // It has begun without this founder, which has agreed to that: without its
  // vote there may be no majority. A later birth may count on it by now.
  const VotingRecord* const votes =
      metadata.memory().FindVotes(envelope.cluster);
  const ClusterId agreed_to = birth_.agreed_to();
  const bool has_vote = votes != nullptr &&
                        std::ranges::contains(votes->ids, core.id()) &&
                        (agreed_to.IsNone() || agreed_to == envelope.cluster);
  if (has_vote && !list->is_led && envelope.cluster != lost_by_order_) {
    AdoptBirth(core, metadata,
               {.cluster = envelope.cluster,
                .token_base = list->token_base,
                .quarantine = metadata.FindSessionTtlMax(core)});
    return true;
  }
  // A cluster that never had a leader, or lost it for good, would keep us from
  // one that has.
  if (!list->is_led || envelope.cluster == lost_by_order_) {
    TellVotes(core, metadata, envelope, origin);
    return false;
  }
  Adopt(core, metadata, envelope.cluster, list->token_base);
  monitor.NoteToldOfLeader(core.now.slow);
  EnterCluster(core, metadata, JoinerPatience());
  metadata.JoinSession(core);
  return true;
}

// The inviter has founded the cluster to which this node is bound.
void Bootstrap::AdoptBirth(NodeCore& core, Metadata& metadata,
                           const Birth::Founding& founding) {
  core.identity.quarantine = founding.quarantine;
  Adopt(core, metadata, founding.cluster, founding.token_base);
  EnterCluster(core, metadata, FounderPatience());
  founders_ = HashFounders(FounderNames(core));
  metadata.JoinSession(core);
}

void Bootstrap::Adopt(NodeCore& core, Metadata& metadata, ClusterId cluster,
                      FencingToken token_base) {
  CHECK(core.identity.cluster.IsNone());
  core.Note(
      [&] { return absl::StrCat("join cluster ", cluster.ToShortString()); });
  core.identity.cluster = cluster;
  core.identity.token_base = token_base;
  metadata.RaiseTokens(token_base);
  core.Observe([&] { return ClusterJoined{cluster, token_base}; });
}

void Bootstrap::EnterCluster(NodeCore& core, const Metadata& metadata,
                             absl::Duration patience) {
  core.phase = Phase::kMember;
  lost_by_order_ = ClusterId();
  birth_ = Birth();
  mandate_.ForgetPeers();
  core.claim = {};
  loss_proof_ = MakeLossProof(core, metadata, core.identity.cluster);
  // If nothing is heard of this cluster by then, the node may look for another.
  // This is safe: to the others it is a crash.
  unbind_at_ = core.now.slow + patience;
  waiting_since_ = core.now.slow;
  core.membership.Introduce({.token_base = core.identity.token_base});
  core.consensus.SetOpening(OpeningPayload(core.options, core.identity));
}

void Bootstrap::ComeBackToCluster(NodeCore& core, const Metadata& metadata,
                                  QuorumMonitor& monitor) {
  monitor.NoteToldOfLeader(core.now.slow);
  EnterCluster(core, metadata, JoinerPatience());
}

absl::Duration Bootstrap::Patience() const {
  return founders_ != 0 ? FounderPatience() : JoinerPatience();
}

void Bootstrap::NoteProgress(const NodeCore& core) {
  const bool knows_leader = !core.leader().IsNone();
  const bool takes_part = core.consensus.commit() > LogIndex() ||
                          (founders_ == 0 && core.client.has_session());
  if (takes_part) {
    unbind_at_ = SlowInstant::Never();
  } else if (knows_leader) {
    waiting_since_ = core.now.slow;
    unbind_at_ = core.now.slow + Patience();
  }
}

bool Bootstrap::GiveUpDeadBirth(const NodeCore& core,
                                const Metadata& metadata) {
  if (unbind_at_ > core.now.slow) return false;
  // An election takes a few saves, here and on disks that may be as slow.
  const absl::Duration saving = std::min(core.consensus.SaveTime(core.now.slow),
                                         limits::AdaptedTimeoutMax());
  // The leader may have committed these entries, and be restarting with them.
  const bool has_stored_entries =
      core.options.keeps_log && core.consensus.last_index() > LogIndex();
  const absl::Duration patience =
      has_stored_entries ? JoinerPatience() : Patience();
  if (const SlowInstant end =
          waiting_since_ + patience + kSavesPerElection * saving;
      end > core.now.slow) {
    unbind_at_ = end;
    return false;
  }
  unbind_at_ = SlowInstant::Never();
  // A node that is leaving may have to stay.
  if (core.phase != Phase::kMember || !core.leader().IsNone()) {
    unbind_at_ = core.now.slow + Patience();
    return false;
  }
  // A voter that restarted from its disk has forgotten what was committed, but
  // remembers that something was.
  const bool has_forgotten =
      founders_ == 0 && metadata.memory().cluster == core.identity.cluster &&
      core.consensus.configuration().Contains(core.id());
  const bool has_nothing = core.consensus.commit() == LogIndex() &&
                           !core.consensus.log().HasMoreThanOpenings();
  return !has_forgotten && has_nothing;
}

SlowInstant Bootstrap::NextDeadline(const NodeCore& core) const {
  if (core.phase != Phase::kSeeking) return unbind_at_;
  const bool asks = birth_.takes_part() && !core.membership.others().empty();
  return std::min({unbind_at_, birth_.NextDeadline(),
                   asks ? next_founder_ask_ : SlowInstant::Never()});
}

void Bootstrap::Stop() { birth_ = Birth(); }

}  // namespace cachalot
