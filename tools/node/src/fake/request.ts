import type { Body, Reply } from "../core/protocol.js";
import { CachalotError } from "../errors.js";
import type { Mode } from "../options.js";

export interface Part { key: string; mode?: Mode; permits?: number; takes?: number }

/** The fields of all routes. */
export interface Request extends Part {
  also?: Part[];
  holding?: string[];
  locks: Request[];
  owner?: string;
  token: string;
  secret?: string;
  new_secret?: string;
  idempotency_key: string;
  ttl?: string;
  wait?: string;
  delay?: string;
  heir?: string;
  lost?: boolean;
  value: string;
  stays?: boolean;
  reason: string;
  prefix: string;
  cursor?: string;
  id: number;
}

const PART = ["key", "mode", "permits", "takes"];
const WHO = ["secret", "first_caller"];
const CLAIM = [...PART, ...WHO, "also", "idempotency_key"];
const GRANT = [...WHO, "key", "token"];

const ROUTES = {
  "hello": [],
  "notices": [...WHO, "wait"],
  "acquire": [...CLAIM, "ttl", "release_on_disconnect", "wait", "owner", "holding", "delay"],
  "cancel": CLAIM,
  "renew": [...GRANT, "ttl", "release_on_disconnect", "new_secret"],
  "renew-many": [...WHO, "locks", "release_on_disconnect"],
  "release": [...GRANT, "heir", "lost"],
  "detach": GRANT,
  "value": [...GRANT, "value", "stays"],
  "verify": ["key", "token"],
  "revoke": ["key", "reason"],
  "lock": ["key"],
  "locks": ["prefix"],
  "events": ["key", "prefix", "cursor", "wait"],
  "withdraw": ["id"],
};

export type RouteName = keyof typeof ROUTES;

export const ok = (fields: Body = {}): Reply =>
  ({ status: 200, body: { outcome: "ok", ...fields } });

export const refusal = (outcome: CachalotError["code"], text: string, fields?: Body): Reply => ({
  status: outcome === "invalid" ? 400 : 409, body: { outcome, text, effect: "refused", ...fields },
});

export const millisecondsOf = (duration = "0ms"): number => parseInt(duration);

export function check(condition: boolean, text: string): void {
  if (!condition) throw new CachalotError("invalid", text);
}

/** Refuses a route or a field that the test double does not know. */
export function checkRequest(route: string, request: Request): asserts route is RouteName {
  check(Object.hasOwn(ROUTES, route), `the test double has no route "${route}"; use a real agent`);
  checkFields(request, ROUTES[route as RouteName]);
  for (const part of request.also ?? []) checkFields(part, PART);
  for (const lock of request.locks ?? []) checkFields(lock, ["key", "token", "ttl"]);
}

function checkFields(body: object, known: string[]): void {
  for (const [name, value] of Object.entries(body)) {
    check(value === undefined || known.includes(name),
      `the test double has no field "${name}"; use a real agent`);
  }
}
