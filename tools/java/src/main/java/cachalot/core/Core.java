package cachalot.core;

import cachalot.json.Fields;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** One client. Its driver calls {@link #advance}, passes on events, and calls {@link #settle}. */
public final class Core {
  final Host host;
  final long timeout;
  final Timers timers = new Timers();
  /** Used only as a sorted set: its earliest entry is the shortest promise. */
  final Timers promiseLengths = new Timers();
  final Backlog backlog = new Backlog();
  final Set<Call> calls = new LinkedHashSet<>();
  final Set<Acquisition> acquisitions = new LinkedHashSet<>();
  /** By the token of their ticket. */
  final Map<String, Set<Adoption>> adoptions = new LinkedHashMap<>();
  final Map<String, Lease> leases = new LinkedHashMap<>();
  final Membership membership = new Membership(this);
  final Renewals renewals = new Renewals(this);
  final SharedLeases sharedLeases = new SharedLeases(this);
  final Notices notices = new Notices(this);
  final Links links;
  long now;
  long writes;
  boolean isClosed;

  private final String secret;
  /** The answer to new acquires and waits after a drain or a close, or null. */
  private Reply refusal;
  /** A drain awaits the minimum holds that end by then. Null: it awaits none. */
  private Long drainEnd;

  public Core(Host host, int agents, long timeout) {
    this.host = host;
    this.timeout = timeout;
    links = new Links(this, agents);
    secret = host.random();
  }

  public void advance(long time) {
    now = time;
    timers.runUntil(now);
  }

  /** Does everything that is due, and returns when to advance again. */
  public long settle() {
    Link link = links.current;
    do {
      timers.runUntil(now);
    } while (link != null && (renewals.sendNext(link) || backlog.sendNext(link)));
    if (link != null) {
      notices.poll(link);
    }
    return Math.min(links.settle(), timers.earliest());
  }

  /** The link is open. Its agent's name has this many addresses. */
  public void connected(Link link, boolean isLocal, int addresses) {
    links.connected(link, isLocal, addresses);
  }

  /** An untrusted link has failed for a reason that waiting does not cure (6.3). */
  public void closed(Link link, String text, boolean isUntrusted) {
    links.closed(link, text, isUntrusted);
  }

  public void received(Link link, long id, int status, Fields body) {
    if (link.core == this) {
      link.receive(id, status, body);
    }
  }

  public void notice(Fields notice) {
    notices.deliver(notice);
  }

  public Acquisition acquire(Terms terms, long wait, List<Lease> holding, Holder holder) {
    Acquisition acquisition = new Acquisition(this, terms, wait, holding, holder);
    acquisition.start();
    if (refusal != null && !acquisition.outlastsDrain()) {
      acquisition.abort(refusal);
    }
    return acquisition;
  }

  public Adoption adopt(Terms terms, Fields ticket, Holder holder) {
    Adoption adoption = new Adoption(this, terms, ticket, holder);
    adoption.start();
    if (refusal != null) {
      adoption.abort(refusal);
    }
    return adoption;
  }

  public void read(String route, Fields query, Consumer<Reply> done) {
    start(new Read(this, Lane.OTHERS, route, query, done), now + timeout);
  }

  /** Starts a read that outlasts outages. The result gives it up. */
  public Runnable readEndlessly(String route, Fields query, Consumer<Reply> done) {
    Call read = new Read(this, Lane.OTHERS, route, query, done);
    start(read, Time.NEVER);
    return () -> read.fail(Reply.refusal("cancelled", "the read was given up"));
  }

  /** Starts a long poll for events that outlasts outages. The result gives it up. */
  public Runnable watch(Fields query, Consumer<Reply> done) {
    Call poll = new Poll(this, query.with("wait", "30s"), done);
    start(poll, Time.NEVER);
    return () -> poll.fail(Reply.refusal("cancelled", "the watch is closed"));
  }

  public void revoke(Fields request, Consumer<Reply> done) {
    start(new Revocation(this, request, done), now + timeout);
  }

  private void start(Call call, long until) {
    call.start(until);
    if (isClosed) {
      call.fail(Reply.CLOSED);
    } else if (refusal != null && call.isWait()) {
      call.fail(refusal);
    }
  }

  /** Ends and refuses all waits but a holder's acquires. Holders are not notified. */
  public void drain() {
    endWaits(Reply.DRAINING);
  }

  /** The earliest end counts, because that drain closes the client. */
  public void awaitHoldsUntil(long end) {
    drainEnd = drainEnd == null ? end : Math.min(drainEnd, end);
  }

  private void endWaits(Reply cause) {
    refusal = refusal == null ? cause : refusal;
    adoptions.values().stream().flatMap(Set::stream).toList()
        .forEach(adoption -> adoption.abort(cause));
    List.copyOf(acquisitions).stream().filter(acquisition -> !acquisition.outlastsDrain())
        .forEach(acquisition -> acquisition.abort(cause));
    List.copyOf(calls).stream().filter(call -> call.isWait() && !(call instanceof AcquireCall))
        .forEach(call -> call.fail(cause));
  }

  /** Ends all waits and tells all holders to stop. Their locks are renewed until then (1.3). */
  public void close() {
    isClosed = true;
    endWaits(Reply.CLOSED);
    leases.values().stream().filter(lease -> lease.isHeld() && !(lease instanceof Anchor))
        .forEach(lease -> lease.onStop.accept(Reply.CLOSED));
    if (links.current != null && !links.current.isLocal) {
      // These renewals bind the locks to the connection, in case the process exits first.
      List.copyOf(leases.values()).forEach(Lease::moved);
    }
  }

  /** Tells all holders to stop, because a step has thrown and may have left any state behind. */
  public void discard(Reply cause) {
    for (Lease lease : List.copyOf(leases.values())) {
      lease.discard(cause);
    }
  }

  /**
   * Makes this new core clean up after a discarded one: it cancels the acquires, and releases each
   * lock after its holder or at its deadline. If this throws, another core can try again.
   */
  public void succeed(Core discarded) {
    isClosed = discarded.isClosed;
    refusal = discarded.refusal;
    drainEnd = discarded.drainEnd;
    membership.inherit(discarded.membership);
    for (Call call : discarded.calls) {
      call.cleanUpIn(this);
    }
    for (Lease lease : discarded.leases.values()) {
      // An anchor keeps nobody waiting, and must outlast its locks (8.7).
      if (!(lease instanceof Anchor)) {
        lease.cleanUpIn(this);
      }
    }
  }

  public boolean hasReachedAgent() {
    return membership.hasReachedAgent();
  }

  /** Whether the client holds a lock or awaits an answer. */
  public boolean isBusy() {
    return !calls.isEmpty() || !leases.isEmpty();
  }

  /** Whether nothing is left but releases that await the end of a minimum hold. */
  public boolean isSettled() {
    return calls.isEmpty() && leases.values().stream().noneMatch(Lease::isInUse);
  }

  /** Whether a drain or a close has begun, no lock is in use, and every release is answered. */
  public boolean isDrained() {
    return refusal != null && acquisitions.isEmpty()
        && leases.values().stream().noneMatch(this::delaysDrain)
        && calls.stream().noneMatch(call -> call.lane == Lane.HOLDERS);
  }

  private boolean delaysDrain(Lease lease) {
    return hasHolder(lease) || drainEnd != null && lease.postponesReleaseWithin(drainEnd);
  }

  /** The sorted keys of the locks that the application has not released. */
  public List<String> heldKeys() {
    return leases.values().stream().filter(Core::hasHolder)
        .map(lease -> lease.terms.claim().text("key")).distinct().sorted().toList();
  }

  private static boolean hasHolder(Lease lease) {
    return lease.isInUse() && !(lease instanceof Anchor);
  }

  Fields credentials() {
    return Fields.of("secret", secret).with("first_caller", membership.firstCaller());
  }

  void moved() {
    renewals.moved();
    notices.resume();
    calls.forEach(Call::moved);
    leases.values().stream().sorted(Comparator.comparingLong(lease -> lease.promise().deadline()))
        .toList().forEach(Lease::moved);
  }

  void abortAll(Reply cause) {
    List.copyOf(calls).forEach(call -> call.abort(cause));
  }
}
