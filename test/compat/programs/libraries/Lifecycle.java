import io.quorate.client.Client;
import io.quorate.client.CountingFilter;
import io.quorate.client.Document;
import io.quorate.client.Instance;
import io.quorate.client.QuorateException;
import io.quorate.client.Service;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;

/**
 * Uses the Java library's listeners and shutdown.
 * groups/programs/libraries.ts describes its arguments and environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
 */
public final class Lifecycle {
  static final String ENDPOINT = System.getenv("QUORATE_ENDPOINTS");
  static final String TOKEN = System.getenv("QUORATE_TOKEN");
  static String namespace;
  static int failed;

  interface Step {
    void run() throws Exception;
  }

  /** Never called. It stops compiling if a method changes its types, or gains or loses a checked exception. */
  static jakarta.servlet.Filter signatures(Client client, Service service, SSLContext context) {
    try {
      Client.builder().tokenFile(Path.of("")).sslContext(context).build();
    } catch (IOException expected) {
      // Declared.
    }
    try {
      Service.Call<String> call = Instance::id;
      service.call(call);
    } catch (IOException | InterruptedException expected) {
      // Declared.
    }
    client.count(2L, 1L);
    client.drain();
    client.abort(new Error());
    client.close(Duration.ZERO);
    return new CountingFilter(client);
  }

  static String send(String method, URI uri, String body) throws IOException {
    var connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestMethod(method);
    connection.setRequestProperty("Authorization", "Bearer " + TOKEN);
    connection.setRequestProperty("Accept", "application/json");
    if (body != null) {
      connection.setRequestProperty("Content-Type", "application/json");
      connection.setDoOutput(true);
      connection.getOutputStream().write(body.getBytes());
    }
    try (var reply = connection.getInputStream()) {
      return new String(reply.readAllBytes());
    }
  }

  static String api(String method, String route, String name, String body) throws IOException {
    return send(method, URI.create("http://" + ENDPOINT + "/api/v1/" + route + "/" + namespace + "/" + name), body);
  }

  static void put(String key, String text) throws IOException {
    api("PUT", "documents", key, "{\"value\":{\"text\":\"" + text + "\"}}");
  }

  static void equal(Object actual, Object expected) {
    if (!Objects.equals(actual, expected)) throw new AssertionError(actual + " is not " + expected);
  }

  static void listeners(Path caFile) throws Exception {
    put("heard", "1");
    try (var client = Client.builder().endpoints(List.of(ENDPOINT)).token(TOKEN).caCertificate(caFile).build()) {
      var values = new LinkedBlockingQueue<Integer>();
      Document<Integer> document = client.watch(namespace + "/heard", Integer::valueOf, null);
      Document.Listener<Integer> listener = values::add;
      Runnable remove = document.onChange(listener);
      put("heard", "2");
      equal(values.poll(1, TimeUnit.MINUTES), 2);
      remove.run();
      document.stop();
    }
  }

  static void draining() throws Exception {
    var me = Instance.fromEnv(namespace + "/own");
    var client = Client.builder().instance(me).grace(Duration.ofSeconds(1)).build();
    client.register();
    equal(api("GET", "services", "own", null).contains(me.id()), true);
    client.drain();
    try {
      equal(client.service(me.service()).pick(), "an exception");
    } catch (QuorateException expected) {
      equal(expected.reason(), "NO_INSTANCE");
    }
    client.close(Duration.ofMinutes(1));
  }

  static void step(String name, Step step) {
    try {
      step.run();
      System.out.println("ok " + name);
    } catch (Exception | AssertionError failure) {
      failed++;
      System.out.println("FAIL " + name + ": " + failure);
    }
  }

  public static void main(String[] args) {
    namespace = args[0];
    step("listeners", () -> listeners(Path.of(args[1])));
    step("draining", Lifecycle::draining);
    System.out.println("end " + failed);
  }
}
