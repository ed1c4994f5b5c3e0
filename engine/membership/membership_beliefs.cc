#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/membership/membership.h"
#include "engine/membership/timing.h"

// What this node believes of the others: which facts it adopts, which it
// denies, and whose addresses it refuses.

namespace cachalot {
namespace {

bool Accuses(const MemberFact& fact) {
  return fact.state != MemberState::kAlive;
}

// Whether a member that says `news` must be told `known`, because gossip may
// not tell it any more: that the member is gone, or has denied the accusation.
bool IsOutdatedBy(const MemberFact& news, const MemberFact& known) {
  if (!Supersedes(known, news)) return false;
  return !IsPresent(known.state) || Accuses(news);
}

bool SharesSuspicion(const MemberFact& news, const MemberFact& known) {
  return news.state == MemberState::kSuspect &&
         known.state == MemberState::kSuspect &&
         news.incarnation == known.incarnation;
}

}  // namespace

// --- Believing --------------------------------------------------------------

void Membership::LearnAll(const std::vector<MemberFact>& facts,
                          Receipt& receipt) {
  for (const MemberFact& news : facts) Learn(news, receipt);
}

// A fact about another member, by SWIM's order of facts (R2).
void Membership::Learn(const MemberFact& news, Receipt& receipt) {
  if (news.id == self_.id) return LearnOfSelf(news, receipt);
  const bool is_plausible = list_.IsPlausible(news, news.id == receipt.from);
  if (news.id.IsNone() || news.address.IsNone() || !is_plausible) {
    ++stats_.implausible;
    return;
  }
  if (!receipt.origin.MayName(news.address)) {
    return RefuseAddress(news, receipt);
  }
  const MemberFact* known = list_.Find(news.id);
  if (known == nullptr) return Meet(news, receipt);
  if (!Supersedes(news, *known)) {
    if (SharesSuspicion(news, *known)) {
      suspicions_.at(news.id).Confirm(receipt.from);
      suspicions_.at(news.id).HoldUntil(receipt.now + kSoon);
    }
    if (IsOutdatedBy(news, *known)) receipt.corrections.push_back(*known);
    return;
  }
  if (news.state == MemberState::kFailed && IsPresent(known->state)) {
    return HearFailed(news, receipt);
  }
  if (!IsPresent(known->state) && IsPresent(news.state)) {
    proofs_.Add(news.id, receipt.origin.source, /*is_newcomer=*/false);
  }
  Adopt(receipt.now, news, receipt.from);
}

// A fact about this node. An accusation is denied; a higher incarnation, of an
// earlier process with this id, is exceeded (R1).
void Membership::LearnOfSelf(const MemberFact& news, Receipt& receipt) {
  if (has_left()) return;
  if (news.incarnation < self_.incarnation) {
    if (Accuses(news)) receipt.corrections.push_back(self_);
    return;
  }
  if (news == self_) return;
  if (news.incarnation - self_.incarnation > kDenialJumpMax) {
    ++stats_.implausible;
    return;
  }
  self_.incarnation = news.incarnation + 1;
  if (Accuses(news)) {
    ++stats_.denials;
    WorsenHealth();
    Observe([&] { return SelfAccused{.by = receipt.from}; });
  }
  Note([&] {
    return absl::StrCat("called ", MemberStateName(news.state), " by ",
                        NameOf(receipt.from), " -> alive in incarnation ",
                        self_.incarnation);
  });
  receipt.corrections.push_back(self_);
  Spread(receipt.now, self_);
  denies_ = true;
}

// The member is on the sender's machine and is known there by its loopback
// address. Only members that are present are reported to the observer.
void Membership::RefuseAddress(const MemberFact& news, const Receipt& receipt) {
  ++stats_.misplaced;
  if (!IsPresent(news.state)) return;
  Observe([&] {
    return AddressRefused{.id = news.id,
                          .name = news.name,
                          .address = news.address,
                          .reported_by = receipt.from,
                          .source = receipt.origin.source};
  });
}

// The first fact about a member that is unknown, or was forgotten.
void Membership::Meet(const MemberFact& news, const Receipt& receipt) {
  if (!IsPresent(news.state)) {
    // Whole lists also name members that have been gone for long. If members
    // learnt of those from each other's lists, they would never be forgotten.
    if (receipt.is_whole_list || list_.full()) return;
    Adopt(receipt.now, news, receipt.from);
    if (news.state == MemberState::kFailed) {
      ghosts_.emplace(news.id, receipt.now);
    }
    return;
  }
  // What a member says of itself on a stream from its own address is proof.
  const bool is_proof = receipt.origin.on_stream && news.id == receipt.from &&
                        news.address.ip == receipt.origin.source.ip;
  if (!is_proof && !receipt.is_welcome &&
      !proofs_.MayIntroduce(receipt.origin.source)) {
    ++stats_.invented;
    return;
  }
  if (list_.full() && !MakeRoom()) {
    ++stats_.refused;
    return;
  }
  if (news.address == self_.address) {
    // An earlier process on this node's own port.
    MemberFact gone = news;
    gone.state = MemberState::kFailed;
    return Adopt(receipt.now, gone, self_.id);
  }
  proofs_.Add(news.id, receipt.origin.source, /*is_newcomer=*/true);
  Adopt(receipt.now, news, receipt.from);
}

// Another member says that a member which we believe present has failed. That
// makes it suspect here, for the minimal time: after a partition the other side
// reports all members of our side as failed, and they need time to deny it.
void Membership::HearFailed(const MemberFact& news, const Receipt& receipt) {
  MemberFact suspect = news;
  suspect.state = MemberState::kSuspect;
  if (Supersedes(suspect, *list_.Find(news.id))) {
    Adopt(receipt.now, suspect, receipt.from);
  }
  suspicions_.at(news.id).ConfirmFully();
  suspicions_.at(news.id).HoldUntil(receipt.now + kSoon);
}

void Membership::Prove(SlowInstant now, NodeId id) {
  if (!proofs_.Prove(now, id)) return;
  const MemberFact newcomer = *list_.Find(id);
  FailPredecessorsAt(now, newcomer);
}

// A port has one owner and an id lives as long as its process, so a process
// that had the newcomer's address before is gone. This is done when the
// newcomer has proven that it exists, and only for its first proof: otherwise
// two processes that claim one address would replace each other for ever.
void Membership::FailPredecessorsAt(SlowInstant now,
                                    const MemberFact& newcomer) {
  std::vector<MemberFact> gone;
  for (const auto& [id, member] : list_.members()) {
    if (member.address != newcomer.address || id == newcomer.id) continue;
    if (IsPresent(member.state)) gone.push_back(member);
  }
  for (MemberFact& member : gone) {
    Note([&] {
      return absl::StrCat(newcomer.name, " (", newcomer.id.ToShortString(),
                          ") has the address of ", NameOf(member.id), " (",
                          member.id.ToShortString(), ") -> the latter failed");
    });
    member.state = MemberState::kFailed;
    Adopt(now, member, self_.id);
  }
}

bool Membership::MakeRoom() {
  const std::optional<NodeId> evicted = list_.EvictOldestGone();
  if (!evicted.has_value()) return false;
  gossip_.Drop(*evicted);
  ghosts_.erase(*evicted);
  return true;
}

// REQUIRES: `news` supersedes what is known, or nothing is and there is room.
void Membership::Adopt(SlowInstant now, const MemberFact& news,
                       NodeId heard_from) {
  const MemberFact* known = list_.Find(news.id);
  const bool is_new = known == nullptr;
  const MemberState was = is_new ? MemberState::kLeft : known->state;
  const bool has_refuted = !is_new && news.state == MemberState::kAlive &&
                           news.incarnation > known->incarnation;
  const MemberFact& member = list_.Set(now, news);

  // Its silence during the probe says nothing about its new incarnation (R3).
  if (has_refuted && probe_.has_value() && probe_->target() == member.id) {
    probe_at_ = std::max(probe_->end(), now + kSoon);
    probe_.reset();
  }
  if (IsPresent(member.state) != (!is_new && IsPresent(was))) {
    NotePresence(now, member);
  }
  NoteSuspicion(now, member, heard_from);
  Spread(now, member);
  changes_.push_back({.fact = member, .was = was, .is_new = is_new});
  if (is_new || was != member.state) {
    Observe([&] {
      return MemberChanged{.id = member.id,
                           .name = member.name,
                           .address = member.address,
                           .state = member.state,
                           .was = was,
                           .is_new = is_new,
                           .reported_by = heard_from};
    });
  }
  if (heard_from == self_.id || was == member.state) return;
  Note([&] {
    return absl::StrCat(
        NameOf(member.id), is_new ? " is new, " : " is ",
        MemberStateName(member.state), " in incarnation ", member.incarnation,
        ", says ", heard_from == member.id ? "itself" : NameOf(heard_from));
  });
}

void Membership::NotePresence(SlowInstant now, const MemberFact& member) {
  if (IsPresent(member.state)) {
    probe_rota_.Add(member.id, random_);
    gossip_rota_.Add(member.id, random_);
    ghosts_.erase(member.id);
    return;
  }
  const bool is_ghost = member.state == MemberState::kFailed &&
                        proofs_.ProvenSince(member.id) == SlowInstant::Never();
  if (is_ghost) ghosts_.emplace(member.id, now);
  proofs_.Remove(member.id);
  probe_rota_.Remove(member.id);
  gossip_rota_.Remove(member.id);
  if (probe_.has_value() && probe_->target() == member.id) {
    probe_at_ = std::max(probe_->end(), now + kSoon);
    probe_.reset();
  }
  if (!is_alone()) return;
  join_retry_ = options_.join_retry_min;
  join_at_ = now + JitterUpTo(join_retry_);
}

void Membership::NoteSuspicion(SlowInstant now, const MemberFact& member,
                               NodeId heard_from) {
  suspicions_.erase(member.id);
  if (member.state != MemberState::kSuspect) return;
  const absl::Duration min = SuspicionMin(options_, members());
  const Suspicion::Terms terms = {
      .min = min,
      .max = min * options_.suspicion_max_multiplier,
      .confirmations_wanted = ConfirmationsWanted(members())};
  suspicions_.emplace(member.id, Suspicion(now, terms, heard_from));
}

}  // namespace cachalot
