package cachalot.json;

import java.util.Arrays;
import java.util.List;

/** A JSON object. A field that is absent, or has another type, reads as empty, zero or false. */
public final class Fields {
  /** Names and values in turn. Objects have few fields, so a search is cheaper than a map. */
  private Object[] entries = new Object[8];
  private int size;

  public static Fields of(String name, Object value) {
    return new Fields().with(name, value);
  }

  /** Sets a field, unless the value is null. */
  public Fields with(String name, Object value) {
    if (value != null) {
      int index = indexOf(name);
      if (2 * index == entries.length) {
        entries = Arrays.copyOf(entries, 3 * entries.length);
      }
      entries[2 * index] = name;
      entries[2 * index + 1] = value;
      size = Math.max(size, index + 1);
    }
    return this;
  }

  public Fields with(Fields others) {
    for (int i = 0; i < others.size; i++) {
      with(others.nameAt(i), others.valueAt(i));
    }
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
      copy.with(name, get(name));
    }
    return copy;
  }

  public boolean has(String name) {
    return get(name) != null;
  }

  public String text(String name) {
    return get(name) instanceof String text ? text : "";
  }

  public Number number(String name) {
    return get(name) instanceof Number number ? number : 0;
  }

  public boolean flag(String name) {
    return Boolean.TRUE.equals(get(name));
  }

  public Fields object(String name) {
    return get(name) instanceof Fields object ? object : new Fields();
  }

  public List<Fields> objects(String name) {
    return list(name, Fields.class);
  }

  public List<String> texts(String name) {
    return list(name, String.class);
  }

  private <T> List<T> list(String name, Class<T> type) {
    return get(name) instanceof List<?> list
        ? list.stream().filter(type::isInstance).map(type::cast).toList()
        : List.of();
  }

  int size() {
    return size;
  }

  String nameAt(int index) {
    return (String) entries[2 * index];
  }

  Object valueAt(int index) {
    return entries[2 * index + 1];
  }

  private Object get(String name) {
    int index = indexOf(name);
    return index < size ? valueAt(index) : null;
  }

  /** Returns the size if there is no such field. */
  private int indexOf(String name) {
    int index = 0;
    while (index < size && !name.equals(entries[2 * index])) {
      index++;
    }
    return index;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    JsonWriter.write(this, text);
    return text.toString();
  }
}
