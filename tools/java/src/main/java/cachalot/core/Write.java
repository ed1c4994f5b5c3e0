package cachalot.core;

import cachalot.json.Fields;
import java.util.List;
import java.util.function.Consumer;

/** Sets the value of a held lock (2.3, 3.3). */
final class Write extends Call {
  private final Lease lease;
  private final Fields value;
  private final Long number;

  Write(Lease lease, Fields value, Consumer<Reply> done) {
    super(lease.core, Lane.HOLDERS, "value", done);
    this.lease = lease;
    this.value = value;
    number = lease.ordersWrites ? Long.valueOf(++core.writes) : null;
  }

  @Override
  Fields body(Link link) {
    return lease.request().with(value).with("number", number);
  }

  @Override
  List<Lease> locks() {
    return List.of(lease);
  }

  @Override
  boolean repeatsAfter(Reply reply) {
    return (lease.ordersWrites || !isDoubtful) && super.repeatsAfter(reply);
  }

  @Override
  void answered(Reply reply) {
    if (reply.status() == 503) {
      lease.renewedOn = null;
    }
    super.answered(reply);
  }
}
