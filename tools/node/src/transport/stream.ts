import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Peer, Send } from "../core/link.js";
import { CachalotError } from "../errors.js";
import type { Connection, Listener } from "./agent.js";

const UPGRADE = "GET /v1/stream HTTP/1.1\r\nHost: cachalot\r\n"
  + "Connection: Upgrade\r\nUpgrade: cachalot-json\r\n\r\n";
const MAX_BUFFERED = 64 << 20;
const REFUSED_CERTIFICATE = /ALERT_.*(CERTIFICATE|UNKNOWN_CA|ACCESS_DENIED|DECRYPT_ERROR)/;

/** Passes each socket that it opens to `use`, and resolves when the last one reaches an agent. */
type Dial = (use: (socket: Socket) => Socket) => Promise<Peer>;

/** One connection, upgraded at /v1/stream. It never keeps the process alive. */
export class Stream implements Connection {
  private socket?: Socket;
  private buffered = "";
  private isUpgraded = false;
  private isClosed = false;

  constructor(dial: Dial, private readonly listener: Listener) {
    dial((socket) => this.use(socket))
      .then((peer) => this.start(this.socket as Socket, peer))
      .catch((error) => this.fail(error));
  }

  send(requests: Send[]): void {
    this.socket?.write(requests.map((request) => `${JSON.stringify(request)}\n`).join(""));
  }

  close(): void {
    this.isClosed = true;
    this.socket?.destroy();
  }

  private use(socket: Socket): Socket {
    this.socket = socket.unref().on("error", () => {});
    if (this.isClosed) socket.destroy();
    return socket;
  }

  private start(socket: Socket, peer: Peer): void {
    const closed = new Error("the connection was closed");
    if (socket.destroyed) throw socket.errored ?? closed;
    socket.on("error", (error) => this.fail(error));
    socket.on("close", () => this.fail(closed));
    socket.setEncoding("utf8").on("data", (text: string) => {
      try {
        this.receive(text, peer);
      } catch (error) {
        this.fail(error as Error);
      }
    });
    socket.write(UPGRADE);
  }

  private receive(text: string, peer: Peer): void {
    this.buffered += text;
    if (this.buffered.length > MAX_BUFFERED) throw new Error("a response is too long");
    if (!text.includes("\n") || (!this.isUpgraded && !this.upgrade(peer))) return;
    const lines = this.buffered.split("\n");
    this.buffered = lines.pop() ?? "";
    for (const line of lines) {
      const { id, status, body } = JSON.parse(line);
      if (typeof body?.outcome !== "string") throw new Error("a response is malformed");
      this.listener.reply(id, { status, body });
    }
  }

  private upgrade(peer: Peer): boolean {
    const end = this.buffered.indexOf("\r\n\r\n");
    if (end < 0) return false;
    const status = /^HTTP\/1\.[01] (\d+)/.exec(this.buffered)?.[1];
    if (status === "404") {
      throw new CachalotError("configuration", "no /v1/stream: the agent must be 0.13.0 or later");
    }
    if (status === "403") throw new CachalotError("configuration", "the agent denies access");
    if (status !== "101") throw new Error(`/v1/stream answered ${status ?? "without HTTP"}`);
    this.buffered = this.buffered.slice(end + 4);
    this.isUpgraded = true;
    this.listener.connected(peer);
    return true;
  }

  private fail(error: Error & { code?: string; reason?: string }): void {
    if (this.isClosed) return;
    const isUntrusted = error instanceof CachalotError || error.code === "EACCES"
      || REFUSED_CERTIFICATE.test(error.code ?? "")
      || Boolean((this.socket as TLSSocket | undefined)?.authorizationError);
    this.close();
    this.listener.closed(error.reason ?? error.message, isUntrusted);
  }
}
