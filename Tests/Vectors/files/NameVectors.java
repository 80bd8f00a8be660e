import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Random;
import javax.security.auth.x500.X500Principal;

/**
 * Prints generated subjects of certificates in DER, each with the name that Kafka takes from X500Principal. Both are in
 * base64, one subject a line. Use Java 25: Java 17 garbles BMPString and T61String, because it reads them as UTF-8.
 *
 * <pre>java NameVectors.java 400 > names.txt</pre>
 */
public class NameVectors {
  /** CN, C, L, ST, O, OU, street, DC, UID, e-mail, serialNumber, postalCode, title, surname, and a private one. */
  static final String[] TYPES = {
    "550403", "550406", "550407", "550408", "55040a", "55040b", "550409", "0992268993f22c640119",
    "0992268993f22c640101", "2a864886f70d010901", "550405", "550411", "55040c", "550404", "2b0601040182b74901",
  };
  static final String[] PIECES = {
    "a", "Bo", "7", " ", " ", ",", "=", "+", "<", ">", "#", ";", "\"", "\\", "/", "@", "\r", "\n", "\0", "\u00e4",
    "\u0301", "\u6771", "\ud83d\ude00",
  };
  static final int UTF8 = 12, NUMERIC = 18, PRINTABLE = 19, T61 = 20, IA5 = 22, UNIVERSAL = 28, BMP = 30;
  static final int[] TAGS = {UTF8, UTF8, UTF8, NUMERIC, PRINTABLE, T61, IA5, UNIVERSAL, BMP};
  static final Random random = new Random(1);

  public static void main(String[] arguments) throws Exception {
    for (int left = Integer.parseInt(arguments[0]); left > 0; left--) {
      ByteArrayOutputStream parts = new ByteArrayOutputStream();
      for (int count = random.nextInt(5); count > 0; count--) {
        ByteArrayOutputStream attributes = new ByteArrayOutputStream();
        do attributes.write(attribute());
        while (random.nextInt(4) == 0);
        parts.write(der(0x31, attributes.toByteArray()));
      }
      byte[] subject = der(0x30, parts.toByteArray());
      byte[] name = new X500Principal(subject).getName().getBytes(StandardCharsets.UTF_8);
      System.out.println(Base64.getEncoder().encodeToString(subject) + "," + Base64.getEncoder().encodeToString(name));
    }
  }

  static byte[] attribute() throws Exception {
    int tag = TAGS[random.nextInt(TAGS.length)];
    StringBuilder text = new StringBuilder();
    // A BMPString has no room for the last piece.
    int choices = PIECES.length - (tag == BMP ? 1 : 0);
    for (int count = random.nextInt(6); count > 0; count--) text.append(PIECES[random.nextInt(choices)]);
    String charset = tag == UTF8 ? "UTF-8" : tag == BMP ? "UTF-16BE" : tag == UNIVERSAL ? "UTF-32BE" : "ISO-8859-1";
    ByteArrayOutputStream both = new ByteArrayOutputStream();
    both.write(der(6, HexFormat.of().parseHex(TYPES[random.nextInt(TYPES.length)])));
    both.write(der(tag, text.toString().getBytes(charset)));
    return der(0x30, both.toByteArray());
  }

  static byte[] der(int tag, byte[] content) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (content.length > 127) out.write(content.length > 255 ? 0x82 : 0x81);
    if (content.length > 255) out.write(content.length >> 8);
    out.write(content.length);
    out.write(content);
    return out.toByteArray();
  }
}
