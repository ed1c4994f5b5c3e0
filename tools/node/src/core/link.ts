import type { Body, Done, Hello, Reply } from "./protocol.js";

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

  constructor(readonly agent: number, readonly openedAt: number) {}

  ask(route: string, body: Body, onReply: Done<Reply>): number {
    const id = ++this.lastId;
    this.pending.set(id, onReply);
    this.outbox.push({ id, route, body });
    return id;
  }

  scopeOf(key: string): string | undefined {
    return this.hello?.scopes?.find((scope) => key.startsWith(scope));
  }
}
