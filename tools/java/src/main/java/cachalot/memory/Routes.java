package cachalot.memory;

import cachalot.json.Fields;
import java.util.List;
import java.util.Map;

/** The routes and fields that the agent in memory knows. It refuses all others. */
final class Routes {
  private static final String CLAIM = "key mode permits takes";
  private static final String WHO = "secret first_caller";
  private static final String ACQUIRE = CLAIM + " also idempotency_key " + WHO;
  private static final String GRANT = "key token " + WHO;
  private static final Map<String, String> FIELDS = Map.ofEntries(
      Map.entry("hello", ""),
      Map.entry("acquire", ACQUIRE + " ttl release_on_disconnect wait owner holding delay"),
      Map.entry("cancel", ACQUIRE),
      Map.entry("renew", GRANT + " ttl release_on_disconnect new_secret"),
      Map.entry("renew-many", WHO + " locks release_on_disconnect"),
      Map.entry("notices", WHO + " wait"),
      Map.entry("release", GRANT + " heir lost"),
      Map.entry("detach", GRANT),
      Map.entry("value", GRANT + " value stays number"),
      Map.entry("verify", "key token"),
      Map.entry("revoke", "key reason"),
      Map.entry("lock", "key"),
      Map.entry("locks", "prefix"),
      Map.entry("events", "key prefix cursor wait"),
      Map.entry("withdraw", "id"));

  private Routes() {}

  static boolean isKnown(String route, Fields body) {
    return FIELDS.containsKey(route) && haveOnly(List.of(body), FIELDS.get(route))
        && haveOnly(body.objects("also"), CLAIM)
        && haveOnly(body.objects("locks"), "key token ttl");
  }

  private static boolean haveOnly(List<Fields> objects, String names) {
    // A copy with only these fields may have another order, but is shorter only if it lacks one.
    return objects.stream().allMatch(
        each -> each.only(names.split(" ")).toString().length() == each.toString().length());
  }
}
