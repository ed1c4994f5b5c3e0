import { once } from "node:events";
import { writeSync } from "node:fs";
import { runInThisContext } from "node:vm";
import { Worker } from "node:worker_threads";
import { CachalotError } from "./errors.js";
import { warn } from "./log.js";
import { sharedTime } from "./transport/clock.js";

// A function that ends the process at once, from any thread. Node's own exit would first wait for
// each worker and each open file or DNS request, while the other workers run on.
//
// PID 1 ignores its own signals, but not the one with which the kernel answers a trap of the
// processor. Unlike process.abort, V8's trap works in a worker, and writes nothing first.
const END = `() => {
  try {
    process.kill(process.pid, "SIGKILL");
    process.getBuiltinModule("v8").setFlagsFromString("--allow-natives-syntax");
    process.getBuiltinModule("vm").runInThisContext("%SystemBreak()");
  } finally {
    process.reallyExit(70);
  }
}`;

// The thread's program is a string, so that a bundler neither drops nor rewrites it.
//
// The margin is the time from an overrun to the deadline. The event loop has its first quarter to
// end the process, and this thread waits for its log for another quarter at most.
const PROGRAM = `
const { write } = require("node:fs");
const { parentPort, receiveMessageOnPort } = require("node:worker_threads");
const { uptime } = require("node:os");
const sharedTime = process.platform === "linux" ? () => uptime() * 1000 : Date.now;
const alarms = new Map();
const end = ${END};
let timer;

function take({ id, alarm }) {
  if (alarm) alarms.set(id, { ...alarm, at: performance.now() + alarm.leftMs });
  else alarms.delete(id);
}

function review() {
  clearTimeout(timer);
  const [now, sharedNow] = [performance.now(), sharedTime()];
  for (let next; next = receiveMessageOnPort(parentPort);) take(next.message);
  let sleepMs = 250;
  for (const alarm of alarms.values()) {
    // The shared time counts a suspend, and the time that the message took.
    const leftMs = Math.min(alarm.at - now, alarm.sentAt + alarm.leftMs - sharedNow);
    if (leftMs <= 0) return logAndEnd(alarm);
    sleepMs = Math.min(sleepMs, leftMs);
  }
  if (alarms.size > 0) timer = setTimeout(review, sleepMs);
}

function logAndEnd({ line, marginMs }) {
  alarms.clear();
  try {
    setTimeout(end, Math.min(marginMs / 4, 100));
    // Another thread writes, because a full pipe would block this one.
    write(2, line + "; its event loop was blocked, or the process was paused\\n", end);
  } catch {
    end();
  }
}

parentPort.on("message", (message) => {
  take(message);
  review();
});
parentPort.postMessage("ready");
`;

/** All watchdogs share one thread, which ends with the last of them. */
interface Thread { worker: Worker; ready: Promise<unknown>; users: number }

let current: Thread | undefined;
let lastId = 0;

/** Ends the process when the work of one `lead` overruns, also if the event loop is blocked. */
export class Watchdog {
  private readonly id = ++lastId;
  private readonly end: () => void = runInThisContext(END);

  private constructor(private readonly thread: Thread) {
    thread.users++;
  }

  static async start(): Promise<Watchdog> {
    let watchdog: Watchdog | undefined;
    try {
      watchdog = new Watchdog(current ??= startThread());
      await watchdog.thread.ready;
      return watchdog;
    } catch (cause) {
      watchdog?.[Symbol.dispose]();
      throw new CachalotError("configuration", "lead() cannot start the thread that ends the "
        + `process at an overrun (${String(cause)}); allow worker threads, or pass onOverrun`,
      "refused", { cause });
    }
  }

  /** The work overruns in `leftMs`, and the validity ends `marginMs` after that. */
  arm(leftMs: number, marginMs: number, why: string): void {
    const alarm = { sentAt: sharedTime(), leftMs: leftMs + marginMs / 4, marginMs, line: say(why) };
    this.thread.worker.postMessage({ id: this.id, alarm });
  }

  disarm(): void {
    this.thread.worker.postMessage({ id: this.id });
  }

  /** Runs no exit hook. If the log blocks, the thread still ends the process. */
  exit(why: string): void {
    try {
      writeSync(2, `${say(why)}\n`);
    } catch {
      // A full or closed standard error must not prevent the exit.
    }
    this.end();
  }

  [Symbol.dispose](): void {
    if (--this.thread.users > 0) return;
    if (current === this.thread) current = undefined;
    void this.thread.worker.terminate();
  }
}

const say = (why: string): string => `cachalot: ${why}, so lead() ends the process`;

function startThread(): Thread {
  // The process's flags and NODE_OPTIONS could preload code, or make the program an ES module.
  const worker = new Worker(PROGRAM, { eval: true, execArgv: [], env: {} });
  const onError = (error: Error): void => {
    if (current?.worker === worker) current = undefined;
    warn(`the watchdog of lead() has failed (${String(error)}), so work that blocks the event `
      + "loop can outlast its leadership; restart the process");
  };
  const ready = once(worker, "message").then(() => worker.on("error", onError).unref());
  return { worker, ready, users: 0 };
}
