import type { Call } from "./calls.js";
import type { Link } from "./link.js";
import type { Grant, Identity } from "./protocol.js";
import type { SharedLease } from "./shared.js";
import type { Timer } from "./timers.js";

// This machine's clock may run 0.1% slower than the agent's.
const CLOCK_RATE_MIN = 0.999;
const MARGIN_MAX_MS = 1000;

export interface Terms {
  ttlMs: number;
  holdMs?: number;
}

/** What it takes to renew or release a grant. */
export interface Held {
  readonly key: string;
  readonly token: string;
  identity: Identity;
}

/** Whether the end of the connection is to free the lock, as `release_on_disconnect`. */
export const binds = (terms: Terms, link: Link): true | undefined =>
  (link.isLocal && !terms.holdMs) || undefined;

/** What the client knows about one grant. */
export class Lease implements Held {
  readonly token: string;
  deadline = -Infinity;
  /** When the application is told to stop, unless the lease is extended first. */
  stopAt = -Infinity;
  /** It has been valid, so the application may have it. */
  isConfirmed = false;
  /** Why the application must stop. The lease is not extended afterwards. */
  stopReason?: string;
  /** It has expired, or an agent has denied that it is held. */
  isGone = false;
  /** The end of the minimum hold. */
  heldUntil = 0;
  /** The agent in use has it. */
  isHere = true;
  /** When to renew it; Infinity while that is left to a flush or a shared lease. */
  askAt = 0;
  /** The writes that wait until it is here. */
  readonly writes = new Set<Call>();
  shared?: SharedLease;
  readonly timer: Timer;
  /** Called when it is confirmed, and when it gets a `stopReason`. */
  onChange = (): void => {};

  constructor(
    readonly key: string, readonly terms: Terms, readonly grant: Grant, public identity: Identity,
    review: (lease: Lease) => void,
  ) {
    this.token = grant.token;
    this.timer = { fire: () => review(this) };
  }

  /** Takes a promise, which counts from before its request was sent. */
  extend(now: number, sentAt: number, validMs: number): void {
    if (this.stopReason !== undefined || (this.isConfirmed && now >= this.stopAt)) return;
    const leaseMs = this.leaseMs(sentAt);
    const deadline = sentAt + Math.min(validMs * CLOCK_RATE_MIN, leaseMs);
    if (deadline <= this.deadline) return;
    this.deadline = deadline;
    this.stopAt = deadline - Math.min(validMs / 10, leaseMs / 10, MARGIN_MAX_MS);
  }

  /** The lease to ask for. */
  leaseMs(now: number): number {
    return Math.max(this.terms.ttlMs, this.heldUntil - now);
  }
}
