package cachalot.core;

import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The calls that wait for a connection, for room on it (4.1), or for renewals (4.2). */
final class Backlog {
  private final Map<Lane, Set<Call>> queues = new EnumMap<>(Lane.class);
  /** The new acquires that wait for renewals. */
  private final Set<Call> deferred = new LinkedHashSet<>();

  void add(Call call) {
    deferred.remove(call);
    queues.computeIfAbsent(call.lane, any -> new LinkedHashSet<>()).add(call);
  }

  void remove(Call call) {
    queues.get(call.lane).remove(call);
    deferred.remove(call);
  }

  boolean isDeferred(Call call) {
    return deferred.contains(call);
  }

  boolean contains(Call call) {
    return queues.get(call.lane).contains(call);
  }

  /** Sends or defers the next call for which there is room, and returns whether there was one. */
  boolean sendNext(Link link) {
    Call oldest = deferred.isEmpty() ? null : deferred.iterator().next();
    if (oldest != null && link.hasRoom(oldest.lane) && link.admitAcquire()) {
      remove(oldest);
      oldest.send(link);
      return true;
    }
    for (Map.Entry<Lane, Set<Call>> queue : queues.entrySet()) {
      if (!queue.getValue().isEmpty() && link.hasRoom(queue.getKey())) {
        Call call = queue.getValue().iterator().next();
        remove(call);
        if (call.addsLock && call.id == 0 && !link.admitAcquire()) {
          deferred.add(call);
        } else {
          call.send(link);
        }
        return true;
      }
    }
    return false;
  }
}
