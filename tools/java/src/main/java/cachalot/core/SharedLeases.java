package cachalot.core;

import cachalot.json.Fields;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Groups locks by ttl and scope, and gives each large group an anchor (8.1). A lock joins its group
 * at its first renewal, so that brief locks cost nothing here.
 */
final class SharedLeases {
  private static final int FEWEST_LOCKS = 16;
  private static final long ACQUIRE_PAUSE = 10 * Time.SECOND;

  private record Kind(long ttl, String scope) {}

  private final Core core;
  private final Map<Kind, Group> groups = new HashMap<>();

  final class Group {
    private final Kind kind;
    private final Set<Lease> members = new LinkedHashSet<>();
    private Anchor anchor;
    private long acquireAt = Time.LONG_AGO;

    private Group(Kind kind) {
      this.kind = kind;
    }

    private boolean offer(Lease lease) {
      members.add(lease);
      if (anchor != null && anchor.isInUse()) {
        return anchor.offer(lease);
      }
      if (members.size() >= FEWEST_LOCKS && core.now >= acquireAt) {
        acquireAt = Time.NEVER;
        String key = "cachalot lease " + core.host.random() + " " + kind.scope;
        Terms terms = new Terms(Fields.of("key", key), new Fields(), kind.ttl, 0);
        new AcquireCall(core, terms, core.now, List.of(), reply -> acquired(terms, reply))
            .start(core.now + core.timeout);
      }
      return false;
    }

    private void acquired(Terms terms, Reply reply) {
      acquireAt = core.now + ACQUIRE_PAUSE;
      if (reply.isOk()) {
        anchor = new Anchor(core, terms, kind.scope, reply);
        anchor.renewed(reply.body(), reply);
        members.forEach(anchor::offer);
        if (members.isEmpty() || !anchor.isHeld()) {
          anchor.abandon();
        }
      }
    }
  }

  SharedLeases(Core core) {
    this.core = core;
  }

  /** Takes a lock whose renewal is due, and returns whether an anchor will renew it. */
  boolean offer(Lease lease) {
    Link link = core.links.current;
    if (link == null || !lease.isPortable || lease.terms.hold() > 0) {
      return false;
    }
    if (lease.group == null) {
      lease.group = link.hello.texts("scopes").stream().filter(lease.terms::isWithin).findFirst()
          .map(scope -> groups.computeIfAbsent(new Kind(lease.terms.ttl(), scope), Group::new))
          .orElse(null);
    }
    return lease.group != null && lease.group.offer(lease);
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
    }
  }
}
