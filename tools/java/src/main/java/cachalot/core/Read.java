package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;

/** A request without an effect. */
class Read extends Call {
  private final Fields query;

  Read(Core core, Lane lane, String route, Fields query, Consumer<Reply> done) {
    super(core, lane, route, done);
    this.query = query;
  }

  @Override
  Fields body(Link link) {
    return query;
  }

  @Override
  boolean mayHaveEffect() {
    return false;
  }
}
