package cachalot;

import cachalot.io.Result;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The threads of one client that want each key. Only the first asks the cluster. */
final class LocalQueues {
  /** One thread's place. Only that thread uses {@code held} and {@code holds}. */
  static final class Turn {
    final Thread thread = Thread.currentThread();
    /** True when the thread is the first; false if the client is closed before. */
    final Result<Boolean> begun = new Result<>();
    HeldLock held;
    long holds;
  }

  // No thread waits within these methods, so their monitor does not pin a virtual thread.
  private final Map<String, Set<Turn>> queues = new HashMap<>();
  private boolean isClosed;

  /** The turn of the calling thread if it has the lock, or null. */
  synchronized Turn own(String key) {
    Set<Turn> queue = queues.get(key);
    Turn first = queue == null ? null : queue.iterator().next();
    return first != null && first.thread == Thread.currentThread() ? first : null;
  }

  synchronized Turn join(String key) {
    Turn turn = new Turn();
    Set<Turn> queue = queues.computeIfAbsent(key, any -> new LinkedHashSet<>());
    queue.add(turn);
    if (isClosed || queue.size() == 1) {
      turn.begun.complete(!isClosed);
    }
    return turn;
  }

  synchronized void leave(String key, Turn turn) {
    Set<Turn> queue = queues.get(key);
    queue.remove(turn);
    if (queue.isEmpty()) {
      queues.remove(key);
    } else {
      queue.iterator().next().begun.complete(true);
    }
  }

  synchronized void close() {
    isClosed = true;
    queues.values().forEach(queue -> queue.forEach(turn -> turn.begun.complete(false)));
  }
}
