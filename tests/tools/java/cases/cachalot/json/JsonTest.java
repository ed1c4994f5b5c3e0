package cachalot.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;

final class JsonTest {
  @Test
  void everyKindOfValueIsReadAndWritten() {
    Fields fields = JsonReader.parse(
        " {\"a\" : [1, -2.5e1, true, {}], \"b\":null, \"c\":\"\\u00e9\\/\\n\\\"\\\\x\"}\n");
    assertEquals("\u00e9/\n\"\\x", fields.text("c"));
    assertEquals("{\"a\":[1,-25.0,true,{}],\"c\":\"\u00e9/\\u000a\\\"\\\\x\"}", fields.toString());
  }

  @Test
  void malformedTextIsRefused() {
    for (String text : List.of("", "[]", "{", "{}x", "{\"a\":}", "{\"a\":\"\\x\"}", "{\"a\":tru}",
        "{\"a\":\"\\u12\"}", "{\"a\":1,}", "{\"a\":" + "[".repeat(100_000))) {
      assertThrows(IllegalArgumentException.class, () -> JsonReader.parse(text), text);
    }
  }
}
