import type { Claim } from "./core/acquisition.js";
import type { Lease } from "./core/lease.js";
import { type Leadership, leadershipOf } from "./elections.js";
import { CachalotError, type ErrorCode } from "./errors.js";
import { Hold, isGenerator } from "./lock.js";
import { warn } from "./log.js";
import { type LeadOptions, termsOf } from "./options.js";
import type { Session } from "./session.js";
import { onAbort } from "./signals.js";
import { Term } from "./term.js";
import { clearTimeout, setTimeout } from "./transport/clock.js";
import { Watchdog } from "./watchdog.js";

const RETRY_PAUSE_MS = 500;
const INCURABLE: ErrorCode[] = ["invalid", "refused", "configuration", "closed"];

type Work = (leadership: Leadership, stop: AbortSignal) => unknown;

/** Campaigns and runs the work, term after term. */
export async function lead(
  session: Session, claim: Claim, options: LeadOptions, work: Work,
): Promise<void> {
  const causes = options.signal ? [session.ending, options.signal] : [session.ending];
  if (causes.some(({ aborted }) => aborted)) return;
  const shutdown = new AbortController();
  const unsubscribers = causes.map((cause) =>
    onAbort(cause, () => shutdown.abort(cause.reason || undefined)));
  const running = new Candidate(session, claim, options, work, shutdown.signal).run();
  session.candidates.add(running);
  try {
    await running;
  } finally {
    session.candidates.delete(running);
    for (const unsubscribe of unsubscribers) unsubscribe();
  }
}

class Candidate {
  constructor(
    private readonly session: Session, private readonly claim: Claim,
    private readonly options: LeadOptions, private readonly work: Work,
    private readonly shutdown: AbortSignal,
  ) {}

  async run(): Promise<void> {
    const reaction = this.options.onOverrun ?? await Watchdog.start();
    try {
      while (!this.shutdown.aborted) {
        const lease = await this.campaign();
        if (!lease) continue;
        const hold = new Hold(this.session, lease, this.claim);
        this.session.scope(lease);
        try {
          if (await this.serve(hold, new Term(this.session, lease, this.shutdown, reaction))) break;
        } finally {
          await this.session.release(lease);
        }
      }
    } finally {
      if (reaction instanceof Watchdog) reaction.close();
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

  /** Runs the work for one term. Returns whether `lead` is finished. */
  private async serve(hold: Hold, term: Term): Promise<boolean> {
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
    if (shutdown.aborted || !reason) {
      if (failure) throw failure.error;
      return true;
    }
    if (failure) warn(`the work for "${key}" failed as its term ended: ${String(failure.error)}`);
    warn(`the work for "${key}" has stopped, and lead() campaigns again: ${reason.message}`);
    return false;
  }
}

/** What `throwIfAborted`, Node's own functions and this client throw at a shutdown. */
function isCancellation(error: unknown, stop: AbortSignal): boolean {
  return error === stop.reason || (error as Error | undefined)?.name === "AbortError"
    || (error instanceof CachalotError && ["cancelled", "closed"].includes(error.code));
}

function pause(durationMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      unsubscribe();
      resolve();
    };
    const timer = setTimeout(end, durationMs);
    const unsubscribe = onAbort(signal, end);
  });
}
