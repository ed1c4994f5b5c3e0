import { Acquisition, type Wish } from "./acquisition.js";
import { type Call, Calls, type Request } from "./calls.js";
import { Chooser } from "./chooser.js";
import type { Held, Lease, Terms } from "./lease.js";
import { Leases } from "./leases.js";
import type { Link } from "./link.js";
import { poll } from "./poll.js";
import {
  type Body, type Done, failure, type GiveUp, type Identity, isTransient, OK, type Report, unknown,
} from "./protocol.js";
import { SharedLeases } from "./shared.js";
import type { Adoption } from "./tickets.js";
import { type Timer, Timers } from "./timers.js";

/**
 * The client's side of tools/docs/contract.md. It does no I/O and reads no clock.
 *
 * After each batch of inputs the driver calls `flush`. It then opens and closes connections to
 * match `chooser.links`, and sends their outboxes.
 */
export class Core {
  readonly timers = new Timers();
  readonly chooser: Chooser;
  readonly calls: Calls;
  readonly leases = new Leases(this);
  readonly shared = new SharedLeases(this);
  /** By token, in their order. Only the first of each runs (contract, rule 7.4). */
  readonly adoptions = new Map<string, Set<Adoption>>();
  readonly identity: Identity;
  private lastWrite = 0;

  constructor(agents: string[], readonly timeoutMs: number, readonly random: () => string) {
    this.identity = { secret: random() };
    this.chooser = new Chooser(agents, this.timers, () => this.onLinkChanged(),
      (problem) => this.calls.distrust(problem));
    this.calls = new Calls(this.timers, this.chooser);
  }

  /** Does what is due, and returns when to be called again. */
  flush(): number {
    const { calls, chooser, leases, timers } = this;
    do {
      timers.fire();
      if (!chooser.active) break;
      leases.flush(chooser.active);
      calls.flush(chooser.active);
    } while (timers.next <= timers.now);
    return Math.min(chooser.flush(calls.open.size + leases.byToken.size > 0), timers.next);
  }

  acquire(wish: Wish, done: Done<Lease | Report>): GiveUp {
    return new Acquisition(this, wish, done).giveUp;
  }

  /** A read with `wait` is a long poll. */
  read(route: string, body: Body, done: Done): GiveUp {
    const call = body.wait ? poll(this, route, body, done)
      : this.begin({ route, effect: "none", body: () => body, done });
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
        return { key, token, number, ...fields, ...this.identity };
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

  /** The application has stopped using the lock. The release outlasts `done` if necessary. */
  release(lease: Lease, heir?: string, done: Done = () => {}): Call | undefined {
    const { chooser, timers } = this;
    if (!this.leases.has(lease)) {
      return void done(failure("not-held", "the lock is no longer held"));
    }
    const onLetGo = lease.shared?.retain();
    this.leases.remove(lease);
    const lost = lease.isConfirmed && (lease.isGone || timers.now >= lease.deadline);
    // A lock that cannot move must not keep the client from other agents for long.
    const retryMs = lease.grant.portable ? lease.leaseMs(timers.now) : 0;
    // A close is no loss, so a minimum hold outlasts the validity of a handle that it has stopped.
    const isRegular = lease.isConfirmed && !heir && !lease.isLost && !(lost && lease.isRenewed);
    if (!isRegular || lease.heldUntil <= timers.now) {
      return this.giveBack(lease, retryMs, { heir, lost }, (report) => {
        onLetGo?.();
        done(report);
      });
    }
    chooser.cluster.pinned.delete(lease.token);
    timers.set({ fire: () => this.giveBack(lease, lease.terms.ttlMs, { lost }) }, lease.heldUntil);
    done(OK);
  }

  giveBack(held: Held, retryMs: number, fields: Body = {}, done: Done = () => {}): Call {
    const { calls, timeoutMs, timers } = this;
    const answer: Done = (report) => {
      timers.clear(timeout);
      done(report);
      done = () => {};
    };
    const timeout: Timer = { fire: () => answer(unknown(calls.explain(call))) };
    timers.set(timeout, timers.now + timeoutMs);
    const call = calls.begin({
      route: "release",
      lane: "clean-up",
      effect: "repeatable",
      answerBy: timers.now + Math.max(retryMs, timeoutMs),
      body: () => ({ key: held.key, token: held.token, ...held.identity, ...fields }),
      done: (report) => {
        this.chooser.cluster.pinned.delete(held.token);
        // An earlier copy has released it.
        answer(report.outcome === "not-held" && call.isInDoubt ? OK : report);
      },
    });
    return call;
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

  /**
   * Whether the end of the connection is to free a lock, as `release_on_disconnect`. A closed
   * client asks for that over TLS too, because its process may exit before its holders finish.
   */
  binds(terms: Terms, link: Link): true | undefined {
    return ((link.isLocal || this.calls.isClosed) && !terms.holdMs) || undefined;
  }

  private mayWrite(lease: Lease): boolean {
    return this.leases.has(lease) && !lease.isLost;
  }

  private begin(request: Omit<Request, "lane" | "answerBy">): Call {
    const answerBy = this.timers.now + this.timeoutMs;
    return this.calls.begin({ lane: "prompt", answerBy, ...request });
  }

  private onLinkChanged(): void {
    this.identity.first_caller ??= this.chooser.active?.hello?.caller;
    this.leases.onLinkChanged();
    this.shared.onLinkChanged();
    this.calls.onLinkChanged();
  }
}
