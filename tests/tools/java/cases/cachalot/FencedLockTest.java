package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.CachalotException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class FencedLockTest {
  private final TestCluster cluster = new TestCluster();
  private final Client client = cluster.connect();
  private final Client other = cluster.connect();
  private final FencedLock lock = client.lock("k");

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void viewsOfOneKeyShareOneGrantUntilTheLastUnlock() {
    lock.lock();
    long token = lock.held().token();
    assertTrue(client.lock("k").tryLock());
    assertEquals(token, lock.held().token());
    lock.unlock();
    assertFalse(other.lock("k").tryLock());
    client.lock("k").unlock();
    assertTrue(other.lock("k").tryLock());
    assertThrows(IllegalMonitorStateException.class, lock::unlock);
  }

  @Test
  void anotherThreadCanNeitherTakeNorUnlockIt() throws Exception {
    lock.lock();
    assertFalse(Task.start(() -> lock.tryLock() || lock.tryLock(1, TimeUnit.MILLISECONDS)
        || lock.isHeldByCurrentThread()).result());
    Task.start(Executors.callable(lock::unlock)).failure(IllegalMonitorStateException.class);
    assertTrue(lock.isHeldByCurrentThread());
  }

  @Test
  void threadsQueueLocallyAndEachGetsAHigherToken() throws Exception {
    HeldLock first = other.acquire("k");
    List<Task<Long>> threads = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      threads.add(Task.start(() -> {
        lock.lock();
        long token = lock.held().token();
        lock.unlock();
        return token;
      }).parked());
    }
    Task.awaitWaiters(client, "k", 1);
    assertEquals(1, client.get("k").waiters());
    first.release();
    long last = first.token();
    for (Task<Long> thread : threads) {
      assertTrue(thread.result() > last);
      last = thread.result();
    }
  }

  @Test
  void aDeadlockBetweenThreadsOfOneClientIsDetected() throws Exception {
    lock.lock();
    HeldLock right = client.acquire("right");
    Task<Boolean> waiter = Task.start(() -> {
      FencedLock inner = client.lock("k", LockOptions.defaults().holding(right));
      inner.lock();
      return inner.isHeldByCurrentThread();
    });
    Task.awaitWaiters(client, "k", 1);
    FencedLock closing = client.lock("right", LockOptions.defaults().holding(lock.held()));
    assertEquals(Reason.DEADLOCK,
        assertThrows(CachalotException.class, closing::lockInterruptibly).reason());
    lock.unlock();
    assertTrue(waiter.result());
    assertFalse(lock.tryLock());
  }

  @Test
  void holdingItsGrantDoesNotAdmitASecondThread() throws Exception {
    lock.lock();
    FencedLock view = client.lock("k", LockOptions.defaults().holding(lock.held()));
    assertFalse(Task.start(() -> view.tryLock()).result());
  }

  @Test
  void afterALossEachUnlockThrowsAndTheLockCanBeUsedAgain() {
    lock.lock();
    lock.lock();
    cluster.lose("k");
    assertFalse(lock.isHeldByCurrentThread());
    assertThrows(LockLostException.class, lock::lock);
    assertThrows(LockLostException.class, lock::unlock);
    assertThrows(LockLostException.class, lock::unlock);
    assertTrue(lock.tryLock());
    lock.unlock();
  }

  @Test
  void anInterruptEndsOnlyAnInterruptibleWait() throws Exception {
    HeldLock first = other.acquire("k");
    Task<Object> impatient = Task.start(() -> {
      lock.lockInterruptibly();
      return null;
    }).parked();
    Task<Boolean> patient = Task.start(() -> {
      lock.lock();
      lock.unlock();
      return Thread.interrupted();
    }).parked();
    patient.thread().interrupt();
    impatient.thread().interrupt();
    impatient.failure(InterruptedException.class);
    first.release();
    assertTrue(patient.result());
    assertEquals(List.of(), other.get("k").holders());
  }

  @Test
  void closingEndsLocalWaitsAndLetsTheHolderUnlock() throws Exception {
    lock.lock();
    Task<Object> waiter = Task.start(Executors.callable(lock::lock)).parked();
    Task<Object> closing = Task.start(Executors.callable(client::close));
    assertEquals(Reason.CLOSED, waiter.failure(CachalotException.class).reason());
    assertFalse(other.lock("k").tryLock());
    lock.unlock();
    closing.result();
    assertTrue(other.lock("k").tryLock());
  }

  @Test
  void whatCannotBeReentrantIsRefused() {
    LockOptions options = LockOptions.defaults();
    for (LockOptions each : List.of(
        options.mode(Mode.SHARED), options.permits(2, 1), options.also("b", Mode.EXCLUSIVE))) {
      assertThrows(IllegalArgumentException.class, () -> client.lock("k", each));
    }
    assertThrows(UnsupportedOperationException.class, lock::newCondition);
  }
}
