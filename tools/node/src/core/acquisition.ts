import { CachalotError, type ErrorCode } from "../errors.js";
import { type Call, type Done, isTransient } from "./calls.js";
import type { Core } from "./core.js";
import { Lease } from "./lease.js";
import { type Body, duration, type Grant, type Report } from "./protocol.js";

// An acquire that outruns its cancellation can block the lock for its first lease.
const MAX_FIRST_TTL_MS = 60_000;
const MAX_WAIT_MS = 7 * 24 * 3600_000;

export interface Wish {
  key: string;
  ttlMs: number;
  waitMs: number;
  owner?: string;
  mode?: string;
  permits?: number;
  also?: Body[];
}

/** One acquire, from its first request until the application has a fresh lease or an error. */
export class Acquisition {
  /** Set while a grant is too old to use, and waits for its first renewal. */
  private lease?: Lease;
  private call: Call;
  private readonly waitEnd: number;
  confirmBy = Infinity;

  constructor(private core: Core, private wish: Wish, private done: Done<Lease>) {
    this.waitEnd = core.now() + wish.waitMs;
    this.call = this.request();
  }

  giveUp(code: ErrorCode, text: string): void {
    if (!this.lease) return this.core.calls.fail(this.call, code, text);
    if (!this.core.confirming.has(this)) return;
    this.discard(this.lease);
    this.done(new CachalotError(code, text));
  }

  private request(): Call {
    const { core, wish: { key, mode, permits, also, owner, ttlMs } } = this;
    const claim = { key, mode, permits, also, idempotency_key: core.random() };
    return core.calls.start({
      route: "acquire",
      kind: "change",
      deadline: this.waitEnd + core.timeoutMs,
      body: () => ({
        ...claim, ...core.links.identity, owner,
        ttl: duration(Math.min(ttlMs, MAX_FIRST_TTL_MS)),
        wait: duration(Math.min(this.waitEnd - core.now(), MAX_WAIT_MS)),
      }),
      retries: (reply) => {
        const { outcome } = reply.body;
        if (outcome === "withdrawn") this.call.doubtful = true;
        const cutShort = outcome === "timed-out" && this.waitEnd - this.call.sentAt > MAX_WAIT_MS;
        return cutShort || isTransient(reply);
      },
      done: (result) =>
        result instanceof CachalotError ? this.failed(result, claim) : this.granted(result),
      late: (grant) => core.release(new Lease(key, ttlMs, grant as Grant)),
    });
  }

  private failed(error: CachalotError, claim: Body): void {
    if (this.call.doubtful || error.code === "timed-out") {
      this.core.cleanUp("cancel", claim, Infinity);
    }
    // A retry that is sent after the end of the wait has no wait, and is answered with `held`.
    const code = error.code === "held" && this.wish.waitMs > 0 ? "timed-out" : error.code;
    const settled = code === "held" || code === "timed-out";
    this.done(settled ? new CachalotError(code, error.message) : error);
  }

  private granted(grant: Report): void {
    const { core, wish } = this;
    const lease = this.lease = new Lease(wish.key, wish.ttlMs, grant as Grant);
    lease.sentOn = lease.confirmedOn = core.links.current;
    this.confirmBy = Math.max(this.waitEnd, core.now() + core.timeoutMs);
    core.keeper.leases.add(lease);
    core.confirming.add(this);
    lease.onChange = () => this.review(lease);
    lease.extend(grant, this.call.sentAt);
  }

  private review(lease: Lease): void {
    const now = this.core.now();
    if (lease.stopReason !== undefined) {
      if (now >= this.waitEnd) return this.giveUp("not-held", lease.stopReason);
      this.discard(lease);
      this.call = this.request();
    } else if (lease.remainingMs(now) > 2 * lease.periodMs) {
      this.core.confirming.delete(this);
      lease.delivered = true;
      lease.onChange = () => {};
      this.done(lease);
    }
  }

  private discard(lease: Lease): void {
    this.lease = undefined;
    this.core.confirming.delete(this);
    this.core.release(lease);
  }
}
