package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.CachalotException.Reason;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a call reports and leaves behind when a real agent pauses or refuses it. */
final class FailureTest {
  private static final LockOptions DEFAULTS = LockOptions.defaults();
  private static Agent agent;

  private final Client client = agent.builder().timeout(Duration.ofSeconds(2)).connect();
  private final Client other = agent.builder().connect();

  @BeforeAll
  static void startAgent(@TempDir Path directory) throws Exception {
    agent = new Agent(directory);
  }

  @AfterAll
  static void stopAgent() throws Exception {
    agent.stop();
  }

  @AfterEach
  void close() throws Exception {
    agent.signal("CONT");
    client.close();
    other.close();
  }

  @Test
  void aTicketWorksAgainAfterItsAdoptionHasTimedOut() throws Exception {
    String ticket = other.acquire("adopted").detach(Duration.ofHours(1));
    client.get("adopted");
    agent.pause();
    assertTrue(
        assertThrows(CachalotException.class, () -> client.adopt(ticket)).mayHaveTakenEffect());
    agent.signal("CONT");
    client.adopt(ticket).release();
    other.tryAcquire("adopted", DEFAULTS, Duration.ofSeconds(5)).orElseThrow().release();
  }

  @Test
  void aRevokedTicketIsReleased() throws Exception {
    String ticket = other.acquire("revoked").detach(Duration.ofHours(1));
    other.revoke("revoked", "test");
    assertThrows(CachalotException.class, () -> client.adopt(ticket));
    other.tryAcquire("revoked", DEFAULTS, Duration.ofSeconds(5)).orElseThrow().release();
  }

  @Test
  void aWatchPastTheShareFails() throws Exception {
    Watch last = client.watch("last");
    for (Watch watch : IntStream.range(0, 1024).mapToObj(n -> client.watch("key" + n)).toList()) {
      assertEquals(Optional.empty(), watch.next(Duration.ZERO));
    }
    assertEquals(Reason.UNAVAILABLE,
        assertThrows(CachalotException.class, () -> last.next(Duration.ofSeconds(10))).reason());
  }

  /** The holder's thread races with the one that notices the expiry. */
  @Test
  void anExpiredLockIsNotCalledReleased() throws Exception {
    List<HeldLock> locks = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      locks.add(other.acquire("expiring" + i, DEFAULTS.lease(Duration.ofMillis(2000 + 5 * i))));
    }
    agent.pause();
    List<Task<LockLostException>> holders = locks.stream().map(lock -> Task.start(
        () -> assertThrows(LockLostException.class, () -> {
          while (true) {
            lock.checkHeld();
            Thread.sleep(1);
          }
        }))).toList();
    for (Task<LockLostException> holder : holders) {
      String message = holder.result().getMessage();
      assertTrue(message.endsWith("the lock was not renewed in time"), message);
    }
  }
}
