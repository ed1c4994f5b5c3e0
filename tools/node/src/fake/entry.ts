import type { Done, Order, Reply } from "../core/protocol.js";
import type { Mode } from "../options.js";
import { check, type Part, type Request } from "./request.js";

// The modes beside which each mode may not be held.
const CONFLICTS: Record<Mode, Mode[]> = {
  "exclusive": ["exclusive", "protected-write", "shared", "concurrent-write", "concurrent-read"],
  "protected-write": ["exclusive", "protected-write", "shared", "concurrent-write"],
  "shared": ["exclusive", "protected-write", "concurrent-write"],
  "concurrent-write": ["exclusive", "protected-write", "shared"],
  "concurrent-read": ["exclusive"],
  "null": [],
};

type Demand = Required<Part>;

function demandOf({ key, mode = "exclusive", permits = 0, takes = permits && 1 }: Part): Demand {
  check(takes <= permits, '"takes" must be from 1 to "permits"');
  check(!permits || mode === "exclusive", '"mode" does not apply to a semaphore');
  return { key, mode, permits, takes };
}

// `b` is the newcomer, whose size counts.
const areCompatible = (a: Demand, b: Demand): boolean => a.permits || b.permits
  ? a.permits > 0 && a.takes + b.takes <= b.permits : !CONFLICTS[a.mode].includes(b.mode);

const includes = (held: Demand, wanted: Demand): boolean =>
  !wanted.permits && CONFLICTS[wanted.mode].every((mode) => CONFLICTS[held.mode].includes(mode));

/** A waiter, and then a holder. */
export class Claim {
  readonly demands: Demand[];
  readonly keys: string[];
  readonly owner: string;
  readonly holding: string[];
  /** The keys whose queues it has bypassed. */
  readonly bypassed: string[] = [];
  token = "";
  secret?: string;
  order?: Order;
  leaseEnd = 0;
  timer?: NodeJS.Timeout;

  constructor(readonly request: Request, public respond: Done<Reply>) {
    this.demands = [request, ...request.also ?? []].map(demandOf);
    this.keys = this.demands.map(({ key }) => key);
    check(new Set(this.keys).size === this.keys.length, "a key is listed twice");
    this.owner = request.owner ?? "";
    this.holding = request.holding ?? [];
    this.secret = request.secret;
  }

  holds({ token }: Claim): boolean {
    return this.holding.includes(token);
  }
}

/** One key. The rules by which it admits claims are in engine/locks/README.md. */
export class Entry {
  readonly holders: Claim[] = [];
  readonly queue: Claim[] = [];
  value = "";
  stays = false;
  /** How many delays run. */
  delays = 0;
  /** It need not wait for them. */
  exemptOwner = "";

  constructor(readonly key: string) {}

  get isInUse(): boolean {
    return this.holders.length + this.queue.length + this.delays > 0 || this.stays;
  }

  demand({ demands, keys }: Claim): Demand {
    return demands[keys.indexOf(this.key)];
  }

  ownGrants(claim: Claim): Claim[] {
    return this.holders.filter((each) => claim.holds(each));
  }

  agreesOnPermits(claim: Claim): boolean {
    const first = this.holders[0] ?? this.queue[0] ?? claim;
    return !this.demand(first).permits === !this.demand(claim).permits;
  }

  blocks(holder: Claim, claim: Claim): boolean {
    const isExcused = claim.holds(holder) && !this.demand(claim).permits;
    return !isExcused && !areCompatible(this.demand(holder), this.demand(claim));
  }

  admits(claim: Claim): boolean {
    return this.delays === 0 && this.hasRoom(claim);
  }

  admitsAtOnce(claim: Claim): boolean {
    const wanted = this.demand(claim);
    if (!this.agreesOnPermits(claim) || !this.hasRoom(claim)) return false;
    if (this.ownGrants(claim).some((own) => includes(this.demand(own), wanted))) return true;
    if (this.delays > 0) return claim.owner !== "" && claim.owner === this.exemptOwner;
    return this.queue.length === 0 || (this.mayBypass(claim) && this.countBypassers() === 0);
  }

  enqueue(claim: Claim): void {
    if (!this.mayBypass(claim)) return void this.queue.push(claim);
    this.queue.splice(this.countBypassers(), 0, claim);
    claim.bypassed.push(this.key);
  }

  remove(claim: Claim): void {
    const list = claim.token ? this.holders : this.queue;
    if (list.includes(claim)) list.splice(list.indexOf(claim), 1);
  }

  private hasRoom(claim: Claim): boolean {
    const { permits, takes } = this.demand(claim);
    return this.holders.reduce((sum, each) => sum + this.demand(each).takes, takes) <= permits
      && !this.holders.some((each) => this.blocks(each, claim))
      && !this.ownGrants(claim).some(({ order }) => order);
  }

  private countBypassers(): number {
    return this.queue.filter(({ bypassed }) => bypassed.includes(this.key)).length;
  }

  private mayBypass(claim: Claim): boolean {
    return this.ownGrants(claim).some((own) =>
      this.demand(claim).permits > 0 || this.countBypassers() === this.queue.length
      || this.queue.some((each) => !areCompatible(this.demand(own), this.demand(each))));
  }
}
