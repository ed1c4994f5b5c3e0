package cachalot.io;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;

/** A transport through TLS. */
final class TlsTransport extends Transport {
  private final SSLEngine engine;
  private ByteBuffer records = ByteBuffer.allocate(0);

  TlsTransport(SocketChannel channel, SSLEngine engine) {
    super(channel);
    this.engine = engine;
  }

  /** Needs a blocking channel. */
  void shakeHands() throws IOException {
    engine.beginHandshake();
    respond();
    flush();
    while (engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
      fill();
      flush();
    }
  }

  @Override
  void queue(byte[] bytes) throws IOException {
    ByteBuffer plain = ByteBuffer.wrap(bytes);
    do {
      out = withRoom(out, engine.getSession().getPacketBufferSize());
      check(engine.wrap(plain, out));
    } while (plain.hasRemaining());
  }

  @Override
  void fill() throws IOException {
    records = read(records).flip();
    SSLEngineResult result;
    do {
      in = withRoom(in, engine.getSession().getApplicationBufferSize());
      result = check(engine.unwrap(records, in));
      respond();
    } while (records.hasRemaining() && result.getStatus() == SSLEngineResult.Status.OK);
    records.compact();
  }

  /** Does what the handshake, or a later update of its keys, asks for. */
  private void respond() throws IOException {
    while (true) {
      switch (engine.getHandshakeStatus()) {
        case NEED_TASK -> engine.getDelegatedTask().run();
        case NEED_WRAP -> queue(new byte[0]);
        default -> {
          return;
        }
      }
    }
  }

  private static SSLEngineResult check(SSLEngineResult result) throws EOFException {
    if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
      throw new EOFException("the connection was closed");
    }
    return result;
  }
}
