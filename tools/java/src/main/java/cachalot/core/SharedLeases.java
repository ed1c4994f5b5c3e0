package cachalot.core;

import cachalot.json.Fields;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Groups locks by ttl and scope, and gives each large group an anchor (8.1). A lock joins its group
 * at its first renewal, so that brief locks cost nothing here.
 */
final class SharedLeases {
  private static final int FEWEST_LOCKS = 16;

  private record Kind(long ttl, String scope) {}

  private final Core core;
  private final Map<Kind, Group> groups = new HashMap<>();

  final class Group {
    private final Kind kind;
    private final Set<Lease> members = new LinkedHashSet<>();
    /** The members that the agent has, and that have no open renewal or other request. */
    private final Set<Lease> ready = new LinkedHashSet<>();
    private Anchor anchor;
    private long acquireAt = Time.LONG_AGO;

    private Group(Kind kind) {
      this.kind = kind;
    }

    /** Takes a lock whose latest renewal has succeeded, and returns the time to its next. */
    long offer(Lease lease, long period) {
      if (anchor != null && anchor.isHeld()) {
        return anchor.offer(lease, period);
      }
      ready.add(lease);
      return period;
    }

    private void join(Lease lease) {
      members.add(lease);
      boolean needsAnchor = members.size() >= FEWEST_LOCKS && (anchor == null || !anchor.isInUse());
      if (needsAnchor && core.now >= acquireAt) {
        acquireAt = Time.NEVER;
        String key = "cachalot lease " + core.host.random() + " " + kind.scope;
        Terms terms = new Terms(Fields.of("key", key), new Fields(), kind.ttl, 0);
        new AcquireCall(core, terms, core.now, List.of(), reply -> acquired(terms, reply))
            .start(core.now + core.timeout);
      }
    }

    private void acquired(Terms terms, Reply reply) {
      acquireAt = core.now + Math.max(kind.ttl, core.timeout);
      if (reply.isOk()) {
        anchor = new Anchor(core, terms, kind.scope, ready, reply);
        anchor.renewed(reply.body(), reply);
        if (members.isEmpty() || !anchor.isHeld()) {
          anchor.abandon();
        }
      }
    }
  }

  SharedLeases(Core core) {
    this.core = core;
  }

  /** Takes a lock whose renewal is due, and acquires an anchor if its group needs one. */
  void join(Lease lease) {
    Link link = core.links.current;
    if (link == null || !lease.isPortable || lease.terms.hold() > 0 || lease.isLimited()) {
      return;
    }
    if (lease.group == null) {
      lease.group = link.hello.texts("scopes").stream().filter(lease.terms::isWithin).findFirst()
          .map(scope -> groups.computeIfAbsent(new Kind(lease.terms.ttl(), scope), Group::new))
          .orElse(null);
    }
    if (lease.group != null) {
      lease.group.join(lease);
    }
  }

  /** The lock must not be attached before its next renewal has succeeded. */
  void withdraw(Lease lease) {
    if (lease.group != null) {
      lease.group.ready.remove(lease);
    }
  }

  /** Keeps the lock's anchor until the result gets the answer to its release or detachment. */
  Consumer<Reply> retainAnchor(Lease lease, Consumer<Reply> done) {
    Anchor anchor = lease.group == null ? null : lease.group.anchor;
    return anchor == null ? done : anchor.retain(done);
  }

  void remove(Lease lease) {
    Group group = lease.group;
    if (group == null) {
      return;
    }
    group.members.remove(lease);
    if (group.anchor != null) {
      group.anchor.forget(lease);
    }
    if (group.members.isEmpty()) {
      groups.remove(group.kind, group);
      if (group.anchor != null) {
        group.anchor.stop(Reply.CLOSED);
      }
    }
  }
}
