package cachalot.io;

import java.io.IOException;
import java.nio.channels.Selector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Keeps thousands of waiting threads from slowing down the others.
 *
 * <p>Since Linux 6.17, the parked threads of a process share a hash table of as few as 16 slots,
 * and each wake-up searches one slot. Java cannot enlarge that table, so the threads of a crowd
 * wait in selectors, which are not in it.
 */
public final class Crowd implements AutoCloseable {
  static final int PARKED_MAX = 1000;
  private static final int DESCRIPTORS_PER_SELECTOR = 2;
  /** With a lower limit, the application may need all its descriptors. */
  private static final long DESCRIPTORS_MIN = 16_384;
  private static final long SELECTORS_MAX =
      selectorsMax(System.getProperty("os.version", ""), descriptorLimit());
  private static final AtomicInteger WAITING = new AtomicInteger();

  private final boolean hasSelector;

  public Crowd() {
    this(SELECTORS_MAX);
  }

  Crowd(long selectorsMax) {
    int place = WAITING.incrementAndGet() - PARKED_MAX;
    hasSelector = place > 0 && place <= selectorsMax;
  }

  /**
   * Returns when the future is done or the thread is interrupted, or at once if the thread should
   * park. In any case the caller then waits for the future itself, and closes this afterwards.
   */
  public void await(CompletableFuture<?> future) {
    Thread thread = Thread.currentThread();
    // A scheduler lends the processor of these to other tasks, but only while they park.
    boolean isScheduled = thread instanceof ForkJoinWorkerThread
        || thread.getClass().getName().endsWith("VirtualThread");
    if (!hasSelector || isScheduled || future.isDone()) {
      return;
    }
    try (Selector selector = Selector.open()) {
      future.whenComplete((result, failure) -> selector.wakeup());
      while (!future.isDone() && !thread.isInterrupted()) {
        selector.select();
      }
    } catch (IOException e) {
      Threads.log(System.Logger.Level.DEBUG, "cannot wait in a selector", e);
    }
  }

  @Override
  public void close() {
    WAITING.decrementAndGet();
  }

  /** They take at most half of the descriptors. */
  static long selectorsMax(String kernel, long descriptors) {
    boolean hasSmallTable = !kernel.matches("([0-5]\\.|6\\.(\\d|1[0-6])\\b).*");
    return hasSmallTable && descriptors >= DESCRIPTORS_MIN
        ? descriptors / 2 / DESCRIPTORS_PER_SELECTOR : 0;
  }

  /** Zero on other systems than Linux. */
  private static long descriptorLimit() {
    try {
      return Files.readAllLines(Path.of("/proc/self/limits")).stream()
          .filter(line -> line.matches("Max open files +\\d+ .*"))
          .mapToLong(line -> Long.parseLong(line.split(" +")[3])).sum();
    } catch (IOException | SecurityException e) {
      return 0;
    }
  }
}
