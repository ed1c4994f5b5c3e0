import { once } from "node:events";
import { realpathSync, statSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { dirname } from "node:path";
import type { Peer } from "../core/link.js";
import { CachalotError } from "../errors.js";
import type { Agent, Connection, Listener } from "./agent.js";
import { Stream } from "./stream.js";
import { defaultAgentUid } from "./users.js";

const DEFAULT_PORT = 7946;

/** The rule of io/local/path.h. */
export function defaultSockets(uid: number, home: string): string[] {
  const own = [`/run/user/${uid}/cachalot`, ...home.startsWith("/") ? [`${home}/.cachalot`] : []];
  return [...uid === 0 ? [] : own, "/run/cachalot"].map((each) => `${each}/${DEFAULT_PORT}.sock`);
}

/** An agent at a Unix socket: the first of `paths` at which one has ever listened. */
export class LocalAgent implements Agent {
  readonly name: string;

  constructor(private paths: string[], private readonly agentUid?: number) {
    this.name = paths.join(" or ");
  }

  open(listener: Listener): Connection {
    return new Stream((use) => this.dial(use), listener);
  }

  private async dial(use: (socket: Socket) => Socket): Promise<Peer> {
    const { paths } = this;
    for (let index = 0; ; index++) {
      try {
        await once(use(connect({ path: trustedSocket(paths[index], this.agentUid) })), "connect");
        // The agents at the other paths may belong to other clusters.
        this.paths = [paths[index]];
        return { isLocal: true, addresses: 1 };
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if (index === paths.length - 1 || !["ENOENT", "ECONNREFUSED"].includes(code ?? "")) {
          throw error;
        }
      }
    }
  }
}

/**
 * Node cannot read the peer's credentials, so the file has to vouch for the agent. The calls are
 * synchronous, because the application may have filled the thread pool.
 */
export function trustedSocket(name: string, agentUid?: number, run = "/run"): string {
  // Decided once and first, so that a directory that appears later can only cause a refusal.
  const trusted = [0, process.geteuid?.(), agentUid ?? defaultAgentUid(run)];
  const path = realpathSync(name);
  const directory = statSync(dirname(path));
  const stranger = [statSync(path).uid, directory.uid].find((uid) => !trusted.includes(uid));
  if (stranger !== undefined) {
    throw new CachalotError("configuration", `the socket or its directory belongs to user `
      + `${stranger}; set agentUid or CACHALOT_AGENT_USER to trust that user`);
  }
  if (directory.mode & 0o022) {
    throw new CachalotError("configuration", "other users can write to the socket's directory");
  }
  return path;
}
