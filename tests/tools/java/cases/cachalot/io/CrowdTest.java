package cachalot.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class CrowdTest {
  private final List<Crowd> parked = Stream.generate(Crowd::new).limit(Crowd.PARKED_MAX).toList();
  private final CompletableFuture<Void> future = new CompletableFuture<>();

  @AfterEach
  void disperse() {
    parked.forEach(Crowd::close);
  }

  /** Returns when the thread waits in a selector. */
  private Thread startWaiter() {
    Thread thread = Threads.create("waiter", () -> {
      try (Crowd crowd = new Crowd(1)) {
        crowd.await(future);
      }
    });
    thread.start();
    while (!Arrays.toString(thread.getStackTrace()).contains("doSelect")) {
      assertFalse(Thread.interrupted() || !thread.isAlive());
      Thread.yield();
    }
    return thread;
  }

  @Test
  void theResultOrAnInterruptEndsAWait() throws InterruptedException {
    Thread interrupted = startWaiter();
    interrupted.interrupt();
    interrupted.join();
    Thread served = startWaiter();
    future.complete(null);
    served.join();
  }

  @Test
  void aThreadBeyondTheLastSelectorParks() throws InterruptedException {
    Thread first = startWaiter();
    try (Crowd second = new Crowd(1)) {
      second.await(future);
      assertFalse(future.isDone());
    }
    future.complete(null);
    first.join();
  }

  @Test
  void selectorsNeedALateKernelAndManyDescriptors() {
    for (String kernel : List.of("5.15.0-91-generic", "6.1.0-18-amd64", "6.16.12")) {
      assertEquals(0, Crowd.selectorsMax(kernel, 524_288), kernel);
    }
    for (String kernel : List.of("6.17.0", "7.0.1", "10.1")) {
      assertEquals(131_072, Crowd.selectorsMax(kernel, 524_288), kernel);
      assertEquals(0, Crowd.selectorsMax(kernel, 4096), kernel);
    }
  }
}
