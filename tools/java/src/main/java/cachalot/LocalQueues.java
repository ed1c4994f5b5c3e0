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
  /** What a new turn gets: OK until the client drains or closes. */
  private Reply admission = Reply.OK;

  /** The latest turn that the calling thread has not ended, or null. */
  synchronized Turn own(String key) {
    return owned.getOrDefault(Thread.currentThread(), Map.of()).get(key);
  }

  /**
   * A turn that bypasses the queue begins at once. The calling thread must {@link #end} the turn,
   * even if this throws.
   */
  synchronized void join(String key, Turn turn, boolean bypassesQueue) {
    owned.computeIfAbsent(Thread.currentThread(), any -> new HashMap<>()).put(key, turn);
    if (bypassesQueue) {
      turn.begun.complete(admission);
      return;
    }
    Turn first = firsts.getOrDefault(key, turn);
    turn.next = first;
    turn.previous = first == turn ? turn : first.previous;
    turn.previous.next = turn;
    first.previous = turn;
    firsts.put(key, first);
    if (!admission.isOk() || first == turn) {
      turn.begun.complete(admission);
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
      next.begun.complete(admission);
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

  synchronized void close(Reply refusal) {
    admission = admission.isOk() ? refusal : admission;
    for (Turn first : firsts.values()) {
      for (Turn turn = first.next; turn != first; turn = turn.next) {
        turn.begun.complete(admission);
      }
    }
  }
}
