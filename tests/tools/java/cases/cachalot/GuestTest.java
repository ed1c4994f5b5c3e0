package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The library shares its process with others. */
final class GuestTest {
  private final TestCluster cluster = new TestCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  private void assertOthersCannotChangeTheLoss(HeldLock lock) throws Exception {
    CompletableFuture<LockLostException> mine = lock.lost();
    lock.lost().cancel(true);
    lock.lost().complete(null);
    lock.lost().completeExceptionally(new IllegalStateException());
    lock.lost().obtrudeValue(null);
    lock.lost().obtrudeException(new IllegalStateException());
    assertThrows(ExecutionException.class, lock.lost().orTimeout(1, TimeUnit.NANOSECONDS)::get);
    assertNull(lock.lost().completeOnTimeout(null, 1, TimeUnit.NANOSECONDS).get());
    assertNull(lock.lost().completeAsync(() -> null).get());
    assertFalse(mine.isDone());
    cluster.lose("k");
    assertNotNull(mine.get());
    assertNotNull(lock.lost().getNow(null));
  }

  @Test
  void oneUserOfAFutureCannotChangeItForAnother() throws Exception {
    HeldLock lock = cluster.connect().acquire("k");
    for (int i = 0; i < 1000; i++) {
      assertTrue(lock.lost().cancel(false));
    }
    assertOthersCannotChangeTheLoss(lock);
  }

  @Test
  void pollingForTheLossTakesBoundedMemory() throws Exception {
    HeldLock lock = cluster.connect().acquire("k");
    CompletableFuture<?> polled = lock.lost();
    assertThrows(TimeoutException.class, () -> polled.get(1, TimeUnit.NANOSECONDS));
    assertEquals(0, polled.getNumberOfDependents());
    assertTrue(Stream.generate(lock::lost).limit(2000).distinct().count() < 1000);
    assertOthersCannotChangeTheLoss(lock);
  }

  @Test
  void aCallbackThatBlocksDelaysNoOtherUserOfTheLock() throws Exception {
    HeldLock lock = cluster.connect().acquire("k");
    CountDownLatch entered = new CountDownLatch(3);
    CompletableFuture<Void> leave = new CompletableFuture<>();
    for (int i = 0; i < 3; i++) {
      lock.lost().thenRun(() -> {
        entered.countDown();
        leave.join();
      });
    }
    cluster.lose("k");
    entered.await();
    assertFalse(lock.isHeld());
    leave.complete(null);
  }

  /** An application in a container, with its own copy of the library. */
  public record Application(String socket) implements Callable<Object> {
    @Override
    public Object call() throws Exception {
      try (Client client = Client.builder().agents(socket).connect();
          HeldLock lock = client.acquire("k")) {
        Future<?> lost = lock.lost();
        client.revoke("k", "test");
        return lost.get();
      } catch (LockLostException expected) {
        return null;
      }
    }
  }

  private static WeakReference<ClassLoader> deploy(Path socket) throws Exception {
    URL[] path = Stream.of(Client.class, GuestTest.class)
        .map(type -> type.getProtectionDomain().getCodeSource().getLocation()).toArray(URL[]::new);
    try (URLClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
      Callable<?> application = (Callable<?>) loader.loadClass(Application.class.getName())
          .getConstructor(String.class).newInstance(socket.toString());
      assertNull(Task.start(() -> {
        Thread.currentThread().setContextClassLoader(loader);
        return application.call();
      }).result());
      for (Thread thread : Thread.getAllStackTraces().keySet()) {
        if (thread.getContextClassLoader() == loader) {
          thread.join(30_000);
          assertFalse(thread.isAlive(), thread.getName());
        }
      }
      return new WeakReference<>(loader);
    }
  }

  @Test
  void aClosedClientLeavesNoThreadOrClassLoader(@TempDir Path directory) throws Exception {
    Agent agent = new Agent(directory);
    try {
      WeakReference<ClassLoader> loader = deploy(directory.resolve("agent.sock"));
      for (int i = 0; i < 100 && !loader.refersTo(null); i++) {
        System.gc();
      }
      assertNull(loader.get());
    } finally {
      agent.stop();
    }
  }
}
