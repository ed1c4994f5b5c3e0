package cachalot.core;

import cachalot.json.Fields;
import java.nio.charset.StandardCharsets;

/**
 * What an acquire asks for.
 *
 * @param claim the fields that a cancellation repeats: key, mode, permits, takes and also
 * @param labels owner and delay
 * @param hold the minimum hold, or zero
 * @param maxHold the maximum hold, or {@link Time#NEVER}
 */
public record Terms(Fields claim, Fields labels, long ttl, long hold, long maxHold) {
  static final long SHORTEST_TTL = 100 * Time.MILLISECOND;

  public Terms {
    ttl = Math.min(ttl, Math.max(maxHold, SHORTEST_TTL));
  }

  public Terms(Fields claim, Fields labels, long ttl, long hold) {
    this(claim, labels, ttl, hold, Time.NEVER);
  }

  Fields key() {
    return claim.only("key", "key_base64");
  }

  int keyBytes() {
    return claim.text("key").getBytes(StandardCharsets.UTF_8).length;
  }

  /** Rule 1.10. */
  long firstTtl() {
    return Math.min(ttl, Time.MINUTE);
  }

  long longestTtl() {
    return Math.max(ttl, hold);
  }

  /** Whether a request on this link has {@code release_on_disconnect} (1.5, 7.2). */
  boolean isBoundOn(Link link) {
    return link.bindsLocks() && hold == 0;
  }

  boolean isWithin(String scope) {
    return claim.text("key").startsWith(scope)
        && claim.objects("also").stream().allMatch(other -> other.text("key").startsWith(scope));
  }
}
