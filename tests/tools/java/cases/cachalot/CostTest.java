package cachalot;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The budget of an acquire and its release, counted in bytes. */
final class CostTest {
  private static final int PAIRS = 300;
  private static final long BYTES_PER_PAIR = 10_000;

  private static long allocatedBy(long[] threads) {
    ThreadMXBean bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    return LongStream.of(bean.getThreadAllocatedBytes(threads)).sum();
  }

  private static void runPairs(Client client) throws InterruptedException {
    for (int i = 0; i < PAIRS; i++) {
      client.acquire("k").release();
    }
  }

  @Test
  void pairStaysWithinItsBudget(@TempDir Path directory) throws Exception {
    Agent agent = new Agent(directory);
    Set<Thread> others = new HashSet<>(Thread.getAllStackTraces().keySet());
    others.remove(Thread.currentThread());
    try (Client client = agent.builder().connect()) {
      runPairs(client);
      long[] threads = Thread.getAllStackTraces().keySet().stream()
          .filter(thread -> !others.contains(thread)).mapToLong(CostTest::idOf).toArray();
      long before = allocatedBy(threads);
      runPairs(client);
      long bytes = (allocatedBy(threads) - before) / PAIRS;
      assertTrue(bytes > 0 && bytes <= BYTES_PER_PAIR, "a pair allocates " + bytes + " bytes");
    } finally {
      agent.stop();
    }
  }

  /** Java 17 lacks its replacement. */
  @SuppressWarnings("deprecation")
  private static long idOf(Thread thread) {
    return thread.getId();
  }
}
