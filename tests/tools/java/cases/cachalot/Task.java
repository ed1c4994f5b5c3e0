package cachalot;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Work in another thread. */
record Task<T>(Thread thread, FutureTask<T> future) {
  static <T> Task<T> start(Callable<T> work) {
    FutureTask<T> future = new FutureTask<>(work);
    Thread thread = new Thread(future);
    thread.setDaemon(true);
    thread.start();
    return new Task<>(thread, future);
  }

  T result() throws ExecutionException, InterruptedException {
    return future.get();
  }

  <E extends Throwable> E failure(Class<E> type) {
    return assertInstanceOf(type, assertThrows(ExecutionException.class, future::get).getCause());
  }

  Task<T> parked() {
    while (thread.getState() == Thread.State.RUNNABLE
        || thread.getState() == Thread.State.BLOCKED) {
      Thread.yield();
    }
    return this;
  }

  static void awaitWaiters(Client client, String key, int count) throws InterruptedException {
    try (Watch watch = client.watch(key)) {
      while (client.get(key).waiters() != count) {
        watch.next();
      }
    }
  }
}
