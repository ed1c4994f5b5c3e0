import type { Claim } from "./core/acquisition.js";
import type { Held } from "./core/lease.js";
import type { Body } from "./core/protocol.js";

// The format of contract.md, rule 7.3.
const PREFIX = "cachalot1.";
// An agent closes the connection of a client that sends a line of more than 256 KiB.
const LENGTH_MAX = 200_000;
const CLAIM_FIELDS = ["key", "mode", "also", "owner", "owner_base64", "delay"];

const claimOf = (fields: Body): Claim =>
  Object.fromEntries(CLAIM_FIELDS.map((name) => [name, fields[name]])) as Claim;

const isFlat = (fields: unknown): boolean => typeof fields === "object" && fields !== null
  && Object.values(fields).every((value) => typeof value !== "object" || value === null);

const areLocks = (also: unknown): boolean => Array.isArray(also) && also.every(isFlat);

export function writeTicket({ token, identity }: Held, claim: Claim): string {
  const fields = JSON.stringify({ ...claimOf(claim), token, ...identity });
  return PREFIX + Buffer.from(fields).toString("base64url");
}

export function readTicket(ticket: unknown): { former: Held; claim: Claim } {
  const fields = parse(ticket);
  if (fields?.key_base64 !== undefined) throw new TypeError("the ticket's key is not UTF-8");
  const { key, token, secret, first_caller } = fields ?? {};
  const isText = (value: unknown): value is string => typeof value === "string" && value !== "";
  if (!fields || !isText(key) || !isText(token) || !/^\d{1,19}$/.test(token)
    || !isFlat({ ...claimOf(fields), also: undefined }) || !areLocks(fields.also ?? [])
    || !(secret === undefined || isText(secret))
    || !(first_caller === undefined || typeof first_caller === "string")) {
    throw new TypeError("ticket must be the result of detach()");
  }
  return { former: { key, token, identity: { secret, first_caller } }, claim: claimOf(fields) };
}

function parse(ticket: unknown): Body | undefined {
  if (typeof ticket !== "string" || ticket.length > LENGTH_MAX) return undefined;
  if (!ticket.trim().startsWith(PREFIX)) return undefined;
  try {
    return JSON.parse(Buffer.from(ticket.trim().slice(PREFIX.length), "base64url").toString());
  } catch {
    return undefined;
  }
}
