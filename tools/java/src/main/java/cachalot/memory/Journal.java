package cachalot.memory;

import cachalot.json.Fields;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The events and notices of the agent in memory, and the polls that wait for them. */
final class Journal {
  private final List<Fields> events = new ArrayList<>();
  private final List<Request> watches = new ArrayList<>();
  private final Map<String, List<Fields>> notices = new HashMap<>();
  private final Map<String, Request> listeners = new HashMap<>();

  void record(String kind, Grant grant) {
    grant.keys.forEach(key -> record(kind, key, grant.describe()));
  }

  void record(String kind, String key, Fields details) {
    events.add(Fields.of("event", kind).with("key", key).with(details));
    watches.removeIf(this::answer);
  }

  void watch(Request poll) {
    if (!poll.body().has("cursor")) {
      poll.succeed(Fields.of("cursor", Integer.toString(events.size())).with("missed", true));
    } else if (!answer(poll)) {
      watches.add(poll);
    }
  }

  private boolean answer(Request poll) {
    Fields query = poll.body();
    List<Fields> found = events.stream().skip(Integer.parseInt(query.text("cursor")))
        .filter(event -> query.has("key") ? event.text("key").equals(query.text("key"))
            : event.text("key").startsWith(query.text("prefix")))
        .toList();
    if (!found.isEmpty()) {
      poll.succeed(Fields.of("events", found).with("cursor", Integer.toString(events.size())));
    }
    return !found.isEmpty();
  }

  void tell(Grant grant, Fields notice) {
    notices.computeIfAbsent(grant.secret, any -> new ArrayList<>()).add(notice);
    deliver(grant.secret);
  }

  void listen(Request poll) {
    listeners.put(poll.body().text("secret"), poll);
    deliver(poll.body().text("secret"));
  }

  private void deliver(String secret) {
    if (notices.containsKey(secret) && listeners.containsKey(secret)) {
      listeners.remove(secret).succeed(Fields.of("notices", notices.remove(secret)));
    }
  }
}
