package cachalot.core;

import cachalot.json.Fields;

/** What the core asks of its surroundings. No method may call back into the core. */
public interface Host {
  /** Opens a connection, and later reports {@link Core#connected} or {@link Core#closed}. */
  void dial(Link link);

  void hangUp(Link link);

  void send(Link link, long id, String route, Fields body);

  /** How many addresses the name of an agent has by now. It does not wait for a lookup. */
  default int recount(int agent) {
    return 1;
  }

  /** The address of an agent, for messages. */
  String name(int agent);

  /** A word of at least 16 characters that cannot be guessed. */
  String random();

  /** Something has failed, and will be tried again. */
  void retrying(String cause);
}
