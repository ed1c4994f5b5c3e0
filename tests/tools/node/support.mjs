// What the tests of lead, drain and the log share. They need an agent in $CACHALOT_AGENT.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { connect as dial, createServer } from "node:net";
import process from "node:process";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connect } from "cachalot";

export const never = () => assert.fail("the callback ran");
export const aborted = async (signal) => signal.aborted || once(signal, "abort");

/** A promise with its own `open`. */
export function gate() {
  const { promise, resolve } = Promise.withResolvers();
  return Object.assign(promise, { open: resolve });
}

/** Runs the body with two clients, and with the process's warnings since its start. */
export function check(name, body) {
  test(name, { timeout: 60_000 }, async () => {
    await nextTurn();
    const messages = [];
    const record = ({ message }) => messages.push(message);
    const log = {
      async matching(pattern = /./) {
        await nextTurn();
        return messages.filter((message) => pattern.test(message));
      },
      async until(pattern) {
        while (!messages.some((message) => pattern.test(message))) await once(process, "warning");
      },
    };
    const [a, b] = [connect(), connect()];
    process.on("warning", record);
    await body({ a, b, log }).finally(() => {
      process.off("warning", record);
      return Promise.all([a.drain(0), b.drain(0)]);
    });
  });
}

/** A socket in front of the agent. It exists after `listen`, and is silent during a `pause`. */
export function relay() {
  // Beside the agent's socket, because the path must be short.
  const path = `${mkdtempSync(`${process.env.CACHALOT_AGENT}-relay`)}/agent.sock`;
  let passage = Promise.resolve();
  const server = createServer((near) => {
    const far = dial(process.env.CACHALOT_AGENT);
    for (const [from, to] of [[near, far], [far, near]]) {
      from.unref().on("error", () => {}).on("close", () => passage.then(() => to.end()));
      from.on("data", (bytes) => passage.then(() => to.write(bytes)));
    }
  }).unref();
  return {
    path,
    listen: () => once(server.listen(path), "listening"),
    pause() { passage = gate(); },
    resume() { passage.open(); },
  };
}

/** Runs an ES module with `connect` and `Cluster`, and returns how it ended and what it wrote. */
export async function runScript(script, { flags = [], prefix = [] } = {}) {
  const [program, ...words] = [...prefix, process.execPath, ...flags, "--input-type=module", "-e",
    `import { connect } from "cachalot"; import { Cluster } from "cachalot/testing"; ${script}`];
  const child = spawn(program, words, { timeout: 40_000, killSignal: "SIGKILL" });
  const output = { stdout: "", stderr: "" };
  for (const name in output) child[name].on("data", (bytes) => { output[name] += bytes; });
  const [code, signal] = await once(child, "close");
  assert.ok(!child.killed, `the script did not end: ${output.stderr}`);
  return { end: code ?? signal, ...output };
}
