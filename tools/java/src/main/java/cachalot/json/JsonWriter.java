package cachalot.json;

import java.util.List;

/** Writes {@link Fields}, lists, strings, numbers and booleans. */
public final class JsonWriter {
  private JsonWriter() {}

  public static void write(Object value, StringBuilder out) {
    if (value instanceof String text) {
      writeString(text, out);
    } else if (value instanceof Fields object) {
      String separator = "";
      out.append('{');
      for (int i = 0; i < object.size(); i++) {
        writeString(object.nameAt(i), out.append(separator));
        write(object.valueAt(i), out.append(':'));
        separator = ",";
      }
      out.append('}');
    } else if (value instanceof List<?> list) {
      String separator = "";
      out.append('[');
      for (Object element : list) {
        write(element, out.append(separator));
        separator = ",";
      }
      out.append(']');
    } else {
      out.append(value);
    }
  }

  private static void writeString(String text, StringBuilder out) {
    int copied = 0;
    out.append('"');
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next < ' ' || next == '"' || next == '\\') {
        out.append(text, copied, i).append(next < ' ' ? "\\u%04x".formatted(+next) : "\\" + next);
        copied = i + 1;
      }
    }
    out.append(text.substring(copied)).append('"');
  }
}
