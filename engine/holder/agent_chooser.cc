#include "engine/holder/agent_chooser.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/agent/client_request.h"
#include "engine/types/limits.h"

namespace cachalot {

namespace {

// How long an agent may be silent, as a part of the shortest promise.
constexpr int kPatiencePart = 8;
constexpr absl::Duration kPatienceMin = absl::Milliseconds(100);
constexpr absl::Duration kPatienceMax = absl::Seconds(1);
// The next attempt begins beside one that has taken so long (RFC 8305).
constexpr absl::Duration kDialStagger = absl::Milliseconds(400);
// An attempt may make room for another after this time, which doubles twice.
constexpr absl::Duration kDialPatience = absl::Milliseconds(1500);
// After all agents have been tried. It doubles three times.
constexpr absl::Duration kDialPause = absl::Milliseconds(50);
constexpr absl::Duration kUnreadyInterval = absl::Milliseconds(100);
constexpr char kLacksTheLock[] = "the agent does not have the lock";

std::pair<size_t, std::string> EntryOf(const AgentChooser::Link& link) {
  return {link.agent,
          link.greeting.has_value() ? link.greeting->member_name : ""};
}

}  // namespace

const AgentChooser::Link* AgentChooser::Find(LinkId id) const {
  const auto found = links_.find(id);
  return found == links_.end() ? nullptr : &found->second;
}

std::string AgentChooser::FirstCaller(const Link& link) const {
  return first_caller_.has_value() && first_caller_->first != link.facts.caller
             ? first_caller_->second
             : "";
}

bool AgentChooser::has_alternatives() const {
  return problems_.size() > 1 ||
         (active() != nullptr && active()->facts.addresses > 1);
}

std::string AgentChooser::problem() const {
  std::string all;
  for (const std::string& problem : problems_) {
    if (!problem.empty())
      absl::StrAppend(&all, all.empty() ? "" : "; ", problem);
  }
  return all.empty() ? "no answer from the agent" : all;
}

void AgentChooser::OnConnected(FastInstant now, LinkId id, LinkFacts facts,
                               HolderOutput& out) {
  Link& link = links_.at(id);
  link.facts = std::move(facts);
  tries_per_agent_ = std::max(tries_per_agent_, link.facts.addresses);
  Greet(now, link, out);
}

void AgentChooser::Greet(FastInstant now, Link& link, HolderOutput& out) {
  link.awaits_greeting = true;
  link.greeted_at = now;
  out.sends.push_back(
      {link.id,
       {.id = kGreetingId, .what = StatusRequest(), .is_greeting = true}});
}

void AgentChooser::OnDisconnected(FastInstant now, LinkId id,
                                  std::string problem) {
  const auto link = links_.extract(id);
  if (id == active_) {
    active_ = LinkId();
    failures_ = 0;
    // An agent that drops each connection after its greeting is not hurried.
    dial_at_ = std::max(now, link.mapped().opened_at + kDialPause);
    problems_[link.mapped().agent] = std::move(problem);
    return;
  }
  NoteFailure(now, link.mapped().agent, std::move(problem));
}

void AgentChooser::NoteFailure(FastInstant now, size_t agent,
                               std::string problem) {
  problems_[agent] = std::move(problem);
  const size_t round = problems_.size() * tries_per_agent_;
  const size_t rounds = ++failures_ / round;
  const bool ends_round = failures_ % round == 0;
  dial_at_ = ends_round
                 ? now + kDialPause * (1 << std::min<size_t>(rounds - 1, 3))
                 : now;
}

void AgentChooser::NoteHeard(FastInstant now, LinkId id, bool is_leaving) {
  Link& link = links_.at(id);
  link.heard_at = now;
  if (is_leaving) link.unready_since = FastInstant();
}

void AgentChooser::NoteGrant(FastInstant now, absl::Duration ttl) {
  if (pin_.is_known()) return;
  unpinned_leases_end_ = std::max(unpinned_leases_end_,
                                  now + std::min(ttl, limits::ValidityMax()));
}

std::string AgentChooser::FindObjection(FastInstant now, const Link& link,
                                        const Needs& needs) const {
  if (std::ranges::contains(passed_, link.member())) return kLacksTheLock;
  if (needs.member != NodeId() && needs.member != link.member()) {
    return "the locks of this client cannot move to another agent";
  }
  // An agent has granted a lock before it named its cluster. Another cluster
  // would ignore the lock's release, too.
  const bool may_have_locks = needs.has_grants || now < unpinned_leases_end_;
  if (may_have_locks && !pin_.is_known() && last_member_ != NodeId() &&
      last_member_ != link.member() && last_entry_ != EntryOf(link)) {
    return "the cluster of this client's locks is not known yet";
  }
  return "";
}

void AgentChooser::OnGreeting(FastInstant now, LinkId id,
                              const AgentReply& reply, const Needs& needs,
                              HolderOutput& out) {
  Link& link = links_.at(id);
  const bool was_known = link.greeting.has_value();
  // Before the reply counts as a sign of life.
  const bool is_wanted = FailingAt(needs) <= now;
  link.awaits_greeting = false;
  link.heard_at = now;
  std::string objection = reply.answer.text.empty()
                              ? "the agent sends no greeting; upgrade it"
                              : reply.answer.text;
  if (reply.greeting != nullptr) {
    link.greeting = *reply.greeting;
    if (id == active_) last_member_ = link.member();
    objection = id == active_ ? "" : FindObjection(now, link, needs);
    if (objection.empty())
      objection = pin_.FindObjection(now, link.agent, *reply.greeting);
  }
  if (reply.greeting == nullptr || !objection.empty()) {
    if (id == active_) active_ = LinkId();
    NoteFailure(now, link.agent, std::move(objection));
    return Dismiss(id, out);
  }
  pin_.Note(link.agent, *reply.greeting, link.member() == last_member_);
  const bool is_ready = reply.greeting->is_ready();
  if (is_ready) {
    link.unready_since = FastInstant::Never();
  } else {
    link.unready_since =
        std::min(link.unready_since, was_known ? now : FastInstant());
  }
  if (id == active_) {
    round_trip_ = std::min(now - link.greeted_at, kPatienceMax / 2);
    return;
  }
  const Link* const present = active();
  if (present == nullptr || SilentAt(*present, needs) <= now ||
      (is_wanted && is_ready && link.member() != present->member())) {
    pin_.Note(link.agent, *reply.greeting, /*is_used=*/true);
    return Activate(link, out);
  }
  NoteFailure(now, link.agent, "");
  Dismiss(id, out);
}

void AgentChooser::Activate(Link& link, HolderOutput& out) {
  active_ = link.id;
  last_entry_ = EntryOf(link);
  last_member_ = link.member();
  if (!first_caller_.has_value()) {
    const std::string known_as =
        link.greeting.has_value() ? link.greeting->caller : "";
    first_caller_ = {link.facts.caller,
                     known_as.empty() ? link.facts.caller : known_as};
  }
  next_agent_ = (link.agent + 1) % problems_.size();
  dial_at_ = link.heard_at;
  failures_ = 0;
  abandoned_ = 0;
  problems_.assign(problems_.size(), "");
  DismissOthers(out);
}

void AgentChooser::DismissOthers(HolderOutput& out) {
  for (auto next = links_.begin(); next != links_.end();) {
    if (const LinkId id = (next++)->first; id != active_) Dismiss(id, out);
  }
}

void AgentChooser::Dismiss(LinkId id, HolderOutput& out) {
  links_.erase(id);
  const auto is_it = [id](const OpenLink& open) { return open.link == id; };
  if (std::erase_if(out.opens, is_it) == 0) out.closes.push_back(id);
}

void AgentChooser::Abandon() {
  links_.clear();
  active_ = LinkId();
  dial_at_ = FastInstant();
  next_deadline_ = FastInstant();
}

void AgentChooser::PassOver(FastInstant now, HolderOutput& out) {
  if (active_ == LinkId()) return;
  Link& link = links_.at(std::exchange(active_, LinkId()));
  passed_.push_back(link.member());
  failures_ = 0;
  NoteFailure(now, link.agent, kLacksTheLock);
  Dismiss(link.id, out);
}

absl::Duration AgentChooser::Patience(const Needs& needs) const {
  const absl::Duration share =
      needs.span >= kPatienceMax * kPatiencePart
          ? kPatienceMax
          : std::max(needs.span / kPatiencePart, kPatienceMin);
  return share + round_trip_ + round_trip_;
}

FastInstant AgentChooser::SilentAt(const Link& link, const Needs& needs) const {
  if (!link.awaits_greeting) return FastInstant::Never();
  return std::max(link.greeted_at, link.heard_at) + Patience(needs);
}

FastInstant AgentChooser::FailingAt(const Needs& needs) const {
  const Link* const link = active();
  if (link == nullptr) return FastInstant();
  const FastInstant silent_at = SilentAt(*link, needs);
  const bool may_move = has_alternatives() || link->facts.is_name;
  if (!may_move || needs.member != NodeId()) return silent_at;
  const absl::Duration patience = Patience(needs);
  // An agent that leaves, or was never ready, gets no patience.
  const FastInstant unready_at = link->unready_since == FastInstant()
                                     ? FastInstant()
                                     : link->unready_since + patience;
  // A slow greeting must not delay the search beyond a short lease.
  const absl::Duration stall_max =
      std::min(2 * patience, std::max(needs.span * 3 / 8, 2 * kPatienceMin));
  return std::min({silent_at, unready_at, needs.stalled_since + stall_max});
}

// Greetings also keep a proxy from closing the connection of a waiter.
FastInstant AgentChooser::NextGreeting(const Link& link,
                                       const Needs& needs) const {
  if (link.awaits_greeting) return FastInstant::Never();
  if (link.unready_since != FastInstant::Never()) {
    return link.greeted_at + kUnreadyInterval;
  }
  return needs.is_busy ? link.greeted_at + Patience(needs)
                       : FastInstant::Never();
}

void AgentChooser::Dial(FastInstant now, HolderOutput& out) {
  const size_t agent = next_agent_;
  next_agent_ = (agent + 1) % problems_.size();
  dial_at_ = now + kDialStagger;
  size_t count = 0;
  Link* oldest = nullptr;
  for (auto& [id, link] : links_) {
    if (link.agent != agent) continue;
    ++count;
    // Silent connections must not keep it from an agent for ever.
    if (oldest == nullptr && id != active_) oldest = &link;
  }
  if (count >= kLinksPerAgentMax) {
    if (oldest == nullptr ||
        now - oldest->opened_at < kDialPatience * (1 << abandoned_)) {
      return;
    }
    abandoned_ = std::min(abandoned_ + 1, 2);
    Dismiss(oldest->id, out);
  }
  last_link_ = last_link_.Next();
  links_[last_link_] = {.id = last_link_, .agent = agent, .opened_at = now};
  out.opens.push_back({last_link_, agent});
}

void AgentChooser::OnTime(FastInstant now, const Needs& needs,
                          HolderOutput& out) {
  next_deadline_ = FastInstant::Never();
  if (const auto found = links_.find(active_); found != links_.end()) {
    if (NextGreeting(found->second, needs) <= now)
      Greet(now, found->second, out);
    next_deadline_ = NextGreeting(found->second, needs);
  }
  pin_.NoteReachable(now, active() != nullptr &&
                              SilentAt(*active(), needs) > now &&
                              active()->unready_since == FastInstant::Never());
  const FastInstant failing_at = FailingAt(needs);
  if (failing_at <= now) {
    if (dial_at_ <= now) Dial(now, out);
    next_deadline_ = std::min(next_deadline_, dial_at_);
    return;
  }
  next_deadline_ = std::min(next_deadline_, failing_at);
  DismissOthers(out);
}

}  // namespace cachalot
