package cachalot.json;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A JSON object. A field that is absent, or has another type, reads as empty, zero or false. */
public final class Fields {
  final Map<String, Object> values = new LinkedHashMap<>();

  public static Fields of(String name, Object value) {
    return new Fields().with(name, value);
  }

  /** Sets a field, unless the value is null. */
  public Fields with(String name, Object value) {
    if (value != null) {
      values.put(name, value);
    }
    return this;
  }

  public Fields with(Fields others) {
    values.putAll(others.values);
    return this;
  }

  /** Sets a field to true, or leaves it out. */
  public Fields withFlag(String name, boolean isSet) {
    return isSet ? with(name, true) : this;
  }

  /** Copies the named fields. */
  public Fields only(String... names) {
    Fields copy = new Fields();
    for (String name : names) {
      copy.with(name, values.get(name));
    }
    return copy;
  }

  public boolean has(String name) {
    return values.get(name) != null;
  }

  public String text(String name) {
    return values.get(name) instanceof String text ? text : "";
  }

  public Number number(String name) {
    return values.get(name) instanceof Number number ? number : 0;
  }

  public boolean flag(String name) {
    return Boolean.TRUE.equals(values.get(name));
  }

  public Fields object(String name) {
    return values.get(name) instanceof Fields object ? object : new Fields();
  }

  public List<Fields> objects(String name) {
    return list(name, Fields.class);
  }

  public List<String> texts(String name) {
    return list(name, String.class);
  }

  private <T> List<T> list(String name, Class<T> type) {
    return values.get(name) instanceof List<?> list
        ? list.stream().filter(type::isInstance).map(type::cast).toList()
        : List.of();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    JsonWriter.write(this, text);
    return text.toString();
  }
}
