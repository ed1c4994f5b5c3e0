#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/check.h"
#include "engine/node/node.h"
#include "engine/types/fingerprint.h"
#include "engine/wire/codec.h"

// What can be seen of a node from outside. Nothing here changes it.

namespace cachalot {

std::vector<MemberInfo> Node::Members() const {
  std::vector<MemberInfo> members;
  const auto add = [&](const MemberFact& fact) {
    MemberInfo& member = members.emplace_back();
    member.id = fact.id;
    member.name = fact.name;
    member.address = fact.address;
    member.state = fact.state;
    if (fact.id == consensus_.leader()) {
      member.role = MemberRole::kLeader;
    } else if (consensus_.IsVoter(fact.id)) {
      member.role = MemberRole::kVoter;
    } else if (consensus_.AddressOf(fact.id).has_value() ||
               (fact.id == identity_.node && !consensus_.leader().IsNone())) {
      member.role = MemberRole::kLearner;
    }
  };
  add(membership_.self());
  for (const auto& [id, fact] : membership_.others()) add(fact);
  std::sort(
      members.begin(), members.end(),
      [](const MemberInfo& a, const MemberInfo& b) { return a.id < b.id; });
  return members;
}

void Node::CheckInvariants() const {
  membership_.CheckInvariants();
  consensus_.CheckInvariants();
  table_.CheckInvariants();
  client_.CheckInvariants();
  for (const Outgoing& outgoing : withheld_) {
    CHECK(outgoing.after > consensus_.saved());
  }
}

uint64_t Node::Fingerprint() const {
  class Fingerprint hash;
  hash.Add(identity_.node).Add(identity_.cluster).Add(identity_.token_base);
  hash.Add(static_cast<uint64_t>(phase_)).Add(uint64_t{identity_saved_});
  hash.Add(random_).Add(deadline_.slow).Add(deadline_.fast);
  hash.Add(membership_.Fingerprint()).Add(consensus_.Fingerprint());
  hash.Add(table_.Fingerprint()).Add(client_.Fingerprint());
  hash.Add(uint64_t{table_.is_encoding()}).Add(uint64_t{decoder_.has_value()});
  hash.Add(uint64_t{old_tables_.size()}).Add(uint64_t{applied_in_turn_});
  hash.Add(uint64_t{listed_in_turn_});
  hash.Add(encoded_at_).Add(next_slice_).Add(next_turn_);
  hash.Add(birth_.Fingerprint()).Add(uint64_t{is_founder_});
  hash.Add(loss_proof_.Fingerprint());
  hash.Add(survivors_.Fingerprint());
  memory_.AddTo(hash);
  hash.Add(lost_by_order_)
      .Add(founds_not_before_)
      .Add(next_votes_asked_)
      .Add(votes_asked_of_)
      .Add(next_order_look_);
  hash.Add(to_seek_.value_or(absl::InfiniteDuration()));
  hash.Add(identity_.quarantine);
  hash.Add(uint64_t{memory_is_saved_}).Add(uint64_t{peers_have_changed_});
  hash.Add(next_peers_).Add(next_founder_ask_);
  hash.Add(next_join_ask_).Add(unbind_at_).Add(tokens_seen_);
  witness_.AddTo(hash);
  hash.Add(uint64_t{FlagsOf(profile_)});
  roster_.AddTo(hash);
  hash.Add(last_led_.value_or(SlowInstant::Never()));
  hash.Add(told_of_leader_.value_or(SlowInstant::Never()));
  hash.Add(uint64_t{introduced_as_led_}).Add(leader_guess_).Add(next_guess_);
  hash.Add(uint64_t{guess_answers_}).Add(majority_.Fingerprint());
  for (const NodeId& asked : asked_) hash.Add(asked);
  AddGathered(hash);
  hash.Add(uint64_t{withheld_.size()});
  for (const Outgoing& outgoing : withheld_) {
    hash.Add(outgoing.to).Add(outgoing.after);
    hash.Add(Encode(Envelope{.message = outgoing.message}));
  }
  hash.Add(last_read_);
  for (const auto& [number, asked] : reads_) {
    hash.Add(number).Add(asked.first).Add(asked.second.number);
  }
  for (const Order& order : orders_) {
    hash.Add(order.from).Add(order.read.number).Add(order.came);
    hash.Add(order.heir).Add(order.committed.value_or(SlowInstant::Never()));
  }
  hash.Add(uint64_t{was_kicked_});
  hash.Add(expiry_term_)
      .Add(expiry_proposed_)
      .Add(expiry_not_before_)
      .Add(next_voter_review_);
  hash.Add(uint64_t{parting_.has_value()});
  hash.Add(uint64_t{comes_back_} * 2 + uint64_t{has_handed_over_});
  hash.Add(leave_by_)
      .Add(next_leave_intent_)
      .Add(last_arrival_)
      .Add(leave_asked_of_)
      .Add(stall_remembered_until_);
  for (const Address& address : deserted_) hash.Add(address.ToString());
  hash.Add(merge_.Fingerprint()).Add(uint64_t{farewell_.has_value()});
  if (farewell_.has_value()) {
    hash.Add(farewell_->ended.successor).Add(farewell_->until);
    hash.Add(farewell_->next_telling);
    for (const NodeId& member : farewell_->untold) hash.Add(member);
  }
  for (const ClusterId& cluster : ends_seen_) hash.Add(cluster);
  hash.Add(introductions_since_).Add(static_cast<uint64_t>(introductions_));
  for (const Address& address : other_names_) hash.Add(address.ToString());
  hash.Add(uint64_t{standing_.has_session} * 4 +
           uint64_t{standing_.has_leader} * 2 + uint64_t{standing_.joined});
  return hash.value();
}

// What has been gathered in this turn: most often nothing.
void Node::AddGathered(class Fingerprint& hash) const {
  hash.Add(flush_by_).Add(uint64_t{proposals_.size()});
  if (!proposals_.empty()) hash.Add(EncodeCommands(proposals_));
  hash.Add(uint64_t{forward_.commands.size()});
  if (!forward_.commands.empty()) hash.Add(EncodeCommands(forward_.commands));
  for (const Read& read : forward_.reads) hash.Add(read.number);
  for (const auto& [peer, replies] : replies_) {
    hash.Add(peer).Add(Encode(Envelope{.message = replies}));
  }
}

}  // namespace cachalot
