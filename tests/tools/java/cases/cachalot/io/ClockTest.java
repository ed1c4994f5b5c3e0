package cachalot.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.core.Time;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

final class ClockTest {
  private long monotonicMs = -5000;
  private long dayMs = 1_800_000_000_000L;
  /** Passes once, just before the time of day is read. */
  private long pauseMs;
  private int readings;
  private final Clock clock = new Clock(() -> monotonicMs * Time.MILLISECOND, () -> {
    monotonicMs += pauseMs;
    dayMs += pauseMs;
    pauseMs = 0;
    readings++;
    return dayMs;
  }, 1);

  private long after(long monotonicStep, long dayStep) {
    monotonicMs += monotonicStep;
    dayMs += dayStep;
    return clock.now() / Time.MILLISECOND;
  }

  @Test
  void itCountsASuspendAlsoAfterTheTimeWasSetBack() {
    assertEquals(100, after(100, 100));
    assertEquals(200, after(100, -60_000));
    // Two milliseconds allow for the rounding.
    assertEquals(9202, after(1, 9000));
    assertEquals(9302, after(100, 100));
  }

  @Test
  void neitherAPauseBetweenTheClocksNorRoundingCountsTwice() {
    pauseMs = 500;
    assertEquals(501, after(1, 1));
    assertEquals(502, after(1, 0));
    assertEquals(503, after(1, 2));
  }

  @Test
  void itReadsTheCoarseClockOnceInAMillisecond() {
    readings = 0;
    for (int step : new int[] {1, 0, 0, 1, 0}) {
      after(step, step);
    }
    assertEquals(2, readings);
  }

  @Test
  void linuxCountsASuspendByItsUptimeAndNotByTheTimeOfDay() throws Exception {
    Field source = Clock.class.getDeclaredField("coarseMillis");
    source.setAccessible(true);
    long before = uptimeMillis();
    long reading;
    synchronized (Clock.SYSTEM) {
      reading = ((LongSupplier) source.get(Clock.SYSTEM)).getAsLong();
    }
    assertTrue(before <= reading && reading <= uptimeMillis(), reading + " ms");
  }

  private static long uptimeMillis() throws IOException {
    String seconds = Files.readString(Path.of("/proc/uptime")).split(" ")[0];
    return Math.round(1000 * Double.parseDouble(seconds));
  }
}
