#include "io/telemetry/meter.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"

namespace cachalot {
namespace {

void Count(absl::Duration duration, DurationCounts& durations) {
  const int64_t length =
      std::max<int64_t>(absl::ToInt64Microseconds(duration), 0);
  const auto& ends = DurationCounts::kMicroseconds;
  ++durations.counts[static_cast<size_t>(absl::c_lower_bound(ends, length) -
                                         ends.begin())];
  durations.sum_microseconds += length;
}

}  // namespace

void DriftMeter::Note(SlowInstant now, Term term, ClusterTime time) {
  constexpr absl::Duration kPeriod = absl::Seconds(30);
  if (term != term_) *this = DriftMeter();
  term_ = term;
  if (least_.has_value() && now >= period_end_) {
    const Lag least = *std::exchange(least_, std::nullopt);
    if (!earlier_.has_value()) earlier_ = least;
    // Two that are close to each other show only the noise.
    if (least.at - earlier_->at >= kPeriod) {
      ppm_ = (least.length - earlier_->length) * 1'000'000 /
             (least.at - earlier_->at);
      earlier_ = least;
    }
  }
  const Lag lag = {now, (now - SlowInstant()) - (time - ClusterTime())};
  if (!least_.has_value()) period_end_ = now + kPeriod;
  if (!least_.has_value() || lag.length < least_->length) least_ = lag;
}

void Meter::Observe(const Observation& observation) {
  if (const auto* election = std::get_if<ElectionStarted>(&observation)) {
    ++measures_.elections.at(static_cast<size_t>(election->reason));
  } else if (const auto* lost = std::get_if<LeadershipLost>(&observation)) {
    ++measures_.leaderships_lost.at(static_cast<size_t>(lost->reason));
  } else if (const auto* member = std::get_if<MemberChanged>(&observation)) {
    if (member->state == MemberState::kSuspect) ++measures_.suspicions;
  } else if (std::holds_alternative<Stalled>(observation)) {
    ++measures_.stalls;
  }
  if (next_ != nullptr) next_->Observe(observation);
}

void Meter::Stepped(const Node& node, const Event& event,
                    const Actions& actions) {
  const auto* const asked = std::get_if<RequestSubmitted>(&event);
  const auto* const acquire =
      asked == nullptr ? nullptr : std::get_if<AcquireRequest>(&asked->body);
  // Neither a move nor an anchor grants a client a lock.
  if (acquire != nullptr && acquire->portable.resumes.IsNone() &&
      !IsAnchor(acquire->key)) {
    asked_.Put(asked->request, node.now().fast);
  }
  const auto* const revoke =
      asked == nullptr ? nullptr : std::get_if<RevokeRequest>(&asked->body);
  if (revoke != nullptr && !IsAnchor(revoke->key)) {
    revoking_.insert(asked->request);
  }
  for (const Action& action : actions) NoteAction(node.now().fast, action);
  measures_.waiting = static_cast<int64_t>(asked_.size());
  NoteLog(node.now(), node.consensus());
}

void Meter::NoteAction(FastInstant now, const Action& action) {
  if (const auto* answer = std::get_if<AnswerRequest>(&action)) {
    const std::optional<FastInstant> asked = asked_.Take(answer->request);
    if (asked.has_value() && answer->answer.outcome == Outcome::kOk) {
      Count(now - *asked, measures_.grants);
    }
    if (revoking_.erase(answer->request) > 0 &&
        answer->answer.outcome == Outcome::kOk) {
      ++measures_.revocations;
    }
  } else if (const auto* session = std::get_if<AnnounceSession>(&action)) {
    if (session->session == session_.session) {
      Count(session_.belief_end - now, measures_.slack);
    }
    session_ = *session;
  }
}

void Meter::NoteLog(const Now& now, const Consensus& consensus) {
  if (std::exchange(last_index_, consensus.last_index()) !=
      consensus.last_index()) {
    drift_.Note(now.slow, consensus.log().last_term(),
                consensus.log().last_time());
    measures_.clock_drift_ppm = drift_.ppm();
    if (consensus.role() == Consensus::Role::kLeader &&
        !proposed_.has_value()) {
      proposed_ = {consensus.term(), last_index_, now.fast};
    }
  }
  if (!proposed_.has_value()) return;
  if (proposed_->term != consensus.term()) return proposed_.reset();
  if (consensus.commit() < proposed_->index) return;
  Count(now.fast - proposed_->at, measures_.commits);
  proposed_.reset();
}

}  // namespace cachalot
