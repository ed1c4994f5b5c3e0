import { requestGrant } from "./acquisition.js";
import type { Call } from "./calls.js";
import type { Channel } from "./channel.js";
import {
  type Held, type Lease, type LeaseGroup, NO_VALIDITY, type Terms, validityOf,
} from "./lease.js";
import { type Leases, RENEWAL_PAUSE_MS, renewalTime } from "./leases.js";
import type { Link } from "./link.js";
import { CLOSED, duration, isTransient, type Reply, type Report } from "./protocol.js";
import type { Timer } from "./timers.js";

const SHARE_FROM = 16;
const ATTACH_MAX = 512;
const DETACH_MAX = 1024;

/** Renews locks with the same terms in one request (contract, section 8). */
export class SharedLeases {
  private readonly byTerms = new Map<string, SharedLease>();

  constructor(private readonly leases: Leases) {}

  onNotice(notice: Report): void {
    for (const shared of this.byTerms.values()) shared.onNotice(notice);
  }

  onLinkChanged(): void {
    for (const shared of this.byTerms.values()) shared.onLinkChanged();
  }

  renewSoon(): void {
    for (const shared of this.byTerms.values()) shared.renewSoon();
  }

  flush(link: Link): void {
    for (const lease of this.leases.due) this.join(lease, link);
    for (const shared of this.byTerms.values()) shared.flush(link);
  }

  /** Is shown each lease that is due. So a lock that ends before then costs nothing here. */
  private join(lease: Lease, link: Link): void {
    const scope = link.scopeOf(lease.key);
    const { grant, terms } = lease;
    const isPlain = !terms.holdMs && lease.renewUntil === Infinity;
    if (!lease.shared && scope !== undefined && grant.portable && isPlain) {
      const name = `${terms.ttlMs} ${scope}`;
      const shared = this.byTerms.get(name)
        ?? new SharedLease(this.leases, terms, scope, () => this.byTerms.delete(name));
      this.byTerms.set(name, shared);
      lease.shared = shared;
    }
    lease.shared?.join(lease);
  }
}

/**
 * The locks with the same terms, and their anchor. It ends with the last of them.
 *
 * A lock is renewed alone until a request lists it. Requests are sent when the anchor is due, and
 * earlier only for a full list or after a notice. A response costs nothing for each attached lock.
 */
class SharedLease implements LeaseGroup {
  private readonly channel: Channel;
  private readonly locks = new Set<Lease>();
  private readonly attached = new Set<Lease>();
  /** The locks that the agent has, and that have no open renewal or call. */
  private readonly ready = new Set<Lease>();
  /** The changes that no response has confirmed. */
  private readonly attaching = new Set<Lease>();
  private readonly detaching = new Set<string>();
  /** The latest promise, which all attached locks inherit. */
  private readonly validity = { ...NO_VALIDITY };
  /** When the latest request was sent that had room for more attachments. */
  private hadRoomAt = -Infinity;
  /** The locks whose release or ticket is under way. */
  private leaving = 0;
  private acquire?: Call;
  private acquireAt = 0;
  private anchor?: Held;
  private number = 0;
  private state: "idle" | "due" | "asking" | "pausing" | "ended" = "idle";
  /** A renewal is needed that is sent after this was set. */
  private isWanted = false;
  private readonly timer: Timer = { fire: () => { this.state = "due"; } };

  constructor(
    private readonly leases: Leases,
    private readonly terms: Terms,
    private readonly scope: string,
    private readonly onEnd: () => void,
  ) {
    this.channel = leases.channel;
  }

  join(lease: Lease): void {
    this.locks.add(lease);
    if (this.anchor || this.locks.size < SHARE_FROM) return;
    if (this.acquireAt <= this.channel.timers.now) this.open();
  }

  /** Takes a lock whose latest renewal has succeeded, for the next request. */
  offer(lease: Lease): void {
    if (!lease.isConfirmed || !lease.isRenewed || lease.openCalls > 0) return;
    if (this.detaching.has(lease.token)) return;
    this.ready.add(lease);
    // With the same period as the anchor, its renewal would be open at each request.
    if (this.hadRoomAt > lease.askedAt) lease.askAt = (lease.askedAt + lease.askAt) / 2;
  }

  /** Returns whether a lock that is due needs no renewal of its own. */
  takeRenewal(lease: Lease): boolean {
    const { channel: { timers }, leases } = this;
    if (this.attached.has(lease)) return true;
    if (this.attaching.has(lease) && timers.now < lease.validity.halfAt) {
      leases.fetch(lease, lease.validity.halfAt);
      return true;
    }
    this.detach(lease);
    return false;
  }

  /** Makes a lock depend on its own renewals again. */
  detach(lease: Lease): void {
    this.ready.delete(lease);
    if (!this.attaching.delete(lease) && !this.attached.delete(lease)) return;
    lease.stopInheriting();
    this.detaching.add(lease.token);
    this.leases.fetch(lease);
  }

  leave(lease: Lease): void {
    this.detach(lease);
    lease.shared = undefined;
    this.locks.delete(lease);
    if (this.locks.size > 0) return;
    this.end();
    if (this.acquire) this.channel.calls.finish(this.acquire, CLOSED);
    this.releaseIfUnused();
  }

  /** Keeps the anchor until the result is called: it may be a lock's only tie to the process. */
  retain(): () => void {
    this.leaving++;
    return () => {
      this.leaving--;
      this.releaseIfUnused();
    };
  }

  onNotice(notice: Report): void {
    if (!this.anchor || notice.token !== this.anchor.token) return;
    if (notice.must_release) this.revoke(notice);
    else if (notice.outcome === "not-held") this.dissolve();
    else this.renewSoon();
  }

  renewSoon(): void {
    this.isWanted = true;
  }

  onLinkChanged(): void {
    this.ready.clear();
    this.state = "due";
  }

  flush(link: Link): void {
    const { anchor, state } = this;
    const isFull = this.ready.size >= ATTACH_MAX || this.detaching.size >= DETACH_MAX;
    const isUrgent = this.isWanted || isFull;
    if (!anchor || !(state === "due" || (state === "idle" && isUrgent))) return;
    if (link.scopeOf(this.scope) === undefined) this.dissolve();
    else this.renew(link, anchor);
  }

  private open(): void {
    const { channel, channel: { timers }, leases, terms } = this;
    const key = `cachalot lease ${channel.random().slice(0, 16)} ${this.scope}`;
    this.acquireAt = Infinity;
    const wish = { claim: { key }, terms, isAnchor: true };
    this.acquire = requestGrant(leases, wish, timers.now, (report, sentAt) => {
      this.acquireAt = timers.now + Math.max(terms.ttlMs, channel.timeoutMs);
      if (report.outcome !== "ok") return;
      this.anchor = { key, token: report.token as string, identity: channel.identity };
      this.rest(sentAt, report.valid_ms as number);
      if (report.must_release) this.dissolve();
    });
  }

  private renew(link: Link, { key, token, identity }: Held): void {
    const { chooser, timers, timers: { now } } = this.channel;
    const detach = first(this.detaching, DETACH_MAX);
    const partial = this.detaching.size > DETACH_MAX;
    const attach = partial ? [] : this.listAttachments();
    this.state = "asking";
    this.isWanted = false;
    timers.clear(this.timer);
    chooser.awaitRenewal(this);
    link.renew("renew-shared", attach.length, {
      key, token, ...identity, ttl: duration(this.terms.ttlMs), number: ++this.number,
      release_on_disconnect: this.channel.binds(this.terms, link),
      attach: attach.map((lease) => lease.token), detach, partial,
    }, (reply) => {
      if (!isTransient(reply)) chooser.stalls.delete(this);
      if (this.state === "ended") return;
      if (reply.status === 200) for (const each of detach) this.detaching.delete(each);
      this.onReply(reply, now, partial);
    });
  }

  private listAttachments(): Lease[] {
    const { attaching, ready } = this;
    for (const lease of first(ready, ATTACH_MAX - attaching.size)) {
      ready.delete(lease);
      if (lease.isRenewed && lease.isHere) attaching.add(lease);
    }
    if (attaching.size < ATTACH_MAX) this.hadRoomAt = this.channel.timers.now;
    return [...attaching];
  }

  private onReply(reply: Reply, sentAt: number, partial: boolean): void {
    const { channel: { timers }, leases } = this;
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
    if (validMs && !partial) return this.extend(sentAt, validMs);
    const isAnswered = reply.status === 200;
    if (isAnswered && timers.now >= this.validity.halfAt) return this.dissolve();
    this.state = "pausing";
    timers.set(this.timer, timers.now + (isAnswered && partial ? 0 : RENEWAL_PAUSE_MS));
  }

  private extend(sentAt: number, validMs: number): void {
    const { attached, attaching, channel: { timers }, leases, validity } = this;
    const { deadline } = validityOf(sentAt, validMs, this.terms.ttlMs);
    // A shorter promise ends no earlier one, and a late one revives no lock.
    if (deadline < validity.deadline || timers.now >= validity.stopAt) {
      for (const lease of attached) {
        lease.keepValidity();
        leases.review(lease);
      }
    }
    attaching.forEach(leases.review);
    if (this.state === "ended") return;
    for (const lease of attaching) {
      attached.add(lease);
      if (lease.isRenewed) lease.inherited = validity;
    }
    attaching.clear();
    this.rest(sentAt, validMs);
  }

  private rest(sentAt: number, validMs: number): void {
    const { timers } = this.channel;
    Object.assign(this.validity, validityOf(sentAt, validMs, this.terms.ttlMs));
    this.state = "idle";
    timers.set(this.timer, renewalTime(timers.now, sentAt, Math.min(validMs, this.terms.ttlMs)));
  }

  /** The anchor is released after its locks, so that an agent that leaves waits for them. */
  private revoke(order: Report): void {
    this.end();
    for (const lease of this.locks) {
      if (this.attached.has(lease) || this.attaching.has(lease)) {
        this.leases.heed(lease, order);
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
    this.channel.chooser.stalls.delete(this);
    this.channel.timers.clear(this.timer);
  }

  private releaseIfUnused(): void {
    if (!this.anchor || this.locks.size + this.leaving > 0) return;
    this.channel.giveBack(this.anchor, this.terms.ttlMs);
    this.anchor = undefined;
  }
}

function first<T>(items: Set<T>, count: number): T[] {
  const taken: T[] = [];
  for (const item of items) {
    if (taken.length >= count) break;
    taken.push(item);
  }
  return taken;
}
