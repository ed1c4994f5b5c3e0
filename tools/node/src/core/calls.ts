import { CachalotError, type ErrorCode } from "../errors.js";
import type { Link, Links } from "./links.js";
import type { Body, Reply, Report } from "./protocol.js";

// Below the agent's 16,384 open requests, to leave room for renewals and releases.
const MAX_OPEN = 15_000;

export type Done<T> = (result: T | CachalotError) => void;

export interface Request {
  route: string;
  /** The body of the next attempt, or undefined to postpone it. */
  body(link: Link): Body | undefined;
  deadline: number;
  /** A read has no effect. A clean-up goes first, and outlasts a hopeless configuration. */
  kind: "read" | "change" | "clean-up";
  retries?(reply: Reply): boolean;
  done: Done<Report>;
  /** Receives a success that arrives after the call has ended. */
  late?(body: Report): void;
}

export interface Call extends Request {
  readonly startedAt: number;
  sentAt: number;
  link?: Link;
  /** The id of the attempt that is open on `link`. */
  sentAs?: number;
  retryAt: number;
  failures: number;
  /** An attempt may have taken effect. */
  doubtful: boolean;
  refusal?: Report;
}

export const isTransient = ({ status }: Reply): boolean =>
  status === 0 || status === 429 || status >= 500;

/** Repeats each request until it has a final answer or its deadline passes. */
export class Calls {
  readonly open = new Set<Call>();

  constructor(
    private readonly links: Links,
    private readonly now: () => number,
    private readonly timeoutMs: number,
  ) {
    links.onHopeless = () => {
      for (const call of this.open) {
        if (call.kind !== "clean-up") this.fail(call, "configuration", links.problem);
      }
    };
  }

  start(request: Request): Call {
    const call = {
      ...request, startedAt: this.now(), sentAt: -Infinity, retryAt: 0, failures: 0,
      doubtful: false,
    };
    this.open.add(call);
    return call;
  }

  fail(call: Call, code: ErrorCode, text: string): void {
    if (!this.open.delete(call)) return;
    if (call.link) call.doubtful = true;
    if (call.link && call.route === "events") {
      this.links.send(call.link, "withdraw", { id: call.sentAs }, () => undefined);
    }
    const unknown = call.doubtful && call.kind !== "read";
    call.done(new CachalotError(code, text, unknown ? "unknown" : "refused"));
  }

  tick(): number {
    const now = this.now();
    const link = this.links.current;
    let wake = Infinity;
    for (const call of this.open) {
      // Even an endless wait must report an address at which no agent has ever answered.
      const deadline = this.links.first ? call.deadline
        : Math.min(call.deadline, call.startedAt + this.timeoutMs);
      if (now >= deadline) {
        const refusal = link && !call.link ? call.refusal : undefined;
        this.fail(call, refusal?.outcome === "busy" ? "busy" : "unavailable",
          `${call.route} failed: ${refusal?.text ?? this.links.problem}`);
        continue;
      }
      wake = Math.min(wake, deadline);
      if (call.link || !link) continue;
      if (now < call.retryAt) wake = Math.min(wake, call.retryAt);
      else if (call.kind === "clean-up" || link.pending.size < MAX_OPEN) this.send(call, link);
    }
    return wake;
  }

  private send(call: Call, link: Link): void {
    const body = call.body(link);
    if (!body) return;
    call.link = link;
    call.sentAt = this.now();
    call.sentAs = this.links.send(link, call.route, body, (reply) => this.answer(call, reply));
  }

  private answer(call: Call, reply: Reply): void {
    const { status, body } = reply;
    call.link = undefined;
    if (status === 200) return this.open.delete(call) ? call.done(body) : call.late?.(body);
    if (!this.open.has(call)) return;
    if (body.effect !== "refused") call.doubtful = true;
    call.refusal = body;
    if (!(call.retries ?? isTransient)(reply)) {
      return this.fail(call, body.outcome as ErrorCode, body.text ?? `status ${status}`);
    }
    call.retryAt = status === 0 ? 0 : this.now() + Math.min(50 * 2 ** call.failures++, 500);
  }
}
