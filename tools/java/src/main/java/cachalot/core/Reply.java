package cachalot.core;

import cachalot.json.Fields;

/** A response, or a failure in the same form with the status 0 and perhaps a cause. */
public record Reply(int status, Fields body, Link link, long sentAt, Throwable cause) {
  public static final Reply OK = new Reply(200, Fields.of("outcome", "ok"), null, 0);
  static final Reply BROKEN = failure("unavailable", "the connection has ended", true);
  public static final Reply CLOSED = refusal("closed", "the client is closed");
  public static final Reply DRAINING =
      refusal("closed", "the client is draining, and starts no new wait; it grants further locks "
          + "only to a holder, which can name its lock in LockOptions.holding");
  public static final Reply EXPIRED = refusal("not-held", "the lock was not renewed in time");
  public static final Reply HELD_TOO_LONG =
      refusal("not-held", "the lock has reached its maximum hold");

  public Reply(int status, Fields body, Link link, long sentAt) {
    this(status, body, link, sentAt, null);
  }

  public static Reply failure(String outcome, String text, boolean isUnknown) {
    Fields body = Fields.of("outcome", outcome).with("text", text);
    return new Reply(0, body.with("effect", isUnknown ? "unknown" : "refused"), null, 0);
  }

  public static Reply refusal(String outcome, String text) {
    return failure(outcome, text, false);
  }

  static Reply revoked(Fields report) {
    Fields why = report.object("must_release");
    return refusal("revoked",
        "the lock must be released: " + why.text("reason") + " (" + why.text("text") + ")");
  }

  public Reply causedBy(Throwable failure) {
    return new Reply(status, body, link, sentAt, failure);
  }

  public String outcome() {
    return body.text("outcome");
  }

  public String text() {
    return body.text("text");
  }

  public boolean isOk() {
    return status == 200;
  }

  public boolean is(String outcome) {
    return outcome().equals(outcome);
  }

  /** Of a failure: whether the request may have taken effect. */
  public boolean isUnknown() {
    return !body.text("effect").equals("refused");
  }

  boolean isTransient() {
    return this == BROKEN || status == 408 || status == 429 || status >= 500;
  }
}
