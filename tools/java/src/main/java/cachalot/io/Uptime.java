package cachalot.io;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.util.function.LongSupplier;

/**
 * The milliseconds since the boot of Linux, which count a suspend and cannot be set. A reading
 * needs no memory, and an interrupt does not affect it. It is not safe for concurrent use.
 */
final class Uptime implements LongSupplier {
  static final long RESOLUTION_MILLIS = 10;

  private final RandomAccessFile file;
  private final byte[] text = new byte[64];
  private long latest;

  private Uptime(RandomAccessFile file) {
    this.file = file;
  }

  /** Returns null if the system has no such file. */
  static Uptime open() {
    try {
      Uptime uptime = new Uptime(new RandomAccessFile("/proc/uptime", "r"));
      return uptime.getAsLong() > 0 ? uptime : null;
    } catch (IOException | SecurityException e) {
      return null;
    }
  }

  /** The file begins with the seconds, a point and two digits. */
  @Override
  public long getAsLong() {
    try {
      file.seek(0);
      int length = file.read(text);
      long hundredths = 0;
      for (int i = 0; i < length && text[i] != ' '; i++) {
        hundredths = text[i] == '.' ? hundredths : 10 * hundredths + text[i] - '0';
      }
      latest = Math.max(latest, RESOLUTION_MILLIS * hundredths);
      return latest;
    } catch (IOException e) {
      // The next good reading then looks like a suspend, which can only shorten a validity.
      return latest;
    }
  }
}
