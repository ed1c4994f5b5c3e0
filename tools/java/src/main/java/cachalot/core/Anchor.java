package cachalot.core;

import cachalot.json.Fields;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** A shared lease: one lock whose renewals extend all that are attached to it (8.2 to 8.8). */
final class Anchor extends Lease {
  private static final int MOST_ATTACHMENTS = 512;
  private static final int MOST_DETACHMENTS = 1024;

  private final String scope;
  /** The locks after which the anchor is released. */
  private final Set<Lease> users = new LinkedHashSet<>();
  private final Set<Lease> attaching = new LinkedHashSet<>();
  private final Set<String> detaching = new LinkedHashSet<>();
  private long number;
  private boolean isOpen;
  private boolean isDueAgain;

  Anchor(Core core, Terms terms, String scope, Reply grant) {
    super(core, terms, core.credentials(), grant);
    this.scope = scope;
    onStop = this::dissolve;
  }

  /** Returns whether the lock can be attached. */
  boolean offer(Lease lease) {
    if (!isHeld() || !lease.isHeld() || lease.renewedOn != core.links.current
        || core.renewals.isUnanswered(lease) || detaching.contains(lease.token())) {
      return false;
    }
    lease.awaitAttachment(this);
    users.add(lease);
    attaching.add(lease);
    renew();
    return true;
  }

  void detach(Lease lease) {
    attaching.remove(lease);
    detaching.add(lease.token());
    if (lease.isHeld()) {
      forget(lease);
    }
  }

  void forget(Lease lease) {
    users.remove(lease);
    if (users.isEmpty()) {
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
      List<Lease> attach = attaching.stream().limit(isPartial ? 0 : MOST_ATTACHMENTS).toList();
      Fields body = request().with("number", ++number).with("ttl", Time.format(terms.ttl()))
          .with("attach", attach.stream().map(Lease::token).toList()).with("detach", detach)
          .withFlag("partial", isPartial).withFlag("release_on_disconnect", terms.isBoundOn(link));
      link.send(Lane.RENEWALS, "renew-shared", body, reply -> {
        isOpen = false;
        answered(reply, attach, detach, isPartial);
      });
    }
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
    if (reply.status() == 400 || reply.status() == 403 || reply.status() == 409) {
      stop(Reply.EXPIRED);
    }
    if (isDueAgain || reply.isOk() && isPartial || promise.length() > 0 && !attaching.isEmpty()) {
      renew();
    }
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
    if (users.isEmpty()) {
      abandon();
    }
  }
}
