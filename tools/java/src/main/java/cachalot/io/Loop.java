package cachalot.io;

import cachalot.core.Core;
import cachalot.core.Host;
import cachalot.core.Link;
import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.json.Fields;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The thread that runs one client's core and does its I/O. An interrupt would close a channel for
 * all its users, so the application's threads only post tasks.
 */
public final class Loop implements Host {
  /** The selector's timeout does not count a suspend. */
  private static final long LONGEST_SLEEP = 250 * Time.MILLISECOND;
  private static final int TASKS_PER_TURN = 1024;

  public final Helpers helpers = new Helpers();
  final Selector selector;

  private final List<Connection.Dialer> agents;
  private final Thread thread = Threads.create("cachalot", this::run);
  private final Core core;
  private final RetryLog retries;
  private final Map<Link, Connection> connections = new HashMap<>();
  private final Queue<Consumer<Core>> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isAsleep = new AtomicBoolean();
  private final Result<Boolean> settled = new Result<>();
  private final ReentrantLock afterEnd = new ReentrantLock();
  private final SecureRandom secureRandom = new SecureRandom();
  private boolean isClosed;
  private volatile boolean hasEnded;

  public Loop(List<Connection.Dialer> agents, long timeout) {
    this.agents = agents;
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    retries = new RetryLog(timeout);
    core = new Core(this, agents.size(), timeout);
    thread.start();
  }

  /** Runs a task with the core, in the order of the calls. Any thread may call this. */
  public void post(Consumer<Core> task) {
    tasks.add(task);
    if (isAsleep.get() && isAsleep.getAndSet(false)) {
      selector.wakeup();
    }
    if (hasEnded) {
      runLateTasks();
    }
  }

  /** Posts a task that answers once. */
  public Result<Reply> call(BiConsumer<Core, Consumer<Reply>> task) {
    Result<Reply> result = new Result<>();
    post(any -> task.accept(core, result::complete));
    return result;
  }

  public void close() {
    post(any -> {
      isClosed = true;
      core.close();
    });
  }

  /** After {@link #close}: returns whether all locks are released in time. */
  public boolean awaitClosed(long nanos) {
    boolean isSettled = settled.join(nanos) != null;
    if (hasEnded) {
      Threads.awaitEnd(thread);
    }
    return isSettled;
  }

  private void run() {
    long wake = Time.NEVER;
    while (!isClosed || core.isBusy()) {
      try {
        sleep(wake);
        wake = turn();
      } catch (IOException | RuntimeException | Error e) {
        // Without this thread, holders would not be told to stop.
        Threads.log(Level.ERROR, "unexpected failure", e);
        LockSupport.parkNanos(10 * Time.MILLISECOND);
        wake = 0;
      }
    }
    connections.values().forEach(Connection::close);
    try {
      selector.close();
    } catch (IOException e) {
      Threads.log(Level.DEBUG, "cannot close the selector", e);
    }
    hasEnded = true;
    runLateTasks();
    helpers.close().forEach(Threads::awaitEnd);
    settled.complete(true);
  }

  private void sleep(long wake) throws IOException {
    long duration = Math.min(wake - Clock.SYSTEM.now(), LONGEST_SLEEP);
    isAsleep.set(true);
    // Code in a container of applications may interrupt any thread.
    Thread.interrupted();
    if (duration <= 0 || !tasks.isEmpty()) {
      isAsleep.set(false);
      selector.selectNow();
    } else {
      selector.select(wake >= Time.NEVER ? 0 : duration / Time.MILLISECOND + 1);
      isAsleep.set(false);
    }
  }

  private long turn() {
    core.advance(Clock.SYSTEM.now());
    for (SelectionKey key : selector.selectedKeys()) {
      ((StreamConnection) key.attachment()).receive(core);
    }
    selector.selectedKeys().clear();
    for (int i = 0; i < TASKS_PER_TURN && !tasks.isEmpty(); i++) {
      tasks.remove().accept(core);
    }
    long wake = core.settle();
    connections.values().forEach(Connection::flush);
    if (isClosed && core.isBusy() && core.isSettled()) {
      settled.complete(true);
    }
    return wake;
  }

  /** A closed core that holds nothing refuses every call at once, and without I/O. */
  private void runLateTasks() {
    afterEnd.lock();
    try {
      while (!tasks.isEmpty()) {
        tasks.remove().accept(core);
      }
    } finally {
      afterEnd.unlock();
    }
  }

  @Override
  public void dial(Link link) {
    connections.put(link, agents.get(link.agent).dial(link, this));
  }

  @Override
  public void hangUp(Link link) {
    connections.remove(link).close();
  }

  @Override
  public void send(Link link, long id, String route, Fields body) {
    Connection connection = connections.get(link);
    if (connection != null) {
      connection.send(id, route, body);
    }
  }

  @Override
  public String name(int agent) {
    return agents.get(agent).toString();
  }

  @Override
  public String random() {
    byte[] bytes = new byte[16];
    secureRandom.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  @Override
  public void retrying(String cause) {
    retries.add(cause, Clock.SYSTEM.now());
  }
}
