package cachalot.memory;

import cachalot.json.Fields;
import java.util.function.BiConsumer;

/** A request to the agent in memory. The client ignores all responses but the first. */
record Request(Fields body, BiConsumer<Integer, Fields> responder) {
  static Fields failure(String outcome, String text) {
    return Fields.of("outcome", outcome).with("effect", "refused").with("text", text);
  }

  void succeed(Fields fields) {
    responder.accept(200, Fields.of("outcome", "ok").with(fields));
  }

  void refuse(String outcome, String text) {
    responder.accept(outcome.equals("invalid") ? 400 : 409, failure(outcome, text));
  }

  /** Reads a duration as this package's client writes it. */
  static long milliseconds(Fields fields, String name) {
    return fields.has(name) ? Long.parseLong(fields.text(name).replace("ms", "")) : 0;
  }
}
