import cachalot.core.Adoption;
import cachalot.core.Core;
import cachalot.core.Holder;
import cachalot.core.Host;
import cachalot.core.Lease;
import cachalot.core.Link;
import cachalot.core.Reply;
import cachalot.core.Terms;
import cachalot.core.Time;
import cachalot.json.Fields;
import cachalot.json.JsonReader;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The core adapter of tests/conformance/README.md. */
public final class CoreAdapter implements Host {
  private final Core core;
  private final List<Link> dialed = new ArrayList<>();
  private final Map<Link, Integer> links = new LinkedHashMap<>();
  private final Map<String, Use> uses = new LinkedHashMap<>();
  private final Map<Number, Runnable> watches = new HashMap<>();
  private final List<Fields> sends = new ArrayList<>();
  private final List<Fields> results = new ArrayList<>();
  private final List<String> causes = new ArrayList<>();
  private long randomWords;
  private long wake = Time.NEVER;

  /** The application's use of one key. */
  private final class Use implements Holder {
    private final Consumer<Reply> answer;
    private Runnable giveUp;
    private Lease lease;
    private boolean isStopped;

    Use(Fields event) {
      answer = answer(event);
      uses.put(event.text("key"), this);
    }

    @Override
    public void granted(Lease granted) {
      lease = granted;
      answer.accept(new Reply(200, new Fields(), null, 0));
    }

    @Override
    public void failed(Reply failure) {
      answer.accept(failure);
    }

    @Override
    public void stop(Reply cause) {
      isStopped = true;
    }
  }

  private CoreAdapter(int agents) {
    core = new Core(this, agents, 10 * Time.SECOND);
  }

  public static void main(String[] arguments) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    CoreAdapter adapter = null;
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      Fields input = JsonReader.parse(line);
      Fields output = new Fields();
      double nowMs = input.number("now_ms").doubleValue();
      long now = adapter != null && nowMs == milliseconds(adapter.wake)
          ? adapter.wake : Math.round(nowMs * Time.MILLISECOND);
      if (adapter != null) {
        adapter.core.advance(now);
      }
      for (Fields event : input.objects("events")) {
        if (event.text("event").equals("start")) {
          adapter = new CoreAdapter(event.number("agents").intValue());
          adapter.core.advance(now);
          output.with("client", "Java");
        } else if (event.text("event").equals("measure")) {
          output.with("entries", countEntries(adapter.core, new IdentityHashMap<>()));
        } else {
          adapter.apply(event);
        }
      }
      out.println(adapter.describe(output));
    }
  }

  /** Of all collections that the core's objects refer to. */
  private static long countEntries(Object value, Map<Object, Boolean> seen) {
    if (value == null || seen.put(value, true) != null) {
      return 0;
    } else if (value instanceof Map<?, ?> map) {
      return countEntries(map.keySet(), seen) + countEntries(map.values(), seen);
    } else if (value instanceof Collection<?> parts) {
      return parts.stream().mapToLong(part -> 1 + countEntries(part, seen)).sum();
    }
    long count = 0;
    for (Class<?> type = value.getClass(); type.getPackageName().equals("cachalot.core");
        type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        field.setAccessible(true);
        try {
          count += countEntries(field.get(value), seen);
        } catch (IllegalAccessException e) {
          throw new IllegalStateException(e);
        }
      }
    }
    return count;
  }

  private void apply(Fields event) {
    Use use = uses.get(event.text("key"));
    Fields key = event.only("key");
    switch (event.text("event")) {
      case "connected" ->
          core.connected(link(event), event.flag("local"), event.number("addresses").intValue());
      case "closed" -> core.closed(link(event), event.text("text"), event.flag("untrusted"));
      case "reply" -> core.received(link(event), event.number("id").longValue(),
          event.number("status").intValue(), event.object("body"));
      case "acquire" -> acquire(event);
      case "release" -> release(uses.remove(event.text("key")), event);
      case "write" -> use.lease.write(event.only("value"), answer(event));
      case "get" -> core.read("lock", key, answer(event));
      case "revoke" -> core.revoke(key.with("reason", "conformance"), answer(event));
      case "watch" -> watches.put(event.number("call"), core.watch(key, answer(event)));
      case "unwatch" -> watches.remove(event.number("call")).run();
      case "detach" ->
          uses.remove(event.text("key")).lease.detach(time(event, "ttl_ms"), answer(event));
      case "adopt" -> adopt(event);
      case "close" -> core.close();
      default -> throw new IllegalArgumentException(event.toString());
    }
  }

  private void acquire(Fields event) {
    Use use = new Use(event);
    use.giveUp = core.acquire(terms(event),
        event.has("wait_ms") ? time(event, "wait_ms") : Time.NEVER,
        event.has("holding") ? List.of(uses.get(event.text("holding")).lease) : List.of(),
        use)::cancel;
  }

  private void adopt(Fields event) {
    Use use = new Use(event);
    Adoption adoption = core.adopt(terms(event), event, use);
    use.giveUp = () -> adoption.abort(Reply.refusal("cancelled", "the adoption was given up"));
  }

  private void release(Use use, Fields event) {
    if (use.lease != null) {
      use.lease.release(event.has("heir") ? event.text("heir") : null, answer(event));
    } else {
      use.giveUp.run();
    }
  }

  private Consumer<Reply> answer(Fields event) {
    return reply -> results.add(event.only("call").with(reply.body().only("text", "secret"))
        .with("outcome", reply.isOk() ? "ok" : Outcomes.of(reply.outcome(), reply.isUnknown())));
  }

  private Fields describe(Fields output) {
    wake = core.settle();
    Fields locks = new Fields();
    uses.forEach((key, use) -> {
      if (use.lease != null) {
        locks.with(key, Fields.of("token", use.lease.token()).with("stop", use.isStopped)
            .with("valid_until_ms", milliseconds(use.lease.promise().deadline())));
      }
    });
    List<Fields> wanted = new ArrayList<>();
    links.forEach((link, id) -> wanted.add(Fields.of("link", id).with("agent", link.agent)));
    output.with("wake_ms", wake < Time.NEVER ? milliseconds(wake) : JsonNull.NULL)
        .with("links", wanted).with("locks", locks)
        .with("sends", List.copyOf(sends)).with("results", List.copyOf(results))
        .with("retrying", List.copyOf(causes));
    causes.clear();
    sends.clear();
    results.clear();
    return output;
  }

  private enum JsonNull {
    NULL;

    @Override
    public String toString() {
      return "null";
    }
  }

  private Link link(Fields event) {
    return dialed.get(event.number("link").intValue() - 1);
  }

  private static Terms terms(Fields event) {
    return new Terms(
        event.only("key"), new Fields(), time(event, "ttl_ms"), time(event, "hold_ms"));
  }

  private static long time(Fields event, String name) {
    return Math.round(event.number(name).doubleValue() * Time.MILLISECOND);
  }

  private static double milliseconds(long time) {
    return (double) time / Time.MILLISECOND;
  }

  @Override
  public void dial(Link link) {
    dialed.add(link);
    links.put(link, dialed.size());
  }

  @Override
  public void hangUp(Link link) {
    Integer id = links.remove(link);
    sends.removeIf(request -> request.number("link").equals(id));
  }

  @Override
  public void send(Link link, long id, String route, Fields body) {
    sends.add(
        Fields.of("link", links.get(link)).with("id", id).with("route", route).with("body", body));
  }

  @Override
  public String name(int agent) {
    return "agent " + agent;
  }

  @Override
  public String random() {
    return "random%016d".formatted(++randomWords);
  }

  @Override
  public void retrying(String cause) {
    causes.add(cause);
  }
}
