package cachalot;

import cachalot.core.Time;
import cachalot.io.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A future whose waiters, and those of its dependent stages, run no tasks of their pool. */
class PassiveFuture<T> extends CompletableFuture<T> {
  /** One wait. Closing it takes it off the future, so that timed waits do not add up. */
  private final class Wait implements AutoCloseable {
    private final Result<Boolean> ended = new Result<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    Wait() {
      anyOf(PassiveFuture.this, closed).whenComplete((value, failure) -> ended.complete(true));
    }

    @Override
    public void close() {
      closed.complete(null);
    }
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    try (Wait wait = new Wait()) {
      wait.ended.await(Time.NEVER);
    }
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    try (Wait wait = new Wait()) {
      wait.ended.await(unit.toNanos(timeout));
    }
    if (!isDone()) {
      throw new TimeoutException();
    }
    return super.get();
  }

  @Override
  public T join() {
    try (Wait wait = new Wait()) {
      wait.ended.join();
    }
    return super.join();
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new PassiveFuture<>();
  }
}
