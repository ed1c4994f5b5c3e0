package cachalot.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.json.Fields;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** When a lock ends that is never released, in virtual time, beside an agent that grants all. */
final class LeaseEndTest implements Host, Holder {
  private final Queue<Runnable> events = new ArrayDeque<>();
  private final List<Lease> leases = new ArrayList<>();
  /** When each route was last used. */
  private final Map<String, Long> sentAt = new HashMap<>();
  private int numbers;
  private Core core = new Core(this, 1, 10 * Time.SECOND);
  /** The latest end of a lease that the agent has granted. */
  private long leaseEnd;
  private long stoppedAt;
  private Reply stopCause;

  @Test
  void noLeaseReachesPastTheMaximumHold() {
    hold(20, 10 * Time.SECOND, 61 * Time.SECOND);
    assertEndsAt(61 * Time.SECOND);
    assertEquals(61 * Time.SECOND, leaseEnd);
    assertSame(Reply.HELD_TOO_LONG, stopCause);
    assertNull(sentAt.get("renew-shared"));
    assertTrue(sentAt.get("renew-many") < 55 * Time.SECOND);
  }

  @Test
  void aLongerLeaseIsShortenedAndStillGetsItsPromises() {
    hold(1, 60 * Time.MINUTE, 3 * Time.MINUTE);
    assertEndsAt(3 * Time.MINUTE);
    assertEquals(3 * Time.MINUTE, leaseEnd);
  }

  @Test
  void aHoldMayBeShorterThanAnyLease() {
    hold(1, Time.MINUTE, 20 * Time.MILLISECOND);
    assertEndsAt(20 * Time.MILLISECOND);
    assertEquals(Terms.SHORTEST_TTL, leaseEnd);
  }

  @Test
  void aLockLeavesItsSharedLeaseForItsLastLease() {
    hold(20, 10 * Time.SECOND, Time.NEVER);
    runUntil(30 * Time.SECOND);
    assertNotNull(leases.get(0).anchor);
    leases.get(0).endAfterOneLease();
    assertEndsAt(40 * Time.SECOND);
    assertEquals(19, leases.stream().filter(Lease::isHeld).count());
  }

  @Test
  void aDiscardedCoreLeavesNoLockOrRequest() {
    hold(1, 60 * Time.MINUTE, Time.NEVER);
    core.acquire(leases.get(0).terms, Time.NEVER, List.of(), this);
    for (int failures = 0; failures < 2; failures++) {
      Core next = new Core(this, 1, core.timeout);
      core.discard(Reply.EXPIRED);
      next.succeed(core);
      core = next;
    }
    assertSame(Reply.EXPIRED, stopCause);
    runUntil(2 * Time.MINUTE);
    assertEquals(0, sentAt.get("cancel"));
    assertEquals(leases.get(0).promise().deadline(), sentAt.get("release"));
    assertFalse(core.isBusy());
  }

  private void hold(int count, long ttl, long maxHold) {
    for (int i = 0; i < count; i++) {
      Terms terms = new Terms(Fields.of("key", "key" + i), new Fields(), ttl, 0, maxHold);
      core.acquire(terms, 0, List.of(), this);
    }
    runUntil(0);
  }

  private void assertEndsAt(long end) {
    runUntil(2 * end);
    long releasedAt = sentAt.get("release");
    assertTrue(end - end / 1000 <= releasedAt && releasedAt <= end, "released at " + releasedAt);
    assertTrue(releasedAt - Time.SECOND <= stoppedAt && stoppedAt < releasedAt);
  }

  private void runUntil(long end) {
    for (long wake = core.settle(); wake <= end || !events.isEmpty(); wake = core.settle()) {
      if (events.isEmpty()) {
        core.advance(wake);
      } else {
        events.remove().run();
      }
    }
    core.advance(end);
  }

  private Fields promise(Fields request) {
    long ttlMs = Long.parseLong("0" + request.text("ttl").replace("ms", ""));
    leaseEnd = Math.max(leaseEnd, core.now + ttlMs * Time.MILLISECOND);
    return Fields.of("outcome", "ok").with("valid_ms", Math.min(ttlMs, 60_000));
  }

  @Override
  public void send(Link link, long id, String route, Fields body) {
    sentAt.put(route, core.now);
    Fields reply = promise(body).with("token", random()).with("portable", true)
        .with("ready", true).with("cluster", "c").with("scopes", List.of(""))
        .with("locks", body.objects("locks").stream().map(this::promise).toList());
    if (!route.equals("notices")) {
      events.add(() -> core.received(link, id, 200, reply));
    }
  }

  @Override
  public void dial(Link link) {
    events.add(() -> core.connected(link, false, 1));
  }

  @Override
  public void hangUp(Link link) {}

  @Override
  public String name(int agent) {
    return "agent";
  }

  @Override
  public String random() {
    return Integer.toString(++numbers);
  }

  @Override
  public void retrying(String cause) {}

  @Override
  public void granted(Lease lease) {
    leases.add(lease);
  }

  @Override
  public void failed(Reply failure) {
    throw new AssertionError(failure.text());
  }

  @Override
  public void stop(Reply cause) {
    stoppedAt = core.now;
    stopCause = cause;
  }
}
