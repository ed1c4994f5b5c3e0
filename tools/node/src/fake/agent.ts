import { type Body, type Done, PROMISE_MAX_MS, type Reply, type Report } from "../core/protocol.js";
import { CachalotError } from "../errors.js";
import type { Agent, Connection, Listener } from "../transport/agent.js";
import { clearTimeout, setTimeout } from "../transport/clock.js";
import { type Claim, type Demand, Table } from "./table.js";

const NAME = "test";

/** The fields of all routes. */
interface Request extends Demand {
  also?: Demand[];
  holding?: string[];
  locks: Request[];
  owner?: string;
  token: string;
  secret?: string;
  new_secret?: string;
  idempotency_key: string;
  ttl?: string;
  wait?: string;
  heir?: string;
  lost?: boolean;
  value: string;
  stays?: boolean;
  reason: string;
  prefix: string;
  cursor: string;
  id: number;
}

interface Lock extends Claim {
  readonly request: Request;
  readonly respond: Done<Reply>;
  secret?: string;
  order?: Report["must_release"];
  timer?: NodeJS.Timeout;
}

type Route = (request: Request, respond: Done<Reply>, id: number) => Reply | void;

const ok = (fields: Body = {}): Reply => ({ status: 200, body: { outcome: "ok", ...fields } });

const refusal = (outcome: CachalotError["code"], text: string): Reply =>
  ({ status: outcome === "invalid" ? 400 : 409, body: { outcome, text, effect: "refused" } });

const millisecondsOf = (duration = "0ms"): number => parseInt(duration);

/** An agent in memory, for one client. */
export class FakeAgent implements Agent {
  readonly name = "the test cluster";
  private readonly table = new Table<Lock>((key) => this.answerWatches(key));
  private readonly byToken = new Map<string, Lock>();
  private readonly byIdempotencyKey = new Map<string, Lock>();
  private readonly watches = new Map<number, { request: Request; respond: Done<Reply> }>();

  /** `notify` takes the place of /v1/notices, so that a loss is known at once. */
  constructor(private readonly notify: Done) {}

  open(listener: Listener): Connection {
    listener.connected({ isLocal: false, addresses: 1 });
    return {
      send: (requests) => {
        for (const { id, route, body } of requests) {
          const respond: Done<Reply> = (reply) => listener.reply(id, reply);
          const reply = this.serve(route, body as unknown as Request, respond, id);
          if (reply) respond(reply);
        }
      },
      close() {},
    };
  }

  /** Ends the grants of a key, and returns whether it had any. */
  lose(key: string, text: string): boolean {
    const locks = [...this.table.entry(key).holders.keys()];
    for (const lock of locks) this.expire(lock, text);
    return locks.length > 0;
  }

  private serve(route: string, ...parameters: Parameters<Route>): Reply | void {
    try {
      return this.routes[route](...parameters);
    } catch (error) {
      if (error instanceof CachalotError) return refusal(error.code, error.message);
      throw error;
    }
  }

  private readonly routes: Record<string, Route> = {
    "hello": () =>
      ok({ id: NAME, name: NAME, cluster: NAME, cluster_name: NAME, caller: NAME, ready: true }),
    "notices": () => {},
    "acquire": (request, respond) => this.acquire(request, respond),
    "cancel": ({ idempotency_key }) => {
      const lock = this.byIdempotencyKey.get(idempotency_key);
      if (lock) this.end(lock, lock.token ? "released" : "gave-up");
      if (lock && !lock.token) lock.respond(refusal("withdrawn", "the request was cancelled"));
      return ok();
    },
    "renew": (request) => {
      const lock = this.owned(request);
      lock.secret = request.new_secret ?? lock.secret;
      return ok({ valid_ms: this.extend(lock, request.ttl), must_release: lock.order });
    },
    "renew-many": ({ locks, secret }, ...rest) => ok({
      locks: locks.map((each) => (this.serve("renew", { ...each, secret }, ...rest) as Reply).body),
    }),
    "release": (request) => {
      const lock = this.owned(request);
      const { key, heir, lost } = request;
      if (heir) this.table.prefer(key, ({ owner }) => heir === owner || heir === NAME);
      this.end(lock, lost ? "lost" : "released");
      return ok();
    },
    "value": (request) => {
      const lock = this.owned(request);
      const { key, value, stays = false } = request;
      const [demand] = lock.demands;
      if (demand.permits || !["exclusive", "protected-write"].includes(demand.mode)) {
        return refusal("invalid", "only the modes exclusive and protected-write may set a value");
      }
      Object.assign(this.table.entry(key), { value, stays });
      this.table.record("value-set", lock, { value }, [demand]);
      return ok();
    },
    "verify": (request) => ok({ token: this.held(request).token }),
    "revoke": ({ key, reason }) => {
      const locks = [...this.table.entry(key).holders.keys()];
      for (const lock of locks) {
        lock.order = { reason: "revoked", text: reason };
        this.table.record("revoked", lock, { reason });
        this.notify({ outcome: "ok", token: lock.token, must_release: lock.order });
      }
      return locks.length > 0 ? ok() : refusal("not-held", "the lock is not held");
    },
    "lock": ({ key }) => ok({
      locks: this.rows(key), waiters: [], more: false, value: this.table.entry(key).value,
      cursor: String(this.table.events.length),
    }),
    "locks": ({ prefix }) => {
      const keys = [...this.table.entries.keys()].filter((key) => key.startsWith(prefix));
      keys.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
      return ok({ locks: keys.flatMap((key) => this.rows(key)), more: false });
    },
    "events": (request, respond, id) => {
      this.watches.set(id, { request, respond });
      this.answerWatches(request.key);
    },
    "withdraw": ({ id }) => {
      this.watches.get(id)?.respond(refusal("withdrawn", "the watch was withdrawn"));
      this.watches.delete(id);
      return ok();
    },
  };

  private acquire(request: Request, respond: Done<Reply>): Reply | void {
    const { also = [], holding = [], owner = "", secret } = request;
    const demands = [request, ...also]
      .map(({ key, mode = "exclusive", permits }) => ({ key, mode, permits }));
    if (new Set(demands.map(({ key }) => key)).size < demands.length) {
      return refusal("invalid", "a key is listed twice");
    }
    const lock: Lock = {
      demands, holding, owner, request, respond, secret,
      onGrant: () => {
        this.byToken.set(lock.token as string, lock);
        const values = demands.map(({ key }) => this.table.entry(key).value);
        respond(ok({ token: lock.token, valid_ms: this.extend(lock), portable: true, values }));
      },
    };
    if (!this.table.offer(lock)) {
      if (!request.wait) return refusal("held", "the lock is held");
      this.table.enqueue(lock);
      this.after(lock, millisecondsOf(request.wait), () => {
        this.end(lock, "gave-up");
        respond(refusal("timed-out", "the wait has ended without the lock"));
      });
    }
    this.byIdempotencyKey.set(request.idempotency_key, lock);
  }

  private extend(lock: Lock, ttl = lock.request.ttl): number {
    this.after(lock, millisecondsOf(ttl), () => this.expire(lock, "its lease has ended"));
    return Math.min(millisecondsOf(ttl), PROMISE_MAX_MS);
  }

  private after(lock: Lock, delayMs: number, action: () => void): void {
    clearTimeout(lock.timer);
    // A timer can fire a millisecond early.
    lock.timer = setTimeout(action, delayMs + 1).unref();
  }

  private expire(lock: Lock, text: string): void {
    this.notify({ outcome: "not-held", token: lock.token, text });
    this.end(lock, "expired");
  }

  private end(lock: Lock, event: string): void {
    clearTimeout(lock.timer);
    this.byToken.delete(lock.token as string);
    this.byIdempotencyKey.delete(lock.request.idempotency_key);
    this.table.remove(lock, event);
  }

  private held({ key, token }: Request): Lock {
    const lock = this.byToken.get(token);
    if (lock && this.table.entry(key).holders.has(lock)) return lock;
    throw new CachalotError("not-held", "the lock is not held under this token");
  }

  private owned(request: Request): Lock {
    const lock = this.held(request);
    if (lock.secret === request.secret) return lock;
    throw new CachalotError("not-held", "the lock has another secret");
  }

  private rows(key: string): Body[] {
    const entry = this.table.entry(key);
    const waiters = entry.waiters.size;
    if (entry.holders.size === 0) return [{ key, waiters }];
    return [...entry.holders]
      .map(([{ token, owner }, { mode }]) => ({ key, waiters, token, owner, mode, holder: NAME }));
  }

  private answerWatches(key: string): void {
    const all = this.table.events;
    for (const [id, { request, respond }] of this.watches) {
      if (request.key !== key) continue;
      const events = all.slice(Number(request.cursor)).filter((event) => event.key === key);
      if (events.length === 0) continue;
      this.watches.delete(id);
      respond(ok({ events, cursor: String(all.length), missed: false }));
    }
  }
}
