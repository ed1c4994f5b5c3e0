import type { Peer, Send, Target } from "../core/link.js";
import type { Reply } from "../core/protocol.js";

export interface Listener {
  connected(peer: Peer): void;
  reply(id: number, reply: Reply): void;
  /** `isUntrusted`: waiting does not cure the problem. */
  closed(problem: string, isUntrusted: boolean, target?: Target): void;
}

export interface Connection {
  send(requests: Send[]): void;
  close(): void;
}

/** One entry in a client's list of agents. */
export interface Agent {
  readonly name: string;
  /** Called at the client's first use, for what must not wait until a failover. */
  prepare?(): void;
  /** Starts a lookup, and counts the addresses that are known or were at the last dial. */
  recount?(): number;
  open(listener: Listener): Connection;
}
