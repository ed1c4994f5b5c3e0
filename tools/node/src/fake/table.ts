import { type Body, type Done, PROMISE_MAX_MS } from "../core/protocol.js";
import { CachalotError } from "../errors.js";
import { clearTimeout, setTimeout, suspendAwareClock } from "../transport/clock.js";
import { type Claim, Entry } from "./entry.js";
import { check, millisecondsOf, ok, refusal } from "./request.js";

export const MEMBER = "test";

export const sortedKeys = (keys: Iterable<string>): string[] =>
  [...keys].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));

/** The locks of the test double. It follows a claim from its arrival to the end of its grant. */
export class Table {
  readonly entries = new Map<string, Entry>();
  readonly byToken = new Map<string, Claim>();
  readonly byIdempotencyKey = new Map<string, Claim>();
  readonly events: (Body & { key: string })[] = [];
  /** The waiters that keep other locks. */
  private readonly keepers = new Set<Claim>();
  private readonly now = suspendAwareClock();
  private lastToken = 1_790_000_000_000_000_000n;

  constructor(private readonly onEvent: Done<string>, private readonly notify: Done) {}

  entry(key: string): Entry {
    return this.entries.get(key) ?? new Entry(key);
  }

  acquire(claim: Claim): void {
    const waitMs = millisecondsOf(claim.request.wait);
    if (claim.holding.map((each) => this.byToken.get(each)).some((own) => !own || own.order)) {
      throw new CachalotError("not-held", "a lock listed in `holding` is not held");
    }
    const entries = this.entriesOf(claim);
    if (entries.every((entry) => entry.admitsAtOnce(claim))) return this.grant(claim);
    for (const entry of entries) {
      check(entry.agreesOnPermits(claim) || (waitMs > 0 && entry.ownGrants(claim).length === 0),
        "a key cannot be a semaphore and a lock at once");
    }
    if (waitMs === 0) throw new CachalotError("held", "the lock is held");
    for (const entry of this.enter(claim)) entry.enqueue(claim);
    if (claim.holding.length > 0) this.keepers.add(claim);
    if (claim.holding.length > 0 && this.waitsForItself(claim)) {
      this.remove(claim);
      this.serve(claim.keys);
      throw new CachalotError("deadlock", "waiting would deadlock");
    }
    this.record("wanted", claim.keys, claim);
    this.after(claim, waitMs, () => this.giveUp(claim, "timed-out"));
  }

  confirm(claim: Claim): void {
    const values = this.entriesOf(claim).map(({ value }) => value);
    claim.respond(ok({ token: claim.token, valid_ms: this.extend(claim), portable: true, values }));
  }

  /** Returns the promise. A renewal never shortens a lease. */
  extend(claim: Claim, ttl = claim.request.ttl): number {
    const leftMs = Math.floor(claim.leaseEnd - this.now());
    const leaseMs = Math.max(leftMs, claim.order ? 0 : millisecondsOf(ttl));
    if (leaseMs > leftMs) this.expireIn(claim, leaseMs);
    return Math.min(leaseMs, PROMISE_MAX_MS);
  }

  revoke(claim: Claim, reason: string): void {
    if (claim.order) return;
    claim.order = { reason: "revoked", text: reason };
    if (claim.leaseEnd - this.now() > PROMISE_MAX_MS) this.expireIn(claim, PROMISE_MAX_MS);
    this.record("revoked", claim.keys, claim, { reason });
    this.notify({ outcome: "ok", token: claim.token, must_release: claim.order });
  }

  giveUp(claim: Claim, outcome: CachalotError["code"]): void {
    this.endWait(claim, outcome);
    this.serve(claim.keys);
  }

  expire(claim: Claim, text: string): void {
    this.notify({ outcome: "not-held", token: claim.token, text });
    this.end(claim, "expired");
  }

  end(claim: Claim, event: string, heirName?: string): void {
    const first = this.entry(claim.keys[0]);
    this.remove(claim);
    this.record(event, claim.keys, claim);
    if (event !== "released" && millisecondsOf(claim.request.delay) > 0) this.beginDelay(claim);
    const heir = heirName && first.queue.find((each) => [each.owner, MEMBER].includes(heirName)
      && each.keys.length === 1 && first.admits(each) && !each.holds(claim));
    if (heir) this.grant(heir);
    const dependents = this.dependents(claim);
    for (const each of dependents) this.endWait(each, "not-held");
    for (const key of dependents.flatMap(({ keys }) => keys)) {
      if (key !== first.key) this.serve([key]);
    }
    this.serve(claim.keys);
  }

  record(event: string, keys: string[], claim?: Claim, fields?: Body): void {
    for (const key of keys) {
      this.events.push(
        { event, key, owner: claim?.owner ?? "", token: claim?.token || undefined, ...fields });
      this.onEvent(key);
    }
  }

  private entriesOf({ keys }: Claim): Entry[] {
    return keys.map((key) => this.entry(key));
  }

  private enter(claim: Claim): Entry[] {
    this.byIdempotencyKey.set(claim.request.idempotency_key, claim);
    for (const key of claim.keys) this.entries.set(key, this.entry(key));
    return this.entriesOf(claim);
  }

  private remove(claim: Claim): void {
    clearTimeout(claim.timer);
    this.byToken.delete(claim.token);
    this.byIdempotencyKey.delete(claim.request.idempotency_key);
    this.keepers.delete(claim);
    for (const entry of this.entriesOf(claim)) entry.remove(claim);
  }

  private dependents(holder: Claim): Claim[] {
    return [...this.keepers].filter((each) => each.holds(holder));
  }

  private waitsForItself(start: Claim): boolean {
    // A waiter waits for those ahead of it, and for those that keep a grant which blocks it.
    const reached = new Set([start]);
    for (const waiter of reached) {
      const awaited = this.entriesOf(waiter).flatMap((entry) => [
        ...entry.queue.slice(0, entry.queue.indexOf(waiter)),
        ...entry.holders.flatMap((each) => entry.blocks(each, waiter) ? this.dependents(each) : []),
      ]);
      if (awaited.includes(start)) return true;
      for (const each of awaited) reached.add(each);
    }
    return false;
  }

  private grant(claim: Claim): void {
    this.remove(claim);
    claim.token = String(++this.lastToken);
    this.byToken.set(claim.token, claim);
    for (const entry of this.enter(claim)) entry.holders.push(claim);
    this.record("granted", claim.keys, claim);
    this.confirm(claim);
  }

  private after(claim: Claim, delayMs: number, action: () => void): void {
    clearTimeout(claim.timer);
    // A timer can fire a millisecond early.
    claim.timer = setTimeout(action, delayMs + 1).unref();
  }

  private expireIn(claim: Claim, leaseMs: number): void {
    claim.leaseEnd = this.now() + leaseMs;
    this.after(claim, leaseMs, () => this.expire(claim, "its lease has ended"));
  }

  private endWait(claim: Claim, outcome: CachalotError["code"]): void {
    this.remove(claim);
    this.record("gave-up", claim.keys, claim);
    claim.respond(refusal(outcome, "the wait has ended without the lock"));
  }

  private beginDelay(loser: Claim): void {
    for (const entry of this.entriesOf(loser)) {
      entry.exemptOwner = entry.delays > 0 || loser.order ? "" : loser.owner;
      entry.delays++;
    }
    this.after(loser, millisecondsOf(loser.request.delay), () => {
      for (const key of sortedKeys(loser.keys)) {
        if (--this.entry(key).delays > 0) continue;
        this.record("delay-ended", [key]);
        this.serve([key]);
      }
    });
  }

  private isNext(claim: Claim): boolean {
    return this.entriesOf(claim).every((entry) => entry.queue[0] === claim && entry.admits(claim));
  }

  private serve(keys: string[]): void {
    // The list grows, because a grant of several keys makes room in several queues.
    const pending = [...keys];
    for (const key of pending) {
      const entry = this.entry(key);
      while (entry.queue.length > 0 && this.isNext(entry.queue[0])) {
        pending.push(...entry.queue[0].keys);
        this.grant(entry.queue[0]);
      }
      if (entry.isInUse) continue;
      this.entries.delete(key);
      if (entry.value) this.record("value-set", [key], undefined, { value: "" });
    }
  }
}
