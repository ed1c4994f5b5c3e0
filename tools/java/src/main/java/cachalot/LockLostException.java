package cachalot;

import cachalot.core.Reply;

/** The application can no longer count on a lock. */
public final class LockLostException extends CachalotException {
  private static final long serialVersionUID = 1;

  LockLostException(String key, Reply cause) {
    super(key, cause);
  }
}
