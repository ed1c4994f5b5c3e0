package cachalot.core;

/** A duration that doubles up to a limit. */
final class Backoff {
  private final long limit;
  private long next;

  Backoff(long first, long limit) {
    this.next = first;
    this.limit = limit;
  }

  /** The pauses of rule 2.6. */
  static Backoff ofRequests() {
    return new Backoff(50 * Time.MILLISECOND, 800 * Time.MILLISECOND);
  }

  long peek() {
    return next;
  }

  long take() {
    long taken = next;
    next = Math.min(2 * next, limit);
    return taken;
  }
}
