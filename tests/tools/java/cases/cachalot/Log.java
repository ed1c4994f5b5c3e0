package cachalot;

import cachalot.core.Time;
import cachalot.io.Threads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Records what the library logs, in place of the console. */
final class Log extends Handler implements AutoCloseable {
  private final Logger logger = Logger.getLogger("cachalot");
  private final List<String> lines = new CopyOnWriteArrayList<>();
  private volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

  Log() {
    flush();
    logger.setUseParentHandlers(false);
    logger.addHandler(this);
  }

  /** The lines so far that contain the text. */
  List<String> with(String text) {
    flush();
    return lines.stream().filter(line -> line.contains(text)).toList();
  }

  synchronized void await(String text) throws InterruptedException {
    while (lines.stream().noneMatch(line -> line.contains(text))) {
      wait();
    }
  }

  void block() {
    gate = new CompletableFuture<>();
  }

  void unblock() {
    gate.complete(null);
  }

  @Override
  public void publish(LogRecord record) {
    gate.join();
    synchronized (this) {
      lines.add(record.getMessage() + (record.getThrown() == null ? "" : " " + record.getThrown()));
      notifyAll();
    }
  }

  @Override
  public void flush() {
    Threads.flushLog(30 * Time.SECOND);
  }

  @Override
  public void close() {
    unblock();
    logger.removeHandler(this);
    logger.setUseParentHandlers(true);
  }
}
