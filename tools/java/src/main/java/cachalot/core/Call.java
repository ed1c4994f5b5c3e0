package cachalot.core;

import cachalot.json.Fields;
import java.util.List;
import java.util.function.Consumer;

/** A request that is repeated, at any agent, until it is decided or its deadline has passed. */
abstract class Call {
  private static final String DEFERRED = "this client has deferred the acquire so that no renewal"
      + " is late; ask for fewer locks at a time, or use longer leases";

  final Core core;
  final Lane lane;
  final String route;
  /** Whether an earlier copy may have taken effect. */
  boolean isDoubtful;
  /** The link on which a copy is unanswered, or null. */
  Link openOn;
  /** Of the latest copy, or zero before the first. */
  long id;
  /** Whether it asks for a further lock, so that its first copy waits for renewals (4.2). */
  boolean addsLock;
  /** Whether only a close or a drain limits the call, as for an observer's read. */
  boolean isEndless;

  private final Consumer<Reply> done;
  private final Timers.Timer deadline;
  private final Timers.Timer pause;
  private Backoff pauses = Backoff.ofRequests();
  private String lastFailure;
  private Consumer<Reply> follower = result -> {};

  Call(Core core, Lane lane, String route, Consumer<Reply> done) {
    this.core = core;
    this.lane = lane;
    this.route = route;
    this.done = done;
    deadline = core.timers.create(() -> fail(Reply.refusal("unavailable", whyUnanswered())));
    pause = core.timers.create(this::submit);
  }

  abstract Fields body(Link link);

  /** The locks that the agent must have renewed before it gets this request (3.3). */
  List<Lease> locks() {
    return List.of();
  }

  /** Whether the call rests until it is submitted again. */
  boolean isPostponed() {
    return false;
  }

  /** Whether the response settles all earlier copies too. */
  boolean decides(Reply reply) {
    return reply.isOk();
  }

  boolean repeatsAfter(Reply reply) {
    return reply.isTransient();
  }

  boolean mayHaveEffect() {
    return isDoubtful || openOn != null;
  }

  /** The response to a copy that was open when the call ended. */
  void late(Reply reply) {}

  /** The core is discarded. Starts in the next one whatever must still reach an agent. */
  void cleanUpIn(Core next) {}

  final void start(long until) {
    core.calls.add(this);
    locks().forEach(Lease::beginUse);
    isEndless = until >= Time.NEVER;
    deadline.set(until);
    submit();
  }

  /** Gives the result to one more listener, after the first. The call must not have ended. */
  final void then(Consumer<Reply> listener) {
    follower = listener;
  }

  final boolean isOpen() {
    return core.calls.contains(this);
  }

  final boolean isWait() {
    return lane == Lane.WAITS || isEndless;
  }

  final void submit() {
    if (isOpen()) {
      core.backlog.add(this);
    }
  }

  /** The client has a new connection (3.3). */
  final void moved() {
    pause.cancel();
    pauses = Backoff.ofRequests();
    submit();
  }

  final void send(Link link) {
    if (isPostponed()) {
      return;
    }
    for (Lease lease : locks()) {
      if (!lease.isRenewed()) {
        fail(lease.whyNotHeld);
        return;
      }
      if (lease.renewedOn != link) {
        lease.afterRenewal(this);
        return;
      }
    }
    openOn = link;
    id = link.send(lane, route, body(link), this::answered);
  }

  void answered(Reply reply) {
    openOn = null;
    if (!isOpen()) {
      late(reply);
    } else if (decides(reply)) {
      finish(reply);
    } else {
      isDoubtful |= reply.isUnknown();
      retryOrFail(reply);
    }
  }

  private void retryOrFail(Reply reply) {
    if (!repeatsAfter(reply)) {
      fail(reply);
    } else if (reply != Reply.BROKEN) {
      lastFailure = reply.text();
      core.host.retrying(route + ": " + lastFailure);
      pause.set(core.now + pauses.take());
    }
  }

  final String whyUnanswered() {
    Link link = core.links.current;
    boolean isServed = link != null && link.isReady() && link.isAnswering();
    if (isServed && core.backlog.isDeferred(this)) {
      return DEFERRED;
    }
    boolean isRefused = lastFailure != null && isServed;
    String why = isRefused ? lastFailure : core.links.problem();
    // Only a refusal names a state such as a quarantine.
    if (!isRefused && lastFailure != null && link != null && !link.hello.has("text")) {
      why += "; last refusal: " + lastFailure;
    }
    return "no success in time: " + why;
  }

  /** Ends the call before it is decided. */
  final void fail(Reply cause) {
    finish(Reply.failure(cause.outcome(), cause.text(), mayHaveEffect()));
  }

  /** Ends the call, unless it is a clean-up. */
  void abort(Reply cause) {
    fail(cause);
  }

  private void finish(Reply result) {
    if (core.calls.remove(this)) {
      deadline.cancel();
      pause.cancel();
      core.backlog.remove(this);
      locks().forEach(Lease::endUse);
      ended(result);
      follower.accept(result);
    }
  }

  void ended(Reply result) {
    done.accept(result);
  }
}
