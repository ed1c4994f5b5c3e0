#include "engine/requests/admin_requests.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "engine/consensus/quorum.h"
#include "engine/consensus/voters.h"
#include "engine/core/upgrade.h"
#include "engine/core/voter_health.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

constexpr absl::Duration OrderInterval() { return absl::Milliseconds(10); }

ReadResult Refusal(Outcome outcome, std::string text) {
  text.resize(std::min(text.size(), limits::kReasonBytesMax));
  return {.outcome = outcome, .text = std::move(text)};
}

bool IsMember(const NodeCore& core, NodeId id) {
  if (id == core.id() || core.consensus.IsVoter(id)) return true;
  const auto member = core.membership.others().find(id);
  return member != core.membership.others().end() &&
         member->second.state != MemberState::kLeft;
}

// "n2 (1ea2f691)".
std::string NameOf(const NodeCore& core, NodeId id) {
  const auto member = core.membership.others().find(id);
  std::string name;
  if (id == core.id()) name = core.options.name;
  if (member != core.membership.others().end()) name = member->second.name;
  if (name.empty()) return id.ToShortString();
  return absl::StrCat(name, " (", id.ToShortString(), ")");
}

std::vector<MemberInfo> InfoOf(const NodeCore& core, NodeId id) {
  std::vector<MemberInfo> members = core.Members();
  std::erase_if(members, [id](const MemberInfo& m) { return m.id != id; });
  return members;
}

std::optional<ReadResult> FinalizeUpgrade(NodeCore& core,
                                          const FinalizeUpgradeRequest& request,
                                          SlowInstant came) {
  const uint32_t features = core.options.features;
  if (((features | request.features) & ~core.consensus.committed_features()) ==
      0)
    return ReadResult();
  if (!core.consensus.CanChangeVoters()) return std::nullopt;
  UpgradeObstacles obstacles = FindUpgradeObstacles(core, came);
  if ((request.features & ~features) != 0)
    obstacles.older.push_back(core.options.name);
  if (!obstacles.older.empty()) {
    return Refusal(Outcome::kRefused,
                   "some members run an older release; upgrade them first: " +
                       absl::StrJoin(obstacles.older, ", "));
  }
  if (obstacles.silent.empty()) {
    core.consensus.EnableFeatures(core.now.slow, features);
  } else if (core.now.slow - came >= core.options.lease.request_timeout / 2) {
    return Refusal(Outcome::kRefused,
                   "some voters do not answer; start or kick them first: " +
                       absl::StrJoin(obstacles.silent, ", "));
  }
  return std::nullopt;
}

}  // namespace

void AdminRequests::AddOrder(const NodeCore& core, NodeId from, Read&& read) {
  const bool is_known = std::ranges::any_of(orders_, [&](const Order& order) {
    return order.from == from && order.read.number == read.number;
  });
  if (is_known || orders_.size() >= limits::kOrdersMax) return;
  orders_.push_back(
      {.from = from, .read = std::move(read), .came = core.now.slow});
  next_order_look_ = core.now.slow + absl::Nanoseconds(1);
}

void AdminRequests::FireOrders(NodeCore& core) {
  if (orders_.empty()) return;
  if (!core.consensus.leads()) {
    orders_.clear();
    return;
  }
  next_order_look_ = core.now.slow + OrderInterval();
  for (auto order = orders_.begin(); order != orders_.end();) {
    // Its caller has been told by now that the outcome is not known.
    if (core.now.slow - order->came >= core.options.lease.request_timeout) {
      order = orders_.erase(order);
    } else if (std::optional<ReadResult> result = CarryOut(core, *order)) {
      result->number = order->read.number;
      core.AnswerRead(order->from, *std::move(result));
      order = orders_.erase(order);
    } else {
      ++order;
    }
  }
}

// Nothing if it is under way, or cannot begin yet.
std::optional<ReadResult> AdminRequests::CarryOut(NodeCore& core,
                                                  Order& order) {
  if (const auto* kick = std::get_if<KickRequest>(&order.read.what)) {
    return Kick(core, kick->member, order);
  }
  if (const auto* finalize =
          std::get_if<FinalizeUpgradeRequest>(&order.read.what)) {
    return FinalizeUpgrade(core, *finalize, order.came);
  }
  return TransferLeader(core, std::get<TransferLeaderRequest>(order.read.what),
                        order);
}

std::optional<ReadResult> AdminRequests::TransferLeader(
    NodeCore& core, const TransferLeaderRequest& what, Order& order) {
  const NodeId self = core.id();
  const bool is_done = what.to.IsNone() ? what.from != self : what.to == self;
  if (is_done) {
    // Only then is it certain that the others follow.
    if (!core.consensus.HasCommittedInTerm()) return std::nullopt;
    return ReadResult{.members = InfoOf(core, self),
                      .term = core.consensus.term()};
  }
  if (core.consensus.is_handing_over()) return std::nullopt;
  if (!order.heir.IsNone()) return ConfirmFailedTransfer(core, order);
  if (!core.consensus.CanChangeVoters()) return std::nullopt;
  const NodeId heir = what.to.IsNone() ? core.consensus.FindHeir() : what.to;
  if (heir.IsNone()) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat(NameOf(core, self), " is the only voter"));
  }
  if (!IsMember(core, heir)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("no member has the id ", heir.ToString()));
  }
  if (!core.consensus.IsVoter(heir)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat(NameOf(core, heir), " is not a voter"));
  }
  if (!core.AnsweredLately(heir)) {
    return Refusal(
        Outcome::kUnavailable,
        absl::StrCat(NameOf(core, heir), " does not answer the leader"));
  }
  if (!core.KeepsUp(heir)) {
    if (core.now.slow - order.came < core.options.lease.request_timeout / 2) {
      return std::nullopt;
    }
    return Refusal(
        Outcome::kUnavailable,
        absl::StrCat(NameOf(core, heir), " is too far behind in the log"));
  }
  order.heir = heir;
  core.consensus.TransferTo(core.now.slow, heir, core.out);
  return std::nullopt;
}

// The heir may still be about to stand. It is not if it answers, in this term,
// what was sent to it after the request to take over.
std::optional<ReadResult> AdminRequests::ConfirmFailedTransfer(
    const NodeCore& core, Order& order) {
  if (!order.ended.has_value()) {
    order.ended = core.now.slow;
    order.last_round = core.consensus.last_round();
  }
  const std::string heir = NameOf(core, order.heir);
  const std::string self = NameOf(core, core.id());
  if (core.consensus.AnsweredRound(order.heir) > order.last_round) {
    return Refusal(Outcome::kUnknown,
                   absl::StrCat(heir, " did not take over in time; ", self,
                                " remains the leader"));
  }
  if (core.now.slow - *order.ended < core.consensus.SavePatience())
    return std::nullopt;
  return Refusal(
      Outcome::kUnknown,
      absl::StrCat(heir, " did not take over in time and does not answer; ",
                   self, " leads now, but may yet be replaced"));
}

// The configuration lists them, so every later leader knows them, and those
// that start from a snapshot. From the entry that adds a member to the list on
// no leader appends a command of its sessions, but for those that give
// something back. So its locks end with the leases that they had, and no
// earlier: until then it may believe in them.
std::optional<ReadResult> AdminRequests::Kick(NodeCore& core, NodeId id,
                                              Order& order) {
  const Configuration& configuration = core.consensus.configuration();
  if (configuration.HasKicked(id)) return AwaitDeparture(core, id, order);
  if (!IsMember(core, id)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("no member has the id ", id.ToString()));
  }
  if (!core.consensus.CanChangeVoters()) return std::nullopt;
  std::vector<Voter> voters = configuration.voters;
  if (core.consensus.IsVoter(id)) {
    std::optional<std::vector<Voter>> others = ChooseVoters(
        voters, JudgeVoters(core, id), core.options.consensus.voters_max);
    if (!others.has_value()) {
      return Refusal(Outcome::kRefused,
                     absl::StrCat(NameOf(core, id),
                                  " is the only voter: the cluster would end"));
    }
    voters = *std::move(others);
  }
  // The change itself needs a majority of both lists, and what follows one of
  // the new list.
  const auto answers = [&](NodeId voter) { return core.Answers(voter); };
  if (!HasMajority(configuration.voters, answers) ||
      !HasMajority(voters, answers)) {
    return Refusal(Outcome::kRefused,
                   absl::StrCat("too few voters answer: without ",
                                NameOf(core, id), " the quorum would be lost"));
  }
  // One of them may have failed a moment ago.
  const auto is_confirmed = [&](NodeId voter) {
    return core.AnswersSince(voter, order.came);
  };
  if (!HasMajority(voters, is_confirmed)) return std::nullopt;
  core.Note([&] { return absl::StrCat("asked to kick ", NameOf(core, id)); });
  core.consensus.ChangeVoters(core.now.slow, std::move(voters), id);
  return std::nullopt;
}

// The vote is gone when the second step of the change is committed. A member
// that can be reached then gives its locks back within a few round trips.
std::optional<ReadResult> AdminRequests::AwaitDeparture(NodeCore& core,
                                                        NodeId kicked,
                                                        Order& order) {
  if (!core.consensus.configuration_settled() ||
      !core.consensus.HasAppliedAll()) {
    return std::nullopt;
  }
  if (!order.committed.has_value()) {
    order.committed = core.now.slow;
    core.TellKicked(kicked);
  }
  const std::optional<ClusterTime> end = core.table().SessionEndOf(kicked);
  if (!end.has_value()) return ReadResult{.members = InfoOf(core, kicked)};
  const absl::Duration patience = core.consensus.election_timeout();
  if (core.now.slow - *order.committed < patience) return std::nullopt;
  // A session that is overdue is about to be expired.
  return ReadResult{
      .members = InfoOf(core, kicked),
      .remaining = std::max(*end - core.consensus.TimeAt(core.now.slow),
                            absl::Milliseconds(1))};
}

}  // namespace cachalot
