package cachalot.core;

import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The calls that wait for a connection, or for room on it (4.1). */
final class Backlog {
  private final Map<Lane, Set<Call>> queues = new EnumMap<>(Lane.class);

  void add(Call call) {
    queues.computeIfAbsent(call.lane, any -> new LinkedHashSet<>()).add(call);
  }

  void remove(Call call) {
    queues.get(call.lane).remove(call);
  }

  boolean contains(Call call) {
    return queues.get(call.lane).contains(call);
  }

  /** Sends the most urgent call for which the link has room, and returns whether there was one. */
  boolean sendNext(Link link) {
    for (Map.Entry<Lane, Set<Call>> queue : queues.entrySet()) {
      if (!queue.getValue().isEmpty() && link.hasRoom(queue.getKey())) {
        Call call = queue.getValue().iterator().next();
        remove(call);
        call.send(link);
        return true;
      }
    }
    return false;
  }
}
