package cachalot.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** One key. The rules by which it admits requests are in engine/locks/README.md. */
final class Entry {
  final String key;
  final List<Grant> holders = new ArrayList<>();
  final List<Grant> waiters = new ArrayList<>();
  String value = "";
  boolean valueStays;
  /** How many delays run. */
  int delays;
  /** It need not wait for them. */
  String exemptOwner = "";

  Entry(String key) {
    this.key = key;
  }

  boolean isInUse() {
    return !holders.isEmpty() || !waiters.isEmpty() || delays > 0 || valueStays;
  }

  boolean isHeldBy(Grant grant) {
    return holders.stream().anyMatch(grant::holds);
  }

  boolean agreesOnPermits(Grant grant) {
    List<Grant> users = holders.isEmpty() ? waiters : holders;
    return users.isEmpty()
        || (users.get(0).on(key).permits() > 0) == (grant.on(key).permits() > 0);
  }

  boolean blocks(Grant holder, Grant grant) {
    boolean isExcused = grant.holds(holder) && grant.on(key).permits() == 0;
    return !isExcused && !holder.on(key).fitsBeside(grant.on(key));
  }

  boolean admits(Grant grant) {
    return delays == 0 && hasRoom(grant);
  }

  boolean admitsAtOnce(Grant grant) {
    if (!agreesOnPermits(grant) || !hasRoom(grant)) {
      return false;
    } else if (ownGrants(grant).anyMatch(own -> own.on(key).includes(grant.on(key)))) {
      return true;
    } else if (delays > 0) {
      return !exemptOwner.isEmpty() && exemptOwner.equals(grant.owner());
    }
    return waiters.isEmpty() || mayBypass(grant) && countBypassers() == 0;
  }

  void enqueue(Grant grant) {
    if (mayBypass(grant)) {
      waiters.add(countBypassers(), grant);
      grant.bypassed.add(key);
    } else {
      waiters.add(grant);
    }
  }

  private Stream<Grant> ownGrants(Grant grant) {
    return holders.stream().filter(grant::holds);
  }

  private boolean hasRoom(Grant grant) {
    int taken = holders.stream().mapToInt(each -> each.on(key).takes()).sum();
    return taken + grant.on(key).takes() <= grant.on(key).permits()
        && holders.stream().noneMatch(each -> blocks(each, grant))
        && ownGrants(grant).allMatch(own -> own.mustRelease == null);
  }

  private int countBypassers() {
    return (int) waiters.stream().filter(each -> each.bypassed.contains(key)).count();
  }

  private boolean mayBypass(Grant grant) {
    return ownGrants(grant).anyMatch(own ->
        grant.on(key).permits() > 0 || countBypassers() == waiters.size()
            || waiters.stream().anyMatch(each -> !own.on(key).fitsBeside(each.on(key))));
  }
}
