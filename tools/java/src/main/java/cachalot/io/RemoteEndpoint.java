package cachalot.io;

import cachalot.core.Target;
import cachalot.trust.CertificateFiles;
import cachalot.trust.UntrustedException;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An agent at HOST:PORT. */
public final class RemoteEndpoint extends Endpoint {
  private static final Pattern ADDRESS =
      Pattern.compile("(?:https://)?(?:\\[([^]]+)]|([^\\s:/\\[\\]]+)):(\\d{1,5})/?");

  private final InetSocketAddress address;
  private final Resolver resolver;
  private final CertificateFiles files;

  public RemoteEndpoint(InetSocketAddress address, CertificateFiles files) {
    this.address = address;
    this.files = files;
    resolver = new Resolver(() -> List.of(InetAddress.getAllByName(address.getHostString())));
  }

  /** Returns null unless the text is [https://]HOST:PORT. */
  public static InetSocketAddress parse(String text) {
    Matcher parts = ADDRESS.matcher(text);
    int port = parts.matches() ? Integer.parseInt(parts.group(3)) : 0;
    return port < 1 || port > 65535
        ? null : InetSocketAddress.createUnresolved(parts.group(parts.start(1) < 0 ? 2 : 1), port);
  }

  @Override
  public void prepare() {
    resolver.prepare();
  }

  @Override
  public int recount() {
    return resolver.recount();
  }

  @Override
  List<InetSocketAddress> addresses() throws IOException {
    return resolver.next().stream()
        .map(each -> new InetSocketAddress(each, address.getPort())).toList();
  }

  @Override
  int members() {
    return resolver.known().size();
  }

  @Override
  Target targetOf(SocketAddress reached) {
    InetAddress host = ((InetSocketAddress) reached).getAddress();
    // For the wildcard address, the JDK connects to one of this machine's.
    return new Target(host.getHostAddress(), resolver.known().stream()
        .filter(each -> each.getClass() == host.getClass() && !each.isAnyLocalAddress())
        .map(InetAddress::getHostAddress).toList());
  }

  @Override
  Transport authenticate(SocketChannel channel) throws IOException {
    try {
      files.reload();
    } catch (UntrustedException e) {
      Threads.log(Level.WARNING, e.getMessage() + "; using the last good files", null);
    }
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    String host = address.getHostString();
    String serverName = host.matches("[0-9.]+|.*:.*") ? null : host.replaceFirst("\\.$", "");
    TlsTransport transport =
        new TlsTransport(channel, TlsEngines.create(files.lastGood(), serverName));
    transport.shakeHands();
    return transport;
  }

  @Override
  public String toString() {
    return address.getHostString() + ":" + address.getPort();
  }
}
