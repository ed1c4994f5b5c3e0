package cachalot;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The future of a request. Any other completion than {@link #deliver} withdraws the request, and
 * does so before the application's callbacks, which may block.
 */
final class RequestFuture<T> extends PassiveFuture<T> {
  private final Runnable withdraw;
  private final AtomicBoolean isDecided = new AtomicBoolean();

  RequestFuture(Runnable withdraw) {
    this.withdraw = withdraw;
    // For completeAsync and the obtrude methods, which bypass those below.
    whenComplete((value, failure) -> giveUp());
  }

  void deliver(T result) {
    if (isDecided.getAndSet(true) || !super.complete(result)) {
      withdraw.run();
    }
  }

  /** The reply to a withdrawal must not overtake the completion that has caused it. */
  void fail(CachalotException failure) {
    if (!isDecided.getAndSet(true)) {
      withdraw.run();
      super.completeExceptionally(failure);
    }
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    giveUp();
    return super.cancel(mayInterrupt);
  }

  @Override
  public boolean complete(T value) {
    giveUp();
    return super.complete(value);
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    giveUp();
    return super.completeExceptionally(failure);
  }

  private void giveUp() {
    if (!isDecided.getAndSet(true)) {
      withdraw.run();
    }
  }
}
