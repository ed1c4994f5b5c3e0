import type { Body, Done, Reply } from "../core/protocol.js";
import { CachalotError } from "../errors.js";
import type { Agent, Connection, Listener } from "../transport/agent.js";
import { Claim } from "./entry.js";
import { check, checkRequest, ok, refusal, type Request, type RouteName } from "./request.js";
import { MEMBER, sortedKeys, Table } from "./table.js";

type Route = (request: Request, respond: Done<Reply>, id: number) => Reply | void;

const isWatched = ({ key, prefix }: Request, changed: string): boolean =>
  key ? changed === key : changed.startsWith(prefix);

/** An agent in memory, for one client. */
export class FakeAgent implements Agent {
  readonly name = "the test cluster";
  private readonly table: Table;
  private readonly watches = new Map<number, { request: Request; respond: Done<Reply> }>();

  /** `notify` takes the place of /v1/notices, so that a loss is known at once. */
  constructor(notify: Done) {
    this.table = new Table((key) => this.answerWatches(key), notify);
  }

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
    const locks = [...this.table.entry(key).holders];
    for (const lock of locks) this.table.expire(lock, text);
    return locks.length > 0;
  }

  private serve(route: string, ...parameters: Parameters<Route>): Reply | void {
    try {
      checkRequest(route, parameters[0]);
      return this.routes[route](...parameters);
    } catch (error) {
      if (error instanceof CachalotError) return refusal(error.code, error.message);
      throw error;
    }
  }

  private readonly routes: Record<RouteName, Route> = {
    "hello": () => ok({
      id: MEMBER, name: MEMBER, cluster: MEMBER, cluster_name: MEMBER, caller: MEMBER, ready: true,
    }),
    "notices": () => {},
    "acquire": (request, respond) => {
      const claim = this.table.byIdempotencyKey.get(request.idempotency_key);
      if (!claim) return this.table.acquire(new Claim(request, respond));
      // A client that was paused repeats its open requests on a new connection.
      claim.respond = respond;
      if (claim.token) this.table.confirm(claim);
    },
    "cancel": ({ idempotency_key }) => {
      const claim = this.table.byIdempotencyKey.get(idempotency_key);
      if (claim?.token) this.table.end(claim, "released");
      else if (claim) this.table.giveUp(claim, "withdrawn");
      return ok();
    },
    "renew": (request) => {
      const lock = this.owned(request);
      if (lock.order) return refusal("not-held", "it was revoked", { must_release: lock.order });
      lock.secret = request.new_secret ?? lock.secret;
      return ok({ valid_ms: this.table.extend(lock, request.ttl) });
    },
    "renew-many": ({ locks, secret }, ...rest) => ok({
      locks: locks.map((each) => (this.serve("renew", { ...each, secret }, ...rest) as Reply).body),
    }),
    "release": (request) => {
      this.table.end(this.owned(request), request.lost ? "lost" : "released", request.heir);
      return ok();
    },
    "detach": (request) => ok({ token: this.owned(request).token }),
    "value": (request) => {
      const lock = this.owned(request);
      const { key, value, stays = false } = request;
      const { mode, permits } = this.table.entry(key).demand(lock);
      check(!permits && ["exclusive", "protected-write"].includes(mode),
        "only the modes exclusive and protected-write may set a value");
      const entry = this.table.entry(key);
      Object.assign(entry, { value, stays: (stays || entry.stays) && value !== "" });
      this.table.record("value-set", [key], lock, { value });
      return ok();
    },
    "verify": (request) => ok({ token: this.held(request).token }),
    "revoke": ({ key, reason }) => {
      const locks = [...this.table.entry(key).holders];
      for (const lock of locks) this.table.revoke(lock, reason);
      return locks.length > 0 ? ok() : refusal("not-held", "the lock is not held");
    },
    "lock": ({ key }) => ok({
      locks: this.rows(key), waiters: [], more: false, value: this.table.entry(key).value,
      cursor: String(this.table.events.length),
    }),
    "locks": ({ prefix }) => {
      const keys = this.table.entries.keys().filter((key) => key.startsWith(prefix));
      return ok({ locks: sortedKeys(keys).flatMap((key) => this.rows(key)), more: false });
    },
    "events": (request, respond, id) => {
      const cursor = String(this.table.events.length);
      if (!request.cursor) return ok({ events: [], cursor, missed: true });
      this.watches.set(id, { request, respond });
      this.answerWatches(request.key ?? request.prefix);
    },
    "withdraw": ({ id }) => {
      this.watches.get(id)?.respond(refusal("withdrawn", "the watch was withdrawn"));
      this.watches.delete(id);
      return ok();
    },
  };

  private held({ key, token }: Request): Claim {
    const lock = this.table.byToken.get(token);
    if (lock?.keys.includes(key)) return lock;
    throw new CachalotError("not-held", "the lock is not held under this token");
  }

  private owned(request: Request): Claim {
    const lock = this.held(request);
    if ([request.secret, request.new_secret].includes(lock.secret)) return lock;
    throw new CachalotError("not-held", "the lock has another secret");
  }

  private rows(key: string): Body[] {
    const entry = this.table.entry(key);
    const waiters = entry.queue.length;
    if (entry.holders.length === 0) return [{ key, waiters }];
    return entry.holders.map((claim) => {
      const { mode, permits, takes } = entry.demand(claim);
      const demand = permits ? { permits, takes } : { mode };
      return { key, waiters, token: claim.token, owner: claim.owner, holder: MEMBER, ...demand };
    });
  }

  private answerWatches(key: string): void {
    const all = this.table.events;
    for (const [id, { request, respond }] of this.watches) {
      if (!isWatched(request, key)) continue;
      const events = all.slice(Number(request.cursor)).filter(({ key }) => isWatched(request, key));
      if (events.length === 0) continue;
      this.watches.delete(id);
      respond(ok({ events, cursor: String(all.length), missed: false }));
    }
  }
}
