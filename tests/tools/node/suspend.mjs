// Simulates a suspend, which the monotonic clock does not count. Import it before the client.
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";

const { uptime } = os;
let suspendedMs = 0;

os.uptime = () => uptime() + suspendedMs / 1000;
syncBuiltinESMExports();

export function suspend(durationMs) {
  suspendedMs += durationMs;
  // The monotonic clock does count the time that the kernel takes to suspend and to resume.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
}
