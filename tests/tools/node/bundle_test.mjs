// The package works in a bundle. Needs the esbuild program in $ESBUILD.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";

writeFileSync("bundled_part.cjs", 'exports.required = require("cachalot");');
// Only the watchdog's thread can end this program.
writeFileSync("bundled_main.mjs", `import { LockLostError } from "cachalot";
  import { Cluster } from "cachalot/testing";
  import { writeSync } from "node:fs";
  import { required } from "./bundled_part.cjs";
  const cluster = new Cluster();
  cluster.lead("name", { ttlMs: 2000 }, (_, stop) => {
    cluster.lose("election/name");
    writeSync(1, [LockLostError, required.LockLostError].map((c) => stop.reason instanceof c) + "");
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  });`);

for (const [format, bundle] of [["esm", "bundle.mjs"], ["cjs", "bundle.cjs"]]) {
  test(`a bundle in the format ${format} has one copy of each class, and the watchdog`, () => {
    execFileSync(process.env.ESBUILD, [
      "bundled_main.mjs", "--bundle", `--format=${format}`, "--platform=node", "--minify",
      "--keep-names", `--outfile=${bundle}`, "--log-level=warning",
    ]);
    const { signal, stdout, stderr, error } =
      spawnSync(process.execPath, [bundle], { encoding: "utf8", timeout: 40_000 });
    assert.ifError(error);
    assert.equal(stdout, "true,true", stderr);
    assert.equal(signal, "SIGKILL", stderr);
  });
}
