#include <algorithm>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/consensus/quorum.h"
#include "engine/consensus/voters.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"

// What administrators order: that another voter leads, or that a member is
// kicked. The leader carries it out, and answers when it is done. To carry out
// an order again changes nothing, so who gets no answer asks again.

namespace cachalot {
namespace {

constexpr absl::Duration OrderInterval() { return absl::Milliseconds(10); }

ReadResult Refusal(Outcome outcome, std::string text) {
  text.resize(std::min(text.size(), limits::kReasonBytesMax));
  return {.outcome = outcome, .text = std::move(text)};
}

template <typename Command>
constexpr bool kGivesBack =
    std::is_same_v<Command, CloseSession> || std::is_same_v<Command, Release> ||
    std::is_same_v<Command, Withdraw>;

}  // namespace

// A read waits for proof that this node leads, an order for what it takes.
void Node::TakeRead(NodeId from, Read&& read) {
  if (!read.IsOrder()) {
    // Asked again: the answer to the first is on its way.
    if (!open_reads_.emplace(from, read.number).second) return;
    reads_[++last_read_] = {from, std::move(read)};
    consensus_.RequestRead(last_read_);
    return;
  }
  const bool is_known =
      std::any_of(orders_.begin(), orders_.end(), [&](const Order& order) {
        return order.from == from && order.read.number == read.number;
      });
  if (is_known || orders_.size() >= limits::kOrdersMax) return;
  orders_.push_back({.from = from, .read = std::move(read), .came = now_.slow});
  next_order_look_ = now_.slow + absl::Nanoseconds(1);
}

void Node::FireOrders(Outbox& out) {
  if (orders_.empty()) return;
  if (!consensus_.leads()) {
    orders_.clear();
    return;
  }
  next_order_look_ = now_.slow + OrderInterval();
  for (auto order = orders_.begin(); order != orders_.end();) {
    // Its caller has been told by now that the outcome is not known.
    const bool is_late =
        now_.slow - order->came >= options_.lease.request_timeout;
    std::optional<ReadResult> result;
    if (!is_late) result = CarryOut(*order, out);
    if (result.has_value()) {
      result->number = order->read.number;
      AnswerRead(order->from, *std::move(result), out);
    }
    order = is_late || result.has_value() ? orders_.erase(order) : order + 1;
  }
}

// Nothing if it is under way, or cannot begin yet.
std::optional<ReadResult> Node::CarryOut(Order& order, Outbox& out) {
  if (const auto* kick = std::get_if<KickRequest>(&order.read.what)) {
    return Kick(kick->member, order, out);
  }
  return TransferLeader(std::get<TransferLeaderRequest>(order.read.what), order,
                        out);
}

bool Node::IsMember(NodeId id) const {
  if (id == identity_.node || consensus_.IsVoter(id)) return true;
  const auto member = membership_.others().find(id);
  return member != membership_.others().end() &&
         member->second.state != MemberState::kLeft;
}

// "n2 (1ea2f691)".
std::string Node::NameOf(NodeId id) const {
  const auto member = membership_.others().find(id);
  std::string name;
  if (id == identity_.node) name = options_.name;
  if (member != membership_.others().end()) name = member->second.name;
  if (name.empty()) return id.ToShortString();
  return absl::StrCat(name, " (", id.ToShortString(), ")");
}

std::vector<MemberInfo> Node::InfoOf(NodeId id) const {
  std::vector<MemberInfo> members = Members();
  std::erase_if(members, [id](const MemberInfo& m) { return m.id != id; });
  return members;
}

// --- Another leader ---------------------------------------------------------

std::optional<ReadResult> Node::TransferLeader(
    const TransferLeaderRequest& what, Order& order, Outbox& out) {
  const NodeId self = identity_.node;
  const bool is_done = what.to.IsNone() ? what.from != self : what.to == self;
  if (is_done) {
    // Only then is it certain that the others follow.
    if (!consensus_.HasCommittedInTerm()) return std::nullopt;
    return ReadResult{.members = InfoOf(self), .term = consensus_.term()};
  }
  if (consensus_.is_handing_over()) return std::nullopt;
  if (!order.heir.IsNone()) {
    return Refusal(
        Outcome::kUnknown,
        absl::StrCat(NameOf(order.heir), " has not taken over in time; ",
                     NameOf(self), " leads on"));
  }
  if (!consensus_.CanChangeVoters()) return std::nullopt;
  const NodeId heir = what.to.IsNone() ? consensus_.FindHeir() : what.to;
  if (heir.IsNone()) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat(NameOf(self), " has the only vote"));
  }
  if (!IsMember(heir)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("no member has the id ", heir.ToString()));
  }
  if (!consensus_.IsVoter(heir)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat(NameOf(heir), " has no vote"));
  }
  if (!AnsweredLately(heir)) {
    return Refusal(Outcome::kUnavailable,
                   absl::StrCat(NameOf(heir), " does not answer the leader"));
  }
  const bool lags = consensus_.CloseSince(heir) == SlowInstant::Never() ||
                    now_.slow - consensus_.LastKept(heir) >=
                        options_.consensus.election_timeout;
  if (lags) {
    if (now_.slow - order.came < options_.lease.request_timeout / 2) {
      return std::nullopt;
    }
    return Refusal(
        Outcome::kUnavailable,
        absl::StrCat(NameOf(heir), " lacks too much of the log yet"));
  }
  order.heir = heir;
  consensus_.TransferTo(now_.slow, heir, out);
  return std::nullopt;
}

// --- Members that are kicked ------------------------------------------------
//
// The configuration lists them, so every later leader knows them, and those
// that start from a snapshot. From the entry that adds a member to the list on
// no leader appends a command of its sessions, but for those that give
// something back. So its locks end with the leases that they had, and no
// earlier: until then it may believe in them.

std::optional<ReadResult> Node::Kick(NodeId id, Order& order, Outbox& out) {
  const Configuration& configuration = consensus_.configuration();
  if (configuration.HasKicked(id)) return AwaitDeparture(id, order, out);
  if (!IsMember(id)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("no member has the id ", id.ToString()));
  }
  if (!consensus_.CanChangeVoters()) return std::nullopt;
  std::vector<Voter> voters = configuration.voters;
  if (consensus_.IsVoter(id)) {
    std::optional<std::vector<Voter>> others =
        ChooseVoters(voters, JudgeVoters(id), options_.consensus.voters_max);
    if (!others.has_value()) {
      return Refusal(Outcome::kRefused,
                     absl::StrCat(NameOf(id),
                                  " has the only vote: the cluster would end"));
    }
    voters = *std::move(others);
  }
  // The change itself needs a majority of both lists, and what follows one of
  // the new list.
  const auto answers = [this](NodeId voter) { return Answers(voter); };
  if (!HasMajority(configuration.voters, answers) ||
      !HasMajority(voters, answers)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("too few voters answer: without ", NameOf(id),
                                " the majority would be lost"));
  }
  Note([&] { return absl::StrCat("asked to kick ", NameOf(id)); });
  consensus_.ChangeVoters(now_.slow, std::move(voters), id);
  return std::nullopt;
}

// The vote is gone when the second step of the change is committed. A member
// that can be reached then gives its locks back within a few round trips.
std::optional<ReadResult> Node::AwaitDeparture(NodeId kicked, Order& order,
                                               Outbox& out) {
  if (!consensus_.configuration_settled() || !consensus_.HasAppliedAll()) {
    return std::nullopt;
  }
  if (!order.committed.has_value()) {
    order.committed = now_.slow;
    TellKicked(kicked, out);
  }
  const std::optional<ClusterTime> end = table_.SessionEndOf(kicked);
  if (!end.has_value()) return ReadResult{.members = InfoOf(kicked)};
  const absl::Duration patience = options_.consensus.election_timeout;
  if (now_.slow - *order.committed < patience) return std::nullopt;
  // A session that is overdue is about to be expired.
  return ReadResult{.members = InfoOf(kicked),
                    .remaining = std::max(*end - consensus_.TimeAt(now_.slow),
                                          absl::Milliseconds(1))};
}

void Node::TellKicked(NodeId id, Outbox& out) {
  out.Send({.to = id,
            .message = Redirect{.term = consensus_.term(),
                                .leader = identity_.node,
                                .address = options_.address,
                                .was_kicked = true}});
}

void Node::DropCommandsOfKicked() {
  const Configuration& configuration = consensus_.configuration();
  if (configuration.kicked.empty()) return;
  std::erase_if(proposals_, [&](const LockCommand& command) {
    return std::visit(
        [&](const auto& body) {
          if constexpr (kGivesBack<std::decay_t<decltype(body)>> ||
                        !requires { body.session; }) {
            return false;
          } else {
            return configuration.HasKicked(body.session.node);
          }
        },
        command);
  });
}

// Heard from the leader, or read in the log. The driver has this node leave.
void Node::NoteKicked() {
  if (was_kicked_ || identity_.cluster.IsNone()) return;
  was_kicked_ = true;
  comes_back_ = false;
  Note([] { return "kicked out of the cluster"; });
  Observe([] { return Kicked{}; });
}

}  // namespace cachalot
