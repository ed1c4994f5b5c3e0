package cachalot.trust;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SocketTrustTest {
  @TempDir
  Path run;

  private static UserPrincipal user(String name) throws IOException {
    return FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName(name);
  }

  private static void assertRefuses(SocketTrust trust, String name) {
    assertThrows(UntrustedException.class, () -> trust.check(user(name)));
  }

  private static boolean givesAway(Path directory) throws IOException {
    try {
      Files.setOwner(directory, user("4242"));
      return true;
    } catch (FileSystemException e) {
      return false;
    }
  }

  @Test
  void rootTheOwnUserAndTheNamedOneAreTrusted() throws IOException {
    SocketTrust trust = new SocketTrust("4242", run.resolve("cachalot"));
    trust.check(user("root"));
    trust.check(Files.getOwner(run));
    trust.check(user("4242"));
    assertRefuses(trust, "4243");
    assertRefuses(new SocketTrust("no such user", run), "4242");
  }

  @Test
  void theOwnerOfTheDirectoryIsTrustedIfOnlyRootCanHaveMadeIt() throws IOException {
    Path directory = Files.createDirectory(run.resolve("cachalot"));
    assumeTrue(givesAway(directory), "only root, outside a user namespace, can change an owner");
    SocketTrust trust = new SocketTrust(null, directory);
    trust.check(user("4242"));
    assertRefuses(new SocketTrust("4243", directory), "4242");
    assertRefuses(
        new SocketTrust(null, Files.createSymbolicLink(run.resolve("link"), directory)), "4242");
    for (String mode : new String[] {"rwxrwx---", "rwx---rwx"}) {
      Files.setPosixFilePermissions(run, PosixFilePermissions.fromString(mode));
      assertRefuses(trust, "4242");
    }
    Files.setPosixFilePermissions(run, PosixFilePermissions.fromString("rwx------"));
    Files.setOwner(run, user("4242"));
    assertRefuses(trust, "4242");
  }
}
