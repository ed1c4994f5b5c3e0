package cachalot;

import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Clock;
import cachalot.io.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Asks the work of {@link Election#lead} to return: at a shutdown, when the lock is lost or
 * revoked, and when only a third of its latest confirmation is left. A request is final, and does
 * not end the renewals. Any thread may use it.
 */
public final class StopToken {
  /**
   * A call that waits until it has a result, or is interrupted.
   *
   * @param <T> the type of its result
   */
  @FunctionalInterface
  public interface Wait<T> {
    /**
     * Makes the call.
     *
     * @return its result
     * @throws InterruptedException if the thread is interrupted
     */
    T call() throws InterruptedException;
  }

  static final Reply SHUTDOWN = Reply.refusal("closed", "the leader is shutting down");
  static final Reply RETURNED = Reply.refusal("closed", "the work has returned");
  static final Reply DANGER = Reply.refusal(
      "unavailable", "the leadership is in danger, because its lock was not renewed in time");
  static final Reply MAXIMUM_HOLD =
      Reply.refusal("not-held", "the leader's lock is about to reach its maximum hold");

  private final HeldLock lock;
  private final Result<Reply> cause = new Result<>();
  /** The thread of each open call of {@link #interruptibly}. */
  private final List<Thread> waiters = new ArrayList<>();

  StopToken(HeldLock lock) {
    this.lock = lock;
  }

  /** {@return whether the work must return} It reads the clock. */
  public boolean isRequested() {
    return cause() != null;
  }

  /**
   * Waits until the work must return.
   *
   * @throws InterruptedException if the thread is interrupted
   */
  public void await() throws InterruptedException {
    cause.await(Time.NEVER);
  }

  /**
   * Waits until the work must return, for a limited time.
   *
   * @param timeout the longest wait; zero or less does not wait
   * @return whether the work must return
   * @throws InterruptedException if the thread is interrupted
   */
  public boolean await(Duration timeout) throws InterruptedException {
    cause.await(Arguments.wait(timeout));
    return isRequested();
  }

  /**
   * Makes a call in this thread, and interrupts it if the work must return, as in {@code
   * stop.interruptibly(() -> client.acquire("job"))}. That interrupt does not outlast the call. If
   * the call succeeds all the same, its result is returned, so that no lock is left behind.
   *
   * @param <T> the type of the result
   * @param wait a call that an interrupt ends
   * @return the result of the call
   * @throws InterruptedException if the work must return, or the thread is interrupted
   */
  public <T> T interruptibly(Wait<T> wait) throws InterruptedException {
    synchronized (this) {
      if (isRequested()) {
        throw new InterruptedException(cause().text());
      }
      waiters.add(Thread.currentThread());
    }
    try {
      return wait.call();
    } finally {
      endWait();
    }
  }

  private synchronized void endWait() {
    waiters.remove(Thread.currentThread());
    // An enclosing call still needs the interrupt.
    if (cause.join(0) != null && !waiters.contains(Thread.currentThread())) {
      Thread.interrupted();
    }
  }

  /** The first reason to stop, or null. */
  Reply cause() {
    if (Clock.SYSTEM.now() >= lock.lease.promise().dangerAt()) {
      request(lock.lease.whyExpired() == Reply.HELD_TOO_LONG ? MAXIMUM_HOLD : DANGER);
    }
    return cause.join(0);
  }

  synchronized void request(Reply reason) {
    if (cause.join(0) == null) {
      cause.complete(reason);
      // An iterator would need memory.
      for (int i = 0; i < waiters.size(); i++) {
        waiters.get(i).interrupt();
      }
    }
  }
}
