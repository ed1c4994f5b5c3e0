package cachalot.core;

import java.util.List;

/**
 * The address of a failed attempt, and all that its name has in that IP family.
 * The other family leads to the same agents, or to none, as ::1 of localhost often does.
 */
public record Target(String address, List<String> family) {
  public static final Target NONE = new Target("", List.of());
}
