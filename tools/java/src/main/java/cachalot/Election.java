package cachalot;

import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Result;
import cachalot.json.Fields;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** Elects one leader among candidates. The leader holds the key {@code election/NAME}. */
public final class Election {
  /**
   * The winner of an election.
   *
   * @param token the fencing token of its term
   * @param label the label under which it has campaigned
   * @param value what it has proclaimed, or the empty string
   */
  public record Leader(long token, String label, String value) {}

  /**
   * What a leader does during one term.
   *
   * @param <E> the checked exception that it may throw
   */
  @FunctionalInterface
  public interface Work<E extends Exception> {
    /**
     * Works until a stop is requested, and then returns promptly.
     *
     * @param lock the leader's lock, for its token; {@code lead} releases it
     * @param stop the signal to return, which is new for each term
     * @throws E if the work fails
     */
    void run(HeldLock lock, StopToken stop) throws E;
  }

  static final String PREFIX = "election/";

  private final Client client;
  private final String key;

  Election(Client client, String name) {
    this.client = client;
    key = Arguments.key(PREFIX + Arguments.text("the name", name, 1, 1015));
  }

  /**
   * Campaigns through any outage, and runs the work in a new thread for each term that it wins. It
   * resigns only after the work has returned, and campaigns again if the leadership was lost or in
   * danger. The lease is 30 s, and the label is the client's owner.
   *
   * <p>It returns after a shutdown: {@link Client#drain}, {@link Client#close}, or an interrupt of
   * the calling thread, whose flag stays set. The work is asked to stop, and is interrupted only
   * within {@link StopToken#interruptibly}, which its acquires need. This also returns when the
   * work has returned without being asked to.
   *
   * <p>While the leadership is in danger, the client's releases,
   * hand-overs, writes and reads do not wait for the cluster, and end as at its timeout.
   *
   * <p><b>If the work still runs when the lock's validity is about to end, this ends the
   * process</b>, so that no successor starts beside it: by SIGKILL on Linux, and otherwise with the
   * exit code 70.
   *
   * @param <E> the checked exception of the work
   * @param work what the leader does
   * @throws E if the work fails while the leadership is safe, or at a shutdown
   * @throws CachalotException if retrying cannot help, as with a missing access rule
   */
  public <E extends Exception> void lead(Work<E> work) throws E {
    lead(work, LockOptions.defaults());
  }

  /**
   * Like {@link #lead(Work)}, with options such as the lease, and the owner as the label.
   *
   * @param <E> the checked exception of the work
   * @param work what the leader does
   * @param options how to acquire the lock
   * @throws E if the work fails while the leadership is safe, or at a shutdown
   * @throws IllegalArgumentException if the options ask for anything but one exclusive key, or name
   *     held locks
   * @throws CachalotException if retrying cannot help, as with a missing access rule
   */
  public <E extends Exception> void lead(Work<E> work, LockOptions options) throws E {
    lead(work, options, new ProcessEnd());
  }

  /**
   * Like {@link #lead(Work, LockOptions)}, with another reaction to work that does not stop.
   *
   * @param <E> the checked exception of the work
   * @param work what the leader does
   * @param options how to acquire the lock
   * @param onOverrun runs in place of that end, in another thread and at most once for each term;
   *     a successor may then start beside the work, for which this call keeps waiting
   * @throws E if the work fails while the leadership is safe, or at a shutdown
   * @throws IllegalArgumentException if the options ask for anything but one exclusive key, or name
   *     held locks
   * @throws CachalotException if retrying cannot help, as with a missing access rule
   */
  public <E extends Exception> void lead(Work<E> work, LockOptions options, Runnable onOverrun)
      throws E {
    Arguments.require(options.isOneExclusiveKey() && options.heldLocks().isEmpty(),
        "a leader holds one exclusive key, and names no held locks");
    new Candidate<>(client, key, options, Objects.requireNonNull(work, "work"),
        Objects.requireNonNull(onOverrun, "onOverrun")).run();
  }

  /**
   * Waits until this candidate leads. Releasing the lock resigns. Unlike with {@link #lead(Work)},
   * the caller must stop its work in time, and campaign again.
   *
   * @param label what others see as the owner, of up to 64 bytes
   * @return the leader's lock
   * @throws InterruptedException if the thread is interrupted; the request is withdrawn
   * @throws IllegalArgumentException if an argument is invalid
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public HeldLock campaign(String label) throws InterruptedException {
    return campaign(label, LockOptions.defaults());
  }

  /**
   * Like {@link #campaign(String)}, with options such as the lease.
   *
   * @param label what others see as the owner, of up to 64 bytes
   * @param options how to acquire the lock
   * @return the leader's lock
   * @throws InterruptedException if the thread is interrupted; the request is withdrawn
   * @throws IllegalArgumentException if an argument is invalid, or the options ask for anything but
   *     one exclusive key
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public HeldLock campaign(String label, LockOptions options) throws InterruptedException {
    Arguments.require(options.isOneExclusiveKey(), "a leader holds one exclusive key");
    return client.acquire(key, options.owner(label));
  }

  /**
   * Publishes a value, such as the leader's address.
   *
   * @param leadership the result of {@link #campaign(String)}
   * @param value the text for observers
   * @throws IllegalArgumentException if an argument is invalid
   * @throws LockLostException if the lock was lost, revoked or released
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public void proclaim(HeldLock leadership, String value) {
    Arguments.require(leadership.key().equals(key), "the lock is not " + key);
    leadership.setValue(leadership.token() + " " + value, false);
  }

  /**
   * Reads who leads.
   *
   * @return the leader, or nothing if there is none
   * @throws CachalotException if the call is refused, no agent serves it in time, or the client is
   *     closed
   */
  public Optional<Leader> leader() {
    return leaderOf(client.get(key));
  }

  private static Optional<Leader> leaderOf(LockState state) {
    return state.holders().stream().findFirst().map(holder -> {
      String prefix = holder.token() + " ";
      return new Leader(holder.token(), holder.owner(),
          state.value().startsWith(prefix) ? state.value().substring(prefix.length()) : "");
    });
  }

  /**
   * Waits until the leader or its value differs from a result of {@link #leader}, through outages
   * of any length.
   *
   * @param known the leader that the caller has last seen
   * @return the leader, or nothing if there is none
   * @throws InterruptedException if the thread is interrupted
   * @throws CachalotException if the call is refused, or the client is closed
   */
  public Optional<Leader> awaitChange(Optional<Leader> known) throws InterruptedException {
    String cursor = readEndlessly("events").text("cursor");
    try (Watch watch = new Watch(client, key, Fields.of("key", key), cursor)) {
      while (true) {
        Optional<Leader> leader = leaderOf(LockState.of(key, readEndlessly("lock")));
        if (!leader.equals(known)) {
          return leader;
        }
        watch.next();
      }
    }
  }

  private Fields readEndlessly(String route) throws InterruptedException {
    AtomicReference<Runnable> giveUp = new AtomicReference<>(() -> {});
    Result<Reply> result = client.loop.call(
        (core, done) -> giveUp.set(core.readEndlessly(route, Fields.of("key", key), done)));
    try {
      return Client.check(key, result.await(Time.NEVER)).body();
    } catch (InterruptedException e) {
      client.loop.post(core -> giveUp.get().run());
      throw e;
    }
  }
}
