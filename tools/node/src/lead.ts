import type { Claim } from "./core/acquisition.js";
import type { Lease } from "./core/lease.js";
import { type Leadership, leadershipOf } from "./elections.js";
import { CachalotError, type ErrorCode } from "./errors.js";
import { Hold, isGenerator } from "./lock.js";
import { warn } from "./log.js";
import { type LeadOptions, termsOf } from "./options.js";
import { within } from "./scope.js";
import type { Session } from "./session.js";
import { onAbort } from "./signals.js";
import { Term } from "./term.js";
import { clearTimeout, setTimeout } from "./transport/clock.js";
import { Watchdog } from "./watchdog.js";

const RETRY_PAUSE_MS = 500;
const INCURABLE: ErrorCode[] = ["invalid", "refused", "configuration", "closed"];
const OUTAGES: ErrorCode[] = ["unavailable", "unknown", "leaving"];

/** What `lead` does after a term. */
type Next = "finish" | "campaign" | "pause";
type Work = (leadership: Leadership, stop: AbortSignal) => unknown;

/** Campaigns and runs the work, term after term. */
export async function lead(
  session: Session, claim: Claim, options: LeadOptions, work: Work,
): Promise<void> {
  const causes = options.signal ? [session.ending, options.signal] : [session.ending];
  if (causes.some(({ aborted }) => aborted)) return;
  const shutdown = new AbortController();
  using cleanUp = new DisposableStack();
  // Not AbortSignal.any, which would pass on a reason such as null.
  for (const cause of causes) {
    cleanUp.defer(onAbort(cause, () => shutdown.abort(cause.reason || undefined)));
  }
  const running = new Candidate(session, claim, options, work, shutdown.signal).run();
  session.candidates.add(running);
  cleanUp.defer(() => session.candidates.delete(running));
  await running;
}

class Candidate {
  constructor(
    private readonly session: Session, private readonly claim: Claim,
    private readonly options: LeadOptions, private readonly work: Work,
    private readonly shutdown: AbortSignal,
  ) {}

  async run(): Promise<void> {
    using cleanUp = new DisposableStack();
    const reaction = this.options.onOverrun ?? cleanUp.use(await Watchdog.start());
    while (!this.shutdown.aborted) {
      const lease = await this.campaign();
      if (!lease) continue;
      const hold = new Hold(this.session, lease, this.claim);
      this.session.scope(lease);
      let next: Next;
      try {
        const term = new Term(this.session, lease, this.shutdown, reaction);
        next = await within(lease, () => this.serve(hold, term));
      } finally {
        await this.session.release(lease);
      }
      if (next === "finish") break;
      if (next === "pause") await pause(RETRY_PAUSE_MS, this.shutdown);
    }
  }

  /** Returns nothing at a shutdown, and after a failure that another attempt may cure. */
  private async campaign(): Promise<Lease | undefined> {
    const { claim, options, session, shutdown } = this;
    try {
      return await session.acquire({ claim, waitMs: Infinity, terms: termsOf(options) }, shutdown);
    } catch (error) {
      if (shutdown.aborted) return undefined;
      if (!(error instanceof CachalotError) || INCURABLE.includes(error.code)) throw error;
      warn(`the campaign for "${claim.key}" failed, and lead() tries again: ${error.message}`);
      await pause(RETRY_PAUSE_MS, shutdown);
      return undefined;
    }
  }

  /** Runs the work for one term. */
  private async serve(hold: Hold, term: Term): Promise<Next> {
    const { claim: { key }, shutdown, work } = this;
    const { stop } = term;
    let failure: { error: unknown } | undefined;
    let result: unknown;
    try {
      if (term.begin()) result = await work(leadershipOf(hold.lock(), stop), stop);
    } catch (error) {
      if (!(stop.aborted && isCancellation(error, stop))) failure = { error };
    }
    const reason = term.end();
    if (isGenerator(result)) {
      throw new TypeError("the work returned a generator, whose body would run without the "
        + "leadership; pass an async function");
    }
    if (!shutdown.aborted && !reason && isOutage(failure?.error)) {
      warn(`the work for "${key}" failed in an outage, and lead() campaigns again: `
        + String(failure?.error));
      return "pause";
    }
    if (shutdown.aborted || !reason) {
      if (failure) throw failure.error;
      return "finish";
    }
    if (failure) warn(`the work for "${key}" failed as its term ended: ${String(failure.error)}`);
    warn(`the work for "${key}" has stopped, and lead() campaigns again: ${reason.message}`);
    return "campaign";
  }
}

/** Whether this client has reported an outage, also as the cause of the work's own error. */
function isOutage(error: unknown): boolean {
  // Causes can form a cycle.
  for (const seen = new Set(); error instanceof Error && !seen.has(error); error = error.cause) {
    if (error instanceof CachalotError) return OUTAGES.includes(error.code);
    seen.add(error);
  }
  return false;
}

/** What `throwIfAborted`, Node's own functions and this client throw at a shutdown. */
function isCancellation(error: unknown, stop: AbortSignal): boolean {
  return error === stop.reason || (error as Error | undefined)?.name === "AbortError"
    || (error instanceof CachalotError && ["cancelled", "closed"].includes(error.code));
}

async function pause(durationMs: number, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  using cleanUp = new DisposableStack();
  cleanUp.adopt(setTimeout(resolve, durationMs), clearTimeout);
  cleanUp.defer(onAbort(signal, resolve));
  await promise;
}
