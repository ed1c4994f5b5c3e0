package cachalot.core;

/** Instants and durations are nanoseconds in a {@code long}. */
public final class Time {
  public static final long MILLISECOND = 1_000_000;
  public static final long SECOND = 1000 * MILLISECOND;
  public static final long MINUTE = 60 * SECOND;
  /** Small enough that a few such terms can be added. So is every later instant. */
  public static final long NEVER = Long.MAX_VALUE / 4;
  static final long LONG_AGO = -NEVER;

  private Time() {}

  /** A duration for a request, rounded up. */
  public static String format(long duration) {
    return (duration + MILLISECOND - 1) / MILLISECOND + "ms";
  }
}
