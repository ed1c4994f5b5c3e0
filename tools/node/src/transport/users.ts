import { execFileSync } from "node:child_process";
import { existsSync, lstatSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { CachalotError } from "../errors.js";

/** The owner of the directory `run`/cachalot if only root can have made it, or else root. */
export function defaultAgentUid(run: string): number {
  try {
    const [parent, directory] = [statSync(run), lstatSync(join(run, "cachalot"))];
    const isRoots = parent.uid === 0 && !(parent.mode & 0o022);
    return isRoots && directory.isDirectory() ? directory.uid : 0;
  } catch {
    return 0;
  }
}

/** The id of a user given by name or number. Node has no getpwnam(3). */
export function findUser(user?: string | number): number | undefined {
  if (user === undefined || user === "") return undefined;
  if (typeof user === "number" || /^\d+$/.test(user)) return Number(user);
  try {
    const table = existsSync("/etc/passwd") ? readFileSync("/etc/passwd", "utf8") : "";
    const entry = table.split("\n").map((line) => line.split(":")).find(([name]) => name === user);
    // A small container has no `id`, and a directory service's users are not in the file.
    return Number(entry?.[2]
      ?? execFileSync("/usr/bin/id", ["-u", "--", user], { encoding: "utf8", stdio: "pipe" }));
  } catch {
    throw new CachalotError("configuration", `unknown user "${user}" in CACHALOT_AGENT_USER`);
  }
}
