#include "engine/agent/notice_board.h"

#include <algorithm>

#include "engine/types/limits.h"

namespace cachalot {

namespace {

// Enough for a client to reconnect.
constexpr absl::Duration kNoticeLifetime = absl::Seconds(30);

}  // namespace

void NoticeBoard::Listen(const Audience& audience, const ReplyTo& to,
                         FastInstant until, AgentOutbox& outbox) {
  if (const auto earlier = listeners_.find(audience);
      earlier != listeners_.end()) {
    outbox.Send(earlier->second.to, Answer{.outcome = Outcome::kOk});
    Remove(audience);
  }
  listeners_[audience] = {to, until};
  listener_ends_.emplace(until, audience);
  listening_.emplace(to.connection, audience);
  const auto first = notices_.lower_bound({audience, 0});
  if (first != notices_.end() && first->first.first == audience) {
    Deliver(audience, outbox);
  }
}

void NoticeBoard::Post(FastInstant now, const Custody& custody,
                       const AgentReply& news) {
  LeaseReport notice = ToLeaseReport(AgentReply(news));
  notice.key = custody.key;
  notice.token = custody.token;
  Post(now,
       Audience::Of(custody.terms.secret, custody.terms.holder,
                    custody.named_by),
       std::move(notice));
}

void NoticeBoard::Post(FastInstant now, const Audience& audience,
                       LeaseReport notice) {
  const bool is_awaited = listeners_.contains(audience);
  if (!is_awaited && audience.holder == 0) return;
  if (is_awaited) has_news_.insert(audience);
  if (notice_ends_.size() == limits::kLocksPerSessionMax) {
    notices_.erase(notice_ends_.front().second);
    notice_ends_.pop_front();
  }
  const NoticeKey key = {audience, ++last_notice_};
  notices_[key] = std::move(notice);
  notice_ends_.emplace_back(now + kNoticeLifetime, key);
}

void NoticeBoard::Deliver(const Audience& audience, AgentOutbox& outbox) {
  AgentReply reply = {.answer = {.outcome = Outcome::kOk}};
  auto next = notices_.lower_bound({audience, 0});
  while (next != notices_.end() && next->first.first == audience &&
         reply.leases.size() < kLeasesPerRequestMax) {
    reply.leases.push_back(std::move(next->second));
    next = notices_.erase(next);
  }
  outbox.Send(listeners_.at(audience).to, std::move(reply));
  Remove(audience);
}

void NoticeBoard::Remove(const Audience& audience) {
  const auto listener = listeners_.find(audience);
  listener_ends_.erase({listener->second.until, audience});
  listening_.erase({listener->second.to.connection, audience});
  has_news_.erase(audience);
  listeners_.erase(listener);
}

void NoticeBoard::Watch(FencingToken token, const ReplyTo& to,
                        bool awaits_revocation) {
  watchers_[token].push_back({to, awaits_revocation});
  watching_.emplace(to.connection, token);
}

std::vector<ReplyTo> NoticeBoard::TakeWatchers(FencingToken token,
                                               bool has_ended) {
  std::vector<ReplyTo> taken;
  auto found = watchers_.extract(token);
  if (found.empty()) return taken;
  for (const Watcher& watcher : found.mapped()) {
    watching_.erase({watcher.to.connection, token});
  }
  for (const Watcher& watcher : found.mapped()) {
    if (has_ended || watcher.awaits_revocation) {
      taken.push_back(watcher.to);
    } else {
      Watch(token, watcher.to, /*awaits_revocation=*/false);
    }
  }
  return taken;
}

bool NoticeBoard::IsWatching(ConnectionId connection) const {
  const auto first = watching_.lower_bound({connection, FencingToken()});
  return first != watching_.end() && first->first == connection;
}

bool NoticeBoard::IsListening(ConnectionId connection) const {
  const auto first = listening_.lower_bound({connection, Audience()});
  return first != listening_.end() && first->first == connection;
}

void NoticeBoard::OnDisconnected(ConnectionId connection) {
  for (auto next = watching_.lower_bound({connection, FencingToken()});
       next != watching_.end() && next->first == connection;
       next = watching_.erase(next)) {
    std::vector<Watcher>& watchers = watchers_.at(next->second);
    std::erase_if(watchers, [connection](const Watcher& watcher) {
      return watcher.to.connection == connection;
    });
    if (watchers.empty()) watchers_.erase(next->second);
  }
  while (true) {
    const auto next = listening_.lower_bound({connection, Audience()});
    if (next == listening_.end() || next->first != connection) return;
    Remove(Audience(next->second));
  }
}

void NoticeBoard::OnTime(FastInstant now, AgentOutbox& outbox) {
  while (!has_news_.empty()) Deliver(Audience(*has_news_.begin()), outbox);
  while (!listener_ends_.empty() && listener_ends_.begin()->first <= now) {
    Deliver(Audience(listener_ends_.begin()->second), outbox);
  }
  while (!notice_ends_.empty() && notice_ends_.front().first <= now) {
    notices_.erase(notice_ends_.front().second);
    notice_ends_.pop_front();
  }
}

FastInstant NoticeBoard::NextDeadline() const {
  return std::min(
      listener_ends_.empty() ? FastInstant::Never()
                             : listener_ends_.begin()->first,
      notice_ends_.empty() ? FastInstant::Never() : notice_ends_.front().first);
}

}  // namespace cachalot
