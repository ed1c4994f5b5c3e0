package cachalot.core;

import cachalot.json.Fields;
import java.util.List;
import java.util.function.Consumer;

/** All copies of an acquire with one idempotency key, and their cancellation (2.1, 2.2). */
final class AcquireCall extends Call {
  private static final long WEEK = 7 * 24 * 60 * Time.MINUTE;

  /** Set before a failure is reported, if there may be something to undo. */
  Call cancellation;

  private final Terms terms;
  private final long waitEnd;
  private final List<Lease> holding;
  private final String idempotencyKey;
  private boolean needsCancel;

  AcquireCall(Core core, Terms terms, long waitEnd, List<Lease> holding, Consumer<Reply> done) {
    super(core, waitEnd > core.now ? Lane.WAITS : Lane.OTHERS, "acquire", done);
    this.terms = terms;
    this.waitEnd = waitEnd;
    this.holding = holding;
    idempotencyKey = core.host.random();
  }

  private Fields identity() {
    return core.credentials().with(terms.claim()).with("idempotency_key", idempotencyKey);
  }

  @Override
  Fields body(Link link) {
    return identity().with(terms.labels())
        .with("ttl", Time.format(terms.firstTtl()))
        .with("wait", waitEnd > core.now ? Time.format(Math.min(waitEnd - core.now, WEEK)) : null)
        .with("holding", holding.isEmpty() ? null : holding.stream().map(Lease::token).toList())
        .withFlag("release_on_disconnect", terms.isBoundOn(link));
  }

  @Override
  List<Lease> locks() {
    return holding;
  }

  @Override
  void answered(Reply reply) {
    needsCancel |= reply == Reply.BROKEN || reply.is("timed-out") || reply.status() >= 500;
    super.answered(reply);
  }

  @Override
  boolean decides(Reply reply) {
    return reply.isOk() || reply.is("held") || reply.is("deadlock")
        || reply.is("timed-out") && core.now >= waitEnd;
  }

  @Override
  boolean repeatsAfter(Reply reply) {
    return reply.is("timed-out") || super.repeatsAfter(reply);
  }

  /** A cluster that has not enabled its features yet ignores the cancellation. */
  @Override
  void late(Reply reply) {
    if (reply.isOk()) {
      new Lease(core, terms, core.credentials(), reply).abandon();
    }
  }

  @Override
  void ended(Reply result) {
    if (!result.isOk() && (needsCancel || openOn != null)) {
      cancellation = new CleanUp(core, "cancel", identity(), ignored -> {});
      cancellation.start(core.now + Time.MINUTE);
    }
    // A copy that was sent after the end of the wait did not wait.
    super.ended(result.is("held") && lane == Lane.WAITS
        ? Reply.refusal("timed-out", "timed out waiting for the lock") : result);
  }

  @Override
  void cleanUpIn(Core next) {
    if (core.membership.hasReachedAgent()) {
      new CleanUp(next, "cancel", identity(), ignored -> {}).start(next.now + Time.MINUTE);
    }
  }
}
