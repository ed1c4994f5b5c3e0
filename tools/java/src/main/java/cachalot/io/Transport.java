package cachalot.io;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/** Lines of text on a channel, which may be blocking or not. All buffers are kept for writing. */
class Transport {
  private static final int CHUNK = 32 * 1024;
  private static final int LONGEST_LINE = 64 * 1024 * 1024;

  final SocketChannel channel;
  ByteBuffer in = ByteBuffer.allocate(2 * CHUNK);
  ByteBuffer out = ByteBuffer.allocate(2 * CHUNK);

  private int lineStart;
  private int scanned;

  Transport(SocketChannel channel) {
    this.channel = channel;
  }

  static ByteBuffer withRoom(ByteBuffer buffer, int room) {
    return buffer.remaining() >= room
        ? buffer : ByteBuffer.allocate(2 * (buffer.position() + room)).put(buffer.flip());
  }

  void queue(byte[] bytes) throws IOException {
    out = withRoom(out, bytes.length).put(bytes);
  }

  /** Returns whether everything that was queued is written. */
  final boolean flush() throws IOException {
    if (out.position() > 0) {
      try {
        channel.write(out.flip());
      } finally {
        out.compact();
      }
    }
    return out.position() == 0;
  }

  /** Reads from the channel once. */
  void fill() throws IOException {
    in = read(in);
  }

  final ByteBuffer read(ByteBuffer buffer) throws IOException {
    ByteBuffer roomy = withRoom(buffer, CHUNK);
    if (channel.read(roomy) < 0) {
      throw new EOFException("the connection was closed");
    }
    return roomy;
  }

  /** The next line that has arrived, or null. */
  final String line() throws IOException {
    byte[] bytes = in.array();
    while (scanned < in.position()) {
      if (bytes[scanned++] == '\n') {
        String line = new String(bytes, lineStart, scanned - lineStart, StandardCharsets.UTF_8);
        lineStart = scanned;
        return line;
      }
    }
    if (lineStart > 0) {
      in.flip().position(lineStart).compact();
      scanned -= lineStart;
      lineStart = 0;
    }
    if (scanned > LONGEST_LINE) {
      throw new IOException("a response is too long");
    }
    return null;
  }
}
