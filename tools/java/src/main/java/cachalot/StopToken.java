package cachalot;

import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Clock;
import cachalot.io.Result;
import java.time.Duration;

/**
 * Asks the work of {@link Election#lead} to return: at a shutdown, when the lock is lost or
 * revoked, and when only a third of its latest confirmation is left. A request is final, and does
 * not end the renewals. Any thread may use it.
 */
public final class StopToken {
  static final Reply SHUTDOWN = Reply.refusal("closed", "the leader is shutting down");
  static final Reply RETURNED = Reply.refusal("closed", "the work has returned");
  static final Reply DANGER = Reply.refusal(
      "unavailable", "the leadership is in danger, because its lock was not renewed in time");
  static final Reply MAXIMUM_HOLD =
      Reply.refusal("not-held", "the leader's lock is about to reach its maximum hold");

  private final HeldLock lock;
  private final Result<Reply> cause = new Result<>();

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

  /** The first reason to stop, or null. */
  Reply cause() {
    if (Clock.SYSTEM.now() >= lock.lease.promise().dangerAt()) {
      request(lock.lease.whyExpired() == Reply.HELD_TOO_LONG ? MAXIMUM_HOLD : DANGER);
    }
    return cause.join(0);
  }

  synchronized void request(Reply reason) {
    cause.complete(reason);
  }
}
