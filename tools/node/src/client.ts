import { hostname } from "node:os";
import {
  electionKey, type Leader, leaderOf, leaders, type Leadership, leadershipOf,
} from "./elections.js";
import { CachalotError } from "./errors.js";
import { hold, type Lock } from "./lock.js";
import {
  CALL, type CallOptions, CAMPAIGN, type CampaignOptions, checkCallback, checkKey, checkOptions,
  checkToken, CONNECT, type ConnectOptions, LOCK, type LockOptions, text,
} from "./options.js";
import {
  list, type LockEvent, type LockState, type LockSummary, snapshot, watch,
} from "./queries.js";
import { Session } from "./session.js";

export class Client {
  readonly #session: Session;
  readonly #owner = `${hostname().slice(0, 53)}:${process.pid}`;

  constructor(options: ConnectOptions = {}) {
    checkOptions(options, CONNECT);
    this.#session = new Session(options);
  }

  /** Runs the callback under the lock. Rejects with a LockLostError if the holder had to stop. */
  async withLock<T>(
    key: string, options: LockOptions, callback: (lock: Lock) => T | Promise<T>,
  ): Promise<T> {
    checkKey(key, "key");
    checkOptions(options, LOCK);
    checkCallback(callback, "callback");
    const { ttlMs = 30_000, waitMs = Infinity, owner = this.#owner, mode, permits } = options;
    const also = options.also?.map((each) => typeof each === "string" ? { key: each } : each);
    const wish = { key, ttlMs, waitMs, owner, mode, permits, also };
    return hold(this.#session, await this.#session.acquire(wish, options.signal), callback);
  }

  async get(key: string, options: CallOptions = {}): Promise<LockState> {
    checkKey(key, "key");
    checkOptions(options, CALL);
    return (await snapshot(this.#session, key, options.signal)).state;
  }

  async list(prefix = "", options: CallOptions = {}): Promise<LockSummary[]> {
    text(0, 1024)(prefix, "prefix");
    checkOptions(options, CALL);
    return list(this.#session, prefix, options.signal);
  }

  watch(key: string, options: CallOptions = {}): AsyncGenerator<LockEvent, void> {
    checkKey(key, "key");
    checkOptions(options, CALL);
    return watch(this.#session, key, options.signal);
  }

  /** Whether the token held the lock when the cluster's leader answered. */
  async verify(key: string, token: bigint): Promise<boolean> {
    checkKey(key, "key");
    checkToken(token, "token");
    try {
      await this.#session.read("verify", { key, token: String(token) });
      return true;
    } catch (error) {
      if (error instanceof CachalotError && error.code === "not-held") return false;
      throw error;
    }
  }

  /** Tells the lock's holders to stop. It is free when they release it, or within a minute. */
  async revoke(key: string, reason: string): Promise<void> {
    checkKey(key, "key");
    text(1, 256)(reason, "reason");
    await this.#session.revoke(key, reason);
  }

  /** Runs the callback as the leader of an election, with `owner` as its label. */
  async campaign<T>(
    name: string, options: CampaignOptions, callback: (leadership: Leadership) => T | Promise<T>,
  ): Promise<T> {
    checkOptions(options, CAMPAIGN);
    checkCallback(callback, "callback");
    return this.withLock(electionKey(name), options, (lock) => callback(leadershipOf(lock)));
  }

  async leader(name: string, options: CallOptions = {}): Promise<Leader | undefined> {
    return leaderOf(await this.get(electionKey(name), options));
  }

  /** Yields the current leader, and again when the leader or its value has changed. */
  observe(name: string, options: CallOptions = {}): AsyncGenerator<Leader | undefined, void> {
    const key = electionKey(name);
    return leaders(this.watch(key, options), () => this.get(key, options));
  }

  /** Cancels waits, tells holders to stop, and resolves when their locks are released. */
  close(): Promise<void> {
    return this.#session.close();
  }
}

/** Returns a client, which connects when it is first used. */
export function connect(options?: ConnectOptions): Client {
  return new Client(options);
}
