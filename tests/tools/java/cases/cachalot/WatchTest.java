package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What ends the wait of a watch that begins in an outage. */
final class WatchTest {
  @Test
  void anInterruptOrADangerLeavesAWatchThatHasMissedEvents(@TempDir Path folder) throws Exception {
    Agent agent = new Agent(folder);
    try (Client client = agent.builder().timeout(Duration.ofSeconds(3)).connect()) {
      client.acquire("other").release();
      agent.pause();
      Thread.currentThread().interrupt();
      Watch interrupted = client.watch("k");
      assertTrue(Thread.interrupted());
      client.loop.beginDanger();
      Watch endangered = client.watchPrefix("k");
      client.loop.endDanger();
      agent.signal("CONT");
      for (Watch watch : List.of(interrupted, endangered)) {
        assertEquals("missed", watch.next().kind());
      }
      client.acquire("k").close();
      for (Watch watch : List.of(interrupted, endangered)) {
        assertEquals("granted", watch.next().kind());
      }
    } finally {
      agent.stop();
    }
  }
}
