import type { Call } from "./calls.js";
import type { Grant, Identity } from "./protocol.js";
import type { Timer } from "./timers.js";

// This machine's clock may run 0.1% slower than the agent's.
const CLOCK_RATE_MIN = 0.999;
const MARGIN_MAX_MS = 1000;
export const TTL_MIN_MS = 100;

export interface Terms {
  ttlMs: number;
  holdMs?: number;
  holdAtMostMs?: number;
}

/** What it takes to renew or release a grant. */
export interface Held {
  readonly key: string;
  readonly token: string;
  identity: Identity;
}

/** One promise of an agent. */
export interface Validity {
  deadline: number;
  /** When the application is told to stop, unless the lease is extended first. */
  stopAt: number;
  /** When half of it has passed. */
  halfAt: number;
}

export const NO_VALIDITY: Readonly<Validity> =
  { deadline: -Infinity, stopAt: -Infinity, halfAt: -Infinity };

/** A promise counts from before its request was sent, and for at most the lease. */
export function validityOf(sentAt: number, validMs: number, leaseMs: number): Validity {
  const deadline = sentAt + Math.min(validMs * CLOCK_RATE_MIN, leaseMs);
  const marginMs = Math.min(validMs / 10, leaseMs / 10, MARGIN_MAX_MS);
  return { deadline, stopAt: deadline - marginMs, halfAt: (sentAt + deadline) / 2 };
}

/** A shared lease, as each of its locks sees it. */
export interface LeaseGroup {
  join(lease: Lease): void;
  offer(lease: Lease): void;
  takeRenewal(lease: Lease): boolean;
  detach(lease: Lease): void;
  leave(lease: Lease): void;
  retain(): () => void;
}

/** What the client knows about one grant. */
export class Lease implements Held {
  readonly token: string;
  /** While it is attached: the latest promise of its shared lease, which updates this object. */
  inherited?: Readonly<Validity>;
  /** It has been valid, so the application may have it. */
  isConfirmed = false;
  /** Why the application must stop: a loss, or else the close of the client. */
  stopReason?: string;
  /** It was revoked, was not renewed in time, or has ended. */
  isLost = false;
  /** A callback or a block will release it, so it is renewed after the close too. */
  isScoped = false;
  /** It has expired, or an agent has denied that it is held. */
  isGone = false;
  /** The end of the minimum hold. */
  heldUntil = 0;
  /** The end of the maximum hold, beyond which no renewal reaches. */
  renewUntil = Infinity;
  /** Its validity has reached that end, so only a move needs a renewal. */
  isFinal = false;
  /** The agent in use has it. */
  isHere = true;
  /** When to renew it; Infinity while that is left to a flush or a shared lease. */
  askAt = 0;
  /** When its latest renewal was sent. */
  askedAt = -Infinity;
  /** The writes, and the acquires with `holding`, that need the agent to have it. */
  openCalls = 0;
  /** Those that wait until it is here. */
  readonly blockedCalls = new Set<Call>();
  shared?: LeaseGroup;
  readonly timer: Timer;
  /** Called when it is confirmed, and when it first gets a `stopReason`. */
  onChange = (): void => {};
  private own = NO_VALIDITY;

  constructor(
    readonly key: string, readonly terms: Terms, readonly grant: Grant, public identity: Identity,
    review: (lease: Lease) => void,
  ) {
    this.token = grant.token;
    this.timer = { fire: () => review(this) };
  }

  get validity(): Readonly<Validity> {
    const { inherited, own } = this;
    return inherited && inherited.deadline > own.deadline ? inherited : own;
  }

  get deadline(): number {
    return this.validity.deadline;
  }

  get stopAt(): number {
    return this.validity.stopAt;
  }

  /** Whether promises still extend it. */
  get isRenewed(): boolean {
    return this.stopReason === undefined || (this.isScoped && !this.isLost);
  }

  /** The minimum and the maximum hold count from the grant, or from its confirmation. */
  beginHold(now: number): void {
    this.heldUntil = now + (this.terms.holdMs ?? 0);
    this.renewUntil = now + (this.terms.holdAtMostMs ?? Infinity);
    this.isFinal = false;
  }

  extend(now: number, sentAt: number, validMs: number): void {
    if (!this.isRenewed || (this.isConfirmed && now >= this.stopAt)) return;
    const leaseMs = this.leaseMs(sentAt);
    const validity = validityOf(sentAt, validMs, leaseMs);
    // An agent promises a little less than the lease.
    const isWhole = leaseMs - validMs <= TTL_MIN_MS + validMs / 100;
    this.isFinal ||= isWhole && leaseMs >= this.renewUntil - sentAt;
    if (validity.deadline > this.deadline) this.own = validity;
  }

  /** Keeps the validity that it has, whatever its shared lease is promised next. */
  keepValidity(): void {
    this.own = { ...this.validity };
  }

  stopInheriting(): void {
    this.keepValidity();
    this.inherited = undefined;
  }

  /** The lease to ask for. */
  leaseMs(now: number): number {
    return Math.min(Math.max(this.terms.ttlMs, this.heldUntil - now), this.renewUntil - now);
  }
}
