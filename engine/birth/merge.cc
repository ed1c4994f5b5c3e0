#include "engine/birth/merge.h"

#include <algorithm>
#include <tuple>

#include "engine/types/limits.h"

namespace cachalot {
namespace {

// How many grants the guest may still make until it ends.
constexpr uint64_t kGrantsAhead = uint64_t{1} << 19;

}  // namespace

bool Merge::GivesWay(Rank first, Rank second) {
  using enum ClusterUse::Stake;
  const ClusterUse::Stake stake = first.use.stake;
  if ((stake == kAbandoned) != (second.use.stake == kAbandoned))
    return stake == kAbandoned;
  if (stake == kProtected || stake == kSuccessor) return false;
  if (stake == kNothing && second.use.stake == kProtected) return true;
  // Whatever its size, a newcomer has nothing to lose.
  const auto is_newcomer = [](const ClusterUse& own, const ClusterUse& other) {
    return !own.is_used && other.is_used && own.age < other.age;
  };
  if (is_newcomer(first.use, second.use)) return true;
  if (is_newcomer(second.use, first.use)) return false;
  return std::tie(first.voters, first.use.is_used, first.use.age,
                  second.cluster) < std::tie(second.voters, second.use.is_used,
                                             second.use.age, first.cluster);
}

// --- For each member ---------------------------------------------------------

bool Merge::NoteMet(ClusterId cluster, const Contact& contact) {
  const auto found = contacts_.find(cluster);
  const bool is_new = found == contacts_.end();
  if (is_new && contacts_.size() >= kContactsMax) return false;
  const Contact before = is_new ? contact : found->second;
  const bool is_told = is_new || contact.merges != before.merges ||
                       contact.met - before.told >= ReminderInterval();
  // Whichever cluster was there before has gone over to this one.
  if (!contact.is_of_ours) NoteMemberAt(contact.address);
  Contact& known = contacts_[cluster];
  known = contact;
  if (known.address.IsNone()) known.address = before.address;
  known.told = is_told ? contact.met : before.told;
  return is_told;
}

const Merge::Contact* Merge::Find(ClusterId cluster) const {
  const auto found = contacts_.find(cluster);
  return found == contacts_.end() ? nullptr : &found->second;
}

std::vector<ClusterId> Merge::TakeGone(SlowInstant now) {
  std::vector<ClusterId> gone;
  for (const auto& [cluster, contact] : contacts_) {
    if (contact.met + Memory() <= now) gone.push_back(cluster);
  }
  for (const ClusterId& cluster : gone) {
    contacts_.erase(cluster);
    questions_.erase(cluster);
  }
  return gone;
}

void Merge::NoteMemberAt(const Address& address) {
  for (auto& [cluster, contact] : contacts_) {
    if (!contact.merges && contact.address == address)
      contact.met = contact.met - Memory();
  }
}

SlowInstant Merge::NextDeadline() const {
  SlowInstant next = SlowInstant::Never();
  for (const auto& [cluster, contact] : contacts_) {
    next = std::min(next, contact.met + Memory());
  }
  return next;
}

// --- For leaders -------------------------------------------------------------

std::optional<MergeQuestion> Merge::Ask(SlowInstant now, const Standing& ours,
                                        ClusterId host, uint64_t number) {
  if (!contacts_.contains(host)) return std::nullopt;
  const auto last = questions_.find(host);
  if (last != questions_.end() && now - last->second.asked < AnswerPatience()) {
    return std::nullopt;
  }
  questions_[host] = {.number = number, .asked = now};
  const uint64_t floor =
      std::min(ours.last_token.number() + kGrantsAhead * ours.token_step,
               limits::kTokenFloorMax);
  return MergeQuestion{.guest = ours.cluster,
                       .host = host,
                       .number = number,
                       .voters = static_cast<uint32_t>(ours.voters),
                       .welcome = ours.welcome,
                       .token_floor = FencingToken(floor),
                       .use = ours.use};
}

// Committed each time, although an earlier welcome may be high enough: so the
// guest ends only for a cluster that has a majority now.
std::optional<WelcomeCluster> Merge::Receive(const Standing& ours,
                                             const MergeQuestion& question) {
  if (!GivesWay({question.guest, question.voters, question.use},
                {ours.cluster, ours.voters, ours.use})) {
    return std::nullopt;
  }
  const bool has_room =
      guests_.size() < kContactsMax || guests_.contains(question.guest);
  if (!has_room) return std::nullopt;
  // Above those that are on their way, too: each guest is answered once its own
  // is committed.
  uint64_t highest = std::max(ours.welcome, question.welcome);
  for (const auto& [cluster, guest] : guests_) {
    highest = std::max(highest, guest.welcome);
  }
  if (highest >= limits::kWelcomeMax) return std::nullopt;
  guests_[question.guest] = {.question = question, .welcome = highest + 1};
  return WelcomeCluster{.number = highest + 1,
                        .token_floor = question.token_floor};
}

std::vector<MergeAnswer> Merge::TakeAnswers(const Standing& ours) {
  std::vector<MergeAnswer> answers;
  for (const auto& [cluster, guest] : guests_) {
    if (guest.welcome > ours.welcome) continue;
    answers.push_back({.guest = cluster,
                       .host = ours.cluster,
                       .number = guest.question.number,
                       .voters = static_cast<uint32_t>(ours.voters),
                       .welcome = guest.welcome,
                       .use = ours.use});
  }
  for (const MergeAnswer& answer : answers) guests_.erase(answer.guest);
  return answers;
}

bool Merge::HasAsked(SlowInstant now, const MergeAnswer& answer) const {
  const auto question = questions_.find(answer.host);
  return question != questions_.end() &&
         question->second.number == answer.number &&
         now - question->second.asked < AnswerPatience();
}

std::optional<EndCluster> Merge::Receive(const Standing& ours,
                                         const MergeAnswer& answer) {
  const Contact* const contact = Find(answer.host);
  // Sizes may have changed since the question.
  const bool ends = contact != nullptr && answer.welcome > ours.welcome &&
                    GivesWay({ours.cluster, ours.voters, ours.use},
                             {answer.host, answer.voters, answer.use});
  if (!ends) return std::nullopt;
  return EndCluster{.successor = answer.host,
                    .number = answer.welcome,
                    .address = contact->address};
}

void Merge::StopLeading() {
  guests_.clear();
  questions_.clear();
}

}  // namespace cachalot
