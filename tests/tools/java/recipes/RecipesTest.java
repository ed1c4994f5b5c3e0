import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.Client;
import cachalot.LockLostException;
import cachalot.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.integration.support.locks.LockRegistry;

/** The recipes of the manual, which java_test.sh extracts. */
final class RecipesTest {
  private final TestCluster cluster = new TestCluster();
  private final Client client = cluster.connect();
  private final LockProvider provider = new CachalotLockProvider(client);

  @AfterEach
  void close() {
    cluster.close();
  }

  private Optional<SimpleLock> lock(Duration atMost, Duration atLeast) {
    return provider.lock(new LockConfiguration("task", atMost, atLeast));
  }

  private Optional<SimpleLock> lock() {
    return lock(Duration.ofMinutes(10), Duration.ZERO);
  }

  @Test
  void shedLockTriesOnceAndIsNotReentrant() {
    SimpleLock first = lock().orElseThrow();
    assertTrue(lock().isEmpty());
    first.unlock();
    lock().orElseThrow().unlock();
  }

  @Test
  void shedLockKeepsItsMinimumAfterTheUnlock() {
    lock(Duration.ofHours(2), Duration.ofHours(1)).orElseThrow().unlock();
    assertTrue(lock().isEmpty());
  }

  @Test
  void shedLockTakesLimitsBeyondThoseOfALease() {
    lock(Duration.ofMillis(2), Duration.ZERO).orElseThrow().unlock();
    lock(Duration.ofDays(7), Duration.ZERO).orElseThrow().unlock();
  }

  @Test
  void shedLockEndsTheLockOfAHungTask() throws InterruptedException {
    SimpleLock hung = lock(Duration.ofMillis(50), Duration.ZERO).orElseThrow();
    cluster.connect().acquire("shedlock/task");
    hung.unlock();
    assertFalse(Thread.interrupted());
    assertTrue(lock().isEmpty());
  }

  @Test
  void shedLockInterruptsATaskThatLosesItsLock() {
    SimpleLock lock = lock().orElseThrow();
    cluster.lose("shedlock/task");
    assertThrows(InterruptedException.class, new CountDownLatch(1)::await);
    assertThrows(LockLostException.class, lock::unlock);
  }

  @Test
  void shedLockLetsATaskFinishAfterTheClose() throws InterruptedException {
    SimpleLock lock = lock().orElseThrow();
    assertEquals(List.of("shedlock/task"), client.drain(Duration.ZERO));
    assertTrue(lock().isEmpty());
    assertFalse(new CountDownLatch(1).await(200, TimeUnit.MILLISECONDS));
    lock.unlock();
    assertTrue(cluster.connect().tryAcquire("shedlock/task").isPresent());
  }

  @Test
  void shedLockInterruptsATaskThatLosesItsLockAfterTheClose() throws InterruptedException {
    SimpleLock lock = lock().orElseThrow();
    client.drain(Duration.ZERO);
    assertFalse(new CountDownLatch(1).await(200, TimeUnit.MILLISECONDS));
    cluster.lose("shedlock/task");
    assertThrows(InterruptedException.class, new CountDownLatch(1)::await);
    assertThrows(LockLostException.class, lock::unlock);
  }

  @Test
  void springLocksAreReentrantAcrossObtainAndExcludeOtherProcesses() {
    LockRegistry here = new CachalotLockRegistry(cluster.connect());
    LockRegistry there = new CachalotLockRegistry(cluster.connect());
    here.obtain(7).lock();
    assertTrue(here.obtain("7").tryLock());
    here.obtain(7).unlock();
    assertFalse(there.obtain(7).tryLock());
    here.obtain(7).unlock();
    assertTrue(there.obtain(7).tryLock());
    assertEquals(1, cluster.connect().get("spring/7").holders().size());
  }
}
