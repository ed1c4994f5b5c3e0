package cachalot.memory;

import cachalot.core.Link;
import cachalot.io.Connection;
import cachalot.io.Loop;
import cachalot.io.Threads;
import cachalot.json.Fields;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The routes of an agent, for the test double. All its state belongs to one thread. */
public final class MemoryAgent implements Connection.Dialer {
  private static final String NAME = "test";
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
    return CompletableFuture.supplyAsync(() -> List.copyOf(table.find(key).holders).stream()
        .map(grant -> table.lose(grant, "expired")).toList(), thread).join();
  }

  private void serve(String route, Request request) {
    Fields body = request.body();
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
      case "release", "value", "verify" -> serveHolder(route, request);
      case "revoke" -> revoke(request);
      case "notices" -> table.journal.listen(request);
      case "events" -> table.journal.watch(request);
      case "withdraw" -> request.succeed(new Fields());
      case "lock" -> request.succeed(Fields.of("locks", describe(body.text("key")))
          .with("value", table.find(body.text("key")).value));
      case "locks" -> request.succeed(Fields.of("locks", table.entries.keySet().stream()
          .filter(key -> key.startsWith(body.text("prefix")))
          .flatMap(key -> describe(key).stream()).toList()));
      default -> request.refuse("invalid", "the test double has no route " + route);
    }
  }

  /** A client that was paused repeats its open requests on a new connection. */
  private void acquire(Request request) {
    Grant earlier = table.byIdempotencyKey.get(request.body().text("idempotency_key"));
    if (earlier != null) {
      table.end(earlier, earlier.token == null ? "gave-up" : "released");
    }
    table.acquire(request);
  }

  private void cancel(Request request) {
    Grant grant = table.byIdempotencyKey.get(request.body().text("idempotency_key"));
    if (grant != null && grant.token == null) {
      table.withdraw(grant, "withdrawn");
    } else if (grant != null) {
      table.end(grant, "released");
    }
    request.succeed(new Fields());
  }

  private Fields renew(Fields lock) {
    Grant grant = table.byToken.get(lock.text("token"));
    if (grant == null || !grant.secret.equals(lock.text("secret"))) {
      return Request.failure("not-held", NOT_HELD);
    } else if (grant.mustRelease != null) {
      return Request.failure("not-held", NOT_HELD).with("must_release", grant.mustRelease);
    }
    grant.secret = lock.has("new_secret") ? lock.text("new_secret") : grant.secret;
    return table.extend(grant, lock);
  }

  private void serveHolder(String route, Request request) {
    Fields body = request.body();
    String key = body.text("key");
    Grant grant = table.byToken.get(body.text("token"));
    LockTable.Entry entry = table.find(key);
    if (!entry.holders.contains(grant)) {
      request.refuse("not-held", NOT_HELD);
      return;
    } else if (route.equals("release")) {
      release(grant, entry, body);
    } else if (route.equals("value") && !grant.on(key).allowsWrites()) {
      request.refuse("invalid", "a write needs the mode exclusive or protected-write");
      return;
    } else if (route.equals("value")) {
      entry.value = body.text("value");
      entry.valueStays = body.flag("stays");
      table.journal.record("value-set", key, grant, entry.value);
    }
    request.succeed(new Fields());
  }

  private void release(Grant grant, LockTable.Entry entry, Fields body) {
    entry.waiters.stream()
        .filter(each -> body.has("heir") && each.owner().equals(body.text("heir")))
        .findFirst().ifPresent(heir -> {
          entry.waiters.remove(heir);
          entry.waiters.add(0, heir);
        });
    if (body.flag("lost")) {
      table.lose(grant, "lost");
    } else {
      table.end(grant, "released");
    }
  }

  private void revoke(Request request) {
    String key = request.body().text("key");
    List<Grant> holders = table.find(key).holders;
    for (Grant grant : holders) {
      grant.mustRelease =
          Fields.of("reason", "revoked").with("text", request.body().text("reason"));
      table.journal.record("revoked", key, grant, null);
      table.journal.tell(
          grant, Fields.of("token", grant.token).with("must_release", grant.mustRelease));
    }
    if (holders.isEmpty()) {
      request.refuse("not-held", NOT_HELD);
    } else {
      request.succeed(new Fields());
    }
  }

  private List<Fields> describe(String key) {
    LockTable.Entry entry = table.find(key);
    Fields lock = Fields.of("key", key).with("waiters", entry.waiters.size());
    return entry.holders.isEmpty() ? List.of(lock) : entry.holders.stream()
        .map(grant -> Fields.of("token", grant.token).with(lock).with("owner", grant.owner())
            .with("holder", NAME).with("mode", grant.on(key).mode()))
        .toList();
  }
}
