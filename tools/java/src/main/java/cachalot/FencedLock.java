package cachalot;

import cachalot.LocalQueues.Turn;
import cachalot.core.Time;
import cachalot.io.Clock;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A distributed lock as a reentrant {@link Lock} that belongs to a thread. The threads of one
 * client queue locally, so a key costs one pending acquire. A thread that is {@link
 * LockOptions#holding holding} other keys waits in the cluster, which detects deadlocks.
 *
 * <p>After a loss, other threads can take the key without an unlock. The holder is told once for
 * each time that it has locked: {@link #isHeldByCurrentThread} returns false, or locking or
 * unlocking throws {@link LockLostException}. After that, locking gets it a new grant.
 */
public final class FencedLock implements Lock {
  private interface Acquirer<E extends Exception> {
    Optional<HeldLock> acquire(Turn turn) throws E;
  }

  private final Client client;
  private final String key;
  private final LockOptions options;

  FencedLock(Client client, String key, LockOptions options) {
    this.client = client;
    this.key = key;
    this.options = options;
  }

  /**
   * Waits for the lock, through any outage or interrupt.
   *
   * @throws LockLostException if this thread has locked it before, and must stop
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  @Override
  public void lock() {
    enter(turn -> {
      Client.check(key, turn.begun.join());
      return Optional.of(new Attempt(client, key, options, Time.NEVER).join(Attempt::lock));
    });
  }

  /**
   * Waits for the lock, through any outage.
   *
   * @throws InterruptedException if the thread is interrupted; the request is withdrawn
   * @throws LockLostException if this thread has locked it before, and must stop
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  @Override
  public void lockInterruptibly() throws InterruptedException {
    tryLock(Time.NEVER, TimeUnit.NANOSECONDS);
  }

  /**
   * Takes the lock unless another thread or process has it.
   *
   * @return whether this thread now has the lock
   * @throws LockLostException if this thread has locked it before, and must stop
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  @Override
  public boolean tryLock() {
    return enter(turn -> {
      if (turn.begun.join(0) == null) {
        return Optional.empty();
      }
      Client.check(key, turn.begun.join());
      return client.tryAcquire(key, options);
    });
  }

  /**
   * Waits for the lock for a limited time. If no agent answers, it throws up to the client's
   * timeout later; {@link Client#acquireAsync(String)} allows a strict limit.
   *
   * @param time the longest wait for other holders
   * @param unit the unit of that time
   * @return whether this thread now has the lock
   * @throws InterruptedException if the thread is interrupted; the request is withdrawn
   * @throws LockLostException if this thread has locked it before, and must stop
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  @Override
  public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    long end = Clock.SYSTEM.now() + Math.max(0, Math.min(unit.toNanos(time), Time.NEVER));
    return enter(turn -> {
      if (turn.begun.await(end - Clock.SYSTEM.now()) == null) {
        return Optional.empty();
      }
      Client.check(key, turn.begun.join());
      return new Attempt(client, key, options, Math.max(0, end - Clock.SYSTEM.now())).await();
    });
  }

  private <E extends Exception> boolean enter(Acquirer<E> acquirer) throws E {
    Turn turn = client.queues.own(key);
    if (turn == null || turn.unreported == 0) {
      return takeNewGrant(acquirer, turn);
    }
    if (!isHeld(turn)) {
      turn.held.checkHeld();
    }
    turn.holds++;
    turn.unreported++;
    return true;
  }

  private <E extends Exception> boolean takeNewGrant(Acquirer<E> acquirer, Turn lost) throws E {
    Turn turn = new Turn();
    turn.outer = lost;
    turn.origin = Origin.of(client, key, options);
    Runnable leave = () -> client.queues.leave(key, turn);
    try {
      client.queues.join(key, turn, bypassesQueue());
      if (lost != null) {
        giveUp(lost);
      }
      turn.held = acquirer.acquire(turn).orElse(null);
    } finally {
      if (turn.held == null) {
        client.queues.end(key, turn);
      }
    }
    if (turn.held == null) {
      return false;
    }
    turn.holds = 1;
    turn.unreported = 1;
    turn.held.onLoss(leave);
    return true;
  }

  /**
   * The cluster detects a deadlock only among the waits that it sees. But a request that names a
   * grant of this key must queue, because the cluster would admit it beside that grant's thread.
   */
  private boolean bypassesQueue() {
    return !options.heldLocks().isEmpty()
        && options.heldLocks().stream().noneMatch(held -> held.key().equals(key));
  }

  /** A revoked grant would keep its own thread waiting. Earlier losses are merged into this one. */
  private static void giveUp(Turn lost) {
    lost.held.releaseIfLost();
    if (lost.outer != null) {
      lost.holds += lost.outer.holds;
      lost.outer = null;
    }
  }

  /** The caller passes a result of false on to the thread, which may then omit one unlock. */
  private boolean isHeld(Turn turn) {
    if (turn.held.isHeld()) {
      return true;
    }
    client.queues.leave(key, turn);
    countReport(turn);
    return false;
  }

  private void countReport(Turn turn) {
    if (turn.unreported > 0 && --turn.unreported == 0) {
      // A closed client would otherwise renew the lock for ever.
      client.loop.post(core -> turn.held.lease.endAfterOneLease());
    }
  }

  /**
   * Undoes one {@link #lock}, also if it throws {@link LockLostException}.
   *
   * @throws IllegalMonitorStateException if this thread has not locked it
   * @throws LockLostException if the lock was lost or revoked
   */
  @Override
  public void unlock() {
    Turn turn = ownTurn();
    if (--turn.holds > 0) {
      countReport(turn);
      turn.held.checkNotLost();
      return;
    }
    try {
      turn.held.close();
    } finally {
      client.queues.end(key, turn);
    }
  }

  /**
   * {@return the grant of the calling thread, for its token and its loss} Do not release it.
   *
   * @throws IllegalMonitorStateException if this thread has not locked it
   */
  public HeldLock held() {
    return ownTurn().held;
  }

  /** {@return whether the calling thread has the lock, and may go on} */
  public boolean isHeldByCurrentThread() {
    Turn turn = client.queues.own(key);
    return turn != null && isHeld(turn);
  }

  private Turn ownTurn() {
    Turn turn = client.queues.own(key);
    if (turn == null) {
      throw new IllegalMonitorStateException("this thread has not locked " + key);
    }
    return turn;
  }

  /**
   * Refuses to create a condition.
   *
   * @return never
   * @throws UnsupportedOperationException always
   */
  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException("a distributed lock has no conditions");
  }
}
