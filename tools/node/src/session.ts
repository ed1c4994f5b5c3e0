import { randomBytes } from "node:crypto";
import type { Wish } from "./core/acquisition.js";
import { type Done, isTransient } from "./core/calls.js";
import { Core } from "./core/core.js";
import type { Lease } from "./core/lease.js";
import type { Body } from "./core/protocol.js";
import { CachalotError, type ErrorCode } from "./errors.js";
import type { ConnectOptions } from "./options.js";
import { suspendAwareClock } from "./transport/clock.js";
import { Credentials } from "./transport/credentials.js";
import { Dialer } from "./transport/dialer.js";
import { Driver } from "./transport/driver.js";

type GiveUp = (code: ErrorCode, text: string) => void;

/** Presents the core's operations as promises that a signal or `close` can cancel. */
export class Session {
  readonly core: Core;
  private readonly driver: Driver;
  private readonly waits = new Set<GiveUp>();
  private closing?: Promise<void>;

  constructor(options: ConnectOptions) {
    const { env } = process;
    const credentials = new Credentials({
      cert: options.cert ?? env.CACHALOT_CLIENT_CERT,
      key: options.key ?? env.CACHALOT_CLIENT_KEY,
      ca: options.ca ?? env.CACHALOT_CLIENT_CA,
      crl: options.crl ?? env.CACHALOT_CLIENT_CRL,
    });
    const agents = options.agents ?? env.CACHALOT_AGENT ?? "";
    const dialers = (typeof agents === "string" ? agents.split(",") : agents)
      .map((name) => name.trim()).filter(Boolean)
      .map((name) => new Dialer(name, credentials, options.agentUid ?? env.CACHALOT_AGENT_USER));
    if (dialers.length === 0) {
      throw new CachalotError("configuration", "no agent: pass agents or set CACHALOT_AGENT");
    }
    this.core = new Core(dialers.length, options.timeoutMs ?? 10_000, suspendAwareClock(),
      () => randomBytes(16).toString("hex"));
    this.driver = new Driver(this.core, dialers);
  }

  acquire(wish: Wish, signal?: AbortSignal): Promise<Lease> {
    return this.cancellable(signal, (done) => {
      const acquisition = this.core.acquire(wish, done);
      return (code, text) => acquisition.giveUp(code, text);
    });
  }

  /** A read with `wait` is a long poll, and outlasts any outage. */
  read<T>(route: string, body: Body, signal?: AbortSignal): Promise<T> {
    const { core } = this;
    const deadline = body.wait ? Infinity : core.now() + core.timeoutMs;
    return this.cancellable<unknown>(signal, (done) => {
      const call = core.calls.start({ route, kind: "read", deadline, body: () => body, done });
      return (code, text) => core.calls.fail(call, code, text);
    }) as Promise<T>;
  }

  /** Not repeated after an unknown outcome, because that could revoke the next holder. */
  async revoke(key: string, reason: string): Promise<void> {
    const { calls, now, timeoutMs } = this.core;
    await this.cancellable(undefined, (done) => {
      const call = calls.start({
        route: "revoke", kind: "change", deadline: now() + timeoutMs, done,
        body: () => ({ key, reason }),
        retries: (reply) => isTransient(reply) && reply.body.effect === "refused",
      });
      return (code, text) => calls.fail(call, code, text);
    });
  }

  async write(lease: Lease, value: string, stays?: boolean): Promise<void> {
    if (lease.ended) throw new CachalotError("not-held", `"${lease.key}" is no longer held`);
    await new Promise((resolve, reject) => {
      this.core.write(lease, value, stays,
        (result) => result instanceof CachalotError ? reject(result) : resolve(result));
      this.driver.wake();
    });
  }

  /** Waits for at most the timeout. The core goes on trying after that. */
  release(lease: Lease, heir?: string): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, this.core.timeoutMs);
      this.core.release(lease, heir, () => {
        clearTimeout(timer);
        resolve();
      });
      this.driver.wake();
    });
  }

  close(): Promise<void> {
    this.closing ??= this.driver.stop();
    for (const giveUp of this.waits) giveUp("closed", "the client was closed");
    for (const lease of this.core.keeper.leases) lease.stop("the client was closed");
    return this.closing;
  }

  private cancellable<T>(signal: AbortSignal | undefined, start: (done: Done<T>) => GiveUp) {
    return new Promise<T>((resolve, reject) => {
      if (this.closing) throw new CachalotError("closed", "the client was closed");
      if (signal?.aborted) throw new CachalotError("cancelled", "the call was cancelled");
      const cancel = (): void => {
        giveUp("cancelled", "the call was cancelled");
        this.driver.wake();
      };
      const giveUp = start((result) => {
        this.waits.delete(giveUp);
        signal?.removeEventListener("abort", cancel);
        if (result instanceof CachalotError) reject(result);
        else resolve(result);
      });
      this.waits.add(giveUp);
      signal?.addEventListener("abort", cancel);
      this.driver.wake();
    });
  }
}
