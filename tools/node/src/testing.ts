import { Client } from "./client.js";
import { CachalotError } from "./errors.js";
import { FakeAgent } from "./fake/agent.js";
import { checkKey, text } from "./options.js";
import { Session } from "./session.js";

/** A new, empty cluster in this process: the real client beside an agent in memory. */
export class Cluster extends Client {
  readonly #agent: FakeAgent;

  constructor() {
    const agent = new FakeAgent((notice) => session.notify(notice));
    const session: Session = new Session([agent], {});
    super({}, session);
    this.#agent = agent;
  }

  /** Makes the holders of the key lose it. The next waiter gets it, as after a real loss. */
  lose(key: string, reason = "expired"): void {
    checkKey(key, "key");
    text(1, 256)(reason, "reason");
    if (!this.#agent.lose(key, reason)) throw new CachalotError("not-held", `"${key}" is not held`);
  }
}
