package cachalot;

import cachalot.core.Reply;

/** The application can no longer count on a lock. */
public final class LockLostException extends CachalotException {
  private static final long serialVersionUID = 1;

  /** Whether the maximum hold has ended the lock. */
  private final boolean reachedMaximumHold;

  LockLostException(String key, Reply cause) {
    super(key, cause);
    reachedMaximumHold = cause == Reply.HELD_TOO_LONG;
  }

  /** {@return whether {@link LockOptions#holdAtMost} has ended the lock} */
  public boolean reachedMaximumHold() {
    return reachedMaximumHold;
  }
}
