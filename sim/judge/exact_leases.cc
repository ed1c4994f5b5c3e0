#include "sim/judge/exact_leases.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/numeric/int128.h"

namespace cachalot::sim {

void ExactLeases::Started(const World& world, HostId host) {
  processes_[host] = {.options = world.node(host)->options().lease};
}

void ExactLeases::Stepped(const World& world, HostId host, const Event& event,
                          const Actions& actions) {
  const auto report = [&](const Complaint& complaint) {
    if (complaint.has_value()) judge_.Complain(world, host, *complaint);
  };
  Process& process = processes_.at(host);
  const FastInstant now = world.reading().fast;
  if (process.readings.empty() || process.readings.back() != now)
    process.readings.push_back(now);
  if (const auto* submitted = std::get_if<RequestSubmitted>(&event)) {
    if (const auto* acquire = std::get_if<AcquireRequest>(&submitted->body))
      process.asked[submitted->request] = {now, acquire->ttl};
    if (const auto* renew = std::get_if<RenewRequest>(&submitted->body))
      process.asked[submitted->request] = {now, renew->ttl, renew->token};
  }
  for (const Action& action : actions) {
    if (const auto* answer = std::get_if<AnswerRequest>(&action))
      report(process.Hear(*answer));
    if (const auto* session = std::get_if<AnnounceSession>(&action))
      report(process.Hear(*session));
    const auto* const notice = std::get_if<NotifyHolder>(&action);
    if (notice != nullptr && notice->anchor.IsNone())
      report(process.Hear(*notice));
  }
  // A step lists its notices before its answers, whichever came first.
  for (const Action& action : actions) {
    const auto* const notice = std::get_if<NotifyHolder>(&action);
    if (notice == nullptr || !notice->lease_moved) continue;
    const auto lease = process.leases.find(notice->token);
    if (lease != process.leases.end()) lease->second.ttl.reset();
  }
  if (std::holds_alternative<TurnEnded>(event))
    report(process.Compare(*world.node(host)));
}

absl::Duration ExactLeases::Process::ValidityOf(absl::Duration ttl) const {
  constexpr int64_t kMillion = 1'000'000;
  const absl::int128 scaled = absl::int128(absl::ToInt64Nanoseconds(ttl)) *
                              (kMillion - options.rate_bound_ppm) /
                              (kMillion + options.rate_bound_ppm);
  return absl::Nanoseconds(static_cast<int64_t>(scaled)) - options.slack;
}

bool ExactLeases::Process::BeginsAtAReading(FastInstant end,
                                            absl::Duration ttl) const {
  return absl::c_binary_search(readings, end - ValidityOf(ttl));
}

Complaint ExactLeases::Process::Hear(const AnswerRequest& answered) {
  const auto found = asked.extract(answered.request);
  const Answer& answer = answered.answer;
  if (found.empty() || answer.outcome != Outcome::kOk) return std::nullopt;
  const Asked& request = found.mapped();
  if (answer.token != request.renewed.value_or(answer.token))
    return Say("a renewal is answered with another token, ", answer.token);
  if (!request.renewed.has_value())
    leases[answer.token] = {.request = answered.request};
  const auto lease = leases.find(answer.token);
  if (lease == leases.end()) return std::nullopt;  // lost in this step
  const FastInstant before = lease->second.end;
  lease->second.end = std::max(before, answer.lease_end);
  lease->second.ttl = request.ttl;
  if (answer.lease_end >= request.at + ValidityOf(request.ttl) &&
      (answer.lease_end <= before ||
       BeginsAtAReading(answer.lease_end, request.ttl))) {
    return std::nullopt;
  }
  return Say("a lease of ", request.ttl, " that was requested at ", request.at,
             " cannot end at ", answer.lease_end);
}

Complaint ExactLeases::Process::Hear(const AnnounceSession& announced) {
  const AnnounceSession before = std::exchange(session, announced);
  session_ttl = std::min(options.session_ttl, session.validity_max);
  const bool is_shortened = session.session == before.session &&
                            session.belief_end < before.belief_end;
  if (!is_shortened && BeginsAtAReading(session.belief_end, session_ttl))
    return std::nullopt;
  return Say("a session of ", session_ttl, " cannot end at ",
             session.belief_end);
}

Complaint ExactLeases::Process::Hear(const NotifyHolder& notice) {
  const auto found = leases.find(notice.token);
  if (found == leases.end() || found->second.request != notice.request)
    return std::nullopt;
  if (notice.belief == Belief::kLost) {
    leases.erase(found);
    return std::nullopt;
  }
  Lease& lease = found->second;
  lease.belief = notice.belief;
  lease.end = std::max(lease.end, notice.lease_end);
  if (notice.reason != LossReason::kRevoked) return std::nullopt;
  if (!std::exchange(lease.is_revoked, true) && !notice.text.empty())
    return std::nullopt;
  return Say("the revocation of ", notice.key,
             " is reported twice, or without its reason");
}

Complaint ExactLeases::Process::Compare(const Node& node) const {
  const FastInstant now = readings.back();
  // The holders of an ended session are told in several steps.
  if (leases.empty() || session.belief_end <= now ||
      !node.client().has_session())
    return std::nullopt;
  const bool is_session_suspect = session.belief_end - session_ttl / 3 <= now;
  for (const auto& [token, lease] : leases) {
    const std::optional<Client::Held> held = node.client().Find(token);
    if (!held.has_value() || held->request != lease.request ||
        held->lease_end != lease.end || lease.end <= now)
      return Say("the holder of token ", token, " counts on a lease until ",
                 lease.end, ", and its node does not");
    if (!lease.ttl.has_value()) continue;
    const bool is_suspect = lease.is_revoked || is_session_suspect ||
                            lease.end - *lease.ttl / 3 <= now;
    if (is_suspect != (lease.belief == Belief::kSuspect))
      return Say("the holder of token ", token, " is wrongly told that it is ",
                 lease.belief);
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
