// The SIGTERM handler of node.md in 0.12.0. close() reports a loss to the request under way.
import { createServer } from "node:http";
import { connect } from "cachalot";

const client = connect();

async function deposit(account) {
  return await client.withLock(`account/${account}`, { waitMs: 2000 }, async (lock) => {
    const url = `${process.env.STORE}/account-${account}?token=${lock.token}`;
    const body = String(Number(await (await fetch(url)).text()) + 1);
    if (!(await fetch(url, { method: "PUT", body })).ok) throw new Error("the store refused");
    return body;
  });
}

const [host, port] = process.env.LISTEN.split(":");
createServer((request, response) => {
  deposit(request.url.split("/").pop()).then(
    (balance) => response.end(balance),
    (error) => response.writeHead(503).end(error.message),
  );
}).listen(Number(port), host);

process.once("SIGTERM", () => client.close().then(() => process.exit(143)));
