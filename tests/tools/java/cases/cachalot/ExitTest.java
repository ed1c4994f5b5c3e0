package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.LogManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a process ends whose leader ignores its signal. Each test starts a JVM. */
final class ExitTest {
  /** How Java reports an end by SIGKILL. */
  private static final int KILLED = 137;

  /** The process under test. Its argument names the scenario. */
  static final class Leader {
    private static Object[] ballast;

    private Leader() {}

    public static void main(String[] arguments) {
      String scenario = arguments[0];
      TestCluster cluster = new TestCluster();
      Client client = cluster.connect();
      Runtime.getRuntime().addShutdownHook(new Thread(() -> {
        System.out.println("the hook runs");
        // The JDK's own hook does this concurrently.
        LogManager.getLogManager().reset();
        if (scenario.equals("overrun in a hook")) {
          cluster.lose("election/e");
        }
        client.drain(scenario.equals("exit") ? Duration.ZERO : Duration.ofHours(1));
      }));
      client.election("e").lead((lock, stop) -> {
        if (scenario.equals("full heap")) {
          cluster.lose("election/e");
          fillTheHeap();
        } else if (!scenario.equals("blocked")) {
          System.exit(3);
        }
        new Log().block();
        client.loop.post(core -> new CompletableFuture<>().join());
        synchronized (System.err) {
          new CompletableFuture<>().join();
        }
      }, LockOptions.defaults().lease(Duration.ofSeconds(scenario.equals("exit") ? 60 : 4)));
    }

    /** It also takes whatever is freed later. */
    private static void fillTheHeap() {
      // To link this call later would need memory.
      LockSupport.parkNanos(0);
      for (int length = 1 << 16; ; ) {
        try {
          Object[] next = new Object[length];
          next[0] = ballast;
          ballast = next;
        } catch (OutOfMemoryError e) {
          LockSupport.parkNanos(length == 1 ? 100_000_000 : 0);
          length = length == 1 ? 1 : length / 2;
        }
      }
    }
  }

  private static String run(Path directory, String scenario, int status) throws Exception {
    Path output = directory.resolve("output");
    Process process = new ProcessBuilder(System.getProperty("java.home") + "/bin/java",
        "-XX:TieredStopAtLevel=1", "-Xmx16m", "-cp", System.getProperty("java.class.path"),
        Leader.class.getName(), scenario)
        .redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertEquals(status, process.waitFor());
      return Files.readString(output);
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void anOverrunKillsDespiteABlockedLogAndClient(@TempDir Path directory) throws Exception {
    assertFalse(run(directory, "blocked", KILLED).contains("the hook runs"));
  }

  @Test
  void anOverrunKillsDespiteAFullHeap(@TempDir Path directory) throws Exception {
    run(directory, "full heap", KILLED);
  }

  @Test
  void aLossAndAnOverrunAreSeenDuringAShutdownHook(@TempDir Path directory) throws Exception {
    String output = run(directory, "overrun in a hook", KILLED);
    assertTrue(output.contains("election/e: the lock has ended"), output);
    assertTrue(output.contains("ending the process"), output);
  }

  @Test
  void anExitEndsTheProcessAndTheDrainNamesTheLock(@TempDir Path directory) throws Exception {
    String output = run(directory, "exit", 3);
    assertTrue(output.contains("still held: election/e"), output);
  }
}
