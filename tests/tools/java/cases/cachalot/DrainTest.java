package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.CachalotException.Reason;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A drain refuses what is new, and leaves holders alone. */
final class DrainTest {
  private static final Duration LONG = Duration.ofHours(1);

  private final Log log = new Log();
  private final TestCluster cluster = new TestCluster();
  private final Client client = cluster.connect();
  private final Client other = cluster.connect();

  @AfterEach
  void close() {
    cluster.close();
    log.close();
  }

  private static void assertRefused(Task<?> call) {
    CachalotException refusal = call.failure(CachalotException.class);
    assertEquals(Reason.CLOSED, refusal.reason());
    assertTrue(refusal.getMessage().contains("draining"), refusal.getMessage());
  }

  /** Returns when the drain has ended a wait. */
  private Task<List<String>> startDrain() {
    Task<Event> wait = Task.start(client.watch("quiet")::next);
    Task<List<String>> drain = Task.start(() -> client.drain(LONG));
    assertRefused(wait);
    return drain;
  }

  private Callable<Void> lock(String key) {
    return () -> {
      client.lock(key).lock();
      return null;
    };
  }

  @Test
  void waitsEndAndNewAcquiresAreRefused() throws Exception {
    String ticket = other.acquire("ticket").detach(LONG);
    other.acquire("taken");
    FencedLock mine = client.lock("mine");
    mine.lock();
    CompletableFuture<HeldLock> async = Task.start(() -> client.acquireAsync("taken")).result();
    List<Task<?>> waits = List.of(Task.start(() -> client.acquire("taken")),
        Task.start(lock("taken")), Task.start(lock("mine")).parked(),
        Task.start(() -> client.election("e").awaitChange(Optional.empty())));
    Task.awaitWaiters(other, "taken", 3);
    Task<List<String>> drain = startDrain();
    waits.forEach(DrainTest::assertRefused);
    assertEquals(Reason.CLOSED,
        async.handle((lock, failure) -> ((CachalotException) failure).reason()).get());
    assertRefused(Task.start(() -> client.tryAcquire("free")));
    assertRefused(Task.start(() -> client.adopt(ticket)));
    assertRefused(Task.start(() -> client.election("e").campaign("me")));
    assertRefused(Task.start(lock("mine")));
    mine.lock();
    mine.unlock();
    mine.unlock();
    assertEquals(List.of(), drain.result());
    assertEquals(0, other.get("taken").waiters());
  }

  @Test
  void theThreadOfAFencedLockTakesFurtherLocksButBeginsNoOtherWork() throws Exception {
    String ticket = other.acquire("ticket").detach(LONG);
    HeldLock blocker = other.acquire("taken");
    FencedLock mine = client.lock("mine");
    mine.lock();
    CompletableFuture<HeldLock> further = client.acquireAsync("taken");
    CompletableFuture<Void> hasFirst = new CompletableFuture<>();
    Task<Void> queued = Task.start(() -> {
      client.lock("first").lock();
      hasFirst.complete(null);
      client.lock("mine").lock();
      client.lock("mine").unlock();
      client.lock("first").unlock();
      return null;
    });
    hasFirst.get();
    queued.parked();
    Task<List<String>> drain = startDrain();
    client.acquire("free").release();
    assertThrows(CachalotException.class, () -> client.adopt(ticket));
    assertThrows(CachalotException.class, () -> client.election("e").campaign("me"));
    mine.unlock();
    queued.result();
    String refusal = assertThrows(CachalotException.class, mine::lock).getMessage();
    assertTrue(refusal.contains("holding"), refusal);
    blocker.release();
    assertTrue(further.get().isHeld());
    further.get().release();
    assertEquals(List.of(), drain.result());
  }

  @Test
  void theWorkOfALeaderTakesFurtherLocksUntilItHasLostItsOwn() throws Exception {
    CompletableFuture<Task<List<String>>> drain = new CompletableFuture<>();
    client.election("e").lead((lock, stop) -> {
      Task<List<String>> started = startDrain();
      client.acquire("free").release();
      cluster.lose(lock.key());
      lock.lost().get();
      assertThrows(CachalotException.class, () -> client.acquire("free"));
      drain.complete(started);
    }, LockOptions.defaults(), () -> {});
    assertTrue(drain.isDone(), "the drain has refused the work");
    assertEquals(List.of(), drain.get().result());
  }

  @Test
  void aHolderIsNotDisturbed() throws Exception {
    HeldLock lock = client.acquire("kept", LockOptions.defaults().lease(Duration.ofSeconds(4)));
    Future<LockLostException> lost = lock.lost();
    Task<List<String>> drain = startDrain();
    long deadline = lock.lease.promise().deadline();
    while (lock.lease.promise().deadline() == deadline) {
      assertTrue(client.verify("kept", lock.token()));
    }
    lock.setValue("v", false);
    assertTrue(lock.isHeld());
    assertFalse(drain.future().isDone());
    lock.release();
    assertEquals(List.of(), drain.result());
    assertFalse(lost.isDone());
    assertEquals(List.of(), log.with("kept"));
    assertEquals(List.of(), log.with("drain"));
    assertEquals(Reason.CLOSED,
        assertThrows(CachalotException.class, () -> client.get("k")).reason());
  }

  @Test
  void aRealLossIsStillReported() throws Exception {
    HeldLock lock = client.acquire("k");
    Task<List<String>> drain = startDrain();
    cluster.lose("k");
    assertEquals(Reason.NOT_HELD, lock.lost().get().reason());
    assertThrows(LockLostException.class, lock::release);
    assertEquals(List.of(), drain.result());
  }

  @Test
  void aGrantThatCrossesTheDrainIsReleased() throws Exception {
    HeldLock first = other.acquire("k");
    Task<HeldLock> waiter = Task.start(() -> client.acquire("k"));
    Task.awaitWaiters(other, "k", 1);
    CompletableFuture<Void> pause = new CompletableFuture<>();
    client.loop.post(core -> pause.join());
    Task<List<String>> drain = Task.start(() -> client.drain(LONG));
    client.shutdown.await(LONG.toNanos());
    first.release();
    assertEquals(1, other.get("k").holders().size());
    pause.complete(null);
    assertRefused(waiter);
    assertEquals(List.of(), drain.result());
    assertEquals(List.of(), other.get("k").holders());
  }

  @Test
  void theTimeoutNamesTheHeldLocksAndFreesNone() throws Exception {
    client.acquire("released", LockOptions.defaults().holdAtLeast(LONG)).release();
    HeldLock second = client.acquire("b");
    HeldLock first = client.acquire("a");
    assertEquals(List.of("a", "b"), client.drain(Duration.ofMillis(10)));
    assertEquals(1, log.with("still held: a, b").size());
    assertEquals(Reason.CLOSED, first.lost().get().reason());
    assertTrue(other.verify("a", first.token()));
    first.release();
    assertEquals(List.of("b"), client.drain(Duration.ZERO));
    second.release();
    assertEquals(List.of(), client.drain(LONG));
  }

  @Test
  void aClientThatNeverConnectedOrIsClosedHasNothingToWaitFor(@TempDir Path empty) {
    Client alone = Client.builder().agents(empty.resolve("s").toString()).connect();
    Task<?> observer = Task.start(() -> alone.election("e").awaitChange(Optional.empty())).parked();
    assertEquals(List.of(), alone.drain(LONG));
    assertRefused(observer);
    client.close();
    assertEquals(List.of(), client.drain(LONG));
  }

  @Test
  void anOutageEndsAtTheTimeout(@TempDir Path directory) throws Exception {
    Agent agent = new Agent(directory);
    Client cutOff = agent.builder().connect();
    HeldLock lock = cutOff.acquire("k");
    agent.stop();
    Task.start(() -> {
      lock.close();
      return null;
    }).parked();
    assertEquals(List.of(), cutOff.drain(Duration.ofMillis(100)));
    assertEquals(1, log.with("before an agent confirmed").size());
  }
}
