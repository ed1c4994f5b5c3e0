package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import cachalot.CachalotException.Reason;
import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Clock;
import cachalot.io.Connection;
import cachalot.json.Fields;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When the work of a leader starts and stops, and when the leader resigns. */
final class LeadTest {
  private static final String KEY = "election/e";
  private static final Duration LONG = Duration.ofSeconds(50);

  /** A running work. It ends when the test completes {@code end}, and throws that value. */
  private record Term(HeldLock lock, StopToken stop, CompletableFuture<Exception> end) {}

  private final Log log = new Log();
  private final TestCluster cluster = new TestCluster();
  private final Client client = cluster.connect();
  private final Client other = cluster.connect();
  private final BlockingQueue<Term> terms = new LinkedBlockingQueue<>();
  private final BlockingQueue<Long> overruns = new LinkedBlockingQueue<>();

  @AfterEach
  void close() {
    cluster.close();
    log.close();
  }

  /** The result is the thread's interrupt flag. */
  private Task<Boolean> lead(Client candidate, Duration lease) {
    return Task.start(() -> {
      candidate.election("e").lead((lock, stop) -> {
        Term term = new Term(lock, stop, new CompletableFuture<>());
        terms.add(term);
        Exception failure = term.end.get();
        if (failure != null) {
          throw failure;
        }
      }, LockOptions.defaults().lease(lease), () -> overruns.add(Clock.SYSTEM.now()));
      return Thread.interrupted();
    });
  }

  private void assertResignsOnlyAfterTheWork(Task<Boolean> leader, Term term) throws Exception {
    term.stop.await();
    term.lock.setValue("still leading", false);
    assertTrue(other.verify(KEY, term.lock.token()));
    assertFalse(leader.future().isDone());
    term.end.complete(null);
    leader.result();
    assertEquals(Optional.empty(), other.election("e").leader());
  }

  @Test
  void anInterruptStopsTheWorkWithoutInterruptingIt() throws Exception {
    Task<Boolean> leader = lead(client, LONG);
    Term term = terms.take();
    assertFalse(term.stop.await(Duration.ofMillis(1)));
    leader.thread().interrupt();
    assertResignsOnlyAfterTheWork(leader, term);
    assertTrue(leader.result());
    assertEquals(List.of(), log.with(KEY));
  }

  @Test
  void anOutageThatFailsACallOfTheWorkDoesNotEndLead() throws Exception {
    Task<Boolean> leader = lead(client, LONG);
    Exception outage = new CachalotException(KEY, Reply.refusal("unavailable", "no leader"));
    terms.take().end.complete(new ExecutionException(outage));
    terms.take().end.complete(null);
    assertFalse(leader.result());
    assertEquals(1, log.with("failed in an outage").size());
  }

  @Test
  void aFailureWhoseCausesFormACycleIsPassedOn() throws Exception {
    Task<Boolean> leader = lead(client, LONG);
    Exception failure = new IllegalStateException();
    failure.initCause(new Exception(failure));
    terms.take().end.complete(failure);
    leader.failure(IllegalStateException.class);
  }

  @Test
  void aDrainStopsTheWorkAndWaitsForIt() throws Exception {
    Task<Boolean> leader = lead(client, LONG);
    Term term = terms.take();
    Task<List<String>> drain = Task.start(() -> client.drain(LONG));
    assertResignsOnlyAfterTheWork(leader, term);
    assertEquals(List.of(), drain.result());
    assertEquals(List.of(), log.with(KEY));
    assertEquals(List.of(), log.with("drain"));
  }

  @Test
  void theTimeoutOfADrainDoesNotResign() throws Exception {
    Task<Boolean> leader = lead(client, LONG);
    Term term = terms.take();
    assertEquals(List.of(KEY), client.drain(Duration.ZERO));
    assertResignsOnlyAfterTheWork(leader, term);
  }

  @Test
  void aCloseDoesNotResign() throws Exception {
    Task<Boolean> leader = lead(client, LONG);
    Term term = terms.take();
    Task.start(() -> {
      client.close();
      return null;
    });
    assertResignsOnlyAfterTheWork(leader, term);
  }

  @Test
  void aShutdownEndsTheCampaign() throws Exception {
    other.election("e").campaign("other");
    Task<Boolean> interrupted = lead(client, LONG);
    Task<Boolean> drained = lead(client, LONG);
    Task.awaitWaiters(other, KEY, 2);
    interrupted.thread().interrupt();
    assertTrue(interrupted.result());
    assertEquals(List.of(), client.drain(LONG));
    assertFalse(drained.result());
    assertEquals(0, other.get(KEY).waiters());
    client.election("free").lead((lock, stop) -> fail("the client has drained"));
  }

  @Test
  void aLossLeadsToANewTermAlsoIfTheWorkFails() throws Exception {
    lead(client, LONG);
    Term first = terms.take();
    cluster.lose(KEY);
    assertTrue(first.stop.isRequested());
    first.end.complete(new IOException("stale token"));
    Term second = terms.take();
    assertFalse(second.stop.isRequested());
    assertTrue(second.lock.token() > first.lock.token());
    assertEquals(1, log.with("stale token").size());
    second.end.complete(null);
  }

  @Test
  void aDangerThatPassesStopsTheWorkAndKeepsTheLock() throws Exception {
    lead(client, Duration.ofSeconds(6));
    Term term = terms.take();
    CompletableFuture<Void> outage = new CompletableFuture<>();
    client.loop.post(core -> outage.join());
    term.stop.await();
    boolean wasHeld = term.lock.isHeld();
    Duration left = term.lock.remaining();
    outage.complete(null);
    assertTrue(wasHeld && left.toMillis() <= 2000, left.toString());
    while (term.lock.isHeld() && term.lock.remaining().compareTo(left) <= 0) {
      other.get(KEY);
    }
    assertTrue(term.lock.isHeld() && term.stop.isRequested());
    term.end.complete(null);
    terms.take().end.complete(null);
    assertEquals(1, log.with("in danger").size());
  }

  @Test
  void workThatEndsByItselfEndsTheCall() {
    client.election("e").lead((lock, stop) -> lock.checkHeld());
    assertEquals(Optional.empty(), other.election("e").leader());
    IOException failure = new IOException();
    assertSame(failure, assertThrows(IOException.class, () -> client.election("e").lead(
        (lock, stop) -> {
          throw failure;
        })));
    assertEquals(Optional.empty(), other.election("e").leader());
  }

  @Test
  void aShutdownHidesOnlyCancellations() throws Exception {
    for (Exception error : List.of(new InterruptedException(), new CancellationException(),
        new IOException())) {
      Task<Boolean> leader = lead(client, LONG);
      Term term = terms.take();
      leader.thread().interrupt();
      term.stop.await();
      term.end.complete(error);
      if (error instanceof IOException) {
        assertSame(error, leader.failure(IOException.class));
      } else {
        assertTrue(leader.result());
      }
    }
  }

  @Test
  void anAcquireThatADrainRefusesIsNoErrorOfTheWork() throws Exception {
    Task<Boolean> leader = lead(client, LONG);
    Term term = terms.take();
    client.drain(Duration.ZERO);
    term.end.complete(assertThrows(CachalotException.class, () -> client.acquire("step")));
    assertFalse(leader.result());
  }

  @Test
  void aShutdownLooksAtTheCauseOfAFailedFuture() throws Exception {
    other.drain(LONG);
    CompletableFuture<HeldLock> refused = other.acquireAsync("step");
    for (Exception error : List.of(assertThrows(CompletionException.class, refused::join),
        assertThrows(ExecutionException.class, refused::get),
        new ExecutionException(new CompletionException(new CancellationException())),
        new CompletionException(new IOException()))) {
      Task<Boolean> leader = lead(client, LONG);
      Term term = terms.take();
      leader.thread().interrupt();
      term.stop.await();
      term.end.complete(error);
      if (error.getCause() instanceof IOException) {
        assertSame(error, leader.failure(CompletionException.class));
      } else {
        assertTrue(leader.result());
      }
    }
  }

  @Test
  void theLogNamesAMaximumHoldAsTheCause() throws Exception {
    Task.start(() -> {
      client.election("e").lead((lock, stop) -> stop.await(),
          LockOptions.defaults().holdAtMost(Duration.ofSeconds(3)), () -> {});
      return null;
    });
    log.await("campaigning again");
    assertTrue(log.with("campaigning again").get(0).contains("maximum hold"));
    assertEquals(List.of(), log.with("not renewed"));
  }

  @Test
  void anOverrunCountsFromTheLastConfirmation() throws Exception {
    Task<Boolean> leader = lead(client, Duration.ofSeconds(3));
    Term term = terms.take();
    other.revoke(KEY, "test");
    term.stop.await();
    assertEquals(Duration.ZERO, term.lock.remaining());
    assertTrue(overruns.take() >= term.lock.lease.promise().deadline() - 300 * Time.MILLISECOND);
    log.await("calling onOverrun");
    other.acquire(KEY);
    client.drain(Duration.ofMillis(100));
    assertEquals(1, log.with("the drain has timed out").size());
    assertFalse(leader.future().isDone());
    term.end.complete(null);
    leader.result();
    assertEquals(List.of(), List.copyOf(overruns));
  }

  @Test
  void aCandidateOutlastsAFirstStartWithoutAnAgent(@TempDir Path directory) throws Exception {
    try (Client early = Client.builder().agents(directory.resolve("agent.sock").toString())
        .timeout(Duration.ofMillis(500)).connect()) {
      Task<Boolean> leader = lead(early, LONG);
      log.await("the campaign will be retried");
      Agent agent = new Agent(directory);
      try {
        terms.take().end.complete(null);
        assertFalse(leader.result());
      } finally {
        agent.stop();
      }
    }
  }

  @Test
  void anErrorThatRetryingCannotCureEndsTheCall() {
    assertThrows(IllegalArgumentException.class, () -> client.election("e")
        .lead((lock, stop) -> fail(), LockOptions.defaults().permits(2, 1)));
    try (Client distrustful = Client.builder().connect(List.of((link, loop) -> {
      loop.post(core -> core.closed(link, "the certificate has expired", true));
      return new Connection() {
        @Override
        public void send(long id, String route, Fields body) {}

        @Override
        public void close() {}
      };
    }))) {
      assertEquals(Reason.CONFIGURATION, assertThrows(CachalotException.class,
          () -> distrustful.election("e").lead((lock, stop) -> fail())).reason());
    }
  }
}
