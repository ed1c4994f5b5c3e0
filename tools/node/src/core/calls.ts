import type { Chooser } from "./chooser.js";
import type { Link } from "./link.js";
import {
  type Body, CLOSED, type Done, failure, isTransient, PROMISE_MAX_MS, type Reply, type Report,
  unknown,
} from "./protocol.js";
import type { Timer, Timers } from "./timers.js";

const RETRY_PAUSE_MS = 50;

/** The calls of a lane are held back while so many requests are open (contract, rule 4.1). */
const OPEN_MAX = { "clean-up": 12_000, "prompt": 11_000, "wait": 7000 };

const DEFERRED = "this client has deferred the acquire so that no renewal is late; "
  + "ask for fewer locks at a time, or use longer leases";

type Lane = keyof typeof OPEN_MAX;

export interface Request {
  route: string;
  /** The body of the next copy. Without one, the call rests until `Calls.resume`. */
  body(link: Link): Body | undefined;
  answerBy: number;
  lane: Lane;
  /** A change that is made `once` is not repeated after a copy that may have taken effect. */
  effect: "none" | "repeatable" | "once";
  /** It asks for a further lock, so its first copy waits for renewals. */
  addsLock?: boolean;
  /** The failures that are true whatever became of earlier copies. */
  decisive?: readonly string[];
  /** Sees each failure, and decides whether to repeat the request. */
  retries?(reply: Reply): boolean;
  done(report: Report, call: Call): void;
  /** If the call is ended while its effect is unknown, it goes on as a clean-up until this. */
  afterwards?(report: Report): void;
}

export class Call {
  /** The copy that is open. */
  copy?: { link: Link; id: number };
  sentAt = 0;
  wasSent = false;
  /** An earlier copy may have taken effect. */
  isInDoubt = false;
  refusal?: Report;
  retries = 0;
  readonly deadline: Timer;
  readonly pause: Timer;
  /** Runs after `done`. */
  onEnd?: Done;

  constructor(public request: Request, calls: Calls) {
    this.deadline = { fire: () => calls.finish(this, calls.explain(this)) };
    this.pause = { fire: () => calls.resume(this) };
  }

  forgetCopy(isUnknown: boolean): void {
    if (this.copy && isUnknown && this.request.effect !== "none") this.isInDoubt = true;
    this.copy = undefined;
  }

  get mayHaveEffect(): boolean {
    return this.isInDoubt || this.copy !== undefined;
  }

  get isRepeatable(): boolean {
    return !(this.isInDoubt && this.request.effect === "once");
  }

  /** A holder that is asked to stop by `close` may still write its last value. */
  get outlastsClose(): boolean {
    return this.request.lane === "clean-up" || this.request.route === "value";
  }
}

/** Repeats each request until it has one true answer (contract, section 2). */
export class Calls {
  readonly open = new Set<Call>();
  isClosed = false;
  private readonly queues: Record<Lane, Set<Call>> =
    { "clean-up": new Set(), "prompt": new Set(), "wait": new Set() };
  /** The new acquires that wait for renewals (contract, rule 4.2). */
  private readonly deferred = new Set<Call>();

  constructor(private readonly timers: Timers, private readonly chooser: Chooser) {}

  begin(request: Request): Call {
    const call = new Call(request, this);
    this.open.add(call);
    this.timers.set(call.deadline, request.answerBy);
    this.resume(call);
    if (this.isClosed && !call.outlastsClose) this.finish(call, CLOSED);
    return call;
  }

  resume(call: Call): void {
    if (this.open.has(call)) this.queues[call.request.lane].add(call);
  }

  /** Answers the call, unless it has been answered. */
  finish(call: Call, report: Report): void {
    const { request, request: { afterwards } } = call;
    if (!afterwards || !call.mayHaveEffect || !this.open.has(call)) return this.end(call, report);
    if (this.queues[request.lane].delete(call)) this.queues["clean-up"].add(call);
    call.request = { ...request, lane: "clean-up", done: afterwards, afterwards: undefined };
    this.timers.set(call.deadline, this.timers.now + PROMISE_MAX_MS);
    request.done(unknown(report), call);
  }

  /** Runs the action when the call has ended, or at once if there is none. */
  after(call: Call | undefined, action: () => void): void {
    if (call && this.open.has(call)) call.onEnd = action;
    else action();
  }

  /** Whether the call waits for room on the connection. */
  isHeldBack(call: Call): boolean {
    const { lane } = call.request;
    const open = this.chooser.active?.pending.size ?? 0;
    return this.queues[lane].has(call) && open >= OPEN_MAX[lane];
  }

  /** Why the call has no answer yet. */
  explain(call: Call): Report {
    const { copy, refusal, request } = call;
    const { active } = this.chooser;
    let problem = this.chooser.problem || (this.deferred.has(call) ? DEFERRED : "");
    // Only a refusal names a state such as a quarantine.
    if (problem && refusal && active && !active.hello?.text) {
      problem += `; last refusal: ${refusal.text}`;
    }
    const last = problem || copy ? undefined : refusal;
    return failure(last?.outcome === "busy" ? "busy" : "unavailable",
      `${request.route} failed: ${last?.text ?? (problem || "the agent did not answer")}`);
  }

  close(): void {
    this.isClosed = true;
    for (const call of this.open) if (!call.outlastsClose) this.finish(call, CLOSED);
  }

  distrust(problem: string): void {
    for (const call of this.open) {
      if (call.request.lane !== "clean-up") this.finish(call, failure("configuration", problem));
    }
  }

  onLinkChanged(): void {
    this.deferred.clear();
    for (const call of this.open) {
      call.forgetCopy(true);
      call.retries = 0;
      this.timers.clear(call.pause);
      if (call.isRepeatable) this.resume(call);
      else this.finish(call, failure("unavailable", "the connection broke"));
    }
  }

  flush(link: Link): void {
    const { deferred, timers: { now } } = this;
    for (const call of deferred) {
      if (link.pending.size >= OPEN_MAX[call.request.lane] || !link.admitAcquire(now)) break;
      deferred.delete(call);
      this.send(call, link);
    }
    for (const [lane, queue] of Object.entries(this.queues)) {
      for (const call of queue) {
        if (link.pending.size >= OPEN_MAX[lane as Lane]) break;
        queue.delete(call);
        if (call.request.addsLock && !call.wasSent && !link.admitAcquire(now)) deferred.add(call);
        else this.send(call, link);
      }
    }
  }

  private end(call: Call, report: Report): void {
    if (!this.open.delete(call)) return;
    const { copy, request } = call;
    this.queues[request.lane].delete(call);
    this.deferred.delete(call);
    this.timers.clear(call.deadline);
    this.timers.clear(call.pause);
    if (request.route === "events") copy?.link.ask("withdraw", { id: copy.id }, () => {});
    call.forgetCopy(true);
    const isUnknown = call.isInDoubt && !request.decisive?.includes(report.outcome);
    if (report.outcome === "ok") request.done(report, call);
    else request.done(isUnknown ? unknown(report) : { ...report, effect: "refused" }, call);
    call.onEnd?.(report);
  }

  private send(call: Call, link: Link): void {
    const body = call.request.body(link);
    if (!body) return;
    const id = link.ask(call.request.route, body, (reply) => this.onReply(call, reply));
    call.copy = { link, id };
    call.sentAt = this.timers.now;
    call.wasSent = true;
  }

  private onReply(call: Call, reply: Reply): void {
    const { status, body } = reply;
    call.forgetCopy(status !== 200 && body.effect !== "refused");
    const retries = call.request.retries ?? isTransient;
    if (!retries(reply) || !call.isRepeatable) return this.end(call, body);
    call.refusal = body;
    const pauseMs = RETRY_PAUSE_MS * 2 ** Math.min(call.retries++, 4);
    this.timers.set(call.pause, this.timers.now + pauseMs);
  }
}
