#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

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
  if (read.IsOrder()) {
    AddOrder(from, std::move(read));
  } else {
    read_queue_.AddRead(core_, from, std::move(read));
  }
}

void Node::AddOrder(NodeId from, Read&& read) {
  const bool is_known =
      std::any_of(orders_.begin(), orders_.end(), [&](const Order& order) {
        return order.from == from && order.read.number == read.number;
      });
  if (is_known || orders_.size() >= limits::kOrdersMax) return;
  orders_.push_back(
      {.from = from, .read = std::move(read), .came = core_.now.slow});
  next_order_look_ = core_.now.slow + absl::Nanoseconds(1);
}

void Node::FireOrders() {
  if (orders_.empty()) return;
  if (!core_.consensus.leads()) {
    orders_.clear();
    return;
  }
  next_order_look_ = core_.now.slow + OrderInterval();
  for (auto order = orders_.begin(); order != orders_.end();) {
    // Its caller has been told by now that the outcome is not known.
    const bool is_late =
        core_.now.slow - order->came >= core_.options.lease.request_timeout;
    std::optional<ReadResult> result;
    if (!is_late) result = CarryOut(*order);
    if (result.has_value()) {
      result->number = order->read.number;
      core_.AnswerRead(order->from, *std::move(result));
    }
    order = is_late || result.has_value() ? orders_.erase(order) : order + 1;
  }
}

// Nothing if it is under way, or cannot begin yet.
std::optional<ReadResult> Node::CarryOut(Order& order) {
  if (const auto* kick = std::get_if<KickRequest>(&order.read.what)) {
    return Kick(kick->member, order);
  }
  return TransferLeader(std::get<TransferLeaderRequest>(order.read.what),
                        order);
}

bool Node::IsMember(NodeId id) const {
  if (id == core_.id() || core_.consensus.IsVoter(id)) return true;
  const auto member = core_.membership.others().find(id);
  return member != core_.membership.others().end() &&
         member->second.state != MemberState::kLeft;
}

// "n2 (1ea2f691)".
std::string Node::NameOf(NodeId id) const {
  const auto member = core_.membership.others().find(id);
  std::string name;
  if (id == core_.id()) name = core_.options.name;
  if (member != core_.membership.others().end()) name = member->second.name;
  if (name.empty()) return id.ToShortString();
  return absl::StrCat(name, " (", id.ToShortString(), ")");
}

std::vector<MemberInfo> Node::InfoOf(NodeId id) const {
  std::vector<MemberInfo> members = core_.Members();
  std::erase_if(members, [id](const MemberInfo& m) { return m.id != id; });
  return members;
}

// --- Another leader ---------------------------------------------------------

std::optional<ReadResult> Node::TransferLeader(
    const TransferLeaderRequest& what, Order& order) {
  const NodeId self = core_.id();
  const bool is_done = what.to.IsNone() ? what.from != self : what.to == self;
  if (is_done) {
    // Only then is it certain that the others follow.
    if (!core_.consensus.HasCommittedInTerm()) return std::nullopt;
    return ReadResult{.members = InfoOf(self), .term = core_.consensus.term()};
  }
  if (core_.consensus.is_handing_over()) return std::nullopt;
  if (!order.heir.IsNone()) {
    return Refusal(
        Outcome::kUnknown,
        absl::StrCat(NameOf(order.heir), " has not taken over in time; ",
                     NameOf(self), " leads on"));
  }
  if (!core_.consensus.CanChangeVoters()) return std::nullopt;
  const NodeId heir = what.to.IsNone() ? core_.consensus.FindHeir() : what.to;
  if (heir.IsNone()) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat(NameOf(self), " has the only vote"));
  }
  if (!IsMember(heir)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("no member has the id ", heir.ToString()));
  }
  if (!core_.consensus.IsVoter(heir)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat(NameOf(heir), " has no vote"));
  }
  if (!core_.AnsweredLately(heir)) {
    return Refusal(Outcome::kUnavailable,
                   absl::StrCat(NameOf(heir), " does not answer the leader"));
  }
  const bool lags = core_.consensus.CloseSince(heir) == SlowInstant::Never() ||
                    core_.now.slow - core_.consensus.LastKept(heir) >=
                        core_.options.consensus.election_timeout;
  if (lags) {
    if (core_.now.slow - order.came < core_.options.lease.request_timeout / 2) {
      return std::nullopt;
    }
    return Refusal(
        Outcome::kUnavailable,
        absl::StrCat(NameOf(heir), " lacks too much of the log yet"));
  }
  order.heir = heir;
  core_.consensus.TransferTo(core_.now.slow, heir, core_.out);
  return std::nullopt;
}

// --- Members that are kicked ------------------------------------------------
//
// The configuration lists them, so every later leader knows them, and those
// that start from a snapshot. From the entry that adds a member to the list on
// no leader appends a command of its sessions, but for those that give
// something back. So its locks end with the leases that they had, and no
// earlier: until then it may believe in them.

std::optional<ReadResult> Node::Kick(NodeId id, Order& order) {
  const Configuration& configuration = core_.consensus.configuration();
  if (configuration.HasKicked(id)) return AwaitDeparture(id, order);
  if (!IsMember(id)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("no member has the id ", id.ToString()));
  }
  if (!core_.consensus.CanChangeVoters()) return std::nullopt;
  std::vector<Voter> voters = configuration.voters;
  if (core_.consensus.IsVoter(id)) {
    std::optional<std::vector<Voter>> others = ChooseVoters(
        voters, JudgeVoters(core_, id), core_.options.consensus.voters_max);
    if (!others.has_value()) {
      return Refusal(Outcome::kRefused,
                     absl::StrCat(NameOf(id),
                                  " has the only vote: the cluster would end"));
    }
    voters = *std::move(others);
  }
  // The change itself needs a majority of both lists, and what follows one of
  // the new list.
  const auto answers = [this](NodeId voter) { return core_.Answers(voter); };
  if (!HasMajority(configuration.voters, answers) ||
      !HasMajority(voters, answers)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("too few voters answer: without ", NameOf(id),
                                " the majority would be lost"));
  }
  core_.Note([&] { return absl::StrCat("asked to kick ", NameOf(id)); });
  core_.consensus.ChangeVoters(core_.now.slow, std::move(voters), id);
  return std::nullopt;
}

// The vote is gone when the second step of the change is committed. A member
// that can be reached then gives its locks back within a few round trips.
std::optional<ReadResult> Node::AwaitDeparture(NodeId kicked, Order& order) {
  if (!core_.consensus.configuration_settled() ||
      !core_.consensus.HasAppliedAll()) {
    return std::nullopt;
  }
  if (!order.committed.has_value()) {
    order.committed = core_.now.slow;
    core_.TellKicked(kicked);
  }
  const std::optional<ClusterTime> end = core_.table().SessionEndOf(kicked);
  if (!end.has_value()) return ReadResult{.members = InfoOf(kicked)};
  const absl::Duration patience = core_.options.consensus.election_timeout;
  if (core_.now.slow - *order.committed < patience) return std::nullopt;
  // A session that is overdue is about to be expired.
  return ReadResult{
      .members = InfoOf(kicked),
      .remaining = std::max(*end - core_.consensus.TimeAt(core_.now.slow),
                            absl::Milliseconds(1))};
}

void Node::DropCommandsOfKicked() {
  const Configuration& configuration = core_.consensus.configuration();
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
  if (was_kicked_ || core_.identity.cluster.IsNone()) return;
  was_kicked_ = true;
  comes_back_ = false;
  core_.Note([] { return "kicked out of the cluster"; });
  core_.Observe([] { return Kicked{}; });
}

}  // namespace cachalot
