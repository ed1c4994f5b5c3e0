package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A loss affects one grant, however its thread unlocks. */
final class LostFencedLockTest {
  private final TestCluster cluster = new TestCluster();
  private final Client client = cluster.connect();
  private final FencedLock lock = client.lock("k");

  @AfterEach
  void close() {
    cluster.close();
  }

  private void unlockIfHeld() {
    if (lock.isHeldByCurrentThread()) {
      lock.unlock();
    }
  }

  @Test
  void aWaitingThreadNeedsNoUnlockAndIsNotHarmedByALateOne() throws Exception {
    lock.lock();
    Task<HeldLock> next = Task.start(() -> {
      lock.lock();
      return lock.held();
    }).parked();
    cluster.lose("k");
    assertTrue(next.result().token() > lock.held().token());
    assertThrows(LockLostException.class, lock::unlock);
    assertTrue(client.verify("k", next.result().token()));
    assertFalse(lock.tryLock());
  }

  @Test
  void aDelayKeepsOutAnotherClientOfTheTestCluster() {
    client.lock("k", LockOptions.defaults().delay(Duration.ofMinutes(1))).lock();
    cluster.lose("k");
    assertFalse(cluster.connect().lock("k").tryLock());
  }

  @Test
  void theThreadLocksAgainAfterGuardedUnlocks() {
    for (int depth = 1; depth <= 3; depth++) {
      for (int i = 0; i < depth; i++) {
        assertTrue(lock.tryLock());
      }
      cluster.lose("k");
      for (int i = 0; i < depth; i++) {
        unlockIfHeld();
      }
    }
    assertTrue(lock.tryLock());
    unlockIfHeld();
    assertEquals(List.of(), client.get("k").holders());
  }

  @Test
  void aNewGrantDoesNotHideTheLossFromAnOuterUnlock() {
    lock.lock();
    cluster.lose("k");
    assertThrows(LockLostException.class, lock::lock);
    lock.lock();
    lock.unlock();
    assertThrows(LockLostException.class, lock::unlock);
    assertThrows(IllegalMonitorStateException.class, lock::unlock);
  }

  @Test
  void aRevokedGrantExcludesOthersUntilItsThreadGivesItUp() throws Exception {
    lock.lock();
    client.revoke("k", "test");
    lock.held().lost().get();
    unlockIfHeld();
    assertFalse(Task.start(lock::tryLock).result());
    assertTrue(lock.tryLock());
  }

  @Test
  void aGuardedUnlockAfterTheCloseDoesNotKeepTheKeyForEver() throws Exception {
    client.lock("k", LockOptions.defaults().lease(Duration.ofSeconds(1))).lock();
    client.beginClosing();
    lock.held().lost().get();
    unlockIfHeld();
    assertTrue(cluster.connect().acquire("k").isHeld());
  }
}
