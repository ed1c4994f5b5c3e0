import { escapeControls } from "./errors.js";

const KEYS_MAX = 20;

/** Listeners run in a later tick, so the core may call this. */
export function warn(message: string): void {
  process.emitWarning(escapeControls(message), "CachalotWarning");
}

/** Names locks in a message, as in `"a", "b" and 3 more`. */
export function nameLocks(keys: string[]): string {
  const names = keys.slice(0, KEYS_MAX).map((key) => `"${key}"`).join(", ");
  return keys.length > KEYS_MAX ? `${names} and ${keys.length - KEYS_MAX} more` : names;
}
