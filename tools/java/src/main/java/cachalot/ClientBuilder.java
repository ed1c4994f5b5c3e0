package cachalot;

import cachalot.core.Reply;
import cachalot.core.Time;
import cachalot.io.Connection;
import cachalot.io.LocalEndpoint;
import cachalot.io.RemoteEndpoint;
import cachalot.trust.CertificateFiles;
import cachalot.trust.UntrustedException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The settings of a client. Each takes the place of its environment variable. */
public final class ClientBuilder {
  private final Map<String, String> variables;
  private String owner = defaultOwner();
  private long timeout = 10 * Time.SECOND;

  ClientBuilder(Map<String, String> environment) {
    variables = new HashMap<>(environment);
  }

  /**
   * Sets {@code CACHALOT_AGENT}: socket paths and {@code [https://]HOST:PORT}, with commas.
   *
   * @param agents the agents, in the order in which they are tried
   * @return this builder
   */
  public ClientBuilder agents(String agents) {
    return set("CACHALOT_AGENT", agents);
  }

  /**
   * Sets {@code CACHALOT_AGENT_USER}: a further user whose local agent is trusted.
   *
   * @param nameOrNumber the user's name or id
   * @return this builder
   */
  public ClientBuilder agentUser(String nameOrNumber) {
    return set("CACHALOT_AGENT_USER", nameOrNumber);
  }

  /**
   * Sets {@code CACHALOT_CLIENT_CERT}: a PEM file, or the directory of all files.
   *
   * @param fileOrDirectory the certificate, or a directory with {@code client.pem},
   *     {@code client.key}, {@code ca.pem} and optionally {@code crl.pem}
   * @return this builder
   */
  public ClientBuilder certificate(Path fileOrDirectory) {
    return set("CACHALOT_CLIENT_CERT", fileOrDirectory);
  }

  /**
   * Sets {@code CACHALOT_CLIENT_KEY}: the certificate's key.
   *
   * @param file a PEM file
   * @return this builder
   */
  public ClientBuilder key(Path file) {
    return set("CACHALOT_CLIENT_KEY", file);
  }

  /**
   * Sets {@code CACHALOT_CLIENT_CA}: the trusted authorities.
   *
   * @param file a PEM file
   * @return this builder
   */
  public ClientBuilder authorities(Path file) {
    return set("CACHALOT_CLIENT_CA", file);
  }

  /**
   * Sets {@code CACHALOT_CLIENT_CRL}: the authorities' revocation lists.
   *
   * @param file a PEM file
   * @return this builder
   */
  public ClientBuilder revocationLists(Path file) {
    return set("CACHALOT_CLIENT_CRL", file);
  }

  /**
   * Sets the label of this client's locks. The default is {@code HOST:PID}.
   *
   * @param label what others see as the owner, of up to 64 bytes
   * @return this builder
   * @throws IllegalArgumentException if an argument is invalid
   */
  public ClientBuilder owner(String label) {
    owner = Arguments.text("the owner", label, 0, 64);
    return this;
  }

  /**
   * Sets the limit of a call, not counting the wait for a lock. The default is 10 s.
   *
   * @param limit a positive time of up to 24 hours
   * @return this builder
   * @throws IllegalArgumentException if an argument is invalid
   */
  public ClientBuilder timeout(Duration limit) {
    Arguments.require(!limit.isZero(), "the timeout must not be zero");
    timeout = Arguments.upTo("the timeout", limit, Duration.ofDays(1));
    return this;
  }

  /**
   * Reads the certificate's files, and returns a client that connects at its first call.
   *
   * @return a client, which the caller must close
   * @throws IllegalArgumentException if an agent's address is malformed
   * @throws CachalotException if a certificate's file cannot be used
   */
  public Client connect() {
    String agents = get("CACHALOT_AGENT");
    String user = get("CACHALOT_AGENT_USER");
    if (agents == null) {
      String home = variables.getOrDefault("HOME", System.getProperty("user.home"));
      return connect(List.of(new LocalEndpoint(LocalEndpoint.defaultPaths(home), user)));
    }
    List<Connection.Dialer> dialers = new ArrayList<>();
    for (String entry : agents.split(",", -1)) {
      dialers.add(dialer(entry.strip(), user));
    }
    return connect(dialers);
  }

  Client connect(List<Connection.Dialer> agents) {
    return new Client(agents, owner, timeout);
  }

  private Connection.Dialer dialer(String agent, String user) {
    InetSocketAddress address = RemoteEndpoint.parse(agent);
    if (address == null) {
      boolean isPath = agent.contains("/") ? !agent.contains("://") : agent.matches("[^:]+");
      Arguments.require(isPath,
          "the agent \"" + agent + "\" is neither a socket's path nor [https://]HOST:PORT");
      return new LocalEndpoint(List.of(Path.of(agent)), user);
    }
    try {
      return new RemoteEndpoint(address, new CertificateFiles(path("CACHALOT_CLIENT_CERT"),
          path("CACHALOT_CLIENT_KEY"), path("CACHALOT_CLIENT_CA"), path("CACHALOT_CLIENT_CRL")));
    } catch (UntrustedException e) {
      throw new CachalotException(
          agent, Reply.refusal("configuration", e.getMessage()).causedBy(e));
    }
  }

  private ClientBuilder set(String variable, Object value) {
    variables.put(variable, value.toString());
    return this;
  }

  private String get(String variable) {
    String value = variables.get(variable);
    return value == null || value.isEmpty() ? null : value;
  }

  private Path path(String variable) {
    return get(variable) == null ? null : Path.of(get(variable));
  }

  static String defaultOwner() {
    String host;
    try {
      // InetAddress.getLocalHost() would wait for the name server.
      host = Files.readString(Path.of("/proc/sys/kernel/hostname"), StandardCharsets.US_ASCII);
    } catch (IOException e) {
      host = "java";
    }
    return "%.48s:%s".formatted(host.strip(), ProcessHandle.current().pid());
  }
}
