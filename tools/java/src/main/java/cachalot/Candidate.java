package cachalot;

import cachalot.CachalotException.Reason;
import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Threads;
import java.lang.System.Logger.Level;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/** One call of {@link Election#lead}. An interrupt of the calling thread stays in its flag. */
final class Candidate<E extends Exception> {
  /** The thread of one term's work. */
  static final class Worker extends Thread {
    final HeldLock lock;

    Worker(HeldLock lock, Runnable work) {
      super(work, "cachalot-leader");
      this.lock = lock;
    }
  }

  private static final long RETRY_PAUSE = Time.SECOND;

  private final Client client;
  private final String key;
  private final LockOptions options;
  private final Election.Work<E> work;
  private final Runnable onOverrun;

  Candidate(
      Client client, String key, LockOptions options, Election.Work<E> work, Runnable onOverrun) {
    this.client = client;
    this.key = key;
    this.options = options;
    this.work = work;
    this.onOverrun = onOverrun;
  }

  void run() throws E {
    for (HeldLock lock = campaign(); lock != null; lock = campaign()) {
      StopToken stop = new StopToken(lock);
      Throwable failure = serveTerm(lock, stop);
      Reply cause = stop.cause();
      if (cause == StopToken.RETURNED && !isShuttingDown() && isOutage(failure)) {
        Threads.log(Level.WARNING, key + ": campaigning again after the work has failed in an "
            + "outage", failure);
        pause();
        continue;
      }
      if (cause == StopToken.RETURNED || isShuttingDown()) {
        if (failure != null && (cause == StopToken.RETURNED || !isCancellation(failure))) {
          Candidate.<E>rethrow(failure);
        }
        return;
      }
      Threads.log(Level.WARNING, key + ": campaigning again after the work has "
          + (failure == null ? "stopped: " : "failed: ") + cause.text(), failure);
    }
  }

  private void pause() {
    try {
      client.shutdown.await(RETRY_PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns null at a shutdown. */
  private HeldLock campaign() {
    try {
      while (!isShuttingDown()) {
        try {
          return client.acquire(key, options);
        } catch (CachalotException e) {
          if (e.reason() == Reason.CLOSED) {
            return null;
          } else if (e.reason() == Reason.INVALID || e.reason() == Reason.CONFIGURATION) {
            throw e;
          }
          Threads.log(Level.WARNING, "the campaign will be retried: " + e.getMessage(), null);
          pause();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return null;
  }

  /** Runs the work and then resigns. Returns what the work has thrown, or null. */
  private Throwable serveTerm(HeldLock lock, StopToken stop) {
    client.shutdown.addTerm(stop);
    try {
      lock.onLoss(() -> stop.request(lock.loss()));
      return isShuttingDown() || stop.isRequested() ? null : runWork(lock, stop);
    } finally {
      try {
        lock.close();
      } catch (LockLostException e) {
        // The loss was logged when it happened.
      } finally {
        client.shutdown.removeTerm(stop);
      }
    }
  }

  /** The work has its own thread, so that it can neither see nor swallow the caller's interrupt. */
  private Throwable runWork(HeldLock lock, StopToken stop) {
    Watchdog watchdog = new Watchdog(lock, stop, onOverrun);
    AtomicReference<Throwable> failure = new AtomicReference<>();
    Thread worker = new Worker(lock, () -> {
      try {
        if (!stop.isRequested()) {
          work.run(lock, stop);
        }
      } catch (Throwable e) {
        failure.set(e);
      }
      watchdog.cancel();
      if (!stop.isRequested()) {
        stop.request(StopToken.RETURNED);
      }
    });
    try {
      watchdog.start();
      worker.start();
      stop.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      stop.request(StopToken.SHUTDOWN);
      awaitEnd(worker);
      watchdog.cancel();
    }
    return failure.get();
  }

  /** Waits through interrupts and a full heap, because the lock must outlast the work. */
  private static void awaitEnd(Thread worker) {
    boolean isInterrupted = false;
    while (worker.isAlive()) {
      try {
        worker.join();
      } catch (InterruptedException | OutOfMemoryError e) {
        isInterrupted |= e instanceof InterruptedException;
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isShuttingDown() {
    return client.shutdown.hasBegun() || Thread.currentThread().isInterrupted();
  }

  /** Whether this library has reported an outage, also as the cause of the work's own failure. */
  private static boolean isOutage(Throwable failure) {
    // Causes can form a cycle.
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Throwable each = failure; each != null && seen.add(each); each = each.getCause()) {
      if (each instanceof CachalotException error) {
        return error.reason() == Reason.UNAVAILABLE;
      }
    }
    return false;
  }

  /** The last of these is a refused acquire, or {@link HeldLock#checkHeld} after a close. */
  private static boolean isCancellation(Throwable failure) {
    if (failure instanceof CompletionException || failure instanceof ExecutionException) {
      return isCancellation(failure.getCause());
    }
    return failure instanceof InterruptedException || failure instanceof CancellationException
        || failure instanceof CachalotException error && error.reason() == Reason.CLOSED;
  }

  /** The work throws E or an unchecked exception, and the erased cast passes both. */
  @SuppressWarnings("unchecked")
  private static <T extends Throwable> void rethrow(Throwable failure) throws T {
    throw (T) failure;
  }
}
