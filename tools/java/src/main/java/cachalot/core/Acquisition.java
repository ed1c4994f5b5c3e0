package cachalot.core;

import java.util.List;

/** Gets a grant, and has it confirmed if it came late or has a minimum hold (1.1, 7.2). */
public final class Acquisition {
  private final Core core;
  private final Terms terms;
  private final long waitEnd;
  private final List<Lease> holding;
  private final Holder holder;
  private final Timers.Timer limit;
  private AcquireCall call;
  private Lease lease;
  private Call release;

  Acquisition(Core core, Terms terms, long wait, List<Lease> holding, Holder holder) {
    this.core = core;
    this.terms = terms;
    this.waitEnd = core.now + wait;
    this.holding = holding;
    this.holder = holder;
    limit = core.timers.create(this::timedOut);
  }

  void start() {
    core.acquisitions.add(this);
    call = new AcquireCall(core, terms, waitEnd, holding, this::answered);
    call.addsLock = true;
    call.start(waitEnd + core.timeout);
    limit.set(core.now + core.timeout);
  }

  /** A wait outlasts an outage, but not a wrong address (2.7). */
  private void timedOut() {
    if (lease != null || !core.membership.hasReachedAgent()) {
      String what = lease == null ? "no answer" : "the grant was not confirmed";
      abort(Reply.refusal("unavailable", what + " in time: " + core.links.problem()));
    }
  }

  private void answered(Reply reply) {
    if (!reply.isOk()) {
      end();
      holder.failed(reply);
      return;
    }
    lease = new Lease(core, terms, core.credentials(), reply);
    lease.onStop = cause -> startAgain();
    lease.onConfirmation = this::deliver;
    limit.set(Math.max(waitEnd, core.now) + core.timeout);
    long length = Promise.of(reply.body(), reply.sentAt(), terms).length();
    if (terms.hold() == 0 && core.now - reply.sentAt() <= length / 4) {
      lease.renewed(reply.body(), reply);
    } else if (!lease.stopsAfter(reply.body())) {
      lease.renew();
    }
  }

  private void startAgain() {
    release = lease.abandon();
    lease = null;
    start();
  }

  private void deliver() {
    end();
    lease.onStop = holder::stop;
    holder.granted(lease);
  }

  private void end() {
    core.acquisitions.remove(this);
    limit.cancel();
  }

  /** Gives up the acquire. A grant that is on its way to the application is released. */
  public void cancel() {
    abort(Reply.refusal("cancelled", "the acquire was given up"));
  }

  boolean outlastsDrain() {
    return !core.isClosed && holder.outlastsDrain();
  }

  void abort(Reply cause) {
    if (lease != null) {
      boolean isDelivered = !lease.isUnconfirmed();
      end();
      release = lease.abandon();
      if (!isDelivered) {
        holder.failed(Reply.failure(cause.outcome(), cause.text(), true));
      }
    } else {
      call.fail(cause);
    }
  }

  /** After a failure: runs the action when the acquire is undone, or the client has given up. */
  void afterCleanUp(Runnable action) {
    Call cleanUp = call.cancellation != null ? call.cancellation : release;
    if (cleanUp != null && cleanUp.isOpen()) {
      cleanUp.then(result -> action.run());
    } else {
      action.run();
    }
  }
}
