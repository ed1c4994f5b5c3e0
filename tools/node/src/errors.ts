export type ErrorCode =
  | "held" | "timed-out" | "not-held" | "withdrawn" | "invalid" | "busy" | "unavailable"
  | "leaving" | "unknown" | "refused" | "deadlock" | "cancelled" | "closed" | "configuration";

/** `refused`: nothing is held or written. `unknown`: the call may have taken effect. */
export type Effect = "refused" | "unknown";

export class CachalotError extends Error {
  override name = "CachalotError";

  constructor(
    readonly code: ErrorCode,
    message: string,
    readonly effect: Effect = "refused",
    options?: { cause?: unknown },
  ) {
    super(escapeControls(message), options);
  }
}

/** The holder had to stop while its callback ran, so its work may be incomplete. */
export class LockLostError extends CachalotError {
  override name = "LockLostError";

  constructor(readonly key: string, readonly reason: string, options?: { cause?: unknown }) {
    super("not-held", `lost the lock "${key}": ${reason}`, "unknown", options);
    this.reason = escapeControls(reason);
  }
}

export function escapeControls(text: string): string {
  return text.replace(/[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
