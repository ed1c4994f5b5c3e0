package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;

/** A second copy could revoke the next holder, so only a refused one is repeated (2.3). */
final class Revocation extends Call {
  private final Fields request;

  Revocation(Core core, Fields request, Consumer<Reply> done) {
    super(core, Lane.OTHERS, "revoke", done);
    this.request = request;
  }

  @Override
  Fields body(Link link) {
    return request;
  }

  @Override
  boolean repeatsAfter(Reply reply) {
    return !isDoubtful && super.repeatsAfter(reply);
  }
}
