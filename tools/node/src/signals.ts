const subscribers = new WeakMap<AbortSignal, Set<() => void>>();

function notify(this: AbortSignal): void {
  for (const subscriber of subscribers.get(this) ?? []) subscriber();
}

/**
 * Returns a function that unsubscribes. All calls share one listener, because Node warns about
 * the eleventh, and walks them all to add or remove one.
 */
export function onAbort(signal: AbortSignal, subscriber: () => void): () => void {
  const all = subscribers.get(signal) ?? new Set();
  subscribers.set(signal, all.add(subscriber));
  if (all.size === 1) signal.addEventListener("abort", notify);
  return () => {
    all.delete(subscriber);
    if (all.size === 0) signal.removeEventListener("abort", notify);
  };
}

/** A signal that asks `reasonNow` whenever it is read, so that it is right after a pause. */
export class LiveSignal {
  readonly signal: AbortSignal;
  private readonly controller = new AbortController();
  private reason?: Error;

  constructor(private readonly reasonNow: () => Error | undefined) {
    const throwIfAborted = (): void => {
      const reason = this.update();
      if (reason) throw reason;
    };
    const { signal } = this.controller;
    // The runtime's own state, because Deno's `abort` does nothing if this is true already.
    const isAborted = (): boolean => {
      this.update();
      return Reflect.get(Object.getPrototypeOf(signal), "aborted", signal);
    };
    this.signal = Object.defineProperties(signal, {
      aborted: { get: isAborted, configurable: true },
      reason: { get: () => this.update(), configurable: true },
      throwIfAborted: { value: throwIfAborted, configurable: true, writable: true },
    });
  }

  update(): Error | undefined {
    if (!this.reason && (this.reason = this.reasonNow())) this.controller.abort(this.reason);
    return this.reason;
  }
}
