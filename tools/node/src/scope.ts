import { AsyncLocalStorage } from "node:async_hooks";
import type { Claim } from "./core/acquisition.js";
import type { Lease } from "./core/lease.js";

export const ELECTION_PREFIX = "election/";

/** A callback under a lock. It has no lease once it has settled, but a timer may still have it. */
interface Scope { lease?: Lease; outer?: Scope }

const scopes = new AsyncLocalStorage<Scope>();

function skipEnded(scope?: Scope): Scope | undefined {
  while (scope && !scope.lease) scope = scope.outer;
  return scope;
}

/** Runs the callback so that its acquires come from the holder of the lease. */
export async function within<T>(lease: Lease, callback: () => T | Promise<T>): Promise<T> {
  const scope: Scope = { lease, outer: skipEnded(scopes.getStore()) };
  try {
    return await scopes.run(scope, callback);
  } finally {
    scope.lease = undefined;
    scope.outer = skipEnded(scope.outer);
  }
}

/** Where an acquire was made. A drain serves those of a holder. */
export class Origin {
  private readonly scope = scopes.getStore();
  private wasHolder = false;

  constructor(private readonly claim: Claim) {}

  /** True is final. A campaign is new work, whoever begins it. */
  isHolder(findHeld: (token: string) => Lease | undefined): boolean {
    const { key, holding = [] } = this.claim;
    if (key.startsWith(ELECTION_PREFIX)) return false;
    this.wasHolder ||= holding.some(findHeld);
    for (let scope = this.scope; scope && !this.wasHolder; scope = scope.outer) {
      this.wasHolder = scope.lease !== undefined && findHeld(scope.lease.token) === scope.lease;
    }
    return this.wasHolder;
  }
}
