import type { Core } from "../core/core.js";
import type { Link } from "../core/link.js";
import type { Agent, Connection } from "./agent.js";
import { clearTimeout, setImmediate, setTimeout, suspendAwareClock } from "./clock.js";
import type { Outage } from "./outage.js";

// Timers stand still during a suspend, so the clock is read at least this often.
const SLEEP_MAX_MS = 250;

/** Connects the core to agents and to one timer, which keeps a busy process alive. */
export class Driver {
  /** The number of calls that the application awaits, except for releases. */
  calls = 0;
  /** An exception may have left the core halfway through a change, so it is not run again. */
  failure?: { cause: unknown };
  isStopped = false;
  readonly now = suspendAwareClock();
  /** Called after each response, each step and the end. They must not run the application. */
  readonly observers = new Set<() => void>();
  private readonly connections = new Map<Link, Connection>();
  private timer?: NodeJS.Timeout;
  private isScheduled = false;
  private isPrepared = false;
  /** Until then, releases and cancellations keep the process alive. */
  private lingerUntil = 0;
  private onIdle?: () => void;

  constructor(
    private readonly core: Core, private readonly agents: Agent[], private readonly outage: Outage,
    private readonly onFailure: () => void,
  ) {
    core.chooser.recount = (agent) => agents[agent].recount?.() ?? 1;
  }

  /** Gives the core an input. It acts once for all inputs of this turn of the event loop. */
  run<T>(input: () => T): T | undefined {
    if (this.failure) return undefined;
    this.core.timers.now = this.now();
    if (!this.isScheduled) setImmediate(() => this.step());
    this.isScheduled = true;
    try {
      return input();
    } catch (cause) {
      // The step does the rest, because the stack may be full here.
      this.failure ??= { cause };
      return undefined;
    }
  }

  /** Closes the connections when no work is left. */
  async stop(): Promise<void> {
    if (this.failure) return;
    await new Promise<void>((resolve) => this.run(() => { this.onIdle = resolve; }));
    this.disconnect();
  }

  private disconnect(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
    for (const connection of this.connections.values()) connection.close();
    for (const observer of this.observers) observer();
  }

  private step(): void {
    this.isScheduled = false;
    if (this.isStopped) return;
    try {
      if (!this.failure) this.flush();
    } catch (cause) {
      this.failure ??= { cause };
    }
    for (const observer of this.observers) observer();
    if (!this.failure) return;
    this.onFailure();
    this.onIdle?.();
    this.disconnect();
  }

  private flush(): void {
    const { core } = this;
    const now = core.timers.now = this.now();
    const wakeAt = core.flush();
    this.connect();
    const isInUse = this.calls > 0 || core.leases.byToken.size > 0;
    this.lingerUntil = isInUse ? Infinity : Math.min(this.lingerUntil, now + core.timeoutMs);
    const isBusy = isInUse || (core.calls.open.size > 0 && now < this.lingerUntil);
    if (isInUse) this.outage.review(now, core.chooser.problem);
    else this.outage.end();
    if (!isBusy) this.onIdle?.();
    clearTimeout(this.timer);
    if (!isBusy && wakeAt === Infinity) return;
    this.timer = setTimeout(() => this.wake(), Math.min(Math.ceil(wakeAt - now), SLEEP_MAX_MS));
    if (!isBusy) this.timer.unref();
  }

  private wake(): void {
    const { leases, timers } = this.core;
    const before = timers.now;
    this.run(() => {
      // After a pause, holders are stopped before the application's own timers run.
      if (timers.now > before + 2 * SLEEP_MAX_MS) leases.byToken.forEach(leases.review);
    });
  }

  private connect(): void {
    const { links } = this.core.chooser;
    for (const [link, connection] of this.connections) {
      if (links.includes(link)) continue;
      connection.close();
      this.connections.delete(link);
    }
    for (const link of links) {
      const connection = this.connections.get(link) ?? this.open(link);
      if (link.outbox.length > 0) connection.send(link.outbox.splice(0));
    }
  }

  private open(link: Link): Connection {
    const { chooser, timers } = this.core;
    if (!this.isPrepared) for (const agent of this.agents) agent.prepare?.();
    this.isPrepared = true;
    const connection = this.agents[link.agent].open({
      connected: (peer) => this.run(() => chooser.connected(link, peer)),
      closed: (...failure) => this.run(() => chooser.closed(link, ...failure)),
      reply: (id, reply) => this.run(() => {
        this.outage.onReply(timers.now, reply);
        chooser.reply(link, id, reply);
        for (const observer of this.observers) observer();
      }),
    });
    this.connections.set(link, connection);
    return connection;
  }
}
