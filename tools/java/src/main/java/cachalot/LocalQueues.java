package cachalot;

import cachalot.io.Result;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/** The threads of one client that want each key. Only the first asks the cluster. */
final class LocalQueues {
  /** One thread's place, and then its grant. Other threads use only {@code begun}. */
  static final class Turn {
    /** True when the thread is the first; false if the client is closed before. */
    final Result<Boolean> begun = new Result<>();
    HeldLock held;
    long holds;
    /** The holds for which the thread has not been told that the grant has ended. */
    long unreported;
    /** A lost grant of the same thread, whose unlocks may still follow, or null. */
    Turn outer;
  }

  // No thread waits within these methods, so their monitor does not pin a virtual thread.
  private final Map<String, Set<Turn>> queues = new HashMap<>();
  /** A lost grant leaves its queue, but stays here until it is unlocked or its thread ends. */
  private final Map<Thread, Map<String, Turn>> owned = new WeakHashMap<>();
  private boolean isClosed;

  /** The latest turn that the calling thread has not ended, or null. */
  synchronized Turn own(String key) {
    return owned.getOrDefault(Thread.currentThread(), Map.of()).get(key);
  }

  /** The calling thread must {@link #end} the turn, even if this throws. */
  synchronized void join(String key, Turn turn) {
    owned.computeIfAbsent(Thread.currentThread(), any -> new HashMap<>()).put(key, turn);
    Set<Turn> queue = queues.computeIfAbsent(key, any -> new LinkedHashSet<>());
    queue.add(turn);
    if (isClosed || queue.size() == 1) {
      turn.begun.complete(!isClosed);
    }
  }

  /** Lets the next thread ask the cluster. Any thread may call this, and more than once. */
  synchronized void leave(String key, Turn turn) {
    Set<Turn> queue = queues.get(key);
    if (queue == null) {
      return;
    }
    queue.remove(turn);
    if (queue.isEmpty()) {
      queues.remove(key);
    } else {
      queue.iterator().next().begun.complete(true);
    }
  }

  synchronized void end(String key, Turn turn) {
    Map<String, Turn> turns = owned.get(Thread.currentThread());
    if (turn.outer != null) {
      turns.put(key, turn.outer);
    } else if (turns != null && turns.remove(key, turn) && turns.isEmpty()) {
      owned.remove(Thread.currentThread());
    }
    leave(key, turn);
  }

  synchronized void close() {
    isClosed = true;
    queues.values().forEach(queue -> queue.forEach(turn -> turn.begun.complete(false)));
  }
}
