import cachalot.io.Clock;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Simulates a suspend, which only the time of day counts. */
final class Suspend {
  private Suspend() {}

  static void simulate(Duration length) {
    try {
      Field source = Clock.class.getDeclaredField("dayMillis");
      source.setAccessible(true);
      LongSupplier former = (LongSupplier) source.get(Clock.SYSTEM);
      source.set(Clock.SYSTEM, (LongSupplier) () -> former.getAsLong() + length.toMillis());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot replace the clock's time of day: " + e, e);
    }
  }
}
