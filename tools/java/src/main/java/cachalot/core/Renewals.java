package cachalot.core;

import cachalot.json.Fields;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Sends the renewals that are due in batches (5.2), and notices when they stall (3.2). */
final class Renewals {
  private static final int MOST_LOCKS = 256;
  private static final int MOST_KEY_BYTES = 16 * 1024;

  private final Core core;
  private final Set<Anchor> dueAnchors = new LinkedHashSet<>();
  /** By what the locks of one request must have in common. */
  private final Map<Kind, Set<Lease>> due = new LinkedHashMap<>();
  private final Set<Lease> unanswered = new HashSet<>();
  private long progressAt;

  private record Kind(String secret, boolean hasHold) {
    Kind(Lease lease) {
      this(lease.credentials.text("secret"), lease.terms.hold() > 0);
    }
  }

  Renewals(Core core) {
    this.core = core;
  }

  void add(Lease lease) {
    if (unanswered.isEmpty()) {
      restartClock();
    }
    unanswered.add(lease);
    if (lease instanceof Anchor anchor) {
      dueAnchors.add(anchor);
    } else {
      due.computeIfAbsent(new Kind(lease), any -> new LinkedHashSet<>()).add(lease);
    }
  }

  void answered(Lease lease) {
    if (unanswered.remove(lease)) {
      restartClock();
    }
  }

  void remove(Lease lease) {
    unanswered.remove(lease);
  }

  boolean isUnanswered(Lease lease) {
    return unanswered.contains(lease);
  }

  /** The client has a new connection, so all locks are about to be added again. */
  void moved() {
    due.clear();
    restartClock();
  }

  private void restartClock() {
    progressAt = core.now;
  }

  long unansweredSince() {
    return unanswered.isEmpty() ? Time.NEVER : progressAt;
  }

  /** Sends one request if the link has room, and returns whether it has. */
  boolean sendNext(Link link) {
    if (due.isEmpty() && dueAnchors.isEmpty() || !link.hasRoom(Lane.RENEWALS)) {
      return false;
    }
    // Anchors come first, because they may list locks that are due.
    if (!dueAnchors.isEmpty()) {
      Anchor anchor = dueAnchors.iterator().next();
      dueAnchors.remove(anchor);
      if (anchor.isRenewed()) {
        anchor.send(link);
      }
      return true;
    }
    if (!link.hasRoomForRenewals()) {
      return false;
    }
    Kind kind = due.keySet().iterator().next();
    // The kinds take turns.
    Set<Lease> queue = due.remove(kind);
    List<Lease> batch = takeBatch(queue);
    if (!queue.isEmpty()) {
      due.put(kind, queue);
    }
    if (!batch.isEmpty()) {
      send(link, batch);
    }
    return true;
  }

  private static List<Lease> takeBatch(Set<Lease> queue) {
    List<Lease> batch = new ArrayList<>();
    int bytes = 0;
    while (!queue.isEmpty() && batch.size() < MOST_LOCKS) {
      Lease lease = queue.iterator().next();
      bytes += lease.terms.keyBytes();
      if (bytes > MOST_KEY_BYTES) {
        break;
      }
      queue.remove(lease);
      if (lease.isRenewed() && lease.anchor == null) {
        batch.add(lease);
      }
    }
    return batch;
  }

  private void send(Link link, List<Lease> batch) {
    for (Lease lease : batch) {
      lease.askedAt = core.now;
      core.sharedLeases.withdraw(lease);
    }
    Lease any = batch.get(0);
    List<Fields> locks = batch.stream()
        .map(lease -> lease.reference().with("ttl", Time.format(lease.ttlToRenew()))).toList();
    Fields body = Fields.of("locks", locks).with(any.credentials)
        .withFlag("release_on_disconnect", any.terms.isBoundOn(link));
    link.renew("renew-many", batch.size(), body, reply -> {
      List<Fields> reports = reply.body().objects("locks");
      for (int i = 0; i < batch.size(); i++) {
        batch.get(i).renewed(i < reports.size() ? reports.get(i) : reply.body(), reply);
      }
    });
  }
}
