package cachalot;

import cachalot.json.Fields;

/**
 * Something that has happened to a lock.
 *
 * @param kind {@code granted}, {@code wanted}, {@code gave-up}, {@code delay-ended},
 *     {@code revoked}, {@code value-set}, {@code released}, {@code lost}, {@code expired} or
 *     {@code session-ended}. After {@code missed}, events are missing: read the locks again
 * @param key the lock's key
 * @param token the grant's token, or zero
 * @param owner the label of the holder or waiter
 * @param value the new value, after {@code value-set}
 */
public record Event(String kind, String key, long token, String owner, String value) {
  static Event of(Fields event) {
    return new Event(event.text("event"), event.text("key"),
        event.has("token") ? Long.parseLong(event.text("token")) : 0,
        event.text("owner"), event.text("value"));
  }
}
