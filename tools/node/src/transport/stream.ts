import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { Send } from "../core/links.js";
import type { Reply } from "../core/protocol.js";
import { CachalotError } from "../errors.js";
import type { Dialer } from "./dialer.js";

const UPGRADE = "GET /v1/stream HTTP/1.1\r\nHost: cachalot\r\n"
  + "Connection: Upgrade\r\nUpgrade: cachalot-json\r\n\r\n";
const MAX_BUFFERED = 64 << 20;
const REFUSED_CERTIFICATE = /ALERT_.*(CERTIFICATE|UNKNOWN_CA|ACCESS_DENIED|DECRYPT_ERROR)/;

export interface Listener {
  connected(): void;
  reply(id: number, reply: Reply): void;
  closed(problem: string, hopeless: boolean): void;
}

/** One connection, upgraded at /v1/stream. It never keeps the process alive. */
export class Stream {
  private socket?: Socket;
  private buffered = "";
  private upgraded = false;
  private closed = false;

  constructor(private readonly dialer: Dialer, private readonly listener: Listener) {
    dialer.prepare().then((dial) => this.open(dial)).catch((error) => this.fail(error));
  }

  send({ id, route, body }: Send): void {
    this.socket?.write(`${JSON.stringify({ id, route, body })}\n`);
  }

  close(): void {
    this.closed = true;
    this.socket?.destroy();
  }

  private open(dial: () => Socket): void {
    if (this.closed) return;
    const socket = this.socket = dial().unref().setEncoding("utf8");
    socket.once(socket instanceof TLSSocket ? "secureConnect" : "connect",
      () => socket.write(UPGRADE));
    socket.on("error", (error) => this.fail(error));
    socket.on("close", () => this.fail(new Error("the connection was closed")));
    socket.on("data", (text: string) => {
      try {
        this.receive(text);
      } catch (error) {
        this.fail(error as Error);
      }
    });
  }

  private receive(text: string): void {
    this.buffered += text;
    if (this.buffered.length > MAX_BUFFERED) throw new Error("a response is too long");
    if (!this.upgraded && !this.upgrade()) return;
    const lines = this.buffered.split("\n");
    this.buffered = lines.pop() ?? "";
    for (const line of lines) {
      const { id, status, body } = JSON.parse(line);
      if (typeof body?.outcome !== "string") throw new Error("a response is malformed");
      this.listener.reply(id, { status, body });
    }
  }

  private upgrade(): boolean {
    const end = this.buffered.indexOf("\r\n\r\n");
    if (end < 0) return false;
    const status = /^HTTP\/1\.[01] (\d+)/.exec(this.buffered)?.[1];
    if (status === "404") {
      throw new CachalotError("configuration", "no /v1/stream: the agent must be 0.10.0 or later");
    }
    if (status === "403") throw new CachalotError("configuration", "the agent denies access");
    if (status !== "101") throw new Error(`/v1/stream answered ${status ?? "without HTTP"}`);
    this.buffered = this.buffered.slice(end + 4);
    this.upgraded = true;
    this.listener.connected();
    return true;
  }

  private fail(error: Error & { code?: string; reason?: string }): void {
    if (this.closed) return;
    const hopeless = error instanceof CachalotError || error.code === "EACCES"
      || REFUSED_CERTIFICATE.test(error.code ?? "")
      || Boolean((this.socket as TLSSocket | undefined)?.authorizationError);
    this.close();
    this.listener.closed(`${this.dialer.name}: ${error.reason ?? error.message}`, hopeless);
  }
}
