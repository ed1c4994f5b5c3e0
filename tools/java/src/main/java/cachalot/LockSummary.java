package cachalot;

import cachalot.json.Fields;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Who holds a lock, and how many wait for it.
 *
 * @param key the lock's key
 * @param holders the grants, by token
 * @param waiters the length of the queue
 */
public record LockSummary(String key, List<Holder> holders, int waiters) {
  /**
   * One grant of a lock.
   *
   * @param token its fencing token
   * @param owner its label
   * @param member the member that has granted it
   * @param mode how it is held
   */
  public record Holder(long token, String owner, String member, Mode mode) {}

  static List<LockSummary> list(Client client, String prefix) {
    Fields query = Fields.of("prefix", Arguments.text("the prefix", prefix, 0, 1024));
    Map<String, List<Fields>> entries = new LinkedHashMap<>();
    Fields after = new Fields();
    while (after != null) {
      Fields page = client.read(prefix, "locks", after.with(query));
      after = null;
      for (Fields entry : page.objects("locks")) {
        entries.computeIfAbsent(entry.text("key"), any -> new ArrayList<>()).add(entry);
        after = page.flag("more") ? positionOf(entry) : null;
      }
    }
    return entries.entrySet().stream()
        .map(each -> LockSummary.of(each.getKey(), each.getValue())).toList();
  }

  private static Fields positionOf(Fields entry) {
    Fields position = entry.has("key_base64")
        ? Fields.of("after_base64", entry.text("key_base64"))
        : Fields.of("after", entry.text("key"));
    return position.with("after_token", entry.has("token") ? entry.text("token") : null);
  }

  static LockSummary of(String key, List<Fields> entries) {
    List<Holder> holders = entries.stream().filter(entry -> entry.has("token"))
        .map(entry -> new Holder(Long.parseLong(entry.text("token")), entry.text("owner"),
            entry.text("holder"), Mode.parse(entry.text("mode"))))
        .toList();
    return new LockSummary(
        key, holders, entries.isEmpty() ? 0 : entries.get(0).number("waiters").intValue());
  }
}
