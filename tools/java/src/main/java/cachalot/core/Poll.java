package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;

/** A long poll for events. It outlasts outages, but fails if it finds no room for the timeout. */
final class Poll extends Read {
  private final Timers.Timer review;
  private Link refusedOn;
  private long refusedSince;

  Poll(Core core, Fields query, Consumer<Reply> done) {
    super(core, Lane.WAITS, "events", query, done);
    review = core.timers.create(this::failIfHeldBack);
    review.set(core.now + core.timeout);
  }

  private void failIfHeldBack() {
    Link link = core.links.current;
    if (link != null && !link.hasRoom(lane) && core.backlog.contains(this)) {
      fail(Reply.refusal("busy", "this client has too many waits"));
    } else {
      review.set(core.now + core.timeout);
    }
  }

  @Override
  boolean repeatsAfter(Reply reply) {
    if (reply.status() != 429) {
      refusedOn = null;
      return super.repeatsAfter(reply);
    }
    if (refusedOn != reply.link()) {
      refusedOn = reply.link();
      refusedSince = core.now;
    }
    return core.now < refusedSince + core.timeout;
  }

  @Override
  void ended(Reply result) {
    review.cancel();
    if (openOn != null) {
      openOn.send(Lane.OTHERS, "withdraw", Fields.of("id", id), ignored -> {});
    }
    super.ended(result);
  }
}
