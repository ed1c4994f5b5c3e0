// Not by name, which would miss a later replacement of `lookup`.
import dns from "node:dns/promises";
import { once } from "node:events";
import { isIP, type Socket } from "node:net";
import { connect } from "node:tls";
import type { Peer, Target } from "../core/link.js";
import type { Agent, Connection, Listener } from "./agent.js";
import type { Credentials } from "./credentials.js";
import { Stream } from "./stream.js";

/** An agent at HOST:PORT, which is dialed at each of its addresses in turn. */
export class RemoteAgent implements Agent {
  private addresses: string[] = [];
  private addressesAtDial: string[] = [];
  private lookup?: Promise<string[]>;
  private attempts = 0;

  constructor(
    readonly name: string,
    private readonly host: string,
    private readonly port: number,
    private readonly credentials: Credentials,
  ) {}

  prepare(): void {
    this.resolve().catch(() => {});
  }

  recount(): number {
    this.prepare();
    return new Set([...this.addresses, ...this.addressesAtDial]).size;
  }

  open(listener: Listener): Connection {
    const attempt = { address: "" };
    return new Stream((use) => this.dial(use, attempt), {
      ...listener,
      closed: (problem, isUntrusted) =>
        listener.closed(problem, isUntrusted, this.targetOf(attempt.address)),
    });
  }

  private targetOf(address: string): Target {
    return { address, family: this.addresses.filter((each) => isIP(each) === isIP(address)) };
  }

  private async dial(use: (socket: Socket) => Socket, attempt: { address: string }): Promise<Peer> {
    const { host, port } = this;
    const { check, ...options } = this.credentials.load();
    // A lookup queues in the thread pool and can fail, so only the first is awaited.
    this.prepare();
    const addresses = this.addresses.length > 0 ? this.addresses : await this.resolve();
    this.addressesAtDial = addresses;
    attempt.address = addresses[this.attempts++ % addresses.length];
    const socket = connect({
      ...options, port,
      host: attempt.address,
      servername: isIP(host) ? undefined : host.replace(/\.$/, ""),
    });
    await once(use(socket.setNoDelay()), "secureConnect");
    check(socket.getPeerCertificate(true));
    return { isLocal: false, addresses: addresses.length };
  }

  private resolve(): Promise<string[]> {
    return this.lookup ??= dns.lookup(this.host, { all: true })
      .then((found) => this.remember(found.map(({ address }) => address)))
      .finally(() => { this.lookup = undefined; });
  }

  private remember(found: string[]): string[] {
    // A name server may change their order each time.
    if (found.toSorted().join() !== this.addresses.toSorted().join()) this.addresses = found;
    return this.addresses;
  }
}
