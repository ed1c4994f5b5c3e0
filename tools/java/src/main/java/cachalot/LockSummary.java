package cachalot;

import cachalot.json.Fields;
import java.util.List;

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

  static LockSummary of(String key, List<Fields> entries) {
    List<Holder> holders = entries.stream().filter(entry -> entry.has("token"))
        .map(entry -> new Holder(Long.parseLong(entry.text("token")), entry.text("owner"),
            entry.text("holder"), Mode.parse(entry.text("mode"))))
        .toList();
    return new LockSummary(
        key, holders, entries.isEmpty() ? 0 : entries.get(0).number("waiters").intValue());
  }
}
