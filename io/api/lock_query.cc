#include "io/api/lock_query.h"

#include <utility>

namespace cachalot {

bool LockFilter::Accepts(const LockInfo& lock) const {
  return lock.token.IsNone() == unheld &&
         (holder.empty() || holder == lock.holder_name ||
          holder == lock.owner) &&
         (session.IsNone() || session == lock.holder);
}

LockState LockState::From(Answer answer) {
  LockState state = {.holders = std::move(answer.locks),
                     .waiters = std::move(answer.waiters),
                     .more = answer.more,
                     .events = std::move(answer.news.events),
                     .cursor = answer.news.next,
                     .voter_clocks = std::move(answer.voter_clocks)};
  if (!answer.values.empty()) state.value = std::move(answer.values.front());
  if (state.holders.empty()) return state;
  const LockInfo& first = state.holders.front();
  state.value_stays = first.value_stays;
  state.delay_remaining = first.delay_remaining;
  if (first.token.IsNone()) state.holders.clear();
  return state;
}

}  // namespace cachalot
