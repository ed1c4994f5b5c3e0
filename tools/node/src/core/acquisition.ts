import type { Call } from "./calls.js";
import type { Core } from "./core.js";
import { Lease, type Terms } from "./lease.js";
import type { Link } from "./link.js";
import {
  type Body, type Done, duration, failure, type Grant, PROMISE_MAX_MS, type Reply, type Report,
  unknown,
} from "./protocol.js";
import type { Timer } from "./timers.js";

const WAIT_MAX_MS = 7 * 24 * 3600_000;

export interface Claim extends Body {
  key: string;
  mode?: string;
  permits?: number;
  also?: Body[];
  /** The tokens of locks that the caller keeps while it waits. */
  holding?: string[];
}

export interface Wish {
  claim: Claim;
  terms: Terms;
  /** Zero or absent: try once. */
  waitMs?: number;
  /** For an adoption: whether a copy may be sent, and the test of its failures. */
  isReady?(link: Link, resume: () => void): boolean;
  retries?(reply: Reply): boolean;
}

/** Asks for a grant under one idempotency key, and cancels the request if it is given up. */
export function requestGrant(
  core: Core, wish: Wish, waitEnd: number,
  done: (report: Report, sentAt: number, cancellation?: Call) => void,
): Call {
  const { calls, leases, timers } = core;
  const { claim, terms, waitMs } = wish;
  const idempotency_key = core.random();
  const held = claim.holding?.flatMap((token) => leases.byToken.get(token) ?? []) ?? [];
  for (const lease of held) lease.openCalls++;
  const isReady = (link: Link): boolean =>
    leases.areHere(held, call) && wish.isReady?.(link, () => calls.resume(call)) !== false;
  const call: Call = calls.begin({
    route: "acquire",
    lane: waitMs ? "wait" : "prompt",
    effect: "repeatable",
    decisive: ["held", "timed-out", "deadlock"],
    answerBy: waitEnd + core.timeoutMs,
    retries: wish.retries,
    body: (link) => !isReady(link) ? undefined : {
      ...claim, ...core.identity, idempotency_key,
      // A late copy can hold the lock for its first lease.
      ttl: duration(Math.min(terms.ttlMs, PROMISE_MAX_MS)),
      wait: waitMs ? duration(Math.min(Math.max(waitEnd - timers.now, 1), WAIT_MAX_MS)) : undefined,
      release_on_disconnect: core.binds(terms, link),
    },
    done(report, { isInDoubt, refusal, sentAt }) {
      for (const lease of held) lease.openCalls--;
      let cancellation: Call | undefined;
      // An agent undoes what it has refused, but may fail before it can.
      if (report.outcome !== "ok" && (isInDoubt || refusal || report.outcome === "timed-out")) {
        const { key, mode, permits, takes, also } = claim;
        cancellation = calls.begin({
          route: "cancel", lane: "clean-up", effect: "none", answerBy: timers.now + PROMISE_MAX_MS,
          body: () => ({ key, mode, permits, takes, also, idempotency_key, ...core.identity }),
          done() {},
        });
      }
      done(report, sentAt, cancellation);
    },
  });
  return call;
}

/** One acquire, from its first request until the application has a valid lease or a failure. */
export class Acquisition {
  /** After a failure: the cancellation or release that undoes it. */
  undo?: Call;
  private readonly waitEnd: number;
  private call?: Call;
  /** A grant that awaits its confirmation. */
  private lease?: Lease;
  private readonly timer: Timer = { fire: () => this.timeOut() };

  constructor(
    private readonly core: Core,
    private readonly wish: Wish,
    private readonly done: Done<Lease | Report>,
  ) {
    const { timers } = core;
    this.waitEnd = timers.now + (wish.waitMs ?? 0);
    timers.set(this.timer, timers.now + core.timeoutMs);
    this.ask();
  }

  readonly giveUp = (report: Report): void => {
    if (!this.lease) return this.core.calls.finish(this.call as Call, report);
    this.undo = this.core.release(this.lease);
    this.finish(unknown(report));
  };

  private ask(): void {
    this.lease = undefined;
    this.call = requestGrant(this.core, this.wish, this.waitEnd, (report, sentAt, cancellation) => {
      this.undo = cancellation ?? this.undo;
      if (report.outcome === "ok") this.onGrant(report as Grant, sentAt);
      else if (report.outcome === "timed-out" && this.waitEnd - sentAt > WAIT_MAX_MS) this.ask();
      else this.finish(report);
    });
  }

  private onGrant(grant: Grant, sentAt: number): void {
    const { core, core: { chooser: { cluster }, leases, timers }, wish: { claim, terms } } = this;
    const lease = this.lease = new Lease(claim.key, terms, grant, core.identity, leases.review);
    if (!grant.portable) cluster.pinned.add(lease.token);
    const firstLeaseEnd = timers.now + Math.min(terms.ttlMs, PROMISE_MAX_MS);
    cluster.firstLeasesEnd = Math.max(cluster.firstLeasesEnd, firstLeaseEnd);
    timers.set(this.timer, Math.max(this.waitEnd, timers.now) + core.timeoutMs);
    lease.onChange = () => {
      lease.onChange = () => {};
      if (lease.isConfirmed) return this.finish(lease);
      this.undo = core.release(lease);
      this.ask();
    };
    leases.add(lease, sentAt);
  }

  /** Even a wait without an end reports a list in which no agent has ever answered. */
  private timeOut(): void {
    const { problem, wasReached } = this.core.chooser;
    if (wasReached && !this.lease) return;
    const text = problem || "the agent has not confirmed the grant";
    this.giveUp(failure("unavailable", `acquire failed: ${text}`));
  }

  private finish(result: Lease | Report): void {
    this.core.timers.clear(this.timer);
    this.done(result);
  }
}
