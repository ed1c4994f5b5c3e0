package cachalot.memory;

import cachalot.json.Fields;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.BiFunction;

/** The locks of the agent in memory. It follows an acquire to the end of its grant. */
final class LockTable {
  static final String MEMBER = "test";
  /** That of UTF-8, by which an agent sorts keys. */
  static final Comparator<String> KEY_ORDER =
      Comparator.comparing(key -> key.codePoints().toArray(), Arrays::compare);
  private static final long PROMISE_MAX_MS = 60_000;

  final Map<String, Entry> entries = new HashMap<>();
  final Map<String, Grant> byToken = new HashMap<>();
  final Map<String, Grant> byIdempotencyKey = new HashMap<>();
  final Journal journal = new Journal();

  /** The waiters that keep other locks. */
  private final Set<Grant> keepers = new LinkedHashSet<>();
  private final BiFunction<Long, Runnable, Future<?>> timers;
  /** Above 2^53, like real tokens. */
  private long lastToken = 1L << 60;

  LockTable(BiFunction<Long, Runnable, Future<?>> timers) {
    this.timers = timers;
  }

  Entry find(String key) {
    return entries.getOrDefault(key, new Entry(key));
  }

  void acquire(Request request) {
    Grant grant = new Grant(request);
    long wait = Request.milliseconds(request.body(), "wait");
    if (Set.copyOf(grant.keys).size() < grant.keys.size()) {
      request.refuse("invalid", "a key is listed twice");
    } else if (!grant.claims.stream().allMatch(Claim::isValid)) {
      request.refuse("invalid", "a mode does not apply to a semaphore");
    } else if (grant.holding.stream().map(byToken::get)
        .anyMatch(own -> own == null || own.mustRelease != null)) {
      request.refuse("not-held", "a lock listed in `holding` is not held");
    } else if (entriesOf(grant).stream().allMatch(entry -> entry.admitsAtOnce(grant))) {
      grant(grant);
    } else if (entriesOf(grant).stream()
        .anyMatch(entry -> !entry.agreesOnPermits(grant) && (wait == 0 || entry.isHeldBy(grant)))) {
      request.refuse("invalid", "a key cannot be a semaphore and a lock at once");
    } else if (wait == 0) {
      request.refuse("held", "the lock is held");
    } else {
      enqueue(grant, wait);
    }
  }

  void confirm(Grant grant) {
    grant.request.succeed(extend(grant, grant.request.body())
        .with("values", entriesOf(grant).stream().map(entry -> entry.value).toList()));
  }

  /** Returns the promise. A renewal never shortens a lease. */
  Fields extend(Grant grant, Fields request) {
    long ttl = grant.mustRelease == null ? Request.milliseconds(request, "ttl") : 0;
    long left = grant.leaseLeft();
    if (ttl > left) {
      expireIn(grant, ttl);
    }
    return Fields.of("outcome", "ok").with("token", grant.token)
        .with("valid_ms", Math.min(Math.max(ttl, left), PROMISE_MAX_MS))
        .with("portable", true).with("orders_writes", true);
  }

  void revoke(Grant grant, String reason) {
    if (grant.mustRelease == null) {
      grant.mustRelease = Fields.of("reason", "revoked").with("text", reason);
      if (grant.leaseLeft() > PROMISE_MAX_MS) {
        expireIn(grant, PROMISE_MAX_MS);
      }
      journal.record("revoked", grant);
      journal.tell(grant, Fields.of("token", grant.token).with("must_release", grant.mustRelease));
    }
  }

  void withdraw(Grant waiter, String outcome) {
    endWait(waiter, outcome);
    serve(waiter.keys);
  }

  /** Returns the notice that the holder gets. */
  Fields lose(Grant grant, String event) {
    Fields notice = Request.failure("not-held", event).with("token", grant.token);
    journal.tell(grant, notice);
    end(grant, event, "");
    return notice;
  }

  void end(Grant grant, String event, String heir) {
    Entry first = find(grant.keys.get(0));
    remove(grant);
    journal.record(event, grant);
    long delay = Request.milliseconds(grant.request.body(), "delay");
    if (delay > 0 && !event.equals("released")) {
      beginDelay(grant, delay);
    }
    if (!heir.isEmpty()) {
      first.waiters.stream().filter(each -> heir.equals(MEMBER) || heir.equals(each.owner()))
          .filter(each -> each.keys.size() == 1 && first.admits(each) && !each.holds(grant))
          .findFirst().ifPresent(this::grant);
    }
    List<Grant> dependents = dependents(grant);
    dependents.forEach(each -> endWait(each, "not-held"));
    dependents.stream().flatMap(each -> each.keys.stream()).filter(key -> !key.equals(first.key))
        .forEach(key -> serve(List.of(key)));
    serve(grant.keys);
  }

  private List<Entry> entriesOf(Grant grant) {
    return grant.keys.stream().map(this::find).toList();
  }

  private List<Entry> enter(Grant grant) {
    byIdempotencyKey.put(grant.request.body().text("idempotency_key"), grant);
    return grant.keys.stream().map(key -> entries.computeIfAbsent(key, Entry::new)).toList();
  }

  private void remove(Grant grant) {
    grant.setTimer(null);
    byToken.remove(grant.token);
    byIdempotencyKey.remove(grant.request.body().text("idempotency_key"));
    keepers.remove(grant);
    for (Entry entry : entriesOf(grant)) {
      (grant.token == null ? entry.waiters : entry.holders).remove(grant);
    }
  }

  private void enqueue(Grant grant, long wait) {
    enter(grant).forEach(entry -> entry.enqueue(grant));
    if (!grant.holding.isEmpty()) {
      keepers.add(grant);
      if (waitsForItself(grant)) {
        remove(grant);
        serve(grant.keys);
        grant.request.refuse("deadlock", "waiting would deadlock");
        return;
      }
    }
    journal.record("wanted", grant);
    grant.setTimer(timers.apply(wait, () -> withdraw(grant, "timed-out")));
  }

  private List<Grant> dependents(Grant holder) {
    return keepers.stream().filter(each -> each.holds(holder)).toList();
  }

  /** A waiter waits for those ahead of it, and for those that keep a grant which blocks it. */
  private boolean waitsForItself(Grant start) {
    Set<Grant> reached = new LinkedHashSet<>();
    List<Grant> pending = new ArrayList<>(List.of(start));
    while (!pending.isEmpty()) {
      Grant waiter = pending.remove(pending.size() - 1);
      for (Entry entry : entriesOf(waiter)) {
        List<Grant> awaited =
            new ArrayList<>(entry.waiters.subList(0, entry.waiters.indexOf(waiter)));
        entry.holders.stream().filter(holder -> entry.blocks(holder, waiter))
            .map(this::dependents).forEach(awaited::addAll);
        awaited.stream().filter(reached::add).forEach(pending::add);
      }
    }
    return reached.contains(start);
  }

  private void grant(Grant grant) {
    remove(grant);
    grant.token = Long.toString(++lastToken);
    byToken.put(grant.token, grant);
    enter(grant).forEach(entry -> entry.holders.add(grant));
    journal.record("granted", grant);
    confirm(grant);
  }

  private void expireIn(Grant grant, long milliseconds) {
    grant.leaseEnd = System.nanoTime() + milliseconds * 1_000_000;
    grant.setTimer(timers.apply(milliseconds, () -> lose(grant, "expired")));
  }

  private void endWait(Grant waiter, String outcome) {
    remove(waiter);
    journal.record("gave-up", waiter);
    waiter.request.refuse(outcome, "the wait has ended");
  }

  private void beginDelay(Grant loser, long delay) {
    for (Entry entry : entriesOf(loser)) {
      entry.exemptOwner = entry.delays > 0 || loser.mustRelease != null ? "" : loser.owner();
      entry.delays++;
    }
    timers.apply(delay, () -> loser.keys.stream().sorted(KEY_ORDER).forEach(key -> {
      if (--find(key).delays == 0) {
        journal.record("delay-ended", key, new Fields());
        serve(List.of(key));
      }
    }));
  }

  private boolean isNext(Grant waiter) {
    return entriesOf(waiter).stream()
        .allMatch(entry -> entry.waiters.get(0) == waiter && entry.admits(waiter));
  }

  private void serve(List<String> keys) {
    // The list grows, because a grant of several keys makes room in several queues.
    List<String> pending = new ArrayList<>(keys);
    for (int i = 0; i < pending.size(); i++) {
      Entry entry = find(pending.get(i));
      while (!entry.waiters.isEmpty() && isNext(entry.waiters.get(0))) {
        pending.addAll(entry.waiters.get(0).keys);
        grant(entry.waiters.get(0));
      }
      if (!entry.isInUse() && entries.remove(entry.key) != null && !entry.value.isEmpty()) {
        journal.record("value-set", entry.key, new Fields());
      }
    }
  }
}
