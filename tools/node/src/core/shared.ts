import { requestGrant } from "./acquisition.js";
import type { Call } from "./calls.js";
import type { Core } from "./core.js";
import { binds, type Held, type Lease, type Terms } from "./lease.js";
import { RENEWAL_PAUSE_MS, renewalTime } from "./leases.js";
import type { Link } from "./link.js";
import { CLOSED, duration, isTransient, type Reply, type Report } from "./protocol.js";
import type { Timer } from "./timers.js";

const SHARE_FROM = 16;
const ATTACH_MAX = 512;
const DETACH_MAX = 1024;

/** Renews locks with the same terms in one request (contract, section 8). */
export class SharedLeases {
  readonly byTerms = new Map<string, SharedLease>();

  constructor(private readonly core: Core) {}

  /** Is offered each lease that is due, and returns whether it will renew it. */
  take(lease: Lease, link: Link): boolean {
    const scope = link.scopeOf(lease.key);
    const { grant, terms } = lease;
    if (!lease.shared && scope !== undefined && grant.portable && !terms.holdMs) {
      const name = `${terms.ttlMs} ${scope}`;
      lease.shared = this.byTerms.get(name)
        ?? new SharedLease(this.core, terms, scope, () => this.byTerms.delete(name));
      this.byTerms.set(name, lease.shared);
    }
    return lease.shared?.take(lease) ?? false;
  }

  onNotice(notice: Report): void {
    for (const shared of this.byTerms.values()) shared.onNotice(notice);
  }

  onLinkChanged(): void {
    for (const shared of this.byTerms.values()) shared.onLinkChanged();
  }

  flush(link: Link): void {
    for (const shared of this.byTerms.values()) shared.flush(link);
  }
}

/** The locks with the same terms, and their anchor. It ends with the last of them. */
export class SharedLease {
  private readonly locks = new Set<Lease>();
  private readonly attached = new Set<Lease>();
  /** The changes that no response has confirmed. */
  private readonly attaching = new Set<Lease>();
  private readonly detaching = new Set<string>();
  private acquire?: Call;
  private acquireAt = 0;
  private anchor?: Held;
  private number = 0;
  private state: "idle" | "due" | "asking" | "pausing" | "ended" = "idle";
  /** A notice has arrived since the last renewal was sent. */
  private isWanted = false;
  private readonly timer: Timer = { fire: () => { this.state = "due"; } };

  constructor(
    private readonly core: Core,
    private readonly terms: Terms,
    private readonly scope: string,
    private readonly onEnd: () => void,
  ) {}

  take(lease: Lease): boolean {
    this.locks.add(lease);
    if (!this.anchor) {
      if (this.locks.size >= SHARE_FROM && this.acquireAt <= this.core.timers.now) this.open();
    } else if (lease.isHere && lease.isConfirmed && !this.detaching.has(lease.token)) {
      this.attaching.add(lease);
    }
    return this.attaching.has(lease) || this.attached.has(lease);
  }

  /** Makes a lock depend on its own renewals again. */
  detach(lease: Lease): void {
    if (!this.attaching.delete(lease) && !this.attached.delete(lease)) return;
    this.detaching.add(lease.token);
    this.core.leases.fetch(lease);
  }

  leave(lease: Lease): void {
    this.detach(lease);
    lease.shared = undefined;
    this.locks.delete(lease);
    if (this.locks.size > 0) return;
    this.end();
    if (this.anchor) this.core.giveBack(this.anchor, this.terms.ttlMs);
    else if (this.acquire) this.core.calls.finish(this.acquire, CLOSED);
  }

  onNotice(notice: Report): void {
    if (!this.anchor || notice.token !== this.anchor.token) return;
    if (notice.must_release) this.revoke(notice);
    else if (notice.outcome === "not-held") this.dissolve();
    else this.isWanted = true;
  }

  onLinkChanged(): void {
    this.state = "due";
  }

  flush(link: Link): void {
    const { anchor, state } = this;
    const isUrgent = this.isWanted || this.attaching.size > 0 || this.detaching.size >= DETACH_MAX;
    if (!anchor || !(state === "due" || (state === "idle" && isUrgent))) return;
    if (link.scopeOf(this.scope) === undefined) this.dissolve();
    else this.renew(link, anchor);
  }

  private open(): void {
    const { core, core: { timers }, terms } = this;
    const key = `cachalot lease ${core.random().slice(0, 16)} ${this.scope}`;
    this.acquireAt = Infinity;
    this.acquire = requestGrant(core, { claim: { key }, terms }, timers.now, (report, sentAt) => {
      this.acquireAt = timers.now + terms.ttlMs;
      if (report.outcome !== "ok") return;
      this.anchor = { key, token: report.token as string, identity: core.identity };
      this.rest(sentAt, report.valid_ms as number);
      if (report.must_release) this.dissolve();
    });
  }

  private renew(link: Link, { key, token, identity }: Held): void {
    const { chooser, timers, timers: { now } } = this.core;
    const detach = [...this.detaching].slice(0, DETACH_MAX);
    const partial = this.detaching.size > DETACH_MAX;
    const attach = partial ? [] : [...this.attaching].slice(0, ATTACH_MAX);
    this.state = "asking";
    this.isWanted = false;
    timers.clear(this.timer);
    chooser.awaitRenewal(this);
    link.ask("renew-shared", {
      key, token, ...identity, ttl: duration(this.terms.ttlMs), number: ++this.number,
      release_on_disconnect: binds(this.terms, link),
      attach: attach.map((lease) => lease.token), detach, partial,
    }, (reply) => {
      if (!isTransient(reply)) chooser.stalls.delete(this);
      if (this.state === "ended") return;
      if (reply.status === 200) for (const each of detach) this.detaching.delete(each);
      if (reply.status === 200 && partial && !reply.body.must_release) this.state = "due";
      else this.onReply(reply, now, attach);
    });
  }

  private onReply(reply: Reply, sentAt: number, attach: Lease[]): void {
    const { leases, timers } = this.core;
    const { missing = [], valid_ms: validMs } = reply.body as Report & { missing?: Report[] };
    for (const report of missing) {
      const lease = leases.byToken.get(report.token as string);
      this.detaching.add(report.token as string);
      if (!lease) continue;
      this.detach(lease);
      if (report.must_release) leases.heed(lease, report);
    }
    if (reply.body.must_release) return this.revoke(reply.body);
    if (reply.status !== 200 && !isTransient(reply)) return this.dissolve();
    if (!validMs) {
      this.state = "pausing";
      return timers.set(this.timer, timers.now + RENEWAL_PAUSE_MS);
    }
    for (const lease of attach) if (this.attaching.delete(lease)) this.attached.add(lease);
    for (const lease of this.attached) lease.extend(timers.now, sentAt, validMs);
    this.rest(sentAt, validMs);
  }

  private rest(sentAt: number, validMs: number): void {
    const { timers } = this.core;
    this.state = "idle";
    timers.set(this.timer, renewalTime(timers.now, sentAt, Math.min(validMs, this.terms.ttlMs)));
  }

  /** The anchor is released after its locks, so that an agent that leaves waits for them. */
  private revoke(order: Report): void {
    this.end();
    for (const lease of this.locks) {
      if (this.attached.has(lease) || this.attaching.has(lease)) {
        this.core.leases.heed(lease, order);
      } else {
        this.leave(lease);
      }
    }
  }

  private dissolve(): void {
    for (const lease of this.locks) this.leave(lease);
  }

  private end(): void {
    if (this.state !== "ended") this.onEnd();
    this.state = "ended";
    this.core.chooser.stalls.delete(this);
    this.core.timers.clear(this.timer);
  }
}
