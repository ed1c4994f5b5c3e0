package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;
import java.util.function.Function;

/** One step of passing a lock on (7.3): a renewal or a detachment, which is safe to repeat. */
final class TicketCall extends Call {
  private final Function<Link, Fields> request;

  TicketCall(Core core, String route, Function<Link, Fields> request, Consumer<Reply> done) {
    super(core, Lane.HOLDERS, route, done);
    this.request = request;
  }

  /**
   * Renews a lock under a new secret, or under the old one if the cluster cannot replace it. The
   * result has the credentials that the lock then has.
   */
  static void replaceSecret(Core core, Fields renewal, long until, Consumer<Reply> done) {
    String secret = core.host.random();
    Fields credentials = renewal.only("secret", "first_caller");
    Consumer<Reply> succeed = reply -> {
      Fields body = new Fields().with(reply.body()).with(credentials);
      done.accept(new Reply(reply.status(), body, reply.link(), reply.sentAt()));
    };
    new TicketCall(core, "renew", link -> Fields.of("new_secret", secret).with(renewal), reply -> {
      if (reply.status() == 400) {
        new TicketCall(core, "renew", link -> renewal, succeed).start(until);
      } else {
        credentials.with("secret", secret);
        succeed.accept(reply);
      }
    }).start(until);
  }

  @Override
  Fields body(Link link) {
    return request.apply(link);
  }

  @Override
  boolean decides(Reply reply) {
    return reply.isOk() || reply.is("not-held") || reply.status() == 400;
  }

  @Override
  void ended(Reply result) {
    super.ended(result.body().has("must_release") ? Reply.revoked(result.body()) : result);
  }
}
