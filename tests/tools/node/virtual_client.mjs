// The package does not export its core.
import { Core } from "./node_modules/cachalot/dist/core/core.js";

const HELLO = { id: "1", name: "n", cluster: "c", cluster_name: "c", ready: true, scopes: [""] };

const promise = ({ ttl }) => ({ outcome: "ok", valid_ms: Math.min(parseInt(ttl), 60_000) });

/** The core in virtual time, beside an agent that grants everything and has no news. */
export class VirtualClient {
  leases = [];
  requests = [];
  #replies = [];
  #words = 0;
  #tokens = 0;
  #roundTripMs;
  #isLocal;
  core = new Core(["agent"], 10_000, () => String(++this.#words).padStart(32, "0"));

  constructor({ roundTripMs = 1, isLocal = true } = {}) {
    this.#isLocal = isLocal;
    this.#roundTripMs = roundTripMs;
  }

  acquire(key, terms, waitMs) {
    this.core.acquire({ claim: { key }, terms, waitMs }, (lease) => this.leases.push(lease));
  }

  count(route) {
    return this.requests.filter((each) => each.route === route).length;
  }

  lost() {
    return this.leases.filter(({ stopReason }) => stopReason !== undefined).length;
  }

  run(durationMs) {
    const { chooser, timers } = this.core;
    const peer = { isLocal: this.#isLocal, addresses: 1 };
    const end = timers.now + durationMs;
    while (timers.now < end) {
      const wakeAt = this.core.flush();
      for (const link of chooser.links) {
        if (link.isLocal === undefined) chooser.connected(link, peer);
        for (const request of link.outbox.splice(0)) this.#serve(link, request);
      }
      timers.now = Math.min(wakeAt, this.#replies[0]?.at ?? end, end);
      const later = this.#replies.findIndex(({ at }) => at > timers.now);
      for (const { link, id, body } of this.#replies.splice(0, later < 0 ? Infinity : later)) {
        chooser.reply(link, id, { status: 200, body: { outcome: "ok", ...body } });
      }
    }
  }

  #serve(link, { id, route, body: request }) {
    this.requests.push({ route, at: this.core.timers.now, ...request });
    const body = {
      "hello": () => HELLO,
      "acquire": () => ({ ...promise(request), token: String(++this.#tokens), portable: true }),
      "renew-many": () => ({ locks: request.locks.map(promise) }),
      "renew-shared": () => request.partial ? { valid_ms: 0 } : promise(request),
      "release": () => ({}),
    }[route]?.();
    if (body) this.#replies.push({ at: this.core.timers.now + this.#roundTripMs, link, id, body });
  }
}
