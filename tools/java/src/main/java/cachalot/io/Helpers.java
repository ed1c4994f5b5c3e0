package cachalot.io;

import java.util.ArrayList;
import java.util.LinkedList;
import java.util.List;
import java.util.Queue;

/**
 * The threads that complete one client's futures, and so run the application's callbacks. One is
 * kept idle, so that a holder is notified when callbacks block or no thread can be started.
 */
public final class Helpers {
  private static final long LINGER_MS = 10_000;

  private final ClassLoader loader = Thread.currentThread().getContextClassLoader();
  // Unlike the JDK's executors, a monitor needs no room on the heap to wait. Unlike an ArrayDeque,
  // these lists stay intact when they cannot grow.
  private final Queue<Runnable> tasks = new LinkedList<>();
  private final List<Thread> idle = new ArrayList<>();
  private int threads;
  private boolean isClosed;

  /** Runs a task, and repeats it if it runs out of memory. */
  public synchronized void execute(Runnable task) {
    reserve();
    tasks.add(task);
    notify();
  }

  /** Starts a thread unless one is idle. This fails only if there is no thread at all. */
  public synchronized void reserve() {
    if (!idle.isEmpty()) {
      return;
    }
    try {
      Thread thread = Threads.create("cachalot-helper", this::work);
      thread.setContextClassLoader(loader);
      idle.add(thread);
      thread.start();
      threads++;
    } catch (OutOfMemoryError e) {
      idle.clear();
      if (threads == 0) {
        throw e;
      }
    }
  }

  private void work() {
    Runnable task = null;
    while (true) {
      try {
        task = task == null ? take() : task;
        if (task == null) {
          return;
        }
        task.run();
        becomeIdle();
        task = null;
      } catch (OutOfMemoryError | InterruptedException e) {
        // The collection that precedes each such error paces the retries.
        continue;
      }
    }
  }

  private synchronized void becomeIdle() {
    // A callback may have left the flag set.
    Thread.interrupted();
    idle.add(Thread.currentThread());
  }

  /** Returns null when the thread is to end. */
  private synchronized Runnable take() throws InterruptedException {
    boolean isSpare = false;
    while (tasks.isEmpty() && !isClosed && !isSpare) {
      wait(idle.size() > 1 ? LINGER_MS : 0);
      isSpare = idle.size() > 1;
    }
    idle.remove(Thread.currentThread());
    if (tasks.isEmpty()) {
      threads--;
      return null;
    }
    reserve();
    return tasks.remove();
  }

  /** Lets each thread end when no task is left, and returns those that will end at once. */
  synchronized List<Thread> close() {
    isClosed = true;
    notifyAll();
    return tasks.isEmpty() ? List.copyOf(idle) : List.of();
  }
}
