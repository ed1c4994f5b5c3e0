package cachalot;

import cachalot.LocalQueues.Turn;
import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Clock;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A distributed lock as a reentrant {@link Lock} that belongs to a thread. The threads of one
 * client queue locally, so a key costs one pending acquire. After a loss, locking it again and each
 * {@link #unlock} throw {@link LockLostException}.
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

  @Override
  public void lock() {
    enter(turn -> {
      checkOpen(turn.begun.join());
      return Optional.of(new Attempt(client, key, options, Time.NEVER).join(Attempt::lock));
    });
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    tryLock(Time.NEVER, TimeUnit.NANOSECONDS);
  }

  @Override
  public boolean tryLock() {
    return enter(turn -> {
      if (turn.begun.join(0) == null) {
        return Optional.empty();
      }
      checkOpen(turn.begun.join());
      return client.tryAcquire(key, options);
    });
  }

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
      checkOpen(turn.begun.join());
      return new Attempt(client, key, options, Math.max(0, end - Clock.SYSTEM.now())).await();
    });
  }

  private <E extends Exception> boolean enter(Acquirer<E> acquirer) throws E {
    Turn turn = client.queues.own(key);
    if (turn != null) {
      turn.held.checkHeld();
    } else {
      turn = client.queues.join(key);
      try {
        turn.held = acquirer.acquire(turn).orElse(null);
      } finally {
        if (turn.held == null) {
          client.queues.leave(key, turn);
        }
      }
    }
    turn.holds++;
    return turn.held != null;
  }

  private void checkOpen(boolean isOpen) {
    if (!isOpen) {
      throw new CachalotException(key, Reply.CLOSED);
    }
  }

  /** Undoes one {@link #lock}, also if it throws {@link LockLostException}. */
  @Override
  public void unlock() {
    Turn turn = ownTurn();
    if (--turn.holds > 0) {
      turn.held.checkNotLost();
      return;
    }
    try {
      turn.held.close();
    } finally {
      client.queues.leave(key, turn);
    }
  }

  /** Returns the grant of the calling thread, for its token and its loss. Do not release it. */
  public HeldLock held() {
    return ownTurn().held;
  }

  /** Returns whether the calling thread has the lock, and may go on. */
  public boolean isHeldByCurrentThread() {
    Turn turn = client.queues.own(key);
    return turn != null && turn.held.isHeld();
  }

  private Turn ownTurn() {
    Turn turn = client.queues.own(key);
    if (turn == null) {
      throw new IllegalMonitorStateException("this thread has not locked " + key);
    }
    return turn;
  }

  /** Throws {@link UnsupportedOperationException}. */
  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException("a distributed lock has no conditions");
  }
}
