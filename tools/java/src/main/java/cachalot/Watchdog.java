package cachalot;

import cachalot.core.Promise;
import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Clock;
import cachalot.io.Result;
import cachalot.io.Threads;
import java.lang.System.Logger.Level;
import java.util.concurrent.locks.LockSupport;

/**
 * Watches the deadline of one term: it signals the danger, and reacts to work that outlasts its
 * lock. It depends on neither the client's thread nor the log, and needs no memory to wait.
 */
final class Watchdog {
  /** A sleep does not count a suspend of the machine. */
  private static final long LONGEST_SLEEP = 250 * Time.MILLISECOND;
  private static final long LOG_TIMEOUT_MAX = 100 * Time.MILLISECOND;

  private final HeldLock lock;
  private final StopToken stop;
  private final Runnable onOverrun;
  private final Thread thread = Threads.create("cachalot-watchdog", this::watch);
  private final Thread reporter;
  private final Result<Boolean> prepared = new Result<>();
  private volatile boolean isCancelled;
  private boolean isInDanger;

  Watchdog(HeldLock lock, StopToken stop, Runnable onOverrun) {
    this.lock = lock;
    this.stop = stop;
    this.onOverrun = onOverrun;
    String text = Threads.printable(lock.key())
        + ": the leader's work has not returned, and its lock is about to expire; "
        + (onOverrun instanceof ProcessEnd ? "ending the process" : "calling onOverrun");
    String line = "cachalot: " + text;
    reporter = Threads.create("cachalot-overrun", () -> {
      // The logger may be slow, buffered, or already shut down.
      System.err.println(line);
      Threads.LOG.log(Level.ERROR, text);
    });
  }

  /** Returns when the watchdog has all that it needs, because the work may fill the heap. */
  void start() {
    thread.start();
    prepared.join();
  }

  synchronized void cancel() {
    isCancelled = true;
    setInDanger(false);
    LockSupport.unpark(thread);
  }

  /** A renewal, an overrun or the return of the work ends the danger. */
  private synchronized void setInDanger(boolean isNear) {
    if (isNear && !isInDanger && !isCancelled) {
      isInDanger = true;
      lock.client.loop.beginDanger();
    } else if (!isNear && isInDanger) {
      isInDanger = false;
      lock.client.loop.endDanger();
    }
  }

  private void watch() {
    try {
      if (onOverrun instanceof ProcessEnd end) {
        end.prepare();
      }
    } finally {
      prepared.complete(true);
    }
    while (!isCancelled) {
      long now = Clock.SYSTEM.now();
      // A revocation or a loss does not change the last confirmation.
      Promise promise = lock.lease.promise();
      // A lock that is revoked or at its maximum hold runs out although the cluster answers.
      boolean awaitsRenewal =
          lock.lease.whyExpired() == Reply.EXPIRED && !lock.isLostIgnoringClose();
      boolean isNear = stop.isRequested() && promise.dangerAt() <= now;
      setInDanger(awaitsRenewal && isNear && now < promise.stopAt());
      if (now >= promise.stopAt() && !isCancelled) {
        overrun(Math.min((promise.deadline() - promise.stopAt()) / 4, LOG_TIMEOUT_MAX));
        return;
      }
      long next = isNear ? promise.stopAt() : promise.dangerAt();
      // Code in a container of applications may interrupt any thread.
      Thread.interrupted();
      LockSupport.parkNanos(Math.min(next - now, LONGEST_SLEEP));
    }
  }

  private void overrun(long logTimeout) {
    try {
      reporter.start();
      reporter.join(logTimeout / Time.MILLISECOND + 1);
    } catch (InterruptedException e) {
      // The reaction matters more than its log line.
    } finally {
      onOverrun.run();
    }
  }
}
