package cachalot;

import cachalot.core.Time;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;

/** Checks arguments against the limits of the cluster. */
final class Arguments {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration FOR_EVER = Duration.ofNanos(Time.NEVER);

  private Arguments() {}

  static String key(String key) {
    return text("the key", key, 1, 1024);
  }

  static String text(String name, String text, int least, int most) {
    byte[] bytes = Objects.requireNonNull(text, name).getBytes(StandardCharsets.UTF_8);
    if (bytes.length < least || bytes.length > most) {
      throw new IllegalArgumentException(name + " must have " + least + " to " + most + " bytes");
    }
    if (!new String(bytes, StandardCharsets.UTF_8).equals(text)) {
      throw new IllegalArgumentException(name + " has an unpaired surrogate");
    }
    return text;
  }

  static long lease(Duration lease) {
    require(lease.compareTo(Duration.ofMillis(100)) >= 0 && lease.compareTo(DAY) <= 0,
        "the lease must be from 100 ms to 24 hours");
    return lease.toNanos();
  }

  static long upTo(String name, Duration duration, Duration most) {
    require(!duration.isNegative() && duration.compareTo(most) <= 0,
        name + " must be from zero to " + most.toSeconds() + " s");
    return duration.toNanos();
  }

  static long maxHold(Duration hold) {
    require(!hold.isNegative() && !hold.isZero(), "the maximum hold must be positive");
    return wait(hold);
  }

  /** As in the JDK, a negative wait is none. */
  static long wait(Duration wait) {
    return wait.isNegative() ? 0 : wait.compareTo(FOR_EVER) < 0 ? wait.toNanos() : Time.NEVER;
  }

  static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
