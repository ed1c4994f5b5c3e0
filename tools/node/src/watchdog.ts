import { once } from "node:events";
import { writeSync } from "node:fs";
import { runInThisContext } from "node:vm";
import { isMainThread, Worker } from "node:worker_threads";
import { CachalotError } from "./errors.js";
import { warn } from "./log.js";
import { sharedTime } from "./transport/clock.js";

// Ends the process from its main thread with code 70 (EX_SOFTWARE), and runs no exit listener.
//
// Node's own exit ends the watchdog's thread, and then waits for open file and DNS requests, which
// may be why the work hangs. execve waits for nothing. Without a shell, or where execve is
// forbidden, SIGKILL takes the place of the exit if such a request is open.
const EXIT = `
try {
  if (process.getBuiltinModule("fs").existsSync("/bin/sh")) {
    process.execve("/bin/sh", ["sh", "-c", "exit 70"], {});
  }
} catch {}
if (/FSReq|CloseReq|InfoReq/.test(process.getActiveResourcesInfo())) {
  process.kill(process.pid, "SIGKILL");
}
process.reallyExit(70);
`;

// The thread's program is a string, so that a bundler neither drops nor rewrites it.
//
// The margin is the time from an overrun to the deadline. The event loop has its first quarter to
// exit. Then the inspector interrupts the main thread, which works within any JavaScript. A native
// call such as execSync cannot be interrupted, so SIGKILL follows after three quarters. PID 1
// ignores that signal, and exits by the pending interrupt when the call returns.
const PROGRAM = `
const { write } = require("node:fs");
const { parentPort, receiveMessageOnPort, workerData } = require("node:worker_threads");
const { uptime } = require("node:os");
const sharedTime = process.platform === "linux" ? () => uptime() * 1000 : Date.now;
const alarms = new Map();
let inspector, timer;
try {
  // Under the permission model, connectToMainThread aborts the process.
  if (workerData.isRestricted) throw new Error("the permission model forbids it");
  inspector = new (require("node:inspector").Session)();
  inspector.connectToMainThread();
  inspector.disconnect();
} catch (error) {
  if (process.pid === 1) throw new Error("PID 1 needs the inspector: " + error.message);
}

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
    if (leftMs <= 0) return end(alarm);
    sleepMs = Math.min(sleepMs, leftMs);
  }
  if (alarms.size > 0) timer = setTimeout(review, sleepMs);
}

function end({ line, marginMs }) {
  const sleep = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, marginMs / 4);
  alarms.clear();
  try {
    const text = JSON.stringify(line + "; its event loop was blocked, or the process was paused");
    const expression = "process._rawDebug('%s', " + text + ");" + ${JSON.stringify(EXIT)};
    inspector.connectToMainThread();
    inspector.post("Runtime.evaluate", { expression });
  } catch {}
  sleep();
  // Another thread writes, because a full pipe would block this one.
  write(2, line + "; its main thread does not respond\\n", () => {});
  sleep();
  process.kill(process.pid, "SIGKILL");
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

  /** Exits at once, without exit hooks. If the log blocks, the thread still ends the process. */
  exit(why: string): void {
    // In a worker, an exit would end only that worker and the watchdog's thread.
    if (!isMainThread) return;
    try {
      writeSync(2, `${say(why)}\n`);
    } catch {
      // A full or closed standard error must not prevent the exit.
    }
    runInThisContext(EXIT);
  }

  [Symbol.dispose](): void {
    if (--this.thread.users > 0) return;
    if (current === this.thread) current = undefined;
    void this.thread.worker.terminate();
  }
}

const say = (why: string): string => `cachalot: ${why}, so lead() ends the process`;

function startThread(): Thread {
  const workerData = { isRestricted: Boolean(process.permission) };
  // The process's flags and NODE_OPTIONS could preload code, or make the program an ES module.
  const worker = new Worker(PROGRAM, { eval: true, execArgv: [], env: {}, workerData });
  const onError = (error: Error): void => {
    if (current?.worker === worker) current = undefined;
    warn(`the watchdog of lead() has failed (${String(error)}), so work that blocks the event `
      + "loop can outlast its leadership; restart the process");
  };
  const ready = once(worker, "message").then(() => worker.on("error", onError).unref());
  return { worker, ready, users: 0 };
}
