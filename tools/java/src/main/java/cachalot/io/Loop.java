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
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The thread that runs one client's core and does its I/O. An interrupt would close a channel for
 * all its users, so the application's threads only post tasks.
 *
 * <p>A step that throws, as on a full heap, may leave the core in any state. The thread then tells
 * every holder to stop, fails every open call, and goes on with a new core.
 */
public final class Loop implements Host {
  /** The selector's timeout does not count a suspend. */
  private static final long LONGEST_SLEEP = 250 * Time.MILLISECOND;
  private static final long RECOVERY_PAUSE = 50 * Time.MILLISECOND;
  private static final Reply NOT_AWAITED = Reply.failure("unavailable",
      "the call did not wait for the cluster, because a leadership of this client is in danger "
          + "and its work must return", true);
  private static final int TASKS_PER_TURN = 1024;

  public final Helpers helpers = new Helpers();
  final Selector selector;
  final OpenCalls calls = new OpenCalls();
  /** The terms whose leadership is in danger. */
  private final AtomicInteger dangers = new AtomicInteger();

  private final List<Connection.Dialer> agents;
  private final Thread thread = Threads.create("cachalot", this::run);
  private final long timeout;
  private final RetryLog retries;
  private final Map<Link, Connection> connections = new HashMap<>();
  private final Queue<Consumer<Core>> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isAsleep = new AtomicBoolean();
  private final Result<Boolean> settled = new Result<>();
  private final Result<Boolean> drained = new Result<>();
  private final ReentrantLock afterEnd = new ReentrantLock();
  private final SecureRandom secureRandom = new SecureRandom();
  private Core core;
  private boolean isPrepared;
  private boolean isClosed;
  /** What the thread has yet to recover from, or null. */
  private volatile Throwable failure;
  private volatile boolean hasEnded;

  public Loop(List<Connection.Dialer> agents, long timeout) {
    this.agents = agents;
    this.timeout = timeout;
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
    call(task, result::complete);
    return result;
  }

  /** The same with a listener, which must not block. It is answered again if it throws. */
  public void call(BiConsumer<Core, Consumer<Reply>> task, Consumer<Reply> done) {
    OpenCalls.Call call = calls.add(done);
    post(any -> {
      if (!call.isAnswered()) {
        task.accept(core, call);
      }
    });
  }

  /**
   * Like {@link #call(BiConsumer)}, but while a leadership is in danger, the answer does not wait
   * for the cluster. The request then goes on in the background.
   */
  public Result<Reply> callUntilDanger(BiConsumer<Core, Consumer<Reply>> task) {
    Result<Reply> result = new Result<>();
    OpenCalls.Call call = calls.add(result::complete);
    post(any -> {
      if (!call.isAnswered()) {
        task.accept(core, call);
        call.endsInDanger = true;
        answerIfInDanger(call);
      }
    });
    return result;
  }

  /** One more leadership is in danger, until {@link #endDanger}. Any thread may call this. */
  public void beginDanger() {
    dangers.incrementAndGet();
    try {
      post(any -> calls.snapshot().forEach(this::answerIfInDanger));
    } catch (Error e) {
      // The recovery answers every open call.
      fail(e);
    }
  }

  public void endDanger() {
    dangers.decrementAndGet();
  }

  private void answerIfInDanger(OpenCalls.Call call) {
    if (call.endsInDanger && dangers.get() > 0) {
      call.accept(NOT_AWAITED);
    }
  }

  /**
   * Reports that a release or a withdrawal could not be posted, so that the core would renew a lock
   * for nobody. This needs no memory.
   */
  public void fail(Throwable cause) {
    failure = cause;
    selector.wakeup();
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

  /** After {@link Core#drain}: waits for a limited time until every release is answered. */
  public void awaitDrained(long nanos) {
    drained.join(nanos);
  }

  private void run() {
    while (true) {
      try {
        if (failure != null) {
          recover();
        }
        if (hasEnded || serve()) {
          end();
          return;
        }
      } catch (Throwable e) {
        // Any call here could fail too, if only by loading a class.
        failure = failure == null ? e : failure;
      }
    }
  }

  /** Returns true when the client has ended, and false after {@link #fail}. */
  private boolean serve() throws IOException {
    for (long wake = 0; !isClosed || core.isBusy(); wake = turn()) {
      sleep(wake);
      if (failure != null) {
        return false;
      }
    }
    return true;
  }

  /** Each step can be repeated, because the heap may still be full. */
  private void recover() {
    Throwable cause = failure;
    try {
      // The + operator would initialize classes of the JDK, which a full heap breaks for good.
      String text = "the client has given up its locks and calls after ".concat(cause.toString());
      List<OpenCalls.Call> open = calls.snapshot();
      try {
        core.discard(Reply.refusal("not-held", text).causedBy(cause));
      } finally {
        for (OpenCalls.Call call : open) {
          call.accept(Reply.failure("unavailable", text, true).causedBy(cause));
        }
      }
      if (!hasEnded) {
        replaceCore();
      }
      failure = null;
      Threads.log(Level.ERROR, text, cause);
    } finally {
      Thread.interrupted();
      LockSupport.parkNanos(RECOVERY_PAUSE);
    }
  }

  private void replaceCore() {
    closeConnections();
    selector.selectedKeys().clear();
    Core next = new Core(this, agents.size(), timeout);
    next.advance(Clock.SYSTEM.now());
    next.succeed(core);
    core = next;
  }

  private void closeConnections() {
    for (Connection connection : connections.values()) {
      connection.close();
    }
    connections.clear();
  }

  private void end() {
    hasEnded = true;
    closeConnections();
    try {
      selector.close();
    } catch (IOException e) {
      Threads.log(Level.DEBUG, "cannot close the selector", e);
    }
    runLateTasks();
    drained.complete(true);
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
    if (core.isDrained()) {
      drained.complete(true);
    }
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
    if (!isPrepared) {
      isPrepared = true;
      agents.stream().skip(1).forEach(Connection.Dialer::prepare);
    }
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
  public int recount(int agent) {
    return agents.get(agent).recount();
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
