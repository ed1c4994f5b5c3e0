package cachalot.memory;

import cachalot.core.Link;
import cachalot.io.Connection;
import cachalot.io.Loop;
import cachalot.io.Threads;
import cachalot.json.Fields;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The routes of an agent, for the test double. All its state belongs to one thread. */
public final class MemoryAgent implements Connection.Dialer {
  private static final String NAME = LockTable.MEMBER;
  private static final String NOT_HELD = "the lock is not held";

  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(1, task -> Threads.create("cachalot-test-agent", task));
  private final LockTable table =
      new LockTable((delay, task) -> thread.schedule(task, delay, TimeUnit.MILLISECONDS));

  public MemoryAgent() {
    thread.setRemoveOnCancelPolicy(true);
    thread.setKeepAliveTime(1, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(true);
  }

  @Override
  public Connection dial(Link link, Loop loop) {
    loop.post(core -> core.connected(link, false, 1));
    return new Connection() {
      @Override
      public void send(long id, String route, Fields body) {
        Request request = new Request(
            body, (status, fields) -> loop.post(core -> core.received(link, id, status, fields)));
        thread.execute(() -> serve(route, request));
      }

      @Override
      public void close() {}
    };
  }

  /** Ends the grants of a key, and returns their notices. */
  public List<Fields> lose(String key) {
    // In the common pool, a wait for a CompletableFuture would run other tasks.
    Semaphore done = new Semaphore(0);
    List<Fields> notices = new ArrayList<>();
    thread.execute(() -> {
      try {
        List.copyOf(table.find(key).holders)
            .forEach(grant -> notices.add(table.lose(grant, "expired")));
      } finally {
        done.release();
      }
    });
    done.acquireUninterruptibly();
    return notices;
  }

  void serve(String route, Request request) {
    Fields body = request.body();
    if (!Routes.isKnown(route, body)) {
      request.refuse("invalid", "the test double does not know the route \"" + route
          + "\", or one of its fields; use a real agent");
      return;
    }
    switch (route) {
      case "hello" -> request.succeed(Fields.of("name", NAME).with("id", NAME).with("cluster", NAME)
          .with("cluster_name", NAME).with("caller", NAME).with("ready", true));
      case "acquire" -> acquire(request);
      case "cancel" -> cancel(request);
      case "renew-many" -> request.succeed(Fields.of("locks", body.objects("locks").stream()
          .map(lock -> renew(lock.with(body.only("secret")))).toList()));
      case "renew" -> {
        Fields report = renew(body);
        request.responder().accept(report.has("effect") ? 409 : 200, report);
      }
      case "revoke" -> revoke(request);
      case "notices" -> table.journal.listen(request);
      case "events" -> table.journal.watch(request);
      case "withdraw" -> request.succeed(new Fields());
      case "lock" -> request.succeed(Fields.of("locks", describe(body.text("key")))
          .with("value", table.find(body.text("key")).value));
      case "locks" -> request.succeed(Fields.of("locks", table.entries.keySet().stream()
          .filter(key -> key.startsWith(body.text("prefix"))).sorted(LockTable.KEY_ORDER)
          .flatMap(key -> describe(key).stream()).toList()));
      default -> serveHolder(route, request);
    }
  }

  /** A client that was paused repeats its open requests on a new connection. */
  private void acquire(Request request) {
    Grant earlier = table.byIdempotencyKey.get(request.body().text("idempotency_key"));
    if (earlier == null) {
      table.acquire(request);
      return;
    }
    earlier.request = request;
    if (earlier.token != null) {
      table.confirm(earlier);
    }
  }

  private void cancel(Request request) {
    Grant grant = table.byIdempotencyKey.get(request.body().text("idempotency_key"));
    if (grant != null && grant.token == null) {
      table.withdraw(grant, "withdrawn");
    } else if (grant != null) {
      table.end(grant, "released", "");
    }
    request.succeed(new Fields());
  }

  private Fields renew(Fields lock) {
    Grant grant = table.byToken.get(lock.text("token"));
    if (grant == null || !grant.hasSecretOf(lock)) {
      return Request.failure("not-held", NOT_HELD);
    } else if (grant.mustRelease != null) {
      return Request.failure("not-held", NOT_HELD)
          .with("must_release", lock.has("new_secret") ? null : grant.mustRelease);
    }
    grant.secret = lock.has("new_secret") ? lock.text("new_secret") : grant.secret;
    return table.extend(grant, lock);
  }

  private void serveHolder(String route, Request request) {
    Fields body = request.body();
    String key = body.text("key");
    Grant grant = table.byToken.get(body.text("token"));
    Entry entry = table.find(key);
    if (!entry.holders.contains(grant) || !route.equals("verify") && !grant.hasSecretOf(body)) {
      request.refuse("not-held", NOT_HELD);
      return;
    } else if (route.equals("release")) {
      table.end(grant, body.flag("lost") ? "lost" : "released", body.text("heir"));
    } else if (route.equals("value") && !grant.on(key).allowsWrites()) {
      request.refuse("invalid", "a write needs the mode exclusive or protected-write");
      return;
    } else if (route.equals("value")) {
      write(grant, entry, body);
    }
    request.succeed(new Fields());
  }

  private void write(Grant grant, Entry entry, Fields body) {
    long number = body.number("number").longValue();
    if (number == 0 || number > grant.lastWrite) {
      grant.lastWrite = number;
      entry.value = body.text("value");
      entry.valueStays = (body.flag("stays") || entry.valueStays) && !entry.value.isEmpty();
      table.journal.record("value-set", entry.key, grant.describe().with("value", entry.value));
    }
  }

  private void revoke(Request request) {
    List<Grant> holders = table.find(request.body().text("key")).holders;
    holders.forEach(grant -> table.revoke(grant, request.body().text("reason")));
    if (holders.isEmpty()) {
      request.refuse("not-held", NOT_HELD);
    } else {
      request.succeed(new Fields());
    }
  }

  private List<Fields> describe(String key) {
    Entry entry = table.find(key);
    Fields lock = Fields.of("key", key).with("waiters", entry.waiters.size());
    return entry.holders.isEmpty() ? List.of(lock) : entry.holders.stream()
        .map(grant -> grant.describe().with(lock)
            .with("holder", NAME).with("mode", grant.on(key).mode()))
        .toList();
  }
}
