/** Reduces the client's causes of failure to the outcomes of the suite. */
final class Outcomes {
  private Outcomes() {}

  static String of(String cause, boolean isUnknown) {
    return isUnknown ? "unknown" : switch (cause) {
      case "held", "timed-out", "not-held", "cancelled" -> cause;
      case "revoked" -> "not-held";
      default -> "refused";
    };
  }
}
