package cachalot.io;

import cachalot.trust.SocketTrust;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import jdk.net.ExtendedSocketOptions;

/** An agent on a Unix socket. */
public final class LocalEndpoint extends Endpoint {
  private static final Path SYSTEM_DIRECTORY = Path.of("/run/cachalot");
  private static final String DEFAULT_NAME = "7946.sock";

  private final List<Path> paths;
  private final SocketTrust trust;

  /** Uses the first of the paths that has an agent. The user may be null. */
  public LocalEndpoint(List<Path> paths, String agentUser) {
    this.paths = paths;
    trust = new SocketTrust(agentUser, SYSTEM_DIRECTORY);
  }

  /** The sockets of this user's agent, and then that of root's. */
  public static List<Path> defaultPaths(String home) {
    try {
      return defaultPaths((Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid"), home);
    } catch (IOException | UnsupportedOperationException e) {
      return defaultPaths(0, home);
    }
  }

  static List<Path> defaultPaths(int uid, String home) {
    Path system = SYSTEM_DIRECTORY.resolve(DEFAULT_NAME);
    return uid == 0 ? List.of(system) : List.of(
        Path.of("/run/user", Integer.toUnsignedString(uid), "cachalot", DEFAULT_NAME),
        Path.of(home, ".cachalot", DEFAULT_NAME), system);
  }

  @Override
  List<UnixDomainSocketAddress> addresses() {
    return paths.stream().map(UnixDomainSocketAddress::of).toList();
  }

  @Override
  Transport authenticate(SocketChannel channel) throws IOException {
    trust.check(channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user());
    return new Transport(channel);
  }

  @Override
  public String toString() {
    return paths.stream().map(Path::toString).collect(Collectors.joining(" or "));
  }
}
