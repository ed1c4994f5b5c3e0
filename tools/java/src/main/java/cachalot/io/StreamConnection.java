package cachalot.io;

import cachalot.core.Core;
import cachalot.core.Link;
import cachalot.core.Target;
import cachalot.json.Fields;
import cachalot.json.JsonReader;
import cachalot.json.JsonWriter;
import cachalot.trust.UntrustedException;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.SocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;

/** A connection to /v1/stream. A separate thread opens it, because a handshake can be slow. */
final class StreamConnection implements Connection {
  private final Endpoint endpoint;
  private final Link link;
  private final Loop loop;
  private final Thread opener = Threads.create("cachalot-dial", this::open);
  private final StringBuilder lines = new StringBuilder();
  private volatile SocketAddress reached;
  private Transport transport;
  private SelectionKey key;
  private boolean isClosed;

  StreamConnection(Endpoint endpoint, Link link, Loop loop) {
    this.endpoint = endpoint;
    this.link = link;
    this.loop = loop;
  }

  Connection start() {
    try {
      opener.start();
    } catch (OutOfMemoryError e) {
      // The process has too many threads. Its present connection may still work.
      fail(e);
    }
    return this;
  }

  private void open() {
    SocketChannel channel = null;
    try {
      channel = endpoint.connect();
      reached = channel.getRemoteAddress();
      Transport upgraded = endpoint.upgrade(channel);
      channel.configureBlocking(false);
      loop.post(core -> opened(core, upgraded));
    } catch (IOException | RuntimeException | Error e) {
      close(channel);
      fail(e);
    }
  }

  private void opened(Core core, Transport upgraded) {
    transport = upgraded;
    if (isClosed) {
      close(transport.channel);
      return;
    }
    try {
      key = transport.channel.register(loop.selector, SelectionKey.OP_READ, this);
      loop.calls.connectionFailure = null;
      core.connected(link, endpoint instanceof LocalEndpoint, endpoint.members());
    } catch (IOException e) {
      fail(e);
    }
  }

  @Override
  public void send(long id, String route, Fields body) {
    lines.append("{\"id\":").append(id).append(",\"route\":\"").append(route);
    JsonWriter.write(body, lines.append("\",\"body\":"));
    lines.append("}\n");
  }

  @Override
  public void flush() {
    if (key == null || isClosed) {
      return;
    }
    try {
      if (lines.length() > 0) {
        transport.queue(lines.toString().getBytes(StandardCharsets.UTF_8));
        lines.setLength(0);
      }
      key.interestOps(SelectionKey.OP_READ | (transport.flush() ? 0 : SelectionKey.OP_WRITE));
    } catch (IOException e) {
      fail(e);
    }
  }

  void receive(Core core) {
    IOException failure = null;
    try {
      transport.fill();
    } catch (IOException e) {
      // TLS can deliver responses and its end together.
      failure = e;
    }
    try {
      for (String line = transport.line(); line != null; line = transport.line()) {
        Fields response = parse(line);
        core.received(link, response.number("id").longValue(),
            response.number("status").intValue(), response.object("body"));
      }
    } catch (IOException e) {
      failure = e;
    }
    if (failure != null) {
      report(core, failure, false);
    }
  }

  private static Fields parse(String line) throws IOException {
    try {
      return JsonReader.parse(line);
    } catch (IllegalArgumentException e) {
      throw new IOException("the agent has sent " + e.getMessage(), e);
    }
  }

  private void fail(Throwable cause) {
    boolean isUntrusted = cause instanceof UntrustedException
        || cause.getCause() instanceof CertificateException || isRefusal(cause);
    loop.post(core -> report(core, cause, isUntrusted));
  }

  private void report(Core core, Throwable cause, boolean isUntrusted) {
    if (!isClosed) {
      loop.calls.connectionFailure = cause;
      link.target = reached == null ? Target.NONE : endpoint.targetOf(reached);
      core.closed(link, describe(cause), isUntrusted);
    }
  }

  /** The JDK shows an alert only in its message. */
  private static boolean isRefusal(Throwable cause) {
    return cause instanceof SSLException && String.valueOf(cause.getMessage())
        .matches(".*Received fatal alert: (?!internal_error).*");
  }

  private String describe(Throwable cause) {
    return endpoint + ": "
        + (isRefusal(cause) ? "the agent refuses this client's certificate: " : "")
        + (cause.getMessage() == null || cause instanceof Error ? cause : cause.getMessage());
  }

  @Override
  public void close() {
    isClosed = true;
    if (transport == null) {
      opener.interrupt();
    } else {
      close(transport.channel);
    }
  }

  private static void close(SocketChannel channel) {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      Threads.log(Level.DEBUG, "cannot close a connection", e);
    }
  }
}
