import cachalot.io.Clock;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Simulates a suspend, which the monotonic clock does not count. */
final class Suspend {
  private Suspend() {}

  static void simulate(Duration length) throws InterruptedException {
    try {
      Field source = Clock.class.getDeclaredField("coarseMillis");
      source.setAccessible(true);
      LongSupplier former = (LongSupplier) source.get(Clock.SYSTEM);
      source.set(Clock.SYSTEM, (LongSupplier) () -> former.getAsLong() + length.toMillis());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot replace the clock's uptime: " + e, e);
    }
    // It does count the time that the kernel takes to suspend and to resume.
    Thread.sleep(2);
  }
}
