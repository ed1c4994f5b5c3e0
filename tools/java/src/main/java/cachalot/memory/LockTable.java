package cachalot.memory;

import cachalot.json.Fields;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.function.BiFunction;

/** The holders, waiters and values of the agent in memory. */
final class LockTable {
  /** One key. */
  static final class Entry {
    final List<Grant> holders = new ArrayList<>();
    final List<Grant> waiters = new ArrayList<>();
    String value = "";
    boolean valueStays;
    int delays;
  }

  final Map<String, Entry> entries = new TreeMap<>();
  final Map<String, Grant> byToken = new HashMap<>();
  final Map<String, Grant> byIdempotencyKey = new HashMap<>();
  final Journal journal = new Journal();

  private final BiFunction<Long, Runnable, Future<?>> timers;
  /** Above 2^53, like real tokens. */
  private long lastToken = 1L << 60;

  LockTable(BiFunction<Long, Runnable, Future<?>> timers) {
    this.timers = timers;
  }

  Entry find(String key) {
    return entries.getOrDefault(key, new Entry());
  }

  private Entry entry(Claim claim) {
    return entries.computeIfAbsent(claim.key(), any -> new Entry());
  }

  void acquire(Request request) {
    Grant grant = new Grant(request);
    long wait = Request.milliseconds(request.body(), "wait");
    if (grant.claims.stream().anyMatch(claim -> find(claim.key()).holders.stream()
        .anyMatch(other -> other.on(claim.key()).permits() != claim.permits()))) {
      request.refuse("invalid", "all users of a semaphore must name the same number of permits");
    } else if (isGrantable(grant)) {
      grant(grant);
    } else if (wait == 0) {
      request.refuse("held", "the lock is held");
    } else {
      byIdempotencyKey.put(request.body().text("idempotency_key"), grant);
      for (Claim claim : grant.claims) {
        entry(claim).waiters.add(grant);
        journal.record("wanted", claim.key(), grant, null);
      }
      grant.timer = timers.apply(wait, () -> withdraw(grant, "timed-out"));
    }
  }

  /** A request that holds a key already neither conflicts with that grant nor queues. */
  private boolean isGrantable(Grant grant) {
    List<String> holding = grant.request.body().texts("holding");
    return grant.claims.stream().allMatch(claim -> {
      Entry entry = find(claim.key());
      List<Claim> others = entry.holders.stream().filter(each -> !holding.contains(each.token))
          .map(each -> each.on(claim.key())).toList();
      boolean isFirst = entry.waiters.isEmpty() || entry.waiters.get(0) == grant
          || others.size() < entry.holders.size();
      return entry.delays == 0 && isFirst && claim.fitsBeside(others);
    });
  }

  private void grant(Grant grant) {
    grant.token = Long.toString(++lastToken);
    byToken.put(grant.token, grant);
    byIdempotencyKey.put(grant.request.body().text("idempotency_key"), grant);
    for (Claim claim : grant.claims) {
      entry(claim).waiters.remove(grant);
      entry(claim).holders.add(grant);
      journal.record("granted", claim.key(), grant, null);
    }
    grant.request.succeed(extend(grant, grant.request.body())
        .with("values", grant.claims.stream().map(claim -> entry(claim).value).toList()));
  }

  /** Returns the promise. A renewal never shortens a lease. */
  Fields extend(Grant grant, Fields request) {
    long ttl = Request.milliseconds(request, "ttl");
    long end = System.nanoTime() + ttl * 1_000_000;
    if (grant.leaseEnd == null || end - grant.leaseEnd > 0) {
      grant.leaseEnd = end;
      cancelTimer(grant);
      grant.timer = timers.apply(ttl, () -> lose(grant, "expired"));
    }
    return Fields.of("outcome", "ok").with("token", grant.token)
        .with("valid_ms", Math.min(ttl, 60_000)).with("portable", true).with("orders_writes", true);
  }

  private static void cancelTimer(Grant grant) {
    if (grant.timer != null) {
      grant.timer.cancel(false);
    }
  }

  void withdraw(Grant waiter, String outcome) {
    waiter.request.refuse(outcome, "the wait has ended");
    end(waiter, "gave-up");
  }

  /** Returns the notice that the holder gets. */
  Fields lose(Grant grant, String event) {
    long delay = Request.milliseconds(grant.request.body(), "delay");
    if (delay > 0) {
      grant.claims.forEach(claim -> entry(claim).delays++);
      timers.apply(delay, () -> {
        grant.claims.forEach(claim -> entry(claim).delays--);
        grant.claims.forEach(this::serve);
      });
    }
    Fields notice = Request.failure("not-held", event).with("token", grant.token);
    journal.tell(grant, notice);
    end(grant, event);
    return notice;
  }

  void end(Grant grant, String event) {
    cancelTimer(grant);
    byToken.remove(grant.token);
    byIdempotencyKey.remove(grant.request.body().text("idempotency_key"));
    for (Claim claim : grant.claims) {
      entry(claim).holders.remove(grant);
      entry(claim).waiters.remove(grant);
      journal.record(event, claim.key(), grant, null);
    }
    grant.claims.forEach(this::serve);
  }

  private void serve(Claim claim) {
    Entry entry = entry(claim);
    while (!entry.waiters.isEmpty() && isGrantable(entry.waiters.get(0))) {
      Grant next = entry.waiters.get(0);
      grant(next);
      next.claims.stream().filter(other -> !other.key().equals(claim.key())).forEach(this::serve);
    }
    if (entry.holders.isEmpty() && entry.waiters.isEmpty() && entry.delays == 0
        && (!entry.valueStays || entry.value.isEmpty())) {
      entries.remove(claim.key());
    }
  }
}
