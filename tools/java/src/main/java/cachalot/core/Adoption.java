package cachalot.core;

import cachalot.json.Fields;
import java.util.List;

/** Takes over the grant of a ticket, acquires the same keys, and releases that grant (7.3). */
final class Adoption implements Holder {
  private final Core core;
  private final Terms terms;
  private final Holder holder;
  private final long until;
  private Lease old;

  Adoption(Core core, Terms terms, Holder holder) {
    this.core = core;
    this.terms = terms;
    this.holder = holder;
    until = core.now + core.timeout;
  }

  void start(Fields ticket) {
    Fields renewal = terms.key().with(ticket.only("token", "secret", "first_caller"))
        .with("ttl", Time.format(terms.firstTtl()));
    TicketCall.replaceSecret(core, renewal, until, this::renewed);
  }

  private void renewed(Reply reply) {
    if (!reply.isOk()) {
      holder.failed(reply);
      return;
    }
    old = new Lease(core, terms, reply.body().only("secret", "first_caller"), reply) {
      /** Its secret differs from that of an anchor. */
      @Override
      void due() {
        renew();
      }
    };
    old.renewed(reply.body(), reply);
    core.acquire(terms, 0, List.of(old), this);
  }

  @Override
  public void granted(Lease lease) {
    old.abandon();
    holder.granted(lease);
  }

  @Override
  public void failed(Reply failure) {
    if (failure.is("not-held") && old.isHeld() && core.now < until) {
      // The old grant is at another agent, and a renewal brings it here.
      old.renewedOn = null;
      core.acquire(terms, 0, List.of(old), this);
    } else {
      old.abandon();
      holder.failed(failure);
    }
  }

  @Override
  public void stop(Reply cause) {
    holder.stop(cause);
  }
}
