// Portable claims: retries, moves and cancellations (engine/client/README.md,
// "Portable grants").

#include <optional>
#include <utility>

#include "engine/locks/lock_table.h"
#include "engine/types/limits.h"

namespace cachalot {

namespace {

// The retry of a pass finds the grant with its new holder.
bool IsHolder(const Claim& claim, const Portable& asking) {
  return claim.is_portable() && (claim.holder == asking.holder ||
                                 claim.holder == asking.former_holder);
}

}  // namespace

bool LockTable::TakeOver(SessionSlot session, const Acquire& command,
                         Turn& turn) {
  const std::optional<LockSlot> lock = locks_.Find(command.key);
  Locks::Attempt earlier = {.token = command.portable.resumes};
  if (earlier.token.IsNone() && lock.has_value()) {
    earlier = locks_.FindAttempt(*lock, command.portable);
  }
  const bool is_retry = command.portable.resumes.IsNone() &&
                        (earlier.ticket != Ticket() || !earlier.token.IsNone());
  if (command.keeps_place && is_retry) {
    const Claim& claim = earlier.token.IsNone()
                             ? locks_.WaiterAt({*lock, earlier.ticket}).claim
                             : locks_[*lock].holders.Find(earlier.token)->claim;
    if (claim.owner.view() != command.owner) {
      Decide(session, command.sequence, {.outcome = Outcome::kRefused}, turn);
      return true;
    }
  }
  if (lock.has_value() && earlier.ticket != Ticket()) {
    if (TakePlace({*lock, earlier.ticket}, session, command, turn)) return true;
    Places left;
    const Claim claim = EndWait({*lock, earlier.ticket}, left, turn);
    Decide(claim.session, claim.acquire, {.outcome = Outcome::kNotHeld}, turn);
    Serve(std::move(left), turn);
  }
  if (earlier.token.IsNone()) return false;
  const Holder* const holder =
      lock.has_value() ? locks_[*lock].holders.Find(earlier.token) : nullptr;
  if (holder != nullptr && IsHolder(holder->claim, command.portable) &&
      holder->claim.part == 0 && holder->revoke_reason.empty()) {
    MoveGrant(*lock, earlier.token, session, command, turn);
  } else {
    Decide(session, command.sequence, {.outcome = Outcome::kNotHeld}, turn);
  }
  return true;
}

Places LockTable::ChangeCustody(LockSlot lock, FencingToken token,
                                SessionSlot session, Sequence acquire,
                                Turn& turn) {
  const Claim& claim = locks_[lock].holders.Find(token)->claim;
  const SessionSlot from = claim.session;
  Places places = locks_.PlacesOf(claim, {lock});
  turn.other_work += places.size() - 1;
  // The former answer is not repeated, since it would lack the values.
  sessions_.memos(from).Put(claim.acquire,
                            Decided{.outcome = Outcome::kUnavailable});
  for (const Place& place : places)
    locks_.Move(place.lock, token, session, acquire, turn.index);
  sessions_.held(from).Erase(token);
  sessions_.more_keys(from) -= places.size() - 1;
  sessions_.held(session).Put(token, lock);
  sessions_.more_keys(session) += places.size() - 1;
  return places;
}

void LockTable::MoveGrant(LockSlot lock, FencingToken token,
                          SessionSlot session, const Acquire& command,
                          Turn& turn) {
  const SessionSlot from = locks_[lock].holders.Find(token)->claim.session;
  Detach(lock, token);
  Places places = ChangeCustody(lock, token, session, command.sequence, turn);
  for (const Place& place : places) {
    locks_.Pass(place.lock, token, command.portable.holder);
    locks_.Extend(place.lock, token, turn.time + command.ttl);
  }
  Decide(session, command.sequence,
         {.outcome = Outcome::kOk, .token = token, .granted_at = turn.index},
         turn);
  if (turn.replies != nullptr) {
    turn.replies->back().owner =
        locks_[lock].holders.Find(token)->claim.owner.ToString();
  }
  if (from == session) return;
  // A keeper that takes a grant off its shared lease has lost nothing.
  if (sessions_[from].keeper() != command.session)
    TellTaken(from, lock, token, turn);
  RemoveIfDeserted(from);
  // A waiter can only hold grants of its own session.
  ServeAfter(token, std::move(places), turn);
}

bool LockTable::TakePlace(const Place& first, SessionSlot session,
                          const Acquire& command, Turn& turn) {
  // The place of a waiter that holds locks depends on them.
  if (!command.keeps_place || !command.waits || !command.holding.empty() ||
      !locks_.WaiterAt(first).holding.empty()) {
    return false;
  }
  const Places places = locks_.PlacesOfWaiter(first);
  if (places.size() != 1 + command.also.size()) return false;
  for (size_t i = 0; i < places.size(); ++i) {
    const KeyDemand has = {locks_[places[i].lock].key,
                           locks_.WaiterAt(places[i]).claim.demand};
    if (has != (i == 0 ? KeyDemand{command.key, command.demand}
                       : command.also[i - 1])) {
      return false;
    }
  }
  const Claim earlier = locks_.WaiterAt(first).claim;
  const Session& asking = sessions_[session];
  // The grant is believed in for the lease that the retry names.
  if (earlier.ttl != command.ttl ||
      asking.memos.waiting() + asking.more_waits + places.size() >
          limits::kWaitersPerSessionMax) {
    return false;
  }
  for (const Place& place : places) {
    locks_.MoveWaiter(place, session, command.sequence);
  }
  turn.other_work += places.size() - 1;
  sessions_.more_waits(earlier.session) -= places.size() - 1;
  sessions_.more_waits(session) += places.size() - 1;
  sessions_.memos(session).Put(command.sequence,
                               Waiting{first.lock, first.ticket});
  TellQueued(first, turn);
  Decide(earlier.session, earlier.acquire, {.outcome = Outcome::kNotHeld},
         turn);
  return true;
}

void LockTable::CancelAttempt(SessionSlot session, const Release& command,
                              Turn& turn) {
  const std::optional<LockSlot> lock = locks_.Find(command.key);
  const Locks::Attempt found =
      lock.has_value() ? locks_.FindAttempt(*lock, {.holder = command.holder,
                                                    .attempt = command.attempt})
                       : Locks::Attempt();
  if (!lock.has_value() || (found.ticket == Ticket() && found.token.IsNone())) {
    return Decide(session, command.sequence, {.outcome = Outcome::kNotHeld},
                  turn);
  }
  Decide(session, command.sequence, {.outcome = Outcome::kOk}, turn);
  if (found.token.IsNone()) {
    Places left;
    const Claim claim = EndWait({*lock, found.ticket}, left, turn);
    Decide(claim.session, claim.acquire, {.outcome = Outcome::kNotHeld}, turn);
    return Serve(std::move(left), turn);
  }
  TellTaken(locks_[*lock].holders.Find(found.token)->claim.session, *lock,
            found.token, turn);
  PassOn(*lock, found.token, LockEvent::Kind::kReleased, turn);
}

void LockTable::WithdrawFormer(SessionSlot session, const Withdraw& command,
                               Turn& turn) {
  const SessionId id = {command.session.node, command.former_session};
  Decide(session, command.sequence, {.outcome = Outcome::kOk}, turn);
  const std::optional<SessionSlot> former = sessions_.Find(id);
  const std::optional<LockSlot> lock = locks_.Find(command.key);
  if (!former.has_value() || !lock.has_value()) return;
  const Holder* const holder =
      locks_[*lock].holders.FindGrantOf(*former, command.acquire);
  if (holder == nullptr || !holder->claim.is_portable() ||
      holder->claim.has_moved || holder->claim.part > 0) {
    return;
  }
  const FencingToken token = holder->token;
  TellTaken(*former, *lock, token, turn);
  PassOn(*lock, token, LockEvent::Kind::kReleased, turn);
}

}  // namespace cachalot
