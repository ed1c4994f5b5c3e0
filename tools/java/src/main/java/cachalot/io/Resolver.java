package cachalot.io;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** The addresses of one name, which outlast a slow or failing name server (contract 3.7). */
final class Resolver {
  private static final long PATIENCE_MS = 50;

  private final Callable<List<InetAddress>> lookUp;
  private volatile List<InetAddress> known = List.of();
  private List<InetAddress> knownAtDial = List.of();
  private FutureTask<Void> pending;
  private int turn;

  Resolver(Callable<List<InetAddress>> lookUp) {
    this.lookUp = lookUp;
  }

  /** All addresses. Each call begins with the next, in case one of them never answers. */
  List<InetAddress> next() throws IOException {
    try {
      refresh().get(known.isEmpty() ? Long.MAX_VALUE : PATIENCE_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new InterruptedIOException();
    } catch (ExecutionException | TimeoutException e) {
      if (known.isEmpty()) {
        throw new IOException("cannot resolve the name: " + e.getCause().getMessage(), e);
      }
    }
    return rotated();
  }

  void prepare() {
    try {
      refresh();
    } catch (OutOfMemoryError e) {
      // The process has too many threads. Its present connection may still work.
      Threads.log(Level.DEBUG, "cannot start a lookup", e);
    }
  }

  synchronized int recount() {
    prepare();
    return (int) Stream.concat(known.stream(), knownAtDial.stream()).distinct().count();
  }

  List<InetAddress> known() {
    return known;
  }

  private synchronized FutureTask<Void> refresh() {
    if (pending == null || pending.isDone()) {
      FutureTask<Void> task = new FutureTask<>(() -> {
        List<InetAddress> found = lookUp.call();
        // A name server may change their order each time.
        if (!Set.copyOf(found).equals(Set.copyOf(known))) {
          known = found;
        }
        return null;
      });
      Threads.create("cachalot-resolve", task).start();
      pending = task;
    }
    return pending;
  }

  private synchronized List<InetAddress> rotated() {
    knownAtDial = known;
    List<InetAddress> addresses = new ArrayList<>(knownAtDial);
    Collections.rotate(addresses, turn--);
    return addresses;
  }
}
