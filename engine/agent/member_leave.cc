#include "engine/agent/member_leave.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"

namespace cachalot {
namespace {

// The agent's own revocations take turns with the requests of its clients.
constexpr uint64_t kOwnCaller = kEmbedder.value() + 1;

// A client with a lock learns of the leave within a second, and dials the other
// agents after at most another.
constexpr absl::Duration kTimeToMove = absl::Seconds(4);

// A script or a plain HTTP client has no agent, and any other serves it.
bool HoldsThroughThisAgent(const ClientConnection& client) {
  return client.is_open && client.greets && client.named > 0;
}

bool HasConnectedHolders(const AgentCore& core) {
  return std::ranges::any_of(core.clients.all() | std::views::values,
                             HoldsThroughThisAgent);
}

// A client that was asked to release its lock must learn that it has.
bool IsReleaseOfClient(const NodeCall& call) {
  return call.is<ReleaseCall>() && !call.origin.client.is_embedder;
}

}  // namespace

bool MemberLeave::AddOrder(AgentCore& core, const LeaveBegun& order) {
  const bool is_first = !has_begun();
  if (is_first) {
    pending_ = {.terms = order.terms,
                .by = core.now.fast + core.options.lease.leave_timeout};
    if (order.terms.lets_clients_move && HasConnectedHolders(core)) {
      pending_->moves_until = core.now.fast + kTimeToMove;
      pending_->by = pending_->by + kTimeToMove;
    }
  }
  pending_->orders.push_back(order.how);
  if (pending_->is_requested) Request(core);
  return is_first;
}

void MemberLeave::OnRefused(AgentCore& core) {
  if (!has_begun()) return;
  std::erase_if(pending_->orders, MayBeRefused);
  if (pending_->orders.empty()) return pending_.reset();
  if (pending_->is_requested) Request(core);
}

// Asks for what satisfies all orders.
void MemberLeave::Request(AgentCore& core) {
  LeaveRequested all = {.comes_back = true};
  for (const LeaveRequested& order : pending_->orders) {
    all.comes_back &= order.comes_back;
    all.is_forced |= order.is_forced;
  }
  pending_->is_requested = true;
  pending_->moves_until = FastInstant::Never();
  core.outbox.Add(all);
}

void MemberLeave::RequestIfDue(AgentCore& core) {
  if (awaits_holders() && IsDue(core)) Request(core);
}

std::optional<LossReason> MemberLeave::Await(const Custody& custody) {
  if (!has_begun()) return std::nullopt;
  const LeaveTerms& terms = pending_->terms;
  if (custody.is_portable() && terms.hands_over && !custody.is_unclaimed())
    return std::nullopt;
  if (custody.is_portable() && terms.lets_clients_move &&
      !custody.is_unclaimed())
    return std::nullopt;
  pending_->awaited.insert(custody.token);
  if (pending_->has_revoked) pending_->unrevoked.insert(custody.token);
  // An unclaimed grant has no holder to tell, and only this agent undoes it.
  if (custody.is_unclaimed()) return std::nullopt;
  return terms.reason;
}

// A client greets an agent that is not ready ten times a second. One that has
// been silent may be paused, and move when it resumes.
std::vector<FencingToken> MemberLeave::AwaitStayers(const AgentCore& core) {
  if (!has_begun() || core.now.fast < pending_->moves_until) return {};
  pending_->moves_until = FastInstant::Never();
  std::vector<FencingToken> tokens = core.grants.ListTokens();
  std::erase_if(tokens, [&core](FencingToken token) {
    const Custody& custody = *core.grants.Find(token);
    const ClientConnection* const client = core.clients.Find(custody.named_by);
    return !custody.is_portable() || custody.is_unclaimed() ||
           client == nullptr || !HoldsThroughThisAgent(*client) ||
           client->heard_at + kTimeToMove / 4 < core.now.fast;
  });
  pending_->awaited.insert(tokens.begin(), tokens.end());
  return tokens;
}

// The revocation keeps a grant from being renewed at another member. The
// answers make room in the lane, and bring the next turn.
void MemberLeave::OnTime(AgentCore& core) {
  if (!has_begun() || core.now.fast < pending_->by) return;
  auto& unrevoked = pending_->unrevoked;
  if (!std::exchange(pending_->has_revoked, true))
    unrevoked = pending_->awaited;
  while (!unrevoked.empty() && core.now.fast < core.grants.session_end() &&
         core.calls.HasUpkeepRoom(kOwnCaller)) {
    const Custody* const custody =
        core.grants.Find(unrevoked.extract(unrevoked.begin()).value());
    if (custody == nullptr || !custody->is_portable() ||
        custody->is_unclaimed()) {
      continue;
    }
    core.Begin(
        {{.client = {.caller = kOwnCaller}}, RevokeOwnCall{custody->token}},
        RevokeRequest{custody->key, custody->token,
                      "its agent left the cluster"});
  }
}

void MemberLeave::OnAnswer(const RevokeOwnCall& call, Outcome outcome) {
  if (outcome == Outcome::kOk || outcome == Outcome::kNotHeld) return;
  if (has_begun() && pending_->has_revoked)
    pending_->unrevoked.insert(call.token);
}

bool MemberLeave::IsDue(const AgentCore& core) const {
  if (awaits_moves() && HasConnectedHolders(core)) return false;
  const Now& now = core.now;
  const auto is_release = [](const auto& entry) {
    return IsReleaseOfClient(entry.second);
  };
  if (pending_->awaited.empty() && !core.calls.has_backlog() &&
      (pending_->terms.hands_over ||
       absl::c_none_of(core.calls.all(), is_release))) {
    return true;
  }
  // Without a session the member can do nothing more for its clients.
  return pending_->has_revoked &&
         core.grants.session_promised_until() <= now.slow &&
         (core.grants.session_end() <= now.fast || !HasDuties(core));
}

// Later requests of clients do not count, or they could keep the member here.
bool MemberLeave::HasDuties(const AgentCore& core) const {
  return !pending_->unrevoked.empty() ||
         absl::c_any_of(core.calls.all(), [this](const auto& entry) {
           const NodeCall& call = entry.second;
           return call.is<RevokeOwnCall>() ||
                  (IsReleaseOfClient(call) && !pending_->terms.hands_over &&
                   call.asked_at <= pending_->by);
         });
}

Deadline MemberLeave::NextDeadline(const AgentCore& core,
                                   const Now& last_turn) const {
  Deadline next;
  if (!has_begun()) return next;
  if (awaits_holders() && IsDue(core)) {
    next.fast = last_turn.fast;
    return next;
  }
  if (!pending_->has_revoked) {
    next.fast = std::min(pending_->by, pending_->moves_until);
    return next;
  }
  if (core.grants.session_promised_until() > last_turn.slow)
    next.slow = core.grants.session_promised_until();
  if (core.grants.session_end() > last_turn.fast)
    next.fast = core.grants.session_end();
  return next;
}

void MemberLeave::CheckInvariants(const CustodyTable& grants) const {
  if (!has_begun()) return;
  CHECK(!pending_->orders.empty());
  for (const FencingToken token : pending_->awaited)
    CHECK(grants.Find(token) != nullptr) << token;
}

}  // namespace cachalot
