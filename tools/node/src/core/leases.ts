import type { Call } from "./calls.js";
import type { Channel } from "./channel.js";
import { type Lease, TTL_MIN_MS } from "./lease.js";
import type { Link } from "./link.js";
import { CLOSED, type Done, duration, failure, OK, type Report, stopReasonOf } from "./protocol.js";
import type { Timer } from "./timers.js";

export const RENEWAL_PAUSE_MS = 50;
const LISTEN_PAUSE_MS = 250;
const UNANSWERED_MIN_MS = 1000;
// Renewals that are due within this time of each other share a request.
const BATCH_INTERVAL_MS = 250;
const BATCH_LOCKS_MAX = 256;
const BATCH_BYTES_MAX = 16 * 1024;

export function renewalTime(now: number, sentAt: number, promiseMs: number): number {
  const dueAt = sentAt + promiseMs / 4;
  const earlyMs = promiseMs > 16 * BATCH_INTERVAL_MS ? dueAt % BATCH_INTERVAL_MS : 0;
  return Math.max(dueAt - earlyMs, now + RENEWAL_PAUSE_MS / 2);
}

// A lock that awaits its confirmation has the deadline -Infinity, so a difference would be NaN.
const byDeadline = (a: Lease, b: Lease): number =>
  Number(a.deadline > b.deadline) - Number(a.deadline < b.deadline);

/** Keeps locks valid, and knows until when they are (contract, section 1). */
export class Leases {
  readonly byToken = new Map<string, Lease>();
  /** Those that the next flush renews, unless their shared lease does. */
  readonly due = new Set<Lease>();
  /** Those whose release waits for the end of their minimum hold. */
  readonly postponed = new Set<Lease>();
  /** Called once for each lock that ends, or is about to, while the application has it. */
  onLoss?: (lease: Lease, reason: string) => void;
  /** Those that are renewed alone when the connection has room (contract, rule 4.3). */
  private readonly queued = new Set<Lease>();
  private mayListen = true;
  private readonly listenPause: Timer = { fire: () => { this.mayListen = true; } };

  constructor(readonly channel: Channel, private readonly onNotice: (notice: Report) => void) {}

  has(lease: Lease): boolean {
    return this.byToken.get(lease.token) === lease;
  }

  add(lease: Lease, sentAt: number): void {
    const { grant } = lease;
    this.byToken.set(lease.token, lease);
    lease.beginHold(this.channel.timers.now);
    const isFresh = this.channel.timers.now - sentAt <= grant.valid_ms / 4;
    if (grant.must_release || (isFresh && !lease.terms.holdMs)) this.onResult(lease, grant, sentAt);
    else this.review(lease);
  }

  remove(lease: Lease): void {
    const { chooser, timers } = this.channel;
    this.byToken.delete(lease.token);
    lease.shared?.leave(lease);
    this.due.delete(lease);
    this.queued.delete(lease);
    timers.clear(lease.timer);
    this.resumeCalls(lease);
    if (this.byToken.size > 0) return;
    chooser.shortestPromiseMs = Infinity;
    chooser.stalls.clear();
  }

  /** The application has stopped using the lock. The release outlasts `done` if necessary. */
  release(lease: Lease, heir?: string, done: Done = () => {}): Call | undefined {
    const { channel, channel: { chooser, timers } } = this;
    if (!this.has(lease)) {
      return void done(failure("not-held", "the lock is no longer held"));
    }
    const onLetGo = lease.shared?.retain();
    this.remove(lease);
    const lost = lease.isConfirmed && (lease.isGone || timers.now >= lease.deadline);
    // A close is no loss, so a minimum hold outlasts the validity of a handle that it has stopped.
    const isRegular = lease.isConfirmed && !heir && !lease.isLost && !(lost && lease.isRenewed);
    if (!isRegular || lease.heldUntil <= timers.now) {
      return channel.giveBack(lease, lease.leaseMs(timers.now), { heir, lost }, (report) => {
        onLetGo?.();
        done(report);
      });
    }
    chooser.cluster.pinned.delete(lease.token);
    const fire = (): void => {
      this.postponed.delete(lease);
      channel.giveBack(lease, lease.terms.ttlMs, { lost });
    };
    this.postponed.add(lease);
    timers.set({ fire }, lease.heldUntil);
    done(OK);
  }

  /** Tells the application of a loss. The release waits for it, or for the deadline. */
  stop(lease: Lease, reason: string): void {
    if (lease.isLost) return;
    const wasTold = lease.stopReason !== undefined;
    lease.isLost = true;
    lease.stopReason = reason;
    lease.shared?.detach(lease);
    this.due.delete(lease);
    this.queued.delete(lease);
    this.resumeCalls(lease);
    if (lease.isConfirmed) this.onLoss?.(lease, reason);
    if (!wasTold) lease.onChange();
  }

  /** Tells the application to stop. Only a scoped lock is extended afterwards. */
  close(lease: Lease): void {
    if (lease.stopReason !== undefined) return;
    lease.stopReason = CLOSED.text;
    if (!lease.isScoped) lease.stopInheriting();
    lease.onChange();
  }

  /** A callback or a block has taken charge of the release. */
  scope(lease: Lease): void {
    const wasRenewed = lease.isRenewed;
    lease.isScoped = true;
    if (!wasRenewed && lease.isRenewed && this.has(lease)) this.fetchAlone(lease);
  }

  /** Takes in what a notice or a renewal says about the end of a lock. */
  heed(lease: Lease, { outcome, text, must_release: order }: Report): void {
    if (order) return this.stop(lease, stopReasonOf(order));
    if (outcome !== "not-held") return;
    lease.isGone = true;
    this.stop(lease, text ?? "it is no longer held");
  }

  /** The agent in use does not have the lock, so a renewal must move it there. */
  fetch(lease: Lease, at = 0): void {
    lease.isHere = false;
    lease.askAt = at;
    this.channel.timers.set(lease.timer, 0);
  }

  /** Whether the agent in use has those that are still held. If not, the call is resumed later. */
  areHere(leases: Lease[], call: Call): boolean {
    for (const lease of leases) lease.shared?.detach(lease);
    const absent = leases.find((lease) => !lease.isHere && !lease.isLost && this.has(lease));
    absent?.blockedCalls.add(call);
    return !absent;
  }

  /** Does what is due for a lease, and sets its timer. */
  readonly review = (lease: Lease): void => {
    const { timers, timers: { now } } = this.channel;
    if (!this.has(lease)) return;
    const isFinal = lease.isFinal && lease.isConfirmed;
    if (isFinal && lease.isRenewed && now >= lease.stopAt) {
      this.stop(lease, "it has reached its maximum hold");
    }
    if (lease.isConfirmed && now >= lease.deadline) {
      lease.isGone = true;
      if (lease.isRenewed) this.stop(lease, "it was not renewed before its deadline");
      else if (!lease.isLost) this.onLoss?.(lease, "it expired after the client was closed");
      return void this.release(lease);
    }
    const deadline = lease.isConfirmed ? lease.deadline : Infinity;
    const stopAt = lease.isConfirmed && lease.isRenewed ? lease.stopAt : deadline;
    if (now >= stopAt) this.stop(lease, "it was not renewed, and its deadline is near");
    if (lease.isLost) return timers.set(lease.timer, lease.deadline);
    if (lease.askAt <= now) {
      lease.askAt = Infinity;
      // A handle of a closed client is renewed only to bind it here, and for its last writes.
      if ((lease.isRenewed && !isFinal) || !lease.isHere) this.due.add(lease);
    }
    timers.set(lease.timer, Math.min(lease.askAt, stopAt));
  };

  onLinkChanged(): void {
    this.mayListen = true;
    this.queued.clear();
    this.channel.timers.clear(this.listenPause);
    for (const lease of this.byToken.values()) this.fetch(lease);
  }

  /** Keeps a request for notices open while there are locks. */
  listen(link: Link): void {
    if (!this.mayListen || this.byToken.size === 0) return;
    const { identity, timers } = this.channel;
    this.mayListen = false;
    link.ask("notices", { wait: "60s", ...identity }, ({ status, body }) => {
      timers.set(this.listenPause, timers.now + (status === 200 ? 0 : LISTEN_PAUSE_MS));
      for (const notice of (body as { notices?: Report[] }).notices ?? []) {
        const lease = this.byToken.get(notice.token ?? "");
        this.onNotice(notice);
        if (!lease) continue;
        this.heed(lease, notice);
        if (notice.outcome === "unavailable") this.fetchAlone(lease);
      }
    });
  }

  flush(link: Link): void {
    const { due, queued } = this;
    const alone = [...due].filter((lease) => !lease.shared?.takeRenewal(lease));
    due.clear();
    for (const lease of alone.sort(byDeadline)) queued.add(lease);
    while (queued.size > 0 && link.hasRoomForRenewals) this.renewNext(link);
  }

  /** Sends the next batch of the queue, as one request for each binding. */
  private renewNext(link: Link): void {
    const batch: Lease[] = [];
    let bytes = 0;
    for (const lease of this.queued) {
      bytes += Buffer.byteLength(lease.key);
      if (batch.length === BATCH_LOCKS_MAX || bytes > BATCH_BYTES_MAX) break;
      this.queued.delete(lease);
      batch.push(lease);
    }
    const byBinding = Map.groupBy(batch, (lease) => this.channel.binds(lease.terms, link));
    for (const [binding, some] of byBinding) this.renew(link, some, binding);
  }

  private renew(link: Link, batch: Lease[], binding?: boolean): void {
    const { chooser, identity, timers: { now } } = this.channel;
    const locks = batch.map((lease) => {
      if (!lease.isConfirmed) lease.beginHold(now);
      // One request can hang at an agent that answers later ones. If it only waits behind others,
      // a repetition would double the load.
      lease.askAt = link.isBehind ? Infinity
        : now + Math.max((lease.deadline - now) / 3, UNANSWERED_MIN_MS);
      lease.askedAt = now;
      this.review(lease);
      const ttl = duration(Math.max(lease.leaseMs(now), TTL_MIN_MS));
      return { key: lease.key, token: lease.token, ttl };
    });
    chooser.awaitRenewal(this);
    const request = { locks, release_on_disconnect: binding, ...identity };
    link.renew("renew-many", locks.length, request, ({ body }) => {
      batch.forEach((lease, index) => {
        // A refusal of the batch says nothing about its locks.
        const result = (body as { locks?: Report[] }).locks?.[index] ?? { outcome: "unavailable" };
        if (["ok", "not-held"].includes(result.outcome)) chooser.stalls.delete(this);
        if (this.has(lease)) this.onResult(lease, result, now);
      });
    });
  }

  private onResult(lease: Lease, result: Report, sentAt: number): void {
    const { chooser, timers: { now } } = this.channel;
    const { outcome, valid_ms: validMs = 0 } = result;
    this.heed(lease, result);
    if (outcome !== "ok") return this.fetch(lease, now + RENEWAL_PAUSE_MS);
    lease.isHere = true;
    lease.askAt = renewalTime(now, sentAt, Math.min(validMs, lease.terms.ttlMs));
    lease.extend(now, sentAt, validMs);
    if (sentAt === lease.askedAt && !this.queued.has(lease)) lease.shared?.offer(lease);
    this.resumeCalls(lease);
    if (!lease.isConfirmed && now < lease.stopAt) {
      chooser.shortestPromiseMs = Math.min(chooser.shortestPromiseMs, validMs);
      lease.isConfirmed = true;
      lease.onChange();
    }
    this.review(lease);
  }

  private fetchAlone(lease: Lease): void {
    lease.shared?.detach(lease);
    this.fetch(lease);
  }

  private resumeCalls(lease: Lease): void {
    for (const call of lease.blockedCalls) this.channel.calls.resume(call);
    lease.blockedCalls.clear();
  }
}
