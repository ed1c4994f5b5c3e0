import cachalot.Client;
import java.io.BufferedReader;
import java.io.InputStreamReader;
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
 * the figures of one turn, and of another for each line of its input.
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
    long duration = (long) (Double.parseDouble(arguments[3]) * 1e9);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    do {
      runTurn(locks, Integer.parseInt(arguments[2]), duration);
    } while (input.readLine() != null);
  }

  private static Function<String, Pair> cachalot(String addresses) {
    Client client = Client.builder().agents(addresses).connect();
    return key -> () -> client.acquire(key).release();
  }

  private static Function<String, Pair> curator(String addresses) {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(addresses, new ExponentialBackoffRetry(100, 5));
    client.start();
    start(() -> keepAwake(client));
    return key -> {
      InterProcessMutex mutex = new InterProcessMutex(client, "/" + key);
      return () -> {
        mutex.acquire();
        mutex.release();
      };
    };
  }

  /**
   * ZooKeeper 3.8.0 can overlook a request until another arrives (ZOOKEEPER-4537). A single thread
   * would then wait for its session's next ping, which takes longer than a turn.
   */
  private static Void keepAwake(CuratorFramework client) throws Exception {
    while (true) {
      Thread.sleep(100);
      client.checkExists().inBackground().forPath("/");
    }
  }

  private static void runTurn(Function<String, Pair> locks, int threads, long duration)
      throws Exception {
    long began = System.nanoTime();
    List<FutureTask<long[]>> results = new ArrayList<>();
    for (int n = 0; n < threads; n++) {
      Pair pair = locks.apply("pair/" + n);
      results.add(start(() -> repeat(pair, began + duration)));
    }
    List<long[]> times = new ArrayList<>();
    for (FutureTask<long[]> result : results) {
      times.add(result.get());
    }
    double seconds = (System.nanoTime() - began) / 1e9;
    long[] all = times.stream().flatMapToLong(Arrays::stream).sorted().toArray();
    System.out.printf(Locale.ROOT,
        "{\"pairs\": %d, \"pairs_per_s\": %.1f, \"p50_us\": %.1f, \"p99_us\": %.1f}%n", all.length,
        all.length / seconds, all[all.length / 2] / 1e3, all[(int) (all.length * 0.99)] / 1e3);
  }

  private static <T> FutureTask<T> start(Callable<T> work) {
    FutureTask<T> result = new FutureTask<>(work);
    Thread thread = new Thread(result);
    thread.setDaemon(true);
    thread.start();
    return result;
  }

  /** Returns the times of its pairs, of which there is at least one. */
  private static long[] repeat(Pair pair, long end) throws Exception {
    LongStream.Builder times = LongStream.builder();
    long began = System.nanoTime();
    do {
      pair.run();
      long ended = System.nanoTime();
      times.add(ended - began);
      began = ended;
    } while (began - end < 0);
    return times.build().toArray();
  }
}
