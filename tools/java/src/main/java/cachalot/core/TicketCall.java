package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;
import java.util.function.Function;

/** One step of passing a lock on (7.3): a renewal or a detachment, which is safe to repeat. */
class TicketCall extends Call {
  private final Function<Link, Fields> request;

  TicketCall(Core core, String route, Function<Link, Fields> request, Consumer<Reply> done) {
    super(core, Lane.HOLDERS, route, done);
    this.request = request;
  }

  @Override
  Fields body(Link link) {
    return request.apply(link);
  }

  @Override
  boolean decides(Reply reply) {
    return reply.isOk() || reply.is("not-held") || reply.status() == 400
        || reply.body().has("must_release");
  }

  @Override
  void ended(Reply result) {
    super.ended(result.body().has("must_release") ? Reply.revoked(result.body()) : result);
  }
}
