package cachalot.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import cachalot.json.Fields;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** A close in virtual time, beside a remote agent that grants everything. */
final class CloseTest implements Host, Holder {
  private final Queue<Runnable> events = new ArrayDeque<>();
  /** The routes of the requests with {@code release_on_disconnect}. */
  private final List<String> binding = new ArrayList<>();
  private int numbers;
  private final Core core = new Core(this, 1, 10 * Time.SECOND);

  @Test
  void aLoneLockIsBoundToTheConnection() {
    holdAndClose(1);
    assertEquals(List.of("renew-many"), binding);
  }

  @Test
  void attachedLocksAreBoundThroughTheirAnchor() {
    holdAndClose(20);
    assertEquals(List.of("renew-shared"), binding);
  }

  @Test
  void anAnchorIsNotNamedAsHeld() {
    holdAndClose(20);
    assertEquals(20, core.heldKeys().size());
  }

  private void holdAndClose(int count) {
    for (int i = 0; i < count; i++) {
      Terms terms = new Terms(Fields.of("key", "key" + i), new Fields(), 10 * Time.MINUTE, 0);
      core.acquire(terms, 0, List.of(), this);
    }
    for (int second = 0; second < 40; second++) {
      core.advance(second * Time.SECOND);
      settle();
    }
    assertEquals(List.of(), binding);
    core.close();
    settle();
  }

  private void settle() {
    for (core.settle(); !events.isEmpty(); core.settle()) {
      events.remove().run();
    }
  }

  @Override
  public void send(Link link, long id, String route, Fields body) {
    if (body.flag("release_on_disconnect")) {
      binding.add(route);
    }
    Fields promise = Fields.of("outcome", "ok").with("valid_ms", 60_000);
    Fields reply = new Fields().with(promise).with("token", random()).with("portable", true)
        .with("ready", true).with("cluster", "c").with("scopes", List.of(""))
        .with("locks", body.objects("locks").stream().map(lock -> promise).toList());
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
  public void granted(Lease lease) {}

  @Override
  public void failed(Reply failure) {
    throw new AssertionError(failure.text());
  }

  @Override
  public void stop(Reply cause) {
    assertEquals(Reply.CLOSED, cause);
  }
}
