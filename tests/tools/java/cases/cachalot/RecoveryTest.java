package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.CachalotException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A failure in the client's own thread reaches every holder and caller. */
final class RecoveryTest {
  private static Agent agent;

  private final Client client = agent.builder().connect();
  private final Client other = agent.builder().connect();
  private final Error error = new OutOfMemoryError("injected");

  @BeforeAll
  static void startAgent(@TempDir Path directory) throws Exception {
    agent = new Agent(directory);
  }

  @AfterAll
  static void stopAgent() throws Exception {
    agent.stop();
  }

  @AfterEach
  void close() {
    client.close();
    other.close();
  }

  private void inject(Error failure) {
    client.loop.post(core -> {
      throw failure;
    });
  }

  @Test
  void holdersAndCallersAreToldAndTheClientWorksAgain() throws Exception {
    HeldLock lock = client.acquire("k", LockOptions.defaults().lease(Duration.ofHours(1)));
    Future<LockLostException> lost = lock.lost();
    Watch watch = client.watch("quiet");
    watch.next(Duration.ZERO);
    Task<HeldLock> waiter = Task.start(() -> client.acquire("k"));
    Task.awaitWaiters(other, "k", 1);
    inject(error);
    assertSame(error, lost.get().getCause());
    assertFalse(lock.isHeld());
    assertSame(error, waiter.failure(CachalotException.class).getCause());
    assertEquals(Reason.UNAVAILABLE, assertThrows(CachalotException.class, watch::next).reason());
    Task.awaitWaiters(other, "k", 0);
    assertTrue(client.verify("k", lock.token()));
    assertThrows(LockLostException.class, lock::release);
    client.tryAcquire("k").orElseThrow().release();
  }

  @Test
  void aFailureDuringTheRecoveryOnlyDelaysIt() throws Exception {
    HeldLock lock = client.acquire("again");
    AtomicInteger failures = new AtomicInteger(3);
    inject(new Error() {
      private static final long serialVersionUID = 1;

      @Override
      public String toString() {
        if (failures.getAndDecrement() > 0) {
          throw error;
        }
        return "the first failure";
      }
    });
    assertTrue(lock.lost().get().getMessage().contains("the first failure"));
    assertThrows(LockLostException.class, lock::release);
    client.tryAcquire("again").orElseThrow().release();
  }

  @Test
  void anObserverOutlastsAnOutageUnlessItIsInterrupted() throws Exception {
    try (Client observer = agent.builder().timeout(Duration.ofMillis(500)).connect();
        HeldLock leadership = client.election("e").campaign("me")) {
      Callable<Long> observe =
          () -> observer.election("e").awaitChange(Optional.empty()).orElseThrow().token();
      agent.pause();
      Task<Long> patient = Task.start(observe).parked();
      try {
        Task<Long> interrupted = Task.start(observe).parked();
        assertThrows(CachalotException.class, () -> observer.get("k"));
        interrupted.thread().interrupt();
        interrupted.failure(InterruptedException.class);
      } finally {
        agent.signal("CONT");
      }
      assertEquals(leadership.token(), patient.result());
    }
  }

  @Test
  void aFailedConnectionIsTheCause(@TempDir Path empty) {
    ClientBuilder builder = agent.builder().timeout(Duration.ofMillis(200));
    try (Client alone = builder.agents(empty.resolve("s").toString()).connect()) {
      CachalotException failure;
      do {
        failure = assertThrows(CachalotException.class, () -> alone.acquire("k"));
      } while (!failure.getMessage().contains(empty + "/s: "));
      assertInstanceOf(IOException.class, failure.getCause());
    }
    assertInstanceOf(IOException.class, assertThrows(CachalotException.class,
        builder.agents("localhost:1").certificate(empty)::connect).getCause());
  }
}
