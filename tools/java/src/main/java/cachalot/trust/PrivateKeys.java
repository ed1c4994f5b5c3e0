package cachalot.trust;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.ECKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;

/** Reads the key of a certificate. */
final class PrivateKeys {
  private static final byte[] VERSION = {2, 1, 0};
  private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d0101010500");
  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");
  private static final int OCTET_STRING = 0x04;
  private static final int SEQUENCE = 0x30;

  private PrivateKeys() {}

  static PrivateKey read(Path file, PublicKey certified)
      throws IOException, GeneralSecurityException {
    Pem pem = Pem.read(file, "PRIVATE KEY").get(0);
    if (pem.label().contains("ENCRYPTED") || pem.text().contains("ENCRYPTED")) {
      throw new InvalidKeyException("the key has a password");
    }
    if (AgentTrust.isWeak(certified)) {
      throw new InvalidKeyException("an RSA key needs at least 2048 bits");
    }
    Signature signature = Signature.getInstance(switch (certified.getAlgorithm()) {
      case "RSA" -> "SHA256withRSA";
      case "EC" -> "SHA256withECDSA";
      default -> "Ed25519";
    });
    try {
      PrivateKey key = KeyFactory.getInstance(certified.getAlgorithm())
          .generatePrivate(new PKCS8EncodedKeySpec(pkcs8(pem, certified)));
      signature.initSign(key);
      signature.update(VERSION);
      byte[] proof = signature.sign();
      signature.initVerify(certified);
      signature.update(VERSION);
      if (signature.verify(proof)) {
        return key;
      }
    } catch (GeneralSecurityException e) {
      throw new InvalidKeyException("it is not the certificate's RSA, ECDSA or Ed25519 key", e);
    }
    throw new InvalidKeyException("the key does not match the certificate");
  }

  /** The JDK reads only PKCS#8, which is a traditional key and the name of its algorithm. */
  private static byte[] pkcs8(Pem pem, PublicKey certified)
      throws IOException, GeneralSecurityException {
    if (pem.label().equals("PRIVATE KEY")) {
      return pem.bytes();
    }
    byte[] algorithm = der(SEQUENCE, RSA);
    if (certified instanceof ECKey ec) {
      AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
      curve.init(ec.getParams());
      algorithm = der(SEQUENCE, EC, curve.getEncoded());
    }
    return der(SEQUENCE, VERSION, algorithm, der(OCTET_STRING, pem.bytes()));
  }

  private static byte[] der(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    int size = content.size();
    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(tag);
    if (size > 0xff) {
      element.write(0x82);
      element.write(size >> 8);
    } else if (size > 0x7f) {
      element.write(0x81);
    }
    element.write(size);
    element.writeBytes(content.toByteArray());
    return element.toByteArray();
  }
}
