package cachalot.io;

import java.lang.System.Logger.Level;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The library's threads, which are all platform threads and daemons. */
public final class Threads {
  public static final System.Logger LOG = System.getLogger("cachalot");

  /** Further DEBUG messages are dropped. Warnings are kept, because each loss must be logged. */
  private static final int DEBUG_BACKLOG_MAX = 1000;
  /** Its thread ends with the last message, because it belongs to no client. */
  private static final ThreadPoolExecutor LOGGER = new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS,
      new LinkedBlockingQueue<>(), task -> create("cachalot-log", task));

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
      if (level != Level.DEBUG
          || LOG.isLoggable(level) && LOGGER.getQueue().size() < DEBUG_BACKLOG_MAX) {
        LOGGER.execute(() -> write(level, text, cause));
      }
    } catch (RuntimeException | Error e) {
      // A broken logger, or a lack of threads, must not cost a lock.
      return;
    }
  }

  /** Logs from the calling thread. */
  public static void write(Level level, String text, Throwable cause) {
    LOG.log(level, printable(text), cause);
    // A shutdown hook of java.util.logging removes all handlers while other hooks still run.
    if (level != Level.DEBUG && isJvmShuttingDown()) {
      System.err.println("cachalot: " + printable(cause == null ? text : text + ": " + cause));
    }
  }

  private static boolean isJvmShuttingDown() {
    try {
      Runtime.getRuntime().removeShutdownHook(create("never registered", null));
      return false;
    } catch (IllegalStateException | SecurityException e) {
      return e instanceof IllegalStateException;
    }
  }

  /** Waits for a limited time until the earlier messages of {@link #log} are written. */
  public static void flushLog(long nanos) {
    Result<Boolean> written = new Result<>();
    LOGGER.execute(() -> written.complete(true));
    written.join(nanos);
  }

  /** An agent's text can contain what other clients have sent. */
  public static String printable(String text) {
    return text.replaceAll("[\\x00-\\x1f\\x7f-\\x9f]", "?");
  }
}
