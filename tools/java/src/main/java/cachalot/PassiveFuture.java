package cachalot;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A future whose waiters run no tasks of their pool. The JDK lets them do that only if the pool is
 * the future's default executor, so this class wraps that executor.
 */
class PassiveFuture<T> extends CompletableFuture<T> {
  @Override
  public Executor defaultExecutor() {
    return super.defaultExecutor()::execute;
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new PassiveFuture<>();
  }
}
