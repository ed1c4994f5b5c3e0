package cachalot.trust;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;

/** Decides whose agent may be used on a Unix socket (contract section 6). */
public final class SocketTrust {
  private final String namedUser;
  private final Path runDirectory;

  /** The user is a name, a number or null. The directory is that of the system's agent. */
  public SocketTrust(String namedUser, Path runDirectory) {
    this.namedUser = namedUser;
    this.runDirectory = runDirectory;
  }

  public void check(UserPrincipal peer) throws IOException {
    if (!peer.equals(user("0")) && !peer.equals(Files.getOwner(Path.of("/proc/self")))
        && !peer.equals(namedUser == null ? packagedUser() : user(namedUser))) {
      throw new UntrustedException("the agent runs as the user " + peer.getName()
          + "; to trust that user, set CACHALOT_AGENT_USER");
    }
  }

  private static UserPrincipal user(String name) throws UntrustedException {
    try {
      return FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName(name);
    } catch (IOException e) {
      throw new UntrustedException("the agent's user " + name + " does not exist");
    }
  }

  /** The owner of the directory if only root can have made it, or null. */
  private UserPrincipal packagedUser() throws IOException {
    if (!Files.isDirectory(runDirectory, LinkOption.NOFOLLOW_LINKS)) {
      return null;
    }
    PosixFileAttributes parent =
        Files.readAttributes(runDirectory.getParent(), PosixFileAttributes.class);
    boolean isRootsAlone = parent.owner().equals(user("0"))
        && !parent.permissions().contains(PosixFilePermission.GROUP_WRITE)
        && !parent.permissions().contains(PosixFilePermission.OTHERS_WRITE);
    return isRootsAlone ? Files.getOwner(runDirectory) : null;
  }
}
