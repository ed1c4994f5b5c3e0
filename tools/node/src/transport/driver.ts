import type { Core } from "../core/core.js";
import type { Dialer } from "./dialer.js";
import { Stream } from "./stream.js";

// Timers stand still during a suspend, so the clock is read at least this often.
const MAX_SLEEP_MS = 250;

/** Connects the core to sockets and to one timer, which keeps a busy process alive. */
export class Driver {
  private readonly streams = new Map<number, Stream>();
  private timer?: NodeJS.Timeout;
  private scheduled = false;
  private stopped = false;
  private onIdle?: () => void;

  constructor(private readonly core: Core, private readonly dialers: Dialer[]) {}

  /** Lets the core act, once for all inputs of this turn of the event loop. */
  wake(): void {
    if (!this.scheduled) setImmediate(() => this.step());
    this.scheduled = true;
  }

  async stop(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.onIdle = resolve;
      this.wake();
    });
    this.stopped = true;
    clearTimeout(this.timer);
    for (const stream of this.streams.values()) stream.close();
  }

  private step(): void {
    this.scheduled = false;
    if (this.stopped) return;
    const { core, core: { links } } = this;
    const wakeAt = core.tick();
    for (const [id, stream] of this.streams) {
      if (links.all.has(id)) continue;
      stream.close();
      this.streams.delete(id);
    }
    for (const { id, agent } of links.all.values()) {
      if (!this.streams.has(id)) this.streams.set(id, this.open(id, agent));
    }
    for (const send of links.sends.splice(0)) this.streams.get(send.link)?.send(send);
    clearTimeout(this.timer);
    const { busy } = core;
    if (!busy) this.onIdle?.();
    if (!busy && wakeAt === Infinity) return;
    const sleepMs = Math.max(1, Math.min(Math.ceil(wakeAt - core.now()), MAX_SLEEP_MS));
    this.timer = setTimeout(() => this.wake(), sleepMs);
    if (!busy) this.timer.unref();
  }

  private open(id: number, agent: number): Stream {
    const { links } = this.core;
    const waking = <A extends unknown[]>(input: (id: number, ...rest: A) => void) =>
      (...rest: A): void => {
        input.call(links, id, ...rest);
        this.wake();
      };
    return new Stream(this.dialers[agent], {
      connected: waking(links.connected), reply: waking(links.reply), closed: waking(links.closed),
    });
  }
}
