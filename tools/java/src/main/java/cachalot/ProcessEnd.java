package cachalot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Ends the process without shutdown hooks, and without the heap.
 *
 * <p>On Linux it sends SIGKILL, because a halt lets the other threads run on while Java 17 finishes
 * the collector's marking (JDK-8274007). The JDK refuses to kill its own process, but not one of
 * its threads, and the signal ends them all. Process 1 of a container ignores it, and is halted.
 */
final class ProcessEnd implements Runnable {
  /** EX_SOFTWARE of sysexits.h. */
  private static final int EXIT_CODE = 70;

  private final Runtime runtime = Runtime.getRuntime();
  /** Null if the system does not name it. */
  private ProcessHandle thread;

  /** The calling thread must still live at {@link #run}, and must not be the process's first. */
  void prepare() {
    try {
      // The halt would initialize this class.
      Class.forName("java.lang.Shutdown");
      // PID/task/TID. The numbers are those of another namespace if /proc is.
      Path self = Files.readSymbolicLink(Path.of("/proc/thread-self"));
      if (Long.parseLong(self.getName(0).toString()) == ProcessHandle.current().pid()) {
        thread = ProcessHandle.of(Long.parseLong(self.getFileName().toString())).orElse(null);
      }
    } catch (ClassNotFoundException | IOException | RuntimeException | OutOfMemoryError e) {
      thread = null;
    }
  }

  @Override
  public void run() {
    try {
      if (thread != null) {
        thread.destroyForcibly();
      }
    } finally {
      runtime.halt(EXIT_CODE);
    }
  }
}
