package cachalot.core;

/** The shares of a connection's 12,000 open requests (4.1), in the order of their urgency. */
enum Lane {
  /** Also hellos and the poll for notices, which are sent even if it is full. */
  RENEWALS(900),
  HOLDERS(2000),
  OTHERS(2000),
  WAITS(7000);

  final int limit;

  Lane(int limit) {
    this.limit = limit;
  }
}
