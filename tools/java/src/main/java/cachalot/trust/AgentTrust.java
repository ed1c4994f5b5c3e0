package cachalot.trust;

import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CRLException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CRL;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Decides whether a certificate is that of an agent (contract 6.1, 6.2). */
public final class AgentTrust {
  private static final Set<String> SERVER_AND_CLIENT_AUTH =
      Set.of("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");

  private record Revocations(X509CRL list, X509Certificate signer) {}

  private interface Check {
    void run() throws GeneralSecurityException;
  }

  private final List<X509Certificate> authorities;
  private final List<Revocations> revocations = new ArrayList<>();

  AgentTrust(List<X509Certificate> authorities) {
    this.authorities = authorities;
  }

  void add(X509CRL list) throws CRLException {
    X509Certificate signer = authorities.stream()
        .filter(authority -> passes(() -> list.verify(authority.getPublicKey()))).findAny()
        .orElseThrow(() -> new CRLException("no trusted authority has signed the list"));
    revocations.add(new Revocations(list, signer));
  }

  public void check(List<X509Certificate> presented) throws CertificateException {
    List<String> usages = presented.get(0).getExtendedKeyUsage();
    if (usages == null || !usages.containsAll(SERVER_AND_CLIENT_AUTH)) {
      throw new CertificateException("the agent's certificate lacks serverAuth or clientAuth");
    }
    for (X509Certificate certificate : chain(presented)) {
      if (isWeak(certificate.getPublicKey()) || certificate.getSigAlgName().startsWith("SHA1")
          && !authorities.contains(certificate)) {
        throw new CertificateException("the certificate of "
            + certificate.getSubjectX500Principal() + " has a weak key or signature");
      }
      if (revocations.stream().anyMatch(each ->
          each.list.isRevoked(certificate) && isSignedBy(certificate, each.signer))) {
        throw new CertificateException(
            "the certificate of " + certificate.getSubjectX500Principal() + " is revoked");
      }
    }
  }

  /** The verified chain, as far up as the file of authorities continues it. */
  private List<X509Certificate> chain(List<X509Certificate> presented) throws CertificateException {
    X509CertSelector target = new X509CertSelector();
    target.setCertificate(presented.get(0));
    // PKIX checks nothing of an anchor but its signature.
    Set<TrustAnchor> anchors = authorities.stream()
        .filter(authority -> authority.getBasicConstraints() >= 0 || authority.getVersion() == 1)
        .filter(authority -> passes(authority::checkValidity))
        .map(authority -> new TrustAnchor(authority, null)).collect(Collectors.toSet());
    PKIXCertPathBuilderResult result;
    try {
      PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
      parameters.setRevocationEnabled(false);
      parameters.addCertStore(
          CertStore.getInstance("Collection", new CollectionCertStoreParameters(presented)));
      result = (PKIXCertPathBuilderResult) CertPathBuilder.getInstance("PKIX").build(parameters);
    } catch (GeneralSecurityException e) {
      throw new CertificateException(
          "the agent's certificate has expired, or is not from a trusted authority", e);
    }
    List<X509Certificate> chain = new ArrayList<>();
    result.getCertPath().getCertificates().forEach(each -> chain.add((X509Certificate) each));
    X509Certificate next = result.getTrustAnchor().getTrustedCert();
    while (next != null && !chain.contains(next)) {
      X509Certificate issued = next;
      chain.add(issued);
      next = authorities.stream().filter(each -> isSignedBy(issued, each)).findAny().orElse(null);
    }
    return chain;
  }

  static boolean isWeak(PublicKey key) {
    return key instanceof RSAKey rsa && rsa.getModulus().bitLength() < 2048;
  }

  private static boolean isSignedBy(X509Certificate certificate, X509Certificate authority) {
    return passes(() -> certificate.verify(authority.getPublicKey()));
  }

  private static boolean passes(Check check) {
    try {
      check.run();
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
