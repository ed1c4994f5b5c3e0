package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;

/** Answers the application within the timeout, and goes on in the background (2.4). */
final class Release {
  private final Lease lease;
  private final Call call;
  private final Timers.Timer impatience;
  private Consumer<Reply> done;

  Release(Lease lease, Fields how, Consumer<Reply> done) {
    this.lease = lease;
    this.done = done;
    impatience = lease.core.timers.create(this::answerUnknown);
    call = new CleanUp(lease.core, "release", lease.request().with(how), this::answer);
  }

  Call start() {
    Core core = lease.core;
    impatience.set(core.now + core.timeout);
    call.start(core.now + Math.max(lease.terms.longestTtl(), core.timeout));
    return call;
  }

  /** Even a release that was never sent is not refused, because it may yet be. */
  private void answerUnknown() {
    answer(Reply.failure("unavailable", call.whyUnanswered(), true));
  }

  private void answer(Reply result) {
    lease.core.membership.ended(lease);
    impatience.cancel();
    done.accept(result);
    done = ignored -> {};
  }
}
