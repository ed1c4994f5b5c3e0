package cachalot.core;

import cachalot.json.Fields;
import java.util.HashSet;
import java.util.Set;

/** Which cluster and which members the client may use (3.1, 3.4, 3.5). */
final class Membership {
  private record Entry(int agent, String member) {
    Entry(Link link) {
      this(link.agent, link.hello.text("name"));
    }
  }

  private final Core core;
  private final Set<Entry> trusted = new HashSet<>();
  /** The locks that no other member may be asked about. */
  private final Set<Lease> pinned = new HashSet<>();
  private long pinnedUntil = Time.LONG_AGO;
  private long outageSince = Time.NEVER;
  private Fields first;
  private String cluster = "";
  private String member;
  private Entry entry;

  Membership(Core core) {
    this.core = core;
  }

  void inherit(Membership former) {
    trusted.addAll(former.trusted);
    first = former.first;
    cluster = former.cluster;
    member = former.member;
    entry = former.entry;
    pinnedUntil = former.pinnedUntil;
    for (Lease lease : former.pinned) {
      pinnedUntil = Math.max(pinnedUntil, lease.promise().deadline());
    }
  }

  /** Why the agent that has answered a hello must not be used, or null. */
  String refusal(Link link) {
    if (first == null) {
      return null;
    }
    String agent = "the agent " + link.hello.text("name");
    String named = link.hello.text("cluster");
    if (!link.hello.text("cluster_name").equals(first.text("cluster_name"))) {
      return agent + " belongs to another cluster, " + link.hello.text("cluster_name");
    }
    if (!named.isEmpty() && named.equals(cluster)) {
      trusted.add(new Entry(link));
    }
    if (!named.isEmpty() && !cluster.isEmpty() && !trusted.contains(new Entry(link))
        && core.now - outageSince < Time.MINUTE) {
      return agent + " belongs to another cluster, with the id " + named;
    }
    if (!link.hello.text("id").equals(member) && isPinned() && !inheritsLocks(link)) {
      return agent + " is not the member that has granted this client's locks";
    }
    return null;
  }

  /** The member has restarted under a new id, which only portable locks outlive. */
  private boolean inheritsLocks(Link link) {
    return new Entry(link).equals(entry)
        && pinned.stream().noneMatch(lease -> !lease.isPortable && lease.mayBeHeld());
  }

  boolean isPinned() {
    return core.now < pinnedUntil || pinned.stream().anyMatch(Lease::mayBeHeld);
  }

  /** The agent in use has answered a hello. */
  void use(Link link) {
    if (first == null) {
      first = link.hello;
    }
    member = link.hello.text("id");
    entry = new Entry(link);
    if (!link.hello.text("cluster").isEmpty()) {
      cluster = link.hello.text("cluster");
      trusted.add(new Entry(link));
      pinned.removeIf(lease -> lease.isPortable);
      pinnedUntil = Time.LONG_AGO;
    }
    if (link.isReady()) {
      outageSince = Time.NEVER;
    }
  }

  void searching() {
    outageSince = Math.min(outageSince, core.now);
  }

  void granted(Lease lease, Link link) {
    boolean isUnnamed = link.hello.text("cluster").isEmpty();
    if (isUnnamed) {
      pinnedUntil = Math.max(pinnedUntil, lease.firstLeaseEnd);
    }
    if (isUnnamed || !lease.isPortable) {
      pinned.add(lease);
    }
  }

  void ended(Lease lease) {
    pinned.remove(lease);
  }

  boolean hasReachedAgent() {
    return first != null;
  }

  String firstCaller() {
    return first.text("caller");
  }
}
