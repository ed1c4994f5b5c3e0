package cachalot.trust;

import java.io.IOException;

/** An agent cannot be used, and waiting does not help (contract 6.3). */
public final class UntrustedException extends IOException {
  private static final long serialVersionUID = 1;

  public UntrustedException(String message) {
    super(message);
  }
}
