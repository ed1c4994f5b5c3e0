import * as os from "node:os";
import { performance } from "node:perf_hooks";
import * as timers from "node:timers";
import { runInNewContext } from "node:vm";

// Taken at load, so that a test's fake timers and dates do not reach the client.
export const { clearTimeout, setImmediate, setTimeout } = timers;
const monotonic = performance.now.bind(performance);
const { uptime } = os;
// A test can fake Date before it loads this package, but not that of a new context.
export const timeOfDay: () => number = runInNewContext("Date.now");
const IS_LINUX = process.platform === "linux";

// A suspend and its resume take longer than this on the monotonic clock too.
const UPTIME_INTERVAL_MS = 1;

let uptimeReadAt = -Infinity;
let bootOffset = -Infinity;

/**
 * The milliseconds since the boot of Linux, which count a suspend and cannot be set. /proc/uptime
 * is slow to read and rounds down to 10 ms, so it only moves the monotonic clock forward.
 */
function sinceBoot(): number {
  const now = monotonic();
  if (now - uptimeReadAt < UPTIME_INTERVAL_MS) return now + bootOffset;
  // In this order, so that preemption between the two is not taken for a suspend.
  bootOffset = Math.max(bootOffset, uptime() * 1000 - monotonic());
  uptimeReadAt = now;
  return monotonic() + bootOffset;
}

/** Counts a suspend, and has the same origin in every thread. */
export const sharedTime = IS_LINUX ? sinceBoot : timeOfDay;

/** Returns a monotonic clock in milliseconds that also counts a suspend, unlike Node's own. */
export function suspendAwareClock(): () => number {
  return IS_LINUX ? sinceBoot : withTimeOfDay();
}

/** Outside Linux, whatever the time of day gains on the monotonic clock is taken for a suspend. */
function withTimeOfDay(): () => number {
  let offset = Infinity;
  let gained = 0;
  return () => {
    // Two readings bound the offset, so that preemption between them is not taken for a gain.
    const before = monotonic();
    const time = timeOfDay();
    const after = monotonic();
    gained += Math.max(0, time - after - offset);
    offset = Math.min(Math.max(offset, time - after), time + 1 - before);
    return after + gained;
  };
}
