import { Acquisition, type Claim, type Wish } from "./acquisition.js";
import type { Call, Calls, Request } from "./calls.js";
import { Channel } from "./channel.js";
import type { Chooser } from "./chooser.js";
import type { Held, Lease, Terms } from "./lease.js";
import { Leases } from "./leases.js";
import { poll } from "./poll.js";
import {
  type Body, type Done, failure, type GiveUp, isTransient, type Report,
} from "./protocol.js";
import { SharedLeases } from "./shared.js";
import { Adoption, type Adoptions, detach } from "./tickets.js";
import type { Timers } from "./timers.js";

/**
 * The client's side of tests/conformance/contract.md. It does no I/O and reads no clock.
 *
 * After each batch of inputs the driver calls `flush`. It then opens and closes connections to
 * match `chooser.links`, and sends their outboxes.
 *
 * Each layer knows only those before it: Channel, Leases, Acquisition, SharedLeases, tickets, Core.
 */
export class Core {
  readonly timers: Timers;
  readonly chooser: Chooser;
  readonly calls: Calls;
  readonly leases: Leases;
  private readonly channel: Channel;
  private readonly shared: SharedLeases;
  private readonly adoptions: Adoptions = new Map();
  private lastWrite = 0;

  constructor(agents: string[], readonly timeoutMs: number, random: () => string) {
    this.channel = new Channel(agents, timeoutMs, random, () => this.onLinkChanged());
    this.timers = this.channel.timers;
    this.chooser = this.channel.chooser;
    this.calls = this.channel.calls;
    this.leases = new Leases(this.channel, (notice) => this.shared.onNotice(notice));
    this.shared = new SharedLeases(this.leases);
  }

  /** Does what is due, and returns when to be called again. */
  flush(): number {
    const { calls, chooser, leases, shared, timers } = this;
    do {
      timers.fire();
      if (!chooser.active) break;
      leases.listen(chooser.active);
      shared.flush(chooser.active);
      leases.flush(chooser.active);
      calls.flush(chooser.active);
    } while (timers.next <= timers.now);
    return Math.min(chooser.flush(calls.open.size + leases.byToken.size > 0), timers.next);
  }

  acquire(wish: Wish, done: Done<Lease | Report>): GiveUp {
    return new Acquisition(this.leases, wish, done).giveUp;
  }

  /** Replaces a detached grant by a new one, whose token fences the other process off. */
  adopt(former: Held, claim: Claim, terms: Terms, done: Done<Lease | Report>): GiveUp {
    return new Adoption(this.leases, this.adoptions, former, claim, terms, done).giveUp;
  }

  /** A read with `wait` is a long poll. */
  read(route: string, body: Body, done: Done, isEndless = false): GiveUp {
    const timeoutMs = isEndless ? Infinity : this.timeoutMs;
    const call = body.wait ? poll(this.channel, route, body, done)
      : this.begin({ route, effect: "none", body: () => body, done }, timeoutMs);
    return (report) => this.calls.finish(call, report);
  }

  /** A second copy could revoke the next holder. */
  revoke(key: string, reason: string, done: Done): void {
    this.begin({ route: "revoke", effect: "once", body: () => ({ key, reason }), done });
  }

  write(lease: Lease, fields: Body, done: Done): void {
    const { key, token } = lease;
    // Only its number keeps a repeated write from overtaking a later one.
    const number = lease.grant.orders_writes ? ++this.lastWrite : undefined;
    const lost = failure("not-held", `"${key}" is no longer held`);
    if (!this.mayWrite(lease)) return done(lost);
    lease.openCalls++;
    const call: Call = this.begin({
      route: "value",
      effect: number ? "repeatable" : "once",
      body: () => {
        if (!this.mayWrite(lease)) return void this.calls.finish(call, lost);
        if (!this.leases.areHere([lease], call)) return undefined;
        return { key, token, number, ...fields, ...this.channel.identity };
      },
      retries: (reply) => {
        if (reply.status === 503) this.leases.fetch(lease);
        return isTransient(reply);
      },
      done(report) {
        lease.openCalls--;
        done(report);
      },
    });
  }

  release(lease: Lease, heir?: string, done?: Done): Call | undefined {
    return this.leases.release(lease, heir, done);
  }

  /** Releases a lock for which `detach` has succeeded. */
  releaseDetached(lease: Lease): void {
    this.channel.giveBack(lease, lease.terms.ttlMs);
  }

  detach(lease: Lease, ttlMs: number, done: Done): void {
    detach(this.leases, lease, ttlMs, done);
  }

  /** Ends all waits, and tells each holder to stop. */
  close(): void {
    const { calls, chooser, leases, shared } = this;
    if (calls.isClosed) return;
    calls.close();
    for (const lease of leases.byToken.values()) leases.close(lease);
    if (chooser.active?.isLocal) return;
    for (const lease of leases.byToken.values()) leases.fetch(lease);
    shared.renewSoon();
  }

  private mayWrite(lease: Lease): boolean {
    return this.leases.has(lease) && !lease.isLost;
  }

  private begin(request: Omit<Request, "lane" | "answerBy">, timeoutMs = this.timeoutMs): Call {
    const answerBy = this.timers.now + timeoutMs;
    return this.calls.begin({ lane: "prompt", answerBy, ...request });
  }

  private onLinkChanged(): void {
    this.channel.identity.first_caller ??= this.chooser.active?.hello?.caller;
    this.leases.onLinkChanged();
    this.shared.onLinkChanged();
    this.calls.onLinkChanged();
  }
}
