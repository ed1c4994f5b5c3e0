import type { Link } from "./links.js";
import type { Grant, Report } from "./protocol.js";

const CLOCK_ERROR = 0.001;
const MAX_WARNING_MS = 1000;
const MIN_RENEWAL_MS = 10;

/** What the client knows about one grant. */
export class Lease {
  deadline = -Infinity;
  stopAt = -Infinity;
  renewAt = 0;
  periodMs = 0;
  /** The connection of the last renewal that was sent, and of the last that succeeded. */
  sentOn?: Link;
  confirmedOn?: Link;
  /** Whether the application has the lock. Until then, a passed deadline loses nothing. */
  delivered = false;
  renewing = true;
  ended = false;
  stopReason?: string;
  onChange = (): void => {};

  constructor(readonly key: string, readonly ttlMs: number, readonly grant: Grant) {}

  remainingMs(now: number): number {
    return this.ended ? 0 : Math.max(0, this.deadline - now);
  }

  extend(report: Report, sentAt: number): void {
    const validMs = report.valid_ms ?? 0;
    const deadline = sentAt + validMs * (1 - CLOCK_ERROR);
    if (deadline > this.deadline) {
      this.deadline = deadline;
      this.stopAt = deadline - Math.min(validMs / 10, MAX_WARNING_MS);
    }
    this.periodMs = Math.max(validMs / 4, MIN_RENEWAL_MS);
    this.renewAt = sentAt + this.periodMs;
    this.heed(report);
    this.onChange();
  }

  heed({ outcome, text, must_release: order }: Report): void {
    if (outcome === "not-held") this.end(text ?? "it is no longer held");
    if (order) {
      this.renewing = false;
      this.stop(`${order.reason}: ${order.text}`);
    }
  }

  expire(now: number): void {
    if (!this.delivered || this.ended) return;
    if (now >= this.deadline) this.end("it was not renewed before its deadline");
    else if (now >= this.stopAt) this.stop("it was not renewed, and its deadline is near");
  }

  stop(reason: string): void {
    if (this.stopReason !== undefined) return;
    this.stopReason = reason;
    this.onChange();
  }

  private end(reason: string): void {
    this.ended = true;
    this.renewing = false;
    this.stop(reason);
  }
}
