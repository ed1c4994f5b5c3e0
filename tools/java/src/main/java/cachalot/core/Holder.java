package cachalot.core;

/** The application's side of one acquire. It gets either a grant or a failure. */
public interface Holder {
  void granted(Lease lease);

  void failed(Reply failure);

  /** After the grant, possibly several times: the application must stop using the lock. */
  void stop(Reply cause);

  /** Whether a drain serves the acquire. */
  default boolean outlastsDrain() {
    return false;
  }
}
