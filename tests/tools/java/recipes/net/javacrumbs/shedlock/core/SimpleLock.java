package net.javacrumbs.shedlock.core;

/** Stands in for ShedLock, which Debian does not have. */
public interface SimpleLock {
  void unlock();
}
