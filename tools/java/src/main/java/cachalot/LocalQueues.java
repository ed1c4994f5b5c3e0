package cachalot;

import cachalot.core.Reply;
import cachalot.io.Result;
import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;

/** The threads of one client that want each key. Only the first of a queue asks the cluster. */
final class LocalQueues {
  /** One thread's place, and then its grant. Only that thread uses the grant and the counts. */
  static final class Turn {
    /** OK when the thread may ask the cluster, or the refusal of a drain or a close. */
    final Result<Reply> begun = new Result<>();
    Origin origin = Origin.NONE;
    HeldLock held;
    long holds;
    /** The holds for which the thread has not been told that the grant has ended. */
    long unreported;
    /** A lost grant of the same thread, whose unlocks may still follow, or null. */
    Turn outer;
    /** Its neighbours in a ring, or null. To leave a ring needs no memory, so it cannot fail. */
    private Turn previous;
    private Turn next;
  }

  // No thread waits within these methods, so their monitor does not pin a virtual thread.
  private final Map<String, Turn> firsts = new HashMap<>();
  /** A lost grant leaves its queue, but stays here until it is unlocked or its thread ends. */
  private final Map<Thread, Map<String, Turn>> owned = new WeakHashMap<>();
  /** What a new turn gets after a drain or a close, or null. */
  private Reply refusal;
  private boolean isClosed;

  /** The latest turn that the calling thread has not ended, or null. */
  synchronized Turn own(String key) {
    return owned.getOrDefault(Thread.currentThread(), Map.of()).get(key);
  }

  /** A lock that the calling thread holds, or null. */
  synchronized HeldLock anyOwnLock() {
    for (Turn turn : owned.getOrDefault(Thread.currentThread(), Map.of()).values()) {
      if (turn.held != null && turn.held.isKept()) {
        return turn.held;
      }
    }
    return null;
  }

  /**
   * A turn that bypasses the queue begins at once. The calling thread must {@link #end} the turn,
   * even if this throws.
   */
  synchronized void join(String key, Turn turn, boolean bypassesQueue) {
    owned.computeIfAbsent(Thread.currentThread(), any -> new HashMap<>()).put(key, turn);
    refuseUnlessServed(turn);
    if (bypassesQueue) {
      turn.begun.complete(Reply.OK);
      return;
    }
    Turn first = firsts.getOrDefault(key, turn);
    turn.next = first;
    turn.previous = first == turn ? turn : first.previous;
    turn.previous.next = turn;
    first.previous = turn;
    firsts.put(key, first);
    if (first == turn) {
      turn.begun.complete(Reply.OK);
    }
  }

  /** A later OK does not replace the refusal. */
  private void refuseUnlessServed(Turn turn) {
    if (refusal != null && (isClosed || !turn.origin.isHolder())) {
      turn.begun.complete(refusal);
    }
  }

  /** Lets the next thread ask the cluster. Any thread may call this, and more than once. */
  synchronized void leave(String key, Turn turn) {
    Turn next = turn.next;
    if (next == null) {
      return;
    }
    next.previous = turn.previous;
    turn.previous.next = next;
    turn.previous = null;
    turn.next = null;
    if (next == turn) {
      firsts.remove(key);
    } else if (firsts.replace(key, turn, next)) {
      next.begun.complete(Reply.OK);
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

  synchronized void close(Reply cause) {
    refusal = refusal == null ? cause : refusal;
    isClosed |= cause == Reply.CLOSED;
    for (Turn first : firsts.values()) {
      for (Turn turn = first.next; turn != first; turn = turn.next) {
        refuseUnlessServed(turn);
      }
    }
  }
}
