package cachalot;

import cachalot.json.Fields;
import java.util.List;

/**
 * A lock at one instant.
 *
 * @param holders the grants, by token
 * @param waiters the length of the queue
 * @param value the lock's value, or the empty string
 */
public record LockState(List<LockSummary.Holder> holders, int waiters, String value) {
  static LockState of(String key, Fields state) {
    LockSummary summary = LockSummary.of(key, state.objects("locks"));
    int waiters = Math.max(summary.waiters(), state.objects("waiters").size());
    return new LockState(summary.holders(), waiters, state.text("value"));
  }
}
