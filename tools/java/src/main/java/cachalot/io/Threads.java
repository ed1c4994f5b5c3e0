package cachalot.io;

import java.lang.System.Logger.Level;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The library's threads, which are all platform threads and daemons. */
public final class Threads {
  public static final System.Logger LOG = System.getLogger("cachalot");

  /** Its thread ends with the last message, because it belongs to no client. */
  private static final Executor LOGGER = new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS,
      new LinkedBlockingQueue<>(1000), task -> create("cachalot-log", task),
      new ThreadPoolExecutor.DiscardOldestPolicy());

  private Threads() {}

  public static Thread create(String name, Runnable task) {
    Thread thread = new Thread(null, task, name, 0, false);
    thread.setDaemon(true);
    return thread;
  }

  /** Waits for a thread that is about to end, unless the caller is interrupted. */
  static void awaitEnd(Thread thread) {
    try {
      thread.join(1000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Logs from another thread, so that a slow handler delays no renewal. */
  public static void log(Level level, String text, Throwable cause) {
    try {
      if (LOG.isLoggable(level)) {
        LOGGER.execute(() -> LOG.log(level, printable(text), cause));
      }
    } catch (RuntimeException | Error e) {
      // A broken logger, or a lack of threads, must not cost a lock.
      return;
    }
  }

  /** An agent's text can contain what other clients have sent. */
  public static String printable(String text) {
    return text.replaceAll("[\\x00-\\x1f\\x7f-\\x9f]", "?");
  }
}
