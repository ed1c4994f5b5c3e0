package cachalot;

import cachalot.core.Acquisition;
import cachalot.core.Lease;
import cachalot.core.Reply;
import cachalot.core.Terms;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/** An acquire for which a thread of the application waits. */
final class Attempt {
  private final HeldLock lock;
  /** Only the loop's thread uses it. */
  private Acquisition acquisition;

  Attempt(Client client, String key, LockOptions options, long wait) {
    Terms terms = options.terms(key, client.owner);
    for (HeldLock held : options.heldLocks()) {
      Arguments.require(held.client == client, "holding names a lock of another client");
    }
    List<Lease> holding = options.heldLocks().stream().map(held -> held.lease).toList();
    lock = new HeldLock(client, terms);
    client.loop.post(core -> acquisition = core.acquire(terms, wait, holding, lock.holder()));
  }

  /** An interrupt withdraws the acquire, or releases a grant that has crossed it. */
  static Optional<HeldLock> interruptibly(Client client, String key, LockOptions options, long wait)
      throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    Attempt attempt = new Attempt(client, key, options, wait);
    try {
      attempt.lock.failure.get();
    } catch (InterruptedException e) {
      client.loop.post(core -> attempt.acquisition.cancel());
      throw e;
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
    return attempt.join();
  }

  Optional<HeldLock> join() {
    Reply failure = lock.failure.join();
    if (failure == null) {
      return Optional.of(lock);
    } else if (failure.is("held") || failure.is("timed-out")) {
      return Optional.empty();
    }
    throw new CachalotException(lock.key(), failure);
  }
}
