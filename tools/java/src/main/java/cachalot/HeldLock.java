package cachalot;

import cachalot.core.Holder;
import cachalot.core.Lease;
import cachalot.core.Reply;
import cachalot.core.Terms;
import cachalot.core.Time;
import cachalot.io.Clock;
import cachalot.io.Result;
import cachalot.io.Threads;
import cachalot.json.Fields;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * One grant of a lock, which the client renews until it is released. Any thread may use it. Its
 * methods return within the client's timeout, and an interrupt does not end them.
 */
public final class HeldLock implements AutoCloseable {
  private static final Reply RELEASED = Reply.refusal("not-held", "the lock was released");

  final Client client;
  /** Set before the application gets the lock. */
  volatile Lease lease;

  private final Terms terms;
  private final StopSignal stop;
  private final StopSignal stopAtLoss;
  private final AtomicBoolean isReleased = new AtomicBoolean();
  /** Why the lock is lost. Closing the client stops the holder, but loses nothing. */
  private volatile Reply loss;
  private volatile Runnable onLoss = () -> {};
  private volatile String value;

  HeldLock(Client client, Terms terms) {
    this.client = client;
    this.terms = terms;
    stop = new StopSignal(key(), client.loop.helpers);
    stopAtLoss = new StopSignal(key(), client.loop.helpers);
  }

  Holder holder(Consumer<Reply> done, Origin origin) {
    return new Holder() {
      private boolean isLossLogged;

      @Override
      public void granted(Lease granted) {
        lease = granted;
        done.accept(Reply.OK);
      }

      @Override
      public void failed(Reply cause) {
        done.accept(cause);
      }

      @Override
      public boolean outlastsDrain() {
        return origin.isHolder();
      }

      @Override
      public void stop(Reply cause) {
        if (cause != Reply.CLOSED) {
          loss = cause;
          onLoss.run();
          stopAtLoss.raise(cause);
        }
        stop.raise(cause);
        if (cause != Reply.CLOSED && !isLossLogged) {
          isLossLogged = true;
          Threads.log(Level.WARNING, String.join(": ", key(), cause.text()), null);
        }
      }
    };
  }

  /** {@return the key; the first one, if there are several} */
  public String key() {
    return terms.claim().text("key");
  }

  /** {@return the fencing token} Send it with each write to the protected resource. */
  public long token() {
    return Long.parseLong(lease.token());
  }

  /** {@return whether the application may go on} It reads the clock, and false is final. */
  public boolean isHeld() {
    return !remaining().isZero();
  }

  /** {@return for how long the lock is certainly held, or zero once the holder must stop} */
  public Duration remaining() {
    long nanos = isReleased.get() ? 0 : nanosLeft();
    return loss != null || stop.cause() != null ? Duration.ZERO : Duration.ofNanos(nanos);
  }

  private long nanosLeft() {
    long now = Clock.SYSTEM.now();
    if (now < lease.promise().stopAt()) {
      return lease.promise().deadline() - now;
    }
    // The loop is late, as after a pause of the whole process.
    if (loss == null && !isReleased.get()) {
      Reply cause = lease.whyExpired();
      client.loop.post(core -> lease.stop(cause));
      loss = cause;
      stopAtLoss.raise(cause);
      stop.raise(cause);
    }
    return 0;
  }

  /**
   * Throws {@link LockLostException} unless {@link #isHeld}.
   *
   * @throws LockLostException if the holder must stop, or has released the lock
   */
  public void checkHeld() {
    if (!isHeld()) {
      Reply cause = loss != null ? loss : stop.cause();
      throw new LockLostException(key(), cause != null ? cause : RELEASED);
    }
  }

  /**
   * Returns a future that completes when the holder must stop: shortly before the lock expires, on
   * a revocation, and when the client is closed. A release does not complete it. Its callbacks do
   * not run on the thread that renews locks, so they may block. Cancelling or completing it affects
   * no other caller. While 256 futures of one lock are pending, further callers share one that
   * ignores such changes.
   *
   * @return a future of the reason to stop
   */
  public CompletableFuture<LockLostException> lost() {
    return stop.newFuture();
  }

  /**
   * Like {@link #lost}, but {@link Client#close} does not complete it. The client renews the lock
   * after a close, and a loss during that time does complete it.
   *
   * @return a future of the loss
   */
  public CompletableFuture<LockLostException> lostIgnoringClose() {
    return stopAtLoss.newFuture();
  }

  /** {@return the value at the grant, or the latest that this holder has set} */
  public String value() {
    return value != null ? value : lease.values().stream().findFirst().orElse("");
  }

  /**
   * Sets the lock's value, of up to 4096 bytes. Unless it stays, it ends when the lock has no
   * holder or waiter.
   *
   * @param text the new value
   * @param stays whether the value outlasts all holders and waiters
   * @throws IllegalArgumentException if an argument is invalid
   * @throws LockLostException if the lock was lost, revoked or released
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public void setValue(String text, boolean stays) {
    Fields fields =
        Fields.of("value", Arguments.text("the value", text, 0, 4096)).withFlag("stays", stays);
    checkNotLost();
    check(client.call((core, done) -> lease.write(fields, reply -> {
      value = reply.isOk() ? text : value;
      done.accept(reply);
    })));
  }

  /**
   * Stops renewing the lock, and returns a ticket for {@link Client#adopt} in another process. The
   * lock lasts for the given lease. If this fails, the lock is released.
   *
   * @param leaseTime the time within which the ticket must be adopted, from 100 ms to 24 hours
   * @return the ticket, which must be kept as secret as a password
   * @throws IllegalArgumentException if an argument is invalid
   * @throws IllegalStateException if this is a permit, or has a minimum or maximum hold
   * @throws LockLostException if the lock was lost, revoked or released
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public String detach(Duration leaseTime) {
    long ttl = Arguments.lease(leaseTime);
    if (terms.hold() > 0 || terms.maxHold() < Time.NEVER || terms.claim().has("permits")) {
      throw new IllegalStateException(
          "a permit or a lock with a minimum or maximum hold cannot be detached");
    }
    nanosLeft();
    if (isReleased.getAndSet(true)) {
      throw new LockLostException(key(), RELEASED);
    }
    Result<Reply> result;
    try {
      result = client.loop.call((core, done) -> lease.detach(ttl, done));
    } catch (Error e) {
      client.loop.fail(e);
      throw e;
    }
    return Ticket.format(terms, lease.token(), check(result.join()).body());
  }

  /**
   * Releases the lock, unless that was done before.
   *
   * @throws LockLostException if the lock was lost or revoked
   * @throws CachalotException if no agent has confirmed the release; the client keeps trying
   */
  public void release() {
    release(null);
  }

  private void release(String heir) {
    Result<Reply> result;
    try {
      nanosLeft();
      if (isReleased.getAndSet(true)) {
        return;
      }
      result = client.loop.callUntilDanger((core, done) -> lease.release(heir, done));
    } catch (Error e) {
      client.loop.fail(e);
      throw e;
    }
    Reply reply = result.join();
    if (loss != null) {
      throw new LockLostException(key(), loss);
    }
    check(reply);
  }

  /**
   * Like {@link #release}, but passes the lock to the first waiter with this owner or member.
   *
   * @param heir the waiter's owner or member name, of 1 to 64 bytes
   * @throws IllegalArgumentException if an argument is invalid
   * @throws LockLostException if the lock was lost or revoked
   * @throws CachalotException if no agent has confirmed the release; the client keeps trying
   */
  public void handOver(String heir) {
    release(Arguments.text("the heir", heir, 1, 64));
  }

  /**
   * Like {@link #release}, but only logs a release that is not confirmed.
   *
   * @throws LockLostException if the lock was lost or revoked
   */
  @Override
  public void close() {
    try {
      release();
    } catch (LockLostException e) {
      throw e;
    } catch (CachalotException e) {
      Threads.write(Level.WARNING, "the release is not confirmed: " + e.getMessage(), null);
    }
  }

  /** Like {@link #isHeld}, but it reads no clock, and so runs no other code. */
  boolean isKept() {
    return !isReleased.get() && loss == null && stop.cause() == null;
  }

  boolean isLostIgnoringClose() {
    return stopAtLoss.cause() != null;
  }

  /** Why the lock is lost, or null. */
  Reply loss() {
    return loss;
  }

  /** Sets a brief action that runs at least once when the lock is lost. */
  void onLoss(Runnable action) {
    onLoss = action;
    if (loss != null) {
      action.run();
    }
  }

  /** Frees a lock that is lost. A later {@link #release} still reports the loss. */
  void releaseIfLost() {
    if (loss != null) {
      client.call((core, done) -> lease.release(null, done));
    }
  }

  void checkNotLost() {
    if (nanosLeft() == 0 || loss != null || isReleased.get()) {
      throw new LockLostException(key(), loss == null ? RELEASED : loss);
    }
  }

  private Reply check(Reply reply) {
    if (reply.is("not-held") || reply.is("revoked")) {
      throw new LockLostException(key(), reply);
    }
    return Client.check(key(), reply);
  }

  @Override
  public String toString() {
    return "HeldLock[" + key() + ", token " + lease.token() + "]";
  }
}
