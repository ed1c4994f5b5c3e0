package cachalot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** A real agent on a socket in the given directory. */
final class Agent {
  private final Path socket;
  private final Process process;

  Agent(Path directory) throws IOException {
    socket = directory.resolve("agent.sock");
    process = new ProcessBuilder(System.getProperty("cachalot.program"), "agent", "--bind",
        "127.0.0.1:0", "--bootstrap", "--state-dir", "", "--socket", socket.toString())
        .redirectErrorStream(true).redirectOutput(directory.resolve("log").toFile()).start();
    try (Client client = builder().timeout(Duration.ofSeconds(50)).connect()) {
      client.tryAcquire("ready").orElseThrow().release();
    }
  }

  ClientBuilder builder() {
    return new ClientBuilder(Map.of("CACHALOT_AGENT", socket.toString()));
  }

  /** Sends a signal such as STOP or CONT. */
  void signal(String name) throws IOException, InterruptedException {
    if (!process.isAlive() || new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
        .inheritIO().start().waitFor() != 0) {
      throw new IOException("cannot send " + name + " to the agent");
    }
  }

  /** The signal stops no thread until the main thread is scheduled to take it. */
  void pause() throws IOException, InterruptedException {
    signal("STOP");
    Path status = Path.of("/proc/" + process.pid() + "/status");
    for (int tries = 0; !Files.readString(status).contains("(stopped)"); tries++) {
      if (tries == 20_000) {
        throw new IOException("the agent has not stopped");
      }
      Thread.sleep(1);
    }
  }

  void stop() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }
}
