import { nameLocks, warn } from "./log.js";
import type { Session } from "./session.js";
import { clearTimeout, setImmediate, setTimeout } from "./transport/clock.js";

const REPORT_INTERVAL_MS = 2000;

/** Lets holders finish, and closes the session. Returns the keys that were held at the timeout. */
export async function drain(session: Session, timeoutMs: number): Promise<string[]> {
  const timeout = Promise.withResolvers<void>();
  const timer = setTimeout(timeout.resolve, timeoutMs);
  let reminder: NodeJS.Timeout | undefined;
  const remind = (): void => {
    const awaited = session.unconfirmedReleases();
    if (awaited.length === 0) reminder = setTimeout(remind, REPORT_INTERVAL_MS);
    else warn(`drain() waits for the cluster to confirm the release of ${nameLocks(awaited)}`);
  };
  reminder = setTimeout(remind, REPORT_INTERVAL_MS);
  session.beginDrain();
  await Promise.race([closeAfterHolders(session, session.now() + timeoutMs), timeout.promise]);
  clearTimeout(timer);
  clearTimeout(reminder);
  const keys = session.heldKeys();
  void session.closeQuietly();
  if (keys.length > 0) {
    warn(`drain() timed out after ${timeoutMs} ms and closed the client; `
      + `still held until their release or the end of their validity: ${nameLocks(keys)}`);
  }
  const unconfirmed = session.takeUnconfirmedReleases();
  if (unconfirmed.length > 0) {
    warn("drain() closed the client, but no agent has confirmed the release of "
      + `${nameLocks(unconfirmed)}; each may stay held until its lease ends`);
  }
  // Warnings are printed in a later tick, and the caller is likely to exit next.
  await new Promise((resolve) => setImmediate(resolve));
  return keys;
}

async function closeAfterHolders(session: Session, deadline: number): Promise<void> {
  await Promise.allSettled(session.candidates);
  await new Promise<void>((resolve) => {
    const check = (): void => {
      if (!session.isSettled(deadline)) return;
      unobserve();
      resolve();
    };
    const unobserve = session.observe(check);
    check();
  });
  await session.closeQuietly();
}
