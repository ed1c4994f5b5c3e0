package cachalot;

import cachalot.core.Reply;
import cachalot.io.Helpers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Tells the users of one grant to stop, each through its own future. */
final class StopSignal {
  /** Further callers share one future, so that a loop around lost().isDone() fills no heap. */
  private static final int FUTURES_MAX = 256;

  static {
    // A class whose initialization meets a full heap stays unusable, so a loss is rehearsed here.
    new PassiveFuture<>().complete(new LockLostException("", Reply.EXPIRED));
  }

  private final String key;
  private final Helpers helpers;
  private final List<CompletableFuture<LockLostException>> futures = new ArrayList<>();
  private SharedFuture<LockLostException> shared;
  private volatile Reply cause;

  StopSignal(String key, Helpers helpers) {
    this.key = key;
    this.helpers = helpers;
  }

  /** The first reason to stop, or null. */
  Reply cause() {
    return cause;
  }

  synchronized CompletableFuture<LockLostException> newFuture() {
    CompletableFuture<LockLostException> future = new PassiveFuture<>();
    if (cause != null) {
      future.complete(exception());
      return future;
    }
    helpers.reserve();
    futures.removeIf(CompletableFuture::isDone);
    if (futures.size() < FUTURES_MAX) {
      futures.add(future);
      return future;
    }
    if (shared == null) {
      shared = new SharedFuture<>();
    }
    return shared;
  }

  /** If this fails, another call notifies the remaining users. */
  synchronized void raise(Reply reason) {
    if (cause == null) {
      cause = reason;
    }
    for (CompletableFuture<LockLostException> future : futures) {
      helpers.execute(() -> future.complete(exception()));
    }
    futures.clear();
    if (shared != null) {
      helpers.execute(() -> shared.publish(exception()));
    }
  }

  private LockLostException exception() {
    return new LockLostException(key, cause);
  }
}
