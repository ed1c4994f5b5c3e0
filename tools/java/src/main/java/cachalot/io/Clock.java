package cachalot.io;

import cachalot.core.Time;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/** The monotonic clock, plus the steps of the time of day that show a suspend (contract 1.1). */
public final class Clock {
  public static final Clock SYSTEM = new Clock(System::nanoTime, System::currentTimeMillis);

  /** The time of day has whole milliseconds. */
  private static final long TOLERANCE = 2 * Time.MILLISECOND;

  /** How far the time of day, and this clock, are ahead of the monotonic one. */
  private record Offsets(long ofDay, long own) {}

  private final LongSupplier monotonic;
  private final LongSupplier dayMillis;
  private final AtomicReference<Offsets> offsets;

  Clock(LongSupplier monotonic, LongSupplier dayMillis) {
    this.monotonic = monotonic;
    this.dayMillis = dayMillis;
    long start = monotonic.getAsLong();
    offsets = new AtomicReference<>(
        new Offsets(dayMillis.getAsLong() * Time.MILLISECOND - start, -start));
  }

  public long now() {
    while (true) {
      Offsets known = offsets.get();
      // Two readings, so that a pause between the clocks does not look like a step.
      long before = monotonic.getAsLong();
      long day = dayMillis.getAsLong() * Time.MILLISECOND;
      long after = monotonic.getAsLong();
      long forward = day - after - known.ofDay;
      if (forward > TOLERANCE) {
        offsets.compareAndSet(known, new Offsets(day - after, known.own + forward));
      } else if (day - before - known.ofDay < -TOLERANCE) {
        offsets.compareAndSet(known, new Offsets(day - before, known.own));
      } else {
        return after + known.own;
      }
    }
  }
}
