package cachalot;

import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Clock;
import cachalot.io.Result;
import cachalot.io.Threads;
import cachalot.json.Fields;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Ends one client by a drain or a close, and asks its leaders to stop. */
final class Shutdown {
  private static final int LOGGED_KEYS_MAX = 100;
  /** A blocked log delays the end of a drain by no more than this. */
  private static final long LOG_TIMEOUT = Time.SECOND;

  private final Client client;
  private final Result<Boolean> begun = new Result<>();
  /** The signal of each running term, and what completes when its leader has resigned. */
  private final Map<StopToken, Result<Boolean>> terms = new ConcurrentHashMap<>();

  Shutdown(Client client) {
    this.client = client;
  }

  boolean hasBegun() {
    return begun.join(0) != null;
  }

  /** Waits until a drain or a close begins, for a limited time. */
  void await(long nanos) throws InterruptedException {
    begun.await(nanos);
  }

  void addTerm(StopToken stop) {
    terms.put(stop, new Result<>());
    if (hasBegun()) {
      stop.request(StopToken.SHUTDOWN);
    }
  }

  void removeTerm(StopToken stop) {
    terms.remove(stop).complete(true);
  }

  List<String> drain(long timeout) {
    long end = Clock.SYSTEM.now() + timeout;
    client.loop.post(core -> {
      core.awaitHoldsUntil(end);
      core.drain();
    });
    begin(Reply.DRAINING);
    client.loop.awaitDrained(end - Clock.SYSTEM.now());
    // A leader whose lock has expired holds nothing, but its work may still run.
    terms.values().forEach(resigned -> resigned.join(end - Clock.SYSTEM.now()));
    Fields state = state(Time.NEVER);
    beginClosing();
    List<String> keys = state.texts("held");
    if (!keys.isEmpty()) {
      warn("the drain has timed out, and these locks are still held: " + describe(keys));
    } else if (!state.flag("drained")) {
      warn("the drain has timed out before an agent confirmed every release and cancellation");
    } else if (!terms.isEmpty()) {
      warn("the drain has timed out before the work of a former leader has returned");
    }
    // The JVM may halt as soon as a shutdown hook returns.
    Threads.flushLog(LOG_TIMEOUT);
    return keys;
  }

  void close(long timeout) {
    long end = Clock.SYSTEM.now() + timeout;
    beginClosing();
    List<String> keys = state(timeout).texts("held");
    if (!keys.isEmpty()) {
      Threads.write(Level.WARNING, "close() waits for the release of " + describe(keys), null);
    }
    if (!client.loop.awaitClosed(end - Clock.SYSTEM.now())) {
      Threads.write(
          Level.WARNING, "the client is closed, but not all its locks are released", null);
    }
  }

  void beginClosing() {
    begin(Reply.CLOSED);
    client.loop.close();
  }

  private synchronized void begin(Reply refusal) {
    begun.complete(true);
    client.queues.close(refusal);
    terms.keySet().forEach(stop -> stop.request(StopToken.SHUTDOWN));
  }

  /** Asks the client's thread for the keys that are "held", and whether it has "drained". */
  private Fields state(long timeout) {
    Reply reply = client.loop.call((core, done) -> done.accept(new Reply(200,
        Fields.of("held", core.heldKeys()).withFlag("drained", core.isDrained()), null, 0)))
        .join(timeout);
    return reply == null ? new Fields() : reply.body();
  }

  private static void warn(String text) {
    Threads.log(Level.WARNING, text, null);
  }

  private static String describe(List<String> keys) {
    int shown = Math.min(keys.size(), LOGGED_KEYS_MAX);
    return String.join(", ", keys.subList(0, shown))
        + (shown < keys.size() ? " and " + (keys.size() - shown) + " more" : "");
  }
}
