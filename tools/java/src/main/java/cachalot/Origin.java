package cachalot;

import java.util.List;

/** The locks of the caller of an acquire. A drain serves the acquires of a holder. */
final class Origin {
  static final Origin NONE = new Origin(List.of(), null, null);

  private final List<HeldLock> named;
  /** A {@link FencedLock} of the calling thread, and the lock of its work; each may be null. */
  private final HeldLock fenced;
  private final HeldLock leadership;
  private volatile boolean wasHolder;

  private Origin(List<HeldLock> named, HeldLock fenced, HeldLock leadership) {
    this.named = named;
    this.fenced = fenced;
    this.leadership = leadership;
  }

  /** For the calling thread. A campaign is new work, whoever begins it. */
  static Origin of(Client client, String key, LockOptions options) {
    if (key.startsWith(Election.PREFIX)) {
      return NONE;
    }
    HeldLock leadership = Thread.currentThread() instanceof Candidate.Worker worker
        && worker.lock.client == client ? worker.lock : null;
    return new Origin(options.heldLocks(), client.queues.anyOwnLock(), leadership);
  }

  /** True is final. */
  boolean isHolder() {
    if (isKept(fenced) || isKept(leadership) || named.stream().anyMatch(Origin::isKept)) {
      wasHolder = true;
    }
    return wasHolder;
  }

  private static boolean isKept(HeldLock lock) {
    return lock != null && lock.isKept();
  }
}
