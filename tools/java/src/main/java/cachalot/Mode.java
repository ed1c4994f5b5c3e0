package cachalot;

import java.util.Locale;

/** How a lock is held. */
public enum Mode {
  /** Compatible with {@link #NULL}. */
  EXCLUSIVE,
  /** Compatible with {@link #CONCURRENT_READ} and {@link #NULL}. */
  PROTECTED_WRITE,
  /** Compatible with itself, {@link #CONCURRENT_READ} and {@link #NULL}. */
  SHARED,
  /** Compatible with itself, {@link #CONCURRENT_READ} and {@link #NULL}. */
  CONCURRENT_WRITE,
  /** Compatible with every mode but {@link #EXCLUSIVE}. */
  CONCURRENT_READ,
  /** Compatible with every mode. */
  NULL;

  static Mode parse(String name) {
    return name.isEmpty() ? EXCLUSIVE : valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  String wireName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
