import { performance } from "node:perf_hooks";
import * as timers from "node:timers";
import { runInNewContext } from "node:vm";

// Taken at load, so that a test's fake timers and dates do not reach the client.
export const { clearTimeout, setImmediate, setTimeout } = timers;
const monotonic = performance.now.bind(performance);
// A test can fake Date before it loads this package, but not that of a new context.
export const timeOfDay: () => number = runInNewContext("Date.now");

/**
 * Returns a monotonic clock in milliseconds that also counts suspend. Node's own does not on
 * every system, so whatever the time of day gains on it is added.
 */
export function suspendAwareClock(readTimeOfDay = timeOfDay): () => number {
  let offset = Infinity;
  let gained = 0;
  return () => {
    // Two readings bound the offset, so that preemption between them is not taken for a gain.
    const before = monotonic();
    const time = readTimeOfDay();
    const after = monotonic();
    gained += Math.max(0, time - after - offset);
    offset = Math.min(Math.max(offset, time - after), time + 1 - before);
    return after + gained;
  };
}
