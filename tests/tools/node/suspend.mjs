// Simulates a suspend, which only the time of day counts. Import it before the client.
import { syncBuiltinESMExports } from "node:module";
import vm from "node:vm";

const { runInNewContext } = vm;
let suspendedMs = 0;

// The client takes Date.now from a new context.
vm.runInNewContext = (code, ...rest) =>
  code === "Date.now" ? () => Date.now() + suspendedMs : runInNewContext(code, ...rest);
syncBuiltinESMExports();

export function suspend(durationMs) {
  suspendedMs += durationMs;
}
