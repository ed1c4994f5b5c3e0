package cachalot;

import cachalot.core.Adoption;
import cachalot.core.Core;
import cachalot.core.Holder;
import cachalot.core.Lease;
import cachalot.core.Reply;
import cachalot.core.Terms;
import cachalot.core.Time;
import cachalot.io.Result;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** One acquire or adoption. It is withdrawn unless the application gets its result. */
final class Attempt {
  private static final Reply GIVEN_UP = Reply.refusal("cancelled", "the adoption was given up");

  private final Client client;
  private final HeldLock lock;
  private final Origin origin;
  /** Starts the request, and returns what gives it up. */
  private final BiFunction<Core, Holder, Runnable> request;
  /** Only the loop's thread uses it. */
  private Runnable giveUp = () -> {};

  Attempt(Client client, String key, LockOptions options, long wait) {
    Terms terms = options.terms(key, client.owner);
    for (HeldLock held : options.heldLocks()) {
      Arguments.require(held.client == client, "holding names a lock of another client");
    }
    List<Lease> holding = options.heldLocks().isEmpty()
        ? List.of() : options.heldLocks().stream().map(held -> held.lease).toList();
    this.client = client;
    lock = new HeldLock(client, terms);
    origin = Origin.of(client, key, options);
    request = (core, holder) -> core.acquire(terms, wait, holding, holder)::cancel;
  }

  Attempt(Client client, Ticket ticket, long lease, long maxHold) {
    Terms terms = ticket.terms(lease, maxHold);
    this.client = client;
    lock = new HeldLock(client, terms);
    origin = Origin.NONE;
    request = (core, holder) -> {
      Adoption adoption = core.adopt(terms, ticket.fields(), holder);
      return () -> {
        adoption.abort(GIVEN_UP);
        if (lock.lease != null) {
          lock.lease.release(null, ignored -> {});
        }
      };
    };
  }

  /** Waits until an interrupt. The result is empty if others have kept the lock. */
  Optional<HeldLock> await() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    try {
      return lockIfFree(start().await(Time.NEVER));
    } catch (InterruptedException | RuntimeException | Error e) {
      withdraw();
      throw e;
    }
  }

  /** Waits through interrupts, and converts the reply with one of the next two methods. */
  <T> T join(BiFunction<Attempt, Reply, T> convert) {
    try {
      return convert.apply(this, start().join());
    } catch (RuntimeException | Error e) {
      withdraw();
      throw e;
    }
  }

  HeldLock lock(Reply reply) {
    Client.check(lock.key(), reply);
    return lock;
  }

  Optional<HeldLock> lockIfFree(Reply reply) {
    return reply.is("held") || reply.is("timed-out") ? Optional.empty() : Optional.of(lock(reply));
  }

  /** Like {@link #join}, without waiting. Whoever else completes the future withdraws it. */
  <T> CompletableFuture<T> toFuture(BiFunction<Attempt, Reply, T> convert) {
    RequestFuture<T> future = new RequestFuture<>(this::withdraw);
    client.loop.helpers.reserve();
    client.loop.call(this::send, reply -> client.loop.helpers.execute(() -> {
      try {
        future.deliver(convert.apply(this, reply));
      } catch (CachalotException e) {
        future.fail(e);
      }
    }));
    return future;
  }

  private Result<Reply> start() {
    return client.loop.call(this::send);
  }

  private void send(Core core, Consumer<Reply> done) {
    giveUp = request.apply(core, lock.holder(done, origin));
  }

  /** Ends the request, or releases a grant that has crossed the withdrawal. */
  private void withdraw() {
    try {
      client.loop.post(core -> giveUp.run());
    } catch (Error e) {
      client.loop.fail(e);
    }
  }
}
