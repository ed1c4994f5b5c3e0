#include "engine/birth/birth.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/locks/token_counter.h"

namespace cachalot {
namespace {

constexpr absl::Duration InviteInterval() { return absl::Milliseconds(100); }
constexpr size_t kOtherListsMax = 64;

bool ById(const Voter& a, const Voter& b) { return a.id < b.id; }

}  // namespace

Birth::Birth(std::vector<std::string> founders, Self self,
             SlowInstant not_before, Random random, Observer* observer)
    : founders_(std::move(founders)),
      self_(std::move(self)),
      takes_part_(absl::c_linear_search(founders_, self_.name)),
      not_before_(not_before),
      random_(random),
      observer_(observer) {
  CHECK(absl::c_is_sorted(founders_));
}

// Lists that differ would let two sets of founders each have a birth without
// the other, so nothing is begun with a node that has another list.
void Birth::Meet(NodeId id, const Address& address, absl::string_view name,
                 const PushPull& introduction) {
  if (founders_.empty() || introduction.founders.empty()) return;
  if (introduction.founders != founders_) {
    const bool is_new = other_lists_.size() < kOtherListsMax &&
                        other_lists_.insert(address).second;
    if (!is_new) return;
    ObserveTo(observer_, [&] {
      return FoundersDiffer{.id = id,
                            .name = std::string(name),
                            .address = address,
                            .theirs = introduction.founders,
                            .ours = founders_};
    });
    return;
  }
  if (!takes_part_ || name == self_.name) return;
  if (!absl::c_linear_search(founders_, name)) return;
  // A founder that has restarted takes the place of its last process.
  candidates_[std::string(name)] = {
      .id = id,
      .address = address,
      .is_first = introduction.is_first,
      .knows_loss = introduction.is_lost,
      .session_ttl_max = introduction.session_ttl_max,
      .tokens_seen = introduction.token_base,
      .knows_predecessor = introduction.knows_predecessor};
}

bool Birth::MissesFounder(NodeId id, absl::string_view name) const {
  if (!takes_part_ || name == self_.name) return false;
  if (!absl::c_linear_search(founders_, name)) return false;
  const auto found = candidates_.find(name);
  return found == candidates_.end() || found->second.id != id;
}

void Birth::NotePredecessor(absl::Duration quarantine) {
  self_.knows_predecessor = true;
  self_.session_ttl_max = std::max(self_.session_ttl_max, quarantine);
}

bool Birth::KnowsPredecessor() const {
  return self_.knows_predecessor ||
         absl::c_any_of(candidates_, [](const auto& it) {
           return it.second.knows_predecessor;
         });
}

void Birth::Forget(NodeId id) {
  const auto found = absl::c_find_if(
      candidates_, [id](const auto& it) { return it.second.id == id; });
  if (found != candidates_.end()) candidates_.erase(found);
}

void Birth::Permit(bool is_permitted, uint64_t source) {
  is_permitted_ = is_permitted;
  source_ = source;
}

void Birth::Defer(SlowInstant until) {
  not_before_ = std::max(not_before_, until);
  invitation_.reset();
}

void Birth::BeginWithMost() {
  CHECK(self_.may_begin_with_most);
  begins_with_most_ = true;
}

bool Birth::hears_of_loss() const {
  return absl::c_any_of(candidates_,
                        [](const auto& it) { return it.second.knows_loss; });
}

bool Birth::Invites() const {
  if (!takes_part_ || !is_permitted_ || binding_.has_value()) return false;
  const size_t present = candidates_.size() + 1;
  const bool suffices = present == founders_.size() ||
                        (begins_with_most_ && 2 * present > founders_.size());
  const bool is_first =
      candidates_.empty() || self_.name < candidates_.begin()->first;
  return suffices && is_first;
}

// A founder that is not there.
Voter Birth::PlaceOf(const std::string& absent) {
  const auto [place, is_new] = absent_.try_emplace(absent);
  if (is_new) {
    place->second = {.high = random_.Next(), .low = random_.Next() | 1};
  }
  return {.id = place->second};
}

void Birth::FireTimers(SlowInstant now, Outbox& out) {
  if (binding_.has_value() && binding_->until <= now) binding_.reset();
  if (!Invites()) {
    invitation_.reset();
    return;
  }
  if (now < not_before_) return;
  Invite(now);
  SendInvitation(now, out);
}

// Begins an attempt, unless the one under way is as the founders want it now.
// An attempt is over for good when another begins: its cluster's id is never
// used again.
void Birth::Invite(SlowInstant now) {
  std::vector<Voter> voters = {{.id = self_.id, .address = self_.address}};
  FencingToken tokens_seen = self_.tokens_seen;
  absl::Duration session_ttl_max = self_.session_ttl_max;
  size_t first_starts = self_.is_first ? 1 : 0;
  bool knows_loss = self_.knows_loss;
  for (const auto& [name, candidate] : candidates_) {
    voters.push_back({.id = candidate.id, .address = candidate.address});
    tokens_seen = std::max(tokens_seen, candidate.tokens_seen);
    session_ttl_max = std::max(session_ttl_max, candidate.session_ttl_max);
    if (candidate.is_first) ++first_starts;
    knows_loss = knows_loss || candidate.knows_loss;
  }
  for (const std::string& name : founders_) {
    if (name == self_.name || candidates_.contains(name)) continue;
    voters.push_back(PlaceOf(name));
  }
  if (KnowsPredecessor()) first_starts = 0;
  std::sort(voters.begin(), voters.end(), ById);
  TokenCounter tokens = TokenCounter::At(self_.token_base);
  tokens.RaiseAbove(tokens_seen);
  // An earlier cluster of these founders had a majority of them, and its
  // holders may believe for as long as its longest session (B5).
  const bool is_provably_first =
      2 * first_starts > voters.size() && !knows_loss;
  Founding founding = {
      .token_base = tokens.last(),
      .quarantine = is_provably_first ? absl::ZeroDuration() : session_ttl_max,
      .voters = std::move(voters),
      .session_ttl_max = session_ttl_max,
      .source = source_};
  if (invitation_.has_value()) {
    founding.cluster = invitation_->founding.cluster;
    if (invitation_->founding == founding) return;
  }
  founding.cluster = {.high = random_.Next(), .low = random_.Next() | 1};
  invitation_ = Invitation{.founding = std::move(founding), .next_send = now};
  ++attempt_;
  NoteTo(observer_, [&] {
    return absl::StrCat(
        candidates_.size() + 1 == founders_.size() ? "all" : "most",
        " founders are here -> invite them to cluster ",
        invitation_->founding.cluster.ToShortString());
  });
}

void Birth::SendInvitation(SlowInstant now, Outbox& out) {
  if (now < invitation_->next_send) return;
  invitation_->next_send = now + InviteInterval();
  const Founding& founding = invitation_->founding;
  for (const auto& [name, guest] : candidates_) {
    if (invitation_->accepted.contains(guest.id)) continue;
    out.Send({.to = guest.id,
              .address = guest.address,
              .message = BirthInvitation{.attempt = attempt_,
                                         .cluster = founding.cluster,
                                         .token_base = founding.token_base,
                                         .quarantine = founding.quarantine,
                                         .voters = founding.voters,
                                         .source = founding.source}});
  }
}

void Birth::Receive(SlowInstant now, NodeId from,
                    const BirthInvitation& invitation, Outbox& out) {
  if (!takes_part_ || !is_permitted_ || invitation.cluster.IsNone()) return;
  // Only the first of the list invites, and only those whom it has met. If it
  // is not there, another one may.
  const auto inviter = absl::c_find_if(
      candidates_, [from](const auto& it) { return it.second.id == from; });
  if (inviter == candidates_.end()) return;
  const bool may_invite =
      inviter->first == founders_.front() || self_.may_begin_with_most;
  if (!may_invite) return;
  const std::vector<Voter>& voters = invitation.voters;
  const Voter self = {.id = self_.id, .address = self_.address};
  const bool is_whole = voters.size() == founders_.size() &&
                        std::is_sorted(voters.begin(), voters.end(), ById) &&
                        absl::c_linear_search(voters, self);
  // The inviter may not have heard yet what this node has learned since it
  // introduced itself.
  const FencingToken next = TokenCounter::At(invitation.token_base).Next();
  const bool is_safe =
      next > self_.tokens_seen &&
      (!self_.knows_loss || invitation.quarantine >= self_.session_ttl_max);
  if (!is_whole || !is_safe) return;
  if (binding_.has_value()) {
    // A later attempt of one inviter says that its earlier ones are over.
    const bool is_same = binding_->founding.cluster == invitation.cluster;
    const bool replaces =
        binding_->inviter == from && binding_->attempt < invitation.attempt;
    if (!is_same && !replaces) return;
  }
  // An inviter that knows of no values may not have heard this node's offer.
  const uint64_t source = invitation.source != 0 ? invitation.source : source_;
  binding_ = Binding{.inviter = from,
                     .attempt = invitation.attempt,
                     .founding = {.cluster = invitation.cluster,
                                  .token_base = invitation.token_base,
                                  .quarantine = invitation.quarantine,
                                  .voters = voters,
                                  .source = source},
                     .until = now + Patience()};
  invitation_.reset();
  out.Send({.to = from,
            .address = inviter->second.address,
            .message = BirthAcceptance{.cluster = invitation.cluster}});
}

void Birth::Receive(NodeId from, const BirthAcceptance& acceptance) {
  if (!invitation_.has_value()) return;
  const Founding& founding = invitation_->founding;
  const bool is_founder = absl::c_any_of(
      founding.voters, [from](const Voter& voter) { return voter.id == from; });
  if (acceptance.cluster != founding.cluster || !is_founder) return;
  invitation_->accepted.insert(from);
}

std::optional<Birth::Founding> Birth::TakeFounding() {
  if (!invitation_.has_value()) return std::nullopt;
  if (invitation_->accepted.size() < candidates_.size()) return std::nullopt;
  Founding founding = std::move(invitation_->founding);
  *this = Birth();
  return founding;
}

ClusterId Birth::agreed_to() const {
  if (binding_.has_value()) return binding_->founding.cluster;
  return invitation_.has_value() ? invitation_->founding.cluster : ClusterId();
}

uint64_t Birth::agreed_source() const {
  return (binding_.has_value() ? binding_->founding : invitation_->founding)
      .source;
}

const Birth::Founding* Birth::FindBinding(ClusterId cluster) const {
  if (!binding_.has_value()) return nullptr;
  return binding_->founding.cluster == cluster ? &binding_->founding : nullptr;
}

SlowInstant Birth::NextDeadline() const {
  SlowInstant deadline = SlowInstant::Never();
  if (binding_.has_value()) deadline = binding_->until;
  if (invitation_.has_value()) {
    deadline = std::min(deadline, invitation_->next_send);
  } else if (Invites()) {
    deadline = std::min(deadline, not_before_);
  }
  return deadline;
}

}  // namespace cachalot
