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
    call = new CleanUp(lease.core, "release", lease.request().with(how), this::ended);
    impatience = lease.core.timers.create(() -> answer(call.timeout()));
  }

  void start() {
    Core core = lease.core;
    impatience.set(core.now + core.timeout);
    call.start(core.now + Math.max(lease.terms.longestTtl(), core.timeout));
  }

  private void ended(Reply result) {
    lease.core.membership.ended(lease);
    impatience.cancel();
    answer(result);
  }

  private void answer(Reply result) {
    done.accept(result);
    done = ignored -> {};
  }
}
