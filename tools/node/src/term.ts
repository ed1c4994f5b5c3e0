import type { Lease } from "./core/lease.js";
import { CachalotError, escapeControls, LockLostError } from "./errors.js";
import { warn } from "./log.js";
import type { Session } from "./session.js";
import { LiveSignal, onAbort } from "./signals.js";
import { clearTimeout, setTimeout } from "./transport/clock.js";
import { Watchdog } from "./watchdog.js";

// Timers stand still during a suspend, so the clock is read at least this often.
const SLEEP_MAX_MS = 250;

/** One term of `lead`. It tells the work when to stop, and reacts if the work overruns. */
export class Term {
  private readonly live = new LiveSignal(() => this.stopReason());
  readonly stop = this.live.signal;
  private state: "new" | "working" | "overrun" | "ended" = "new";
  private isInDanger = false;
  private timer?: NodeJS.Timeout;
  private guarded?: { deadline: number; isLost: boolean };
  private readonly subscriptions = new DisposableStack();

  constructor(
    private readonly session: Session, private readonly lease: Lease,
    private readonly shutdown: AbortSignal,
    private readonly reaction: Watchdog | ((message: string) => void),
  ) {}

  /** Returns whether the work may start. */
  begin(): boolean {
    if (this.stop.aborted) return false;
    const update = (): void => void this.live.update();
    this.state = "working";
    // Deferred, so that the application's listeners never run inside the core.
    this.lease.onChange = () => void Promise.resolve().then(update);
    this.subscriptions.defer(onAbort(this.shutdown, update));
    this.subscriptions.defer(this.session.observe(() => this.guard()));
    this.guard();
    this.review();
    return true;
  }

  /** Call it when the work has returned. Returns why the work had to stop, if it had to. */
  end(): Error | undefined {
    this.review();
    const reason = this.live.update();
    this.state = "ended";
    this.session.endDanger(this.lease);
    clearTimeout(this.timer);
    this.subscriptions.dispose();
    if (this.reaction instanceof Watchdog) this.reaction.disarm();
    this.live.update();
    return reason;
  }

  /** When a third of the latest confirmation is left. */
  private get dangerAt(): number {
    const { deadline, halfAt } = this.lease.validity;
    return deadline - (deadline - halfAt) * 2 / 3;
  }

  /** `live` stops asking at the first reason, so a danger is logged once. */
  private stopReason(): Error | undefined {
    const { lease, lease: { key }, session, shutdown } = this;
    if (shutdown.aborted) return shutdown.reason;
    if (this.state === "ended") return new CachalotError("cancelled", "the term has ended");
    const loss = session.stopReason(lease);
    if (loss !== undefined) return new LockLostError(key, loss);
    if (session.now() < this.dangerAt) return undefined;
    const message = `the leadership of "${key}" is in danger, because no renewal was confirmed`;
    warn(`${message}; its work must stop`);
    return new CachalotError("unavailable", message);
  }

  private review(): void {
    if (this.state !== "working") return;
    const { lease, reaction, session } = this;
    clearTimeout(this.timer);
    const now = session.now();
    const wasInDanger = this.isInDanger;
    // A revoked lock runs out although the cluster answers, so calls wait as usual.
    this.isInDanger = !lease.isLost && this.dangerAt <= now && now < lease.stopAt;
    if (!this.isInDanger) session.endDanger(lease);
    else if (!wasInDanger) session.beginDanger(lease);
    if (now < lease.stopAt) {
      this.live.update();
      const dueAt = this.dangerAt <= now ? lease.stopAt : this.dangerAt;
      this.timer = setTimeout(() => this.review(), Math.min(dueAt - now, SLEEP_MAX_MS));
      return;
    }
    this.state = "overrun";
    if (reaction instanceof Watchdog) return reaction.exit(this.overrun());
    this.live.update();
    warn(this.overrun());
    void Promise.resolve(this.overrun()).then(reaction);
  }

  /** Passes each new confirmation on at once, because the event loop may block at any time. */
  private guard(): void {
    const { guarded, lease: { deadline, isLost, stopAt }, reaction, session } = this;
    if (!(reaction instanceof Watchdog)) return;
    if (deadline === guarded?.deadline && isLost === guarded.isLost) return;
    this.guarded = { deadline, isLost };
    reaction.arm(stopAt - session.now(), deadline - stopAt, this.overrun());
  }

  private overrun(): string {
    const { key, isLost, stopReason } = this.lease;
    return escapeControls(`the work for "${key}" has not returned, and its leadership is about to `
      + `end (${isLost ? stopReason : "it was not renewed"})`);
  }
}
