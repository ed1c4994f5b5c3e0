package org.springframework.integration.support.locks;

import java.util.concurrent.locks.Lock;

/** Stands in for Spring Integration 6, which Debian does not have. */
public interface LockRegistry {
  Lock obtain(Object lockKey);
}
