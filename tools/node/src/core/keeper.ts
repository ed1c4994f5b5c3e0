import type { Lease } from "./lease.js";
import type { Link, Links } from "./links.js";
import { duration, type Report } from "./protocol.js";

const BATCH_LOCKS = 256;
const BATCH_BYTES = 16 * 1024;
const RETRY_MS = 100;
const UNANSWERED_MS = 1000;

/** Renews all leases in batches, and listens for their notices. */
export class Keeper {
  readonly leases = new Set<Lease>();
  private listeningOn?: Link;
  private listenAt = 0;

  constructor(private readonly links: Links, private readonly now: () => number) {}

  tick(): number {
    const now = this.now();
    const link = this.links.current;
    const leases = [...this.leases];
    for (const lease of leases) lease.expire(now);
    const live = leases.filter((lease) => !lease.ended);
    let wake = Infinity;
    if (link && live.length > 0) {
      this.renewDue(link, live.filter((lease) => lease.renewing), now);
      if (now < this.listenAt) wake = this.listenAt;
      else if (this.listeningOn !== link) this.listen(link);
    }
    for (const lease of live) {
      if (link && lease.renewing) wake = Math.min(wake, lease.renewAt);
      if (!lease.delivered) continue;
      wake = Math.min(wake, lease.stopReason === undefined ? lease.stopAt : lease.deadline);
    }
    return wake;
  }

  private renewDue(link: Link, leases: Lease[], now: number): void {
    const dueAt = (lease: Lease): number => lease.sentOn === link ? lease.renewAt : now;
    if (!leases.some((lease) => now >= dueAt(lease))) return;
    let batch: Lease[] = [];
    let bytes = 0;
    // Leases that are nearly due come along, so that they fall into step.
    for (const lease of leases.filter((each) => now >= dueAt(each) - each.periodMs / 2)) {
      const size = Buffer.byteLength(lease.key);
      if (batch.length === BATCH_LOCKS || bytes + size > BATCH_BYTES) {
        this.renew(link, batch, now);
        [batch, bytes] = [[], 0];
      }
      batch.push(lease);
      bytes += size;
    }
    this.renew(link, batch, now);
  }

  private renew(link: Link, batch: Lease[], sentAt: number): void {
    const locks = batch.map(({ key, grant, ttlMs }) =>
      ({ key, token: grant.token, ttl: duration(ttlMs) }));
    for (const lease of batch) {
      lease.sentOn = link;
      lease.renewAt = sentAt + Math.max(lease.periodMs, UNANSWERED_MS);
    }
    this.links.send(link, "renew-many", { locks, ...this.links.identity }, ({ body }) => {
      const now = this.now();
      batch.forEach((lease, index) => {
        const report = (body as { locks?: Report[] }).locks?.[index];
        lease.expire(now);
        if (lease.ended || !this.leases.has(lease)) return;
        if (report?.outcome === "ok") {
          lease.confirmedOn = link;
          lease.extend(report, sentAt);
        } else {
          lease.renewAt = now + Math.min(lease.periodMs, RETRY_MS);
          if (report) lease.heed(report);
        }
      });
    });
  }

  private listen(link: Link): void {
    this.listeningOn = link;
    this.links.send(link, "notices", { wait: "60s", ...this.links.identity }, (reply) => {
      this.listeningOn = undefined;
      if (reply.status > 200) this.listenAt = this.now() + RETRY_MS;
      const { notices = [] } = reply.body as { notices?: Report[] };
      const byToken = new Map([...this.leases].map((lease) => [lease.grant.token, lease]));
      for (const notice of notices) {
        const lease = byToken.get(notice.token ?? "");
        if (lease && notice.outcome === "unavailable") lease.sentOn = lease.confirmedOn = undefined;
        lease?.heed(notice);
      }
    });
  }
}
