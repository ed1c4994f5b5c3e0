import cachalot.CachalotException;
import cachalot.Client;
import cachalot.Election;
import cachalot.Event;
import cachalot.HeldLock;
import cachalot.LockOptions;
import cachalot.LockState;
import cachalot.LockSummary;
import cachalot.Mode;
import cachalot.TestCluster;
import cachalot.Watch;
import cachalot.json.Fields;
import cachalot.json.JsonReader;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** The adapter of tests/conformance/README.md. With --double, it wraps the test double. */
public final class Adapter {
  private final PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
  /** To start a thread costs the JVM more the more threads it has. */
  private final Executor pool = Executors.newCachedThreadPool(Adapter::daemon);
  private final Map<Number, CompletableFuture<Thread>> threads = new ConcurrentHashMap<>();
  private final Map<Number, HeldLock> locks = new ConcurrentHashMap<>();
  private final Map<Number, Watch> watches = new ConcurrentHashMap<>();
  private final TestCluster cluster;
  private Client client;

  private Adapter(TestCluster cluster) {
    this.cluster = cluster;
  }

  public static void main(String[] arguments) throws IOException {
    new Adapter(List.of(arguments).contains("--double") ? new TestCluster() : null).run();
  }

  private void run() throws IOException {
    out.println(Fields.of("client", "Java"));
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      Fields request = JsonReader.parse(line);
      CompletableFuture<Thread> thread = new CompletableFuture<>();
      threads.put(request.number("id"), thread);
      pool.execute(() -> {
        thread.complete(Thread.currentThread());
        answer(request);
      });
    }
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(null, task, "request", 256 * 1024);
    thread.setDaemon(true);
    return thread;
  }

  private synchronized Client client() {
    if (client == null) {
      client = cluster == null ? Client.connect() : cluster.connect();
    }
    return client;
  }

  private void answer(Fields request) {
    Fields response = request.only("id").with("outcome", "ok");
    try {
      perform(request, response);
    } catch (CachalotException e) {
      String cause = e.reason().name().toLowerCase(Locale.ROOT).replace('_', '-');
      response.with("outcome", Outcomes.of(cause, e.mayHaveTakenEffect()))
          .with("text", e.getMessage()).with("detail", cause);
    } catch (InterruptedException e) {
      response.with("outcome", "cancelled").with("text", "interrupted");
    } catch (IllegalArgumentException | IllegalStateException e) {
      response.with("outcome", "refused").with("text", e.getMessage());
    }
    threads.remove(request.number("id"));
    out.println(response);
  }

  private void perform(Fields request, Fields response) throws InterruptedException {
    HeldLock lock = locks.get(request.number("lock"));
    String key = request.text("key");
    switch (request.text("op")) {
      case "acquire" -> acquire(request, response);
      case "cancel" -> threads.computeIfPresent(request.number("lock"), (id, thread) -> {
        thread.join().interrupt();
        return thread;
      });
      case "state" -> response.with("valid", lock.isHeld());
      case "await_stop" -> lock.lost().join();
      case "release" -> {
        if (request.has("heir")) {
          lock.handOver(request.text("heir"));
        } else {
          lock.release();
        }
      }
      case "write" ->
          lock.setValue(request.text("value"), !request.has("stays") || request.flag("stays"));
      case "verify" -> response.with("outcome",
          client().verify(key, Long.parseLong(request.text("token"))) ? "ok" : "not-held");
      case "revoke" -> client().revoke(key, "conformance");
      case "campaign" -> {
        Election election = client().election(request.text("name"));
        election.proclaim(
            keep(election.campaign(request.text("label")), response), request.text("value"));
      }
      case "leader" -> {
        Election.Leader leader = client().election(request.text("name")).leader()
            .orElse(new Election.Leader(0, "", ""));
        response.with("label", leader.label()).with("value", leader.value());
      }
      case "detach" -> response.with("ticket", lock.detach(Duration.ofSeconds(30)));
      case "adopt" -> keep(request.has("ttl_ms")
          ? client().adopt(request.text("ticket"), duration(request, "ttl_ms"))
          : client().adopt(request.text("ticket")), response);
      case "close" -> client().close();
      case "drain" -> response.with("keys", client().drain(duration(request, "timeout_ms")));
      case "lose" -> cluster.lose(key);
      case "suspend" -> Suspend.simulate(duration(request, "duration_ms"));
      default -> read(request, response);
    }
  }

  private void read(Fields request, Fields response) throws InterruptedException {
    String key = request.text("key");
    switch (request.text("op")) {
      case "get" -> {
        LockState state = client().get(key);
        response.with("value", state.value()).with("waiters", state.waiters()).with("tokens",
            state.holders().stream().map(holder -> Long.toString(holder.token())).toList());
        response.with("detail", state.toString());
      }
      case "list" -> {
        List<LockSummary> found = client().list(request.text("prefix"));
        response.with("keys", found.stream().map(LockSummary::key).toList())
            .with("detail", found.toString());
      }
      case "await_leader" -> response.with("label", client().election(request.text("name"))
          .awaitChange(Optional.empty()).orElseThrow().label());
      case "watch" -> watches.put(request.number("id"),
          request.flag("is_prefix") ? client().watchPrefix(key) : client().watch(key));
      case "next" -> {
        Event event = watches.get(request.number("watch")).next();
        response.with("kind", event.kind()).with("key", event.key()).with("owner", event.owner())
            .with("token", Long.toString(event.token())).with("detail", event.toString());
      }
      default -> throw new IllegalArgumentException("no such operation: " + request);
    }
  }

  private void acquire(Fields request, Fields response) throws InterruptedException {
    LockOptions options = LockOptions.defaults().holdAtLeast(duration(request, "hold_ms"));
    if (request.has("ttl_ms")) {
      options = options.lease(duration(request, "ttl_ms"));
    }
    if (request.has("owner")) {
      options = options.owner(request.text("owner"));
    }
    if (request.has("mode")) {
      options = options.mode(
          Mode.valueOf(request.text("mode").toUpperCase(Locale.ROOT).replace('-', '_')));
    }
    if (request.has("permits")) {
      options = options.permits(request.number("permits").intValue(),
          Math.max(1, request.number("takes").intValue()));
    }
    if (request.has("delay_ms")) {
      options = options.delay(duration(request, "delay_ms"));
    }
    options = options.holding(request.objects("holding").stream()
        .map(each -> locks.get(each.number("lock"))).toArray(HeldLock[]::new));
    for (String other : request.texts("also")) {
      options = options.also(other, Mode.EXCLUSIVE);
    }
    Duration wait = duration(request, "wait_ms");
    client().tryAcquire(request.text("key"), options, wait).ifPresentOrElse(
        lock -> keep(lock, response),
        () -> response.with("outcome", wait.isZero() ? "held" : "timed-out").with("text", "held"));
  }

  private HeldLock keep(HeldLock lock, Fields response) {
    locks.put(response.number("id"), lock);
    response.with("token", Long.toString(lock.token())).with("value", lock.value());
    return lock;
  }

  private static Duration duration(Fields request, String name) {
    return Duration.ofMillis(request.number(name).longValue());
  }
}
