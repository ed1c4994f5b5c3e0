package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Neither a loss nor a close that waits is silent. */
final class LossLogTest {
  private final Log log = new Log();
  private final TestCluster cluster = new TestCluster();
  private final Client client = cluster.connect();

  @AfterEach
  void close() {
    cluster.close();
    log.close();
  }

  private void failTheClientsThread() throws InterruptedException {
    HeldLock last = client.acquire("last");
    client.loop.post(core -> {
      throw new OutOfMemoryError("injected");
    });
    last.lost().join();
    assertThrows(LockLostException.class, last::release);
  }

  @Test
  void eachLossIsLoggedOnceBeforeTheRelease() throws Exception {
    client.acquire("k/released").release();
    client.acquire("k/limited", LockOptions.defaults().holdAtMost(Duration.ofMillis(200)));
    log.await("k/limited: the lock has reached its maximum hold");
    client.acquire("k/ended", LockOptions.defaults().holdAtLeast(Duration.ofHours(1)));
    cluster.lose("k/ended");
    log.await("k/ended: the lock has ended");
    client.acquire("k/revoked");
    client.revoke("k/revoked", "test");
    log.await("k/revoked: the lock must be released");
    client.acquire("k/failed");
    failTheClientsThread();
    log.await("k/failed: the client has given up");
    assertEquals(4, log.with("k/").size());
  }

  @Test
  void aSlowLogDropsNoLoss() throws Exception {
    for (int i = 0; i < 1100; i++) {
      client.acquire("many/" + i, LockOptions.defaults().lease(Duration.ofHours(1)));
    }
    log.block();
    failTheClientsThread();
    log.unblock();
    assertEquals(1100, log.with("many/").size());
  }

  @Test
  void aCloseSaysForWhichLocksItWaits() throws Exception {
    cluster.connect().close();
    assertEquals(List.of(), log.with("close()"));
    HeldLock lock = client.acquire("k");
    Task<Void> close = Task.start(() -> {
      client.close();
      return null;
    });
    log.await("close() waits for the release of k");
    lock.release();
    close.result();
  }
}
