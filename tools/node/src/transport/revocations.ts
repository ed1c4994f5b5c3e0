import { constants, verify, type X509Certificate } from "node:crypto";
import { type Element, elements } from "./der.js";

const INTEGER = 0x02;
const SEQUENCE = 0x30;

/** Parsed here because Node's `crl` option refuses expired lists and authorities without one. */
export class RevocationList {
  private readonly authority: X509Certificate;
  private readonly serials: Set<string>;

  constructor(der: Buffer, authorities: X509Certificate[]) {
    const [signed, , signature] = elements(elements(der)[0].content);
    const authority = authorities.find((each) =>
      hasSigned(each, signed.whole, signature.content.subarray(1)));
    if (!authority) throw new Error("no trusted authority has signed the revocation list");
    this.authority = authority;
    // The sequences are the algorithm, the issuer and, if there are any, the entries.
    const entries = elements(signed.content).filter(({ tag }) => tag === SEQUENCE).at(2);
    this.serials = new Set(entries ? elements(entries.content).map(serialOf) : []);
  }

  revokes(certificate: X509Certificate): boolean {
    const [signed] = elements(elements(Buffer.from(certificate.raw))[0].content);
    return this.serials.has(serialOf(signed)) && certificate.verify(this.authority.publicKey);
  }
}

function serialOf({ content }: Element): string {
  const serial = elements(content).find(({ tag }) => tag === INTEGER);
  if (!serial) throw new Error("a serial number is missing");
  return serial.content.toString("hex");
}

function hasSigned({ publicKey: key }: X509Certificate, data: Buffer, signature: Buffer): boolean {
  const keys = [{ key }, { key, padding: constants.RSA_PKCS1_PSS_PADDING }];
  return ["sha256", "sha384", "sha512", null].some((digest) => keys.some((each) => {
    try {
      return verify(digest, data, each, signature);
    } catch {
      return false; // The digest or the padding does not suit this type of key.
    }
  }));
}
