package net.javacrumbs.shedlock.core;

import java.util.Optional;

/** Stands in for ShedLock, which Debian does not have. */
public interface LockProvider {
  Optional<SimpleLock> lock(LockConfiguration configuration);
}
