#include "engine/client/client_session.h"

#include <cstddef>
#include <iterator>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/client/lease_validity.h"

namespace cachalot {
namespace {

constexpr size_t kKeepAlivesRemembered = 16;
constexpr absl::Duration kQuarantinePollInterval = absl::Seconds(1);
// A member that hears nothing for a while may lose so many sessions in a row
// before it hears of the first.
constexpr int kNumbersTakenByChance = 3;

}  // namespace

ClientSession::ClientSession(const LeaseOptions& options, NodeId member,
                             std::string name)
    : options_(options),
      member_(member),
      member_name_(std::move(name)),
      keep_alive_interval_(ttl() / 3) {}

void ClientSession::OpenNext(FastInstant from) {
  state_ = State::kOpening;
  id_ = {.node = member_,
         .number = std::min(id_.number + 1, limits::kNumberMax)};
  first_sent_ = FastInstant::Never();
  valid_until_ = from;
  refusal_.clear();
  unanswered_.clear();
  confirmed_.clear();
  SendAt(from);
}

void ClientSession::BeginClose(FastInstant now) {
  const bool was_never_sent =
      state_ == State::kOpening && first_sent_ == FastInstant::Never();
  if (state_ == State::kNone || was_never_sent) return MarkClosed();
  state_ = State::kClosing;
  close_by_ = now + options_.leave_timeout;
}

void ClientSession::Reset(FastInstant now, NodeId member) {
  member_ = member;
  if (!is_leaving()) state_ = State::kNone;
  next_send_ = FastInstant::Never();
  valid_until_ = now;
  quarantine_end_ = now;
  refusal_.clear();
  confirmed_.clear();
}

FastInstant ClientSession::NextSend() const {
  const bool is_notifying = state_ == State::kClosing && ending_.has_value();
  const bool is_silent =
      state_ == State::kNone || state_ == State::kClosed || is_notifying;
  return is_silent ? FastInstant::Never() : next_send_;
}

void ClientSession::SendAt(FastInstant time) {
  next_send_ = time;
  backoff_ = options_.retry_min;
}

LockCommand ClientSession::Send(FastInstant now, Sequence first_outstanding) {
  next_send_ = now + std::min(backoff_, keep_alive_interval_);
  backoff_ = std::min(backoff_ * 2, options_.retry_max);
  if (state_ == State::kOpening)
    return SendOpen(now, tokens_seen_, /*ends_quarantine=*/false);
  if (state_ == State::kClosing) return CloseSession{.session = id_};
  unanswered_.emplace_back(++last_keep_alive_, now);
  if (unanswered_.size() > kKeepAlivesRemembered) unanswered_.pop_front();
  return KeepAlive{.session = id_,
                   .renewal = last_keep_alive_,
                   .first_outstanding = first_outstanding};
}

OpenSession ClientSession::SendOpen(FastInstant now, FencingToken token_floor,
                                    bool ends_quarantine) {
  first_sent_ = std::min(first_sent_, now);
  return {.session = id_,
          .ttl = options_.session_ttl,
          .name = member_name_,
          // No message can carry a higher floor.
          .token_floor =
              std::min(token_floor, FencingToken(limits::kTokenFloorMax)),
          .ends_quarantine = ends_quarantine};
}

void ClientSession::OnOpened(FastInstant now, const Reply& reply) {
  state_ = State::kOpen;
  refusal_.clear();
  numbers_taken_ = 0;
  quarantine_end_ = now;
  validity_max_ = reply.validity_max == absl::ZeroDuration()
                      ? limits::ValidityMax()
                      : std::clamp(reply.validity_max, limits::TtlMin(),
                                   limits::ValidityMax());
  keep_alive_interval_ = ttl() / 3;
  valid_until_ = first_sent_ + BeliefSpan(ttl(), options_);
  confirmed_.emplace_back(reply.index, first_sent_);
  SendAt(first_sent_ + keep_alive_interval_);
}

// The next attempt has another number: a delayed OpenSession of this one may
// open it after the quarantine, and validity would count from the first copy.
// The member polls meanwhile, because without the log it hears nothing else
// from its leader.
void ClientSession::OnQuarantined(FastInstant now, const Reply& reply) {
  NoteToken(reply.token);
  quarantine_end_ = now + reply.session_remaining;
  OpenNext(std::min(quarantine_end_, now + kQuarantinePollInterval));
  refusal_ = absl::StrCat(
      "the cluster is in quarantine for another ",
      absl::FormatDuration(
          absl::Ceil(reply.session_remaining, absl::Seconds(1))),
      ", because leases from an earlier cluster may still be valid");
}

// That leader would drop the fields of requests that need the features, and
// grant something else than was asked for (R13 of engine/membership/README.md).
void ClientSession::OnFeaturesMissing(FastInstant now) {
  OpenNext(now + options_.retry_max);
  refusal_ =
      "the cluster lacks features that this release needs; finalize its last "
      "upgrade with `cachalot upgrade finalize`";
}

// If this keeps happening, the cluster knows a far later session in this
// member's name. The steps then grow until the number is above that one.
void ClientSession::OnNumberTaken(FastInstant now) {
  const int steps = ++numbers_taken_ - kNumbersTakenByChance;
  if (steps <= 0) return OpenNext(now);
  const uint64_t left = limits::kNumberMax - id_.number;
  id_.number = limits::kNumberMax - (left >> std::min(4 * steps, 63));
  OpenNext(now + std::min(options_.retry_min * steps, options_.retry_max));
}

std::optional<absl::Duration> ClientSession::OnKept(FastInstant now,
                                                    const Reply& reply) {
  if (!is_usable()) return std::nullopt;
  const auto found = absl::c_find_if(unanswered_, [&](const auto& sent) {
    return sent.first == reply.renewal;
  });
  if (found == unanswered_.end()) return std::nullopt;
  NoteToken(reply.token);
  const FastInstant sent_at = found->second;
  unanswered_.erase(unanswered_.begin(), std::next(found));
  valid_until_ = std::max(valid_until_, sent_at + BeliefSpan(ttl(), options_));
  // Otherwise a later keep-alive has set the time. Delayed replies that arrive
  // together must not each cause another one.
  if (unanswered_.empty()) SendAt(sent_at + keep_alive_interval_);
  confirmed_.emplace_back(reply.index, sent_at);
  if (confirmed_.size() > kKeepAlivesRemembered) confirmed_.pop_front();
  return now - sent_at;
}

FastInstant ClientSession::LatestTimeBefore(LogIndex grant,
                                            FastInstant first_sent) const {
  FastInstant latest = first_sent;
  for (const auto& [index, sent_at] : confirmed_) {
    if (index < grant) latest = std::max(latest, sent_at);
  }
  return latest;
}

}  // namespace cachalot
