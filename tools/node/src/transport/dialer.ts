import { lookup } from "node:dns/promises";
import { realpath, stat } from "node:fs/promises";
import * as net from "node:net";
import { dirname } from "node:path";
import * as tls from "node:tls";
import { CachalotError } from "../errors.js";
import type { Credentials } from "./credentials.js";
import { defaultAgentUid, findUser } from "./users.js";

/** Opens connections to one agent, at each of its addresses in turn. */
export class Dialer {
  private readonly remote?: { host: string; port: number };
  private readonly agentUid?: number;
  private attempts = 0;

  constructor(
    readonly name: string,
    private readonly credentials: Credentials,
    agentUser?: string | number,
    private readonly run = "/run",
  ) {
    const match = /^(?:https:\/\/)?(?:\[([^\]/]+)\]|([^:/@?#]+)):(\d+)\/?$/i.exec(name);
    if (match) this.remote = { host: match[1] ?? match[2], port: Number(match[3]) };
    if (this.remote ? this.remote.port < 1 || this.remote.port > 65535 : name.includes("://")) {
      throw new TypeError(
        `${JSON.stringify(name)} names no agent: give HOST:PORT or the path of a socket`);
    }
    if (!this.remote) this.agentUid = findUser(agentUser);
  }

  /** Returns a function, so that the caller can listen for errors as soon as the socket exists. */
  async prepare(): Promise<() => net.Socket> {
    if (!this.remote) {
      const path = await this.trustedSocket();
      return () => net.connect({ path });
    }
    const { host, port } = this.remote;
    const options = this.credentials.load();
    const addresses = await lookup(host, { all: true });
    const { address } = addresses[this.attempts++ % addresses.length];
    return () => tls.connect({ ...options, host: address, port }).setNoDelay();
  }

  // Node cannot read the peer's credentials, so the file has to vouch for the agent.
  private async trustedSocket(): Promise<string> {
    // Decided once and first, so that a directory that appears later can only cause a refusal.
    const agentUid = this.agentUid ?? await defaultAgentUid(this.run);
    const path = await realpath(this.name);
    const [socket, directory] = await Promise.all([stat(path), stat(dirname(path))]);
    const trusted = [0, process.geteuid?.(), agentUid];
    const stranger = [socket.uid, directory.uid].find((uid) => !trusted.includes(uid));
    if (stranger !== undefined) {
      throw new CachalotError("configuration", `the socket or its directory belongs to user `
        + `${stranger}; set agentUid or CACHALOT_AGENT_USER to trust that user`);
    }
    if (directory.mode & 0o022) {
      throw new CachalotError("configuration", "other users can write to the socket's directory");
    }
    return path;
  }
}
