import { type Hello, PROMISE_MAX_MS } from "./protocol.js";

/** An entry of the list is known by name, because a member without state gets a new id. */
function entryOf(agent: number, hello: Hello): string {
  return `${agent} ${hello.name}`;
}

/** Decides which agents can serve this client's locks (contract, rules 3.1 and 3.4). */
export class Cluster {
  unreachableSince = Infinity;
  /** The tokens of locks that only the member in use can renew or release. */
  readonly pinned = new Set<string>();
  /** Until then, a lock may await its release. */
  firstLeasesEnd = 0;
  private member?: string;
  private entry?: string;
  private name?: string;
  private id = "";
  private readonly entries = new Set<string>();

  objection(now: number, agent: number, hello: Hello, isHolding: boolean): string | undefined {
    if (this.member === undefined) return undefined;
    if (hello.cluster_name !== this.name) {
      return `the agent is in another cluster, "${hello.cluster_name}"`;
    }
    if (hello.id !== this.member) {
      if (this.pinned.size > 0) return "a lock of this client cannot move to another agent";
      const hasRestarted = entryOf(agent, hello) === this.entry;
      if (!this.id && !hasRestarted && (isHolding || now < this.firstLeasesEnd)) {
        return "the cluster of this client's locks is not known yet";
      }
    }
    // A recovery changes the cluster's id.
    const isOurs = !this.id || hello.cluster === this.id
      || this.entries.has(entryOf(agent, hello))
      || now >= this.unreachableSince + PROMISE_MAX_MS;
    if (isOurs) return undefined;
    if (!hello.cluster) return "the agent has not joined the cluster";
    return `the agent is in another cluster, with the id "${hello.cluster}"`;
  }

  /** Only the member in use decides the cluster, because only it grants locks. */
  use(agent: number, hello: Hello): void {
    this.entry = entryOf(agent, hello);
    this.member = hello.id;
    this.name = hello.cluster_name;
    this.id = hello.cluster || this.id;
  }

  note(agent: number, hello: Hello): void {
    if (this.id && hello.cluster === this.id) this.entries.add(entryOf(agent, hello));
  }
}
