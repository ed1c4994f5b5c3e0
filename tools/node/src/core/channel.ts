import { type Call, Calls } from "./calls.js";
import { Chooser } from "./chooser.js";
import type { Held, Terms } from "./lease.js";
import type { Link } from "./link.js";
import { type Body, type Done, type Identity, OK, unknown } from "./protocol.js";
import { type Timer, Timers } from "./timers.js";

/** A client's identity, connections and open calls. It keeps no lock valid. */
export class Channel {
  readonly timers = new Timers();
  readonly chooser: Chooser;
  readonly calls: Calls;
  readonly identity: Identity;

  constructor(
    agents: string[], readonly timeoutMs: number, readonly random: () => string,
    onLinkChanged: () => void,
  ) {
    this.identity = { secret: random() };
    this.chooser = new Chooser(agents, this.timers, onLinkChanged,
      (problem) => this.calls.distrust(problem));
    this.calls = new Calls(this.timers, this.chooser);
  }

  giveBack(held: Held, retryMs: number, fields: Body = {}, done: Done = () => {}): Call {
    const { calls, timeoutMs, timers } = this;
    const answer: Done = (report) => {
      // A lock that cannot move must not keep the client from other agents past the timeout.
      this.chooser.cluster.pinned.delete(held.token);
      timers.clear(timeout);
      done(report);
      done = () => {};
    };
    const timeout: Timer = { fire: () => answer(unknown(calls.explain(call))) };
    timers.set(timeout, timers.now + timeoutMs);
    const call = calls.begin({
      route: "release",
      lane: "clean-up",
      effect: "repeatable",
      answerBy: timers.now + Math.max(retryMs, timeoutMs),
      body: () => ({ key: held.key, token: held.token, ...held.identity, ...fields }),
      done: (report) => {
        // An earlier copy has released it.
        answer(report.outcome === "not-held" && call.isInDoubt ? OK : report);
      },
    });
    return call;
  }

  /**
   * Whether the end of the connection is to free a lock, as `release_on_disconnect`. A closed
   * client asks for that over TLS too, because its process may exit before its holders finish.
   */
  binds(terms: Terms, link: Link): true | undefined {
    return ((link.isLocal || this.calls.isClosed) && !terms.holdMs) || undefined;
  }
}
