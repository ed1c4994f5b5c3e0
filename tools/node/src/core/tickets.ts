import { Acquisition, type Claim } from "./acquisition.js";
import type { Call } from "./calls.js";
import type { Core } from "./core.js";
import { binds, type Held, Lease, type Terms } from "./lease.js";
import type { Link } from "./link.js";
import {
  type Body, type Done, duration, failure, type GiveUp, isTransient, OK, PROMISE_MAX_MS,
  type Reply, type Report, stopReasonOf,
} from "./protocol.js";

// Passes a lock to another process (contract, rule 7.3).

/** Leaves the lock held for `ttlMs` under a new secret, or else releases it. */
export function detach(core: Core, lease: Lease, ttlMs: number, done: Done): void {
  if (!core.leases.has(lease) || lease.stopReason !== undefined) {
    core.release(lease);
    return done(failure("not-held", `"${lease.key}" is no longer held`));
  }
  core.leases.remove(lease);
  const answerBy = core.timers.now + core.timeoutMs;
  const ttl = duration(ttlMs);
  const end: Done = (report) => {
    if (report.outcome === "ok") core.chooser.cluster.pinned.delete(lease.token);
    else core.giveBack(lease, Math.max(ttlMs, lease.terms.ttlMs));
    done(report);
  };
  const unbind = (): void => {
    let isBound: true | undefined;
    const fields = (link: Link): Body =>
      ({ ttl, release_on_disconnect: isBound = binds(lease.terms, link) });
    send(core, "renew", lease, fields, answerBy, (answer) => {
      const renewed = unlessRevoked(answer);
      if (renewed.outcome !== "ok" || !isBound) return onUnbound(renewed);
      // `not-held`: the connection has changed since the renewal.
      send(core, "detach", lease, () => ({}), answerBy,
        (report) => report.outcome === "not-held" ? unbind() : onUnbound(report));
    });
  };
  const onUnbound: Done = (report) => {
    if (report.outcome !== "ok" || !lease.grant.portable) end(report);
    else changeSecret(core, lease, { ttl }, answerBy, end);
  };
  unbind();
}

/** Replaces a detached grant by a new one, whose token fences the other process off. */
export function adopt(
  core: Core, former: Held, claim: Claim, terms: Terms, done: Done<Lease | Report>,
): GiveUp {
  const { calls, chooser, timers } = core;
  const { secret } = former.identity;
  let acquisition: Acquisition | undefined;
  let renewedOn: Link | undefined;
  const answerBy = timers.now + core.timeoutMs;
  let renewal: Call = changeSecret(core, former, {}, answerBy, (report) => {
    if (report.outcome !== "ok") return done(report);
    const isSpent = former.identity.secret !== secret;
    if (isSpent) renewedOn = chooser.active;
    acquisition = new Acquisition(core, {
      claim: { ...claim, holding: [former.token] },
      terms,
      isReady(link, resume) {
        if (link !== renewedOn && !calls.open.has(renewal)) moveHere(resume);
        return link === renewedOn;
      },
      retries(reply) {
        renewedOn = undefined;
        return isTransient(reply) || reply.body.outcome === "not-held";
      },
    }, (result) => {
      acquisition = undefined;
      calls.finish(renewal, report);
      // With its secret changed, no other process can release it.
      if (result instanceof Lease || isSpent) core.giveBack(former, PROMISE_MAX_MS);
      done(result);
    });
  });
  const moveHere = (resume: () => void): void => {
    renewal = send(core, "renew", former, () => ({}), Infinity, (answer) => {
      const report = unlessRevoked(answer);
      renewedOn = chooser.active;
      if (report.outcome === "ok") resume();
      else acquisition?.giveUp(report);
    });
  };
  return (report) => acquisition ? acquisition.giveUp(report) : calls.finish(renewal, report);
}

/** Of several such renewals, one succeeds. A cluster that is too old keeps the secret. */
function changeSecret(core: Core, held: Held, fields: Body, answerBy: number, done: Done): Call {
  const secret = core.random();
  const body = (): Body => ({ ...fields, new_secret: secret });
  let isTooOld = false;
  const retries = (reply: Reply): boolean => {
    isTooOld = reply.status === 400;
    return isTransient(reply);
  };
  return send(core, "renew", held, body, answerBy, (report) => {
    if (report.outcome === "ok") held.identity = { ...held.identity, secret };
    done(isTooOld ? OK : report);
  }, retries);
}

const unlessRevoked = (report: Report): Report =>
  report.must_release ? failure("not-held", stopReasonOf(report.must_release)) : report;

function send(
  core: Core, route: string, held: Held, fields: (link: Link) => Body, answerBy: number, done: Done,
  retries = isTransient,
): Call {
  return core.calls.begin({
    route, answerBy, done, retries, lane: "prompt", effect: "repeatable", decisive: ["not-held"],
    body: (link) => ({ key: held.key, token: held.token, ...held.identity, ...fields(link) }),
  });
}
