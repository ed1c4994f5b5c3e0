import cachalot.Client;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/**
 * The Java load of tools:bench: Pairs cachalot|curator ADDRESSES THREADS SECONDS
 *
 * <p>Each thread takes and releases its lock, again and again, through one shared client. It prints
 * the pairs a second and their median time, without those of the JIT's warm-up, which lasts as long
 * as the measurement.
 */
public final class Pairs {
  private interface Pair {
    void run() throws Exception;
  }

  private Pairs() {}

  public static void main(String[] arguments) throws Exception {
    if (arguments.length != 4 || !List.of("cachalot", "curator").contains(arguments[0])) {
      System.err.println("usage: Pairs cachalot|curator ADDRESSES THREADS SECONDS");
      System.exit(2);
    }
    Function<String, Pair> locks =
        arguments[0].equals("cachalot") ? cachalot(arguments[1]) : curator(arguments[1]);
    double seconds = Double.parseDouble(arguments[3]);
    long[] times = measure(locks, Integer.parseInt(arguments[2]), (long) (seconds * 1e9));
    System.out.printf(Locale.ROOT, "{\"pairs_per_s\": %.1f, \"p50_us\": %.1f}%n",
        times.length / seconds, times[times.length / 2] / 1e3);
  }

  private static Function<String, Pair> cachalot(String addresses) {
    Client client = Client.builder().agents(addresses).connect();
    return key -> () -> client.acquire(key).release();
  }

  private static Function<String, Pair> curator(String addresses) {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(addresses, new ExponentialBackoffRetry(100, 5));
    client.start();
    return key -> {
      InterProcessMutex mutex = new InterProcessMutex(client, "/" + key);
      return () -> {
        mutex.acquire();
        mutex.release();
      };
    };
  }

  /** Returns the sorted times of all pairs. */
  private static long[] measure(Function<String, Pair> locks, int threads, long duration)
      throws Exception {
    locks.apply("connected").run();
    long countedFrom = System.nanoTime() + duration;
    List<FutureTask<long[]>> results = new ArrayList<>();
    for (int n = 0; n < threads; n++) {
      Pair pair = locks.apply("pair/" + n);
      results.add(start(() -> repeat(pair, countedFrom, duration)));
    }
    List<long[]> times = new ArrayList<>();
    for (FutureTask<long[]> result : results) {
      times.add(result.get());
    }
    return times.stream().flatMapToLong(Arrays::stream).sorted().toArray();
  }

  private static FutureTask<long[]> start(Callable<long[]> work) {
    FutureTask<long[]> result = new FutureTask<>(work);
    Thread thread = new Thread(result);
    thread.setDaemon(true);
    thread.start();
    return result;
  }

  private static long[] repeat(Pair pair, long countedFrom, long duration) throws Exception {
    LongStream.Builder times = LongStream.builder();
    for (long began = System.nanoTime(); began - countedFrom < duration; ) {
      pair.run();
      long ended = System.nanoTime();
      if (began - countedFrom >= 0) {
        times.add(ended - began);
      }
      began = ended;
    }
    return times.build().toArray();
  }
}
