import type { Body, Done, Hello, Reply } from "./protocol.js";

// With so many locks in open renewals, the client is behind (contract, rule 4.2).
const BEHIND_FROM = 512;
// With so many, further locks wait for their renewal (rule 4.3).
const RENEWING_MAX = 4096;
// The next renewal would wait behind the requests that follow the last one answered.
const AHEAD_MAX = 1024;
const DEFERRED_INTERVAL_MS = 1000;

export interface Send { id: number; route: string; body: Body }

/** What the driver knows about the other end of a link. */
export interface Peer {
  isLocal: boolean;
  /** The number of addresses that its name has. */
  addresses: number;
}

/**
 * The address of a failed attempt, and all that its name has in that IP family.
 * The other family leads to the same agents, or to none, as ::1 of localhost often does.
 */
export interface Target { address: string; family: string[] }

/** One connection. The driver opens it, and sends what `outbox` holds. */
export class Link {
  readonly outbox: Send[] = [];
  readonly pending = new Map<number, Done<Reply>>();
  isLocal?: boolean;
  hello?: Hello;
  greetedAt = 0;
  /** While a hello is open: since when the agent has sent nothing. */
  quietSince = Infinity;
  /** -Infinity if the agent gets no patience: it has never been ready, or is leaving. */
  unreadySince = -Infinity;
  private lastId = 0;
  private lastAnsweredId = 0;
  /** The number of locks that open renewals list. */
  private renewing = 0;
  private acquireAt = -Infinity;

  constructor(readonly agent: number, readonly openedAt: number) {}

  ask(route: string, body: Body, onReply: Done<Reply>): number {
    const id = ++this.lastId;
    this.pending.set(id, onReply);
    this.outbox.push({ id, route, body });
    return id;
  }

  receive(id: number, reply: Reply): void {
    const onReply = this.pending.get(id);
    this.pending.delete(id);
    this.lastAnsweredId = Math.max(this.lastAnsweredId, id);
    onReply?.(reply);
  }

  /** Asks for a renewal that lists this number of locks. */
  renew(route: string, count: number, body: Body, onReply: Done<Reply>): void {
    this.renewing += count;
    this.ask(route, body, (reply) => {
      this.renewing -= count;
      onReply(reply);
    });
  }

  get hasRoomForRenewals(): boolean {
    return this.renewing < RENEWING_MAX;
  }

  get isBehind(): boolean {
    return this.renewing >= BEHIND_FROM;
  }

  /** Whether a new acquire may be sent now. If so, it counts as sent. */
  admitAcquire(now: number): boolean {
    if (!this.isBehind && this.lastId - this.lastAnsweredId < AHEAD_MAX) return true;
    if (now < this.acquireAt) return false;
    this.acquireAt = now + DEFERRED_INTERVAL_MS;
    return true;
  }

  scopeOf(key: string): string | undefined {
    return this.hello?.scopes?.find((scope) => key.startsWith(scope));
  }
}
