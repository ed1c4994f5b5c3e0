package cachalot.json;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Parses JSON. The JDK has no parser, and a dependency could conflict with the application's. */
public final class JsonReader {
  private static final int MAX_DEPTH = 32;

  private final String text;
  private int at;

  private JsonReader(String text) {
    this.text = text;
  }

  /** Throws IllegalArgumentException unless the text is exactly one object. */
  public static Fields parse(String text) {
    JsonReader reader = new JsonReader(text);
    try {
      reader.expect('{');
      Fields object = reader.object(1);
      if (!text.substring(reader.at).isBlank()) {
        throw reader.malformed();
      }
      return object;
    } catch (IndexOutOfBoundsException | NumberFormatException e) {
      throw reader.malformed();
    }
  }

  private Object value(int depth) {
    if (depth > MAX_DEPTH) {
      throw malformed();
    } else if (accept('"')) {
      return string();
    } else if (accept('{')) {
      return object(depth + 1);
    } else if (accept('[')) {
      return array(depth + 1);
    }
    int start = at;
    while (",]} \t\r\n".indexOf(text.charAt(at)) < 0) {
      at++;
    }
    String word = text.substring(start, at);
    return switch (word) {
      case "true" -> Boolean.TRUE;
      case "false" -> Boolean.FALSE;
      case "null" -> null;
      default -> number(word);
    };
  }

  private static Number number(String word) {
    if (word.length() < 19 && word.indexOf('.') < 0 && word.indexOf('e') < 0
        && word.indexOf('E') < 0) {
      return Long.valueOf(word);
    }
    return Double.valueOf(word);
  }

  private Fields object(int depth) {
    Fields object = new Fields();
    if (!accept('}')) {
      do {
        expect('"');
        String name = string();
        expect(':');
        object.with(name, value(depth));
      } while (accept(','));
      expect('}');
    }
    return object;
  }

  private List<Object> array(int depth) {
    List<Object> array = new ArrayList<>();
    if (!accept(']')) {
      do {
        array.add(value(depth));
      } while (accept(','));
      expect(']');
    }
    return array;
  }

  private String string() {
    String plain = unescapedPart();
    if (text.charAt(at++) == '"') {
      return plain;
    }
    StringBuilder whole = new StringBuilder(plain);
    do {
      whole.append(escape()).append(unescapedPart());
    } while (text.charAt(at++) != '"');
    return whole.toString();
  }

  private String unescapedPart() {
    int start = at;
    while (text.charAt(at) != '"' && text.charAt(at) != '\\') {
      at++;
    }
    return text.substring(start, at);
  }

  private char escape() {
    char kind = text.charAt(at++);
    if (kind != 'u') {
      return "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(kind));
    }
    at += 4;
    return (char) HexFormat.fromHexDigits(text, at - 4, at);
  }

  private boolean accept(char wanted) {
    while (text.charAt(at) <= ' ') {
      at++;
    }
    boolean isThere = text.charAt(at) == wanted;
    at += isThere ? 1 : 0;
    return isThere;
  }

  private void expect(char wanted) {
    if (!accept(wanted)) {
      throw malformed();
    }
  }

  private IllegalArgumentException malformed() {
    return new IllegalArgumentException("malformed JSON at offset " + at);
  }
}
