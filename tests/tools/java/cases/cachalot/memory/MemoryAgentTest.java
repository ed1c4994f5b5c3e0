package cachalot.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import cachalot.json.Fields;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the comparison with an agent cannot ask of the test double. */
class MemoryAgentTest {
  private final MemoryAgent agent = new MemoryAgent();

  private static Fields acquire() {
    return Fields.of("key", "key").with("ttl", "60000ms").with("idempotency_key", "1");
  }

  private String ask(String route, Fields body, String field) {
    Fields reply = new Fields();
    agent.serve(route, new Request(body, (status, fields) -> reply.with(fields)));
    return reply.text(field);
  }

  @AfterEach
  void endTheLease() {
    agent.lose("key");
  }

  @Test
  void refusesRoutesAndFieldsThatItDoesNotKnow() {
    List<Fields> also = List.of(Fields.of("key", "other").with("ttl", "1000ms"));
    assertEquals("invalid", ask("renew-shared", new Fields(), "outcome"));
    assertEquals("invalid", ask("acquire", acquire().with("background", true), "outcome"));
    assertEquals("invalid", ask("acquire", acquire().with("also", also), "outcome"));
  }

  @Test
  void givesARepeatedAcquireItsGrant() {
    String token = ask("acquire", acquire(), "token");
    assertFalse(token.isEmpty());
    assertEquals(token, ask("acquire", acquire(), "token"));
  }

  @Test
  void runsNoOtherTaskDuringALoss() throws Exception {
    FutureTask<Boolean> outer = new FutureTask<>(() -> {
      Thread caller = Thread.currentThread();
      AtomicBoolean hasRunHere = new AtomicBoolean();
      for (int i = 0; i < 200; i++) {
        CompletableFuture.runAsync(
            () -> hasRunHere.compareAndSet(false, Thread.currentThread() == caller));
        agent.lose("key");
      }
      return hasRunHere.get();
    });
    ForkJoinPool.commonPool().execute(outer);
    assertFalse(outer.get());
  }
}
