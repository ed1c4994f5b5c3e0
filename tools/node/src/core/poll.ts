import type { Call } from "./calls.js";
import type { Channel } from "./channel.js";
import type { Link } from "./link.js";
import { type Body, type Done, failure, isTransient } from "./protocol.js";
import type { Timer } from "./timers.js";

/** A long poll. It outlasts any outage, but fails if it finds no room for the timeout. */
export function poll(channel: Channel, route: string, body: Body, done: Done): Call {
  const { calls, timeoutMs, timers } = channel;
  let sentOn: Link | undefined;
  let refusedSince = Infinity;
  const timer: Timer = {
    fire() {
      if (!calls.isHeldBack(call)) return timers.set(timer, timers.now + timeoutMs);
      calls.finish(call, failure("busy", `${route} failed: this client has too many waits`));
    },
  };
  timers.set(timer, timers.now + timeoutMs);
  const call = calls.begin({
    route, lane: "wait", effect: "none", answerBy: Infinity,
    body(link) {
      if (link !== sentOn) [sentOn, refusedSince] = [link, Infinity];
      return body;
    },
    retries(reply) {
      refusedSince = reply.status === 429 ? Math.min(refusedSince, timers.now) : Infinity;
      return isTransient(reply) && timers.now < refusedSince + timeoutMs;
    },
    done(report) {
      timers.clear(timer);
      done(report);
    },
  });
  return call;
}
