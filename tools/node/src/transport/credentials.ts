import { createPrivateKey, X509Certificate } from "node:crypto";
import { lstatSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import * as tls from "node:tls";
import { CachalotError } from "../errors.js";
import { RevocationList } from "./revocations.js";

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
// OpenSSL's mark "trusted for serverAuth". Without it, only a root can end a chain.
const TRUST_MARK = Buffer.from("300c300a06082b06010505070301", "hex");

export interface Files { cert?: string; key?: string; ca?: string; crl?: string }

/** Reads the files for each connection, and keeps the last good ones. */
export class Credentials {
  private lastGood?: tls.ConnectionOptions;

  constructor(private readonly files: Files) {}

  load(): tls.ConnectionOptions {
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

function readAll({ cert, key, ca, crl }: Files): tls.ConnectionOptions {
  if (!cert || !key || !ca) {
    throw new Error("an agent at HOST:PORT needs a folder as cert, or else cert, key and ca"
      + (cert ? `; ${cert} is not a folder` : ""));
  }
  const chain = read(cert, "CERTIFICATE", (pem) => new X509Certificate(pem));
  const [privateKey] = read(key, "[A-Z ]*PRIVATE KEY", (pem) => createPrivateKey(pem));
  if (!chain[0].checkPrivateKey(privateKey)) throw new Error(`${key} is not the key of ${cert}`);
  const authorities = read(ca, "CERTIFICATE", (pem) => new X509Certificate(pem));
  const lists = !crl ? [] : read(crl, "X509 CRL", (pem) =>
    new RevocationList(Buffer.from(pem.replace(/-----.*?-----/g, ""), "base64"), authorities));
  return {
    secureContext: tls.createSecureContext({
      minVersion: "TLSv1.3",
      cert: chain.join(""),
      key: privateKey.export({ type: "pkcs8", format: "pem" }),
      ca: authorities.map(asAnchor),
    }),
    rejectUnauthorized: true,
    checkServerIdentity: (_, peer) => checkAgent(peer as tls.DetailedPeerCertificate, lists),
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

function asAnchor({ raw }: X509Certificate): string {
  const lines = Buffer.concat([raw, TRUST_MARK]).toString("base64").replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}

function checkAgent(peer: tls.DetailedPeerCertificate, lists: RevocationList[]): Error | undefined {
  if (![SERVER_AUTH, CLIENT_AUTH].every((usage) => peer.ext_key_usage?.includes(usage))) {
    return new CachalotError("configuration", "the certificate is not that of an agent");
  }
  // A set visits what is added during the loop, and a root, its own issuer, only once.
  const chain = new Set([peer]);
  for (const { raw, issuerCertificate } of chain) {
    if (lists.some((list) => list.revokes(new X509Certificate(raw)))) {
      return new CachalotError("configuration", "the agent's certificate is revoked");
    }
    if (issuerCertificate) chain.add(issuerCertificate);
  }
  return undefined;
}
