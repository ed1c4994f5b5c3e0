package cachalot.core;

import java.util.TreeSet;

/** Actions in the order of their times. */
final class Timers {
  private final TreeSet<Timer> pending = new TreeSet<>();
  private long created;

  final class Timer implements Comparable<Timer> {
    private final long serial = created++;
    private final Runnable action;
    private long at;
    private boolean isPending;

    private Timer(Runnable action) {
      this.action = action;
    }

    void set(long time) {
      cancel();
      at = time;
      pending.add(this);
      isPending = true;
    }

    void cancel() {
      if (isPending) {
        pending.remove(this);
        isPending = false;
      }
    }

    @Override
    public int compareTo(Timer other) {
      return at == other.at ? Long.compare(serial, other.serial) : Long.compare(at, other.at);
    }
  }

  Timer create(Runnable action) {
    return new Timer(action);
  }

  long earliest() {
    return pending.isEmpty() ? Time.NEVER : pending.first().at;
  }

  void runUntil(long now) {
    while (earliest() <= now) {
      Timer due = pending.first();
      due.cancel();
      due.action.run();
    }
  }
}
