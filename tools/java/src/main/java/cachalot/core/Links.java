package cachalot.core;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Chooses the connection in use (3.2). */
final class Links {
  /** The connection in use, or null. */
  Link current;

  private final Core core;
  /** For each agent, how many addresses its name has. */
  private final int[] addresses;
  /** Oldest first, with {@link #current}. */
  private final List<Link> all = new ArrayList<>();
  private final Map<Integer, String> problems = new TreeMap<>();
  private final Set<Integer> distrusted = new HashSet<>();
  private final Set<Map.Entry<Integer, String>> distrustedAddresses = new HashSet<>();
  /** Null while the connection is good or not needed. */
  private Search search;
  private int afterLastUsed;
  private long dialNotBefore = Time.LONG_AGO;

  Links(Core core, int agents) {
    this.core = core;
    addresses = new int[agents];
    Arrays.fill(addresses, 1);
  }

  /** Sends the hellos and opens the connections that are due, and returns when the next are. */
  long settle() {
    boolean isBusy = core.isBusy();
    long wake = isBusy ? troubleAt() : Time.NEVER;
    if (wake <= core.now) {
      wake = search();
    } else if (search != null) {
      search = null;
      problems.clear();
      distrusted.clear();
      distrustedAddresses.clear();
      List.copyOf(all).stream().filter(link -> link != current).forEach(this::drop);
    }
    if (!isBusy) {
      return wake;
    }
    for (Link link : all) {
      if (link.greetAt() <= core.now) {
        link.greet();
      }
      wake = Math.min(wake, link.greetAt());
    }
    return search == null ? Math.min(wake, troubleAt()) : wake;
  }

  private long troubleAt() {
    if (current == null) {
      return Time.LONG_AGO;
    }
    // Slow hellos lengthen the patience, but not the promises.
    long longestStall = Math.max(core.promiseLengths.earliest() / 8 * 3, 200 * Time.MILLISECOND);
    long stalledAt =
        core.renewals.unansweredSince() + Math.min(2 * current.patience(), longestStall);
    long wantsOtherAt =
        core.membership.isPinned() ? Time.NEVER : Math.min(stalledAt, current.unreadyAt());
    return Math.min(wantsOtherAt, current.silentAt());
  }

  private long search() {
    if (search == null) {
      search = new Search(core, addresses, afterLastUsed);
    }
    core.membership.searching();
    return core.now < dialNotBefore ? dialNotBefore : search.advance();
  }

  Link dial(int agent) {
    Link link = new Link(core, agent);
    all.add(link);
    core.host.dial(link);
    return link;
  }

  List<Link> to(int agent) {
    return all.stream().filter(link -> link.agent == agent).toList();
  }

  void connected(Link link, boolean isLocal, int count) {
    if (all.contains(link)) {
      addresses[link.agent] = count;
      link.isLocal = isLocal;
      link.greet();
    }
  }

  void greeted(Link link, Reply reply) {
    distrusted.remove(link.agent);
    distrustedAddresses.removeIf(each -> each.getKey() == link.agent);
    String refusal = reply.isOk() ? core.membership.refusal(link) : reply.text();
    if (refusal != null) {
      closed(link, refusal, false);
      return;
    }
    if (link != current && isBetter(link)) {
      take(link);
    } else if (link != current && isDuplicate(link)) {
      drop(link);
    }
    if (link == current) {
      core.membership.use(link);
    }
    if (!link.isReady()) {
      blame(link, "the agent " + link.hello.text("name") + " is not ready"
          + (reply.text().isEmpty() ? "" : ": " + reply.text()));
    }
    if (search != null) {
      search.ended(link);
    }
  }

  private boolean isBetter(Link link) {
    return current == null || !current.isAnswering()
        || link.isReady() && !link.isSameMember(current);
  }

  private boolean isDuplicate(Link link) {
    return all.stream().anyMatch(other -> other != link && link.isSameMember(other));
  }

  private void take(Link link) {
    if (current != null) {
      drop(current);
    }
    current = link;
    afterLastUsed = link.agent + 1;
    core.moved();
  }

  void closed(Link link, String text, boolean isUntrusted) {
    if (!all.contains(link)) {
      return;
    }
    if (link == current) {
      dialNotBefore = link.dialedAt + 50 * Time.MILLISECOND;
      current = null;
    }
    drop(link);
    blame(link, text);
    if (search != null) {
      search.ended(link);
    }
    List<String> family = link.target.family();
    addresses[link.agent] = Math.max(addresses[link.agent], family.size());
    if (isUntrusted) {
      distrustedAddresses.add(Map.entry(link.agent, link.target.address()));
    } else {
      distrustedAddresses.remove(Map.entry(link.agent, link.target.address()));
    }
    if (isUntrusted && family.stream()
        .allMatch(each -> distrustedAddresses.contains(Map.entry(link.agent, each)))) {
      distrusted.add(link.agent);
    } else {
      distrusted.remove(link.agent);
    }
    if (current == null && distrusted.size() == addresses.length) {
      distrusted.clear();
      distrustedAddresses.clear();
      core.abortAll(Reply.refusal("configuration", problem()));
    }
  }

  void drop(Link link) {
    all.remove(link);
    core.host.hangUp(link);
    link.abort();
  }

  void blameSilence(int agent) {
    core.host.retrying(
        problems.computeIfAbsent(agent, any -> core.host.name(agent) + " does not answer"));
  }

  private void blame(Link link, String text) {
    problems.put(link.agent, text.strip());
    core.host.retrying(text);
  }

  /** Why no agent could be used (2.7). */
  String problem() {
    return problems.isEmpty() ? "no agent has answered" : String.join("; ", problems.values());
  }
}
