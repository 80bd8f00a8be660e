import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import java.util.Random;
import java.util.StringJoiner;
import java.util.TreeSet;

/**
 * Prints generated texts with what java.util.Properties reads from them, one JSON object a line. "entries" is missing
 * if Java refuses the text.
 *
 * <pre>java PropertiesVectors.java 1500 > properties.ndjson</pre>
 */
public class PropertiesVectors {
  static final String[] PIECES = {
    "a", "b", "key", "n", "t", "f", "r", "0", "=", "=", ":", " ", " ", "\t", "\f", "\n", "\n", "\r", "\r\n", "\r\n",
    "\\", "\\", "\\\\", "\\\n", "\\\r\n", "\\\r", "#", "!", "\\u00e4", "\\u003D", "\\u000a", "\\ud83d\\ude00", "\"",
    "\u00e4", "\u00a0", "\u0085", "\u2028", "\u0301", "\u000b", "\ud83d\ude00",
  };
  static final String[] RARE = {"\\u", "\\u12", "\\u+123", "\\uu0041", "\\u00\\\n  41", "\0"};

  public static void main(String[] arguments) throws Exception {
    Random random = new Random(1);
    for (int left = Integer.parseInt(arguments[0]); left > 0; ) {
      StringBuilder text = new StringBuilder();
      for (int count = 1 + random.nextInt(16); count > 0; count--) {
        String[] pieces = random.nextInt(80) == 0 ? RARE : PIECES;
        text.append(pieces[random.nextInt(pieces.length)]);
      }
      Properties read = new Properties();
      StringJoiner entries = new StringJoiner(",", ",\"entries\":[", "]");
      try {
        read.load(new StringReader(text.toString()));
        for (String key : new TreeSet<>(read.stringPropertyNames())) {
          entries.add("[" + json(key) + "," + json(read.getProperty(key)) + "]");
        }
      } catch (IllegalArgumentException malformed) {
        entries.setEmptyValue("");
        read.clear();
      }
      // Half of a surrogate pair is no text.
      if (!StandardCharsets.UTF_8.newEncoder().canEncode(read.toString())) continue;
      System.out.println("{\"text\":" + json(text.toString()) + entries + "}");
      left--;
    }
  }

  static String json(String text) {
    StringBuilder out = new StringBuilder("\"");
    for (char c : text.toCharArray()) {
      int simple = "\"\\\n\r\t\f".indexOf(c);
      if (simple >= 0) out.append('\\').append("\"\\nrtf".charAt(simple));
      else out.append(c < 32 || c > 126 ? String.format("\\u%04x", (int) c) : c);
    }
    return out + "\"";
  }
}
