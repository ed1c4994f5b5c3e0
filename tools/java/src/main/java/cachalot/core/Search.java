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
  private final int agents;
  private final Backoff pauses = new Backoff(50 * Time.MILLISECOND, 400 * Time.MILLISECOND);
  private final Map<Integer, Backoff> handshakeLimits = new HashMap<>();
  private final Set<Link> attempts = new HashSet<>();
  private int next;
  private int failures;
  private long dialAt = Time.LONG_AGO;

  Search(Core core, int agents, int first) {
    this.core = core;
    this.agents = agents;
    this.next = first;
  }

  /** Dials if that is due, and returns when it is due again. */
  long advance() {
    if (dialAt <= core.now) {
      dialAt = core.now + HEAD_START;
      for (int skipped = 0; skipped < agents; skipped++) {
        int agent = next++ % agents;
        if (makeRoom(agent)) {
          attempts.add(core.links.dial(agent));
          break;
        }
      }
    }
    return dialAt;
  }

  private boolean makeRoom(int agent) {
    List<Link> links = core.links.to(agent);
    if (links.size() < LINKS_PER_AGENT) {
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
    core.links.blame(oldest, "agent " + (agent + 1) + " of the list does not answer");
    return true;
  }

  /** The link has failed or answered. If the search goes on, that counts as a failure. */
  void ended(Link link) {
    if (attempts.remove(link)) {
      dialAt = core.now + (++failures % agents == 0 ? pauses.take() : 0);
    }
  }
}
