package cachalot;

import cachalot.core.Core;
import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Clock;
import cachalot.io.Result;
import cachalot.json.Fields;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;

/** The events of some locks. It outlasts outages. One thread reads it, and any may close it. */
public final class Watch implements AutoCloseable {
  private static final Reply CLOSED = Reply.refusal("closed", "the watch is closed");

  private final Client client;
  private final String subject;
  private final Fields query;
  private final Queue<Event> events = new ArrayDeque<>();
  /** Null if the watch has yet to begin, and so may miss events. */
  private String cursor;
  private Result<Reply> poll;
  /** Only the loop's thread uses it. */
  private Runnable withdraw = () -> {};
  private volatile boolean isClosed;

  Watch(Client client, String subject, Fields query) {
    this(client, subject, query, null);
    Reply reply = client.call((core, done) -> core.read("events", query, done));
    if (reply.is("unavailable") && hasReachedAgent()) {
      reply = awaitEndOfOutage();
    }
    if (reply != null) {
      cursor = Client.check(subject, reply).body().text("cursor");
    }
  }

  Watch(Client client, String subject, Fields query, String cursor) {
    this.client = client;
    this.subject = subject;
    this.query = query;
    this.cursor = cursor;
  }

  private boolean hasReachedAgent() {
    return client.loop.call(
        (core, done) -> done.accept(core.hasReachedAgent() ? Reply.OK : CLOSED)).join().isOk();
  }

  /** Returns null at an interrupt, and when a leadership is in danger and its work must return. */
  private Reply awaitEndOfOutage() {
    try {
      Reply reply = client.loop.callUntilDanger(this::ask).await(Time.NEVER);
      if (!reply.is("unavailable")) {
        return reply;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    client.loop.post(core -> withdraw.run());
    return null;
  }

  /**
   * Waits for the next event.
   *
   * @return the event
   * @throws InterruptedException if the thread is interrupted
   * @throws CachalotException if the watch is refused or closed, or the client is closed
   */
  public Event next() throws InterruptedException {
    return next(Duration.ofNanos(Time.NEVER)).orElseThrow();
  }

  /**
   * Waits for the next event for a limited time.
   *
   * @param wait the longest wait; zero or less does not wait
   * @return the event, or nothing if there was none in time
   * @throws InterruptedException if the thread is interrupted
   * @throws CachalotException if the watch is refused or closed, or the client is closed
   */
  public Optional<Event> next(Duration wait) throws InterruptedException {
    long end = Clock.SYSTEM.now() + Arguments.wait(wait);
    while (events.isEmpty()) {
      if (poll == null) {
        poll = client.loop.call(this::ask);
      }
      Reply reply = poll.await(end - Clock.SYSTEM.now());
      if (reply == null) {
        return Optional.empty();
      }
      take(reply);
    }
    return Optional.of(events.remove());
  }

  private void ask(Core core, Consumer<Reply> done) {
    if (isClosed) {
      done.accept(CLOSED);
    } else if (cursor == null) {
      withdraw = core.readEndlessly("events", query, done);
    } else {
      withdraw = core.watch(Fields.of("cursor", cursor).with(query), done);
    }
  }

  private void take(Reply reply) {
    poll = null;
    Fields page = Client.check(subject, reply).body();
    if (page.flag("missed") || cursor == null) {
      events.add(new Event("missed", subject, 0, "", ""));
    }
    cursor = page.text("cursor");
    page.objects("events").forEach(event -> events.add(Event.of(event)));
  }

  /** Ends the watch. A thread that waits for an event gets a {@link CachalotException}. */
  @Override
  public void close() {
    isClosed = true;
    client.loop.post(core -> withdraw.run());
  }
}
