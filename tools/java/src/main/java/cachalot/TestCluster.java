package cachalot;

import cachalot.core.Reply;
import cachalot.json.Fields;
import cachalot.memory.MemoryAgent;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** A test double: real clients beside an agent in memory. It has no access rules. */
public final class TestCluster implements AutoCloseable {
  private final MemoryAgent agent = new MemoryAgent();
  private final List<Client> clients = new CopyOnWriteArrayList<>();

  /** Starts a cluster without locks. */
  public TestCluster() {}

  /**
   * Connects a client, which stands for one process.
   *
   * @return a new client, which is closed with this cluster
   */
  public synchronized Client connect() {
    // Processes have different owners, and a delay spares only the owner that has lost the lock.
    String owner = ClientBuilder.defaultOwner() + (clients.isEmpty() ? "" : clients.size());
    Client client = new ClientBuilder(Map.of()).owner(owner).connect(List.of(agent));
    clients.add(client);
    return client;
  }

  /**
   * Makes the holders of a key lose it. When this returns, they are told to stop.
   *
   * @param key the lock's key
   * @throws IllegalStateException if the key is not held
   */
  public void lose(String key) {
    List<Fields> notices = agent.lose(Arguments.key(key));
    if (notices.isEmpty()) {
      throw new IllegalStateException(key + " is not held");
    }
    for (Client client : clients) {
      client.call((core, done) -> {
        notices.forEach(core::notice);
        done.accept(Reply.OK);
      });
    }
  }

  /** Closes all clients, without waiting for their holders. */
  @Override
  public void close() {
    clients.forEach(Client::beginClosing);
  }
}
