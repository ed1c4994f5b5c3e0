package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;

/** Unbinds a lock that is no longer renewed, and gives it the secret of a ticket (7.3). */
final class Detachment {
  private final Core core;
  private final Lease lease;
  private final long ttl;
  private final long until;
  private final Consumer<Reply> done;
  private SecretChange change;

  Detachment(Lease lease, long ttl, Consumer<Reply> done) {
    this.core = lease.core;
    this.lease = lease;
    this.ttl = ttl;
    this.until = core.now + core.timeout;
    this.done = done;
  }

  private Fields renewal() {
    return lease.request().with("ttl", Time.format(ttl));
  }

  void renew() {
    new TicketCall(core, "renew",
        link -> renewal().withFlag("release_on_disconnect", lease.terms.isBoundOn(link)),
        this::renewed).start(until);
  }

  private void renewed(Reply reply) {
    if (!reply.isOk()) {
      finish(reply);
    } else if (lease.terms.isBoundOn(reply.link())) {
      new TicketCall(core, "detach", link -> lease.request(), this::unbound).start(until);
    } else {
      unbound(reply);
    }
  }

  private void unbound(Reply reply) {
    if (reply.isOk()) {
      change = new SecretChange(core, renewal(), this::finish);
      change.start(until);
    } else if (reply.is("not-held")) {
      // The lock is not bound to this connection.
      renew();
    } else {
      finish(reply);
    }
  }

  private void finish(Reply reply) {
    if (reply.isOk()) {
      core.membership.ended(lease);
      done.accept(new Reply(reply.status(), change.after(), reply.link(), reply.sentAt()));
      return;
    }
    Fields renamed = change == null ? null : change.after();
    long lasts = Math.max(Math.max(ttl, lease.terms.ttl()), core.timeout);
    CleanUp.releaseEither(
        core, lease.request(), renamed, core.now + lasts, () -> core.membership.ended(lease));
    done.accept(reply);
  }
}
