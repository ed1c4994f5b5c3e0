import type { Body, Hello, Reply } from "./protocol.js";

const HELLO_MS = 1000;
const SILENCE_MS = 1000;
const STAGGER_MS = 250;
const HANDSHAKE_MS = 30_000;
const FORGET_CLUSTER_MS = 60_000;

export interface Link {
  readonly id: number;
  readonly agent: number;
  readonly startedAt: number;
  readonly pending: Map<number, (reply: Reply) => void>;
  helloAt: number;
  askedAt: number;
  ready: boolean;
}

export interface Send { link: number; id: number; route: string; body: Body }

/** Finds a ready agent of the right cluster, and matches replies with requests. */
export class Links {
  readonly all = new Map<number, Link>();
  readonly sends: Send[] = [];
  current?: Link;
  first?: Hello;
  problem = "no agent has answered";
  /** Called when every agent has failed in a way that waiting does not cure. */
  onHopeless = (): void => {};

  private readonly agents: { retryAt: number; failures: number; hopeless: boolean }[];
  private readonly members = new Set<string>();
  private cluster = "";
  private missingSince = Infinity;
  private attemptAt = 0;
  private nextAgent = 0;
  private lastLink = 0;
  private lastRequest = 0;

  constructor(agents: number, private readonly now: () => number, private secret: string) {
    this.agents = Array.from({ length: agents },
      () => ({ retryAt: 0, failures: 0, hopeless: false }));
  }

  get identity(): Body {
    return { secret: this.secret, first_caller: this.first?.caller };
  }

  send(link: Link, route: string, body: Body, onReply: (reply: Reply) => void): number {
    const id = ++this.lastRequest;
    link.pending.set(id, onReply);
    this.sends.push({ link: link.id, id, route, body });
    return id;
  }

  connected(id: number): void {
    const link = this.all.get(id);
    if (link) link.helloAt = this.now();
  }

  reply(id: number, request: number, reply: Reply): void {
    const link = this.all.get(id);
    const onReply = link?.pending.get(request);
    if (!link || !onReply) return;
    link.pending.delete(request);
    if (reply.body.outcome === "leaving") link.ready = false;
    onReply(reply);
  }

  closed(id: number, problem: string, hopeless = false): void {
    const link = this.all.get(id);
    if (!link) return;
    const agent = this.agents[link.agent];
    agent.retryAt = this.now() + Math.min(50 * 2 ** agent.failures++, 500);
    agent.hopeless = hopeless;
    this.attemptAt = 0;
    this.problem = problem;
    this.drop(link, problem);
    if (!this.agents.every((each) => each.hopeless)) return;
    for (const each of this.agents) each.hopeless = false;
    this.onHopeless();
  }

  /** Does what is due, and returns when to be called again. */
  tick(needed: boolean): number {
    const now = this.now();
    const { current } = this;
    const healthy = current?.ready && now < current.askedAt + SILENCE_MS;
    for (const link of this.all.values()) {
      const stuck = now >= link.startedAt + HANDSHAKE_MS;
      if (link !== current && (healthy || !needed || stuck)) this.drop(link, this.problem);
    }
    if (!needed) return Infinity;
    let wake = healthy ? Infinity : this.search(now);
    for (const link of this.all.values()) {
      if (now >= link.helloAt) this.greet(link, now);
      wake = Math.min(wake, link.helloAt);
    }
    return healthy ? Math.min(wake, current.askedAt + SILENCE_MS) : wake;
  }

  private search(now: number): number {
    this.missingSince = Math.min(this.missingSince, now);
    const dueAt = (agent: number): number => {
      const attempts = [...this.all.values()].filter((link) => link.agent === agent);
      // An agent that answers, but is not ready, needs no second connection.
      const delays = attempts.map((link) => link.helloAt < Infinity ? link.helloAt + SILENCE_MS
        : link === this.current ? link.askedAt + SILENCE_MS
        : link.startedAt + SILENCE_MS * Math.min(attempts.length, 3));
      return Math.max(this.attemptAt, this.agents[agent].retryAt, ...delays);
    };
    const order = this.agents.map((_, index) => (this.nextAgent + index) % this.agents.length);
    const agent = order.find((each) => now >= dueAt(each));
    if (agent !== undefined) {
      const id = ++this.lastLink;
      this.all.set(id, {
        id, agent, startedAt: now, pending: new Map(),
        helloAt: Infinity, askedAt: Infinity, ready: false,
      });
      this.nextAgent = agent + 1;
      this.attemptAt = now + STAGGER_MS;
    }
    return Math.min(...order.map(dueAt));
  }

  private greet(link: Link, now: number): void {
    link.helloAt = Infinity;
    link.askedAt = now;
    this.send(link, "hello", {}, ({ status, body }) => {
      if (!this.all.has(link.id)) return;
      if (status !== 200) return this.closed(link.id, body.text ?? "no hello", status === 403);
      const hello = body as Hello;
      if (this.isForeign(hello)) {
        const other = `"${hello.cluster_name}" with the id ${hello.cluster}`;
        return this.closed(link.id, `the agent is in another cluster, ${other}`);
      }
      this.first ??= hello;
      if (hello.cluster) {
        this.cluster = hello.cluster;
        this.members.add(hello.name);
        this.missingSince = Infinity;
      }
      this.agents[link.agent] = { retryAt: 0, failures: 0, hopeless: false };
      link.ready = hello.ready;
      link.askedAt = Infinity;
      link.helloAt = this.now() + (hello.ready ? HELLO_MS : STAGGER_MS);
      if (hello.ready) this.adopt(link);
      else this.problem = hello.text ?? "the agent is not ready";
    });
  }

  private isForeign(hello: Hello): boolean {
    if (this.first && hello.cluster_name !== this.first.cluster_name) return true;
    if (!this.cluster || !hello.cluster || hello.cluster === this.cluster) return false;
    // By name, because a member that restarts without its state has a new id.
    return !this.members.has(hello.name) && this.now() < this.missingSince + FORGET_CLUSTER_MS;
  }

  private adopt(link: Link): void {
    if (this.current && this.current !== link) this.drop(this.current, "the agent was replaced");
    this.current = link;
    this.nextAgent = link.agent + 1;
    this.attemptAt = 0;
    this.problem = "the agent did not answer";
    for (const agent of this.agents) agent.hopeless = false;
  }

  private drop(link: Link, text: string): void {
    this.all.delete(link.id);
    if (link === this.current) this.current = undefined;
    for (const onReply of link.pending.values()) {
      onReply({ status: 0, body: { outcome: "unknown", effect: "unknown", text } });
    }
  }
}
