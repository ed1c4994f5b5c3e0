package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;

/** A release or a cancellation, which goes on whatever the application does (2.2, 2.4). */
final class CleanUp extends Call {
  private final Fields request;

  CleanUp(Core core, String route, Fields request, Consumer<Reply> done) {
    super(core, Lane.HOLDERS, route, done);
    this.request = request;
  }

  @Override
  Fields body(Link link) {
    return request;
  }

  @Override
  boolean decides(Reply reply) {
    return reply.isOk() || reply.status() == 409;
  }

  @Override
  void abort(Reply cause) {}

  @Override
  void ended(Reply result) {
    super.ended(isDoubtful && result.status() == 409 ? Reply.OK : result);
  }
}
