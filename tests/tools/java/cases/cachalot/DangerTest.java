package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import cachalot.CachalotException.Reason;
import cachalot.io.Connection;
import cachalot.json.Fields;
import cachalot.memory.MemoryAgent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The calls of a leader's work do not keep it from returning in an outage. */
final class DangerTest {
  private static final Duration LONG = Duration.ofMinutes(5);
  private static final Duration SHORT = Duration.ofSeconds(8);
  private static final LockOptions LASTING = LockOptions.defaults().lease(LONG);

  private final Log log = new Log();
  private final MemoryAgent agent = new MemoryAgent();
  /** The requests that an outage holds back, or null. Only the client's thread uses it. */
  private List<Runnable> delayed;
  private final Client client = Client.builder().timeout(LONG).connect(List.of((link, loop) -> {
    Connection connection = agent.dial(link, loop);
    return new Connection() {
      @Override
      public void send(long id, String route, Fields body) {
        if (delayed == null) {
          connection.send(id, route, body);
        } else {
          delayed.add(() -> connection.send(id, route, body));
        }
      }

      @Override
      public void close() {
        connection.close();
      }
    };
  }));
  private final Client other = Client.builder().owner("other").connect(List.of(agent));
  private final CompletableFuture<Void> workEnd = new CompletableFuture<>();
  private final CompletableFuture<Void> overrun = new CompletableFuture<>();
  private Task<Void> leader;

  @AfterEach
  void close() {
    workEnd.complete(null);
    client.beginClosing();
    other.beginClosing();
    log.close();
  }

  /** Starts a term whose work runs until {@code workEnd}. */
  private StopToken lead(Duration lease) throws Exception {
    return lead(LockOptions.defaults().lease(lease));
  }

  private StopToken lead(LockOptions options) throws Exception {
    CompletableFuture<StopToken> started = new CompletableFuture<>();
    leader = Task.start(() -> {
      client.election("e").lead((lock, stop) -> {
        started.complete(stop);
        workEnd.get();
      }, options, () -> overrun.complete(null));
      return null;
    });
    return started.get();
  }

  private void beginOutage() {
    client.loop.post(core -> delayed = new ArrayList<>());
  }

  private void endOutage() {
    client.loop.post(core -> {
      List<Runnable> requests = delayed;
      delayed = null;
      requests.forEach(Runnable::run);
    });
  }

  private static void assertDoesNotWait(Executable call) throws Exception {
    CachalotException failure = Task.start(() -> assertThrows(CachalotException.class, call))
        .future().get(15, TimeUnit.SECONDS);
    assertEquals(Reason.UNAVAILABLE, failure.reason());
    assertTrue(failure.mayHaveTakenEffect());
    assertTrue(failure.getMessage().contains("in danger"), failure.getMessage());
  }

  @Test
  void callsDoNotWaitFromTheDangerUntilTheWorkReturns() throws Exception {
    HeldLock open = client.acquire("open", LASTING);
    HeldLock later = client.acquire("later", LASTING);
    HeldLock closed = client.acquire("closed", LASTING);
    StopToken stop = lead(SHORT);
    beginOutage();
    assertDoesNotWait(open::release);
    assertTrue(stop.isRequested());
    assertDoesNotWait(() -> later.setValue("v", false));
    assertDoesNotWait(() -> client.get("later"));
    assertDoesNotWait(() -> later.handOver("other"));
    closed.close();
    assertEquals(1, log.with("the release is not confirmed").size());
    endOutage();
    for (String key : List.of("open", "later", "closed")) {
      other.acquire(key).release();
    }
    leader.thread().interrupt();
    workEnd.complete(null);
    leader.result();
    client.acquire("open").release();
  }

  @Test
  void callsWaitWhileARevokedLeadershipRunsOut() throws Exception {
    lead(Duration.ofSeconds(4));
    other.revoke("election/e", "enough");
    releaseLocksUntilTheOverrun();
  }

  @Test
  void callsWaitWhileALeadershipReachesItsMaximumHold() throws Exception {
    lead(LASTING.holdAtMost(Duration.ofSeconds(3)));
    releaseLocksUntilTheOverrun();
  }

  private void releaseLocksUntilTheOverrun() throws Exception {
    while (!overrun.isDone()) {
      client.acquire("request", LASTING).release();
      Thread.sleep(20);
    }
  }

  @Test
  void aShutdownLetsCallsWaitUntilTheDanger() throws Exception {
    HeldLock job = client.acquire("job", LASTING);
    StopToken stop = lead(SHORT);
    leader.thread().interrupt();
    stop.await();
    job.setValue("confirmed", false);
    beginOutage();
    assertDoesNotWait(job::release);
  }

  @Test
  void theSignalEndsAnAcquireInAnOutage() throws Exception {
    StopToken stop = lead(SHORT);
    beginOutage();
    assertThrows(InterruptedException.class, () -> stop.interruptibly(() -> client.acquire("job")));
    assertTrue(stop.isRequested());
    assertThrows(InterruptedException.class, () -> stop.interruptibly(() -> fail("it has run")));
  }

  @Test
  void aGrantThatCrossesTheSignalIsReturnedWithoutAnInterrupt() throws Exception {
    StopToken stop = lead(LONG);
    HeldLock job = stop.interruptibly(() -> {
      HeldLock granted = client.acquire("job");
      stop.request(StopToken.SHUTDOWN);
      return granted;
    });
    assertFalse(Thread.interrupted());
    assertTrue(job.isHeld());
  }

  @Test
  void theSignalInterruptsNothingAfterTheCall() throws Exception {
    StopToken stop = lead(LONG);
    stop.interruptibly(() -> client.acquire("job")).release();
    stop.request(StopToken.SHUTDOWN);
    assertFalse(Thread.interrupted());
  }
}
