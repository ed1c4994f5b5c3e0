package cachalot;

import cachalot.core.Core;
import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Connection;
import cachalot.io.Loop;
import cachalot.json.Fields;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Takes locks through agents. One client serves any number of threads and locks on one connection.
 *
 * <pre>{@code
 * try (Client client = Client.connect(); HeldLock lock = client.acquire("report")) {
 *   writeReport(lock.token());
 * }
 * }</pre>
 *
 * <p>A call that fails throws {@link CachalotException}. An interrupt ends the calls that declare
 * {@link InterruptedException}. The others return within the timeout, and leave the flag set.
 * A null argument is a {@link NullPointerException}.
 */
public final class Client implements AutoCloseable {
  final Loop loop;
  final String owner;
  final LocalQueues queues = new LocalQueues();
  final Shutdown shutdown = new Shutdown(this);

  private final long timeout;

  Client(List<Connection.Dialer> agents, String owner, long timeout) {
    this.owner = owner;
    this.timeout = timeout;
    loop = new Loop(agents, timeout);
  }

  /**
   * Returns a client of {@code CACHALOT_AGENT}, or else of this machine's agent.
   *
   * @return a client, which the caller must close
   * @throws IllegalArgumentException if an agent's address is malformed
   * @throws CachalotException if a certificate's file cannot be used
   */
  public static Client connect() {
    return builder().connect();
  }

  /**
   * Returns the settings of {@link #connect}, to be changed.
   *
   * @return a new builder
   */
  public static ClientBuilder builder() {
    return new ClientBuilder(System.getenv());
  }

  /**
   * Waits for an exclusive lock with a lease of 30 s.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @return the lock, which the caller must release
   * @throws InterruptedException if the thread is interrupted; the request is withdrawn
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public HeldLock acquire(String key) throws InterruptedException {
    return acquire(key, LockOptions.defaults());
  }

  /**
   * Waits for a lock, through any outage. Locks are not reentrant; see {@link #lock}.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param options how to acquire the lock
   * @return the lock, which the caller must release
   * @throws InterruptedException if the thread is interrupted; the request is withdrawn
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public HeldLock acquire(String key, LockOptions options) throws InterruptedException {
    return new Attempt(this, key, options, Time.NEVER).await().orElseThrow();
  }

  /**
   * Takes an exclusive lock with a lease of 30 s if it is free.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @return the lock, or nothing if others have it
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public Optional<HeldLock> tryAcquire(String key) {
    return tryAcquire(key, LockOptions.defaults());
  }

  /**
   * Takes a lock if it is free.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param options how to acquire the lock
   * @return the lock, or nothing if others have it
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public Optional<HeldLock> tryAcquire(String key, LockOptions options) {
    return new Attempt(this, key, options, 0).join(Attempt::lockIfFree);
  }

  /**
   * Waits for a lock for a limited time. In an outage, it fails up to one timeout later.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param options how to acquire the lock
   * @param wait the longest wait; zero or less does not wait
   * @return the lock, or nothing if others have it
   * @throws InterruptedException if the thread is interrupted; the request is withdrawn
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public Optional<HeldLock> tryAcquire(String key, LockOptions options, Duration wait)
      throws InterruptedException {
    return new Attempt(this, key, options, Arguments.wait(wait)).await();
  }

  /**
   * Like {@link #acquireAsync(String, LockOptions)}, with the default options.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @return a future of the lock, which may fail with {@link CachalotException}
   * @throws IllegalArgumentException if an argument is invalid
   */
  public CompletableFuture<HeldLock> acquireAsync(String key) {
    return acquireAsync(key, LockOptions.defaults());
  }

  /**
   * Asks for a lock without blocking. Cancelling the future, or completing it as {@code orTimeout}
   * does, withdraws the request; cancelling a dependent stage does not. If the future already has
   * the lock, the caller must release it. Callbacks may block.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param options how to acquire the lock
   * @return a future of the lock, which may fail with {@link CachalotException}
   * @throws IllegalArgumentException if an argument is invalid
   */
  public CompletableFuture<HeldLock> acquireAsync(String key, LockOptions options) {
    return new Attempt(this, key, options, Time.NEVER).toFuture(Attempt::lock);
  }

  /**
   * Like {@link #acquireAsync(String, LockOptions)}, for a limited time.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param options how to acquire the lock
   * @param wait the longest wait; zero or less does not wait
   * @return a future of the lock, or of nothing if others have kept it
   * @throws IllegalArgumentException if an argument is invalid
   */
  public CompletableFuture<Optional<HeldLock>> tryAcquireAsync(
      String key, LockOptions options, Duration wait) {
    return new Attempt(this, key, options, Arguments.wait(wait)).toFuture(Attempt::lockIfFree);
  }

  /**
   * Returns a reentrant view of a lock with a lease of 30 s.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @return the view; creating it takes no lock
   * @throws IllegalArgumentException if an argument is invalid
   */
  public FencedLock lock(String key) {
    return lock(key, LockOptions.defaults());
  }

  /**
   * Returns a reentrant view of an exclusive lock. All views of one key are the same lock.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param options how to acquire the lock
   * @return the view; creating it takes no lock
   * @throws IllegalArgumentException if an argument is invalid, or the options ask for anything but
   *     one exclusive key
   */
  public FencedLock lock(String key, LockOptions options) {
    Arguments.require(options.isOneExclusiveKey(),
        "a reentrant lock is one exclusive key; use acquire() for modes, permits and more keys");
    return new FencedLock(this, Arguments.key(key), options);
  }

  /**
   * Takes over the lock of a ticket from {@link HeldLock#detach}, with a lease of 30 s.
   *
   * @param ticket a result of {@link HeldLock#detach}
   * @return the lock, which the caller must release
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public HeldLock adopt(String ticket) {
    return adopt(ticket, Duration.ofSeconds(30));
  }

  /**
   * Takes over the lock of a ticket, under a higher token. A ticket works once.
   *
   * @param ticket a result of {@link HeldLock#detach}
   * @param lease the lease, from 100 ms to 24 hours
   * @return the lock, which the caller must release
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public HeldLock adopt(String ticket, Duration lease) {
    return adopt(ticket, lease, Duration.ofNanos(Time.NEVER));
  }

  /**
   * Takes over the lock of a ticket for a limited time.
   *
   * @param ticket a result of {@link HeldLock#detach}
   * @param lease the lease, from 100 ms to 24 hours
   * @param holdAtMost as in {@link LockOptions#holdAtMost}
   * @return the lock, which the caller must release
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public HeldLock adopt(String ticket, Duration lease, Duration holdAtMost) {
    return new Attempt(this, Ticket.parse(ticket), Arguments.lease(lease),
        Arguments.maxHold(holdAtMost)).join(Attempt::lock);
  }

  /**
   * Reads a lock. A free one has no holders.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @return its holders, waiters and value
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public LockState get(String key) {
    return LockState.of(key, read(key, "lock", Fields.of("key", Arguments.key(key))));
  }

  /**
   * Lists the locks whose keys have a prefix, and that have holders, waiters or a value.
   *
   * @param prefix the beginning of the keys; the empty string matches all
   * @return the locks, in the order of their keys
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public List<LockSummary> list(String prefix) {
    return LockSummary.list(this, prefix);
  }

  /**
   * Asks the leader whether a token holds a lock.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param token a fencing token
   * @return whether the token holds the lock
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public boolean verify(String key, long token) {
    Fields query = Fields.of("key", Arguments.key(key)).with("token", Long.toString(token));
    Reply reply = call((core, done) -> core.read("verify", query, done));
    return !reply.is("not-held") && check(key, reply).isOk();
  }

  /**
   * Tells the holders of a lock to stop. It is free when they release it, or within a minute.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param reason what the holders are told, in 1 to 256 bytes
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public void revoke(String key, String reason) {
    Fields request = Fields.of("key", Arguments.key(key))
        .with("reason", Arguments.text("the reason", reason, 1, 256));
    check(key, call((core, done) -> core.revoke(request, done)));
  }

  /**
   * Returns the events of a lock from now on. Once an agent has answered this client, the call
   * waits through an outage. An interrupt, or a leadership in danger, ends that wait, and the
   * watch then begins with the event {@code missed}.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @return a watch, which the caller must close
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public Watch watch(String key) {
    return new Watch(this, key, Fields.of("key", Arguments.key(key)));
  }

  /**
   * Like {@link #watch}, for all locks whose keys have a prefix.
   *
   * @param prefix the beginning of the keys; the empty string matches all
   * @return a watch, which the caller must close
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public Watch watchPrefix(String prefix) {
    return new Watch(
        this, prefix, Fields.of("prefix", Arguments.text("the prefix", prefix, 0, 1024)));
  }

  /**
   * Returns the election of this name, which candidates in any language can share.
   *
   * @param name the election's name, of 1 to 1015 bytes
   * @return the election; creating it sends no request
   * @throws IllegalArgumentException if an argument is invalid
   */
  public Election election(String name) {
    return new Election(this, name);
  }

  /**
   * Shuts the client down without disturbing its holders. It refuses new acquires, ends all waits
   * and each {@link Election#lead}, and renews the held locks. It closes the client after the last
   * release, or at the timeout. A lock that is still held then is renewed until its release or the
   * exit of the process. Any thread may call this, also a shutdown hook, and more than once.
   *
   * <p>A holder still gets further locks: in the thread of a leader's work, in a thread that holds
   * a {@link FencedLock}, or with its lock in {@link LockOptions#holding}.
   *
   * @param timeout the longest wait for the holders; an interrupt does not end it
   * @return the keys of the locks that were still held at the timeout, which are also logged
   */
  public List<String> drain(Duration timeout) {
    return shutdown.drain(Arguments.wait(timeout));
  }

  /**
   * Ends all waits and watches, tells each holder to stop, and waits for their releases for up to
   * the timeout. A lock that is still in use then is renewed until its holder releases it. To let
   * holders finish their work, call {@link #drain} instead.
   */
  @Override
  public void close() {
    shutdown.close(timeout);
  }

  void beginClosing() {
    shutdown.beginClosing();
  }

  Fields read(String subject, String route, Fields query) {
    return check(subject, call((core, done) -> core.read(route, query, done))).body();
  }

  Reply call(BiConsumer<Core, Consumer<Reply>> task) {
    return loop.callUntilDanger(task).join();
  }

  static Reply check(String subject, Reply reply) {
    if (!reply.isOk()) {
      throw new CachalotException(subject, reply);
    }
    return reply;
  }
}
