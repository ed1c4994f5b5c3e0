package cachalot.io;

import cachalot.core.Link;
import cachalot.json.Fields;

/** Carries the requests of one link. Only the loop's thread calls it. */
public interface Connection {
  /** Opens connections to one agent. */
  interface Dialer {
    /** Returns at once, and posts the link's events to the loop. */
    Connection dial(Link link, Loop loop);

    /** Looks the agent's name up in the background, if it has one. */
    default void prepare() {}

    /** Starts a lookup, and counts the addresses that are known or were at the last dial. */
    default int recount() {
      return 1;
    }
  }

  void send(long id, String route, Fields body);

  /** Called after each batch of requests. */
  default void flush() {}

  void close();
}
