package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import cachalot.CachalotException.Reason;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the conformance suite does not see of the API, against a real agent. */
final class ClientTest {
  private static final LockOptions DEFAULTS = LockOptions.defaults();
  private static final Duration LONG = Duration.ofSeconds(30);
  private static Agent agent;

  private final Client client = agent.builder().connect();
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
  void close() {
    client.close();
    other.close();
  }

  @Test
  void anInterruptedWaitLeavesTheQueueAndHarmsNoOtherLock() throws Exception {
    try (HeldLock kept = client.acquire("kept"); HeldLock wanted = other.acquire("wanted")) {
      Task<HeldLock> waiter = Task.start(() -> client.acquire(wanted.key()));
      Task.awaitWaiters(other, "wanted", 1);
      waiter.thread().interrupt();
      waiter.failure(InterruptedException.class);
      Task.awaitWaiters(other, "wanted", 0);
      assertTrue(client.verify("kept", kept.token()));
    }
  }

  @Test
  void anInterruptThatCrossesTheGrantLeavesNothingHeld() throws Exception {
    for (int i = 0; i < 200; i++) {
      Task<HeldLock> taker = Task.start(() -> {
        try {
          return client.acquire("crossed");
        } catch (InterruptedException e) {
          return null;
        }
      }).parked();
      // The interrupt comes later in each round.
      LockSupport.parkNanos(i * 5_000L);
      taker.thread().interrupt();
      Optional.ofNullable(taker.result()).ifPresent(HeldLock::release);
      other.tryAcquire("crossed", DEFAULTS, LONG).orElseThrow().release();
    }
  }

  @Test
  void callsThatDoNotWaitWorkWithTheInterruptFlagAndKeepIt() {
    Thread.currentThread().interrupt();
    try (Client fresh = agent.builder().connect()) {
      try (HeldLock lock = fresh.tryAcquire("flag").orElseThrow()) {
        lock.setValue("set", true);
      }
      assertEquals(new LockState(List.of(), 0, "set"), fresh.get("flag"));
    }
    assertTrue(Thread.interrupted());
  }

  @Test
  void aCallbackThatBlocksDelaysNeitherTheClientNorOtherCallbacks() throws Exception {
    CompletableFuture<Void> entered = new CompletableFuture<>();
    CompletableFuture<Void> leave = new CompletableFuture<>();
    HeldLock first = client.acquire("first");
    HeldLock second = client.acquire("second");
    first.lost().thenRun(() -> {
      entered.complete(null);
      leave.join();
    });
    other.revoke("first", "test");
    entered.get();
    other.revoke("second", "a\nreason");
    assertEquals(Reason.REVOKED, second.lost().get().reason());
    assertTrue(assertThrows(LockLostException.class, second::close).getMessage()
        .contains("a?reason"));
    assertThrows(LockLostException.class, first::close);
    leave.complete(null);
    client.tryAcquire("first").orElseThrow().release();
  }

  @Test
  void closingEndsWaitsAndFreesALockOnlyAfterItsHolder() throws Exception {
    HeldLock lock = client.acquire("used", DEFAULTS.lease(Duration.ofSeconds(3)));
    Task<HeldLock> waiter = Task.start(() -> client.acquire("used"));
    Task.awaitWaiters(other, "used", 1);
    Task<Object> closing = Task.start(Executors.callable(client::close));
    assertEquals(Reason.CLOSED, waiter.failure(CachalotException.class).reason());
    assertEquals(Reason.CLOSED, lock.lost().get().reason());
    assertFalse(lock.isHeld());
    assertFalse(closing.future().isDone());
    assertTrue(other.tryAcquire("used", DEFAULTS, Duration.ofSeconds(4)).isEmpty());
    lock.release();
    closing.result();
    other.tryAcquire("used").orElseThrow().release();
    for (Runnable call : List.<Runnable>of(() -> client.get("k"), () -> client.tryAcquire("k"))) {
      assertEquals(Reason.CLOSED, assertThrows(CachalotException.class, call::run).reason());
    }
  }

  @Test
  void aReleasedLockIsNotHeldAndNotLost() throws Exception {
    HeldLock lock = client.acquire("released", DEFAULTS.lease(Duration.ofSeconds(20)));
    assertTrue(lock.remaining().compareTo(Duration.ofSeconds(20)) < 0);
    assertTrue(lock.remaining().compareTo(lock.remaining()) > 0);
    lock.close();
    lock.close();
    assertEquals(Duration.ZERO, lock.remaining());
    assertThrows(LockLostException.class, () -> lock.setValue("late", false));
    assertFalse(lock.lost().isDone());
  }

  @Test
  void aHungHolderIsToldBeforeItsMaximumHoldPassesTheLockOn() throws Exception {
    HeldLock hung = client.acquire("hung",
        DEFAULTS.lease(Duration.ofMillis(500)).holdAtMost(Duration.ofSeconds(1)));
    other.acquire("hung").release();
    assertFalse(hung.isHeld());
    assertEquals(Reason.NOT_HELD, hung.lost().get().reason());
  }

  @Test
  void anAdoptedLockCanHaveAMaximumHold() throws Exception {
    String ticket = other.acquire("bounded").detach(LONG);
    try (HeldLock lock = client.adopt(ticket, Duration.ofHours(1), LONG)) {
      assertTrue(lock.isHeld() && lock.remaining().compareTo(LONG) < 0);
    }
  }

  @Test
  void aCycleOfWaitsIsADeadlock() throws Exception {
    HeldLock left = client.acquire("left");
    HeldLock right = other.acquire("right");
    Task<HeldLock> waiter = Task.start(() -> client.acquire("right", DEFAULTS.holding(left)));
    Task.awaitWaiters(other, "right", 1);
    assertEquals(Reason.DEADLOCK, assertThrows(CachalotException.class,
        () -> other.acquire("left", DEFAULTS.holding(right))).reason());
    assertThrows(IllegalArgumentException.class,
        () -> other.acquire("left", DEFAULTS.holding(left)));
    right.release();
    waiter.result().release();
    left.release();
  }

  @Test
  void aListHasAllPagesAndAnyText() {
    List<String> keys =
        IntStream.range(1000, 2100).mapToObj(n -> "page/\"\\\0\u00e9\ud83d\udc33" + n).toList();
    List<HeldLock> locks = keys.stream().map(key -> client.tryAcquire(key).orElseThrow()).toList();
    assertEquals(keys, other.list("page/").stream().map(LockSummary::key).toList());
    locks.forEach(HeldLock::release);
  }

  @Test
  void manyLocksLiveOnASharedLease() throws Exception {
    try (Watch anchors = other.watchPrefix("cachalot lease ")) {
      LockOptions brief = DEFAULTS.lease(Duration.ofSeconds(3));
      List<HeldLock> locks = IntStream.range(0, 20)
          .mapToObj(n -> client.tryAcquire("many/" + n, brief).orElseThrow()).toList();
      assertEquals("granted", anchors.next().kind());
      assertTrue(other.tryAcquire("many/0", DEFAULTS, Duration.ofSeconds(4)).isEmpty());
      locks.get(1).setValue("written", false);
      locks.forEach(HeldLock::release);
      assertEquals("released", anchors.next().kind());
    }
  }

  @Test
  void anObserverSeesEachChangeOfTheLeader() throws Exception {
    Election observed = other.election("e");
    Task<Optional<Election.Leader>> change =
        Task.start(() -> observed.awaitChange(Optional.empty()));
    try (HeldLock leadership = client.election("e").campaign("me")) {
      assertEquals(Optional.of(new Election.Leader(leadership.token(), "me", "")), change.result());
      client.election("e").proclaim(leadership, "here");
      assertEquals("here", observed.awaitChange(change.result()).orElseThrow().value());
    }
  }

  @Test
  void aWatchOutlastsATimedWaitAndEndsWhenItIsClosed() throws Exception {
    Watch watch = client.watch("watched");
    assertEquals(Optional.empty(), watch.next(Duration.ZERO));
    try (HeldLock lock = other.acquire("watched", DEFAULTS.owner("me"))) {
      assertEquals(new Event("granted", "watched", lock.token(), "me", ""), watch.next());
      Task<Event> reader = Task.start(watch::next).parked();
      watch.close();
      assertEquals(Reason.CLOSED, reader.failure(CachalotException.class).reason());
    }
  }

  @Test
  void virtualThreadsExcludeEachOther() throws Exception {
    assumeTrue(Runtime.version().feature() >= 21, "virtual threads need Java 21");
    ExecutorService threads = (ExecutorService)
        Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
    List<Callable<Object>> increments = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      FencedLock lock = (i % 2 == 0 ? client : other).lock("virtual");
      increments.add(Executors.callable(() -> {
        lock.lock();
        int count = Integer.parseInt("0" + lock.held().value());
        lock.held().setValue(Integer.toString(count + 1), true);
        lock.unlock();
      }));
    }
    for (Future<Object> increment : threads.invokeAll(increments)) {
      increment.get();
    }
    assertEquals("1000", client.get("virtual").value());
  }
}
