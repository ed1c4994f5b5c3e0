package cachalot;

import java.util.List;

/**
 * A lock at one instant.
 *
 * @param holders the grants, by token
 * @param waiters the length of the queue
 * @param value the lock's value, or the empty string
 */
public record LockState(List<LockSummary.Holder> holders, int waiters, String value) {}
