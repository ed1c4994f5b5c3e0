package cachalot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.module.ModuleFinder;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jar on the module path. */
final class ModuleTest {
  private static Path locationOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  @Test
  void onlyTheApiIsExported() throws Exception {
    assertEquals("[cachalot]", ModuleFinder.of(locationOf(Client.class)).find("cachalot")
        .orElseThrow().descriptor().exports().toString());
  }

  @Test
  void theFirstExampleNeedsOnlyTheRequiredModules(@TempDir Path directory) throws Exception {
    ProcessBuilder example = new ProcessBuilder(System.getProperty("java.home") + "/bin/java",
        "-XX:TieredStopAtLevel=1", "-p", locationOf(Client.class).toString(),
        "--limit-modules", "cachalot", "--add-modules", "cachalot",
        "-cp", locationOf(ModuleTest.class).toString(), "First").inheritIO();
    example.environment().put("CACHALOT_AGENT", directory.resolve("agent.sock").toString());
    Agent agent = new Agent(directory);
    Process process = example.start();
    try {
      assertEquals(0, process.waitFor());
    } finally {
      process.destroyForcibly();
      agent.stop();
    }
  }
}
