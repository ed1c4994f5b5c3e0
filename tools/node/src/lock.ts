import type { Lease } from "./core/lease.js";
import { LockLostError } from "./errors.js";
import { checkOptions, text, VALUE } from "./options.js";
import type { Session } from "./session.js";

export interface Lock {
  readonly key: string;
  /** The fencing token, which rises with every grant. */
  readonly token: bigint;
  /** Aborts with a LockLostError when the holder must stop. */
  readonly signal: AbortSignal;
  /** For how long the lock is certainly held, by the clock at the moment of reading. */
  readonly remainingMs: number;
  /** The value at the grant, or the latest that this holder has set. */
  readonly value: string;
  /** With `stays`, the value is kept when the lock has no holders or waiters. */
  setValue(value: string, options?: { stays?: boolean }): Promise<void>;
  /** At the release, passes the lock to the first waiter with this owner or member name. */
  handOverTo(heir: string): void;
}

/** Runs the callback under a lease, and releases the lease when the callback has settled. */
export async function hold<T>(
  session: Session, lease: Lease, callback: (lock: Lock) => T | Promise<T>,
): Promise<T> {
  const { key, grant } = lease;
  const stop = new AbortController();
  let value = grant.values?.[0] ?? "";
  let started = 0;
  let applied = 0;
  let heir: string | undefined;

  const checkHeld = (options?: { cause: unknown }): void => {
    lease.expire(session.core.now());
    if (lease.stopReason !== undefined) throw new LockLostError(key, lease.stopReason, options);
  };
  // Deferred, so that the application's listeners never run inside the core.
  lease.onChange = () => queueMicrotask(() => {
    if (lease.stopReason !== undefined) stop.abort(new LockLostError(key, lease.stopReason));
  });
  const lock: Lock = {
    key,
    token: BigInt(grant.token),
    signal: stop.signal,
    get remainingMs() { return Math.floor(lease.remainingMs(session.core.now())); },
    get value() { return value; },
    async setValue(next, options = {}) {
      text(0, 4096)(next, "value");
      checkOptions(options, VALUE);
      const number = ++started;
      await session.write(lease, next, options.stays);
      if (number > applied) [applied, value] = [number, next];
    },
    handOverTo(name) {
      text(1, 64)(name, "heir");
      heir = name;
    },
  };

  try {
    checkHeld();
    const result = await callback(lock);
    checkHeld();
    return result;
  } catch (cause) {
    if (!(cause instanceof LockLostError && cause.key === key)) checkHeld({ cause });
    throw cause;
  } finally {
    await session.release(lease, heir);
  }
}
