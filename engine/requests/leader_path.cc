#include "engine/requests/leader_path.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"

namespace cachalot {
namespace {

// Slow commits lengthen the patience up to this. An outage looks like a slow
// commit too, and must not delay the failover after it by much.
constexpr absl::Duration SlowAnswerMax() { return absl::Milliseconds(500); }
// Between two tests of a direct path that is cut.
constexpr absl::Duration RetestInterval() { return absl::Seconds(1); }

}  // namespace

absl::Duration LeaderPath::Patience(const NodeCore& core) {
  return std::max(core.consensus.election_timeout(),
                  std::min(2 * core.client.answer_time(), SlowAnswerMax()));
}

void LeaderPath::Aim(NodeCore& core, NodeId leader, NodeId witness) {
  if (leader == core.id()) leader = NodeId();
  if (leader != leader_) {
    *this = LeaderPath();
    leader_ = leader;
    core.detours.SetOwn(leader_, NodeId());
  }
  if (!witness.IsNone()) witness_ = witness;
}

void LeaderPath::NoteAsked(const NodeCore& core, NodeId to) {
  if (to != leader_ || give_up_at_ != SlowInstant::Never()) return;
  const absl::Duration patience = Patience(core);
  const SlowInstant in_doubt = core.now.slow + patience;
  if (!is_cut_) next_test_ = in_doubt;
  give_up_at_ = in_doubt + patience;
}

void LeaderPath::NoteAnswer(NodeCore& core, NodeId from, bool is_relayed) {
  if (from != leader_) return;
  give_up_at_ = SlowInstant::Never();
  if (is_cut_ && is_relayed) {
    is_relayed_ = true;
    return;
  }
  next_test_ = SlowInstant::Never();
  is_cut_ = is_relayed_ = false;
  if (core.detours.own_relay().IsNone()) return;
  core.Note([] { return "the leader answers directly -> no relay"; });
  core.detours.SetOwn(leader_, NodeId());
  // So the leader learns of the new path.
  core.client.AskAgain(core.now.fast);
}

void LeaderPath::Fire(NodeCore& core) {
  const SlowInstant now = core.now.slow;
  if (NextDeadline() > now) return;
  if (next_test_ <= now) {
    core.out.Send({.to = leader_, .message = Forward()});
    next_test_ = is_cut_ ? now + RetestInterval() : SlowInstant::Never();
    // This node may be late, and the test gets its full time.
    if (!is_cut_) give_up_at_ = now + Patience(core);
  }
  if (give_up_at_ > now) return;
  give_up_at_ = SlowInstant::Never();
  next_test_ = std::min(next_test_, now + RetestInterval());
  is_cut_ = true;
  is_relayed_ = false;
  const NodeId relay = ChooseRelay(core);
  if (relay == core.detours.own_relay()) return;
  core.Note([&] {
    return absl::StrCat("the leader does not answer -> ask ",
                        relay.IsNone()
                            ? "directly"
                            : "through " + core.membership.NameOf(relay));
  });
  core.detours.SetOwn(leader_, relay);
  core.client.AskAgain(core.now.fast);
}

// The witness is known to reach both ends. Otherwise any member will do that
// this node has heard, and another one after that.
NodeId LeaderPath::ChooseRelay(NodeCore& core) const {
  std::vector<NodeId> relays;
  for (const auto& [id, fact] : core.membership.others()) {
    if (id != leader_ && fact.state <= MemberState::kSuspect &&
        core.roster.Find(id) != nullptr) {
      relays.push_back(id);
    }
  }
  if (relays.size() > 1) std::erase(relays, core.detours.own_relay());
  if (relays.empty()) return {};
  if (std::ranges::contains(relays, witness_)) return witness_;
  return relays[core.random.Below(relays.size())];
}

}  // namespace cachalot
