import { serializable } from "./json.js";
import type { Lock } from "./lock.js";
import { checkKey, text } from "./options.js";
import type { LockEvent, LockState } from "./queries.js";
import { ELECTION_PREFIX } from "./scope.js";

export interface Leader { token: bigint; label: string; value: string }

export interface Leadership extends Pick<Lock, "token" | "signal" | "remainingMs"> {
  /** Publishes a text, such as the leader's address. */
  proclaim(value: string): Promise<void>;
}

export function electionKey(name: string): string {
  checkKey(name, "name");
  return ELECTION_PREFIX + name;
}

export function leadershipOf(lock: Lock, signal = lock.signal): Leadership {
  return serializable<Leadership>({
    token: lock.token,
    signal,
    get remainingMs() { return lock.remainingMs; },
    async proclaim(value) {
      text(0, 4076)(value, "value");
      await lock.setValue(`${lock.token} ${value}`);
    },
  }, []);
}

export function leaderOf({ holders, value }: LockState): Leader | undefined {
  if (holders.length === 0) return undefined;
  const [{ token, owner }] = holders;
  const prefix = `${token} `;
  const proclaimed = value.startsWith(prefix) ? value.slice(prefix.length) : "";
  return serializable({ token, label: owner, value: proclaimed });
}

export async function* leaders(
  events: AsyncIterable<LockEvent>, read: () => Promise<LockState>,
): AsyncGenerator<Leader | undefined, void> {
  let last: string | undefined;
  for await (const event of events) {
    if (event.kind === "wanted" || event.kind === "gave-up") continue;
    const leader = leaderOf(event.kind === "snapshot" ? event.state : await read());
    const seen = leader ? `${leader.token} ${leader.value}` : "";
    if (seen !== last) yield leader;
    last = seen;
  }
}
