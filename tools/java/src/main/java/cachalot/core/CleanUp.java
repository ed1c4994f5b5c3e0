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

  /** Releases a grant that has one of two secrets (7.4). The second request may be null. */
  static void releaseEither(
      Core core, Fields request, Fields otherwise, long until, Runnable onAnswer) {
    Call first = new CleanUp(core, "release", request, ignored -> onAnswer.run());
    first.then(result -> {
      if (otherwise != null && result.status() == 409) {
        new CleanUp(core, "release", otherwise, ignored -> {})
            .start(Math.max(until, core.now + core.timeout));
      }
    });
    first.start(until);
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

  @Override
  void cleanUpIn(Core next) {
    new CleanUp(next, route, request, ignored -> {}).start(next.now + Time.MINUTE);
  }
}
