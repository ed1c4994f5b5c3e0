package cachalot.io;

import cachalot.core.Time;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * A value for which threads wait. Unlike a CompletableFuture, it runs no other task on a waiting
 * thread, and it does not fail when a pool has no spare thread.
 */
public final class Result<T> {
  private final CountDownLatch done = new CountDownLatch(1);
  private volatile T value;

  /** Sets the value, which is not null, unless there is one. Calls must not overlap. */
  public void complete(T result) {
    if (value == null) {
      value = result;
    }
    done.countDown();
  }

  /** Returns null if there is no value in time. */
  public T await(long nanos) throws InterruptedException {
    if (value == null && nanos > 0 && Thread.currentThread() instanceof ForkJoinWorkerThread) {
      blockInPool(nanos);
    } else if (value == null) {
      block(nanos);
    }
    return value;
  }

  /** Waits through interrupts, and leaves the flag set. */
  public T join() {
    return join(Time.NEVER);
  }

  /** Like {@link #join()}, but returns null if there is no value in time. */
  public T join(long nanos) {
    long start = System.nanoTime();
    boolean isInterrupted = false;
    try {
      for (long left = nanos; ; left = nanos - (System.nanoTime() - start)) {
        try {
          return await(left);
        } catch (InterruptedException e) {
          isInterrupted = true;
        }
      }
    } finally {
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Lets the pool start another thread, because the holder may need one to release its lock. */
  private void blockInPool(long nanos) throws InterruptedException {
    var blocker = new ForkJoinPool.ManagedBlocker() {
      boolean hasBlocked;

      @Override
      public boolean block() throws InterruptedException {
        hasBlocked = true;
        Result.this.block(nanos);
        return true;
      }

      @Override
      public boolean isReleasable() {
        return value != null;
      }
    };
    try {
      ForkJoinPool.managedBlock(blocker);
    } catch (RejectedExecutionException | InterruptedException e) {
      if (blocker.hasBlocked) {
        throw e;
      }
      // The pool is full, or it is stopping.
      block(nanos);
    }
  }

  private void block(long nanos) throws InterruptedException {
    if (nanos >= Time.NEVER) {
      done.await();
    } else {
      done.await(nanos, TimeUnit.NANOSECONDS);
    }
  }
}
