import { serializable } from "./json.js";
import type { Mode } from "./options.js";
import type { Session } from "./session.js";

export interface Holder { token: bigint; owner: string; member: string; mode: Mode }

export interface LockSummary { key: string; holders: Holder[]; waiters: number }

export interface LockState extends LockSummary {
  value: string;
  /** The agent has left out holders or waiters. `list` returns all holders. */
  more: boolean;
}

export interface Change {
  kind: "granted" | "wanted" | "gave-up" | "delay-ended" | "revoked" | "value-set" | "released"
    | "lost" | "expired" | "session-ended";
  owner: string;
  token?: bigint;
  value?: string;
  reason?: string;
}

/** A watch begins with a snapshot, and yields another whenever it has missed events. */
export type LockEvent = Change | { kind: "snapshot"; state: LockState };

/** The same for a prefix. A snapshot may already show the first changes that follow it. */
export type PrefixEvent = (Change & { key: string }) | { kind: "snapshot"; locks: LockSummary[] };

interface Row {
  key: string;
  key_base64?: string;
  waiters: number;
  token?: string;
  owner: string;
  holder: string;
  mode?: Mode;
}

interface LockPage {
  locks: Row[];
  waiters: unknown[];
  more: boolean;
  value?: string;
  cursor: string;
}

interface EventRow extends Omit<Change, "kind" | "token"> {
  event: Change["kind"];
  key: string;
  token?: string;
}

interface EventPage {
  events: EventRow[];
  cursor: string;
  missed: boolean;
}

const holdersOf = ({ token, owner, holder, mode = "exclusive" }: Row): Holder[] =>
  token ? [serializable({ token: BigInt(token), owner, member: holder, mode })] : [];

export async function snapshot(
  session: Session, key: string, signal?: AbortSignal, isOfWatch = false,
) {
  const { locks, waiters, more, value = "", cursor } =
    await session.read<LockPage>("lock", { key }, signal, isOfWatch);
  const state: LockState = {
    key, value, holders: locks.flatMap(holdersOf), waiters: locks[0]?.waiters ?? waiters.length,
    more,
  };
  return { state, cursor };
}

export async function list(
  session: Session, prefix: string, signal?: AbortSignal, isOfWatch = false,
) {
  const found: LockSummary[] = [];
  let last: Row | undefined;
  for (let more = true; more;) {
    const after = last?.key_base64 ? { after_base64: last.key_base64 } : { after: last?.key };
    const page = await session.read<{ locks: Row[]; more: boolean }>(
      "locks", { prefix, ...after, after_token: last?.token }, signal, isOfWatch);
    for (const row of page.locks) {
      if (row.key !== last?.key) found.push({ key: row.key, holders: [], waiters: row.waiters });
      found[found.length - 1].holders.push(...holdersOf(row));
      last = row;
    }
    more = page.more;
  }
  return found;
}

export async function* watch(
  session: Session, key: string, signal?: AbortSignal,
): AsyncGenerator<LockEvent, void> {
  for (;;) {
    const start = await snapshot(session, key, signal, true);
    yield { kind: "snapshot", state: start.state };
    for await (const row of eventsAfter(session, { key }, start.cursor, signal)) {
      yield serializable(changeOf(row));
    }
  }
}

export async function* watchPrefix(
  session: Session, prefix: string, signal?: AbortSignal,
): AsyncGenerator<PrefixEvent, void> {
  for (;;) {
    // A list has many pages, so the cursor comes first and no change falls between the two.
    const { cursor } = await session.read<EventPage>("events", { prefix }, signal, true);
    yield { kind: "snapshot", locks: await list(session, prefix, signal, true) };
    for await (const row of eventsAfter(session, { prefix }, cursor, signal)) {
      yield serializable({ key: row.key, ...changeOf(row) });
    }
  }
}

/** Ends when it has missed events. */
async function* eventsAfter(
  session: Session, keys: { key?: string; prefix?: string }, cursor: string, signal?: AbortSignal,
): AsyncGenerator<EventRow, void> {
  for (;;) {
    const body = { ...keys, cursor, wait: "30s" };
    const page = await session.read<EventPage>("events", body, signal, true);
    if (page.missed) return;
    yield* page.events;
    cursor = page.cursor;
  }
}

function changeOf({ event: kind, owner, token, value, reason }: EventRow): Change {
  return { kind, owner, token: token ? BigInt(token) : undefined, value, reason };
}
