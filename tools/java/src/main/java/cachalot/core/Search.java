package cachalot.core;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The order and pace of dialing, during one search for a connection (3.6). */
final class Search {
  private static final long HEAD_START = 400 * Time.MILLISECOND;
  private static final int LINKS_PER_AGENT = 3;

  private final Core core;
  private final int[] addresses;
  private final int first;
  private final Backoff pauses = new Backoff(50 * Time.MILLISECOND, 400 * Time.MILLISECOND);
  private final Map<Integer, Backoff> handshakeLimits = new HashMap<>();
  private final Set<Link> attempts = new HashSet<>();
  /** The agents of this round that have had their turn, and the addresses of the next. */
  private int agentsDone;
  private int addressesDone;
  private long dialAt = Time.LONG_AGO;

  Search(Core core, int[] addresses, int first) {
    this.core = core;
    this.addresses = addresses;
    this.first = first;
  }

  /** Dials if that is due, and returns when it is due again. */
  long advance() {
    while (dialAt <= core.now) {
      int agent = (first + agentsDone) % addresses.length;
      if (++addressesDone >= addresses[agent]) {
        addressesDone = 0;
        agentsDone = (agentsDone + 1) % addresses.length;
      }
      if (makeRoom(agent)) {
        attempts.add(core.links.dial(agent));
        dialAt = core.now + HEAD_START;
      } else {
        goOn();
      }
    }
    return dialAt;
  }

  private boolean makeRoom(int agent) {
    List<Link> links = core.links.to(agent);
    if (links.stream().filter(Link::isAnswering).count() >= addresses[agent]) {
      addresses[agent] = Math.max(addresses[agent], core.host.recount(agent));
      return false;
    } else if (links.size() < LINKS_PER_AGENT) {
      return true;
    }
    Link oldest = links.get(links.get(0) == core.links.current ? 1 : 0);
    Backoff limit = handshakeLimits.computeIfAbsent(
        agent, any -> new Backoff(1500 * Time.MILLISECOND, 6 * Time.SECOND));
    if (core.now - oldest.dialedAt < limit.peek()) {
      return false;
    }
    limit.take();
    attempts.remove(oldest);
    core.links.drop(oldest);
    core.links.blameSilence(agent);
    return true;
  }

  /** The link has failed or answered. If the search goes on, that counts as a failure. */
  void ended(Link link) {
    if (attempts.remove(link)) {
      goOn();
    }
  }

  private void goOn() {
    dialAt = core.now + (agentsDone == 0 && addressesDone == 0 ? pauses.take() : 0);
  }
}
