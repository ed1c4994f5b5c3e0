import { Acquisition, type Claim } from "./acquisition.js";
import type { Call, Request } from "./calls.js";
import type { Channel } from "./channel.js";
import { type Held, Lease, type Terms } from "./lease.js";
import type { Leases } from "./leases.js";
import type { Link } from "./link.js";
import {
  type Body, type Done, duration, failure, type GiveUp, isTransient, OK, PROMISE_MAX_MS,
  type Report, stopReasonOf,
} from "./protocol.js";

// Passes a lock to another process (contract, rules 7.3 and 7.4).

/** Leaves the lock held for `ttlMs` under a new secret, or else releases it. */
export function detach(leases: Leases, lease: Lease, ttlMs: number, done: Done): void {
  const { channel } = leases;
  if (!leases.has(lease) || lease.stopReason !== undefined) {
    leases.release(lease);
    return done(failure("not-held", `"${lease.key}" is no longer held`));
  }
  const onLetGo = lease.shared?.retain();
  leases.remove(lease);
  const answerBy = channel.timers.now + channel.timeoutMs;
  const ttl = duration(ttlMs);
  const end = (report: Report, renamed?: Held): void => {
    if (report.outcome === "ok") channel.chooser.cluster.pinned.delete(lease.token);
    else releaseEither(channel, lease, renamed, Math.max(ttlMs, lease.terms.ttlMs));
    onLetGo?.();
    done(report);
  };
  const unbind = (): void => {
    let isBound: true | undefined;
    const fields = (link: Link): Body =>
      ({ ttl, release_on_disconnect: isBound = channel.binds(lease.terms, link) });
    send(channel, "renew", lease, fields, { answerBy, done(renewed) {
      if (renewed.outcome !== "ok" || !isBound) return onUnbound(renewed);
      // `not-held`: the connection has changed since the renewal.
      send(channel, "detach", lease, () => ({}), {
        answerBy, done: (report) => report.outcome === "not-held" ? unbind() : onUnbound(report),
      });
    } });
  };
  const onUnbound: Done = (report) => {
    if (report.outcome !== "ok" || !lease.grant.portable) return end(report);
    const change = new SecretChange(lease, channel.random());
    change.send(channel, () => ({ ttl }), { answerBy, done(changed) {
      if (changed.outcome === "ok") lease.identity = change.result.identity;
      end(changed, change.result);
    } });
  };
  unbind();
}

/** By token, in their order. Only the first of each runs (contract, rule 7.4). */
export type Adoptions = Map<string, Set<Adoption>>;

/** One adoption. After a failure, it lasts until the ticket works again. */
export class Adoption {
  private readonly channel: Channel;
  private readonly queue: Set<Adoption>;
  private readonly change: SecretChange;
  /** Keeps the former grant for as long as a copy of the acquire may take. */
  private readonly lease: Body;
  private renewal: Call;
  private renewedOn?: Link;
  private acquisition?: Acquisition;

  constructor(
    private readonly leases: Leases, private readonly adoptions: Adoptions,
    private readonly former: Held, private readonly claim: Claim,
    private readonly terms: Terms, private readonly done: Done<Lease | Report>,
  ) {
    const channel = this.channel = leases.channel;
    const { calls, timeoutMs, timers } = channel;
    this.queue = adoptions.get(former.token) ?? new Set();
    adoptions.set(former.token, this.queue.add(this));
    this.change = new SecretChange(former, channel.random());
    this.lease = { ttl: duration(Math.min(Math.max(terms.ttlMs, timeoutMs), PROMISE_MAX_MS)) };
    this.renewal = this.change.send(channel, () => this.first === this ? this.lease : undefined, {
      answerBy: timers.now + timeoutMs,
      done: (report, call) => {
        if (report.outcome === "ok") return this.acquire();
        if (!calls.open.has(call)) this.undo(report);
        done(report);
      },
      afterwards: (report) => this.undo(report),
    });
  }

  readonly giveUp: GiveUp = (report) => {
    if (this.acquisition) this.acquisition.giveUp(report);
    else if (this.renewal.request.afterwards) this.channel.calls.finish(this.renewal, report);
  };

  private get first(): Adoption | undefined {
    return this.queue.values().next().value;
  }

  private acquire(): void {
    const { change, channel, channel: { calls } } = this;
    if (!change.isUnsupported) this.renewedOn = channel.chooser.active;
    this.acquisition = new Acquisition(this.leases, {
      claim: { ...this.claim, holding: [this.former.token] },
      terms: this.terms,
      isReady: (link, resume) => {
        if (link !== this.renewedOn && !calls.open.has(this.renewal)) this.moveHere(resume);
        return link === this.renewedOn;
      },
      retries: (reply) => {
        this.renewedOn = undefined;
        return isTransient(reply) || reply.body.outcome === "not-held";
      },
    }, (result) => {
      const undo = this.acquisition?.undo;
      this.acquisition = undefined;
      calls.finish(this.renewal, OK);
      if (result instanceof Lease) this.release();
      else calls.after(undo, () => this.restore());
      this.done(result);
    });
  }

  private moveHere(resume: () => void): void {
    const { channel } = this;
    this.renewal = send(channel, "renew", this.change.result, () => this.lease, {
      answerBy: Infinity,
      done: (report) => {
        this.renewedOn = channel.chooser.active;
        if (report.outcome === "ok") resume();
        else this.acquisition?.giveUp(report);
      },
    });
  }

  /**
   * Takes the last result of the change of the secret, if the adoption has failed there. An agent
   * answers `not-held` for a revoked lock as for a used ticket, whose release does nothing.
   */
  private undo({ outcome, effect }: Report): void {
    if (outcome === "not-held") this.release(this.former);
    else if (outcome === "ok" || effect === "unknown") this.restore();
    else this.end();
  }

  /** Gives the former grant the ticket's secret again, or else releases it. */
  private restore(): void {
    const { change, channel, former } = this;
    const { secret } = former.identity;
    if (secret === undefined && !change.isUnsupported) return this.release();
    const fields = { new_secret: change.isUnsupported ? undefined : secret };
    send(channel, "renew", change.result, () => fields, {
      lane: "clean-up",
      answerBy: channel.timers.now + PROMISE_MAX_MS,
      done: ({ outcome }) => outcome === "ok" ? this.end() : this.release(former),
    });
  }

  private release(otherwise?: Held): void {
    releaseEither(this.channel, this.change.result, otherwise, PROMISE_MAX_MS);
    this.end();
  }

  private end(): void {
    const { adoptions, channel: { calls } } = this;
    const wasFirst = this.first === this;
    this.queue.delete(this);
    if (!this.first) adoptions.delete(this.former.token);
    else if (wasFirst) calls.resume(this.first.renewal);
  }
}

/** A renewal with a `new_secret`. Of several for one grant, one succeeds. */
class SecretChange {
  /** The cluster has not enabled that feature, and keeps the secret. That counts as a success. */
  isUnsupported = false;

  constructor(private readonly held: Held, private readonly secret: string) {}

  /** The grant after a success. */
  get result(): Held {
    const { held, held: { key, token, identity }, secret } = this;
    return this.isUnsupported ? held : { key, token, identity: { ...identity, secret } };
  }

  send(channel: Channel, fields: () => Body | undefined, step: Step): Call {
    const body = (): Body | undefined => {
      const others = fields();
      return others && { ...others, new_secret: this.secret };
    };
    return send(channel, "renew", this.held, body, {
      ...step,
      retries: (reply) => {
        this.isUnsupported = reply.status === 400;
        return isTransient(reply);
      },
      done: (report, call) => step.done(this.isUnsupported ? OK : report, call),
    });
  }
}

type Step = Pick<Request, "answerBy" | "done"> & Partial<Request>;

/** Releases a grant that has one of two secrets. */
function releaseEither(
  channel: Channel, held: Held, other: Held | undefined, retryMs: number,
): void {
  channel.giveBack(held, retryMs).onEnd = ({ outcome }) => {
    if (other && outcome === "not-held") channel.giveBack(other, retryMs);
  };
}

/** A revocation fails the step. Without `fields`, the call rests until it is resumed. */
function send(
  channel: Channel, route: string, held: Held, fields: (link: Link) => Body | undefined, step: Step,
): Call {
  const { key, token, identity } = held;
  return channel.calls.begin({
    route, lane: "prompt", effect: "repeatable", decisive: ["not-held"], ...step,
    body(link) {
      const others = fields(link);
      return others && { key, token, ...identity, ...others };
    },
    done(report, call) {
      const { must_release: order } = report;
      step.done(order ? failure("not-held", stopReasonOf(order)) : report, call);
    },
  });
}
