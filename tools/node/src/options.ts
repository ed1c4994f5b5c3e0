import type { Terms } from "./core/lease.js";

const MODES = [
  "exclusive", "protected-write", "shared", "concurrent-write", "concurrent-read", "null",
] as const;

const DAY_MS = 24 * 3600_000;

const DEFAULT_TTL_MS = 30_000;

export type Mode = (typeof MODES)[number];

export interface ConnectOptions {
  /**
   * Socket paths and [https://]HOST:PORT, as an array or with commas. Default: $CACHALOT_AGENT, or
   * else the local agent's default socket.
   */
  agents?: string | readonly string[];
  /**
   * A folder with client.pem, client.key, ca.pem and optionally crl.pem, or else the certificate's
   * PEM file. Default: $CACHALOT_CLIENT_CERT.
   */
  cert?: string;
  /** PEM files, which override those of a folder. Defaults: $CACHALOT_CLIENT_KEY, _CA and _CRL. */
  key?: string;
  ca?: string;
  crl?: string;
  /**
   * A user whose socket is trusted, besides root and the user of this process. Default:
   * $CACHALOT_AGENT_USER, or else the owner of /run/cachalot if only root can have made it.
   */
  agentUid?: number;
  /** The timeout of a call, not counting the wait for a lock. Default: 10,000. */
  timeoutMs?: number;
  /** Called once for each outage that lasts for the timeout. Default: process.emitWarning. */
  onOutage?: (message: string) => void;
}

export interface CallOptions {
  signal?: AbortSignal;
}

/** `signal` cancels the wait. It has no effect once the lock is held. */
export interface CampaignOptions extends CallOptions {
  /** The length of the lease. Default: 30,000. */
  ttlMs?: number;
  /** How long to wait in the queue; 0 tries once. Default: for ever. */
  waitMs?: number;
  /** A label that others see. Default: HOSTNAME:PID. */
  owner?: string;
  /** The lock is lost so long after its grant, even if its holder hangs. Not below `ttlMs`. */
  holdAtMostMs?: number;
}

export interface LeadOptions extends Pick<CampaignOptions, "ttlMs" | "owner"> {
  /** Shuts `lead` down: it stops the work, resigns when the work has returned, and resolves. */
  signal?: AbortSignal;
  /** Replaces the end of the process if the work still runs when the validity is about to end. */
  onOverrun?: (message: string) => void;
}

export interface LockOptions extends CampaignOptions {
  mode?: Mode;
  /** Makes the lock a semaphore of this size. */
  permits?: number;
  /** How many of those permits to take. Default: 1. */
  takes?: number;
  /**
   * Locks of this client that the caller keeps while it waits. They do not block this request,
   * and a cycle of waits fails with `deadlock`.
   */
  holding?: readonly { readonly token: bigint }[];
  /** If the lock is lost and not released, others must wait for so long after its end. */
  delayMs?: number;
  /** No other client gets the lock for so long, even after its release or this process's exit. */
  holdAtLeastMs?: number;
  /** More locks, granted together with the first. A plain key is exclusive. */
  also?: readonly (string | { key: string; mode?: Mode; permits?: number; takes?: number })[];
}

export interface TicketOptions {
  /** For `detach`: how long the ticket lasts; by default, the lock's ttl. For `adopt`: the ttl. */
  ttlMs?: number;
}

export type AdoptOptions = Pick<CampaignOptions, "ttlMs" | "holdAtMostMs" | "signal">;

type Check = (value: unknown, name: string) => void;

const must = (wanted: string, test: (value: unknown) => boolean): Check => (value, name) => {
  if (!test(value)) throw new TypeError(`${name} must be ${wanted}`);
};

const range = (min: number, max: number, whole = false): Check => (value, name) => {
  if (typeof value !== "number") throw new TypeError(`${name} must be a number`);
  if (!(value >= min && value <= max) || (whole && !Number.isInteger(value))) {
    throw new RangeError(`${name} must be ${whole ? "an integer " : ""}from ${min} to ${max}`);
  }
};

export const text = (min: number, max: number): Check =>
  must(`a well-formed string of ${min} to ${max} bytes`, (value) => typeof value === "string"
    && value.isWellFormed() && value.length >= min && Buffer.byteLength(value) <= max);

export function checkOptions(options: unknown, checks: Record<string, Check>): void {
  must("an object", (value) => typeof value === "object" && value !== null)(options, "options");
  for (const [name, value] of Object.entries(options as object)) {
    if (!Object.hasOwn(checks, name)) throw new TypeError(`unknown option ${JSON.stringify(name)}`);
    if (value !== undefined) checks[name](value, name);
  }
}

export function termsOf(options: LockOptions): Terms {
  const { ttlMs = DEFAULT_TTL_MS, holdAtLeastMs: holdMs = 0, holdAtMostMs = Infinity } = options;
  if (holdAtMostMs < Math.max(ttlMs, holdMs)) {
    throw new RangeError(`holdAtMostMs is ${holdAtMostMs}; it must not be below ttlMs (${ttlMs}) `
      + `or holdAtLeastMs (${holdMs})`);
  }
  return { ttlMs, holdMs, holdAtMostMs };
}

export const checkKey = text(1, 1024);
export const checkCallback = must("a function", (value) => typeof value === "function");
export const checkTimeout = range(0, 2 ** 31 - 1);
export const checkToken = must("a bigint or a string of digits",
  (value) => typeof value === "bigint" || (typeof value === "string" && /^\d+$/.test(value)));

const path = text(0, 4096);
const mode = must(`one of ${MODES.join(", ")}`, (value) => MODES.includes(value as Mode));
const permits = range(1, 65535, true);
const DEMAND = { mode, permits, takes: permits };
const ttlMs = range(100, DAY_MS);
const also: Check = (list, name) => {
  must("an array of at most 15 locks", () => Array.isArray(list) && list.length <= 15)(list, name);
  for (const each of list as ({ key?: unknown } | string)[]) {
    checkKey(typeof each === "string" ? each : each?.key, `a key in ${name}`);
    if (typeof each !== "string") checkOptions(each, { key: checkKey, ...DEMAND });
  }
};
const holding = must("an array of at most 16 locks", (list) => Array.isArray(list)
  && list.length <= 16 && [...list].every((each) => typeof each?.token === "bigint"));

export const CONNECT = {
  agents: must("a string or an array of strings",
    (value) => [value].flat().every((each) => typeof each === "string")),
  cert: path, key: path, ca: path, crl: path,
  agentUid: range(0, 2 ** 32 - 1, true),
  timeoutMs: range(1, 2 ** 31 - 1),
  onOutage: checkCallback,
};
export const CALL = { signal: must("an AbortSignal", (value) => value instanceof AbortSignal) };
export const ADOPT = { ...CALL, ttlMs, holdAtMostMs: range(0, Infinity) };
export const CAMPAIGN = { ...ADOPT, waitMs: range(0, Infinity), owner: text(0, 64) };
export const LEAD = { ...CALL, ttlMs, owner: CAMPAIGN.owner, onOverrun: checkCallback };
export const LOCK = {
  ...CAMPAIGN, ...DEMAND, also, holding, delayMs: range(0, 60_000), holdAtLeastMs: range(0, DAY_MS),
};
export const DETACH = { ttlMs };
export const VALUE = { stays: must("a boolean", (value) => typeof value === "boolean") };
