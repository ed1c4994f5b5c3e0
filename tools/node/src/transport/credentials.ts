import { createPrivateKey, X509Certificate } from "node:crypto";
import { lstatSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import {
  type ConnectionOptions, createSecureContext, type DetailedPeerCertificate,
} from "node:tls";
import { CachalotError } from "../errors.js";
import { timeOfDay } from "./clock.js";
import { elements } from "./der.js";
import { RevocationList } from "./revocations.js";

const EXTENSIONS = 0xa3;
// Object identifiers in DER.
const EXTENDED_KEY_USAGE = "551d25";
const SERVER_AUTH = "2b06010505070301";
const CLIENT_AUTH = "2b06010505070302";
// OpenSSL's mark "trusted for serverAuth". Without it, only a root can end a chain.
const TRUST_MARK = Buffer.from("300c300a06082b06010505070301", "hex");
const RSA_BITS_MIN = 2048;
const WEAK_KEY = `an RSA key of less than ${RSA_BITS_MIN} bits`;

export interface Files { cert?: string; key?: string; ca?: string; crl?: string }

interface Settings extends ConnectionOptions {
  /** Throws unless the peer, whose chain the handshake has verified, is an agent. */
  check(peer: DetailedPeerCertificate): void;
}

/** Reads the files for each connection, and keeps the last good ones. */
export class Credentials {
  private lastGood?: Settings;

  constructor(private readonly files: Files) {}

  load(): Settings {
    try {
      this.lastGood = readAll(resolveFolder(this.files));
    } catch (error) {
      if (!this.lastGood) throw new CachalotError("configuration", (error as Error).message);
    }
    return this.lastGood;
  }
}

/** If `cert` is a folder, its files stand in for it and for those that are not set. */
function resolveFolder(files: Files): Files {
  const { cert: folder, key, ca, crl } = files;
  if (!folder || !statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return files;
  const list = join(folder, "crl.pem");
  return {
    cert: join(folder, "client.pem"),
    key: key || join(folder, "client.key"),
    ca: ca || join(folder, "ca.pem"),
    // A broken link is an error, and not the absence of a list.
    crl: crl || (lstatSync(list, { throwIfNoEntry: false }) && list),
  };
}

function readAll({ cert, key, ca, crl }: Files): Settings {
  if (!cert || !key || !ca) {
    throw new Error("an agent at HOST:PORT needs a folder as cert, or else cert, key and ca"
      + (cert ? `; ${cert} is not a folder` : ""));
  }
  const chain = read(cert, "CERTIFICATE", (pem) => new X509Certificate(pem));
  const [privateKey] = read(key, "[A-Z ]*PRIVATE KEY", (pem) => createPrivateKey(pem));
  if (!chain[0].checkPrivateKey(privateKey)) throw new Error(`${key} is not the key of ${cert}`);
  if (isWeak(chain[0])) throw new Error(`${key} is ${WEAK_KEY}`);
  const authorities = read(ca, "CERTIFICATE", (pem) => new X509Certificate(pem));
  const lists = !crl ? [] : read(crl, "X509 CRL", (pem) =>
    new RevocationList(Buffer.from(pem.replace(/-----.*?-----/g, ""), "base64"), authorities));
  return {
    secureContext: createSecureContext({
      minVersion: "TLSv1.3",
      cert: chain.join(""),
      key: privateKey.export({ type: "pkcs8", format: "pem" }),
      ca: authorities.map(asAnchor),
    }),
    rejectUnauthorized: true,
    // A certificate names a member, not a host.
    checkServerIdentity: () => undefined,
    check: (peer) => checkAgent(peer, lists),
  };
}

function read<T>(path: string, label: string, parse: (pem: string) => T): T[] {
  try {
    const text = readFileSync(path, "latin1");
    const begin = `-----BEGIN ${label}-----`;
    const blocks = text.match(new RegExp(`${begin}[^-]*-----END ${label}-----`, "g"));
    if (!blocks || blocks.length !== text.match(new RegExp(begin, "g"))?.length) {
      throw new Error("a PEM block is missing or incomplete");
    }
    return blocks.map(parse);
  } catch (error) {
    throw new Error(`cannot use ${path}: ${(error as Error).message}`);
  }
}

function asAnchor(authority: X509Certificate): string {
  // A root needs no mark, which Bun and Deno cannot read.
  if (authority.subject === authority.issuer) return authority.toString();
  const marked = Buffer.concat([authority.raw, TRUST_MARK]);
  const lines = marked.toString("base64").replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}

function isWeak({ publicKey }: X509Certificate): boolean {
  return (publicKey.asymmetricKeyDetails?.modulusLength ?? RSA_BITS_MIN) < RSA_BITS_MIN;
}

/** Read here, because Deno does not report them. */
function extendedKeyUsages(der: Buffer): string[] {
  const [signed] = elements(elements(der)[0].content);
  return elements(signed.content).filter(({ tag }) => tag === EXTENSIONS)
    .flatMap(({ content }) => elements(elements(content)[0].content))
    .map(({ content }) => elements(content))
    .filter(([name]) => name.content.toString("hex") === EXTENDED_KEY_USAGE)
    .flatMap((fields) => elements(elements(fields[fields.length - 1].content)[0].content))
    .map(({ content }) => content.toString("hex"));
}

function checkAgent(peer: DetailedPeerCertificate, lists: RevocationList[]): void {
  const refuse = (text: string): never => { throw new CachalotError("configuration", text); };
  const usages = extendedKeyUsages(Buffer.from(peer.raw));
  if (![SERVER_AUTH, CLIENT_AUTH].every((usage) => usages.includes(usage))) {
    refuse("the certificate is not that of an agent");
  }
  // A set visits what is added during the loop, and a root, its own issuer, only once.
  const chain = new Set([peer]);
  for (const { raw, issuerCertificate } of chain) {
    const certificate = new X509Certificate(raw);
    if (isWeak(certificate)) refuse(`the agent's chain has ${WEAK_KEY}`);
    // OpenSSL does not look at the dates of an intermediate that ends the chain.
    const [from, to] = [certificate.validFrom, certificate.validTo].map(Date.parse);
    if (from > timeOfDay() || to < timeOfDay()) refuse("the agent's chain is not valid now");
    if (lists.some((list) => list.revokes(certificate))) {
      refuse("the agent's certificate is revoked");
    }
    if (issuerCertificate) chain.add(issuerCertificate);
  }
}
