package cachalot.core;

import cachalot.json.Fields;
import java.util.function.Consumer;

/** A request without an effect. In the lane of waits, it is a long poll. */
final class Read extends Call {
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

  @Override
  void ended(Reply result) {
    if (lane == Lane.WAITS && openOn != null) {
      openOn.send(Lane.OTHERS, "withdraw", Fields.of("id", id), ignored -> {});
    }
    super.ended(result);
  }
}
