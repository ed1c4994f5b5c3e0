package cachalot.core;

import cachalot.json.Fields;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/** One connection to an agent, its open requests and its signs of life. */
public final class Link {
  private static final long UNREADY_INTERVAL = 100 * Time.MILLISECOND;
  private static final long LONGEST_ROUND_TRIP = 500 * Time.MILLISECOND;
  /** With so many locks in open renewals, the client is behind (4.2). */
  private static final int BEHIND_FROM = 512;
  /** With so many, further locks wait for their renewal (4.3). */
  private static final int MOST_RENEWING = 4096;
  /** The next renewal would wait behind the requests that follow the last one answered. */
  private static final int MOST_AHEAD = 1024;
  private static final long DEFERRED_INTERVAL = Time.SECOND;

  private record Request(Lane lane, long sentAt, Consumer<Reply> handler) {}

  /** The agent's place in the client's list. */
  public final int agent;
  /** The host sets it before {@link Core#closed}. */
  public Target target = Target.NONE;
  final Core core;
  final long dialedAt;
  boolean isLocal;
  /** The latest answer to a hello, or null. */
  Fields hello;

  private final Map<Long, Request> open = new LinkedHashMap<>();
  private final int[] openByLane = new int[Lane.values().length];
  private long lastId;
  private long lastAnsweredId;
  /** The number of locks that open renewals list. */
  private int renewing;
  private long acquireAt = Time.LONG_AGO;
  private long greetedAt;
  private long roundTrip;
  private long silentSince = Time.NEVER;
  private long unreadySince = Time.LONG_AGO;

  Link(Core core, int agent) {
    this.core = core;
    this.agent = agent;
    this.dialedAt = core.now;
  }

  /** A closed client binds its locks over TLS too, so that its exit frees them (1.3). */
  boolean bindsLocks() {
    return isLocal || core.isClosed;
  }

  boolean hasRoom(Lane lane) {
    return openByLane[lane.ordinal()] < lane.limit;
  }

  long send(Lane lane, String route, Fields body, Consumer<Reply> handler) {
    open.put(++lastId, new Request(lane, core.now, handler));
    openByLane[lane.ordinal()]++;
    core.host.send(this, lastId, route, body);
    return lastId;
  }

  /** Sends a renewal that lists this number of locks. */
  void renew(String route, int count, Fields body, Consumer<Reply> handler) {
    renewing += count;
    send(Lane.RENEWALS, route, body, reply -> {
      renewing -= count;
      handler.accept(reply);
    });
  }

  boolean hasRoomForRenewals() {
    return renewing < MOST_RENEWING;
  }

  /** Whether a new acquire may be sent now. If so, it counts as sent. */
  boolean admitAcquire() {
    if (renewing >= BEHIND_FROM || lastId - lastAnsweredId >= MOST_AHEAD) {
      if (core.now < acquireAt) {
        return false;
      }
      acquireAt = core.now + DEFERRED_INTERVAL;
    }
    return true;
  }

  void receive(long id, int status, Fields body) {
    Request request = open.remove(id);
    if (request == null) {
      return;
    }
    openByLane[request.lane.ordinal()]--;
    lastAnsweredId = Math.max(lastAnsweredId, id);
    if (isGreeting()) {
      silentSince = core.now;
    }
    Reply reply = new Reply(status, body, this, request.sentAt);
    if (reply.is("leaving")) {
      unreadySince = Time.LONG_AGO;
    }
    request.handler.accept(reply);
  }

  void abort() {
    open.values().forEach(request -> request.handler.accept(Reply.BROKEN));
    open.clear();
  }

  void greet() {
    greetedAt = core.now;
    silentSince = core.now;
    send(Lane.RENEWALS, "hello", new Fields(), this::greeted);
  }

  private void greeted(Reply reply) {
    if (reply == Reply.BROKEN) {
      return;
    }
    hello = reply.body();
    silentSince = Time.NEVER;
    roundTrip = Math.min(core.now - greetedAt, LONGEST_ROUND_TRIP);
    unreadySince = hello.flag("ready") ? Time.NEVER : Math.min(unreadySince, core.now);
    core.links.greeted(this, reply);
  }

  private boolean isGreeting() {
    return silentSince != Time.NEVER;
  }

  boolean isReady() {
    return unreadySince == Time.NEVER;
  }

  boolean isAnswering() {
    return hello != null && core.now < silentAt();
  }

  boolean isSameMember(Link other) {
    return other.hello != null && hello.text("id").equals(other.hello.text("id"));
  }

  /** Rule 3.2. */
  long patience() {
    long eighth = core.promiseLengths.earliest() / 8;
    return Math.min(Math.max(eighth, 100 * Time.MILLISECOND), Time.SECOND) + 2 * roundTrip;
  }

  long greetAt() {
    if (hello == null || isGreeting()) {
      return Time.NEVER;
    }
    return greetedAt + (isReady() ? patience() : UNREADY_INTERVAL);
  }

  long silentAt() {
    return silentSince + patience();
  }

  long unreadyAt() {
    return unreadySince + patience();
  }
}
