package cachalot;

import cachalot.core.Terms;
import cachalot.core.Time;
import cachalot.json.Fields;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** How to acquire a lock. Immutable: each method returns a changed copy. */
public final class LockOptions {
  private static final LockOptions DEFAULTS = new LockOptions(new Values());

  private static final class Values {
    Fields claim = new Fields();
    Fields labels = new Fields();
    List<HeldLock> holding = List.of();
    long lease = 30 * Time.SECOND;
    long hold;
    long maxHold = Time.NEVER;
  }

  private final Values values;

  private LockOptions(Values values) {
    this.values = values;
  }

  /** {@return the options of an exclusive lock with a lease of 30 s} */
  public static LockOptions defaults() {
    return DEFAULTS;
  }

  /**
   * Sets how long the lock outlives a process that has stopped: 100 ms to 24 hours.
   *
   * @param lease the lease, from 100 ms to 24 hours
   * @return a changed copy
   * @throws IllegalArgumentException if an argument is invalid
   */
  public LockOptions lease(Duration lease) {
    return with(copy -> copy.lease = Arguments.lease(lease));
  }

  /**
   * Sets the label that others see, in place of the client's.
   *
   * @param owner a label of up to 64 bytes
   * @return a changed copy
   * @throws IllegalArgumentException if an argument is invalid
   */
  public LockOptions owner(String owner) {
    return with(copy -> copy.labels.with("owner", Arguments.text("the owner", owner, 0, 64)));
  }

  /**
   * Sets the mode.
   *
   * @param mode how the key is held
   * @return a changed copy
   */
  public LockOptions mode(Mode mode) {
    return with(copy -> copy.claim.with("mode", mode.wireName()));
  }

  /**
   * Makes the lock a semaphore with this many permits, of which the grant takes some.
   *
   * @param permits the semaphore's size, up to 65535
   * @param takes from one permit to all
   * @return a changed copy
   * @throws IllegalArgumentException if an argument is invalid
   */
  public LockOptions permits(int permits, int takes) {
    Arguments.require(takes >= 1 && takes <= permits && permits <= 65535,
        "a semaphore has up to 65535 permits, and a grant takes from one to all of them");
    return with(copy -> copy.claim.with("permits", permits).with("takes", takes));
  }

  /**
   * Adds a key that is granted together with the first, or not at all.
   *
   * @param key the lock's key, of 1 to 1024 bytes
   * @param mode how the key is held
   * @return a changed copy
   * @throws IllegalArgumentException if an argument is invalid
   */
  public LockOptions also(String key, Mode mode) {
    List<Fields> others = values.claim.objects("also");
    Arguments.require(others.size() < 15, "a request has at most 16 keys");
    Fields added = Fields.of("key", Arguments.key(key)).with("mode", mode.wireName());
    return with(copy ->
        copy.claim.with("also", Stream.concat(others.stream(), Stream.of(added)).toList()));
  }

  /**
   * Names the locks that the caller keeps while it waits, so that a deadlock is detected.
   *
   * @param locks up to 16 locks of the same client
   * @return a changed copy
   * @throws IllegalArgumentException if an argument is invalid
   */
  public LockOptions holding(HeldLock... locks) {
    Arguments.require(locks.length <= 16, "a request can name at most 16 held locks");
    return with(copy -> copy.holding = List.of(locks));
  }

  /**
   * Sets how long others must wait after a loss of the lock: at most a minute.
   *
   * @param delay from zero to a minute
   * @return a changed copy
   * @throws IllegalArgumentException if an argument is invalid
   */
  public LockOptions delay(Duration delay) {
    long nanos = Arguments.upTo("the delay", delay, Duration.ofMinutes(1));
    return with(copy -> copy.labels.with("delay", Time.format(nanos)));
  }

  /**
   * Keeps others out for this long after the grant, even after a release or the process's exit.
   *
   * @param hold from zero to 24 hours
   * @return a changed copy
   * @throws IllegalArgumentException if an argument is invalid
   */
  public LockOptions holdAtLeast(Duration hold) {
    return with(copy -> copy.hold = Arguments.upTo("the minimum hold", hold, Duration.ofDays(1)));
  }

  /**
   * Ends the lock this long after its grant, even if its holder hangs. The holder is told to stop
   * shortly before, as for any expiry. A longer lease is shortened to this time.
   *
   * @param hold a positive time that is not below the minimum hold
   * @return a changed copy
   * @throws IllegalArgumentException if an argument is invalid
   */
  public LockOptions holdAtMost(Duration hold) {
    return with(copy -> copy.maxHold = Arguments.maxHold(hold));
  }

  private LockOptions with(Consumer<Values> change) {
    Values copy = new Values();
    copy.claim.with(values.claim);
    copy.labels.with(values.labels);
    copy.holding = values.holding;
    copy.lease = values.lease;
    copy.hold = values.hold;
    copy.maxHold = values.maxHold;
    change.accept(copy);
    return new LockOptions(copy);
  }

  List<HeldLock> heldLocks() {
    return values.holding;
  }

  boolean isOneExclusiveKey() {
    return Mode.parse(values.claim.text("mode")) == Mode.EXCLUSIVE
        && !values.claim.has("permits") && !values.claim.has("also");
  }

  Terms terms(String key, String defaultOwner) {
    Arguments.require(values.hold <= values.maxHold,
        "the minimum hold must not be longer than the maximum hold");
    return new Terms(Fields.of("key", Arguments.key(key)).with(values.claim),
        Fields.of("owner", defaultOwner).with(values.labels), values.lease, values.hold,
        values.maxHold);
  }
}
