import { Cluster } from "./cluster.js";
import { Link, type Peer, type Target } from "./link.js";
import { type Hello, isTransient, type Reply } from "./protocol.js";
import type { Timers } from "./timers.js";

const LINKS_PER_AGENT_MAX = 3;
const DIAL_STAGGER_MS = 400;
const DIAL_PATIENCE_MS = 1500;
const DIAL_PAUSE_MS = 50;
const UNREADY_INTERVAL_MS = 100;
const RECOUNT_INTERVAL_MS = 400;

/** A search for a better connection. */
class Search {
  failures = 0;
  abandoned = 0;
  readonly problems = new Map<number, string>();
  readonly untrusted = new Set<number>();
  readonly untrustedAddresses = new Set<string>();

  constructor(public nextAgent: number, public dialAt: number) {}
}

/** Keeps a connection until it has found a better one (contract, section 3). */
export class Chooser {
  /** The driver keeps exactly these open. */
  links: Link[] = [];
  active?: Link;
  wasReached = false;
  readonly cluster = new Cluster();
  shortestPromiseMs = Infinity;
  /** Since when the renewals of each sender have been open or failing. */
  readonly stalls = new Map<object, number>();
  /** Has the driver resolve an entry of the list again, and count its addresses so far. */
  recount?: (agent: number) => number;

  private search = new Search(0, 0);
  private addresses = 1;
  private recountAt = -Infinity;
  private roundTripMs = 0;

  constructor(
    private readonly names: string[],
    private readonly timers: Timers,
    private readonly onChange: () => void,
    private readonly onDistrust: (problem: string) => void,
  ) {}

  /** Why no agent is ready, or else the empty string. */
  get problem(): string {
    const { active, search: { problems } } = this;
    if (this.isReachable) return "";
    return this.names.map((name, agent) => {
      const isUnready = agent === active?.agent && active.unreadySince < Infinity;
      const problem = isUnready ? active.hello?.text ?? "it is not ready" : problems.get(agent);
      return `${name}: ${problem ?? "no answer"}`;
    }).join("; ");
  }

  awaitRenewal(sender: object): void {
    if (!this.stalls.has(sender)) this.stalls.set(sender, this.timers.now);
  }

  connected(link: Link, peer: Peer): void {
    link.isLocal = peer.isLocal;
    this.addresses = Math.max(this.addresses, peer.addresses);
    this.greet(link);
  }

  reply(link: Link, id: number, reply: Reply): void {
    if (!this.links.includes(link)) return;
    link.receive(id, reply);
    if (link.quietSince < Infinity) link.quietSince = this.timers.now;
    if (reply.body.outcome === "leaving") link.unreadySince = -Infinity;
  }

  closed(link: Link, problem?: string, isUntrusted = false, target?: Target): void {
    if (!this.links.includes(link)) return;
    const { search } = this;
    this.drop(link);
    if (problem) search.problems.set(link.agent, problem);
    if (link === this.active) {
      search.dialAt = link.openedAt + DIAL_PAUSE_MS;
      this.active = undefined;
      return this.onChange();
    }
    const { address = "", family = [] } = target ?? {};
    this.addresses = Math.max(this.addresses, family.length);
    const rounds = ++search.failures / this.choices;
    const pauseMs = Number.isInteger(rounds) ? DIAL_PAUSE_MS * 2 ** Math.min(rounds - 1, 3) : 0;
    search.dialAt = this.timers.now + pauseMs;
    search.untrustedAddresses[isUntrusted ? "add" : "delete"](`${link.agent} ${address}`);
    isUntrusted &&= family.every((each) => search.untrustedAddresses.has(`${link.agent} ${each}`));
    search.untrusted[isUntrusted ? "add" : "delete"](link.agent);
    if (search.untrusted.size === this.names.length && !this.active) {
      search.untrusted.clear();
      search.untrustedAddresses.clear();
      this.onDistrust(this.problem);
    }
  }

  /** Greets and dials as necessary, and returns when to be called again. */
  flush(isNeeded: boolean): number {
    const { active, cluster, search, timers: { now } } = this;
    if (!isNeeded) return this.settle(Infinity);
    if (active && this.greetAt <= now) this.greet(active);
    cluster.unreachableSince = this.isReachable ? Infinity
      : Math.min(cluster.unreachableSince, now);
    const recountAt = this.lookForAddresses();
    if (this.failingAt > now) return this.settle(Math.min(this.greetAt, this.failingAt, recountAt));
    if (search.dialAt <= now) this.dial();
    return Math.min(this.greetAt, search.dialAt);
  }

  /** The only name may have gained an address. Returns when to look again. */
  private lookForAddresses(): number {
    const { active, timers: { now } } = this;
    if (!active || !this.recount || this.choices > 1) return Infinity;
    const dueAt = Math.max(this.unfitAt(active), this.recountAt);
    if (dueAt > now) return dueAt;
    this.addresses = this.recount(0);
    return this.recountAt = now + RECOUNT_INTERVAL_MS;
  }

  private get choices(): number {
    return this.names.length * this.addresses;
  }

  private get patienceMs(): number {
    return Math.min(Math.max(this.shortestPromiseMs / 8, 100), 1000) + 2 * this.roundTripMs;
  }

  private get greetAt(): number {
    const { active } = this;
    if (active?.quietSince !== Infinity) return Infinity;
    const isReady = active.unreadySince === Infinity;
    return active.greetedAt + (isReady ? this.patienceMs : UNREADY_INTERVAL_MS);
  }

  private get silentAt(): number {
    return (this.active?.quietSince ?? -Infinity) + this.patienceMs;
  }

  private get isReachable(): boolean {
    return this.active?.unreadySince === Infinity && this.silentAt > this.timers.now;
  }

  private get failingAt(): number {
    const { active, silentAt } = this;
    if (!active || this.cluster.pinned.size > 0 || this.choices === 1) return silentAt;
    return Math.min(silentAt, this.unfitAt(active));
  }

  /** From when another member would serve better. */
  private unfitAt(link: Link): number {
    const { patienceMs } = this;
    // Slow hellos lengthen the patience, but not the promises.
    const stallMs = Math.min(2 * patienceMs, Math.max(this.shortestPromiseMs * 3 / 8, 200));
    const stalledAt = Math.min(...this.stalls.values()) + stallMs;
    return Math.min(link.unreadySince + patienceMs, stalledAt);
  }

  private greet(link: Link): void {
    link.greetedAt = link.quietSince = this.timers.now;
    link.ask("hello", {}, (reply) => this.onHello(link, reply));
  }

  private onHello(link: Link, reply: Reply): void {
    const { active, cluster, timers: { now } } = this;
    const hello = reply.body as Hello;
    link.quietSince = Infinity;
    link.unreadySince = Math.min(link.unreadySince, now);
    if (link === active && isTransient(reply)) return;
    if (reply.status !== 200) return this.closed(link, hello.text, reply.status === 403);
    const objection = cluster.objection(now, link.agent, hello, this.shortestPromiseMs < Infinity);
    if (objection) return this.closed(link, objection);
    link.hello = hello;
    if (hello.ready) link.unreadySince = Infinity;
    const isUsed = link === active || this.silentAt <= now
      || (this.failingAt <= now && hello.ready && hello.id !== active?.hello?.id);
    if (isUsed) cluster.use(link.agent, hello);
    cluster.note(link.agent, hello);
    if (!isUsed) return this.closed(link);
    this.roundTripMs = Math.min(now - link.greetedAt, 500);
    if (link !== active) this.activate(link);
  }

  private activate(link: Link): void {
    this.active = link;
    this.links = [link];
    this.wasReached = true;
    this.stalls.clear();
    this.search = new Search(link.agent + 1, 0);
    this.onChange();
  }

  private settle(wakeAt: number): number {
    this.links = this.links.filter((link) => link === this.active);
    return wakeAt;
  }

  private drop(link: Link): void {
    this.links = this.links.filter((each) => each !== link);
  }

  private dial(): void {
    const { search, timers: { now } } = this;
    const agent = search.nextAgent++ % this.names.length;
    search.dialAt = now + DIAL_STAGGER_MS;
    const links = this.links.filter((link) => link.agent === agent);
    if (links.length === LINKS_PER_AGENT_MAX) {
      const [oldest] = links.filter((link) => link !== this.active);
      if (now < oldest.openedAt + DIAL_PATIENCE_MS * 2 ** Math.min(search.abandoned, 2)) {
        // The next attempt must not go to an address that the name has lost meanwhile.
        this.recount?.(agent);
        return;
      }
      search.abandoned++;
      this.drop(oldest);
    }
    this.links.push(new Link(agent, now));
  }
}
