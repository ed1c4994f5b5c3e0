package cachalot.io;

import cachalot.core.Time;
import java.util.function.LongSupplier;

/**
 * The monotonic clock, plus the steps of a coarse clock that counts a suspend (contract 1.1). That
 * is the uptime on Linux, and the time of day elsewhere. A reading needs no memory.
 */
public final class Clock {
  public static final Clock SYSTEM = ofSystem();

  /** A suspend and its resume take longer than this on the monotonic clock too. */
  private static final long COMPARISON_INTERVAL = Time.MILLISECOND;

  private final LongSupplier monotonic;
  private final LongSupplier coarseMillis;
  /** A smaller step can be the rounding of two coarse readings. */
  private final long tolerance;
  /** How far the coarse clock, and this one, are ahead of the monotonic one. */
  private long coarseOffset;
  private volatile long ownOffset;
  private volatile long comparedAt;

  Clock(LongSupplier monotonic, LongSupplier coarseMillis, long resolutionMillis) {
    this.monotonic = monotonic;
    this.coarseMillis = coarseMillis;
    tolerance = 2 * resolutionMillis * Time.MILLISECOND;
    comparedAt = monotonic.getAsLong();
    coarseOffset = coarseMillis.getAsLong() * Time.MILLISECOND - comparedAt;
    ownOffset = -comparedAt;
  }

  private static Clock ofSystem() {
    Uptime uptime = Uptime.open();
    return uptime == null ? new Clock(System::nanoTime, System::currentTimeMillis, 1)
        : new Clock(System::nanoTime, uptime, Uptime.RESOLUTION_MILLIS);
  }

  public long now() {
    long time = monotonic.getAsLong();
    return time - comparedAt < COMPARISON_INTERVAL ? time + ownOffset : compare();
  }

  private synchronized long compare() {
    // Two readings, so that a pause between the clocks does not look like a step.
    long before = monotonic.getAsLong();
    if (before - comparedAt < COMPARISON_INTERVAL) {
      return before + ownOffset;
    }
    long coarse = coarseMillis.getAsLong() * Time.MILLISECOND;
    long after = monotonic.getAsLong();
    long forward = coarse - after - coarseOffset;
    if (forward > tolerance) {
      // The rounding must not make the suspend shorter than it was.
      ownOffset += forward + tolerance;
      coarseOffset = coarse - after;
    } else if (coarse - before - coarseOffset < -tolerance) {
      coarseOffset = coarse - before;
    }
    comparedAt = before;
    return after + ownOffset;
  }
}
