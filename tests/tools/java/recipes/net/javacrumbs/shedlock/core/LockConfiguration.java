package net.javacrumbs.shedlock.core;

import java.time.Duration;

/** Stands in for ShedLock, which Debian does not have. */
public record LockConfiguration(
    String getName, Duration getLockAtMostFor, Duration getLockAtLeastFor) {}
