import type { Body } from "../core/protocol.js";
import type { Mode } from "../options.js";

// The modes beside which each mode may be held, apart from "null".
const COMPATIBLE: Record<Mode, Mode[]> = {
  "exclusive": [],
  "protected-write": ["concurrent-read"],
  "shared": ["concurrent-read", "shared"],
  "concurrent-write": ["concurrent-read", "concurrent-write"],
  "concurrent-read": ["concurrent-read", "concurrent-write", "shared", "protected-write"],
  "null": ["exclusive", "concurrent-read", "concurrent-write", "shared", "protected-write"],
};

export interface Demand { key: string; mode: Mode; permits?: number }

/** A waiter, and then a holder. */
export interface Claim {
  readonly demands: Demand[];
  readonly owner: string;
  readonly holding: string[];
  token?: string;
  onGrant(): void;
}

export class Entry<C> {
  readonly holders = new Map<C, Demand>();
  waiters = new Map<C, Demand>();
  value = "";
  stays = false;
}

/** The locks of the test double, with their queues, values and events. */
export class Table<C extends Claim> {
  readonly entries = new Map<string, Entry<C>>();
  readonly events: Body[] = [];
  private lastToken = 1_790_000_000_000_000_000n;

  constructor(private readonly onEvent: (key: string) => void) {}

  entry(key: string): Entry<C> {
    return this.entries.get(key) ?? new Entry();
  }

  /** Grants the claim if it can be. */
  offer(claim: C): boolean {
    if (!claim.demands.every((demand) => this.admits(claim, demand))) return false;
    claim.token = String(++this.lastToken);
    for (const demand of claim.demands) {
      const entry = this.keep(demand.key);
      entry.waiters.delete(claim);
      entry.holders.set(claim, demand);
    }
    this.record("granted", claim);
    claim.onGrant();
    return true;
  }

  enqueue(claim: C): void {
    for (const demand of claim.demands) this.keep(demand.key).waiters.set(claim, demand);
    this.record("wanted", claim);
  }

  /** Moves the first waiter that `isHeir` accepts to the head of the queue. */
  prefer(key: string, isHeir: (claim: C) => boolean): void {
    const entry = this.entry(key);
    const heir = [...entry.waiters].find(([claim]) => isHeir(claim));
    if (heir) entry.waiters = new Map([heir, ...entry.waiters]);
  }

  remove(claim: C, event: string): void {
    for (const { key } of claim.demands) {
      this.entry(key).holders.delete(claim);
      this.entry(key).waiters.delete(claim);
    }
    this.record(event, claim);
    this.passOn(claim);
  }

  record(event: string, claim: C, fields: Body = {}, demands = claim.demands): void {
    for (const { key } of demands) {
      this.events.push({ event, key, owner: claim.owner, token: claim.token, ...fields });
      this.onEvent(key);
    }
  }

  private passOn(former: C): void {
    const keys = new Set(former.demands.map(({ key }) => key));
    for (const key of keys) {
      keys.delete(key);
      const { holders, waiters, value, stays } = this.entry(key);
      const [next] = waiters.keys();
      if (next && this.offer(next)) for (const demand of next.demands) keys.add(demand.key);
      if (holders.size + waiters.size === 0 && !(stays && value)) this.entries.delete(key);
    }
  }

  private keep(key: string): Entry<C> {
    const entry = this.entry(key);
    this.entries.set(key, entry);
    return entry;
  }

  private admits(claim: C, { key, mode, permits }: Demand): boolean {
    const { holders, waiters } = this.entry(key);
    const others = [...holders].filter(([{ token }]) => !claim.holding.includes(token as string));
    const [first = claim] = waiters.keys();
    if (first !== claim && others.length === holders.size) return false;
    if (permits && others.length >= permits) return false;
    return others.every(([, held]) => permits || held.permits ? held.permits === permits
      : held.mode === "null" || COMPATIBLE[mode].includes(held.mode));
  }
}
