import type { Call } from "./calls.js";
import { Lease, type Terms } from "./lease.js";
import type { Leases } from "./leases.js";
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
  /** It is for a shared lease, which saves renewals. */
  isAnchor?: boolean;
  /** For an adoption: whether a copy may be sent, and the test of its failures. */
  isReady?(link: Link, resume: () => void): boolean;
  retries?(reply: Reply): boolean;
}

/** Asks for a grant under one idempotency key, and cancels the request if it is given up. */
export function requestGrant(
  leases: Leases, wish: Wish, waitEnd: number,
  done: (report: Report, sentAt: number, cancellation?: Call) => void,
): Call {
  const { channel, channel: { calls, timers } } = leases;
  const { claim, terms, waitMs } = wish;
  const idempotency_key = channel.random();
  const held = claim.holding?.flatMap((token) => leases.byToken.get(token) ?? []) ?? [];
  for (const lease of held) lease.openCalls++;
  const isReady = (link: Link): boolean =>
    leases.areHere(held, call) && wish.isReady?.(link, () => calls.resume(call)) !== false;
  const call: Call = calls.begin({
    route: "acquire",
    lane: waitMs ? "wait" : "prompt",
    effect: "repeatable",
    addsLock: !wish.isAnchor,
    decisive: ["held", "timed-out", "deadlock"],
    answerBy: waitEnd + channel.timeoutMs,
    retries: wish.retries,
    body: (link) => !isReady(link) ? undefined : {
      // V8 is ten times as slow to add fields to a literal that begins with a spread.
      idempotency_key, ...claim, ...channel.identity,
      // A late copy can hold the lock for its first lease.
      ttl: duration(Math.min(terms.ttlMs, PROMISE_MAX_MS)),
      wait: waitMs
        ? duration(Math.min(Math.max(waitEnd - timers.now, 1), WAIT_MAX_MS)) : undefined,
      release_on_disconnect: channel.binds(terms, link),
    },
    done(report, { isInDoubt, refusal, sentAt }) {
      for (const lease of held) lease.openCalls--;
      let cancellation: Call | undefined;
      // An agent undoes what it has refused, but may fail before it can.
      if (report.outcome !== "ok" && (isInDoubt || refusal || report.outcome === "timed-out")) {
        const { key, mode, permits, takes, also } = claim;
        cancellation = calls.begin({
          route: "cancel", lane: "clean-up", effect: "none", answerBy: timers.now + PROMISE_MAX_MS,
          body: () => ({ key, mode, permits, takes, also, idempotency_key, ...channel.identity }),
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
    private readonly leases: Leases,
    private readonly wish: Wish,
    private readonly done: Done<Lease | Report>,
  ) {
    const { timeoutMs, timers } = leases.channel;
    this.waitEnd = timers.now + (wish.waitMs ?? 0);
    timers.set(this.timer, timers.now + timeoutMs);
    this.ask();
  }

  readonly giveUp = (report: Report): void => {
    if (!this.lease) return this.leases.channel.calls.finish(this.call as Call, report);
    this.undo = this.leases.release(this.lease);
    this.finish(unknown(report));
  };

  private ask(): void {
    this.lease = undefined;
    const { leases, waitEnd, wish } = this;
    this.call = requestGrant(leases, wish, waitEnd, (report, sentAt, cancellation) => {
      this.undo = cancellation ?? this.undo;
      if (report.outcome === "ok") this.onGrant(report as Grant, sentAt);
      else if (report.outcome === "timed-out" && waitEnd - sentAt > WAIT_MAX_MS) this.ask();
      else this.finish(report);
    });
  }

  private onGrant(grant: Grant, sentAt: number): void {
    const { leases, wish: { claim, terms } } = this;
    const { channel, channel: { chooser: { cluster }, timers } } = leases;
    const lease = this.lease = new Lease(claim.key, terms, grant, channel.identity, leases.review);
    if (!grant.portable) cluster.pinned.add(lease.token);
    const firstLeaseEnd = timers.now + Math.min(terms.ttlMs, PROMISE_MAX_MS);
    cluster.firstLeasesEnd = Math.max(cluster.firstLeasesEnd, firstLeaseEnd);
    timers.set(this.timer, Math.max(this.waitEnd, timers.now) + channel.timeoutMs);
    lease.onChange = () => {
      lease.onChange = () => {};
      if (lease.isConfirmed) return this.finish(lease);
      this.undo = leases.release(lease);
      this.ask();
    };
    leases.add(lease, sentAt);
  }

  /** Even a wait without an end reports a list in which no agent has ever answered. */
  private timeOut(): void {
    const { problem, wasReached } = this.leases.channel.chooser;
    if (wasReached && !this.lease) return;
    const text = problem || "the agent has not confirmed the grant";
    this.giveUp(failure("unavailable", `acquire failed: ${text}`));
  }

  private finish(result: Lease | Report): void {
    this.leases.channel.timers.clear(this.timer);
    this.done(result);
  }
}
