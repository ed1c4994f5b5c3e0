package cachalot.core;

import cachalot.json.Fields;

/** Keeps one poll for notices open while the client holds a lock (5.3). */
final class Notices {
  private final Core core;
  private final Timers.Timer pause;
  private Backoff pauses = Backoff.ofRequests();
  private boolean isDue = true;

  Notices(Core core) {
    this.core = core;
    pause = core.timers.create(this::resume);
  }

  void poll(Link link) {
    if (isDue && !core.leases.isEmpty()) {
      isDue = false;
      link.send(Lane.RENEWALS, "notices", core.credentials().with("wait", "60s"), this::answered);
    }
  }

  void resume() {
    pause.cancel();
    isDue = true;
  }

  private void answered(Reply reply) {
    if (reply.isOk()) {
      pauses = Backoff.ofRequests();
      resume();
      reply.body().objects("notices").forEach(this::deliver);
    } else {
      pause.set(core.now + pauses.take());
    }
  }

  void deliver(Fields notice) {
    Lease lease = core.leases.get(notice.text("token"));
    if (lease != null && !lease.stopsAfter(notice)) {
      lease.renew();
    }
  }
}
