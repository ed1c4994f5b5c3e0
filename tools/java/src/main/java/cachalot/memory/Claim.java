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
        .map(part -> new Claim(part.text("key"), part.has("mode") ? part.text("mode") : "exclusive",
            part.number("permits").intValue(), Math.max(1, part.number("takes").intValue())))
        .toList();
  }

  boolean fitsBeside(List<Claim> held) {
    return permits > 0
        ? takes + held.stream().mapToInt(Claim::takes).sum() <= permits
        : held.stream().noneMatch(other -> CONFLICTS.get(mode).contains(other.mode));
  }

  boolean allowsWrites() {
    return permits == 0 && (mode.equals("exclusive") || mode.equals("protected-write"));
  }
}
