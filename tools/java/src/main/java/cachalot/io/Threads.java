package cachalot.io;

import java.lang.System.Logger.Level;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The library's threads, which are all platform threads and daemons. */
public final class Threads {
  /** For work that may block for long, such as the application's callbacks. */
  public static final Executor HELPERS =
      Executors.newCachedThreadPool(task -> create("cachalot-helper", task));
  public static final System.Logger LOG = System.getLogger("cachalot");

  private static final Executor LOGGER = new ThreadPoolExecutor(0, 1, 10, TimeUnit.SECONDS,
      new LinkedBlockingQueue<>(1000), task -> create("cachalot-log", task),
      new ThreadPoolExecutor.DiscardOldestPolicy());

  private Threads() {}

  public static Thread create(String name, Runnable task) {
    Thread thread = new Thread(null, task, name, 0, false);
    thread.setDaemon(true);
    return thread;
  }

  /** Logs from another thread, so that a slow handler delays no renewal. */
  public static void log(Level level, String text, Throwable cause) {
    if (LOG.isLoggable(level)) {
      LOGGER.execute(() -> LOG.log(level, printable(text), cause));
    }
  }

  /** An agent's text can contain what other clients have sent. */
  public static String printable(String text) {
    return text.replaceAll("[\\x00-\\x1f\\x7f-\\x9f]", "?");
  }
}
