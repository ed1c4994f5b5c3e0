package cachalot.core;

import cachalot.json.Fields;

/** One confirmation of a lock's validity (1.1, 1.2). */
public record Promise(long deadline, long length) {
  static final Promise NONE = new Promise(Time.LONG_AGO, 0);

  static Promise of(Fields report, long sentAt, Terms terms) {
    long length =
        Math.min(report.number("valid_ms").longValue() * Time.MILLISECOND, terms.longestTtl());
    return new Promise(sentAt + length - length / 1000, length);
  }

  public long stopAt() {
    return deadline - Math.min(length / 10, Time.SECOND);
  }

  /** When a leader is asked to stop, although a renewal may still succeed. */
  public long dangerAt() {
    return deadline - length / 3;
  }

  long halfAt() {
    return deadline - length / 2;
  }

  /** The part of this promise that is within a hold of the given end and length. */
  Promise within(long end, long hold) {
    return deadline <= end ? this : new Promise(end, Math.min(length, hold));
  }

  Promise orLater(Promise other) {
    return other.deadline > deadline ? other : this;
  }
}
