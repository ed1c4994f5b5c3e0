package cachalot.core;

import cachalot.json.Fields;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Takes over the grant of a ticket, acquires the same keys, and releases that grant (7.3). After a
 * failure it lasts until the ticket works again, and later adoptions of it wait for that (7.4).
 */
public final class Adoption {
  private final Core core;
  private final Terms terms;
  private final Holder holder;
  private final String token;
  private final long until;
  /** The adoptions of this ticket, in their order. */
  private final Set<Adoption> queue;
  private final SecretChange change;
  private final Timers.Timer limit;
  private boolean isAnswered;
  private Lease old;
  private Acquisition acquisition;

  Adoption(Core core, Terms terms, Fields ticket, Holder holder) {
    this.core = core;
    this.terms = terms;
    this.holder = holder;
    token = ticket.text("token");
    until = core.now + core.timeout;
    queue = core.adoptions.computeIfAbsent(token, any -> new LinkedHashSet<>());
    Fields renewal = terms.key().with(ticket.only("token", "secret", "first_caller"))
        .with("ttl", Time.format(terms.firstTtl()));
    change = new SecretChange(core, renewal, this::renewed) {
      @Override
      boolean isPostponed() {
        return queue.iterator().next() != Adoption.this;
      }

      @Override
      void abort(Reply cause) {
        Adoption.this.abort(cause);
      }
    };
    limit = core.timers.create(() -> abort(Reply.refusal("unavailable", change.whyUnanswered())));
  }

  void start() {
    queue.add(this);
    limit.set(until);
    change.start(until + Time.MINUTE);
  }

  /** Gives the adoption up. A renewal that may have taken effect goes on until it is decided. */
  public void abort(Reply cause) {
    if (isAnswered) {
      return;
    }
    if (acquisition != null) {
      acquisition.abort(cause);
    } else if (change.mayHaveEffect()) {
      answer(Reply.failure(cause.outcome(), cause.text(), true));
    } else {
      change.fail(cause);
    }
  }

  private void answer(Reply failure) {
    limit.cancel();
    if (!isAnswered) {
      isAnswered = true;
      holder.failed(failure);
    }
  }

  private void renewed(Reply reply) {
    if (reply.isOk() && !isAnswered) {
      limit.cancel();
      keep(reply);
      acquire();
      return;
    }
    answer(reply);
    // An agent answers `not-held` for a revoked lock as for a used ticket, whose release fails.
    if (reply.is("revoked") || reply.is("not-held")) {
      release(change.before());
    } else if (reply.isOk() || reply.isUnknown()) {
      restore();
    } else {
      end();
    }
  }

  /** The old grant is renewed meanwhile. Like one with a minimum hold, it outlives the process. */
  private void keep(Reply reply) {
    Terms unbound = new Terms(terms.claim(), terms.labels(), terms.firstTtl(), terms.firstTtl());
    old = new Lease(core, unbound, change.after().only("secret", "first_caller"), reply) {
      @Override
      void confirm() {}
    };
    old.renewed(reply.body(), reply);
  }

  private void acquire() {
    acquisition = new Acquisition(core, terms, 0, List.of(old), new Holder() {
      @Override
      public void granted(Lease lease) {
        isAnswered = true;
        old.retire();
        release(null);
        holder.granted(lease);
      }

      @Override
      public void failed(Reply failure) {
        acquireFailed(failure);
      }

      @Override
      public void stop(Reply cause) {
        holder.stop(cause);
      }
    });
    acquisition.start();
  }

  private void acquireFailed(Reply failure) {
    if (failure.is("not-held") && old.isRenewed() && core.now < until) {
      // The old grant is at another agent, and a renewal brings it here.
      old.renewedOn = null;
      acquire();
      return;
    }
    old.retire();
    core.membership.ended(old);
    answer(failure);
    acquisition.afterCleanUp(this::restore);
  }

  /** Gives the old grant the ticket's secret again, or else releases it. */
  private void restore() {
    String secret = change.before().text("secret");
    Fields renewal = change.after();
    renewal.with("new_secret", secret.equals(renewal.text("secret")) ? null : secret);
    new TicketCall(core, "renew", link -> renewal, reply -> {
      if (reply.isOk()) {
        end();
      } else {
        release(change.before());
      }
    }) {
      @Override
      void abort(Reply cause) {}
    }.start(core.now + Time.MINUTE);
  }

  private void release(Fields otherwise) {
    CleanUp.releaseEither(core, change.after(), otherwise, core.now + Time.MINUTE,
        () -> core.membership.ended(old));
    end();
  }

  private void end() {
    boolean wasFirst = !change.isPostponed();
    queue.remove(this);
    if (queue.isEmpty()) {
      core.adoptions.remove(token);
    } else if (wasFirst) {
      queue.iterator().next().change.submit();
    }
  }
}
