// Needs the cachalot binary in $CACHALOT_PROGRAM.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import dns from "node:dns/promises";
import * as fs from "node:fs";
import { open } from "node:fs/promises";
import { connect as dial, createServer } from "node:net";
import { relative } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "cachalot";
// The package does not export these.
import { Session } from "./node_modules/cachalot/dist/session.js";
import {
  defaultSockets, LocalAgent, trustedSocket,
} from "./node_modules/cachalot/dist/transport/local.js";

const STRANGER = 4321;
const program = process.env.CACHALOT_PROGRAM;
const cert = (folder, ...words) => execFileSync(program, ["cert", ...words, "--dir", folder]);
const refused = (promise, message) => assert.rejects(promise, { code: "configuration", message });

function check(name, body) {
  test(name, { timeout: 60_000 }, async (t) => {
    // The path of a socket must be short.
    const folder = fs.mkdtempSync("/tmp/node-connect.");
    const env = { ...process.env };
    try {
      await body(folder, t);
    } finally {
      for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
      fs.rmSync(folder, { recursive: true });
    }
  });
}

async function lock(options) {
  const client = connect(options);
  await client.withLock("key", {}, () => {}).finally(() => client.close());
}

function giveAway(t, path) {
  try {
    fs.chownSync(path, STRANGER, -1);
    return true;
  } catch {
    t.skip("only root can give a file away");
    return false;
  }
}

/** Runs the body beside an agent with certificates. */
async function withAgent(folder, body) {
  const pki = `${folder}/pki`;
  const socket = `${folder}/agent.sock`;
  for (const words of [["ca"], ["node", "hub"], ["client", "client"]]) cert(pki, ...words);
  const probe = createServer();
  await once(probe.listen(0, "127.0.0.1"), "listening");
  const agents = `127.0.0.1:${probe.address().port}`;
  await once(probe.close(), "close");
  const agent = spawn(program, [
    "agent", "--bind", "127.0.0.1:0", "--bootstrap", "--state-dir", "", "--socket", socket,
    "--birth-delay", "100ms", "--clients", agents,
    "--cert", `${pki}/hub.pem`, "--key", `${pki}/hub.key`, "--ca", `${pki}/ca.pem`,
  ], { stdio: "ignore" });
  const exited = once(agent, "exit");
  try {
    await lock({ agents: socket, timeoutMs: 30_000 });
    await body({ agent, agents, pki, socket });
  } finally {
    agent.kill("SIGKILL");
    await exited;
  }
}

/** The signal stops no thread until one of them is scheduled to take it. */
async function pause(agent) {
  agent.kill("SIGSTOP");
  const tasks = `/proc/${agent.pid}/task`;
  const runs = (task) => !fs.readFileSync(`${tasks}/${task}/status`, "utf8").includes("(stopped)");
  const deadline = AbortSignal.timeout(20_000);
  while (fs.readdirSync(tasks).some(runs)) await delay(1, undefined, { signal: deadline });
}

/** Passes connections on to `target`, until `cut` ends those that are open. */
async function relay(t, target, ...address) {
  const sockets = [];
  const server = createServer((near) => {
    const far = dial(...target);
    sockets.push(near, far);
    for (const [a, b] of [[near, far], [far, near]]) a.on("error", () => b.destroy()).pipe(b);
  });
  const cut = () => sockets.splice(0).forEach((socket) => socket.destroy());
  t.after(() => cut(server.close()));
  await once(server.listen(...address), "listening");
  return { cut, port: server.address().port };
}

/** The client must hold a lock across `interrupt`, which ends its connection. */
async function expectReconnection(options, interrupt) {
  const client = connect(options);
  await client.withLock("moved", {}, async (lock) => {
    interrupt();
    await lock.setValue("written on a new connection");
  }).finally(() => client.close());
}

check("a reconnection needs no thread of the pool", (folder, t) =>
  withAgent(folder, async ({ agents, pki, socket }) => {
    const fifo = `${folder}/fifo`;
    execFileSync("mkfifo", [fifo]);
    const local = await relay(t, [socket], `${folder}/relay.sock`);
    const remote = await relay(t, agents.split(":").reverse(), 0, "127.0.0.1");
    for (const [{ cut }, agents] of [
      [local, `${folder}/relay.sock`], [remote, `localhost:${remote.port}`],
    ]) {
      let blocked = [];
      await expectReconnection({ agents, cert: pki }, () => {
        blocked = Array.from({ length: 4 }, () => open(fifo, "r"));
        cut();
      }).finally(async () => {
        const writer = fs.openSync(fifo, "r+");
        for (const file of await Promise.all(blocked)) await file.close();
        fs.closeSync(writer);
      });
    }
  }));

check("all names are resolved at the first use, and remembered", (folder, t) =>
  withAgent(folder, async ({ agents, pki }) => {
    const { cut, port } = await relay(t, agents.split(":").reverse(), 0, "127.0.0.1");
    const { lookup } = dns;
    t.after(() => { dns.lookup = lookup; });
    const asked = new Set();
    dns.lookup = async (host) => {
      asked.add(host);
      return [{ address: "127.0.0.1" }];
    };
    await expectReconnection({ agents: `one.test:${port},two.test:${port}`, cert: pki }, () => {
      assert.deepEqual([...asked], ["one.test", "two.test"]);
      dns.lookup = () => Promise.reject(new Error("the name server is down"));
      cut();
    });
  }));

check("each address has its turn although the name server rotates them", (folder, t) =>
  withAgent(folder, async ({ agents, pki }) => {
    const { cut, port } = await relay(t, agents.split(":").reverse(), 0, "127.0.0.1");
    const { lookup } = dns;
    t.after(() => { dns.lookup = lookup; });
    const found = [{ address: "127.0.0.1" }, { address: "127.0.0.2" }];
    let lookups = 0;
    dns.lookup = async () => lookups++ % 2 ? [...found].reverse() : found;
    await expectReconnection({ agents: `one.test:${port}`, cert: pki }, cut);
  }));

check("the default is the first socket with an agent, and then only that one", (folder, t) =>
  withAgent(folder, async ({ socket }) => {
    assert.deepEqual(defaultSockets(0, "/root"), ["/run/cachalot/7946.sock"]);
    assert.deepEqual(defaultSockets(7, "/home/a"),
      ["/run/user/7/cachalot/7946.sock", "/home/a/.cachalot/7946.sock", "/run/cachalot/7946.sock"]);
    assert.equal(defaultSockets(7, "").length, 2);
    assert.throws(() => connect({ agents: "" }), { code: "configuration" });

    const [absent, stale, used] = ["absent", "stale", "used"].map((name) => `${folder}/${name}`);
    fs.writeFileSync(stale, "");
    const { cut } = await relay(t, [socket], used);
    const session = new Session([new LocalAgent([absent, stale, used])], {});
    await session.read("lock", { key: "default" });
    const intruder = createServer(() => assert.fail("it has changed its socket")).unref();
    await once(intruder.listen(absent), "listening");
    cut();
    await session.read("lock", { key: "default" });
    await session.close();
    intruder.close();
  }));

check("an outage is reported once, and again after a recovery", (folder, t) =>
  withAgent(folder, async ({ socket }) => {
    const agents = `${folder}/relay.sock`;
    const { cut } = await relay(t, [socket], agents);
    const client = connect({ agents, timeoutMs: 1000 });
    const warnings = [];
    process.on("warning", ({ name }) => warnings.push(name));
    const events = client.watch("outage");
    await events.next();
    for (const count of [1, 2]) {
      const next = events.next();
      fs.renameSync(agents, `${agents}.away`);
      cut();
      const [{ message }] = await once(process, "warning");
      assert.match(message, /keeps trying: .*relay\.sock: ENOENT/);
      await assert.rejects(client.get("outage"), { code: "unavailable" });
      assert.deepEqual(warnings, Array(count).fill("CachalotWarning"));
      fs.renameSync(`${agents}.away`, agents);
      await client.withLock("outage", {}, () => next);
      assert.equal((await events.next()).value.kind, "released");
    }
    await client.close();
  }));

check("the owner of the run folder is trusted if only root can have made it", async (run, t) => {
  const [home, socket] = [`${run}/cachalot`, `${run}/sockets/agent.sock`];
  fs.mkdirSync(`${run}/sockets`, 0o755);
  fs.writeFileSync(socket, "");
  if (!giveAway(t, socket) || !giveAway(t, `${run}/sockets`)) return;
  const trust = async (user) => trustedSocket(socket, user, run);
  const untrusted = (user) => refused(trust(user), /belongs to user 4321/);
  await untrusted();
  fs.mkdirSync(home);
  giveAway(t, home);
  await trust();

  for (const user of [0, 1234]) await untrusted(user);
  for (const mode of [0o775, 0o757, 0o1777]) {
    fs.chmodSync(run, mode);
    await untrusted();
  }
  fs.chmodSync(run, 0o755);
  giveAway(t, run);
  await untrusted();
  fs.chownSync(run, 0, -1);

  fs.chmodSync(`${run}/sockets`, 0o777);
  await refused(trust(), /other users can write/);
  fs.chmodSync(`${run}/sockets`, 0o755);

  fs.renameSync(home, `${home}.real`);
  fs.symlinkSync(`${home}.real`, home);
  fs.lchownSync(home, STRANGER, -1);
  await untrusted();
});

check("CACHALOT_AGENT_USER names the agent's user", (folder, t) =>
  withAgent(folder, async ({ agents, pki, socket }) => {
    process.env.CACHALOT_AGENT_USER = "no such user";
    await refused(lock({ agents: socket }), /unknown user "no such user"/);
    await lock({ agents, cert: pki });
    if (!giveAway(t, socket)) return;
    process.env.CACHALOT_AGENT_USER = String(STRANGER);
    await lock({ agents: socket });
    await refused(lock({ agents: socket, agentUid: 0 }), /belongs to user 4321/);
    fs.chownSync(socket, Number(execFileSync("id", ["-u", "nobody"])), -1);
    process.env.CACHALOT_AGENT_USER = "nobody";
    await lock({ agents: socket });
  }));

check("a folder has the certificate files", (folder) =>
  withAgent(folder, async ({ agents, pki }) => {
    const copy = `${folder}/copy`;
    fs.cpSync(pki, copy, { recursive: true });
    // Only the client gets the list that revokes the agent, and only later.
    cert(copy, "revoke", "hub");
    fs.renameSync(`${copy}/crl.pem`, `${copy}/aside.pem`);
    for (const cert of [copy, `${copy}/`, relative(".", copy)]) await lock({ agents, cert });
    await refused(lock({ agents, cert: `${copy}/absent` }), /absent is not a folder/);
    process.env.CACHALOT_CLIENT_CERT = copy;
    const early = connect({ agents });
    fs.symlinkSync("aside.pem", `${copy}/crl.pem`);
    await refused(early.get("key").finally(() => early.close()), /is revoked/);

    fs.rmSync(`${copy}/aside.pem`);
    await refused(lock({ agents }), /copy\/crl\.pem/);
    for (const name of ["ca.pem", "client.key"]) {
      fs.rmSync(`${copy}/${name}`);
      await refused(lock({ agents }), new RegExp(`copy/${name}`));
    }
    process.env.CACHALOT_CLIENT_CA = `${pki}/ca.pem`;
    await lock({ agents, key: `${pki}/client.key`, crl: `${pki}/crl.pem` });
    fs.rmSync(`${copy}/client.pem`);
    await refused(lock({ agents }), /copy\/client\.pem/);
  }));

check("only an https URL names an agent", (folder) =>
  withAgent(folder, async ({ agents, pki, socket }) => {
    for (const url of [`https://${agents}`, `HTTPS://${agents}/`]) {
      await lock({ agents: url, cert: pki });
    }
    for (const url of [
      `http://${agents}`, `unix://${socket}`, `https://${agents}/v1`, `https://me@${agents}`,
      "https://localhost",
    ]) {
      assert.throws(() => connect({ agents: url }),
        { name: "TypeError", message: /give HOST:PORT or the path of a socket/ });
    }
  }));

check("a ticket works again after an adoption has timed out or was cancelled", (folder) =>
  withAgent(folder, async ({ agent, socket }) => {
    const client = connect({ agents: socket, timeoutMs: 2000, onOutage() {} });
    const other = connect({ agents: socket });
    for (const [key, signal] of [["late"], ["cancelled", () => AbortSignal.timeout(100)]]) {
      const ticket = await (await other.acquire(key)).detach({ ttlMs: 3600_000 });
      await client.get(key);
      await pause(agent);
      await assert.rejects(client.adopt(ticket, { signal: signal?.() }), { effect: "unknown" });
      agent.kill("SIGCONT");
      await (await client.adopt(ticket)).release();
      await other.withLock(key, { waitMs: 5000 }, () => {});
    }
  }));

check("a watch past the client's share fails", (folder) => withAgent(folder, async ({ socket }) => {
  const client = connect({ agents: socket, timeoutMs: 3000, onOutage() {} });
  const watches = Array.from({ length: 1100 }, async (_, index) => {
    const events = client.watch(`key${index}`);
    await events.next();
    await events.next();
  });
  const cancelled = once(AbortSignal.timeout(20_000), "abort");
  await assert.rejects(Promise.race([...watches, cancelled]), { code: "busy" })
    .finally(() => client.close());
}));

check("an observer outlasts an outage", (folder) => withAgent(folder, async ({ agent, socket }) => {
  const [candidate, observer] = [30_000, 1500].map(
    (timeoutMs) => connect({ agents: socket, timeoutMs, onOutage() {} }));
  const leaders = observer.observe("vote");
  await leaders.next();
  await candidate.campaign("vote", {}, async ({ proclaim }) => {
    await proclaim("first");
    // This fetches two events, so the observer's next request reads the lock.
    await leaders.next();
    await proclaim("second");
    agent.kill("SIGSTOP");
    while (await observer.get("key").catch(() => false));
    const next = leaders.next().then(({ value: leader }) => leader.value, (error) => error);
    for (const key of "ab") await assert.rejects(observer.get(key), { code: "unavailable" });
    agent.kill("SIGCONT");
    assert.equal(await next, "second");
  }).finally(() => Promise.all([candidate.close(), observer.close()]));
}));
