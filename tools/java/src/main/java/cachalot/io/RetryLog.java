package cachalot.io;

import cachalot.core.Time;
import java.lang.System.Logger.Level;

/** Warns of retries that have gone on for the timeout, and then once a minute (contract 2.7). */
final class RetryLog {
  /** Longer than any pause between two retries of one outage. */
  private static final long QUIET = 10 * Time.SECOND;

  private final long timeout;
  private long warnAt;
  private long quietAt = Long.MIN_VALUE;

  RetryLog(long timeout) {
    this.timeout = timeout;
  }

  void add(String cause, long now) {
    if (now > quietAt) {
      warnAt = now + timeout;
    }
    quietAt = now + QUIET;
    if (now >= warnAt) {
      warnAt = now + Time.MINUTE;
      Threads.log(Level.WARNING, "still retrying: " + cause, null);
    } else {
      Threads.log(Level.DEBUG, "retrying: " + cause, null);
    }
  }
}
