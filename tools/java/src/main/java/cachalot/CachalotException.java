package cachalot;

import cachalot.core.Reply;
import cachalot.io.Threads;
import java.util.Locale;

/** A call has failed. */
public class CachalotException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Why a call has failed. */
  public enum Reason {
    /** The lock has expired, ended or been released. */
    NOT_HELD,
    /** The lock was revoked, or its agent is leaving. */
    REVOKED,
    /** Waiting would deadlock. */
    DEADLOCK,
    /** No agent has served the call in time. */
    UNAVAILABLE,
    /** An argument is invalid, or an access rule is missing. */
    INVALID,
    /** A file cannot be used, an agent is too old, or it and the client distrust each other. */
    CONFIGURATION,
    /** The client or the watch is closed. */
    CLOSED,
    /** Any other refusal. */
    REFUSED
  }

  /** Why the call has failed. */
  private final Reason reason;
  /** False if nothing was held or written. */
  private final boolean mayHaveTakenEffect;

  CachalotException(String subject, Reply failure) {
    super(Threads.printable(subject + ": " + failure.text()));
    if (failure.cause() != null) {
      initCause(failure.cause());
    }
    reason = switch (failure.outcome()) {
      case "not-held", "revoked", "deadlock", "invalid", "configuration", "closed" ->
          Reason.valueOf(failure.outcome().toUpperCase(Locale.ROOT).replace('-', '_'));
      case "unavailable", "unknown", "busy", "leaving", "withdrawn" -> Reason.UNAVAILABLE;
      case "cancelled" -> Reason.CLOSED;
      default -> Reason.REFUSED;
    };
    mayHaveTakenEffect = failure.isUnknown();
  }

  /** {@return the kind of the failure} */
  public Reason reason() {
    return reason;
  }

  /** {@return false if nothing was held or written} The client undoes an acquire by itself. */
  public boolean mayHaveTakenEffect() {
    return mayHaveTakenEffect;
  }
}
