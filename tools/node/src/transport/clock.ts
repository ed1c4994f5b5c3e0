import { performance } from "node:perf_hooks";

/**
 * Returns a monotonic clock in milliseconds that also counts suspend. Node's own does not on
 * every system, so whatever the time of day gains on it is added.
 */
export function suspendAwareClock(): () => number {
  let offset = Infinity;
  let gained = 0;
  return () => {
    // Two readings bound the offset, so that preemption between them is not taken for a gain.
    const before = performance.now();
    const timeOfDay = Date.now();
    const after = performance.now();
    gained += Math.max(0, timeOfDay - after - offset);
    offset = Math.min(Math.max(offset, timeOfDay - after), timeOfDay + 1 - before);
    return after + gained;
  };
}
