package cachalot.io;

import cachalot.core.Link;
import cachalot.core.Target;
import cachalot.trust.UntrustedException;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** One entry of a client's list of agents. Its methods block. */
abstract class Endpoint implements Connection.Dialer {
  private static final byte[] UPGRADE = ("GET /v1/stream HTTP/1.1\r\nHost: cachalot\r\n"
      + "Connection: Upgrade\r\nUpgrade: cachalot-json\r\n\r\n").getBytes(StandardCharsets.UTF_8);

  /** The addresses to try, in this order. There is at least one. */
  abstract List<? extends SocketAddress> addresses() throws IOException;

  /** How many members this entry may stand for. */
  int members() {
    return 1;
  }

  Target targetOf(SocketAddress reached) {
    return Target.NONE;
  }

  /** Checks who has accepted the connection. */
  abstract Transport authenticate(SocketChannel channel) throws IOException;

  @Override
  public final Connection dial(Link link, Loop loop) {
    return new StreamConnection(this, link, loop).start();
  }

  final SocketChannel connect() throws IOException {
    IOException failure = null;
    for (SocketAddress address : addresses()) {
      try {
        return SocketChannel.open(address);
      } catch (IOException e) {
        failure = e;
      }
    }
    throw failure;
  }

  final Transport upgrade(SocketChannel channel) throws IOException {
    Transport transport = authenticate(channel);
    transport.queue(UPGRADE);
    try {
      transport.flush();
    } catch (IOException e) {
      // An alert that explains the failure may have arrived.
      transport.fill();
      throw e;
    }
    String status = awaitLine(transport);
    if (status.startsWith("HTTP/1.1 404")) {
      throw new UntrustedException(
          "the agent has no /v1/stream; the Java client needs agents of 0.13.0 or later");
    } else if (!status.startsWith("HTTP/1.1 101")) {
      throw new IOException("the agent has refused the connection with " + status.strip());
    }
    String header = status;
    while (!header.isBlank()) {
      header = awaitLine(transport);
    }
    return transport;
  }

  private static String awaitLine(Transport transport) throws IOException {
    String line = transport.line();
    while (line == null) {
      transport.fill();
      line = transport.line();
    }
    return line;
  }
}
