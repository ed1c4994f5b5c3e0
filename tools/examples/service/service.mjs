// A replica of a service: a request handler under a lock, and a task that only the leader runs.
import { createServer } from "node:http";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "cachalot";

const { LISTEN = "127.0.0.1:8080", STORE = "http://127.0.0.1:8000" } = process.env;
const ttlMs = 1000 * Number(process.env.LEASE_SECONDS ?? 15);
const client = connect();

// The store refuses a token below the highest that it has seen, which fences off a former holder.
async function store(method, name, token, body) {
  const signal = AbortSignal.timeout(2000);
  const response = await fetch(`${STORE}/${name}?token=${token}`, { method, body, signal });
  const text = await response.text();
  if (!response.ok) throw new Error(`the store answered ${response.status}`);
  return text;
}

async function handle(request, response) {
  const answer = (status, text) => {
    if (!server.listening) response.setHeader("Connection", "close");
    response.writeHead(status).end(`${text}\n`);
  };
  const account = /^\/deposit\/([\w-]+)$/.exec(request.url)?.[1];
  if (request.method !== "POST" || !account) return answer(404, "not found");
  try {
    // The callback answers, because the store decides the outcome: an accepted write stands
    // even if the lock is lost afterwards and withLock rejects.
    await client.withLock(`account/${account}`, { waitMs: 2000, ttlMs }, async ({ token }) => {
      try {
        const balance = Number(await store("GET", `account-${account}`, token)) + 1;
        await store("PUT", `account-${account}`, token, String(balance));
        answer(200, balance);
      } catch (error) {
        answer(502, error.message);
      }
    });
  } catch (error) {
    if (!response.headersSent) answer(error.code === "timed-out" ? 409 : 503, error.message);
  }
}

async function schedule({ token }, stop) {
  while (!stop.aborted) {
    await store("PUT", "tick", token, "tick").catch((error) => console.error(`tick: ${error}`));
    await sleep(200);
  }
}

async function shutDown(exitCode) {
  server.close();
  await client.drain(25_000);
  // Waits for the requests and not for their connections, which a client can keep alive.
  await Promise.all(requests);
  process.exit(exitCode);
}

const requests = new Set();
const server = createServer((request, response) => {
  const handled = handle(request, response).finally(() => requests.delete(handled));
  requests.add(handled);
});
const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(LISTEN);
server.listen(Number(port), host);

for (const name of ["SIGTERM", "SIGINT"]) process.on(name, () => shutDown(0));

try {
  await client.lead("scheduler", { ttlMs }, schedule);
} catch (error) {
  console.error("cannot lead:", error);
  await shutDown(1);
}
