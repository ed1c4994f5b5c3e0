package cachalot.trust;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/** One block of a PEM file. */
record Pem(String label, String text) {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

  /** The blocks whose label has this ending, of which there must be one. */
  static List<Pem> read(Path file, String ending) throws IOException {
    List<Pem> blocks = BLOCK.matcher(Files.readString(file, StandardCharsets.ISO_8859_1)).results()
        .map(match -> new Pem(match.group(1), match.group(2)))
        .filter(block -> block.label.endsWith(ending)).toList();
    if (blocks.isEmpty()) {
      throw new IOException("it has no " + ending + " in PEM format");
    }
    return blocks;
  }

  byte[] bytes() {
    return Base64.getMimeDecoder().decode(text);
  }
}
