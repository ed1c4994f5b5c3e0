package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;

/** Renews a lock under a new secret, or under the old one if the cluster cannot replace it. */
class SecretChange extends TicketCall {
  private final Fields renewal;
  private final String secret;
  private boolean isUnsupported;

  SecretChange(Core core, Fields renewal, Consumer<Reply> done) {
    super(core, "renew", link -> renewal, done);
    this.renewal = renewal;
    secret = core.host.random();
  }

  /** Names the grant under its old secret. */
  final Fields before() {
    return renewal.only("key", "key_base64", "token", "secret", "first_caller");
  }

  /** Names the grant as it is after a success. */
  final Fields after() {
    return isUnsupported ? before() : before().with("secret", secret);
  }

  @Override
  final Fields body(Link link) {
    return isUnsupported ? renewal : Fields.of("new_secret", secret).with(renewal);
  }

  @Override
  final void answered(Reply reply) {
    if (reply.status() == 400 && !isUnsupported) {
      isUnsupported = true;
      isDoubtful = false;
      openOn = null;
      submit();
    } else {
      super.answered(reply);
    }
  }
}
