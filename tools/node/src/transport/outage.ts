import { isTransient, type Reply } from "../core/protocol.js";

// Longer than any pause between two copies of a request.
const REFUSAL_MEMORY_MS = 2000;

/** Reports once that no agent has served the client for its timeout. */
export class Outage {
  private since = Infinity;
  private isReported = false;
  private refusal = "";
  private refusedAt = -Infinity;

  constructor(private readonly timeoutMs: number, private readonly report: (why: string) => void) {}

  onReply(now: number, reply: Reply): void {
    if (!isTransient(reply)) return;
    this.refusal = `the agent refuses requests: ${reply.body.text}`;
    this.refusedAt = now;
  }

  review(now: number, problem: string): void {
    const why = problem || (now < this.refusedAt + REFUSAL_MEMORY_MS ? this.refusal : "");
    if (!why) return this.end();
    this.since = Math.min(this.since, now);
    if (this.isReported || now < this.since + this.timeoutMs) return;
    this.isReported = true;
    this.report(why);
  }

  end(): void {
    this.since = Infinity;
    this.isReported = false;
  }
}
