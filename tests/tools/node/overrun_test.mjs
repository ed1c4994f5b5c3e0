// lead ends the process of work that overruns. Needs an agent in $CACHALOT_AGENT.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { runScript } from "./support.mjs";

const WHY = /the work for "election\/\w+" has not returned.*ends the process/;
const AS_PID_1 = ["prlimit", "--core=0", "unshare", "--map-root-user", "--pid", "--kill-child"];
const LACKS_NAMESPACES = spawnSync(AS_PID_1[0], [...AS_PID_1.slice(1), "true"]).status !== 0;
const PERMISSION = ["--permission", "--experimental-permission"]
  .find((each) => process.allowedNodeEnvironmentFlags.has(each));

// The lease gives a margin of a second, so that the log precedes the end on a loaded machine too.
const leader = (name, work, ttlMs = 10_000) => `import { execSync } from "node:child_process";
  import { writeSync } from "node:fs";
  process.on("exit", () => writeSync(1, "exit hook"));
  const client = connect();
  await client.lead("${name}", { ttlMs: ${ttlMs} }, async (leadership, stop) => { ${work} });`;

async function expectEnd(script, options, signal = "SIGKILL") {
  const { end, stdout, stderr } = await runScript(script, options);
  assert.equal(end, signal, stderr);
  assert.equal(stdout, "");
  return stderr;
}

const CASES = {
  async "work that ignores a revocation has until the deadline"() {
    const { end, stdout, stderr } = await runScript(leader("revoked", `
      await client.revoke("election/revoked", "enough");
      setInterval(() => writeSync(1, leadership.remainingMs + "\\n"), 100);
      await new Promise(() => {});`));
    assert.equal(end, "SIGKILL");
    assert.match(stderr, WHY);
    assert.match(stderr, /revoked: enough\), so lead/);
    assert.match(stdout, /^(\d+\n)+$/);
    assert.ok(Number(stdout.trim().split("\n").at(-1)) < 5000);
  },

  async "a synchronous loop is ended"() {
    // It sleeps first, so that it keeps a core busy only briefly.
    const work = `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 8500); for (;;);`;
    const stderr = await expectEnd(leader("loop", work));
    assert.match(stderr, WHY);
    assert.match(stderr, /its event loop was blocked, or the process was paused/);
  },

  async "execSync is ended"() {
    // The child ends with its input, which this process closes when the leader has ended.
    const work = `execSync("cat", { stdio: [0, "ignore", "ignore"] });`;
    assert.match(await expectEnd(leader("native", work)), WHY);
  },

  async "a file request that hangs does not keep the process alive"() {
    const fifo = `${process.env.CACHALOT_AGENT}.fifo`;
    execFileSync("mkfifo", [fifo]);
    const read = `(await import("node:fs/promises")).readFile(${JSON.stringify(fifo)})`;
    const works = {
      awaits: `await client.revoke("election/awaits", "enough"); await ${read};`,
      blocks: `${read}; Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`,
    };
    await Promise.all(Object.entries(works).map(([name, work]) =>
      expectEnd(leader(name, work, 3000))));
  },

  async "a worker in a native call does not keep the process alive, even without a shell"() {
    const fifo = `${process.env.CACHALOT_AGENT}.worker`;
    execFileSync("mkfifo", [fifo]);
    const read = `require("node:fs").readFileSync(${JSON.stringify(fifo)})`;
    await expectEnd(leader("pool", `const { Worker } = await import("node:worker_threads");
      process.execve = undefined;
      new Worker(${JSON.stringify(read)}, { eval: true, execArgv: [] });
      await client.revoke("election/pool", "enough");
      await new Promise(() => {});`, 3000));
  },

  async "a log that blocks does not keep the process alive"() {
    const prefix = ["bash", "-c", 'exec "$@" 2> >(exec tail --pid=$$ -f /dev/null)', "bash"];
    const work = `execSync("timeout 1 cat /dev/zero >&2 || true", { stdio: [0, "ignore", 2] });
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`;
    await expectEnd(leader("full", work, 3000), { prefix });
  },

  async "lead in a worker thread ends the whole process"() {
    const work = `const { Cluster } = require("cachalot/testing");
      const cluster = new Cluster();
      cluster.lead("worker", { ttlMs: 10_000 }, () => new Promise(() => {
        cluster.lose("election/worker");
      }));`;
    assert.match(await expectEnd(`import { Worker } from "node:worker_threads";
      new Worker(${JSON.stringify(work)}, { eval: true, execArgv: [] });
      setInterval(() => {}, 1000);`), WHY);
  },

  async "a renewal and the work's return disarm the watchdog"() {
    assert.deepEqual(await runScript(`import { setTimeout } from "node:timers/promises";
      const client = connect();
      const other = client.lead("other", {}, (_, stop) => setTimeout(60_000, 0, { signal: stop }));
      await client.lead("renewed", { ttlMs: 3000 }, () => setTimeout(3500));
      await setTimeout(3500);
      await Promise.all([client.drain(25_000), other]);`), { end: 0, stdout: "", stderr: "" });
  },

  async "setting the time of day is no suspend, in either thread"() {
    const preload = `import threads from "node:worker_threads";
      import vm from "node:vm";
      import { syncBuiltinESMExports } from "node:module";
      const [{ Worker }, { runInNewContext }] = [threads, vm];
      // Each reading is an hour after the last.
      const now = "(() => { let time = 2e12; return () => time += 3600_000; })()";
      Date.now = eval(now);
      vm.runInNewContext = (code) => code === "Date.now" ? Date.now : runInNewContext(code);
      threads.Worker = function (program, options) {
        return new Worker("Date.now = " + now + ";" + program, options);
      };
      syncBuiltinESMExports();`;
    assert.deepEqual(await runScript(`import { setTimeout } from "node:timers/promises";
      await connect().lead("time", {}, async (_, stop) => {
        await setTimeout(600);
        console.log(stop.aborted);
      });`, { flags: ["--import", `data:text/javascript,${encodeURIComponent(preload)}`] }),
    { end: 0, stdout: "false\n", stderr: "" });
  },

  async "with onOverrun, a blocked event loop does not end the process"() {
    const { end, stdout } = await runScript(`const shutdown = new AbortController();
      const onOverrun = (message) => (console.log(message), shutdown.abort());
      await new Cluster().lead("name", { ttlMs: 1000, onOverrun, signal: shutdown.signal }, () => {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1500);
      });`);
    assert.equal(end, 0);
    assert.match(stdout, /^the work for "election\/name" has not returned.*\n$/);
  },

  async "process.exit ends the process while the work is stuck"() {
    const work = "setImmediate(() => process.exit(3)); await new Promise(() => {});";
    assert.deepEqual(await runScript(leader("exit", work)),
      { end: 3, stdout: "exit hook", stderr: "" });
  },

  async "lead refuses to run without its thread, unless it has onOverrun"(t) {
    if (!PERMISSION) return t.skip("this Node.js cannot forbid threads");
    const { stdout } = await runScript(`const cluster = new Cluster();
      await cluster.lead("name", {}, () => console.log("unguarded"))
        .catch(({ code, message }) => console.log(code, message));
      await cluster.lead("name", { onOverrun() {} }, () => console.log("led"));`,
    { flags: [PERMISSION, "--allow-fs-read=*"] });
    assert.match(stdout, /^configuration .*allow worker threads, or pass onOverrun\nled\n$/);
  },

  async "under the permission model, lead works, and a blocked loop is ended"(t) {
    if (!PERMISSION) return t.skip("this Node.js has no permission model");
    const { end, stdout } = await runScript(`const cluster = new Cluster();
      await cluster.lead("name", {}, () => console.log("led"));
      await cluster.lead("name", { ttlMs: 1000 }, () => {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      });`, { flags: [PERMISSION, "--allow-fs-read=*", "--allow-worker"] });
    assert.deepEqual([end, stdout], ["SIGKILL", "led\n"]);
  },

  async "PID 1 ends by a trap, whatever its main thread does"(t) {
    if (LACKS_NAMESPACES) return t.skip("unshare cannot make a PID namespace");
    const works = {
      waits: "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);",
      runs: 'execSync("cat", { stdio: [0, "ignore", "ignore"] });',
      idles: 'await client.revoke("election/idles", "enough"); await new Promise(() => {});',
    };
    await Promise.all(Object.entries(works).map(async ([name, work]) => {
      const script = leader(name, `if (process.pid !== 1) process.exit(1); ${work}`, 3000);
      await expectEnd(script, { prefix: AS_PID_1 }, "SIGTRAP");
    }));
  },
};

// Side by side, because each case mostly waits for its lease to end.
test("overrun", { concurrency: 5, timeout: 110_000 }, async (t) => {
  await Promise.all(Object.entries(CASES).map(([name, body]) => t.test(name, body)));
});
