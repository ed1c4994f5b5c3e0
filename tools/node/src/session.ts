import { randomUUID } from "node:crypto";
import type { Claim, Wish } from "./core/acquisition.js";
import type { Call } from "./core/calls.js";
import { Core } from "./core/core.js";
import { type Held, Lease, type Terms } from "./core/lease.js";
import {
  type Body, CLOSED, type Done, failure, type GiveUp, type Report,
} from "./core/protocol.js";
import { CachalotError, type Effect, escapeControls } from "./errors.js";
import { nameLocks, warn } from "./log.js";
import type { ConnectOptions } from "./options.js";
import type { Origin } from "./scope.js";
import { onAbort } from "./signals.js";
import type { Agent } from "./transport/agent.js";
import { Driver } from "./transport/driver.js";
import { Outage } from "./transport/outage.js";

const CANCELLED = failure("cancelled", "the call was cancelled");
const DRAINING = failure("closed", "the client is draining, so it begins no watch, and grants "
  + "further locks only to a holder: within withLock or lead, or with a held lock in `holding`");

const logLoss = ({ key }: Lease, reason: string): void => warn(`lost the lock "${key}": ${reason}`);

interface Release { key: string; resolve: () => void; isReported?: boolean }

/** Presents the core's operations as promises that a signal can cancel. */
export class Session {
  /** The calls of `lead` that have not returned. */
  readonly candidates = new Set<Promise<void>>();
  private readonly ender = new AbortController();
  /** Aborts at the first drain or close. */
  readonly ending: AbortSignal = this.ender.signal;
  private readonly core: Core;
  private readonly driver: Driver;
  /** Each ends a promise of the application if the driver fails. */
  private readonly awaited = new Set<() => void>();
  /** The open acquires, adoptions and watches, by their entry in `awaited`. */
  private readonly waits = new Map<() => void, { giveUp: GiveUp | void; origin?: Origin }>();
  /** The application's releases that the core still tries, or that failed during a drain. */
  private readonly releases = new Map<Call, Release>();
  /** The leaderships that are in danger, until a renewal, an overrun or the end of the work. */
  private readonly endangered = new Set<Lease>();
  /** Each ends the wait for a call that takes no signal. */
  private readonly interrupts = new Set<() => void>();
  private closing?: Promise<void>;
  private isDraining = false;
  private isWaitLogged = false;

  constructor(agents: Agent[], { timeoutMs = 10_000, onOutage = warn }: ConnectOptions) {
    this.core = new Core(agents.map(({ name }) => name), timeoutMs, randomUUID);
    this.core.leases.onLoss = logLoss;
    // Deferred, so that the application never runs inside the driver.
    const report = (why: string): void => void Promise.resolve(
      `no agent has served this client for ${timeoutMs} ms, and it keeps trying: ${why}`)
      .then(escapeControls).then(onOutage);
    this.driver = new Driver(this.core, agents, new Outage(timeoutMs, report), () => this.fail());
  }

  acquire(wish: Wish, signal?: AbortSignal, origin?: Origin): Promise<Lease> {
    return this.call((done) => this.core.acquire(wish, done), signal, true, origin);
  }

  adopt(former: Held, claim: Claim, terms: Terms, signal?: AbortSignal): Promise<Lease> {
    return this.call((done) => this.core.adopt(former, claim, terms, done), signal, true);
  }

  /**
   * A read of a watch outlasts any outage. It fails after the timeout only if no agent has ever
   * answered, so that a wrong address is an error.
   */
  async read<T>(route: string, body: Body, signal?: AbortSignal, isOfWatch = false): Promise<T> {
    const { chooser } = this.core;
    const isEndless = isOfWatch && chooser.wasReached;
    try {
      return await this.call(
        (done) => this.core.read(route, body, done, isEndless), signal, isOfWatch);
    } catch (error) {
      const isOutage = error instanceof CachalotError && error.code === "unavailable";
      if (!isOutage || !isOfWatch || isEndless || !chooser.wasReached) throw error;
      return this.read(route, body, signal, isOfWatch);
    }
  }

  verify(key: string, token: string): Promise<unknown> {
    const body = { key, token };
    return this.callUntilDanger((done) => this.core.read("verify", body, done), "refused");
  }

  revoke(key: string, reason: string): Promise<unknown> {
    return this.callUntilDanger((done) => this.core.revoke(key, reason, done));
  }

  write(lease: Lease, fields: Body): Promise<unknown> {
    this.stopReason(lease);
    return this.callUntilDanger((done) => this.core.write(lease, fields, done));
  }

  detach(lease: Lease, ttlMs: number): Promise<unknown> {
    return this.callUntilDanger((done, isAwaited) => this.core.detach(lease, ttlMs, (report) => {
      // Nobody would get the ticket.
      if (report.outcome === "ok" && !isAwaited()) this.core.releaseDetached(lease);
      done(report);
    }));
  }

  /** Waits until the timeout or a danger at most. The core goes on trying after that. */
  release(lease: Lease, heir?: string): Promise<void> {
    return new Promise((resolve) => {
      if (this.driver.failure) return resolve();
      this.awaited.add(resolve);
      const call = this.driver.run(() => this.core.release(lease, heir, () => {
        this.awaited.delete(resolve);
        resolve();
      }));
      if (!call) return;
      this.releases.set(call, { key: lease.key, resolve });
      call.onEnd = ({ outcome }) => {
        if (!this.isDraining || outcome === "ok" || outcome === "not-held") {
          this.releases.delete(call);
        }
      };
      if (this.endangered.size > 0) resolve();
    });
  }

  unconfirmedReleases(): string[] {
    return [...new Set(this.releases.values().map(({ key }) => key))].sort();
  }

  /** The keys whose release has no confirmation, in order. Each release is reported once. */
  takeUnconfirmedReleases(): string[] {
    const keys = new Set<string>();
    for (const release of this.releases.values()) {
      if (!release.isReported) keys.add(release.key);
      release.isReported = true;
    }
    return [...keys].sort();
  }

  /** Until `endDanger`, no call without a signal waits, so that the leader's work can return. */
  beginDanger(leadership: Lease): void {
    this.endangered.add(leadership);
    for (const { resolve } of this.releases.values()) resolve();
    for (const interrupt of this.interrupts) interrupt();
  }

  endDanger(leadership: Lease): void {
    this.endangered.delete(leadership);
  }

  scope(lease: Lease): void {
    this.driver.run(() => this.core.leases.scope(lease));
  }

  /** Why the holder must stop, by the clock. */
  stopReason(lease: Lease): string | undefined {
    const { leases } = this.core;
    const isLate = this.driver.now() >= lease.stopAt && leases.has(lease);
    if (isLate) this.driver.run(() => leases.review(lease));
    const isStranded = this.driver.failure && leases.has(lease);
    return lease.stopReason ?? (isStranded ? this.failureError().message : undefined);
  }

  remainingMs(lease: Lease): number {
    if (lease.isGone || !this.core.leases.has(lease)) return 0;
    return Math.max(0, Math.floor(lease.deadline - this.driver.now()));
  }

  /** Acts as if an agent had sent this notice. */
  notify(notice: Report): void {
    const { leases } = this.core;
    const lease = leases.byToken.get(notice.token ?? "");
    if (lease) this.driver.run(() => leases.heed(lease, notice));
  }

  /** The keys of the locks that the application has not released, in order. */
  heldKeys(): string[] {
    if (this.driver.failure) return [];
    const leases = this.core.leases.byToken.values().filter((lease) => lease.isConfirmed);
    return [...new Set(leases.map(({ key }) => key))].sort();
  }

  now(): number {
    return this.driver.now();
  }

  /** Calls the observer whenever a lock may have been extended or released, until it is removed. */
  observe(observer: () => void): () => void {
    this.driver.observers.add(observer);
    return () => this.driver.observers.delete(observer);
  }

  /**
   * No lock is held, no acquire, release, detachment or write awaits its answer, and no release
   * awaits a minimum hold that ends by the deadline.
   */
  isSettled(deadline: number): boolean {
    const { calls, leases } = this.core;
    if (this.driver.failure || this.driver.isStopped) return true;
    return leases.byToken.size === 0
      && calls.open.values().every(({ request }) => request.effect === "none")
      && leases.postponed.values().every(({ heldUntil }) => heldUntil > deadline);
  }

  /** Ends each `lead`, and ends and refuses all waits but those of holders. */
  beginDrain(): void {
    this.isDraining = true;
    this.ender.abort(errorOf(DRAINING));
    for (const { giveUp, origin } of this.waits.values()) {
      if (this.refuses(origin)) this.driver.run(() => giveUp?.(DRAINING));
    }
  }

  /** Whether a drain refuses a wait. Only an acquire has an origin. */
  refuses(origin?: Origin): boolean {
    return this.isDraining && !origin?.isHolder((token) => {
      const lease = this.core.leases.byToken.get(token);
      return lease && this.stopReason(lease) === undefined ? lease : undefined;
    });
  }

  /** Releases a grant that a drain has overtaken on its way to the application. */
  async refuse(lease: Lease): Promise<never> {
    await this.release(lease);
    throw errorOf(DRAINING);
  }

  close(): Promise<void> {
    const keys = this.isWaitLogged ? [] : this.heldKeys();
    this.isWaitLogged = true;
    if (keys.length > 0) warn(`close() waits for the release of ${nameLocks(keys)}`);
    return this.closeQuietly();
  }

  closeQuietly(): Promise<void> {
    this.ender.abort(errorOf(CLOSED));
    this.driver.run(() => this.core.close());
    return this.closing ??= this.driver.stop();
  }

  /** For a call that takes no signal. At a danger it rejects, and goes on in the background. */
  private callUntilDanger(
    start: (done: Done, isAwaited: () => boolean) => void, effect: Effect = "unknown",
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      let isAnswered = false;
      const interrupt = (): void => {
        if (isAnswered) return;
        const [{ key }] = this.endangered;
        this.interrupts.delete(interrupt);
        reject(new CachalotError("unavailable", `the leadership of "${key}" is in danger, so the `
          + "call does not wait for the cluster", effect));
      };
      this.interrupts.add(interrupt);
      void this.call((done) => void start((report) => {
        isAnswered = true;
        done(report);
      }, () => this.interrupts.has(interrupt)))
        .then(resolve, reject).then(() => this.interrupts.delete(interrupt));
      if (this.endangered.size > 0) interrupt();
    });
  }

  private call<T>(
    start: (done: Done<Lease | Report>) => GiveUp | void, signal?: AbortSignal, isWait = false,
    origin?: Origin,
  ): Promise<T> {
    const { driver } = this;
    return new Promise((resolve, reject) => {
      if (signal?.aborted) throw errorOf(CANCELLED);
      if (driver.failure) throw this.failureError();
      if (isWait && this.refuses(origin)) throw errorOf(DRAINING);
      const unsubscribe = signal && onAbort(signal, () => driver.run(() => giveUp?.(CANCELLED)));
      const fail = (): void => {
        unsubscribe?.();
        reject(this.failureError("unknown"));
      };
      const done: Done<Lease | Report> = (result) => {
        driver.calls--;
        unsubscribe?.();
        if (result instanceof Lease || result.outcome === "ok") resolve(result as T);
        else reject(errorOf(result));
        this.awaited.delete(fail);
        this.waits.delete(fail);
      };
      this.awaited.add(fail);
      const giveUp = driver.run(() => {
        driver.calls++;
        return start(done);
      });
      if (isWait && this.awaited.has(fail)) this.waits.set(fail, { giveUp, origin });
    });
  }

  /** Ends all calls and tells each holder, without running the core. */
  private fail(): void {
    for (const end of this.awaited) end();
    this.awaited.clear();
    const { message } = this.failureError();
    warn(message);
    for (const lease of this.core.leases.byToken.values()) {
      if (!lease.isConfirmed) continue;
      if (!lease.isLost) logLoss(lease, message);
      lease.onChange();
    }
  }

  private failureError(effect?: Effect): CachalotError {
    const { failure } = this.driver;
    const text = `the client has failed (${String(failure?.cause)}); call connect() again`;
    return new CachalotError("closed", text, effect, failure);
  }
}

function errorOf({ outcome, text, effect }: Report): CachalotError {
  return new CachalotError(outcome as CachalotError["code"], text ?? outcome, effect);
}
