package cachalot.memory;

import cachalot.json.Fields;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** One key of a request, and how it is to be held. */
record Claim(String key, String mode, int permits, int takes) {
  private static final Map<String, Set<String>> CONFLICTS = Map.of(
      "exclusive",
      Set.of("exclusive", "protected-write", "shared", "concurrent-write", "concurrent-read"),
      "protected-write", Set.of("exclusive", "protected-write", "shared", "concurrent-write"),
      "shared", Set.of("exclusive", "protected-write", "concurrent-write"),
      "concurrent-write", Set.of("exclusive", "protected-write", "shared"),
      "concurrent-read", Set.of("exclusive"),
      "null", Set.of());

  static List<Claim> of(Fields acquire) {
    return Stream.concat(Stream.of(acquire), acquire.objects("also").stream())
        .map(Claim::read).toList();
  }

  private static Claim read(Fields part) {
    int permits = part.number("permits").intValue();
    int takes = part.has("takes") ? part.number("takes").intValue() : Math.min(permits, 1);
    String mode = part.has("mode") ? part.text("mode") : "exclusive";
    return new Claim(part.text("key"), mode, permits, takes);
  }

  /** The client has checked the rest. */
  boolean isValid() {
    return permits == 0 || mode.equals("exclusive");
  }

  /** {@code other} is the newcomer, whose size counts. */
  boolean fitsBeside(Claim other) {
    return permits > 0 || other.permits > 0
        ? permits > 0 && takes + other.takes <= other.permits
        : !CONFLICTS.get(mode).contains(other.mode);
  }

  boolean includes(Claim other) {
    return other.permits == 0 && CONFLICTS.get(mode).containsAll(CONFLICTS.get(other.mode));
  }

  boolean allowsWrites() {
    return permits == 0 && (mode.equals("exclusive") || mode.equals("protected-write"));
  }
}
