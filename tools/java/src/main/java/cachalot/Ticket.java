package cachalot;

import cachalot.core.Terms;
import cachalot.json.Fields;
import cachalot.json.JsonReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** The text in which a lock passes to another process (contract 7.3). */
record Ticket(Fields fields) {
  private static final String PREFIX = "cachalot1.";

  static String format(Terms terms, String token, Fields credentials) {
    Fields fields = Fields.of("token", token).with(terms.claim()).with(terms.labels())
        .with(credentials.only("secret", "first_caller"));
    return PREFIX + Base64.getUrlEncoder().withoutPadding()
        .encodeToString(fields.toString().getBytes(StandardCharsets.UTF_8));
  }

  static Ticket parse(String text) {
    try {
      Arguments.require(text.startsWith(PREFIX), "it does not begin with " + PREFIX);
      Arguments.require(text.length() < 128 * 1024, "it is too long");
      byte[] json = Base64.getUrlDecoder().decode(text.substring(PREFIX.length()));
      Fields fields = JsonReader.parse(new String(json, StandardCharsets.UTF_8));
      Arguments.require(!(fields.text("key") + fields.text("key_base64")).isEmpty()
          && fields.text("token").matches("[0-9]+"), "it lacks a key or a token");
      return new Ticket(fields);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("this is not a ticket: " + e.getMessage(), e);
    }
  }

  Terms terms(long lease, long maxHold) {
    return new Terms(fields.only("key", "key_base64", "mode", "also"),
        fields.only("owner", "owner_base64", "delay"), lease, 0, maxHold);
  }
}
