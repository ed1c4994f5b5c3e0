import { hostname } from "node:os";
import { duration } from "./core/protocol.js";
import { drain } from "./drain.js";
import {
  electionKey, type Leader, leaderOf, leaders, type Leadership, leadershipOf,
} from "./elections.js";
import { CachalotError } from "./errors.js";
import { lead } from "./lead.js";
import { Hold, type Lock, type LockHandle } from "./lock.js";
import {
  ADOPT, type AdoptOptions, CALL, type CallOptions, CAMPAIGN, type CampaignOptions, checkCallback,
  checkKey, checkOptions, checkTimeout, checkToken, CONNECT, type ConnectOptions, LEAD,
  type LeadOptions, LOCK, type LockOptions, termsOf, text,
} from "./options.js";
import {
  list, type LockEvent, type LockState, type LockSummary, type PrefixEvent, snapshot, watch,
  watchPrefix,
} from "./queries.js";
import { Origin } from "./scope.js";
import { Session } from "./session.js";
import { readTicket } from "./ticket.js";
import { agentsOf } from "./transport/settings.js";

export class Client {
  readonly #session: Session;
  readonly #owner = `${hostname().slice(0, 53)}:${process.pid}`;

  constructor(options: ConnectOptions = {}, session?: Session) {
    checkOptions(options, CONNECT);
    this.#session = session ?? new Session(agentsOf(options), options);
  }

  /** Runs the callback under the lock. Rejects with a LockLostError if the holder had to stop. */
  async withLock<T>(
    key: string, options: LockOptions, callback: (lock: Lock) => T | Promise<T>,
  ): Promise<T> {
    checkCallback(callback, "callback");
    return (await this.#hold(key, options)).run(callback);
  }

  /** Acquires a lock, which stays renewed until it is released or its `await using` ends. */
  async acquire(key: string, options: LockOptions = {}): Promise<LockHandle> {
    return (await this.#hold(key, options)).handle();
  }

  /** Takes over a detached lock, ahead of all waiters and under a new token. */
  async adopt(ticket: string, options: AdoptOptions = {}): Promise<LockHandle> {
    const { former, claim } = readTicket(ticket);
    checkOptions(options, ADOPT);
    const lease = await this.#session.adopt(former, claim, termsOf(options), options.signal);
    return new Hold(this.#session, lease, claim).handle();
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

  /** Watches all keys that begin with the prefix. */
  watchPrefix(prefix: string, options: CallOptions = {}): AsyncGenerator<PrefixEvent, void> {
    text(0, 1024)(prefix, "prefix");
    checkOptions(options, CALL);
    return watchPrefix(this.#session, prefix, options.signal);
  }

  /** Whether the token held the lock when the cluster's leader answered. */
  async verify(key: string, token: bigint | string): Promise<boolean> {
    checkKey(key, "key");
    checkToken(token, "token");
    try {
      await this.#session.verify(key, String(token));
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

  /**
   * Runs the work whenever this client leads the election, until a shutdown or until the work
   * returns by itself. Ends the process if the work is about to outlast the leadership.
   */
  async lead(
    name: string, options: LeadOptions,
    work: (leadership: Leadership, stop: AbortSignal) => unknown,
  ): Promise<void> {
    checkOptions(options, LEAD);
    checkCallback(work, "work");
    const claim = { key: electionKey(name), owner: options.owner ?? this.#owner };
    return lead(this.#session, claim, options, work);
  }

  async leader(name: string, options: CallOptions = {}): Promise<Leader | undefined> {
    return leaderOf(await this.get(electionKey(name), options));
  }

  /** Yields the current leader, and again when the leader or its value has changed. */
  observe(name: string, options: CallOptions = {}): AsyncGenerator<Leader | undefined, void> {
    const key = electionKey(name);
    return leaders(this.watch(key, options),
      async () => (await snapshot(this.#session, key, options.signal, true)).state);
  }

  /**
   * Refuses new acquires, ends waits and `lead`, and closes the client after the last release or
   * at the timeout. Returns the keys of the locks that were still held then. A holder still gets
   * further locks: within `withLock` or `lead`, or with its lock in `holding`.
   */
  async drain(timeoutMs: number): Promise<string[]> {
    checkTimeout(timeoutMs, "timeoutMs");
    return drain(this.#session, timeoutMs);
  }

  /** Cancels waits, tells holders to stop, and resolves when their locks have ended. */
  close(): Promise<void> {
    return this.#session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #hold(key: string, options: LockOptions): Promise<Hold> {
    checkKey(key, "key");
    checkOptions(options, LOCK);
    const { waitMs = Infinity, owner = this.#owner, mode, permits, takes, delayMs } = options;
    const also = options.also?.map((each) => typeof each === "string" ? { key: each } : each);
    const holding = options.holding?.map(({ token }) => String(token));
    const delay = delayMs ? duration(delayMs) : undefined;
    const claim = { key, owner, also, mode, permits, takes, holding, delay };
    const wish = { claim, waitMs, terms: termsOf(options) };
    const origin = new Origin(claim);
    const lease = await this.#session.acquire(wish, options.signal, origin);
    return new Hold(this.#session, lease, claim, origin);
  }
}

/** Returns a client, which connects when it is first used. */
export function connect(options?: ConnectOptions): Client {
  return new Client(options);
}
