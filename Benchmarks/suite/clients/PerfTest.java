import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.kafka.tools.ProducerPerformance;

/**
 * Runs the class behind kafka-producer-perf-test.sh for each line of arguments. The script itself would start a cold JVM
 * for each run. Prints "ready" whenever it waits for a line.
 */
public class PerfTest {
  public static void main(String[] arguments) throws Exception {
    var orders = new BufferedReader(new InputStreamReader(System.in));
    System.out.println("ready");
    for (String order; (order = orders.readLine()) != null; ) {
      ProducerPerformance.main(order.split(" "));
      System.out.println("ready");
    }
  }
}
