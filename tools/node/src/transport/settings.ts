import { userInfo } from "node:os";
import { CachalotError } from "../errors.js";
import type { ConnectOptions } from "../options.js";
import type { Agent } from "./agent.js";
import { Credentials } from "./credentials.js";
import { defaultSockets, LocalAgent } from "./local.js";
import { RemoteAgent } from "./remote.js";
import { findUser } from "./users.js";

const ADDRESS = /^(?:https:\/\/)?(?:\[([^\]/]+)\]|([^:/@?#]+)):(\d+)\/?$/i;

/** The agents that the options or the environment name, or else the local one. */
export function agentsOf(options: ConnectOptions): Agent[] {
  const { env } = process;
  const credentials = new Credentials({
    cert: options.cert ?? env.CACHALOT_CLIENT_CERT,
    key: options.key ?? env.CACHALOT_CLIENT_KEY,
    ca: options.ca ?? env.CACHALOT_CLIENT_CA,
    crl: options.crl ?? env.CACHALOT_CLIENT_CRL,
  });
  const local = (paths: string[]): Agent =>
    new LocalAgent(paths, findUser(options.agentUid ?? env.CACHALOT_AGENT_USER));
  if (options.agents === undefined && !env.CACHALOT_AGENT && process.platform === "linux") {
    return [local(defaultSockets(process.geteuid?.() ?? 0, home()))];
  }
  const list = options.agents ?? env.CACHALOT_AGENT ?? "";
  const names = (typeof list === "string" ? list.split(",") : list).map((name) => name.trim());
  const agents = [...new Set(names)].filter(Boolean).map((name) => {
    const [, ipv6, host, port] = ADDRESS.exec(name) ?? [];
    if (port ? Number(port) < 1 || Number(port) > 65535 : name.includes("://")) {
      throw new TypeError(
        `${JSON.stringify(name)} names no agent: give HOST:PORT or the path of a socket`);
    }
    return port ? new RemoteAgent(name, ipv6 ?? host, Number(port), credentials) : local([name]);
  });
  if (agents.length === 0) {
    throw new CachalotError("configuration", "no agent: pass agents or set CACHALOT_AGENT");
  }
  return agents;
}

function home(): string {
  try {
    return userInfo().homedir;
  } catch {
    return ""; // A container's user need not be in /etc/passwd.
  }
}
