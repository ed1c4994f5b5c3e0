package cachalot.core;

import cachalot.json.Fields;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** One granted lock, from its grant to its release (section 1). */
public class Lease {
  static final long RETRY_PAUSE = 50 * Time.MILLISECOND;
  /** Keeps promises of no length from causing a busy loop. */
  private static final long SHORTEST_INTERVAL = 10 * Time.MILLISECOND;

  private enum State { UNCONFIRMED, HELD, STOPPING, POSTPONED, GONE }

  final Core core;
  final Terms terms;
  final Fields credentials;
  final boolean isPortable;
  final boolean ordersWrites;
  final long firstLeaseEnd;
  Runnable onConfirmation = () -> {};
  Consumer<Reply> onStop = cause -> {};
  Reply whyNotHeld = Reply.refusal("not-held", "the lock was released");
  /** The link whose agent has the lock, or null. */
  Link renewedOn;
  /** The shared lease on which the lock is, or is about to be. */
  Anchor anchor;
  SharedLeases.Group group;
  /** When its latest renewal was sent. */
  long askedAt = Time.LONG_AGO;

  private final Fields grant;
  private final Timers.Timer renewal;
  private final Timers.Timer warning;
  private final Timers.Timer expiry;
  private final Timers.Timer promiseLength;
  private final List<Call> blocked = new ArrayList<>();
  private State state = State.UNCONFIRMED;
  private long holdEnd;
  /** The application has released it, and only the member that has granted it can do that. */
  private boolean awaitsItsMember;
  /** Its open writes, and the open acquires that name it in {@code holding}. */
  private int uses;
  /** The same grant in the core that has replaced this one, or null. */
  private Lease successor;
  /** The end of the maximum hold, or of the lease after {@link #endAfterOneLease}. */
  private volatile long limit = Time.NEVER;
  private volatile Promise own = Promise.NONE;
  private volatile Lease attachedTo;

  Lease(Core core, Terms terms, Fields credentials, Reply reply) {
    this(core, terms, credentials, reply.body());
    core.membership.granted(this, reply.link());
  }

  private Lease(Core core, Terms terms, Fields credentials, Fields grant) {
    this.core = core;
    this.terms = terms;
    this.credentials = credentials;
    this.grant = grant;
    isPortable = grant.flag("portable");
    ordersWrites = grant.flag("orders_writes");
    firstLeaseEnd = core.now + terms.firstTtl();
    renewal = core.timers.create(this::due);
    warning = core.timers.create(() -> stop(whyExpired()));
    expiry = core.timers.create(this::expire);
    promiseLength = core.promiseLengths.create(null);
    core.leases.put(token(), this);
  }

  public final String token() {
    return grant.text("token");
  }

  /** The values of the lock's keys at the grant. */
  public final List<String> values() {
    return grant.texts("values");
  }

  /** The promise with the latest deadline. Any thread may ask. */
  public final Promise promise() {
    Lease shared = attachedTo;
    Promise inherited = shared == null ? Promise.NONE : shared.own;
    // A lock that has left its anchor meanwhile must not get the anchor's next promise.
    return attachedTo == shared ? own.orLater(inherited) : own;
  }

  final Fields reference() {
    return terms.key().with("token", token());
  }

  final Fields request() {
    return reference().with(credentials);
  }

  final boolean isUnconfirmed() {
    return state == State.UNCONFIRMED;
  }

  final boolean isHeld() {
    return state == State.HELD;
  }

  final boolean isRenewed() {
    return isUnconfirmed() || isHeld();
  }

  final boolean isInUse() {
    return isHeld() || state == State.STOPPING;
  }

  final boolean postponesReleaseWithin(long end) {
    return state == State.POSTPONED && holdEnd <= end;
  }

  final boolean mayBeHeld() {
    return awaitsItsMember || core.now < (isUnconfirmed() ? firstLeaseEnd : promise().deadline());
  }

  final long ttlToRenew() {
    return isUnconfirmed() ? terms.longestTtl()
        : Math.min(terms.ttl(), Math.max(limit - core.now, Terms.SHORTEST_TTL));
  }

  /** A shared lease would extend a lock past its limit. */
  final boolean isLimited() {
    return terms.maxHold() < Time.NEVER || limit < Time.NEVER;
  }

  /** The holder knows that it must stop, but may never release the lock. */
  public final void endAfterOneLease() {
    if (isHeld()) {
      limit = Math.min(limit, Math.max(core.now + terms.ttl(), holdEnd));
      renew();
    }
  }

  /** Whether another renewal would gain less than the shortest lease. */
  private boolean isRenewedToLimit() {
    return limit - own.deadline() < Terms.SHORTEST_TTL;
  }

  /** Why the last promise has run out. Any thread may ask. */
  public final Reply whyExpired() {
    return terms.maxHold() < Time.NEVER && isRenewedToLimit() ? Reply.HELD_TOO_LONG : Reply.EXPIRED;
  }

  void due() {
    if (isRenewedToLimit() && !core.renewals.isUnanswered(this)) {
      return;
    }
    core.sharedLeases.join(this);
    if (anchor != null) {
      renew();
    } else if (isRenewed()) {
      // A request of the anchor that is sent in this step may still list it.
      core.renewals.add(this);
    }
  }

  /** Renews the lock alone, and at once. */
  final void renew() {
    leaveAnchor();
    renewal.cancel();
    if (isRenewed()) {
      core.renewals.add(this);
    }
  }

  final void moved() {
    if (attachedTo == null) {
      renew();
    }
  }

  /** A request needs the lock at its agent, and off any shared lease (8.6). */
  final void beginUse() {
    uses++;
    core.sharedLeases.withdraw(this);
  }

  final void endUse() {
    uses--;
  }

  final void afterRenewal(Call call) {
    blocked.add(call);
    if (!core.renewals.isUnanswered(this)) {
      renew();
    }
  }

  private void unblock() {
    blocked.forEach(Call::submit);
    blocked.clear();
  }

  /** Takes the lock's part of the response to a renewal, or a grant that is fresh. */
  final void renewed(Fields report, Reply reply) {
    boolean isOk = report.text("outcome").equals("ok");
    Promise promise = Promise.of(report, reply.sentAt(), terms);
    if (isOk || report.text("outcome").equals("not-held")) {
      core.renewals.answered(this);
    }
    if (isOk && isRenewed()) {
      extend(promise);
    }
    if (stopsAfter(report) || !isRenewed()) {
      return;
    }
    if (!isOk) {
      core.host.retrying("renewal: " + report.text("text"));
      renewal.set(core.now + RETRY_PAUSE);
      return;
    }
    renewedOn = reply.link();
    long period = Math.max(promise.length() / 4, SHORTEST_INTERVAL);
    if (group != null && isHeld() && uses == 0 && !isLimited() && reply.sentAt() == askedAt) {
      period = group.offer(this, period);
    }
    renewal.set(reply.sentAt() + period);
    unblock();
    if (isUnconfirmed() && core.now < own.stopAt()) {
      confirm();
    }
  }

  /** From now on the application has the lock, and loses it at its deadline. */
  void confirm() {
    state = State.HELD;
    holdEnd = core.now + terms.hold();
    limit = core.now + terms.maxHold();
    extend(own);
    onConfirmation.run();
  }

  final void extend(Promise promise) {
    own = own.orLater(promise).within(limit, terms.maxHold());
    watch();
  }

  private void watch() {
    if (isInUse()) {
      warning.set(own.stopAt());
      expiry.set(own.deadline());
      promiseLength.set(own.length());
    }
  }

  private void unwatch() {
    renewal.cancel();
    warning.cancel();
    expiry.cancel();
    promiseLength.cancel();
  }

  /** From now on, the anchor's promises and timers stand for this lock. */
  final void attach() {
    attachedTo = anchor;
    unwatch();
  }

  /** A request lists the lock. It is renewed alone if that has not succeeded in good time. */
  final void awaitAttachment(Anchor shared) {
    anchor = shared;
    renewedOn = null;
    core.renewals.remove(this);
    renewal.set(own.halfAt());
  }

  private void leaveAnchor() {
    core.sharedLeases.withdraw(this);
    Anchor left = anchor;
    if (left != null) {
      extend(promise());
      attachedTo = null;
      anchor = null;
      left.detach(this);
    }
  }

  /** Acts on a revocation or a loss (1.4, 1.9), and returns whether the report has one. */
  final boolean stopsAfter(Fields report) {
    if (report.has("must_release")) {
      stop(Reply.revoked(report));
    } else if (report.text("outcome").equals("not-held")) {
      stop(Reply.refusal("not-held", "the lock has ended: " + report.text("text")));
    } else {
      return false;
    }
    return true;
  }

  /** Ends the renewals. The lock is released by the application, or at its deadline. */
  public final void stop(Reply cause) {
    if (state == State.POSTPONED) {
      abandon();
    } else if (isRenewed()) {
      state = State.STOPPING;
      whyNotHeld = cause;
      stopRenewing();
      onStop.accept(cause);
    }
  }

  private void stopRenewing() {
    leaveAnchor();
    core.renewals.remove(this);
    unblock();
  }

  private void expire() {
    sendRelease(new Fields().withFlag("lost", state == State.STOPPING), ignored -> {});
  }

  public final void write(Fields value, Consumer<Reply> done) {
    if (isHeld()) {
      new Write(this, value, done).start(core.now + core.timeout);
    } else {
      done.accept(whyNotHeld);
    }
  }

  /** Passes the lock on (7.3). The result has the {@code secret} and {@code first_caller}. */
  public final void detach(long ttl, Consumer<Reply> done) {
    if (isHeld()) {
      Consumer<Reply> andLetGo = core.sharedLeases.retainAnchor(this, done);
      retire();
      new Detachment(this, ttl, andLetGo).renew();
    } else {
      abandon();
      done.accept(whyNotHeld);
    }
  }

  /** The application has stopped using the lock. The heir may be null. */
  public final void release(String heir, Consumer<Reply> done) {
    if (successor != null) {
      successor.release(heir, done);
    } else if (!isInUse()) {
      done.accept(whyNotHeld);
    } else if (isHeld() && heir == null && core.now < holdEnd) {
      leave(State.POSTPONED);
      expiry.set(holdEnd);
      done.accept(Reply.OK);
    } else {
      awaitsItsMember = !isPortable;
      sendRelease(Fields.of("heir", heir), done);
    }
  }

  /** Releases a lock that the application does not have. Returns null if it is gone already. */
  final Call abandon() {
    if (successor != null) {
      return successor.abandon();
    }
    return state == State.GONE ? null : sendRelease(new Fields(), ignored -> {});
  }

  private Call sendRelease(Fields how, Consumer<Reply> done) {
    Call release = new Release(this, how, core.sharedLeases.retainAnchor(this, done)).start();
    retire();
    return release;
  }

  /** Like {@link #stop}, but relies on nothing else in the core. */
  final void discard(Reply cause) {
    if (isInUse() && !(this instanceof Anchor)) {
      whyNotHeld = isHeld() ? cause : whyNotHeld;
      onStop.accept(whyNotHeld);
      state = State.GONE;
    }
  }

  final void cleanUpIn(Core next) {
    successor = new Lease(next, terms, credentials, grant);
    successor.state = state == State.POSTPONED ? state : State.STOPPING;
    successor.own = promise();
    successor.holdEnd = holdEnd;
    successor.expiry.set(state == State.POSTPONED ? holdEnd : promise().deadline());
  }

  /** Forgets the lock without releasing it. */
  final void retire() {
    leave(State.GONE);
    core.leases.remove(token(), this);
  }

  private void leave(State next) {
    state = next;
    stopRenewing();
    unwatch();
    core.sharedLeases.remove(this);
  }
}
