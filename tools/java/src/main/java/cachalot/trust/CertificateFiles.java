package cachalot.trust;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/** The PEM files of a client (contract section 6). */
public final class CertificateFiles {
  /** What the files held at one time. */
  public record Credentials(List<X509Certificate> chain, PrivateKey key, AgentTrust trust) {}

  private final Path certificate;
  private final Path key;
  private final Path authorities;
  private final Path lists;
  private final boolean areListsOptional;
  private volatile Credentials lastGood;

  /** Reads the files. The certificate may be a directory, and any other path null. */
  public CertificateFiles(Path certificate, Path key, Path authorities, Path lists)
      throws UntrustedException {
    Path directory = certificate != null && Files.isDirectory(certificate) ? certificate : null;
    this.certificate = directory == null ? certificate : directory.resolve("client.pem");
    this.key = orDefault(key, directory, "client.key");
    this.authorities = orDefault(authorities, directory, "ca.pem");
    this.lists = orDefault(lists, directory, "crl.pem");
    areListsOptional = lists == null;
    if (this.certificate == null || this.key == null || this.authorities == null) {
      throw new UntrustedException("an agent at HOST:PORT needs a certificate, its key and the"
          + " authorities: set CACHALOT_CLIENT_CERT to their directory, or also _KEY and _CA");
    }
    lastGood = read();
  }

  private static Path orDefault(Path file, Path directory, String name) {
    return file == null && directory != null ? directory.resolve(name) : file;
  }

  /** Reads the files again. If that fails, {@link #lastGood} stays as it is. */
  public void reload() throws UntrustedException {
    lastGood = read();
  }

  public Credentials lastGood() {
    return lastGood;
  }

  private Credentials read() throws UntrustedException {
    Path file = certificate;
    try {
      List<X509Certificate> chain = certificates(file);
      file = key;
      PrivateKey privateKey = PrivateKeys.read(file, chain.get(0).getPublicKey());
      file = authorities;
      AgentTrust trust = new AgentTrust(certificates(file));
      file = lists;
      if (!areListsOptional || file != null && Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
        for (Pem pem : Pem.read(file, "X509 CRL")) {
          trust.add((X509CRL) factory().generateCRL(new ByteArrayInputStream(pem.bytes())));
        }
      }
      return new Credentials(chain, privateKey, trust);
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      String cause =
          e instanceof FileSystemException ? "it is missing or unreadable" : e.getMessage();
      throw new UntrustedException("cannot use " + file + ": " + cause);
    }
  }

  private static List<X509Certificate> certificates(Path file)
      throws IOException, GeneralSecurityException {
    List<X509Certificate> found = new ArrayList<>();
    for (Pem pem : Pem.read(file, "CERTIFICATE")) {
      found.add(
          (X509Certificate) factory().generateCertificate(new ByteArrayInputStream(pem.bytes())));
    }
    return found;
  }

  private static CertificateFactory factory() throws GeneralSecurityException {
    return CertificateFactory.getInstance("X.509");
  }
}
