import cachalot.CachalotException;
import cachalot.Client;
import cachalot.HeldLock;
import cachalot.LockLostException;
import cachalot.LockOptions;
import cachalot.StopToken;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** A replicated service: requests under a lock, a leader's task, and a graceful shutdown. */
public class Service {
  private final String store = System.getenv().getOrDefault("STORE", "http://127.0.0.1:8000");
  private final LockOptions options = LockOptions.defaults().lease(
      Duration.ofSeconds(Long.parseLong(System.getenv().getOrDefault("LEASE_SECONDS", "15"))));
  private final HttpClient http = HttpClient.newHttpClient();
  private final Client client = Client.connect();

  public static void main(String[] arguments) throws IOException {
    new Service().run();
  }

  void run() throws IOException {
    URI listen = URI.create("//" + System.getenv().getOrDefault("LISTEN", "127.0.0.1:8080"));
    var server = HttpServer.create(new InetSocketAddress(listen.getHost(), listen.getPort()), 0);
    ExecutorService requests = Executors.newCachedThreadPool();
    server.setExecutor(requests);
    server.createContext("/", this::handle);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> shutDown(server, requests)));
    server.start();
    try {
      client.election("scheduler").lead(this::schedule, options); // Returns after the drain begins.
    } catch (InterruptedException | RuntimeException | Error e) {
      System.err.println("this replica cannot lead: " + e);
      System.exit(1);
    }
  }

  /** Runs at SIGTERM and SIGINT. */
  void shutDown(HttpServer server, ExecutorService requests) {
    new Thread(() -> server.stop(30)).start(); // Stops accepting at once, but may block for 30 s.
    client.drain(Duration.ofSeconds(25));
    requests.shutdown();
    try {
      requests.awaitTermination(3, TimeUnit.SECONDS); // Refused requests still send their 503.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The leader's task. */
  void schedule(HeldLock lock, StopToken stop) throws InterruptedException {
    while (!stop.await(Duration.ofMillis(200))) {
      try {
        callStore("PUT", "tick", lock.token(), "tick");
      } catch (IOException e) {
        System.err.println("the tick has failed: " + e);
      }
    }
  }

  void handle(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getRawPath();
    if (!exchange.getRequestMethod().equals("POST") || !path.matches("/deposit/[\\w-]+")) {
      answer(exchange, 404, "not found");
      return;
    }
    String account = path.substring("/deposit/".length());
    try (HeldLock lock =
        client.tryAcquire("account/" + account, options, Duration.ofSeconds(2)).orElse(null)) {
      if (lock == null) {
        answer(exchange, 409, "another client holds the account");
      } else {
        deposit(exchange, "account-" + account, lock.token());
      }
    } catch (LockLostException e) {
      // From the release, after the answer. The store has checked the token, so the answer stands.
    } catch (CachalotException | IllegalArgumentException | InterruptedException e) {
      answer(exchange, 503, e.toString());
    }
  }

  /** Answers before the lock is released, so that only the store decides the outcome. */
  void deposit(HttpExchange exchange, String name, long token)
      throws IOException, InterruptedException {
    long balance;
    try {
      String stored = callStore("GET", name, token, "");
      balance = (stored.isEmpty() ? 0 : Long.parseLong(stored)) + 1;
      callStore("PUT", name, token, Long.toString(balance));
    } catch (IOException | NumberFormatException e) {
      answer(exchange, 502, e.toString());
      return;
    }
    answer(exchange, 200, Long.toString(balance));
  }

  /** The store refuses a token that is lower than one that it has seen. */
  String callStore(String method, String name, long token, String body)
      throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(URI.create(store + "/" + name + "?token=" + token))
        .method(method, HttpRequest.BodyPublishers.ofString(body))
        .version(HttpClient.Version.HTTP_1_1).timeout(Duration.ofSeconds(2)).build();
    var response = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException("the store has answered " + response.statusCode());
    }
    return response.body();
  }

  static void answer(HttpExchange exchange, int status, String text) throws IOException {
    try (exchange) {
      byte[] body = text.getBytes();
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
