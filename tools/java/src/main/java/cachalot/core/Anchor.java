package cachalot.core;

import cachalot.json.Fields;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A shared lease: one lock whose renewals extend all that are attached to it (8.2 to 8.8). A lock
 * is renewed alone until a request lists it.
 */
final class Anchor extends Lease {
  private static final int MOST_ATTACHMENTS = 512;
  private static final int MOST_DETACHMENTS = 1024;

  private final String scope;
  /** The locks that the next request may list. */
  private final Set<Lease> ready;
  /** The locks after which the anchor is released. */
  private final Set<Lease> users = new LinkedHashSet<>();
  private final Set<Lease> attaching = new LinkedHashSet<>();
  private final Set<String> detaching = new LinkedHashSet<>();
  /** The locks whose release or ticket is under way. */
  private int leaving;
  /** When the latest request was sent that had room for more attachments. */
  private long hadRoomAt = Time.LONG_AGO;
  private long number;
  private boolean isOpen;
  private boolean isDueAgain;

  Anchor(Core core, Terms terms, String scope, Set<Lease> ready, Reply grant) {
    super(core, terms, core.credentials(), grant);
    this.scope = scope;
    this.ready = ready;
    onStop = this::dissolve;
  }

  /** Takes a lock for the next request, and returns the time to the lock's own next renewal. */
  long offer(Lease lease, long period) {
    if (detaching.contains(lease.token())) {
      return period;
    }
    ready.add(lease);
    renewIfFull();
    // With the same period as the anchor, its renewal would be open at each request.
    return hadRoomAt > lease.askedAt ? period / 2 : period;
  }

  void detach(Lease lease) {
    attaching.remove(lease);
    detaching.add(lease.token());
    renewIfFull();
    if (lease.isHeld()) {
      forget(lease);
    }
  }

  private void renewIfFull() {
    boolean isFull = ready.size() >= MOST_ATTACHMENTS || detaching.size() >= MOST_DETACHMENTS;
    if (isFull && !core.renewals.isUnanswered(this)) {
      renew();
    }
  }

  void forget(Lease lease) {
    users.remove(lease);
    releaseIfUnused();
  }

  /** The anchor may be a lock's only tie to the process, so it outlasts the lock's release. */
  Consumer<Reply> retain(Consumer<Reply> done) {
    leaving++;
    return done.andThen(reply -> {
      leaving--;
      releaseIfUnused();
    });
  }

  private void releaseIfUnused() {
    if (!isHeld() && users.isEmpty() && leaving == 0) {
      abandon();
    }
  }

  @Override
  void due() {
    renew();
  }

  void send(Link link) {
    isDueAgain = isOpen;
    if (!link.hello.texts("scopes").contains(scope)) {
      stop(Reply.EXPIRED);
    } else if (!isOpen) {
      isOpen = true;
      boolean isPartial = detaching.size() > MOST_DETACHMENTS;
      List<String> detach = detaching.stream().limit(MOST_DETACHMENTS).toList();
      List<Lease> attach = isPartial ? List.of() : listAttachments(link);
      Fields body = request().with("number", ++number).with("ttl", Time.format(terms.ttl()))
          .with("attach", attach.stream().map(Lease::token).toList()).with("detach", detach)
          .withFlag("partial", isPartial).withFlag("release_on_disconnect", terms.isBoundOn(link));
      link.renew("renew-shared", attach.size(), body, reply -> {
        isOpen = false;
        answered(reply, attach, detach, isPartial);
      });
    }
  }

  private List<Lease> listAttachments(Link link) {
    for (Lease lease : ready.stream().limit(MOST_ATTACHMENTS - attaching.size()).toList()) {
      ready.remove(lease);
      if (lease.renewedOn == link) {
        lease.awaitAttachment(this);
        users.add(lease);
        attaching.add(lease);
      }
    }
    if (attaching.size() < MOST_ATTACHMENTS) {
      hadRoomAt = core.now;
    }
    return List.copyOf(attaching);
  }

  private void answered(Reply reply, List<Lease> attach, List<String> detach, boolean isPartial) {
    Fields report = reply.body();
    Promise promise = Promise.of(report, reply.sentAt(), terms);
    if (reply.isOk()) {
      detach.forEach(detaching::remove);
      for (Fields missing : report.objects("missing")) {
        detaching.add(missing.text("token"));
        core.notices.deliver(missing.only("token", "must_release"));
      }
    }
    if (promise.length() > 0) {
      attach.stream().filter(attaching::remove).forEach(lease -> attachOrRenew(lease, promise));
    }
    // A response that has extended nothing counts as a failed renewal.
    renewed(promise.length() > 0 ? report : report.only("must_release", "text"), reply);
    boolean isTooLate = reply.isOk() && promise.length() == 0 && core.now >= promise().halfAt();
    if (isTooLate || reply.status() == 400 || reply.status() == 403 || reply.status() == 409) {
      stop(Reply.EXPIRED);
    }
    if (isDueAgain || reply.isOk() && isPartial) {
      renew();
    }
    renewIfFull();
  }

  /** An earlier promise that ends later does not hold for a lock that was attached since. */
  private void attachOrRenew(Lease lease, Promise promise) {
    if (promise.deadline() < promise().deadline()) {
      lease.renew();
    } else {
      lease.attach();
    }
  }

  private void dissolve(Reply cause) {
    for (Lease lease : List.copyOf(users)) {
      if (cause.is("revoked") && !attaching.contains(lease)) {
        lease.stop(cause);
      } else {
        lease.renew();
      }
    }
    releaseIfUnused();
  }
}
