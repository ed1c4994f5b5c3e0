import type { Claim } from "./core/acquisition.js";
import type { Lease } from "./core/lease.js";
import { LockLostError } from "./errors.js";
import { serializable } from "./json.js";
import { checkOptions, DETACH, text, type TicketOptions, VALUE } from "./options.js";
import { type Origin, within } from "./scope.js";
import type { Session } from "./session.js";
import { LiveSignal } from "./signals.js";
import { writeTicket } from "./ticket.js";

export interface Lock {
  readonly key: string;
  /** The fencing token, which rises with every grant. */
  readonly token: bigint;
  /** Aborts with a LockLostError when the holder must stop. Reading it reads the clock. */
  readonly signal: AbortSignal;
  /** For how long the lock is certainly held, by the clock at the moment of reading. */
  readonly remainingMs: number;
  /** The value at the grant, or the latest that this holder has set. */
  readonly value: string;
  /** With `stays`, the value is kept when the lock has no holders or waiters. */
  setValue(value: string, options?: { stays?: boolean }): Promise<void>;
  /** At the release, passes the lock to the first waiter with this owner or member name. */
  handOverTo(heir: string): void;
  /** Ends this process's use of the lock, and returns a ticket for `Client.adopt`. */
  detach(options?: TicketOptions): Promise<string>;
}

export interface LockHandle extends Lock {
  /** Rejects with a LockLostError if the holder had to stop. Later calls do nothing. */
  release(): Promise<void>;
  /** The same as `release`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The application's side of a lease. */
export class Hold {
  private live?: LiveSignal;
  private heir?: string;
  private released?: Promise<void>;

  constructor(
    private readonly session: Session, private readonly lease: Lease, private readonly claim: Claim,
    private readonly origin?: Origin,
  ) {
    // Deferred, so that the application's listeners never run inside the core.
    lease.onChange = () => void Promise.resolve().then(() => this.live?.update());
  }

  /** Runs the callback, and releases the lease when the callback has settled. */
  async run<T>(callback: (lock: Lock) => T | Promise<T>): Promise<T> {
    if (this.session.refuses(this.origin)) return this.session.refuse(this.lease);
    try {
      this.checkHeld();
      this.session.scope(this.lease);
      const result = await within(this.lease, () => callback(this.lock()));
      if (isGenerator(result)) {
        throw new TypeError("the callback returned a generator, whose body would run without the "
          + "lock; call acquire() inside the generator");
      }
      this.checkHeld();
      return result;
    } catch (cause) {
      const isOurs = cause instanceof LockLostError && cause.key === this.lease.key;
      if (!isOurs) this.checkHeld({ cause });
      throw cause;
    } finally {
      await this.release();
    }
  }

  async handle(): Promise<LockHandle> {
    if (this.session.refuses(this.origin)) return this.session.refuse(this.lease);
    const release = async (): Promise<void> => {
      const loss = this.released ? undefined : this.loss();
      await this.release();
      if (loss) throw loss;
    };
    if (this.loss()) await release();
    return Object.assign(this.lock(), { release, [Symbol.asyncDispose]: release });
  }

  lock(): Lock {
    const { lease, session } = this;
    const signal = (): AbortSignal => (this.live ??= this.watch()).signal;
    let value = lease.grant.values?.[0] ?? "";
    let started = 0;
    let applied = 0;
    return serializable<Lock>({
      key: lease.key,
      token: BigInt(lease.token),
      get signal() { return signal(); },
      get remainingMs() { return session.remainingMs(lease); },
      get value() { return value; },
      async setValue(next, options = {}) {
        text(0, 4096)(next, "value");
        checkOptions(options, VALUE);
        const number = ++started;
        await session.write(lease, { value: next, stays: options.stays });
        if (number > applied) [applied, value] = [number, next];
      },
      handOverTo: (name) => {
        text(1, 64)(name, "heir");
        this.heir = name;
      },
      detach: (options = {}) => this.detach(options),
    }, ["key", "value"]);
  }

  private watch(): LiveSignal {
    const live = new LiveSignal(() => this.loss());
    live.update();
    return live;
  }

  private async detach(options: TicketOptions): Promise<string> {
    const { claim, lease } = this;
    checkOptions(options, DETACH);
    if ([claim, ...claim.also ?? []].some((each) => each.permits)) {
      throw new TypeError("the permit of a semaphore cannot be detached");
    }
    if (lease.terms.holdMs) throw new TypeError("a lock with holdAtLeastMs cannot be detached");
    const loss = this.loss();
    if (loss) {
      await this.session.release(lease);
      throw loss;
    }
    await this.session.detach(lease, options.ttlMs ?? lease.terms.ttlMs);
    return writeTicket(lease, claim);
  }

  private release(): Promise<void> {
    return this.released ??= this.session.release(this.lease, this.heir);
  }

  private loss(options?: { cause: unknown }): LockLostError | undefined {
    const reason = this.session.stopReason(this.lease);
    return reason === undefined ? undefined : new LockLostError(this.lease.key, reason, options);
  }

  private checkHeld(options?: { cause: unknown }): void {
    const loss = this.loss(options);
    if (loss) throw loss;
  }
}

/** By its methods, so that one that a compiler has rewritten counts too. */
export function isGenerator(value: unknown): boolean {
  const { next, throw: raise } = Object(value) as Partial<Generator>;
  return typeof next === "function" && typeof raise === "function";
}
