import io.quorate.client.Client;
import io.quorate.client.CountedRpc;
import io.quorate.client.Instance;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * Uses the Java library's support for gRPC servers, and its default address. The contract checks the counts.
 * groups/programs/libraries.ts describes its environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
 */
public final class Rpcs {
  static int failed;

  static void equal(Object actual, Object expected) {
    if (!Objects.equals(actual, expected)) throw new AssertionError(actual + " is not " + expected);
  }

  static void unary(Client client) {
    CountedRpc call = client.countRpc("shop.Orders/Get", false, Duration.ofMinutes(1));
    call.onSend();
    call.onClose(0);
    call.onEnd(false);
  }

  static void canceledStream(Client client) {
    CountedRpc call = client.countRpc("shop.Orders/List", true, null);
    call.onSend();
    call.onEnd(true);
  }

  static void ownInstance(Client client, String service) {
    Instance me = client.instance();
    equal(List.of(me.service(), me.address()), List.of(service, "127.0.0.1"));
  }

  static void step(String name, Runnable step) {
    try {
      step.run();
      System.out.println("ok " + name);
    } catch (RuntimeException | AssertionError failure) {
      failed++;
      System.out.println("FAIL " + name + ": " + failure);
    }
  }

  public static void main(String[] args) throws Exception {
    var service = args[0] + "/web";
    try (var client = Client.builder().instance(Instance.fromEnv(service)).build()) {
      step("a unary call", () -> unary(client));
      step("a canceled stream", () -> canceledStream(client));
      step("the own instance", () -> ownInstance(client, service));
    }
    System.out.println("end " + failed);
  }
}
