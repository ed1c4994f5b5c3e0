package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A blocking call in a ForkJoinPool only blocks. The common pool needs three processors. */
final class PoolTest {
  private final TestCluster cluster = new TestCluster();
  private final Client client = cluster.connect();
  private final Client other = cluster.connect();

  @AfterEach
  void close() {
    cluster.close();
  }

  /** Makes the call in the common pool, with more tasks in the queue of its thread. */
  private static void assertRunsNoTask(Callable<?> call) throws Exception {
    AtomicInteger nested = new AtomicInteger();
    CountDownLatch returned = new CountDownLatch(1);
    CompletableFuture<Object> result = new CompletableFuture<>();
    ForkJoinPool.commonPool().execute(() -> {
      Thread caller = Thread.currentThread();
      for (int i = 0; i < 200; i++) {
        CompletableFuture.runAsync(() -> {
          if (Thread.currentThread() == caller) {
            nested.addAndGet((int) returned.getCount());
          }
          while (Thread.currentThread() != caller && returned.getCount() > 0) {
            LockSupport.parkNanos(1_000_000);
          }
        });
      }
      try {
        result.complete(call.call());
      } catch (Exception | AssertionError e) {
        result.completeExceptionally(e);
      } finally {
        returned.countDown();
      }
    });
    result.get();
    assertEquals(0, nested.get());
  }

  @Test
  void noCallRunsAnotherTask() throws Exception {
    client.lock("taken").lock();
    assertRunsNoTask(() -> {
      FencedLock lock = client.lock("k");
      lock.lock();
      lock.held().setValue("v", false);
      lock.unlock();
      assertFalse(client.lock("taken").tryLock(10, TimeUnit.MILLISECONDS));
      other.adopt(client.acquire("k").detach(Duration.ofMinutes(1))).release();
      other.watch("quiet").next(Duration.ofMillis(10));
      HeldLock held = client.acquireAsync("k").thenApply(granted -> granted).join();
      assertThrows(TimeoutException.class, () -> held.lost().get(10, TimeUnit.MILLISECONDS));
      other.close();
      return null;
    });
  }

  @Test
  void aPoolWithoutSpareThreadsStillWaits() throws Exception {
    ForkJoinPool pool = new ForkJoinPool(1, ForkJoinPool.defaultForkJoinWorkerThreadFactory, null,
        false, 1, 1, 1, null, 1, TimeUnit.MINUTES);
    HeldLock first = other.acquire("k");
    Future<HeldLock> waiter = pool.submit(() -> client.acquire("k"));
    Task.awaitWaiters(other, "k", 1);
    first.release();
    waiter.get().release();
    assertEquals(List.of(), other.get("k").holders());
    pool.shutdown();
  }

  @Test
  void aPoolReplacesAThreadThatWaits() throws Exception {
    ForkJoinPool pool = new ForkJoinPool(1);
    HeldLock first = other.acquire("k");
    Future<HeldLock> waiter = pool.submit(() -> client.acquire("k"));
    Task.awaitWaiters(other, "k", 1);
    pool.execute(first::release);
    Task.awaitWaiters(other, "k", 0);
    assertTrue(waiter.get().isHeld());
    pool.shutdown();
  }
}
