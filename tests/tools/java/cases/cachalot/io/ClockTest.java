package cachalot.io;

import static org.junit.jupiter.api.Assertions.assertEquals;

import cachalot.core.Time;
import org.junit.jupiter.api.Test;

final class ClockTest {
  private long monotonicMs = -5000;
  private long dayMs = 1_800_000_000_000L;
  /** Passes once, just before the time of day is read. */
  private long pauseMs;
  private final Clock clock = new Clock(() -> monotonicMs * Time.MILLISECOND, () -> {
    monotonicMs += pauseMs;
    dayMs += pauseMs;
    pauseMs = 0;
    return dayMs;
  });

  private long after(long monotonicStep, long dayStep) {
    monotonicMs += monotonicStep;
    dayMs += dayStep;
    return clock.now() / Time.MILLISECOND;
  }

  @Test
  void itCountsASuspendAlsoAfterTheTimeWasSetBack() {
    assertEquals(100, after(100, 100));
    assertEquals(200, after(100, -60_000));
    assertEquals(9200, after(0, 9000));
    assertEquals(9300, after(100, 100));
  }

  @Test
  void neitherAPauseBetweenTheClocksNorRoundingCountsTwice() {
    pauseMs = 500;
    assertEquals(500, after(0, 0));
    assertEquals(501, after(1, 0));
    assertEquals(501, after(0, 1));
  }
}
