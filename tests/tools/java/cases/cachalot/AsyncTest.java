package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.CachalotException.Reason;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The asynchronous acquire, against a real agent. */
final class AsyncTest {
  private static final LockOptions DEFAULTS = LockOptions.defaults();
  private static Agent agent;

  private final Client client = agent.builder().connect();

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
  }

  @Test
  void waitersAreServedInOrderAndTheirCallbacksMayBlock() throws Exception {
    HeldLock first = client.tryAcquireAsync("order", DEFAULTS, Duration.ZERO).get().orElseThrow();
    assertTrue(client.tryAcquireAsync("order", DEFAULTS, Duration.ofMillis(1)).get().isEmpty());
    List<Future<Long>> tokens = new ArrayList<>();
    for (int i = 1; i <= 5; i++) {
      tokens.add(client.acquireAsync("order").thenApply(lock -> {
        lock.release();
        return lock.token();
      }));
      Task.awaitWaiters(client, "order", i);
    }
    first.release();
    for (int i = 1; i < tokens.size(); i++) {
      assertTrue(tokens.get(i - 1).get() < tokens.get(i).get());
    }
  }

  @Test
  void eachWayOfEndingTheFutureWithdrawsTheRequest() throws Exception {
    HeldLock first = client.acquire("ended");
    for (Consumer<CompletableFuture<?>> end : List.<Consumer<CompletableFuture<?>>>of(
        future -> future.cancel(false), future -> future.complete(null),
        future -> future.orTimeout(1, TimeUnit.NANOSECONDS))) {
      CompletableFuture<HeldLock> future = client.acquireAsync("ended");
      Task.awaitWaiters(client, "ended", 1);
      end.accept(future);
      Task.awaitWaiters(client, "ended", 0);
    }
    first.release();
    assertEquals(List.of(), client.get("ended").holders());
  }

  @Test
  void aGrantThatCrossesTheCancellationIsReleased() throws Exception {
    HeldLock first = client.acquire("crossed");
    CompletableFuture<HeldLock> future = client.acquireAsync("crossed");
    Task.awaitWaiters(client, "crossed", 1);
    Future<HeldLock> retry = future.exceptionally(cancellation -> {
      first.release();
      return client.acquireAsync("crossed").join();
    });
    assertTrue(Task.start(() -> future.cancel(false)).result());
    retry.get().release();
  }

  @Test
  void aCancelledRequestLeavesItsQueueWhileACallbackBlocks() throws Exception {
    CompletableFuture<Void> gate = new CompletableFuture<>();
    try (HeldLock lock = client.acquire("blocked")) {
      CompletableFuture<HeldLock> future = client.acquireAsync(lock.key());
      future.whenComplete((result, failure) -> gate.join());
      Task.awaitWaiters(client, lock.key(), 1);
      Task.start(() -> future.cancel(false));
      Task.awaitWaiters(client, lock.key(), 0);
    } finally {
      gate.complete(null);
    }
  }

  @Test
  void aLateCancellationLeavesTheLockHeld() throws Exception {
    CompletableFuture<HeldLock> future = client.acquireAsync("late");
    try (HeldLock lock = future.get()) {
      assertFalse(future.cancel(true));
      assertTrue(client.verify("late", lock.token()));
    }
  }

  @Test
  void closingFailsOpenAndLaterRequests() throws Exception {
    try (Client other = agent.builder().connect(); HeldLock lock = other.acquire("closed")) {
      Future<HeldLock> open = client.acquireAsync(lock.key());
      client.close();
      for (Future<HeldLock> future : List.of(open, client.acquireAsync("free"))) {
        Throwable cause = assertThrows(ExecutionException.class, future::get).getCause();
        assertEquals(Reason.CLOSED, assertInstanceOf(CachalotException.class, cause).reason());
      }
    }
  }
}
