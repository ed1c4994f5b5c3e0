import { Acquisition, type Wish } from "./acquisition.js";
import { type Call, Calls, type Done, isTransient } from "./calls.js";
import { Keeper } from "./keeper.js";
import type { Lease } from "./lease.js";
import { Links } from "./links.js";
import type { Body, Report } from "./protocol.js";

/** The client without I/O. After each input, call `tick` and carry out what `links` asks for. */
export class Core {
  readonly links: Links;
  readonly calls: Calls;
  readonly keeper: Keeper;
  readonly confirming = new Set<Acquisition>();
  private lastWrite = 0;

  constructor(
    agents: number,
    readonly timeoutMs: number,
    readonly now: () => number,
    readonly random: () => string,
  ) {
    this.links = new Links(agents, now, random());
    this.calls = new Calls(this.links, now, timeoutMs);
    this.keeper = new Keeper(this.links, now);
  }

  /** Whether there is work, not counting clean-ups that have outlasted the timeout. */
  get busy(): boolean {
    const since = this.now() - this.timeoutMs;
    return this.keeper.leases.size > 0
      || [...this.calls.open].some((call) => call.kind !== "clean-up" || call.startedAt > since);
  }

  /** Does what is due, and returns when to be called again. */
  tick(): number {
    let wake = Infinity;
    for (const each of this.confirming) {
      if (this.now() < each.confirmBy) wake = Math.min(wake, each.confirmBy);
      else each.giveUp("unavailable", `the grant could not be renewed: ${this.links.problem}`);
    }
    wake = Math.min(wake, this.keeper.tick(), this.calls.tick());
    const needed = this.calls.open.size > 0 || [...this.keeper.leases].some((each) => !each.ended);
    return Math.min(wake, this.links.tick(needed));
  }

  acquire(wish: Wish, done: Done<Lease>): Acquisition {
    return new Acquisition(this, wish, done);
  }

  release(lease: Lease, heir?: string, done?: () => void): void {
    const now = this.now();
    lease.expire(now);
    const body = { key: lease.key, token: lease.grant.token, heir, lost: lease.ended || undefined };
    this.keeper.leases.delete(lease);
    lease.ended = true;
    this.cleanUp("release", body, now + Math.max(lease.ttlMs, this.timeoutMs), done);
  }

  write(lease: Lease, value: string, stays: boolean | undefined, done: Done<Report>): void {
    const { token, orders_writes: ordered } = lease.grant;
    const number = ordered ? ++this.lastWrite : undefined;
    const call: Call = this.calls.start({
      route: "value",
      kind: "change",
      deadline: this.now() + this.timeoutMs,
      body: (link) => {
        if (lease.ended) this.calls.fail(call, "not-held", `"${lease.key}" is no longer held`);
        if (lease.ended || (lease.renewing && lease.confirmedOn !== link)) return undefined;
        return { key: lease.key, token, value, stays, number, ...this.links.identity };
      },
      retries: (reply) => {
        if (reply.status === 503) lease.sentOn = lease.confirmedOn = undefined;
        return ordered === true && isTransient(reply);
      },
      done,
    });
  }

  cleanUp(route: string, body: Body, deadline: number, done = (): void => {}): void {
    this.calls.start({
      route, deadline, done, kind: "clean-up", body: () => ({ ...body, ...this.links.identity }),
    });
  }
}
