package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import cachalot.CachalotException.Reason;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Each error names its cause. */
final class BadInputTest {
  @TempDir
  Path directory;

  private static <E extends Exception> E assertFails(Class<E> type, String cause, Executable call) {
    E failure = assertThrows(type, call);
    assertTrue(failure.getMessage().contains(cause), failure.getMessage());
    return failure;
  }

  private static void assertInvalid(String cause, Executable call) {
    assertFails(IllegalArgumentException.class, cause, call);
  }

  private ClientBuilder builder() {
    return new ClientBuilder(Map.of()).agents(directory.resolve("s").toString());
  }

  /** Answers the first request of one connection with the text. */
  private ServerSocketChannel serve(String text) throws Exception {
    ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(directory.resolve("s")));
    Task.start(() -> {
      try (SocketChannel connection = server.accept()) {
        connection.read(ByteBuffer.allocate(1000));
        return connection.write(StandardCharsets.UTF_8.encode(text));
      }
    });
    return server;
  }

  @Test
  void arguments() throws Exception {
    LockOptions options = LockOptions.defaults();
    try (TestCluster cluster = new TestCluster()) {
      Client client = cluster.connect();
      assertInvalid("1 to 1024 bytes", () -> client.acquire(""));
      assertInvalid("1 to 1024 bytes", () -> client.get("\u00e9".repeat(513)));
      assertInvalid("surrogate", () -> client.tryAcquire("\ud83d"));
      assertInvalid("4096", () -> client.acquire("k").setValue("x".repeat(4097), false));
      assertInvalid("lease", () -> options.lease(Duration.ofMillis(99)));
      assertInvalid("lease", () -> options.lease(Duration.ofSeconds(Long.MAX_VALUE)));
      assertInvalid("hold", () -> options.holdAtLeast(Duration.ofSeconds(-1)));
      assertInvalid("maximum hold", () -> options.holdAtMost(Duration.ZERO));
      LockOptions bounded = options.holdAtMost(Duration.ofHours(1));
      assertInvalid("longer", () -> client.acquire("b", bounded.holdAtLeast(Duration.ofHours(2))));
      assertFails(IllegalStateException.class, "maximum hold",
          () -> client.acquire("b", bounded).detach(Duration.ofHours(2)));
      assertInvalid("permits", () -> options.permits(1, 2));
      for (String ticket : List.of("", "cachalot1.!", "cachalot1.e30", "cachalot1.W10")) {
        assertInvalid("not a ticket", () -> client.adopt(ticket));
      }
      assertFails(IllegalStateException.class, "not held", () -> cluster.lose("free"));
      assertTrue(client.tryAcquire("a", options, Duration.ofSeconds(Long.MAX_VALUE)).isPresent());
      assertTrue(client.tryAcquire("a", options, Duration.ofSeconds(Long.MIN_VALUE)).isEmpty());
    }
  }

  @Test
  void addresses() {
    for (String agents : List.of("host:0", "host:port", "http://host:1", "::1:7947", "a.sock,")) {
      assertInvalid("neither a socket", () -> builder().agents(agents).connect());
    }
    assertFails(CachalotException.class, "CACHALOT_CLIENT_CERT",
        () -> builder().agents("https://[::1]:1").connect());
    assertFails(CachalotException.class, "client.pem: it is missing",
        () -> builder().agents("localhost:1").certificate(directory).connect());
  }

  @Test
  void anAgentWithoutTheStream() throws Exception {
    ServerSocketChannel server = serve("HTTP/1.1 404 Not Found\r\n\r\n");
    try (server; Client client = builder().connect()) {
      assertEquals(Reason.CONFIGURATION,
          assertFails(CachalotException.class, "0.13.0", () -> client.acquire("k")).reason());
    }
  }

  @Test
  void aMissingAgent() {
    try (Client client = builder().timeout(Duration.ofSeconds(1)).connect()) {
      CachalotException failure =
          assertFails(CachalotException.class, directory.toString(), () -> client.acquire("k"));
      assertEquals(Reason.UNAVAILABLE, failure.reason());
      assertFalse(failure.mayHaveTakenEffect());
    }
  }

  @Test
  void aWaitWithoutAnEndWarnsOfAnOutage() throws Exception {
    CompletableFuture<String> warning = new CompletableFuture<>();
    Logger logger = Logger.getLogger("cachalot");
    logger.setFilter(entry ->
        !entry.getMessage().contains(directory.toString()) || warning.complete(entry.getMessage()));
    Agent agent = new Agent(directory);
    try (Client client = agent.builder().timeout(Duration.ofSeconds(2)).connect()) {
      client.get("k");
      agent.stop();
      Task<HeldLock> waiter = Task.start(() -> client.acquire("k"));
      assertTrue(warning.get().startsWith("still retrying"));
      assertFalse(waiter.future().isDone());
    } finally {
      agent.stop();
      logger.setFilter(null);
    }
  }
}
